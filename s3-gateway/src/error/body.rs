//! The errors for a body that did not arrive as it was announced.

use std::error::Error;

use coffer_access::{AccessError, Denied};
use s3s::BodySizeLimitExceeded;
use s3s::stream::aws_chunked_stream::AwsChunkedStreamError;
use s3s::stream::upload_stream::UploadStreamError;

use super::{Code, Failure};
use coffer_http_common::budget::{DOCUMENT_MAX, OBJECT_MAX};

/// Why a body did not end cleanly.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BodyFailure {
    /// The connection ended before the body did.
    #[error("the body was cut short")]
    Cut,
    /// A document has more than [`DOCUMENT_MAX`] bytes.
    #[error("the document is too large")]
    DocumentTooLarge,
    /// The listener gave up waiting, or a document took too long.
    #[error("the body came too slowly")]
    Slow,
    /// An announced trailer is missing.
    #[error("the announced trailer {0} did not come")]
    MissingTrailer(&'static str),
    /// A trailer was not announced, so the checksum to compare it with was not computed.
    #[error("the trailer {0} was not announced")]
    UnannouncedTrailer(&'static str),
    /// A trailer does not parse.
    #[error("the trailer {0} does not parse")]
    BadTrailer(&'static str),
    /// The file of a form breaks a rule of the form or of its policy.
    #[error("{message}")]
    Rejected { code: Code, message: String },
}

/// The failure for a body that could not be read to its end, whichever layer reported it.
pub(crate) fn body_failure(error: &(dyn Error + 'static)) -> Failure {
    if let Some(failure) = error.downcast_ref::<BodyFailure>() {
        return failure.into();
    }
    if let Some(denied) = error.downcast_ref::<Denied>() {
        return (*denied).into();
    }
    // The sender's permissions could not be checked again, which says nothing against them.
    if error.is::<AccessError>() {
        return Failure::new(Code::ServiceUnavailable, "Your permissions could not be checked.");
    }
    if let Some(error) = error.downcast_ref::<UploadStreamError>() {
        return match error {
            UploadStreamError::Underlying(source) => body_failure(source.as_ref()),
            UploadStreamError::Sha256Mismatch => content_sha256_mismatch(),
            UploadStreamError::LengthMismatch | UploadStreamError::Incomplete => incomplete(),
        };
    }
    if let Some(error) = error.downcast_ref::<AwsChunkedStreamError>() {
        return chunked_failure(error);
    }
    if error.is::<BodySizeLimitExceeded>() {
        return too_large(OBJECT_MAX);
    }
    incomplete()
}

fn chunked_failure(error: &AwsChunkedStreamError) -> Failure {
    match error {
        AwsChunkedStreamError::Underlying(source) => body_failure(source.as_ref()),
        AwsChunkedStreamError::SignatureMismatch => Failure::of(Code::SignatureDoesNotMatch),
        AwsChunkedStreamError::FormatError => Failure::new(
            Code::IncompleteBody,
            "The body is not in the aws-chunked format that its headers announce.",
        ),
        AwsChunkedStreamError::Incomplete | AwsChunkedStreamError::LengthMismatch => Failure::new(
            Code::IncompleteBody,
            "The chunks do not have as many bytes as x-amz-decoded-content-length announced.",
        ),
        AwsChunkedStreamError::ChunkMetaTooLarge(_, limit) => Failure::new(
            Code::InvalidRequest,
            format!("A chunk header has more than {limit} bytes."),
        ),
        AwsChunkedStreamError::ChunkDataTooLarge(..) => Failure::of(Code::EntityTooLarge),
        AwsChunkedStreamError::TrailersTooLarge(_, limit) => Failure::new(
            Code::MalformedTrailer,
            format!("The trailers have more than {limit} bytes."),
        ),
        AwsChunkedStreamError::TooManyTrailerHeaders(_, limit) => {
            Failure::new(Code::MalformedTrailer, format!("There are more than {limit} trailers."))
        }
    }
}

impl From<&BodyFailure> for Failure {
    fn from(failure: &BodyFailure) -> Self {
        match failure {
            BodyFailure::Cut => incomplete(),
            BodyFailure::DocumentTooLarge => Self::of(Code::RequestTooLarge)
                .element("MaxMessageLengthBytes", DOCUMENT_MAX.to_string()),
            BodyFailure::Rejected { code, message } => Self::new(*code, message.clone()),
            BodyFailure::Slow => Self::of(Code::RequestTimeout),
            BodyFailure::MissingTrailer(name) => Self::new(
                Code::MalformedTrailer,
                format!("x-amz-trailer announced {name}, but it did not follow the body."),
            ),
            BodyFailure::UnannouncedTrailer(name) => Self::new(
                Code::MalformedTrailer,
                format!("{name} followed the body, but x-amz-trailer did not announce it."),
            ),
            BodyFailure::BadTrailer(name) => Self::new(
                Code::InvalidRequest,
                format!("Value for {name} trailing header is invalid."),
            ),
        }
    }
}

/// The body does not have the SHA-256 that its signature covers.
pub(crate) fn content_sha256_mismatch() -> Failure {
    Failure::of(Code::XAmzContentSha256Mismatch)
}

fn incomplete() -> Failure {
    Failure::of(Code::IncompleteBody)
}

/// More bytes than an object or a part may have.
pub(crate) fn too_large(limit: u64) -> Failure {
    Failure::of(Code::EntityTooLarge).element("MaxSizeAllowed", limit.to_string())
}
