//! The outline of the XML document that each operation takes.
//!
//! The protocol library rejects duplicate elements everywhere, and unknown ones in nested
//! structures. It skips unknown elements directly below the root and in lists, so a mistyped rule
//! would be dropped silently. A strict schema names what may stand in those two places.

use coffer_http_common::budget::DOCUMENT_MAX;

use crate::operation::{Answer, Operation, Setting, Support};

/// The most elements of the document of a setting. It bounds the memory of the parsed form, and leaves room
/// for 1,000 lifecycle rules with ten tags each.
const ELEMENTS_MAX: usize = 50_000;

/// The size limit of documents that have none of their own. Tags that are written as character
/// references fit.
const SETTING_MAX: usize = 256 << 10;

/// The elements that wrap a list, each with the name of its members.
const LISTS: [(&str, &str); 5] = [
    ("AccessControlList", "Grant"),
    ("OptionalFields", "Field"),
    ("RoutingRules", "RoutingRule"),
    ("TagSet", "Tag"),
    ("Tags", "Tag"),
];

/// The elements that hold other elements. The library skips text in them, and would read
/// `<Filter>logs/</Filter>` as a filter that matches everything.
const STRUCTURES: &[&str] = &[
    "AbortIncompleteMultipartUpload",
    "AccessControlList",
    "And",
    "ApplyServerSideEncryptionByDefault",
    "BlockedEncryptionTypes",
    "CORSRule",
    "Condition",
    "DefaultRetention",
    "DeleteMarkerReplication",
    "ErrorDocument",
    "Expiration",
    "Filter",
    "Grant",
    "Grantee",
    "IndexDocument",
    "NoncurrentVersionExpiration",
    "NoncurrentVersionTransition",
    "OptionalFields",
    "Owner",
    "PartitionedPrefix",
    "Redirect",
    "RedirectAllRequestsTo",
    "RoutingRule",
    "RoutingRules",
    "Rule",
    "S3Key",
    "Tag",
    "TagSet",
    "Tags",
    "TargetGrants",
    "TargetObjectKeyFormat",
    "Transition",
];

/// The elements that hold an integer. The library stops at the first character that is not a digit,
/// and would read `1,000` days as one day.
const INTEGERS: [&str; 11] = [
    "Days",
    "DaysAfterInitiation",
    "MaxAgeSeconds",
    "NewerNoncurrentVersions",
    "NoncurrentDays",
    "ObjectSizeGreaterThan",
    "ObjectSizeLessThan",
    "PartNumber",
    "Priority",
    "Size",
    "Years",
];

/// What an element may contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Elements,
    Integer,
    Text,
}

impl Content {
    /// That of an element below the root.
    pub(super) fn of(name: &str) -> Self {
        if STRUCTURES.contains(&name) {
            Self::Elements
        } else if INTEGERS.contains(&name) {
            Self::Integer
        } else {
            Self::Text
        }
    }
}

/// The top of the document that an operation takes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Schema {
    pub(super) root: &'static str,
    /// The elements that may be directly below the root.
    pub(super) children: &'static [&'static str],
    /// Whether unknown elements are rejected even below a root of the right name.
    pub(super) is_strict: bool,
    /// The most bytes of the document.
    pub(super) size_max: usize,
    /// The most elements of a strict document.
    pub(super) elements_max: usize,
}

impl Schema {
    /// The tags of a bucket or an object.
    pub(crate) const TAGGING: Self = Self::strict("Tagging", &["TagSet"]);

    const NOTIFICATION: Self = Self::strict(
        "NotificationConfiguration",
        &[
            "QueueConfiguration",
            "TopicConfiguration",
            "CloudFunctionConfiguration",
            "EventBridgeConfiguration",
        ],
    );
    /// The library reads the first two children. The others come from MinIO's clients, and the
    /// operation checks them.
    const VERSIONING: Self = Self::strict(
        "VersioningConfiguration",
        &[
            "Status",
            "MfaDelete",
            "MFADelete",
            "ExcludeFolders",
            "ExcludedPrefixes",
            "PurgeOnDelete",
        ],
    );

    const INVENTORY: Self = Self::strict(
        "InventoryConfiguration",
        &[
            "Destination",
            "Filter",
            "Id",
            "IncludedObjectVersions",
            "IsEnabled",
            "OptionalFields",
            "Schedule",
        ],
    );

    /// `None` if the operation takes no XML document.
    pub(crate) fn of(operation: &Operation) -> Option<Self> {
        if let Support::Unset(Setting { answer: Answer::Holds { elements, .. }, .. }) =
            operation.support
        {
            return elements.split_first().map(|(root, children)| Self::lenient(root, children));
        }
        Some(match operation.name {
            "CompleteMultipartUpload" => Self::batch("CompleteMultipartUpload", &["Part"]),
            "CreateBucket" => Self::strict(
                "CreateBucketConfiguration",
                &["LocationConstraint", "Location", "Bucket", "Tags"],
            ),
            "DeleteObjects" => Self::batch("Delete", &["Object", "Quiet"]),
            "PutBucketAcl" | "PutObjectAcl" => {
                Self::strict("AccessControlPolicy", &["Owner", "AccessControlList"])
            }
            "PutBucketCors" => {
                Self { size_max: 64 << 10, ..Self::strict("CORSConfiguration", &["CORSRule"]) }
            }
            "PutBucketEncryption" => Self::strict("ServerSideEncryptionConfiguration", &["Rule"]),
            "PutBucketInventoryConfiguration" => Self::INVENTORY,
            "PutBucketLogging" => Self::strict("BucketLoggingStatus", &["LoggingEnabled"]),
            "PutBucketLifecycleConfiguration" => {
                Self { size_max: DOCUMENT_MAX, ..Self::strict("LifecycleConfiguration", &["Rule"]) }
            }
            "PutBucketOwnershipControls" => Self::strict("OwnershipControls", &["Rule"]),
            "PutBucketNotificationConfiguration" => Self::NOTIFICATION,
            "PutBucketReplication" => Self::strict("ReplicationConfiguration", &["Role", "Rule"]),
            "PutBucketTagging" | "PutObjectTagging" => Self::TAGGING,
            "PutBucketVersioning" => Self::VERSIONING,
            "PutBucketWebsite" => {
                const CHILDREN: &[&str] =
                    &["ErrorDocument", "IndexDocument", "RedirectAllRequestsTo", "RoutingRules"];
                Self { size_max: 128 << 10, ..Self::strict("WebsiteConfiguration", CHILDREN) }
            }
            "PutObjectLegalHold" => Self::strict("LegalHold", &["Status"]),
            "PutObjectLockConfiguration" => {
                Self::strict("ObjectLockConfiguration", &["ObjectLockEnabled", "Rule"])
            }
            "PutObjectRetention" => Self::strict("Retention", &["Mode", "RetainUntilDate"]),
            "PutPublicAccessBlock" => Self::strict(
                "PublicAccessBlockConfiguration",
                &[
                    "BlockPublicAcls",
                    "IgnorePublicAcls",
                    "BlockPublicPolicy",
                    "RestrictPublicBuckets",
                ],
            ),
            "RestoreObject" => Self::strict(
                "RestoreRequest",
                &["Days", "Description", "GlacierJobParameters", "Tier"],
            ),
            _ => return None,
        })
    }

    /// For an operation that rejects unknown elements itself, with an error of its own.
    pub(super) const fn lenient(root: &'static str, children: &'static [&'static str]) -> Self {
        Self { is_strict: false, ..Self::batch(root, children) }
    }

    /// A list of keys or parts, whose length the operation limits.
    const fn batch(root: &'static str, children: &'static [&'static str]) -> Self {
        Self { size_max: DOCUMENT_MAX, elements_max: usize::MAX, ..Self::strict(root, children) }
    }

    const fn strict(root: &'static str, children: &'static [&'static str]) -> Self {
        Self { root, children, is_strict: true, size_max: SETTING_MAX, elements_max: ELEMENTS_MAX }
    }

    /// The name that all members of this child of the root must have, if it is a list.
    pub(super) fn member_of(child: &str) -> Option<&'static str> {
        LISTS.iter().find(|(list, _)| *list == child).map(|(_, member)| *member)
    }
}
