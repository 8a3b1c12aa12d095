//! The names of events, on AWS and in MinIO.

use coffer_access::record::decode_entry;
use coffer_storage_engine::audit::AuditEntry;
use coffer_storage_engine::feed::{Cause, EventKind, Origin, VersionChange};
use coffer_types::AuditTopic;

/// The event for a new version or tag of a package.
pub const PACKAGE_PUBLISHED: &str = "coffer:PackagePublished";

/// Whose names and defaults a consumer expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// Those of AWS.
    Aws,
    /// Those of MinIO.
    Minio,
}

struct Name {
    kind: EventKind,
    is_expiry: bool,
    aws: &'static str,
    minio: &'static str,
}

const NAMES: [Name; 16] = {
    use EventKind as Kind;
    const fn two(kind: Kind, aws: &'static str, minio: &'static str) -> Name {
        Name { kind, is_expiry: false, aws, minio }
    }
    const fn one(kind: Kind, name: &'static str) -> Name {
        two(kind, name, name)
    }
    const REMOVED: Name = one(Kind::Removed, "s3:ObjectRemoved:Delete");
    const MARKER: Name = one(Kind::MarkerCreated, "s3:ObjectRemoved:DeleteMarkerCreated");
    [
        one(Kind::Created(Origin::Put), "s3:ObjectCreated:Put"),
        one(Kind::Created(Origin::Form), "s3:ObjectCreated:Post"),
        // Rules that name only puts have always got the uploads of forms too.
        one(Kind::Created(Origin::Form), "s3:ObjectCreated:Put"),
        one(Kind::Created(Origin::Copy), "s3:ObjectCreated:Copy"),
        one(Kind::Created(Origin::Upload), "s3:ObjectCreated:CompleteMultipartUpload"),
        REMOVED,
        MARKER,
        Name { is_expiry: true, aws: "s3:LifecycleExpiration:Delete", ..REMOVED },
        Name { is_expiry: true, aws: "s3:LifecycleExpiration:DeleteMarkerCreated", ..MARKER },
        two(Kind::Tagged, "s3:ObjectTagging:Put", "s3:ObjectCreated:PutTagging"),
        two(Kind::Untagged, "s3:ObjectTagging:Delete", "s3:ObjectCreated:DeleteTagging"),
        one(Kind::AccessChanged, "s3:ObjectAcl:Put"),
        two(Kind::RetentionChanged, "s3:ObjectRetention:Put", "s3:ObjectCreated:PutRetention"),
        two(Kind::HoldChanged, "s3:ObjectLegalHold:Put", "s3:ObjectCreated:PutLegalHold"),
        one(Kind::Replicated, "s3:Replication:OperationCompletedReplication"),
        one(Kind::ReplicationFailed, "s3:Replication:OperationFailedReplication"),
    ]
};

impl Dialect {
    /// That of a rule with this ARN.
    pub fn of(arn: &str) -> Self {
        if arn.starts_with("arn:minio:") { Self::Minio } else { Self::Aws }
    }

    /// The name under which one of these patterns selects a change.
    pub fn select(self, patterns: &[String], change: &VersionChange) -> Option<&'static str> {
        let is_expiry = change.cause == Cause::Lifecycle;
        let mut names =
            NAMES.iter().filter(|it| it.kind == change.kind && it.is_expiry == is_expiry);
        names.find_map(|name| {
            // MinIO's wildcards cover more than those of AWS, but its own names work for everyone.
            let as_minio = |pattern: &String| match self {
                Self::Minio => covers(pattern, name.minio),
                Self::Aws => pattern == name.minio && !is_expiry,
            };
            if patterns.iter().any(as_minio) {
                return Some(name.minio);
            }
            patterns.iter().any(|pattern| covers(pattern, name.aws)).then_some(name.aws)
        })
    }
}

fn covers(pattern: &str, name: &str) -> bool {
    match pattern.strip_suffix(":*") {
        Some(group) => name.rsplit_once(':').is_some_and(|(own, _)| own == group),
        None => pattern == name,
    }
}

/// Whether a pattern selects any change of a version.
pub fn is_object_event(pattern: &str) -> bool {
    NAMES.iter().any(|name| covers(pattern, name.aws) || covers(pattern, name.minio))
}

/// A published version of a package.
#[derive(Clone, Debug)]
pub struct Publication {
    /// `REPOSITORY/PACKAGE`.
    pub path: String,
    /// The version, or the tags of an image.
    pub version: String,
    /// The digest of its file; may be empty.
    pub digest: String,
    /// The user who published it; may be empty.
    pub user: String,
}

impl Publication {
    /// `None` if the entry describes another kind of commit.
    pub fn of(entry: &AuditEntry) -> Option<Self> {
        let entry =
            decode_entry(&entry.bytes).ok().filter(|it| it.topic == AuditTopic::Packages)?;
        let property =
            |name: &str| entry.after.iter().find(|it| it.0 == name).map(|it| it.1.clone());
        let target = entry.target.strip_prefix("repository/")?;
        // A declarative route may be authorized for more than the package that it publishes.
        let (repository, package) = target.split_once('/').unwrap_or((target, ""));
        Some(Self {
            path: format!("{repository}/{}", property("package").as_deref().unwrap_or(package)),
            version: property("published")?,
            digest: property("digest").unwrap_or_default(),
            user: entry.actor.user.as_ref().map(ToString::to_string).unwrap_or_default(),
        })
    }
}
