//! Signs the indexes of Debian and RPM repositories, and verifies those of their upstreams.

mod keyring;
mod rsa;
mod signer;

pub(crate) use self::keyring::{Keyring, Verified};
pub(crate) use self::signer::{
    Key, NEXT_SIGNING_SECRET, SIGNING_SECRET, Signer, generate, serve_key,
};
use crate::cache::{Cache, Fetch, INDEX, Item, List};
use crate::failure::Failure;

/// Armor that was copied from a terminal has spaces around its lines.
fn trim_lines(text: &str) -> String {
    text.lines().flat_map(|line| [line.trim(), "\n"]).collect()
}

/// The signed part of an upstream's index. The caller must check that it has not expired.
pub(crate) async fn verified(
    cache: &Cache,
    document: &List,
    signature: Option<&List>,
) -> Result<Verified, Failure> {
    const SIGNATURE_MAX: u64 = 64 << 10;
    let detached = match signature {
        Some(signature) if signature.info.size > SIGNATURE_MAX => {
            let name = &signature.fetch.item.name;
            return Err(cache.failure(format_args!("{name} is larger than {SIGNATURE_MAX} bytes")));
        }
        Some(signature) => Some(cache.bytes(signature).await?),
        None => None,
    };
    let keys = cache.sources().upstream_keys.clone();
    let verify = move |bytes: &[u8]| Keyring::parse(&keys)?.verify(bytes, detached.as_deref());
    let signed = cache.read(document, verify).await?;
    signed.ok_or_else(|| {
        cache.failure(format_args!(
            "{} is not signed by any of its --upstream-keys",
            document.fetch.item.name
        ))
    })
}

/// The detached signature beside an upstream's index, which is fetched again when that changes.
pub(crate) fn signature_of(cache: &Cache, document: &List, path: &str) -> Result<Fetch, Failure> {
    Ok(Fetch {
        depends_on: document.info.etag.to_string(),
        ..cache.fetch(Item::list(INDEX, path), path)?
    })
}
