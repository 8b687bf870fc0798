//! Written by `scripts/freeze-release 6776aa26`. Never edit it.

