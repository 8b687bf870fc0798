//! Written by `scripts/freeze-release 595633e8`. Never edit it.

