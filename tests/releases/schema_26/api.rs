//! Written by `scripts/freeze-release bc03c664`. Never edit it.

