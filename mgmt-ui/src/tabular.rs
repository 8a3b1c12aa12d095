//! Reads CSV and JSON as tables, for previews.
