//! Presigned S3 URLs for downloads.

use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PercentEncodingMode, SignableBody, SignableRequest, SignatureLocation, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use coffer_types::Timestamp;

/// A GET of one object, in path style.
#[derive(Clone, Copy)]
pub struct PresignedGet<'a> {
    /// The S3 endpoint, without a trailing slash.
    pub endpoint: &'a str,
    /// The region.
    pub region: &'a str,
    /// The bucket.
    pub bucket: &'a str,
    /// The object key.
    pub key: &'a str,
    /// The version ID.
    pub version: Option<&'a str>,
    /// How long the URL is valid.
    pub lifetime: Duration,
}

impl PresignedGet<'_> {
    /// The signed URL; `None` if the endpoint is not a URL.
    pub fn sign(&self, access_key: &str, secret: &str, now: Timestamp) -> Option<String> {
        let path: Vec<_> = self.key.split('/').map(encode).collect();
        let url = format!("{}/{}/{}", self.endpoint, self.bucket, path.join("/"));
        let mut query: Vec<_> =
            self.version.iter().map(|version| format!("versionId={}", encode(version))).collect();

        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        settings.signature_location = SignatureLocation::QueryParams;
        settings.expires_in = Some(self.lifetime);
        let identity = Credentials::new(access_key, secret, None, None, "coffer").into();
        let params = SigningParams::builder()
            .identity(&identity)
            .region(self.region)
            .name("s3")
            .time(UNIX_EPOCH + Duration::from_millis(now.as_millis()))
            .settings(settings)
            .build();
        let unsigned = format!("{url}?{}", query.join("&"));
        let body = SignableBody::UnsignedPayload;
        let request = SignableRequest::new("GET", unsigned, std::iter::empty(), body).ok()?;
        let signed = sign(request, &params.ok()?.into()).ok()?;

        let added = signed.output().params().iter();
        query.extend(added.map(|(name, value)| format!("{name}={}", encode(value))));
        Some(format!("{url}?{}", query.join("&")))
    }
}

/// Encodes everything except unreserved characters, as Signature Version 4 requires. Form encoding
/// differs in three characters.
fn encode(text: &str) -> String {
    let form: String = form_urlencoded::byte_serialize(text.as_bytes()).collect();
    form.replace('+', "%20").replace('*', "%2A").replace("%7E", "~")
}
