//! Access control lists, object ownership, and the condition keys of tags and locks.
