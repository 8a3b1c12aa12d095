//! `coffer bucket website`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{
    BucketSettingName, DeleteWebsite, GetBucketSettings, HostRedirect, Reach, RedirectProtocol,
    RoutingRule, SetWebsite, Website,
};
use coffer_types::BucketName;
use serde_json::json;

use super::{BucketArg, document, settings};
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists};
use crate::table::{details, joined, optional};

#[derive(Subcommand)]
pub(crate) enum WebsiteCommand {
    /// Show the website configuration; --json prints it as `set` reads it
    Show(BucketArg),
    /// Serve the bucket's public objects as a website, replacing any earlier configuration
    Set(SetArgs),
    /// Stop serving the website; the objects are kept
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct SetArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Name of the page for paths that end in /
    #[arg(long, value_name = "NAME", default_value = "index.html")]
    index: String,
    /// Key of the page for errors
    #[arg(long, value_name = "KEY")]
    error: Option<String>,
    /// Redirect every request to this host, with an optional http:// or https://
    #[arg(long, value_name = "HOST", conflicts_with_all = ["index", "error"])]
    redirect_to: Option<String>,
    /// JSON file in the format of `show --json` or of the AWS CLI, which can have routing rules; -
    /// reads standard input
    #[arg(long, conflicts_with_all = ["index", "error", "redirect_to"])]
    file: Option<PathBuf>,
    /// Keep the existing routing rules, before those of the file
    #[arg(long, conflicts_with = "redirect_to")]
    add: bool,
}

impl Run for WebsiteCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => show(session, &name),
            Self::Set(args) => args.run(session),
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let website = current(session, &name)?;
                let items = website.iter().flat_map(parts);
                session.would_delete_items(
                    format!("the website configuration of bucket {name}"),
                    items.collect(),
                )
            }
            Self::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Stop serving bucket {name} as a website?"))?;
                session.call(&name, &DeleteWebsite {})?;
                session.report_deleted("the website configuration of bucket", name.as_str())
            }
        }
    }
}

impl SetArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let name = &self.bucket.name;
        let website = match (&self.file, &self.redirect_to) {
            (Some(file), _) => document::website(file)?.website,
            (None, Some(url)) => {
                Website { redirect_all: Some(host_redirect(url)), ..Website::default() }
            }
            (None, None) => Website {
                index_document: Some(self.index),
                error_document: self.error,
                ..Website::default()
            },
        };
        session.edit(|| set(session, name, website.clone(), self.add))
    }
}

fn set(
    session: &Session,
    name: &BucketName,
    mut website: Website,
    add: bool,
) -> Result<(), Failure> {
    let old = current(session, name).map(|old| old.unwrap_or_default().routing_rules);
    let old = if add { Some(old?) } else { old.ok() };
    if add {
        let new = std::mem::replace(&mut website.routing_rules, old.clone().unwrap_or_default());
        lists::add(&mut website.routing_rules, new);
    }
    let request = SetWebsite { website };
    session.call(name, &request)?;
    let dropped = old.map(|old| lists::dropped(&old, &request.website.routing_rules, describe));
    lists::report_dropped("routing rule", dropped, Some("--add"));
    crate::remote::session::warn_all(&request.website.warnings());
    warn_if_unreachable(session, name, &request.website);
    session.report(&request, &format!("Set the website configuration of bucket {name}."))
}

fn current(session: &Session, name: &BucketName) -> Result<Option<Website>, Failure> {
    Ok(settings::read(session, name, BucketSettingName::Website)?.website)
}

fn parts(website: &Website) -> Vec<String> {
    let documents = [
        website.index_document.as_ref().map(|name| format!("index document {name}")),
        website.error_document.as_ref().map(|key| format!("error document {key}")),
        website.redirect_all.as_ref().map(|to| format!("redirect to {}", to.host)),
    ];
    documents.into_iter().flatten().chain(website.routing_rules.iter().map(describe)).collect()
}

fn host_redirect(url: &str) -> HostRedirect {
    let (protocol, host) = match url.split_once("://") {
        Some(("http", host)) => (Some(RedirectProtocol::Http), host),
        Some(("https", host)) => (Some(RedirectProtocol::Https), host),
        _ => (None, url),
    };
    HostRedirect { host: host.trim_end_matches('/').to_owned(), protocol }
}

fn warn_if_unreachable(session: &Session, name: &BucketName, website: &Website) {
    let settings = session.call(name, &GetBucketSettings {});
    if settings.is_ok_and(|settings| settings.server.website_domains.is_empty()) {
        warn("the server serves no websites until its setting s3.website_domains names a domain");
    }
    let access = session.bucket(name).ok().and_then(|bucket| bucket.access);
    let is_private =
        access.is_some_and(|it| it.reach != Reach::Public && !it.objects_can_be_public);
    if is_private && website.redirect_all.is_none() {
        warn(&format!("visitors get 403 until the policy of bucket {name} lets anyone read it"));
    }
}

fn show(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let settings = settings::read(session, name, BucketSettingName::Website)?;
    let result = json!({ "website": settings.website });
    let Some(website) = &settings.website else {
        return session.report(&result, &format!("Bucket {name} has no website."));
    };
    let hosts = settings.server.website_domains.iter().map(|domain| format!("{name}.{domain}"));
    let redirect = website.redirect_all.as_ref();
    let mut fields = vec![
        ("Hosts", joined(hosts)),
        ("Index document", optional(website.index_document.as_ref())),
        ("Error document", optional(website.error_document.as_ref())),
        ("Redirect all to", optional(redirect.map(|to| scheme(to.protocol).to_owned() + &to.host))),
    ];
    fields.extend(website.routing_rules.iter().map(|rule| ("Routing rule", describe(rule))));
    session.print(&result, || details(fields))
}

fn scheme(protocol: Option<RedirectProtocol>) -> &'static str {
    match protocol {
        Some(RedirectProtocol::Http) => "http://",
        Some(RedirectProtocol::Https) => "https://",
        None => "",
    }
}

/// A rule as `/docs/* -> https://example.org/manual/* (301)`.
fn describe(rule: &RoutingRule) -> String {
    let prefix = rule.if_prefix.as_deref().unwrap_or_default();
    let on_error = optional(rule.if_status.map(|status| format!(" on {status}")));
    let host = rule.host.as_deref().unwrap_or(if rule.protocol.is_some() { "HOST" } else { "" });
    let key = rule
        .replace_key
        .clone()
        .unwrap_or_else(|| format!("{}*", rule.replace_prefix.as_deref().unwrap_or(prefix)));
    let (scheme, status) = (scheme(rule.protocol), rule.status.unwrap_or(301));
    format!("/{prefix}*{on_error} -> {scheme}{host}/{key} ({status})")
}
