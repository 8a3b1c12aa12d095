//! The keys of a repository, and their signatures. During a change of the key, two keys sign.

use chacha20::ChaCha20Rng;
use chacha20::rand_core::SeedableRng;
use coffer_access::{Repository, Secret};
use hyper::StatusCode;
use pgp::armor::{self, BlockType};
use pgp::composed::{
    ArmorOptions, CleartextSignedMessage, Deserializable, DetachedSignature, KeyType,
    SecretKeyParamsBuilder, SignedSecretKey,
};
use pgp::crypto::hash::HashAlgorithm;
use pgp::crypto::public_key::PublicKeyAlgorithm;
use pgp::packet::{Signature, SignatureConfig, SignatureType, Subpacket, SubpacketData};
use pgp::types::{KeyDetails, KeyVersion, Password, Tag, Timestamp};

use super::rsa::RsaKey;
use super::trim_lines;
use crate::failure::{Failure, Kind};
use crate::service::{self, Answer, Call};
use crate::shared::Shared;

/// The names of the keys among the secrets of a repository.
pub(crate) const SIGNING_SECRET: &str = "signing key";
pub(crate) const NEXT_SIGNING_SECRET: &str = "next signing key";
/// apt rejects a signature or a key from the future, and its clock may be behind ours.
const CLOCK_MARGIN_SECONDS: u64 = 10 * 60;

pub(crate) struct Key {
    secret: SignedSecretKey,
    rsa: Option<RsaKey>,
}

pub(crate) struct Signer {
    keys: Vec<Key>,
    time: Timestamp,
}

fn internal(error: pgp::errors::Error) -> Failure {
    Failure::new(Kind::Internal, "the signing key cannot be used").caused_by(error)
}

fn dated_back(shared: &Shared) -> Timestamp {
    let seconds = shared.now().as_secs().saturating_sub(CLOCK_MARGIN_SECONDS);
    Timestamp::from_secs(u32::try_from(seconds).unwrap_or(u32::MAX))
}

/// A new armored key, in the encoding of Ed25519 that gpg has read since version 2.1.
pub(crate) fn generate(shared: &Shared, repository: &Repository) -> Result<Secret, Failure> {
    let (mut seed, time) = ([0; 32], dated_back(shared));
    shared.config.world.rand.fill(&mut seed);
    let mut builder = SecretKeyParamsBuilder::default();
    builder
        .key_type(KeyType::Ed25519Legacy)
        .created_at(time)
        .can_certify(true)
        .can_sign(true)
        .primary_user_id(format!("Coffer repository {}", repository.name));
    let key =
        builder.build().expect("valid parameters").generate(&mut ChaCha20Rng::from_seed(seed));
    let mut key = key.map_err(internal)?;
    // The library dates the key's own signature now, and it must not be later than those of indexes.
    let user = &mut key.details.users[0];
    let mut config = user.signatures[0].config().expect("it was just made").clone();
    config
        .hashed_subpackets
        .retain(|it| !matches!(it.data, SubpacketData::SignatureCreationTime(_)));
    config.hashed_subpackets.insert(
        0,
        Subpacket::regular(SubpacketData::SignatureCreationTime(time)).map_err(internal)?,
    );
    let own = config.sign_certification(
        &key.primary_key,
        key.primary_key.public_key(),
        &Password::empty(),
        Tag::UserId,
        &user.id,
    );
    user.signatures = vec![own.map_err(internal)?];
    key.to_armored_string(ArmorOptions::default()).map(Secret::new).map_err(internal)
}

impl Key {
    pub(crate) fn parse(armored: &Secret) -> Result<Self, Failure> {
        let parse = || {
            let text = Secret::new(trim_lines(armored.expose()));
            let (secret, _) = SignedSecretKey::from_string(text.expose()).ok()?;
            let mut certificates = secret.details.users.iter().flat_map(|it| &it.signatures);
            let is_usable = secret.version() == KeyVersion::V4
                && !secret.primary_key.secret_params().is_encrypted()
                && certificates.any(|it| it.key_flags().sign());
            let rsa = match secret.algorithm() {
                PublicKeyAlgorithm::EdDSALegacy => None,
                _ => Some(RsaKey::new(&secret.primary_key)?),
            };
            is_usable.then_some(Self { secret, rsa })
        };
        parse().ok_or_else(|| Failure::invalid(
            "the signing key must be an armored secret key without a passphrase, whose primary key can sign: Ed25519, or RSA with 2048 to 8192 bits",
        ))
    }

    fn sign(
        &self,
        kind: SignatureType,
        time: Timestamp,
        bytes: &[u8],
    ) -> pgp::errors::Result<Signature> {
        let key = &self.secret.primary_key;
        // A signature is not valid if it is older than its key, or than the key's first certificate.
        let certificates = self.secret.details.users.iter().flat_map(|it| &it.signatures);
        let certified = certificates.filter_map(Signature::created).map(Timestamp::as_secs).min();
        let seconds = time.as_secs().max(key.created_at().as_secs()).max(certified.unwrap_or(0));
        let mut config = SignatureConfig::v4(kind, key.algorithm(), HashAlgorithm::Sha256);
        config.hashed_subpackets = vec![
            Subpacket::regular(SubpacketData::SignatureCreationTime(Timestamp::from_secs(
                seconds,
            )))?,
            Subpacket::regular(SubpacketData::IssuerFingerprint(key.fingerprint()))?,
        ];
        config.unhashed_subpackets =
            vec![Subpacket::regular(SubpacketData::IssuerKeyId(key.legacy_key_id()))?];
        match &self.rsa {
            Some(rsa) => config.sign(rsa, &Password::empty(), bytes),
            None => config.sign(key, &Password::empty(), bytes),
        }
    }
}

impl Signer {
    pub(crate) fn of(shared: &Shared, repository: &Repository) -> Result<Self, Failure> {
        let connections = shared.access.connections(repository);
        let own = connections.secrets.get(SIGNING_SECRET).ok_or_else(Failure::no_path)?;
        let secrets = [own].into_iter().chain(connections.secrets.get(NEXT_SIGNING_SECRET));
        let keys = secrets.map(|it| Key::parse(&it.value)).collect::<Result<_, _>>()?;
        Ok(Self { keys, time: dated_back(shared) })
    }

    /// That of the key, and that of the next one.
    pub(crate) fn fingerprints(&self) -> Vec<String> {
        self.keys
            .iter()
            .map(|it| it.secret.fingerprint().to_string().to_ascii_uppercase())
            .collect()
    }

    fn sign(&self, kind: SignatureType, bytes: &[u8]) -> pgp::errors::Result<Vec<Signature>> {
        self.keys.iter().map(|key| key.sign(kind, self.time, bytes)).collect()
    }

    pub(crate) fn detached(&self, bytes: &[u8]) -> Result<Vec<u8>, Failure> {
        let all = self.sign(SignatureType::Binary, bytes).map_err(internal)?;
        let (all, mut armored): (Vec<_>, _) =
            (all.into_iter().map(DetachedSignature::new).collect(), Vec::new());
        armor::write(&all, BlockType::Signature, &mut armored, None, true).map_err(internal)?;
        Ok(armored)
    }

    pub(crate) fn cleartext(&self, text: &str) -> Result<Vec<u8>, Failure> {
        let sign = |text: &str| self.sign(SignatureType::Text, text.as_bytes());
        let message = CleartextSignedMessage::new_many(text.trim_end(), sign);
        message.and_then(|it| it.to_armored_bytes(ArmorOptions::default())).map_err(internal)
    }
}

/// Responds with the public keys of the repository in the URL.
pub(crate) fn serve_key(call: &Call<'_>) -> Result<Answer, Failure> {
    if !call.is("SigningKey").addressed.terms.is_public {
        call.asker.require_owner_account()?;
    }
    // rpm imports only one key from each block.
    let keys = Signer::of(call.shared, call.addressed)?.keys;
    let blocks =
        keys.iter().map(|it| it.secret.to_public_key().to_armored_bytes(ArmorOptions::default()));
    let blocks: Vec<_> = blocks.collect::<Result<_, _>>().map_err(internal)?;
    Ok(service::with_type(StatusCode::OK, "application/pgp-keys", blocks.concat()))
}
