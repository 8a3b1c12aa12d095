//! Shows the differences between two texts.
