//! Searching, sorting, rewinding and zip downloads through the management API.
