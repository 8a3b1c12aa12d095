//! The commands that change settings.
