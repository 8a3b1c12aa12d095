//! What the headers of a request say about the file in its body.

use coffer_storage_engine::changes::Staged;
use coffer_storage_engine::object::body::ExpectedDigests;
use coffer_types::{ChecksumAlgorithm, ChecksumValue};
use hyper::{HeaderMap, header};

use super::{Call, Inbound};
use crate::failure::Failure;
use crate::store::{Wanted, Writer};

impl Call<'_> {
    /// Receives a body that is one file. It gets these checksums besides its SHA-256.
    pub(crate) async fn stage_file(
        &self,
        writer: &Writer,
        body: &mut Inbound,
        algorithms: &[ChecksumAlgorithm],
    ) -> Result<Staged, Failure> {
        require_whole_file(&self.head.headers, body.length())?;
        let mut wanted =
            Wanted::artifact(body.length()).expecting(claimed_digests(&self.head.headers)?);
        wanted.algorithms.extend(algorithms);
        writer.stage(body, wanted).await
    }
}

/// Rejects a `PUT` of part of a file, which would be stored as the whole (RFC 9110, section 14.5).
/// `length` is that of the body.
pub(crate) fn require_whole_file(headers: &HeaderMap, length: Option<u64>) -> Result<(), Failure> {
    let Some(range) = headers.get(header::CONTENT_RANGE) else { return Ok(()) };
    let whole = |length: u64| format!("bytes 0-{}/{length}", i128::from(length) - 1);
    if length.is_some_and(|length| *range == whole(length)) {
        return Ok(());
    }
    Err(Failure::invalid("an upload cannot be resumed: send the whole file, without Content-Range"))
}

/// The digests that the headers claim for the body.
pub(crate) fn claimed_digests(headers: &HeaderMap) -> Result<ExpectedDigests, Failure> {
    let header = |name: &str| headers.get(name)?.to_str().ok();
    let hex = |text: &str| hex_simd::decode_to_vec(text).ok();
    let base64 = |text: &str| base64_simd::STANDARD.decode_to_vec(text.trim_matches(':')).ok();
    let plain =
        [("x-checksum-sha256", "sha-256"), ("x-checksum-sha1", "sha"), ("x-checksum-md5", "md5")];
    let mut all: Vec<_> =
        plain.iter().filter_map(|(name, kind)| Some((*name, *kind, hex(header(name)?)))).collect();
    all.extend(header("content-md5").map(|text| ("content-md5", "md5", base64(text))));
    for name in ["repr-digest", "content-digest", "digest"] {
        for member in header(name).into_iter().flat_map(|list| list.split(',')) {
            let (kind, value) = member.trim().split_once('=').unwrap_or_default();
            all.push((name, kind, base64(value)));
        }
    }
    let mut expected = ExpectedDigests::default();
    for (name, kind, bytes) in all {
        let wrong = || Failure::invalid(format!("{name} is not a valid SHA-256, SHA-1 or MD5"));
        let bytes = bytes.ok_or_else(wrong)?;
        let algorithm = match &*kind.to_ascii_lowercase() {
            "sha-256" => ChecksumAlgorithm::Sha256,
            "sha" => ChecksumAlgorithm::Sha1,
            "md5" => {
                let md5 = bytes.try_into().map_err(|_| wrong())?;
                if expected.md5.replace(md5).is_some_and(|other| other != md5) {
                    return Err(wrong());
                }
                continue;
            }
            _ => return Err(wrong()),
        };
        expected.checksums.push(ChecksumValue::new(algorithm, &bytes).map_err(|_| wrong())?);
    }
    Ok(expected)
}
