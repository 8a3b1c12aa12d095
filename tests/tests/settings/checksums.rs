//! The checksums MD5, SHA-512 and XXHASH.
