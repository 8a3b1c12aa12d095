//! Signs with an RSA key through AWS-LC. The `OpenPGP` library's own RSA is not constant in time, and
//! anybody who can publish can make a repository sign.

use aws_lc_rs::digest::{Digest, SHA256};
use aws_lc_rs::rsa::{KeyPair, KeyPairComponents, PublicKeyComponents};
use aws_lc_rs::signature::RSA_PKCS1_SHA256;
use crypto_bigint::{BoxedUint, NonZero};
use pgp::crypto::hash::HashAlgorithm;
use pgp::crypto::public_key::PublicKeyAlgorithm;
use pgp::packet::{PublicKey, SecretKey};
use pgp::ser::Serialize;
use pgp::types::{
    Fingerprint, KeyDetails, KeyId, KeyVersion, Mpi, Password, PlainSecretParams, PublicParams,
    SecretParams, SignatureBytes, SigningKey, Timestamp,
};

#[derive(Debug)]
pub(super) struct RsaKey {
    public: PublicKey,
    pair: KeyPair,
}

impl RsaKey {
    /// `None` unless it is an RSA key of a usable size.
    pub(super) fn new(key: &SecretKey) -> Option<Self> {
        let SecretParams::Plain(PlainSecretParams::RSA(secret)) = key.secret_params() else {
            return None;
        };
        let public = key.public_params().to_bytes().ok()?;
        let mut rest = &public[..];
        let (n, e) = (Mpi::try_from_reader(&mut rest).ok()?, Mpi::try_from_reader(&mut rest).ok()?);
        // OpenPGP stores the inverse of its first prime, and PKCS #1 that of its second.
        let (exponent, second, first, inverse) = secret.to_bytes().ok()?;
        let reduced = |prime: &[u8]| {
            let prime =
                Some(BoxedUint::from_be_slice_vartime(prime)).filter(|it| it.bit_width() > 1)?;
            let order = NonZero::new(prime.wrapping_sub(BoxedUint::one())).into_option()?;
            let rest = BoxedUint::from_be_slice_vartime(&exponent).rem(&order);
            Some(rest.to_be_bytes_trimmed_vartime().into_vec())
        };
        let components = KeyPairComponents {
            public_key: PublicKeyComponents { n, e },
            dP: reduced(&first)?,
            dQ: reduced(&second)?,
            d: exponent,
            p: first,
            q: second,
            qInv: inverse,
        };
        Some(Self {
            public: key.public_key().clone(),
            pair: KeyPair::from_components(&components).ok()?,
        })
    }
}

impl SigningKey for RsaKey {
    fn sign(
        &self,
        _: &Password,
        _: HashAlgorithm,
        hash: &[u8],
    ) -> pgp::errors::Result<SignatureBytes> {
        let mut signature = vec![0; self.pair.public_modulus_len()];
        Digest::import_less_safe(hash, &SHA256)
            .and_then(|digest| self.pair.sign_digest(&RSA_PKCS1_SHA256, &digest, &mut signature))
            .map_err(std::io::Error::other)?;
        Ok(SignatureBytes::Mpis(vec![Mpi::from_slice(&signature)]))
    }

    fn hash_alg(&self) -> HashAlgorithm {
        HashAlgorithm::Sha256
    }
}

impl KeyDetails for RsaKey {
    fn version(&self) -> KeyVersion {
        self.public.version()
    }

    fn legacy_key_id(&self) -> KeyId {
        self.public.legacy_key_id()
    }

    fn fingerprint(&self) -> Fingerprint {
        self.public.fingerprint()
    }

    fn algorithm(&self) -> PublicKeyAlgorithm {
        self.public.algorithm()
    }

    fn created_at(&self) -> Timestamp {
        self.public.created_at()
    }

    fn legacy_v3_expiration_days(&self) -> Option<u16> {
        self.public.legacy_v3_expiration_days()
    }

    fn public_params(&self) -> &PublicParams {
        self.public.public_params()
    }
}
