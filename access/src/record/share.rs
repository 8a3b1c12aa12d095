//! The stored form of a share link.
