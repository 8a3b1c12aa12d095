//! Clients for other servers: HTTP, and S3 as a backup target.
