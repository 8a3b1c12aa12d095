//! Headers with bytes that are not ASCII: they are signed, stored and returned as they were sent.

use hyper::header::HeaderValue;
use s3s::crypto::{Checksum, Crc32};

use super::client::{Answer, Draft, Payload, base64};
use super::multipart::begin;
use super::with_bucket;

const STORED: [&str; 7] = [
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-type",
    "expires",
    "x-amz-website-redirect-location",
];

/// With a narrow no-break space, as in the names of screenshots on macOS, and a character whose last
/// byte is a no-break space in Latin-1.
const UTF8: &str = "/Übersicht 日本 1.00\u{202f}PM à";

fn with_stored(draft: Draft, value: &str) -> Draft {
    STORED.iter().fold(draft, |draft, name| draft.header(name, value))
}

fn assert_stored(response: &Answer, value: &[u8]) {
    for name in STORED {
        assert_eq!(response.headers.get(name).map(HeaderValue::as_bytes), Some(value), "{name}");
    }
}

#[tokio::test]
async fn stored_headers_keep_their_bytes_however_the_upload_is_signed() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    let crc = || base64(&Crc32::checksum(b"content"));
    let payloads = [
        Payload::Hashed,
        Payload::Unsigned,
        Payload::Signed(3, None),
        Payload::Signed(3, Some(("x-amz-checksum-crc32", crc()))),
        Payload::Trailer(3, "x-amz-checksum-crc32", crc()),
    ];
    for (number, payload) in payloads.into_iter().enumerate() {
        let path = format!("/photos/{number}");
        let put = || s3.put(&path).body("content").payload(payload.clone());
        assert_eq!(with_stored(put(), UTF8).send().await.status, 200, "{payload:?}");
        let read = s3.get(&path).send().await;
        assert_eq!(read.text(), "content");
        assert_stored(&read, UTF8.as_bytes());

        assert_eq!(with_stored(put(), "/Ü").latin1().send().await.status, 200, "{payload:?}");
        assert_stored(&s3.head(&path).send().await, b"/\xdc");
    }
    // An `x-amz-` header has to be signed; the others need not be.
    let url = s3.put("/photos/presigned").query(STORED[6], UTF8).presigned(60);
    STORED[..6].iter().fold(url, |put, name| put.header(name, UTF8)).send().await;
    assert_stored(&s3.head("/photos/presigned").send().await, UTF8.as_bytes());
    let in_query = STORED.iter().fold(s3.put("/photos/query"), |put, name| put.query(name, UTF8));
    in_query.presigned(60).send().await;
    assert_stored(&s3.head("/photos/query").send().await, UTF8.as_bytes());
}

#[tokio::test]
async fn multipart_uploads_and_copies_keep_the_bytes_of_stored_headers() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    let upload = begin(s3, "/photos/a", &STORED.map(|name| (name, UTF8))).await;
    upload.completion(&[(1, &upload.put(1, "part").await)]).send().await;
    assert_stored(&s3.get("/photos/a").send().await, UTF8.as_bytes());

    let copy = |to| s3.put(to).header("x-amz-copy-source", "photos/a");
    copy("/photos/kept").header("x-amz-website-redirect-location", UTF8).send().await;
    assert_stored(&s3.head("/photos/kept").send().await, UTF8.as_bytes());
    let replace = copy("/photos/new").header("x-amz-metadata-directive", "REPLACE");
    with_stored(replace, "/é").latin1().send().await;
    assert_stored(&s3.head("/photos/new").send().await, b"/\xe9");
}

#[tokio::test]
async fn metadata_that_is_not_utf8_is_read_as_latin1() {
    let stand = with_bucket().await;
    stand.main.put("/photos/a").header("x-amz-meta-name", "é").latin1().send().await;
    let head = stand.main.head("/photos/a").send().await;
    assert_eq!(head.header("x-amz-meta-name"), "=?UTF-8?B?w6k=?=");
}

#[tokio::test]
async fn response_overrides_keep_their_bytes() {
    let stand = with_bucket().await;
    stand.main.put("/photos/a").send().await;
    for name in &STORED[..6] {
        for (encoded, bytes) in [("%C3%9C%20x", "Ü x".as_bytes()), ("%DC%20x", b"\xdc x")] {
            let get = stand.main.get("/photos/a").raw_query(&format!("response-{name}"), encoded);
            for draft in [get.clone(), get.presigned(60)] {
                let read = draft.send().await;
                assert_eq!(read.headers.get(*name).map(HeaderValue::as_bytes), Some(bytes));
            }
        }
    }
}

#[tokio::test]
async fn signatures_cover_the_bytes_that_were_sent() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    let put = || s3.put("/photos/a").body("content").header("content-type", "é");
    let other_byte = put().latin1().changed(|headers| {
        headers.insert("content-type", HeaderValue::from_bytes(b"\xe8").expect("valid"));
    });
    let other_charset = put().changed(|headers| {
        headers.insert("content-type", HeaderValue::from_bytes(b"\xe9").expect("valid"));
    });
    // `0` is what the protocol library sees in place of a value that it cannot read.
    let post = s3.post("/photos/a").query("uploads", "").header("content-type", "0");
    let other_type = post.changed(|headers| {
        headers.insert("content-type", HeaderValue::from_static("multipart/form-data"));
    });
    let get = s3.get("/photos/a").raw_query("response-expires", "%DC").presigned(60);
    let other_override = get.changed_query("response-expires", "%DC", "%DD");
    for draft in [other_byte, other_charset, other_type, other_override] {
        assert_eq!(draft.send().await.error(), (403, "SignatureDoesNotMatch"));
    }
    let wrong_trailer = Payload::Trailer(3, "x-amz-checksum-crc32", "AAAAAA==".to_owned());
    assert_eq!(put().payload(wrong_trailer).send().await.error(), (400, "BadDigest"));
    assert_eq!(s3.head("/photos/a").send().await.status, 404);
}
