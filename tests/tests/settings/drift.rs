//! Each setting reads back as it was written.
