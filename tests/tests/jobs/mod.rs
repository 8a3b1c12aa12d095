//! Jobs on many objects.
