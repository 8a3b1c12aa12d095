//! Signs the indexes of Debian and RPM repositories, and verifies those of their upstreams.

mod rsa;
mod signer;

use coffer_types::Timestamp;
use pgp::composed::{CleartextSignedMessage, Deserializable, DetachedSignature, SignedPublicKey};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{Signature, SignatureType};

pub(crate) use self::signer::{
    Key, NEXT_SIGNING_SECRET, SIGNING_SECRET, Signer, generate, serve_key,
};
use crate::cache::{Cache, Fetch, INDEX, Item, List, fingerprint};
use crate::failure::{Failure, if_readable};

const PUBLIC_KEY_START: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";

/// Armor that was copied from a terminal has spaces around its lines.
fn trim_lines(text: &str) -> String {
    text.lines().flat_map(|line| [line.trim(), "\n"]).collect()
}

/// The public keys that an administrator trusts for an upstream.
pub(crate) struct Keyring(Vec<SignedPublicKey>);

impl Keyring {
    /// `None` unless the text is one or more armored blocks of keys.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut keys = Vec::new();
        for block in trim_lines(text).split(PUBLIC_KEY_START).skip(1) {
            for key in
                SignedPublicKey::from_string_many(&[PUBLIC_KEY_START, block].concat()).ok()?.0
            {
                keys.push(key.ok()?);
            }
        }
        keys.retain(|key| key.details.revocation_signatures.is_empty());
        (!keys.is_empty() && !text.contains("PRIVATE KEY")).then_some(Self(keys))
    }

    fn accepts(&self, signature: &Signature, bytes: &[u8]) -> bool {
        let is_strong = matches!(
            signature.hash_alg(),
            Some(HashAlgorithm::Sha256 | HashAlgorithm::Sha384 | HashAlgorithm::Sha512)
        );
        let is_of_document =
            matches!(signature.typ(), Some(SignatureType::Binary | SignatureType::Text));
        is_strong
            && is_of_document
            && self.0.iter().any(|key| {
                let mut subkeys = key.public_subkeys.iter().filter(|it| {
                    it.signatures.iter().all(|it| it.typ() != Some(SignatureType::SubkeyRevocation))
                });
                signature.verify(&key.primary_key, bytes).is_ok()
                    || subkeys.any(|it| {
                        signature.verify(&it.key, bytes).is_ok()
                            && it.verify_bindings(&key.primary_key).is_ok()
                    })
            })
    }

    /// What a trusted key has signed: the document if it has a detached signature, or else its cleartext.
    pub(crate) fn verify(&self, document: &[u8], detached: Option<&[u8]>) -> Option<Vec<u8>> {
        if let Some(detached) = detached {
            let mut signatures =
                DetachedSignature::from_reader_many(detached).ok()?.0.map_while(Result::ok);
            return signatures
                .any(|it| self.accepts(&it.signature, document))
                .then(|| document.to_vec());
        }
        let (message, _) = CleartextSignedMessage::from_armor(document).ok()?;
        let text = message.signed_text().into_bytes();
        message.signatures().iter().any(|it| self.accepts(it, &text)).then_some(text)
    }
}

/// The signed part of an upstream's index, or all of it if its cache is trusted without a signature.
pub(crate) async fn verified(
    cache: &Cache,
    document: &List,
    signature: Option<&List>,
) -> Result<Vec<u8>, Failure> {
    const SIGNATURE_MAX: u64 = 64 << 10;
    if cache.sources().trust_unsigned {
        return Ok(cache.bytes(document).await?.into());
    }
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

/// Rejects a verified index that is older than an earlier one from the same upstream. A group gives
/// its own index a new date, so its clients could not notice that updates are being withheld.
///
/// `date` is the index's own, in seconds since 1970.
pub(crate) async fn require_not_older(
    cache: &Cache,
    directory: &str,
    date: u64,
    now: Timestamp,
) -> Result<(), Failure> {
    let sources = cache.sources();
    if sources.trust_unsigned {
        return Ok(());
    }
    let upstream = fingerprint(sources.upstream.as_bytes());
    let note = Item::list(INDEX, &format!("{directory}newest-date-{upstream}"));
    let newest = if_readable(cache.recall::<u64>(&note).await)?.flatten().unwrap_or_default();
    if date < newest {
        return Err(cache.failure(format_args!(
            "its signed index of /{directory} is older than an earlier one; if that is intended, \
             create a new cache"
        )));
    }
    // One wrong date in the future must not block all later indexes.
    if date > newest && date <= now.as_secs() {
        // A full drive or a standby cannot store it, and still serves the index.
        _ = cache.remember(&note, &date).await;
    }
    Ok(())
}

/// The detached signature beside an upstream's index, which is fetched again when that changes.
pub(crate) fn signature_of(cache: &Cache, document: &List, path: &str) -> Result<Fetch, Failure> {
    Ok(Fetch {
        depends_on: document.info.etag.to_string(),
        ..cache.fetch(Item::list(INDEX, path), path)?
    })
}
