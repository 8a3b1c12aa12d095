//! Makes several storage engines one store.
