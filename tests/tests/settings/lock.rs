//! Object lock.
