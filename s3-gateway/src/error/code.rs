//! The codes of the S3 API that the gateway answers with: each with its status, and with the
//! sentence of Amazon S3 if that is the same in all cases. Programs compare these sentences and
//! people search for them, so they are copied exactly, even where the full stop is missing.
//!
//! Sources of the sentences: "Error responses" of the S3 API reference, and what tests of other
//! projects recorded (localstack/localstack, `tests/aws/services/s3`).

use hyper::StatusCode;

/// Declares the codes with their status and sentence.
macro_rules! codes {
    ($($variant:ident = $name:literal $status:ident $($sentence:literal)?;)+) => {
        /// A code of the S3 API.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Code {
            $(#[doc = concat!("`", $name, "`")] $variant,)+
        }

        impl Code {
            /// Its name on the wire.
            pub(crate) const fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)+ }
            }

            /// The HTTP status of the response.
            pub(crate) const fn status(self) -> StatusCode {
                match self { $(Self::$variant => StatusCode::$status,)+ }
            }

            /// Its sentence, if that is always the same.
            pub(crate) const fn sentence(self) -> Option<&'static str> {
                match self { $(Self::$variant => codes!(@ $($sentence)?),)+ }
            }

            /// The code of this name.
            pub(crate) fn named(name: &str) -> Option<Self> {
                match name { $($name => Some(Self::$variant),)+ _ => None }
            }
        }

        #[cfg(test)]
        pub(super) const ALL_CODES: &[Code] = &[$(Code::$variant,)+];
    };
    (@ $sentence:literal) => { Some($sentence) };
    (@) => { None };
}

codes! {
    AccessControlListNotSupported = "AccessControlListNotSupported" BAD_REQUEST
        "The bucket does not allow ACLs";
    AccessDenied = "AccessDenied" FORBIDDEN "Access Denied";
    AccessForbidden = "AccessForbidden" FORBIDDEN "CORSResponse: CORS is not enabled for this bucket.";
    AuthorizationHeaderMalformed = "AuthorizationHeaderMalformed" BAD_REQUEST;
    AuthorizationQueryParameters = "AuthorizationQueryParametersError" BAD_REQUEST;
    BadDigest = "BadDigest" BAD_REQUEST "The Content-MD5 you specified did not match what we received.";
    BadRequest = "BadRequest" BAD_REQUEST;
    BucketAlreadyExists = "BucketAlreadyExists" CONFLICT
        "The requested bucket name is not available. The bucket namespace is shared by all users of \
         the system. Please select a different name and try again.";
    BucketAlreadyOwnedByYou = "BucketAlreadyOwnedByYou" CONFLICT
        "Your previous request to create the named bucket succeeded and you already own it.";
    BucketNotEmpty = "BucketNotEmpty" CONFLICT "The bucket you tried to delete is not empty";
    EncryptionConfigurationNotFound = "ServerSideEncryptionConfigurationNotFoundError" NOT_FOUND
        "The server side encryption configuration was not found";
    ConditionalRequestConflict = "ConditionalRequestConflict" CONFLICT
        "The key was written or deleted after this upload began. Begin a new upload.";
    EntityTooLarge = "EntityTooLarge" BAD_REQUEST
        "Your proposed upload exceeds the maximum allowed size";
    EntityTooSmall = "EntityTooSmall" BAD_REQUEST
        "Your proposed upload is smaller than the minimum allowed size";
    ExpiredToken = "ExpiredToken" BAD_REQUEST
        "The provided token has expired.";
    IllegalLocationConstraint = "IllegalLocationConstraintException" BAD_REQUEST;
    IllegalVersioningConfiguration = "IllegalVersioningConfigurationException" BAD_REQUEST
        "The Versioning element must be specified";
    IncompleteBody = "IncompleteBody" BAD_REQUEST
        "You did not provide the number of bytes specified by the Content-Length HTTP header";
    IncorrectNumberOfFiles = "IncorrectNumberOfFilesInPostRequest" BAD_REQUEST
        "POST requires exactly one file upload per request.";
    InternalError = "InternalError" INTERNAL_SERVER_ERROR
        "We encountered an internal error. Please try again.";
    InvalidAccessKeyId = "InvalidAccessKeyId" FORBIDDEN
        "The AWS Access Key Id you provided does not exist in our records.";
    InvalidArgument = "InvalidArgument" BAD_REQUEST;
    InvalidBucketAclWithBlockPublicAccess = "InvalidBucketAclWithBlockPublicAccessError" BAD_REQUEST
        "Bucket cannot have public ACLs set with BlockPublicAccess enabled";
    InvalidBucketAclWithObjectOwnership = "InvalidBucketAclWithObjectOwnership" BAD_REQUEST
        "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting";
    InvalidBucketName = "InvalidBucketName" BAD_REQUEST "The specified bucket is not valid.";
    InvalidBucketOwner = "InvalidBucketOwnerAWSAccountID" BAD_REQUEST;
    InvalidBucketState = "InvalidBucketState" CONFLICT
        "The request is not valid with the current state of the bucket.";
    InvalidDigest = "InvalidDigest" BAD_REQUEST "The Content-MD5 you specified was invalid.";
    InvalidEncryptionAlgorithm = "InvalidEncryptionAlgorithmError" BAD_REQUEST
        "The Encryption request you specified is not valid. Supported value: AES256.";
    InvalidLocationConstraint = "InvalidLocationConstraint" BAD_REQUEST
        "The specified location-constraint is not valid";
    InvalidObjectState = "InvalidObjectState" FORBIDDEN
        "Restore is not allowed for the object's current storage class";
    InvalidPart = "InvalidPart" BAD_REQUEST
        "One or more of the specified parts could not be found.  The part may not have been \
         uploaded, or the specified entity tag may not match the part's entity tag.";
    InvalidPartNumber = "InvalidPartNumber" RANGE_NOT_SATISFIABLE
        "The requested partnumber is not satisfiable";
    InvalidPartOrder = "InvalidPartOrder" BAD_REQUEST
        "The list of parts was not in ascending order. Parts must be ordered by part number.";
    InvalidPolicyDocument = "InvalidPolicyDocument" BAD_REQUEST;
    InvalidRange = "InvalidRange" RANGE_NOT_SATISFIABLE "The requested range is not satisfiable";
    InvalidRedirectLocation = "InvalidRedirectLocation" BAD_REQUEST;
    InvalidRequest = "InvalidRequest" BAD_REQUEST;
    InvalidRetentionPeriod = "InvalidRetentionPeriod" BAD_REQUEST;
    InvalidStorageClass = "InvalidStorageClass" BAD_REQUEST
        "The storage class you specified is not valid";
    InvalidTag = "InvalidTag" BAD_REQUEST;
    InvalidTargetBucketForLogging = "InvalidTargetBucketForLogging" BAD_REQUEST;
    InvalidToken = "InvalidToken" BAD_REQUEST
        "The provided token is malformed or otherwise invalid.";
    InvalidUri = "InvalidURI" BAD_REQUEST "Couldn't parse the specified URI.";
    KeyTooLong = "KeyTooLongError" BAD_REQUEST "Your key is too long";
    KmsDisabled = "KMS.DisabledException" BAD_REQUEST;
    KmsInvalidState = "KMS.KMSInvalidStateException" BAD_REQUEST;
    KmsNotFound = "KMS.NotFoundException" BAD_REQUEST;
    MalformedAcl = "MalformedACLError" BAD_REQUEST
        "The XML you provided was not well-formed or did not validate against our published schema";
    MalformedPolicy = "MalformedPolicy" BAD_REQUEST;
    MalformedPostRequest = "MalformedPOSTRequest" BAD_REQUEST
        "The body of your POST request is not well-formed multipart/form-data.";
    MalformedTrailer = "MalformedTrailerError" BAD_REQUEST;
    MalformedXml = "MalformedXML" BAD_REQUEST
        "The XML you provided was not well-formed or did not validate against our published schema";
    MaxPostPreDataLengthExceeded = "MaxPostPreDataLengthExceededError" BAD_REQUEST
        "Your POST request fields preceding the upload file were too large.";
    MetadataConfigurationNotFound = "MetadataConfigurationNotFound" NOT_FOUND
        "The metadata table configuration does not exist.";
    MetadataTooLarge = "MetadataTooLarge" BAD_REQUEST
        "Your metadata headers exceed the maximum allowed metadata size";
    MethodNotAllowed = "MethodNotAllowed" METHOD_NOT_ALLOWED
        "The specified method is not allowed against this resource.";
    MissingContentLength = "MissingContentLength" LENGTH_REQUIRED
        "You must provide the Content-Length HTTP header.";
    MissingRequestBody = "MissingRequestBodyError" BAD_REQUEST "Request Body is empty";
    MissingSecurityHeader = "MissingSecurityHeader" BAD_REQUEST
        "Your request was missing a required header";
    NoSuchBucket = "NoSuchBucket" NOT_FOUND "The specified bucket does not exist";
    NoSuchBucketPolicy = "NoSuchBucketPolicy" NOT_FOUND "The bucket policy does not exist";
    NoSuchConfiguration = "NoSuchConfiguration" NOT_FOUND
        "The specified configuration does not exist.";
    NoSuchCorsConfiguration = "NoSuchCORSConfiguration" NOT_FOUND
        "The CORS configuration does not exist";
    NoSuchKey = "NoSuchKey" NOT_FOUND "The specified key does not exist.";
    NoSuchLifecycleConfiguration = "NoSuchLifecycleConfiguration" NOT_FOUND
        "The lifecycle configuration does not exist";
    NoSuchObjectLockConfiguration = "NoSuchObjectLockConfiguration" NOT_FOUND
        "The specified object does not have a ObjectLock configuration";
    NoSuchPublicAccessBlock = "NoSuchPublicAccessBlockConfiguration" NOT_FOUND
        "The public access block configuration was not found";
    NoSuchTagSet = "NoSuchTagSet" NOT_FOUND "The TagSet does not exist";
    NoSuchUpload = "NoSuchUpload" NOT_FOUND
        "The specified upload does not exist. The upload ID may be invalid, or the upload may have \
         been aborted or completed.";
    NoSuchVersion = "NoSuchVersion" NOT_FOUND "The specified version does not exist.";
    NoSuchWebsiteConfiguration = "NoSuchWebsiteConfiguration" NOT_FOUND
        "The specified bucket does not have a website configuration";
    NotImplemented = "NotImplemented" NOT_IMPLEMENTED;
    NotModified = "NotModified" NOT_MODIFIED "Not Modified";
    ObjectLockConfigurationNotFound = "ObjectLockConfigurationNotFoundError" NOT_FOUND
        "Object Lock configuration does not exist for this bucket";
    OperationAborted = "OperationAborted" CONFLICT
        "A conflicting conditional operation is currently in progress against this resource. Please \
         try again.";
    OwnershipControlsNotFound = "OwnershipControlsNotFoundError" NOT_FOUND
        "The bucket ownership controls were not found";
    PreconditionFailed = "PreconditionFailed" PRECONDITION_FAILED
        "At least one of the pre-conditions you specified did not hold";
    QuotaExceeded = "QuotaExceeded" FORBIDDEN
        "The quota of the bucket would be exceeded. Delete objects, old versions or unfinished \
         uploads, or ask an administrator to raise it.";
    ReplicationConfigurationNotFound = "ReplicationConfigurationNotFoundError" NOT_FOUND
        "The replication configuration was not found";
    RequestHeaderSectionTooLarge = "RequestHeaderSectionTooLarge" BAD_REQUEST
        "Your request header section exceeds the maximum allowed size.";
    RequestTimeTooSkewed = "RequestTimeTooSkewed" FORBIDDEN
        "The difference between the request time and the current time is too large.";
    RequestTimeout = "RequestTimeout" BAD_REQUEST
        "Your socket connection to the server was not read from or written to within the timeout \
         period. Idle connections will be closed.";
    RequestTooLarge = "MaxMessageLengthExceeded" BAD_REQUEST "Your request was too big.";
    RestoreAlreadyInProgress = "RestoreAlreadyInProgress" CONFLICT
        "Object restore is already in progress";
    ServiceUnavailable = "ServiceUnavailable" SERVICE_UNAVAILABLE;
    SignatureDoesNotMatch = "SignatureDoesNotMatch" FORBIDDEN
        "The request signature we calculated does not match the signature you provided. Check your \
         key and signing method.";
    SlowDown = "SlowDown" SERVICE_UNAVAILABLE "Please reduce your request rate.";
    TooManyConfigurations = "TooManyConfigurations" BAD_REQUEST;
    UnexpectedContent = "UnexpectedContent" BAD_REQUEST "This request does not support content";
    UnresolvableGrantByEmailAddress = "UnresolvableGrantByEmailAddress" BAD_REQUEST
        "The e-mail address you provided does not match any account on record.";
    UserKeyMustBeSpecified = "UserKeyMustBeSpecified" BAD_REQUEST
        "The bucket POST must contain the specified field name. If it is specified, check the order \
         of the fields.";
    XAmzContentSha256Mismatch = "XAmzContentSHA256Mismatch" BAD_REQUEST
        "The provided 'x-amz-content-sha256' header does not match what was computed.";
}
