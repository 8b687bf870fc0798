//! Written by `scripts/freeze-release d8927522`. Never edit it.

