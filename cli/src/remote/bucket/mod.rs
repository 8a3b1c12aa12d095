//! `coffer bucket`: buckets and their settings. Export and import are in [`super::archive`].

mod access;
mod compression;
mod cors;
mod create;
mod document;
mod encryption;
mod lifecycle;
mod lifecycle_preview;
mod lock;
mod notification;
mod policy;
mod quota;
mod replication;
mod reports;
mod settings;
mod tags;
mod website;

use clap::{Args, Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    Bucket, Content, DeleteBucket, ListBuckets, Reach, SetVersioning, Versioning,
    grants_from_policy,
};
use coffer_types::{BucketName, TargetName};
use serde_json::json;

use self::access::{AclCommand, OwnershipCommand, PublicAccessCommand};
use self::compression::CompressionCommand;
use self::cors::CorsCommand;
use self::create::CreateArgs;
use self::encryption::EncryptionCommand;
pub(super) use self::encryption::describe as describe_encryption;
use self::lifecycle::LifecycleCommand;
use self::lock::LockCommand;
pub(super) use self::lock::{Mode, mode_name};
use self::notification::NotificationCommand;
use self::policy::PolicyArgs;
use self::quota::QuotaCommand;
use self::replication::ReplicationCommand;
use self::reports::{InventoryCommand, LoggingCommand};
use self::tags::TagsCommand;
use self::website::WebsiteCommand;
use super::archive::{ExportArgs, ImportArgs};
use super::dry_run;
use super::empty::{EmptyArgs, empty};
use super::iam::key::all_keys;
use super::session::{Run, Session, warn_all};
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::table::{details, joined, optional, table, yes_or_no};

#[derive(Subcommand)]
pub(crate) enum BucketCommand {
    /// List the buckets that you can access
    List,
    /// Show a bucket's size, versioning and access
    Show(BucketArg),
    /// Create a bucket, optionally with an access key that is limited to it
    Create(CreateArgs),
    /// Delete an empty bucket; `coffer bucket empty` deletes its contents
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Permanently delete all objects, versions and multipart uploads in a bucket, or under a
    /// prefix
    #[command(arg = dry_run::flag())]
    Empty(EmptyArgs),
    /// Enable or suspend versioning
    Versioning {
        /// What to do
        action: VersioningAction,
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Show, set or delete a bucket policy
    Policy(PolicyArgs),
    /// Show, set or delete the bucket's quota
    #[command(subcommand)]
    Quota(QuotaCommand),
    /// Show or change Block Public Access
    #[command(subcommand)]
    PublicAccess(PublicAccessCommand),
    /// Show or set object ownership, which enables and disables ACLs
    #[command(subcommand)]
    Ownership(OwnershipCommand),
    /// Show, set or reset the bucket's ACL
    #[command(subcommand)]
    Acl(AclCommand),
    /// Show, set or delete the bucket's tags
    #[command(subcommand)]
    Tags(TagsCommand),
    /// Let browsers use the bucket from other origins
    #[command(subcommand)]
    Cors(CorsCommand),
    /// Serve the bucket as a static website
    #[command(subcommand)]
    Website(WebsiteCommand),
    /// Deliver an access log of the bucket's requests to a bucket
    #[command(subcommand)]
    Logging(LoggingCommand),
    /// Deliver daily or weekly CSV lists of the bucket's objects to a bucket
    #[command(subcommand)]
    Inventory(InventoryCommand),
    /// Expire objects, old versions and incomplete uploads by rules
    #[command(subcommand)]
    Lifecycle(LifecycleCommand),
    /// Enable object lock, and set the default retention
    #[command(subcommand)]
    Lock(LockCommand),
    /// Show, set or delete the default encryption
    #[command(subcommand)]
    Encryption(EncryptionCommand),
    /// Compress new objects, and show the space that this saves
    #[command(subcommand)]
    Compression(CompressionCommand),
    /// Send events to webhooks and brokers
    #[command(subcommand)]
    Notification(NotificationCommand),
    /// Replicate the bucket to another store
    #[command(subcommand)]
    Replication(ReplicationCommand),
    /// Write the current objects to a tar archive, with metadata and SHA-256 checksums
    Export(ExportArgs),
    /// Verify an exported archive and upload its objects, with their tags and original ETags
    Import(ImportArgs),
}

#[derive(Args)]
pub(crate) struct BucketArg {
    /// Bucket name
    #[arg(value_name = "BUCKET", value_parser = crate::values::bucket)]
    name: BucketName,
}

#[derive(Args)]
pub(crate) struct DestinationArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Only for this target [default: all targets of the bucket's rules]
    #[arg(long, value_name = "NAME", value_parser = TargetName::parse)]
    target: Option<TargetName>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum VersioningAction {
    Enable,
    Suspend,
}

impl Run for BucketCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => list(session),
            Self::Show(BucketArg { name }) => show(session, &name),
            Self::Create(args) => args.run(session),
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                preview_deletion(session, &name)
            }
            Self::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete bucket {name}?"))?;
                session.call(&name, &DeleteBucket {})?;
                warn_about_keys(session, &name);
                session.report_deleted("bucket", name.as_str())
            }
            Self::Versioning { action, bucket: BucketArg { name }, confirmation } => {
                let enabled = action == VersioningAction::Enable;
                if !enabled {
                    lifecycle_preview::confirm_suspension(session, &name, confirmation)?;
                }
                session.call(&name, &SetVersioning { enabled })?;
                if !enabled {
                    super::versioning::warn_suspended(&name);
                }
                let state = if enabled { Versioning::Enabled } else { Versioning::Suspended };
                let sentence = format!("{} versioning for bucket {name}.", versioning(state));
                session.report(&json!({ "name": name, "versioning": state }), &sentence)
            }
            Self::Empty(args) => empty(session, &args),
            Self::Policy(args) => args.run(session),
            Self::Quota(command) => command.run(session),
            Self::PublicAccess(command) => command.run(session),
            Self::Ownership(command) => command.run(session),
            Self::Acl(command) => command.run(session),
            Self::Tags(command) => command.run(session),
            Self::Cors(command) => command.run(session),
            Self::Website(command) => command.run(session),
            Self::Logging(command) => command.run(session),
            Self::Inventory(command) => command.run(session),
            Self::Lifecycle(command) => command.run(session),
            Self::Lock(command) => command.run(session),
            Self::Encryption(command) => command.run(session),
            Self::Compression(command) => command.run(session),
            Self::Notification(command) => command.run(session),
            Self::Replication(command) => command.run(session),
            Self::Export(args) => args.run(session),
            Self::Import(args) => args.run(session),
        }
    }
}

fn preview_deletion(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let versions = session.bucket(name)?.content.map_or(0, |it| it.versions + it.delete_markers);
    if versions > 0 {
        return Err(Failure::failed(format!(
            "bucket {name} is not empty, so it would not be deleted: it holds {}",
            count(versions, "version")
        )));
    }
    session.would_delete(format!("bucket {name}"))
}

fn list(session: &Session) -> Result<(), Failure> {
    let buckets = session.all_pages(&(), ListBuckets::default(), |request, page| {
        (page.buckets, page.next.map(|after| ListBuckets { after: Some(after), ..request }))
    })?;
    let row = |bucket: &Bucket| {
        [
            bucket.name.to_string(),
            optional(bucket.content.map(|content| content.objects)),
            optional(bucket.content.map(|content| bytes(content.bytes))),
            versioning(bucket.versioning).to_owned(),
            access(bucket),
            date_time(bucket.created),
        ]
    };
    let header = ["NAME", "OBJECTS", "SIZE", "VERSIONING", "ACCESS", "CREATED"];
    session.print(&json!({ "buckets": buckets }), || table(header, buckets.iter().map(row)))
}

fn show(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let bucket = session.bucket(name)?;
    let mut fields = vec![
        ("Name", name.to_string()),
        ("Created", date_time(bucket.created)),
        ("Versioning", versioning(bucket.versioning).to_owned()),
    ];
    if bucket.object_lock {
        fields.push(("Object lock", "Enabled".to_owned()));
    }
    if bucket.encryption.is_some() {
        fields.push(("Default encryption", describe_encryption(bucket.encryption.as_ref())));
    }
    if let Some(Content { objects, versions, delete_markers, bytes: size }) = bucket.content {
        fields.extend([
            ("Objects", objects.to_string()),
            ("Versions", versions.to_string()),
            ("Delete markers", delete_markers.to_string()),
            ("Total size", bytes(size)),
        ]);
    }
    if let Some(status) = &bucket.access {
        warn_all(&status.warnings);
        let blocks = if status.blocks_public && status.objects_can_be_public {
            "Policies, but not ACLs".to_owned()
        } else {
            yes_or_no(status.blocks_public)
        };
        fields.extend([
            ("Access", access(&bucket)),
            ("Shared with", joined(&status.shared_with)),
            ("Bucket policy", yes_or_no(status.has_policy)),
            ("Block public access", blocks),
            ("ACLs enabled", yes_or_no(status.acls_enabled)),
        ]);
    }
    session.print(&bucket, || details(fields))
}

fn versioning(state: Versioning) -> &'static str {
    match state {
        Versioning::Off => "Disabled",
        Versioning::Enabled => "Enabled",
        Versioning::Suspended => "Suspended",
    }
}

fn access(bucket: &Bucket) -> String {
    optional(bucket.access.as_ref().map(|access| match access.reach {
        Reach::Private if access.objects_can_be_public => "Objects can be public",
        Reach::Private => "Private",
        Reach::Shared if access.objects_can_be_public => "Shared; objects can be public",
        Reach::Shared => "Shared",
        Reach::Public => "Public",
    }))
}

/// Policies name buckets, so a scoped key would also open a new bucket with the same name.
fn warn_about_keys(session: &Session, name: &BucketName) {
    for key in all_keys(session, None).unwrap_or_default() {
        let grants = key.policy.as_deref().and_then(grants_from_policy).unwrap_or_default();
        if grants.iter().any(|grant| grant.bucket == *name) {
            warn(&format!("access key {} still has access to any bucket named {name}", key.id));
        }
    }
}
