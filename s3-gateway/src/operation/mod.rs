//! Every operation of the S3 API, and whether it is implemented. The table in
//! `docs/s3/s3-compatibility.md` is tested against this one.

mod setting;

use coffer_access::action::BucketSetting;

pub(crate) use self::setting::{Answer, Setting};
use self::setting::{NO_METADATA_TABLE, NO_SUCH_CONFIGURATION};

/// The operation that a response belongs to, by its name in the API reference. Every response whose
/// operation is known has it in its extensions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OperationName(pub &'static str);

/// What the gateway does with an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Support {
    /// Implemented. The request body, if there is one, is a document that is read as a whole.
    Document,
    /// Like `Document`, for a setting of a bucket or an object, which this query parameter names.
    Subresource(&'static str),
    /// Implemented. The request body is the bytes of an object or a part.
    Bytes,
    /// Has a fixed answer, because the setting cannot be changed here.
    Unset(Setting),
    /// Answers 501 `NotImplemented`, and says why.
    Refused(&'static str),
}

/// An operation.
#[derive(Debug)]
pub(crate) struct Operation {
    /// Its name in the API reference.
    pub(crate) name: &'static str,
    /// Whether it is implemented.
    pub(crate) support: Support,
}

/// All operations, by name.
pub(crate) static OPERATIONS: [Operation; 113] = {
    use Answer::{Holds, NothingLeft, Says};
    use Support::{Bytes, Document, Refused, Subresource};
    const fn op(name: &'static str, support: Support) -> Operation {
        Operation { name, support }
    }
    const fn unset(action: BucketSetting, parameter: &'static str, answer: Answer) -> Support {
        Support::Unset(Setting { action, parameter, answer })
    }
    [
        op("AbortMultipartUpload", Document),
        op("CompleteMultipartUpload", Document),
        op("CopyObject", Document),
        op("CreateBucket", Document),
        op("CreateBucketMetadataConfiguration", Refused("metadata tables are not supported")),
        op("CreateBucketMetadataTableConfiguration", Refused("metadata tables are not supported")),
        op("CreateMultipartUpload", Document),
        op("CreateSession", Refused("there are no directory buckets")),
        op("DeleteBucket", Document),
        op(
            "DeleteBucketAnalyticsConfiguration",
            unset(BucketSetting::PutAnalyticsConfiguration, "analytics", NO_SUCH_CONFIGURATION),
        ),
        op("DeleteBucketCors", Subresource("cors")),
        op("DeleteBucketEncryption", Subresource("encryption")),
        op(
            "DeleteBucketIntelligentTieringConfiguration",
            unset(
                BucketSetting::PutIntelligentTieringConfiguration,
                "intelligent-tiering",
                NO_SUCH_CONFIGURATION,
            ),
        ),
        op("DeleteBucketInventoryConfiguration", Subresource("inventory")),
        op("DeleteBucketLifecycle", Subresource("lifecycle")),
        op(
            "DeleteBucketMetadataConfiguration",
            unset(
                BucketSetting::DeleteBucketMetadataTableConfiguration,
                "metadataConfiguration",
                NothingLeft,
            ),
        ),
        op(
            "DeleteBucketMetadataTableConfiguration",
            unset(
                BucketSetting::DeleteBucketMetadataTableConfiguration,
                "metadataTable",
                NothingLeft,
            ),
        ),
        op(
            "DeleteBucketMetricsConfiguration",
            unset(BucketSetting::PutMetricsConfiguration, "metrics", NO_SUCH_CONFIGURATION),
        ),
        op("DeleteBucketOwnershipControls", Subresource("ownershipControls")),
        op("DeleteBucketPolicy", Subresource("policy")),
        op("DeleteBucketReplication", Subresource("replication")),
        op("DeleteBucketTagging", Subresource("tagging")),
        op("DeleteBucketWebsite", Subresource("website")),
        op("DeleteObject", Document),
        op("DeleteObjectAnnotation", Refused("annotations are not supported")),
        op("DeleteObjectTagging", Subresource("tagging")),
        op("DeleteObjects", Document),
        op("DeletePublicAccessBlock", Subresource("publicAccessBlock")),
        op(
            "GetBucketAbac",
            unset(
                BucketSetting::GetBucketAbac,
                "abac",
                Says {
                    words: "disabled",
                    root: "AbacStatus",
                    content: "<Status>Disabled</Status>",
                },
            ),
        ),
        op(
            "GetBucketAccelerateConfiguration",
            unset(
                BucketSetting::GetAccelerateConfiguration,
                "accelerate",
                Says { words: "none", root: "AccelerateConfiguration", content: "" },
            ),
        ),
        op("GetBucketAcl", Subresource("acl")),
        op(
            "GetBucketAnalyticsConfiguration",
            unset(BucketSetting::GetAnalyticsConfiguration, "analytics", NO_SUCH_CONFIGURATION),
        ),
        op("GetBucketCors", Subresource("cors")),
        op("GetBucketEncryption", Subresource("encryption")),
        op(
            "GetBucketIntelligentTieringConfiguration",
            unset(
                BucketSetting::GetIntelligentTieringConfiguration,
                "intelligent-tiering",
                NO_SUCH_CONFIGURATION,
            ),
        ),
        op("GetBucketInventoryConfiguration", Subresource("inventory")),
        op("GetBucketLifecycleConfiguration", Subresource("lifecycle")),
        op("GetBucketLocation", Document),
        op("GetBucketLogging", Subresource("logging")),
        op(
            "GetBucketMetadataConfiguration",
            unset(
                BucketSetting::GetBucketMetadataTableConfiguration,
                "metadataConfiguration",
                NO_METADATA_TABLE,
            ),
        ),
        op(
            "GetBucketMetadataTableConfiguration",
            unset(
                BucketSetting::GetBucketMetadataTableConfiguration,
                "metadataTable",
                NO_METADATA_TABLE,
            ),
        ),
        op(
            "GetBucketMetricsConfiguration",
            unset(BucketSetting::GetMetricsConfiguration, "metrics", NO_SUCH_CONFIGURATION),
        ),
        op("GetBucketNotificationConfiguration", Subresource("notification")),
        op("GetBucketOwnershipControls", Subresource("ownershipControls")),
        op("GetBucketPolicy", Subresource("policy")),
        op("GetBucketPolicyStatus", Document),
        op("GetBucketReplication", Subresource("replication")),
        op(
            "GetBucketRequestPayment",
            unset(
                BucketSetting::GetBucketRequestPayment,
                "requestPayment",
                Says {
                    words: "BucketOwner",
                    root: "RequestPaymentConfiguration",
                    content: "<Payer>BucketOwner</Payer>",
                },
            ),
        ),
        op("GetBucketTagging", Subresource("tagging")),
        op("GetBucketVersioning", Subresource("versioning")),
        op("GetBucketWebsite", Subresource("website")),
        op("GetObject", Document),
        op("GetObjectAcl", Subresource("acl")),
        op("GetObjectAnnotation", Refused("annotations are not supported")),
        op("GetObjectAttributes", Document),
        op("GetObjectLegalHold", Subresource("legal-hold")),
        op("GetObjectLockConfiguration", Subresource("object-lock")),
        op("GetObjectRetention", Subresource("retention")),
        op("GetObjectTagging", Subresource("tagging")),
        op("GetObjectTorrent", Refused("BitTorrent is not offered; S3 has ended it, too")),
        op("GetPublicAccessBlock", Subresource("publicAccessBlock")),
        op("HeadBucket", Document),
        op("HeadObject", Document),
        op(
            "ListBucketAnalyticsConfigurations",
            unset(
                BucketSetting::GetAnalyticsConfiguration,
                "analytics",
                Says {
                    words: "none",
                    root: "ListBucketAnalyticsConfigurationResult",
                    content: "<IsTruncated>false</IsTruncated>",
                },
            ),
        ),
        op(
            "ListBucketIntelligentTieringConfigurations",
            unset(
                BucketSetting::GetIntelligentTieringConfiguration,
                "intelligent-tiering",
                Says {
                    words: "none",
                    root: "ListBucketIntelligentTieringConfigurationsOutput",
                    content: "<IsTruncated>false</IsTruncated>",
                },
            ),
        ),
        op("ListBucketInventoryConfigurations", Subresource("inventory")),
        op(
            "ListBucketMetricsConfigurations",
            unset(
                BucketSetting::GetMetricsConfiguration,
                "metrics",
                Says {
                    words: "none",
                    root: "ListMetricsConfigurationsResult",
                    content: "<IsTruncated>false</IsTruncated>",
                },
            ),
        ),
        op("ListBuckets", Document),
        op("ListDirectoryBuckets", Refused("there are no directory buckets")),
        op("ListMultipartUploads", Document),
        op("ListObjectAnnotations", Refused("annotations are not supported")),
        op("ListObjectVersions", Document),
        op("ListObjects", Document),
        op("ListObjectsV2", Document),
        op("ListParts", Document),
        op("PostObject", Bytes),
        op(
            "PutBucketAbac",
            unset(
                BucketSetting::PutBucketAbac,
                "abac",
                Holds { words: "disabled", elements: &["AbacStatus", "Status"] },
            ),
        ),
        op(
            "PutBucketAccelerateConfiguration",
            unset(
                BucketSetting::PutAccelerateConfiguration,
                "accelerate",
                Holds { words: "suspended", elements: &["AccelerateConfiguration", "Status"] },
            ),
        ),
        op("PutBucketAcl", Subresource("acl")),
        op("PutBucketAnalyticsConfiguration", Refused("no analytics are computed")),
        op("PutBucketCors", Subresource("cors")),
        op("PutBucketEncryption", Subresource("encryption")),
        op("PutBucketIntelligentTieringConfiguration", Refused("objects stay in their class")),
        op("PutBucketInventoryConfiguration", Subresource("inventory")),
        op("PutBucketLifecycleConfiguration", Subresource("lifecycle")),
        op("PutBucketLogging", Subresource("logging")),
        op("PutBucketMetricsConfiguration", Refused("metrics have no filters; see /metrics")),
        op("PutBucketNotificationConfiguration", Subresource("notification")),
        op("PutBucketOwnershipControls", Subresource("ownershipControls")),
        op("PutBucketPolicy", Subresource("policy")),
        op("PutBucketReplication", Subresource("replication")),
        op(
            "PutBucketRequestPayment",
            unset(
                BucketSetting::PutBucketRequestPayment,
                "requestPayment",
                Holds { words: "BucketOwner", elements: &["RequestPaymentConfiguration", "Payer"] },
            ),
        ),
        op("PutBucketTagging", Subresource("tagging")),
        op("PutBucketVersioning", Subresource("versioning")),
        op("PutBucketWebsite", Subresource("website")),
        op("PutObject", Bytes),
        op("PutObjectAcl", Subresource("acl")),
        op("PutObjectAnnotation", Refused("annotations are not supported")),
        op("PutObjectLegalHold", Subresource("legal-hold")),
        op("PutObjectLockConfiguration", Subresource("object-lock")),
        op("PutObjectRetention", Subresource("retention")),
        op("PutObjectTagging", Subresource("tagging")),
        op("PutPublicAccessBlock", Subresource("publicAccessBlock")),
        op("RenameObject", Refused("S3 renames in directory buckets only, and there are none")),
        op("RestoreObject", Subresource("restore")),
        op("SelectObjectContent", Refused("queries inside objects are not supported")),
        op(
            "UpdateBucketMetadataAnnotationTableConfiguration",
            Refused("metadata tables are not supported"),
        ),
        op(
            "UpdateBucketMetadataInventoryTableConfiguration",
            Refused("metadata tables are not supported"),
        ),
        op(
            "UpdateBucketMetadataJournalTableConfiguration",
            Refused("metadata tables are not supported"),
        ),
        op(
            "UpdateObjectEncryption",
            Refused("copy the object onto itself to change its encryption"),
        ),
        op("UploadPart", Bytes),
        op("UploadPartCopy", Document),
        op("WriteGetObjectResponse", Refused("there are no object lambdas")),
    ]
};

/// The position of an operation in [`OPERATIONS`].
pub(crate) fn position(name: &str) -> Option<usize> {
    OPERATIONS.binary_search_by(|operation| operation.name.cmp(name)).ok()
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;
    use std::{env, fs};

    use super::*;

    const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/s3/s3-compatibility.md");
    const BEGIN: &str = "<!-- operations: begin -->\n";
    const END: &str = "<!-- operations: end -->";

    #[test]
    fn the_table_is_sorted_and_finds_its_entries() {
        assert!(OPERATIONS.is_sorted_by(|a, b| a.name < b.name));
        assert_eq!(position("GetObject").map(|at| OPERATIONS[at].support), Some(Support::Document));
        assert_eq!(position("PutObject").map(|at| OPERATIONS[at].support), Some(Support::Bytes));
        assert_eq!(position("NoSuchOperation"), None);
    }

    fn table() -> String {
        let count = |is: fn(Support) -> bool| {
            OPERATIONS.iter().filter(|operation| is(operation.support)).count()
        };
        let done = count(|support| {
            matches!(support, Support::Document | Support::Subresource(_) | Support::Bytes)
        });
        let unset = count(|support| matches!(support, Support::Unset(_)));
        let refused = count(|support| matches!(support, Support::Refused(_)));
        let mut table = format!(
            "Of {} operations {done} are supported, {unset} have a fixed answer about a setting that \
             cannot be changed, and {refused} are refused.\n\n",
            OPERATIONS.len()
        );
        table.push_str("| operation | state |\n|---|---|\n");
        for operation in &OPERATIONS {
            let name = match operation.support {
                Support::Document | Support::Subresource(_) | Support::Bytes => {
                    format!("**{}**", operation.name)
                }
                Support::Unset(_) | Support::Refused(_) => operation.name.to_owned(),
            };
            let state = match operation.support {
                Support::Document | Support::Subresource(_) | Support::Bytes => {
                    "supported".to_owned()
                }
                Support::Unset(setting) => of_setting(setting.answer),
                Support::Refused(why) => format!("refused (501): {why}"),
            };
            writeln!(table, "| {name} | {state} |").expect("a String takes any text");
        }
        table
    }

    fn of_setting(answer: Answer) -> String {
        match answer {
            Answer::Says { words, .. } => format!("fixed answer: {words}"),
            Answer::Missing(code) => {
                format!("fixed answer: `{} {}`", code.status().as_u16(), code.name())
            }
            Answer::NothingLeft => "fixed answer: `204`, nothing to delete".to_owned(),
            Answer::Holds { words, .. } => {
                format!("accepted if it asks for what is fixed: {words}; otherwise 501")
            }
        }
    }

    /// `COFFER_WRITE_DOCS=1` writes the table instead of comparing it.
    #[test]
    fn the_page_of_the_documentation_has_this_table() {
        let page = fs::read_to_string(PAGE).expect("the page is there");
        let (head, rest) = page.split_once(BEGIN).expect("the table begins");
        let (written, tail) = rest.split_once(END).expect("the table ends");
        if env::var_os("COFFER_WRITE_DOCS").is_some() {
            let page = format!("{head}{BEGIN}{}{END}{tail}", table());
            fs::write(PAGE, page).expect("the page can be written");
            return;
        }
        assert_eq!(written, table(), "run this test with COFFER_WRITE_DOCS=1");
    }
}
