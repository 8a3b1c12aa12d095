//! Signs requests: those of the command line, of backups to S3, and of the benches.

use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use coffer_types::Timestamp;

use super::{AUTHORIZATION_HEADER, BODY_HEADER, DATE_HEADER, HOST_HEADER};

/// An access key, for one service in one region.
pub struct Signer {
    key: Credentials,
    region: String,
    service: &'static str,
}

/// The request to sign.
#[derive(Clone, Copy, Debug)]
pub struct Unsigned<'a> {
    /// The method.
    pub method: &'a str,
    /// The path with its query, as they are sent.
    pub target: &'a str,
    /// The value of `host`.
    pub host: &'a str,
    /// Further headers to cover.
    pub headers: &'a [(&'a str, &'a str)],
    /// The value of [`BODY_HEADER`], such as the [`hash`](super::hash) of the body.
    pub body: &'a str,
}

/// The headers that a signed request needs in addition to its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedHeaders {
    /// [`DATE_HEADER`].
    pub date: String,
    /// [`BODY_HEADER`].
    pub body: String,
    /// `authorization`.
    pub authorization: String,
}

impl SignedHeaders {
    /// Names and values.
    pub fn into_pairs(self) -> [(&'static str, String); 3] {
        [
            (BODY_HEADER, self.body),
            (DATE_HEADER, self.date),
            (AUTHORIZATION_HEADER, self.authorization),
        ]
    }
}

impl Signer {
    /// For this key.
    pub fn new(access_key: &str, secret: &str, region: &str, service: &'static str) -> Self {
        let key = Credentials::new(access_key, secret, None, None, "coffer");
        Self { key, region: region.to_owned(), service }
    }

    /// For a temporary key. Each request also has to send the token as
    /// [`TOKEN_HEADER`](super::TOKEN_HEADER).
    #[must_use]
    pub fn with_session_token(self, token: Option<&str>) -> Self {
        let (id, secret) = (self.key.access_key_id(), self.key.secret_access_key());
        Self { key: Credentials::new(id, secret, token.map(str::to_owned), None, "coffer"), ..self }
    }

    /// The session token, if the key is a temporary one.
    pub fn session_token(&self) -> Option<&str> {
        self.key.session_token()
    }

    /// `None` if the target or a header cannot be part of a request.
    pub fn sign(&self, unsigned: Unsigned<'_>, now: Timestamp) -> Option<SignedHeaders> {
        let Unsigned { method, target, host, headers, body } = unsigned;
        // As S3 wants them: the path is signed as it is sent.
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        let identity = self.key.clone().into();
        let params = SigningParams::builder()
            .identity(&identity)
            .region(&self.region)
            .name(self.service)
            .time(UNIX_EPOCH + Duration::from_millis(now.as_millis()))
            .settings(settings)
            .build();
        let headers = headers.iter().copied().chain([(HOST_HEADER, host)]);
        let payload = SignableBody::Precomputed(body.to_owned());
        let request = SignableRequest::new(method, target, headers, payload).ok()?;
        let signed = sign(request, &params.ok()?.into()).ok()?;
        let value = |name| Some(signed.output().headers().find(|it| it.0 == name)?.1.to_owned());
        let (date, authorization) = (value(DATE_HEADER)?, value(AUTHORIZATION_HEADER)?);
        Some(SignedHeaders { date, body: body.to_owned(), authorization })
    }
}
