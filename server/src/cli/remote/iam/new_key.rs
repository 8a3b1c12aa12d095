//! Prints a new access key, whose secret cannot be retrieved again.

use coffer_mgmt_api::NewAccessKey;
use serde::Serialize;

use crate::cli::output::{json, note, print_secret};
use crate::cli::remote::session::{S3Location, Session, warn_all};
use crate::cli::terminal::lines;
use crate::config::{ACCESS_VARIABLE, ENDPOINT_VARIABLE, SECRET_VARIABLE};
use crate::failure::Failure;
use crate::host::shell::quoted;

/// Create it before the key, so that no request can fail between creating and printing the secret.
pub(crate) struct KeyPrinter<'a> {
    session: &'a Session,
    s3: S3Location,
}

impl<'a> KeyPrinter<'a> {
    pub(crate) fn new(session: &'a Session) -> Result<Self, Failure> {
        Ok(Self { session, s3: session.s3_location(None)? })
    }

    /// Prints `result` as JSON. Otherwise `sentence` goes to standard error, and standard output
    /// gets only shell commands that make `coffer`, the AWS CLI and the SDKs use the key.
    pub(crate) fn print(
        &self,
        key: &NewAccessKey,
        result: &impl Serialize,
        sentence: &str,
    ) -> Result<(), Failure> {
        warn_all(&key.warnings);
        let subject = format!("access key {}", key.access_key);
        if self.session.json {
            return print_secret(&json(result), &subject);
        }
        note(&format!("{sentence} Save the secret key now: it cannot be shown again."));
        let variables = [
            ("AWS_ACCESS_KEY_ID", key.access_key.as_str()),
            ("AWS_SECRET_ACCESS_KEY", key.secret_key.expose()),
            ("AWS_ENDPOINT_URL", &self.s3.url.url()),
            ("AWS_REGION", &self.s3.region),
            ("AWS_DEFAULT_REGION", &self.s3.region),
            (ENDPOINT_VARIABLE, &self.session.management_url().url()),
        ];
        let exports = variables.map(|(name, value)| format!("export {name}={}\n", quoted(value)));
        // These would take precedence over the new key, or invalidate its signatures.
        let unset = format!("unset AWS_SESSION_TOKEN {ACCESS_VARIABLE} {SECRET_VARIABLE}\n");
        print_secret(&lines(&(exports.concat() + &unset)), &subject)
    }
}
