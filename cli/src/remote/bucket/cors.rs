//! `coffer bucket cors`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::count;
use coffer_mgmt_api::{BucketSettingName, CorsRule, DeleteCors, SetCors};
use coffer_types::BucketName;

use super::{BucketArg, document, settings};
use crate::output::{note, warn};
use crate::prompt::Confirmation;
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists};
use crate::table::{joined, optional, table};

#[derive(Subcommand)]
pub(crate) enum CorsCommand {
    /// List the CORS rules; --json prints them as `set` reads them
    Show(BucketArg),
    /// Add a rule that allows browsers to send requests from other origins
    Add(AddArgs),
    /// Replace all rules
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// JSON file in the format of `show --json` or of the AWS CLI; - reads standard input
        #[arg(long)]
        file: PathBuf,
    },
    /// Delete all rules
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Allowed origin, with its scheme and at most one *; repeatable
    #[arg(long, required_unless_present = "origins_file", value_delimiter = ',')]
    origin: Vec<String>,
    /// File with one allowed origin on each line; - reads standard input
    #[arg(long, value_name = "FILE")]
    origins_file: Option<PathBuf>,
    /// Allowed method: GET, HEAD, PUT, POST or DELETE; repeatable
    #[arg(long, value_delimiter = ',', default_value = "GET,HEAD")]
    method: Vec<String>,
    /// Request header that pages may send; repeatable
    #[arg(long, value_delimiter = ',', default_value = "*")]
    header: Vec<String>,
    /// Response header that pages may read; repeatable
    #[arg(long, value_name = "HEADER", value_delimiter = ',', default_value = "ETag")]
    expose: Vec<String>,
    /// How long browsers may cache a preflight response
    #[arg(long, value_name = "SECONDS")]
    max_age: Option<u32>,
    /// Name of the rule
    #[arg(long)]
    id: Option<String>,
}

impl Run for CorsCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => show(session, &name),
            Self::Add(args) => args.run(session),
            Self::Set { bucket: BucketArg { name }, file } => {
                let (request, old) = (document::cors(&file)?, current(session, &name).ok());
                set(session, &name, &request)?;
                let dropped = old.map(|old| lists::dropped(&old, &request.rules, describe));
                lists::report_dropped("CORS rule", dropped, Some("`coffer bucket cors add`"));
                Ok(())
            }
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let rules = current(session, &name)?;
                let items = rules.iter().map(describe);
                session
                    .would_delete_items(format!("the CORS rules of bucket {name}"), items.collect())
            }
            Self::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete the CORS rules of bucket {name}?"))?;
                session.call(&name, &DeleteCors {})?;
                session.report_deleted("the CORS rules of bucket", name.as_str())
            }
        }
    }
}

impl AddArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let name = &self.bucket.name;
        let trimmed = |values: &[String]| -> Vec<String> {
            values.iter().map(|value| value.trim().to_owned()).collect()
        };
        let mut allowed_origins = trimmed(&self.origin);
        allowed_origins.extend(lists::read(self.origins_file.as_deref(), str::parse::<String>)?);
        let rule = CorsRule {
            allowed_origins,
            allowed_methods: self.method.iter().map(|it| it.trim().to_ascii_uppercase()).collect(),
            allowed_headers: trimmed(&self.header),
            expose_headers: trimmed(&self.expose),
            max_age_seconds: self.max_age,
            id: self.id,
        };
        session.edit(|| {
            let mut rules = current(session, name)?;
            lists::add(&mut rules, [rule.clone()]);
            set(session, name, &SetCors { rules })
        })
    }
}

fn current(session: &Session, name: &BucketName) -> Result<Vec<CorsRule>, Failure> {
    Ok(settings::read(session, name, BucketSettingName::Cors)?.cors)
}

fn describe(rule: &CorsRule) -> String {
    let id = optional(rule.id.as_ref().map(|id| format!("{id}: ")));
    format!("{id}{} from {}", joined(&rule.allowed_methods), joined(&rule.allowed_origins))
}

fn set(session: &Session, name: &BucketName, request: &SetCors) -> Result<(), Failure> {
    session.call(name, request)?;
    for warning in request.rules.iter().flat_map(CorsRule::warnings) {
        warn(&warning);
    }
    let rules = count(request.rules.len() as u64, "CORS rule");
    session.report(request, &format!("Bucket {name} now has {rules}."))
}

fn show(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let settings = settings::read(session, name, BucketSettingName::Cors)?;
    let origins = &settings.server.cors_origins;
    if settings.cors.is_empty() && !origins.is_empty() && !session.json {
        note(&format!("Without rules, s3.cors_origins applies: {}", joined(origins)));
    }
    let row = |rule: &CorsRule| {
        [
            optional(rule.id.as_ref()),
            joined(&rule.allowed_origins),
            joined(&rule.allowed_methods),
            joined(&rule.allowed_headers),
            joined(&rule.expose_headers),
            optional(rule.max_age_seconds),
        ]
    };
    let header = ["ID", "ORIGINS", "METHODS", "HEADERS", "EXPOSED", "MAX AGE"];
    let document = SetCors { rules: settings.cors };
    session.print(&document, || table(header, document.rules.iter().map(row)))
}
