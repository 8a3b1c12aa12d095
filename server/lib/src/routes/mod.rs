//! The request handlers of the two ports: S3, package registries and share links on one, the
//! console, the management API and the probes on the other.

pub(crate) mod cluster;
pub(crate) mod console_assets;
mod console_s3;
pub(crate) mod management;
pub(crate) mod s3;
pub(crate) mod shares;
pub(crate) mod status_page;
