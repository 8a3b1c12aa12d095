//! Zig packages: the manifest, the package hash and signatures.
