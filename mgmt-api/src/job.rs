//! Jobs: work on many objects that continues after its request.
