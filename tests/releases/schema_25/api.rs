//! Written by `scripts/freeze-release 887369e4`. Never edit it.

