//! What client and server of the management API share: the endpoints, their bodies, the format of
//! errors, and the signature of requests. This crate has no handler, no client and no engine type.
//! The server, the command line and future clients agree because they all use it.
//!
//! ```text
//! client:  Endpoint ─► target, body ─► signature::sign ─► the wire
//! server:  the wire ─► Endpoint ─► signature::Claim ─► body ─► answer | Problem
//! ```
//!
//! The console has a session instead of an access key, so it is built without `signature`.
//!
//! Fields are in camel case, except `up_to`. A request with an unknown field is refused; a response
//! may have fields that a client does not know.

mod access_key;
mod alerts;
mod audit;
mod backup;
mod browse;
mod bucket;
mod bucket_settings;
mod community;
mod declarative;
mod deliveries;
mod diagnostics;
mod drives;
mod encryption;
mod endpoint;
mod hidden;
mod import;
mod job;
mod json;
mod key_rotation;
mod limits;
mod metrics;
mod nodes;
mod object;
#[cfg(feature = "openapi")]
pub mod openapi;
mod overview;
mod package;
mod package_advisories;
mod package_search;
mod package_sources;
mod package_usage;
mod policy;
mod problem;
mod release;
mod role;
mod scrub;
mod session;
mod setting;
mod share;
#[cfg(feature = "signature")]
pub mod signature;
mod site;
mod site_put_back;
mod site_verification;
mod sso;
mod table;
mod targets;
mod tiers;
mod token;
mod totp;
mod trace;
mod user;

pub use access_key::*;
pub use alerts::*;
pub use audit::*;
pub use backup::*;
pub use browse::*;
pub use bucket::*;
pub use bucket_settings::*;
pub use community::*;
pub use declarative::*;
pub use deliveries::*;
pub use diagnostics::*;
pub use drives::*;
pub use encryption::*;
pub use endpoint::{At, Endpoint, Line, Method, Needs, ROOT, body, has_fields, target};
pub use hidden::Hidden;
pub use import::*;
pub use job::*;
pub use json::count_values;
pub use key_rotation::*;
pub use limits::*;
pub use metrics::*;
pub use nodes::*;
pub use object::*;
pub use overview::*;
pub use package::*;
pub use package_advisories::*;
pub use package_search::*;
pub use package_sources::*;
pub use package_usage::*;
pub use policy::*;
pub use problem::*;
pub use release::*;
pub use role::*;
pub use scrub::*;
pub use session::*;
pub use setting::*;
pub use share::*;
pub use site::*;
pub use site_put_back::*;
pub use site_verification::*;
pub use sso::*;
#[cfg(feature = "openapi")]
pub use table::openapi_document;
pub use table::{ENDPOINTS, Visitor, visit_endpoints};
pub use targets::*;
pub use tiers::*;
pub use token::*;
pub use totp::*;
pub use trace::*;
pub use user::*;

/// Below this path, the S3 API answers whoever is signed in to the console.
pub const S3_PATH: &str = "/s3/";
/// The most bytes that the body of a request may have, except for [`RULES_BODY_MAX`],
/// [`DOCUMENT_BODY_MAX`] and [`BATCH_BODY_MAX`].
pub const BODY_MAX: usize = 64 << 10;
/// The content type of all bodies, except those of problems.
pub const JSON_TYPE: &str = "application/json";
/// The header that ties an answer to its lines in the log.
pub const REQUEST_ID_HEADER: &str = "x-request-id";
/// The header in which some reads return an opaque revision of the settings that they show.
pub const REVISION_HEADER: &str = "x-coffer-revision";
/// The header with such a revision, which makes a PUT or DELETE fail if it is no longer current.
pub const IF_REVISION_HEADER: &str = "x-coffer-if-revision";
/// The kind of problem of a write that is based on an outdated read.
pub const CHANGED_MEANWHILE: &str = "changed-meanwhile";
/// The header that only the console sends, so that a foreign page cannot act with its cookie.
pub const CONSOLE_HEADER: &str = "x-coffer-console";
/// The value of [`CONSOLE_HEADER`] if a person caused the request.
pub const CONSOLE_ACTS: &str = "1";
/// The value of [`CONSOLE_HEADER`] if nobody did: such requests do not keep a session alive.
pub const CONSOLE_POLLS: &str = "poll";
