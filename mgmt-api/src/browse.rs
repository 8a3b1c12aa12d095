//! Searching, sorting and rewinding a bucket, and the details of one object.
