//! Written by `scripts/freeze-release c694e21c`. Never edit it.

