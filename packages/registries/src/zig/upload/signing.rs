//! Verifies the signature of an upload, and applies the repository's signature policy.

use coffer_access::Signatures;
use coffer_http_common::budget::Holding;
use coffer_storage_engine::changes::Staged;
use coffer_zig_package::Signature;
use futures::TryStreamExt;
use futures::future::poll_fn;

use super::unprocessable;
use crate::community::Keyring;
use crate::failure::{Failure, Kind};
use crate::shared::Shared;
use crate::store::Commit;
use crate::zig::release::Signer;

/// The Ed25519 library needs the whole message in memory. Zion downloads no more than this either.
const SIGNED_MAX: usize = 100 << 20;

pub(super) async fn verify(
    shared: &Shared,
    archive: &Staged,
    signature: Signature,
) -> Result<Signer, Failure> {
    let size = usize::try_from(archive.size()).unwrap_or(usize::MAX);
    if size > SIGNED_MAX {
        let message = format!("a signed archive has at most {SIGNED_MAX} bytes");
        return Err(Failure::new(Kind::TooLarge, message));
    }
    let mut claim = shared.config.budget.claim(Holding::Document, archive.size());
    poll_fn(|cx| claim.poll_held(cx)).await;
    let mut bytes = Vec::with_capacity(size);
    let mut chunks = archive.read(0, archive.size()).await?;
    while let Some(chunk) = chunks.try_next().await? {
        bytes.extend_from_slice(&chunk);
    }
    let bytes = claim.attach(bytes.into());
    shared.blocking(move || signature.verify(&bytes)).await?.map_err(unprocessable)?;
    let key = signature.public_key();
    Ok(Signer { public_key: key.to_string(), fingerprint: key.fingerprint() })
}

/// Applies the current policy, which may have changed while the upload arrived. If the key must be
/// trusted, the commit succeeds only while it still is.
pub(super) async fn enforce_policy(
    commit: &mut Commit<'_>,
    signer: Option<&Signer>,
) -> Result<(), Failure> {
    let writer = commit.writer;
    let current = writer.shared.access.repository(writer.repository().name.as_str());
    let policy = current.as_deref().unwrap_or(writer.repository()).terms.settings.signatures;
    match (policy, signer) {
        (Signatures::Off, Some(_)) => {
            Err(unprocessable("signatures are turned off in this repository: publish without one"))
        }
        (Signatures::Required | Signatures::Trusted, None) => Err(unprocessable(
            "this repository requires a signature: use `coffer package publish --sign`",
        )),
        (Signatures::Trusted, Some(Signer { fingerprint, .. })) => {
            let keyring = Keyring::load(writer).await?;
            if !keyring.is_trusted(fingerprint) {
                return Err(unprocessable(format!(
                    "the signing key {fingerprint} is not trusted: ask an administrator of this \
                     repository to trust it"
                )));
            }
            keyring.require_unchanged(commit)
        }
        _ => Ok(()),
    }
}
