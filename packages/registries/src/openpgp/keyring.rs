//! Verifies signatures with an upstream's public keys. Pure.
//!
//! Like apt and dnf, it does not let a signature outlast its key, however old the signature is: the
//! holder of a stolen key chooses that date. Times are in seconds since 1970.

use pgp::composed::{CleartextSignedMessage, Deserializable, DetachedSignature, SignedPublicKey};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{KeyFlags, Signature, SignatureType};
use pgp::types::{ExpirationDuration, KeyDetails, Timestamp};

use super::trim_lines;

const PUBLIC_KEY_START: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
const NEVER: u64 = u64::MAX;
const REVOKED: u64 = 0;

/// The public keys that an administrator trusts for an upstream.
pub(crate) struct Keyring(Vec<SignedPublicKey>);

/// What a key of the keyring has signed.
pub(crate) struct Verified {
    pub(crate) text: Vec<u8>,
    /// When the last of its signatures stops being valid, which may be in the past.
    pub(crate) expires: u64,
}

impl Keyring {
    /// `None` unless the text is one or more armored blocks of keys.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut keyring = Self(Vec::new());
        for block in trim_lines(text).split(PUBLIC_KEY_START).skip(1) {
            for key in
                SignedPublicKey::from_string_many(&[PUBLIC_KEY_START, block].concat()).ok()?.0
            {
                keyring.add(key.ok()?);
            }
        }
        (!keyring.0.is_empty() && !text.contains("PRIVATE KEY")).then_some(keyring)
    }

    /// Copies of a key are merged, so that an earlier export does not undo a revocation.
    fn add(&mut self, key: SignedPublicKey) {
        let Some(known) = self.0.iter_mut().find(|it| it.fingerprint() == key.fingerprint()) else {
            self.0.push(key);
            return;
        };
        known.details.revocation_signatures.extend(key.details.revocation_signatures);
        known.details.direct_signatures.extend(key.details.direct_signatures);
        known.details.users.extend(key.details.users);
        known.public_subkeys.extend(key.public_subkeys);
    }

    /// The text is the document if that has a detached signature, or else its cleartext.
    pub(super) fn verify(&self, document: &[u8], detached: Option<&[u8]>) -> Option<Verified> {
        if let Some(detached) = detached {
            let all = DetachedSignature::from_reader_many(detached).ok()?.0.map_while(Result::ok);
            let expires = all.filter_map(|it| self.expiry(&it.signature, document)).max()?;
            return Some(Verified { text: document.to_vec(), expires });
        }
        let (message, _) = CleartextSignedMessage::from_armor(document).ok()?;
        let text = message.signed_text().into_bytes();
        let expires = message.signatures().iter().filter_map(|it| self.expiry(it, &text)).max()?;
        Some(Verified { text, expires })
    }

    /// When a signature stops being valid; `None` if it never was.
    fn expiry(&self, signature: &Signature, bytes: &[u8]) -> Option<u64> {
        let is_strong = matches!(
            signature.hash_alg(),
            Some(HashAlgorithm::Sha256 | HashAlgorithm::Sha384 | HashAlgorithm::Sha512)
        );
        let is_of_document =
            matches!(signature.typ(), Some(SignatureType::Binary | SignatureType::Text));
        if !(is_strong && is_of_document) {
            return None;
        }
        let of_key = self.0.iter().find_map(|key| signer_expiry(key, signature, bytes))?;
        Some(of_key.min(end(signature.created()?, signature.signature_expiration_time())))
    }
}

/// When the primary key or the subkey that made a signature expires; `None` if none of them did.
fn signer_expiry(key: &SignedPublicKey, signature: &Signature, bytes: &[u8]) -> Option<u64> {
    let details = &key.details;
    let direct = newest_by(key, details.direct_signatures.iter());
    let certificate = newest_by(key, details.users.iter().flat_map(|it| &it.signatures));
    let of_primary = if details.revocation_signatures.is_empty() {
        key_end(key.created_at(), direct).min(key_end(key.created_at(), certificate))
    } else {
        REVOKED
    };
    if signature.verify(&key.primary_key, bytes).is_ok() {
        return may_sign(certificate.or(direct)).then_some(of_primary);
    }
    let subkey = key.public_subkeys.iter().find(|it| {
        signature.verify(&it.key, bytes).is_ok() && it.verify_bindings(&key.primary_key).is_ok()
    })?;
    let fingerprint = subkey.key.fingerprint();
    let copies = key.public_subkeys.iter().filter(|it| it.key.fingerprint() == fingerprint);
    let all: Vec<_> = copies.flat_map(|it| &it.signatures).collect();
    if all.iter().any(|it| it.typ() == Some(SignatureType::SubkeyRevocation)) {
        return Some(REVOKED);
    }
    let binding = all.into_iter().max_by_key(|it| it.created());
    may_sign(binding).then_some(of_primary.min(key_end(subkey.key.created_at(), binding)))
}

/// The key's own latest statement about itself. Those of other keys say nothing about its expiry.
fn newest_by<'a>(
    key: &SignedPublicKey,
    all: impl Iterator<Item = &'a Signature>,
) -> Option<&'a Signature> {
    let (id, fingerprint) = (key.legacy_key_id(), key.fingerprint());
    let own = all.filter(|it| {
        it.typ() != Some(SignatureType::CertRevocation)
            && (it.issuer_key_id().contains(&&id)
                || it.issuer_fingerprint().contains(&&fingerprint))
    });
    own.max_by_key(|it| it.created())
}

/// Old keys do not state their purpose.
fn may_sign(statement: Option<&Signature>) -> bool {
    statement.map(Signature::key_flags).is_none_or(|it| it.sign() || it == KeyFlags::default())
}

fn key_end(created: Timestamp, statement: Option<&Signature>) -> u64 {
    end(created, statement.and_then(Signature::key_expiration_time))
}

fn end(start: Timestamp, lifetime: Option<ExpirationDuration>) -> u64 {
    let seconds = lifetime.and_then(ExpirationDuration::as_secs);
    seconds.map_or(NEVER, |it| u64::from(start.as_secs()) + u64::from(it))
}
