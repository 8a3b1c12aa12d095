//! The request handlers of the two ports: S3 and package registries on one, the console, the
//! management API and the probes on the other.

pub(crate) mod console_assets;
mod console_s3;
pub(crate) mod management;
pub(crate) mod s3;
pub(crate) mod status_page;
