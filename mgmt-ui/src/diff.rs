//! The differences between two texts, line by line.
