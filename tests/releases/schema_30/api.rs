//! Written by `scripts/freeze-release 4e027b5d`. Never edit it.

