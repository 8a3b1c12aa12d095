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
        let detail = format!(
            "a key has at most {max} bytes, this prefix has {len}: no key can begin with it"
        );
        Self::bad_request("prefix-too-long", "The prefix is too long", detail)
            .at(Some("prefix".to_owned()))
    }

    /// The body has no `up_to`.
    pub(crate) fn no_moment() -> Self {
        let detail = "the body has to contain up_to, which limits the deletion to what was written \
                      before: get its value from GET /api/v1/buckets/BUCKET/sweeps first";
        Self::bad_request("no-moment", "up_to is missing", detail.to_owned())
            .at(Some("up_to".to_owned()))
    }

    /// A signed request without `up_to` came a second time.
    pub(crate) fn replayed() -> Self {
        let detail = "a request with this signature was received before, and this one deleted \
                      nothing: sign a new one at least a second later, or send up_to";
        Self::new(StatusCode::CONFLICT, "replayed", "The request was already used", detail)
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
        Self::bad_request("malformed-moment", "up_to is not valid", detail.to_owned())
            .at(Some("up_to".to_owned()))
    }

    /// Somebody else came first.
    pub(crate) fn conflict(detail: String) -> Self {
        Self::new(StatusCode::CONFLICT, "conflict", "Another change came first", detail)
    }

    /// A user or a bucket has this name.
    pub(super) fn name_taken(taken: &str) -> Self {
        let detail = format!("{taken}: choose another one");
        Self::new(StatusCode::CONFLICT, "name-taken", "The name is taken", detail)
            .at(Some("name".to_owned()))
    }

    /// The account has this bucket already.
    pub(crate) fn already_yours(name: &BucketName) -> Self {
        let detail = format!("the account already has the bucket {name}");
        Self::new(StatusCode::CONFLICT, ALREADY_YOURS, "The bucket is yours already", detail)
            .at(Some("name".to_owned()))
    }

    /// A defect, or damage.
    pub(crate) fn internal(detail: &'static str) -> Self {
        let title = "The store is damaged or has a defect";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", title, detail)
    }
}

impl From<BucketError> for Failure {
    fn from(error: BucketError) -> Self {
        match error {
            BucketError::NotFound(_) => {
                let detail = format!("{error}: check its name");
                let title = "There is no such bucket";
                Self::new(StatusCode::NOT_FOUND, "no-such-bucket", title, detail)
            }
            BucketError::TooManyDrops(_) => {
                let detail = format!("{error}: try again when some of them are done");
                let title = "Too many deletions are in progress";
                Self::new(StatusCode::CONFLICT, "too-many-sweeps", title, detail)
            }
            BucketError::NoSuchMoment(_) => {
                let detail = "up_to belongs to an earlier bucket of this name, or to another \
                              store: get a new value from GET /api/v1/buckets/BUCKET/sweeps";
                let title = "The bucket is a different one";
                Self::new(StatusCode::CONFLICT, "other-moment", title, detail)
            }
            BucketError::Exists { .. } => Self::name_taken(&error.to_string()),
            BucketError::NotEmpty(name) => {
                let detail =
                    format!("the bucket {name} still contains objects or versions: empty it first");
                Self::new(StatusCode::CONFLICT, "conflict", "Bucket is not empty", detail)
                    .code("BucketNotEmpty")
            }
            BucketError::Metadata(error) => error.into(),
        }
    }
}

impl From<DocumentError> for Failure {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Conflict { .. } => {
                Self::conflict("somebody else changed the same just now: try again".to_owned())
            }
            DocumentError::Sealed(_) => {
                let detail = "a record cannot be decrypted with the store key; the server's log \
                              names it under this request id";
                Self { cause: Some(Box::new(error)), ..Self::internal(detail) }
            }
            DocumentError::Metadata(error) => error.into(),
        }
    }
}

impl From<DriveChangeError> for Failure {
    fn from(error: DriveChangeError) -> Self {
        Self::new(
            StatusCode::CONFLICT,
            "drive-refused",
            "The drives were not changed",
            error.to_string(),
        )
    }
}

impl Failure {
    pub(crate) fn relative_path() -> Self {
        let detail = "name the folder by its absolute path on the server's machine";
        Self::malformed_body(detail.to_owned()).at(Some("path".to_owned()))
    }
}

impl From<MetadataError> for Failure {
    fn from(error: MetadataError) -> Self {
        let failure = match &error {
            MetadataError::Unavailable => {
                return Self::unavailable("the store is stopping or overloaded: try again");
            }
            MetadataError::DriveFull => Self::unavailable(
                "the drive is full: delete something or add space, then try again",
            ),
            MetadataError::TooFewDrives(_) => Self::unavailable(
                "too few drives are in service to write safely: `coffer status` names those that \
                 have to come back",
            ),
            MetadataError::DriveFailed(_) => Self::unavailable(
                "the drive takes no more writes until the server is restarted: a write failed, or \
                 its folder was moved, deleted or unmounted; the server's log says which",
            ),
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
