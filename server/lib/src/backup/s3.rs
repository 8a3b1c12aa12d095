//! `s3://` targets: connects the stored endpoint and the settings to the client, and adds to its
//! errors what the operator can do.

use std::io;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use coffer_access::Remote;
use coffer_connectors::guarded::InvalidRoute;
use coffer_connectors::http::{Distrust, HttpError};
use coffer_connectors::s3::{Connections, KeySource, Retries, S3Client, S3Error, S3Key, S3Target};
use coffer_control_plane::targets;
use coffer_environment::config::{self, Location, ValueError};
use coffer_runtime::system_world;
use coffer_storage_engine::ports::Target;
use coffer_transfer::targets::{s3_client, s3_signer};
use coffer_types::BucketName;
use futures::TryFutureExt;
use futures::future::BoxFuture;
use hyper::body::Bytes;

use super::key_file::TargetKey;

/// How long a listing or a probe is retried: a user is waiting for it.
pub(crate) const BRIEF_RETRY: Duration = Duration::from_secs(10);

/// How `s3://` is reached.
#[derive(Clone, Copy)]
pub(crate) struct S3Access<'a> {
    pub(crate) remote: &'a Remote,
    /// Read for each request, in place of the key of `remote`.
    pub(crate) key_file: Option<&'a Path>,
    pub(crate) retry: Duration,
}

/// Why a client for an `s3://` target cannot be created.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TargetError {
    #[error("no endpoint is configured for s3:// targets: set --s3-url and --s3-key-file")]
    NoEndpoint,
    #[error(
        "only a running server knows its targets: use s3://BUCKET/PREFIX with --s3-url and --s3-key-file"
    )]
    NeedsServer,
    #[error(
        "the target has no bucket for backups: give it one with `coffer target set NAME --bucket BUCKET`"
    )]
    NoBucket,
    #[error(transparent)]
    Route(#[from] InvalidRoute),
    #[error(transparent)]
    InvalidUrl(#[from] ValueError),
    #[error("{}", advised(.0))]
    Client(S3Error),
}

pub(super) fn target(
    access: S3Access<'_>,
    bucket: &BucketName,
    prefix: &str,
) -> Result<impl Target + use<>, TargetError> {
    let Remote { url, region, key, session_token, virtual_host } = access.remote.clone();
    let key = match access.key_file.map(Path::to_owned) {
        Some(file) => KeySource::Reloaded(Box::new(move || {
            TargetKey::read(&file).map(s3_key).map_err(io::Error::other)
        })),
        None => KeySource::Fixed(s3_key(TargetKey { key, session_token })),
    };
    let (endpoint, sign) = (config::url(&url)?, s3_signer(&system_world()));
    let connections = Connections::system(&endpoint).map_err(TargetError::Client)?;
    let store = S3Client::new(connections, key, sign, endpoint, region, virtual_host)
        .with_retries(Retries::For(access.retry));
    S3Target::new(&store, bucket.clone(), prefix.to_owned())
        .map(Advised)
        .map_err(TargetError::Client)
}

fn s3_key(TargetKey { key, session_token }: TargetKey) -> S3Key {
    let copy = |secret: &coffer_access::Secret| secret.expose().to_owned().into();
    S3Key { secret: copy(&key.secret), token: session_token.as_ref().map(copy), id: key.access_key }
}

/// The bucket and prefix of a stored target.
pub(super) fn place_of(target: &targets::Target) -> Result<(BucketName, String), TargetError> {
    match target
        .s3()
        .ok_or(InvalidRoute::NotS3)?
        .bucket
        .as_ref()
        .map(|place| Location::parse(&format!("s3://{place}")).map_err(ValueError::from))
        .transpose()?
    {
        Some(Location::S3(bucket, prefix)) => Ok((bucket, prefix)),
        _ => Err(TargetError::NoBucket),
    }
}

pub(super) fn stored_target(
    target: &targets::Target,
    retry: Duration,
) -> Result<S3Target, TargetError> {
    let (bucket, prefix) = place_of(target)?;
    let store = s3_client(target, &system_world())?.with_retries(Retries::For(retry));
    S3Target::new(&store, bucket, prefix).map_err(TargetError::Client)
}

/// Whether the endpoint has responded, and only cannot serve at the moment.
pub(super) fn is_overloaded(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<S3Error>());
    matches!(cause, Some(S3Error::Rejected(_))) && error.kind() == io::ErrorKind::Other
}

fn advice(error: &S3Error) -> Option<&'static str> {
    Some(match error {
        S3Error::Http { error: HttpError::NotHttp, .. } => "if it uses TLS, write https://",
        S3Error::Http { error: HttpError::NotTls, .. } => "if it has no certificate, write http://",
        S3Error::Trust(_)
        | S3Error::Http { error: HttpError::Untrusted(Distrust::UnknownIssuer), .. } => {
            "name the certificate of the endpoint's issuer with SSL_CERT_FILE (a server reads its \
             own environment)"
        }
        S3Error::InvalidUrl(_) => "--s3-virtual-host needs a host name, not an address",
        S3Error::Rejected(rejection) if rejection.code == "ExpiredToken" => {
            "keep a current key in the file that backup.s3_key_file or --s3-key-file names"
        }
        _ => return None,
    })
}

fn advised(error: &S3Error) -> String {
    advice(error).map_or_else(|| error.to_string(), |advice| format!("{error}; {advice}"))
}

fn with_advice(error: io::Error) -> io::Error {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<S3Error>());
    match cause.filter(|cause| advice(cause).is_some()) {
        Some(cause) => io::Error::new(error.kind(), advised(cause)),
        None => error,
    }
}

struct Advised(S3Target);

impl Target for Advised {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>> {
        Box::pin(self.0.list(folder).map_err(with_advice))
    }

    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>> {
        Box::pin(self.0.get(name, range).map_err(with_advice))
    }

    fn put<'a>(&'a self, name: &'a str, bytes: Bytes) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(self.0.put(name, bytes).map_err(with_advice))
    }

    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(self.0.remove(name).map_err(with_advice))
    }

    fn is_versioned(&self) -> bool {
        self.0.is_versioned()
    }
}
