//! Black-box tests of the `coffer` binary: this library starts it, talks to it, and kills it.
//!
//! Nothing here uses a crate of Coffer: the tests see only the binary and the network. The suites
//! are in `tests/tests/`, the scripts that drive aws-cli and boto3 in `tests/clients/`.
//!
//! - [`Server`] runs the binary on a temporary drive, captures its log and fails the test on any
//!   WARN or ERROR line that the test did not announce.
//! - [`Connection`] sends bytes exactly as given; [`Signer`] signs requests for it.
//! - [`Visitor`] is a browser by hand, [`manage`] calls the management API with an access key.
//! - [`segments`] reads the headers on a drive, [`offline`] runs `coffer store check` and the like.
//! - [`client_script`] runs a script with the pinned clients of `make tools`.
//!
//! `COFFER_BIN` names the binary. The default is the `coffer` that was built in the same target
//! folder as the tests, which is rejected if it is older than one of its sources.

mod binary;
mod connection;
mod dates;
mod drive;
mod freshness;
mod payload;
mod ports;
mod python;
mod server;
mod sign;
mod sign_v2;
mod terminal;
mod visitor;

pub use binary::{Output, coffer, profile_directory, run_for_output};
pub use connection::{Connection, Response};
pub use dates::{http_date, iso_date, parse_http_date, parse_iso_date};
pub use drive::{Segment, SegmentUse, bytes_in, files_in, flip_a_byte, offline, segments};
pub use payload::{base64, crc32_header, pattern};
pub use ports::free_port;
pub use python::{
    Script, Talk, client_if_any, client_program, client_script, cluster_script, drill_script,
    event_script, iam_script, import_script, installed, oidc_script, package_script, site_script,
    skip, tests_in, tier_script, with_client, with_server,
};
pub use server::{Keys, Launch, Server, plain_get};
pub use sign::{ChunkSigner, Request, Signer};
pub use visitor::{Visitor, assert_problem, audit, manage, remote, try_manage};
