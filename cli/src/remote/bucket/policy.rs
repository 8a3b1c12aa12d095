//! `coffer bucket policy`, through the S3 API.

use std::path::PathBuf;

use bytes::Bytes;
use clap::{Args, Subcommand};
use coffer_mgmt_api::GetBucket;
use coffer_server::failure::Failure;
use coffer_types::BucketName;
use hyper::Method;
use serde_json::json;

use super::BucketArg;
use crate::output::print;
use crate::prompt::{Confirmation, read_input};
use crate::remote::s3::S3Request;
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
    },
    /// Delete the bucket policy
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
        let request =
            |method, name: &BucketName| S3Request::bucket(method, name).query("policy", "");
        match self.command {
            Command::Show(BucketArg { name }) => {
                let document = s3.fetch(&request(Method::GET, &name))?.bytes()?;
                print(&(lines(String::from_utf8_lossy(&document).trim_end()) + "\n"))
            }
            Command::Set { bucket: BucketArg { name }, file } => {
                let document = Bytes::from(read_input(&file)?.to_string());
                s3.send(&request(Method::PUT, &name), &document)?;
                // S3 responses have no place for warnings.
                let access =
                    session.call(&name, &GetBucket {}).ok().and_then(|bucket| bucket.access);
                warn_all(access.as_ref().map_or(&[], |access| &access.warnings));
                let result = json!({ "name": name, "access": access });
                session.report(&result, &format!("Set the policy of bucket {name}."))
            }
            Command::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete the policy of bucket {name}?"))?;
                s3.fetch(&request(Method::DELETE, &name))?;
                session.report_deleted("the policy of bucket", name.as_str())
            }
        }
    }
}
