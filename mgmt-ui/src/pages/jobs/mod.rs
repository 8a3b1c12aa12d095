//! Jobs and their progress.
