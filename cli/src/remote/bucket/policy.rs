//! `coffer bucket policy`, through the S3 API.

use std::path::PathBuf;

use bytes::Bytes;
use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::GetBucket;
use coffer_types::BucketName;
use hyper::header::{ETAG, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use hyper::{HeaderMap, Method};
use serde_json::json;

use super::BucketArg;
use crate::output::print;
use crate::prompt::{Confirmation, read_input};
use crate::remote::dry_run;
use crate::remote::iam::statements;
use crate::remote::s3::{S3Client, S3Error, S3Request};
use crate::remote::session::{S3Args, Session, warn_all};
use crate::terminal::lines;

#[derive(Args)]
pub(crate) struct PolicyArgs {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    s3: S3Args,
}

#[derive(Subcommand)]
enum Command {
    /// Print the bucket policy
    Show(BucketArg),
    /// Replace the bucket policy; a public one is rejected while Block Public Access is on
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// JSON file with the policy document; - reads standard input
        #[arg(long)]
        file: PathBuf,
        /// Add the statements to the current policy
        #[arg(long)]
        add: bool,
    },
    /// Delete the bucket policy
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

impl PolicyArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let s3 = session.s3(&self.s3)?;
        match self.command {
            Command::Show(BucketArg { name }) => {
                let document = s3.fetch(&request(Method::GET, &name))?.bytes()?;
                print(&(lines(String::from_utf8_lossy(&document).trim_end()) + "\n"))
            }
            Command::Set { bucket: BucketArg { name }, file, add } => {
                let document = read_input(&file)?;
                if add {
                    session.edit(|| add_statements(&s3, &name, &document))?;
                } else {
                    let old = current(&s3, &name).ok().map(|it| it.text.unwrap_or_default());
                    s3.send(&request(Method::PUT, &name), &Bytes::from(document.to_string()))?;
                    statements::report_dropped(old.as_deref(), &document);
                }
                // S3 responses have no place for warnings.
                let access =
                    session.call(&name, &GetBucket {}).ok().and_then(|bucket| bucket.access);
                warn_all(access.as_ref().map_or(&[], |access| &access.warnings));
                let result = json!({ "name": name, "access": access });
                session.report(&result, &format!("Set the policy of bucket {name}."))
            }
            Command::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let items =
                    statements::describe_all(&current(&s3, &name)?.text.unwrap_or_default());
                session.would_delete_items(format!("the policy of bucket {name}"), items)
            }
            Command::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete the policy of bucket {name}?"))?;
                s3.fetch(&request(Method::DELETE, &name))?;
                session.report_deleted("the policy of bucket", name.as_str())
            }
        }
    }
}

/// The header makes the server return and obey the entity tags of policies, which S3 does not have.
fn request(method: Method, name: &BucketName) -> S3Request {
    S3Request::bucket(method, name).query("policy", "").header("x-coffer-conditional", "1")
}

/// A bucket's policy as it was read.
struct Stored {
    text: Option<String>,
    /// The headers that make a write fail once the policy has changed.
    condition: HeaderMap,
}

fn current(s3: &S3Client, name: &BucketName) -> Result<Stored, S3Error> {
    let response = match s3.fetch(&request(Method::GET, name)) {
        Err(error) if error.has_code("NoSuchBucketPolicy") => {
            let condition = HeaderMap::from_iter([(IF_NONE_MATCH, HeaderValue::from_static("*"))]);
            return Ok(Stored { text: None, condition });
        }
        response => response?,
    };
    let condition = response.headers().get(ETAG).map(|tag| (IF_MATCH, tag.clone()));
    let text = Some(String::from_utf8_lossy(&response.bytes()?).into_owned());
    Ok(Stored { text, condition: condition.into_iter().collect() })
}

fn add_statements(s3: &S3Client, name: &BucketName, new: &str) -> Result<(), Failure> {
    let Stored { text, condition } = current(s3, name)?;
    let document = match &text {
        Some(old) => statements::add(old, new)?,
        None => new.to_owned(),
    };
    s3.send(&request(Method::PUT, name).headers(condition), &Bytes::from(document.clone()))?;
    statements::report_dropped(Some(text.as_deref().unwrap_or_default()), &document);
    Ok(())
}
