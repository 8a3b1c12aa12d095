//! What package tools send to publish 10 KiB.

use coffer_mgmt_api::signature;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;

use super::tools::Call;

/// Bytes that cannot be packed, and differ for each seed.
pub(super) fn noise(seed: usize, len: usize) -> Vec<u8> {
    let mut state = seed as u64;
    let mut next = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state ^ (state >> 29)).to_le_bytes()
    };
    let mut bytes = Vec::with_capacity(len);
    (0..len / 8).for_each(|_| bytes.extend_from_slice(&next()));
    bytes
}

fn tarball(folder: &str, (manifest, text): (&str, &str)) -> Vec<u8> {
    pack(folder, &[(manifest, text.as_bytes()), ("data", &noise(0, 10 << 10))])
}

/// A tarball of these names and contents.
pub(super) fn pack(folder: &str, files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for &(name, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, format!("{folder}/{name}"), bytes).expect("in memory");
    }
    archive.into_inner().and_then(GzEncoder::finish).expect("in memory")
}

pub(super) fn cargo(name: &str, minor: usize) -> Call {
    let version = format!("1.{minor}.0");
    let manifest = format!("[package]\nname = \"{name}\"\nversion = \"{version}\"\n");
    let sent = json!({"name": name, "vers": version, "deps": [], "features": {}}).to_string();
    let parts =
        [sent.into_bytes(), tarball(&format!("{name}-{version}"), ("Cargo.toml", &manifest))];
    let framed = |part: Vec<u8>| {
        [&u32::try_from(part.len()).expect("small").to_le_bytes()[..], &part].concat()
    };
    Call::new("PUT", "/r/cargo/api/v1/crates/new".to_owned(), parts.map(framed).concat())
}

pub(super) fn npm(name: &str, minor: usize) -> Call {
    let version = format!("1.{minor}.0");
    let manifest = json!({"name": name, "version": version, "main": "index.js", "license": "MIT"});
    let bytes = tarball("package", ("package.json", &manifest.to_string()));
    let data = base64_simd::STANDARD.encode_to_string(&bytes);
    let document = json!({
        "name": name,
        "dist-tags": {"latest": version},
        "versions": {&version: manifest},
        "_attachments": {format!("{name}-{version}.tgz"): {"data": data, "length": bytes.len()}},
    });
    Call::new("PUT", format!("/r/npm/{name}"), document.to_string().into_bytes())
}

pub(super) fn pypi(name: &str, minor: usize) -> Call {
    let (version, part) =
        (format!("1.{minor}.0"), "--cut\r\nContent-Disposition: form-data; name=");
    let metadata = format!("Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n");
    let before = format!(
        "{part}\":action\"\r\n\r\nfile_upload\r\n{part}\"name\"\r\n\r\n{name}\r\n{part}\"version\"\r\n\r\n\
         {version}\r\n{part}\"content\"; filename=\"{name}-{version}.tar.gz\"\r\n\r\n"
    );
    let bytes = tarball(&format!("{name}-{version}"), ("PKG-INFO", &metadata));
    let body = [before.as_bytes(), &bytes, b"\r\n--cut--\r\n"].concat();
    let mut call = Call::new("POST", "/r/pypi/legacy/".to_owned(), body);
    call.content_type = "multipart/form-data; boundary=cut";
    call
}

pub(super) fn layer(bytes: Vec<u8>) -> Call {
    let target = format!("/v2/oci/app/blobs/uploads/?digest=sha256:{}", signature::hash(&bytes));
    Call::new("POST", target, bytes)
}

/// Of ten layers, which are all `{}`.
pub(super) fn manifest() -> Call {
    let (kind, digest) = ("application/vnd.oci.empty.v1+json", signature::hash(b"{}"));
    let blob = json!({"mediaType": kind, "digest": format!("sha256:{digest}"), "size": 2});
    let manifest = json!({"schemaVersion": 2, "config": blob, "layers": vec![&blob; 10]});
    Call::new("PUT", "/v2/oci/app/manifests/1".to_owned(), manifest.to_string().into_bytes())
}
