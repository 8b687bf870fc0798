//! Written by `scripts/freeze-release 5f820ccd`. Never edit it.

