//! Errors of the engine. The matches have no wildcard arm, so a new kind of failure does not
//! compile until it has its line here.

use coffer_mgmt_api::ALREADY_YOURS;
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::engine::DriveChangeError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_types::BucketName;
use hyper::StatusCode;

use super::Failure;

impl Failure {
    /// The prefix is longer than any key.
    pub(crate) fn prefix(len: usize, max: usize) -> Self {
        let detail = format!("the prefix has {len} bytes, but keys are limited to {max} bytes");
        Self::bad_request("prefix-too-long", "Prefix too long", detail)
            .at(Some("prefix".to_owned()))
    }

    /// The body has no `up_to`.
    pub(crate) fn no_moment() -> Self {
        let detail = "the body has to contain up_to, which limits the deletion to what was written \
                      before: get its value from GET /api/v1/buckets/BUCKET/sweeps first";
        Self::bad_request("no-moment", "Missing up_to", detail.to_owned())
            .code("MissingUpTo")
            .at(Some("up_to".to_owned()))
    }

    /// A signed request without `up_to` came a second time.
    pub(crate) fn replayed() -> Self {
        let detail = "a request with this signature was received before, and this one deleted \
                      nothing: sign a new one at least a second later, or send up_to";
        Self::new(StatusCode::CONFLICT, "replayed", "Request replayed", detail)
            .code("RequestReplayed")
    }

    /// The limit of remembered signatures is reached; older ones have to expire first.
    pub(crate) fn too_many_signatures() -> Self {
        let detail = "too many requests without up_to came in the last hours: send up_to, which \
                      GET /api/v1/buckets/BUCKET/sweeps returns";
        let title = "Too many requests without up_to";
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too-many-signatures", title, detail)
    }

    /// The value of `up_to` is not a moment.
    pub(crate) fn malformed_moment() -> Self {
        let detail = "up_to is not a value that GET /api/v1/buckets/BUCKET/sweeps returned: send \
                      it unchanged";
        Self::bad_request("malformed-moment", "Invalid up_to", detail.to_owned())
            .code("InvalidUpTo")
            .at(Some("up_to".to_owned()))
    }

    /// Somebody else came first.
    pub(crate) fn conflict(detail: String) -> Self {
        Self::new(StatusCode::CONFLICT, "conflict", "Conflicting change", detail)
    }

    /// A user or a bucket has this name.
    pub(super) fn name_taken(taken: &str) -> Self {
        let detail = format!("{taken}: choose another name");
        Self::new(StatusCode::CONFLICT, "name-taken", "Name already in use", detail)
            .at(Some("name".to_owned()))
    }

    /// The account has this bucket already.
    pub(crate) fn already_yours(name: &BucketName) -> Self {
        let detail = format!("bucket {name} already exists");
        Self::new(StatusCode::CONFLICT, ALREADY_YOURS, "Bucket already exists", detail)
            .code("BucketAlreadyOwnedByYou")
            .at(Some("name".to_owned()))
    }

    /// A defect, or damage.
    pub(crate) fn internal(detail: &'static str) -> Self {
        let title = "Internal error";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", title, detail)
            .code("InternalError")
    }
}

impl From<BucketError> for Failure {
    fn from(error: BucketError) -> Self {
        match error {
            BucketError::NotFound(name) => {
                let detail = format!("bucket {name} does not exist");
                let title = "Bucket not found";
                Self::new(StatusCode::NOT_FOUND, "no-such-bucket", title, detail)
            }
            BucketError::TooManyDrops(_) => {
                let detail = format!("{error}: try again when some of them are done");
                let title = "Too many deletions in progress";
                Self::new(StatusCode::CONFLICT, "too-many-sweeps", title, detail)
                    .code("TooManyDeletions")
            }
            BucketError::NoSuchMoment(_) => {
                let detail = "up_to belongs to an earlier bucket of this name, or to another \
                              store: get a new value from GET /api/v1/buckets/BUCKET/sweeps";
                let title = "Stale up_to";
                Self::new(StatusCode::CONFLICT, "other-moment", title, detail).code("StaleUpTo")
            }
            BucketError::Exists { .. } => Self::name_taken(&error.to_string())
                .specifically("BucketAlreadyExists", "Bucket already exists"),
            BucketError::NotEmpty(name) => {
                let detail =
                    format!("the bucket {name} still contains objects or versions: empty it first");
                Self::new(StatusCode::CONFLICT, "conflict", "Bucket is not empty", detail)
                    .code("BucketNotEmpty")
            }
            BucketError::LockNeedsVersioning(name) => {
                let detail =
                    format!("object lock requires versioning: enable it for bucket {name}");
                let title = "Versioning is not enabled";
                Self::new(StatusCode::CONFLICT, "versioning-not-enabled", title, detail)
            }
            BucketError::LockKeepsVersioning(name) => Self::bucket_locked(format!(
                "bucket {name} has object lock, so its versioning cannot be suspended"
            )),
            BucketError::Locked(name) => Self::bucket_locked(format!(
                "bucket {name} has object lock, so it cannot be emptied in one step: delete the \
                 versions that are not locked with `coffer object delete --all-versions`, or let \
                 a lifecycle rule remove them"
            )),
            BucketError::InvalidRetentionPeriod => {
                Self::invalid_field("defaultRetention", error.to_string())
            }
            BucketError::Metadata(error) => error.into(),
        }
    }
}

impl From<DocumentError> for Failure {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Conflict { .. } => Self::conflict(
                "another request changed this resource at the same time: try again".to_owned(),
            ),
            DocumentError::Sealed(_) => {
                let detail = "a record cannot be decrypted with the store key; the server's log \
                              names it under this request id";
                Self { cause: Some(Box::new(error)), ..Self::internal(detail) }
            }
            DocumentError::TooLarge(_) => Self::conflict(format!(
                "{error}: to delete a large group, first remove some of its members"
            )),
            DocumentError::Metadata(error) => error.into(),
        }
    }
}

impl From<DriveChangeError> for Failure {
    fn from(error: DriveChangeError) -> Self {
        Self::new(StatusCode::CONFLICT, "drive-refused", "Drive change rejected", error.to_string())
            .code("DriveChangeRejected")
    }
}

impl Failure {
    pub(crate) fn relative_path() -> Self {
        let detail = "the path must be an absolute path on the server";
        Self::invalid_field("path", detail.to_owned())
    }
}

impl From<MetadataError> for Failure {
    fn from(error: MetadataError) -> Self {
        let failure = match &error {
            MetadataError::Fenced(reason) => {
                let (status, title) = (StatusCode::CONFLICT, "This site is read-only");
                return Self::new(status, "standby-site", title, reason.clone());
            }
            MetadataError::Switching(reason) => return Self::unavailable(reason.clone()),
            MetadataError::Unavailable => {
                return Self::unavailable(
                    "the server is shutting down, overloaded or electing a leader: try again",
                );
            }
            MetadataError::DriveFull => Self::unavailable(
                "the drive is full: delete something or add space, then try again",
            )
            .specifically("StorageFull", "Storage is full"),
            MetadataError::TooFewDrives(_) => Self::unavailable(
                "too few drives are online to write safely: `coffer status` lists the offline ones",
            )
            .specifically("InsufficientDrives", "Too few drives online"),
            MetadataError::DriveFailed(_) => Self::unavailable(
                "the drive is read-only until the server is restarted: a write failed, or its \
                 directory was moved, deleted or unmounted; see the server's log",
            )
            .specifically("DriveFailed", "Drive failed"),
            MetadataError::Index(_) | MetadataError::Row { .. } | MetadataError::NoGroup { .. } => {
                Self::internal(
                    "the store could not read its index; the server's log names the cause under \
                     this request id",
                )
            }
        };
        Self { cause: Some(Box::new(error)), ..failure }
    }
}
