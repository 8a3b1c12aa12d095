//! An in-memory full-text index of packages, and its query language.
