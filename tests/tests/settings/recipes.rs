//! The recipes in `docs/buckets.md`.
