//! Written by `scripts/freeze-release bd0f1f6f`. Never edit it.

