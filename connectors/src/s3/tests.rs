//! The target against a scripted server on the loopback interface.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpListener;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;

use bytes::Bytes;
use coffer_storage_engine::ports::Target;
use coffer_types::BucketName;

use super::{Connections, KeySource, S3Client, S3Key, S3Target, Signable};
use crate::endpoint::Endpoint;

/// Returns its responses in order, one for each connection.
struct Mock {
    url: String,
    heads: mpsc::Receiver<String>,
}

impl Mock {
    fn new(responses: Vec<String>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("a port"));
        let (sender, heads) = mpsc::sync_channel(responses.len());
        thread::spawn(move || {
            for (response, stream) in responses.into_iter().zip(listener.incoming().flatten()) {
                let (mut reader, mut head) = (BufReader::new(&stream), String::new());
                while !head.ends_with("\r\n\r\n")
                    && reader.read_line(&mut head).expect("a head") > 0
                {}
                let len = head.lines().find_map(|line| line.strip_prefix("content-length: "));
                let mut body = vec![0; len.map_or(0, |len| len.parse().expect("a number"))];
                reader.read_exact(&mut body).expect("a body");
                sender.send(head).expect("the test waits");
                (&stream).write_all(response.as_bytes()).expect("the client waits");
            }
        });
        Self { url, heads }
    }

    fn target(&self) -> S3Target {
        self.target_with(KeySource::Fixed(key("ID", None)))
    }

    fn target_with(&self, key: KeySource) -> S3Target {
        let endpoint = Endpoint::read(&self.url).expect("a URL");
        let (connections, region) = (Connections::system(&endpoint).expect("clients"), "us-east-1");
        let store = S3Client::new(connections, key, Arc::new(sign), endpoint, region.into(), false);
        let bucket = BucketName::parse("far").expect("a name");
        S3Target::new(&store, bucket, "of/us/".to_owned()).expect("a target")
    }

    /// The heads of the requests so far.
    fn requests(&self) -> Vec<String> {
        self.heads.try_iter().collect()
    }
}

/// Shows what a signature would cover. The black-box tests have real signatures verified.
#[expect(clippy::unnecessary_wraps, clippy::needless_pass_by_value, reason = "it is a `Sign`")]
fn sign(request: Signable<'_>) -> Option<[(&'static str, String); 3]> {
    let names: Vec<_> = request.headers.iter().map(|(name, _)| *name).collect();
    let scope = format!("Credential={}/{}/s3/", request.key.id, request.region);
    Some([
        ("x-amz-content-sha256", request.body.to_owned()),
        ("x-amz-date", "20260101T000000Z".to_owned()),
        ("authorization", format!("{scope}, SignedHeaders={};", names.join(";"))),
    ])
}

fn key(id: &str, token: Option<&str>) -> S3Key {
    let token = token.map(|token| token.to_owned().into());
    S3Key { id: id.to_owned(), secret: "secret".to_owned().into(), token }
}

fn response(status: u16, headers: &str, body: &str) -> String {
    let len = body.len();
    format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {len}\r\n{headers}\r\n{body}"
    )
}

fn ok() -> String {
    response(200, "", "")
}

fn error(status: u16, code: &str) -> String {
    response(status, "", &format!("<Error><Code>{code}</Code></Error>"))
}

fn page(keys: &[&str], rest: &str) -> String {
    let entry = |key| {
        format!(
            "<Contents><Key>{key}</Key><Size>7</Size>\
             <LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        )
    };
    let entries: String = keys.iter().map(entry).collect();
    response(200, "", &format!("<ListBucketResult>{entries}{rest}</ListBucketResult>"))
}

#[tokio::test]
async fn a_put_has_a_signed_checksum_and_notices_versioning() {
    let mock = Mock::new(vec![ok(), response(200, "x-amz-version-id: 3\r\n", "")]);
    let target = mock.target();
    for is_versioned in [false, true] {
        target.put("packs/a", "abc".into()).await.expect("written");
        assert_eq!(target.is_versioned(), is_versioned);
    }
    let head = &mock.requests()[0];
    assert!(head.starts_with("PUT /far/of/us/packs/a "), "{head}");
    assert!(head.contains("content-md5: kAFQmDzST7DWlj99KOF/cg==\r\n"), "{head}");
    assert!(head.contains("content-md5;"), "{head}");
    assert!(head.contains("x-amz-content-sha256: ba7816bf8f01cfea"), "{head}");
}

#[tokio::test]
async fn temporary_errors_are_retried_and_others_are_not() {
    let mock = Mock::new(vec![
        error(503, "SlowDown"),
        String::new(),
        ok(),
        error(403, "InvalidAccessKeyId"),
    ]);
    let target = mock.target();
    target.put("a", Bytes::new()).await.expect("the third attempt");
    let error = target.remove("a").await.expect_err("rejected");
    assert_eq!(
        (error.kind(), error.to_string().trim()),
        (ErrorKind::InvalidInput, "403 InvalidAccessKeyId")
    );
    assert_eq!(mock.requests().len(), 4);
}

#[tokio::test]
async fn a_redirect_is_signed_anew_and_remembered() {
    let second = Mock::new(vec![ok(), ok()]);
    let moved =
        format!("location: {}/far/of/us/a\r\nx-amz-bucket-region: eu-north-1\r\n", second.url);
    let wrong_region =
        "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>";
    let first = Mock::new(vec![response(400, "", wrong_region), response(307, &moved, "")]);
    let target = first.target();
    target.put("a", "abc".into()).await.expect("written");
    target.remove("a").await.expect("removed");
    assert!(first.requests()[1].contains("/eu-west-1/s3/"));
    let heads = second.requests();
    assert!(heads[1].starts_with("DELETE /far/of/us/a "), "{heads:?}");
    assert!(heads.iter().all(|head| head.contains("/eu-north-1/s3/")), "{heads:?}");
}

#[tokio::test]
async fn redirects_in_a_circle_end() {
    let to = |region| response(301, &format!("x-amz-bucket-region: {region}\r\n"), "");
    let mock = Mock::new(["a", "b", "a", "b"].map(to).into());
    let error = mock.target().remove("a").await.expect_err("no end");
    assert!(error.to_string().starts_with("301"), "{error}");
}

#[tokio::test]
async fn a_key_that_expires_is_loaded_again() {
    let mock = Mock::new(vec![ok(), error(400, "ExpiredToken"), ok()]);
    let loads = AtomicUsize::new(0);
    let load = move || match loads.fetch_add(1, Ordering::Relaxed) {
        0 | 1 => Ok(key("OLD", Some("old-token"))),
        // The file is being replaced.
        2 => Err(ErrorKind::NotFound.into()),
        _ => Ok(key("NEW", Some("new-token"))),
    };
    let target = mock.target_with(KeySource::Reloaded(Box::new(load)));
    for _ in 0..2 {
        target.put("a", Bytes::new()).await.expect("written");
    }
    let heads = mock.requests();
    assert!(heads[0].contains("x-amz-security-token: old-token\r\n"), "{heads:?}");
    assert!(heads[2].contains("Credential=NEW/") && heads[2].contains("new-token"), "{heads:?}");
}

#[tokio::test]
async fn without_a_usable_key_nothing_is_sent() {
    let mock = Mock::new(vec![ok()]);
    let missing = KeySource::Reloaded(Box::new(|| Err(ErrorKind::NotFound.into())));
    let unusable = [key("", None), key("ID", Some("two\nlines"))].map(KeySource::Fixed);
    for source in unusable.into_iter().chain([missing]) {
        let error = mock.target_with(source).get("a", 0..1).await.expect_err("no key");
        assert_eq!(error.kind(), ErrorKind::InvalidInput);
    }
    assert_eq!(mock.requests().len(), 0);
}

#[tokio::test]
async fn a_listing_is_complete_or_an_error() {
    let more = "<IsTruncated>true</IsTruncated><NextContinuationToken>a+b</NextContinuationToken>";
    let last = "<CommonPrefixes><Prefix>of/us/packs/</Prefix></CommonPrefixes><IsTruncated>false</IsTruncated>";
    let mock = Mock::new(vec![page(&["of/us/", "of/us/a"], more), page(&[], last)]);
    let names = mock.target().list("").await.expect("listed");
    assert_eq!(names, [("a".to_owned(), 7), ("packs".to_owned(), 0)]);
    assert!(mock.requests()[1].contains("continuation-token=a%2Bb"));

    for responses in [
        vec![response(200, "", "<html><body>Welcome</body></html>")],
        vec![page(&["of/us/a"], "<IsTruncated>true</IsTruncated>")],
        vec![page(&["other"], "<IsTruncated>false</IsTruncated>")],
        vec![page(&[], more), page(&[], more)],
    ] {
        let mock = Mock::new(responses);
        let error = mock.target().list("").await.expect_err("no listing");
        assert_eq!(error.kind(), ErrorKind::InvalidData, "{error}");
    }
}

#[tokio::test]
async fn a_read_returns_exactly_its_range() {
    let partial =
        |range: &str, body| response(206, &format!("content-range: bytes {range}\r\n"), body);
    for (response, expected) in [
        (partial("0-2/9", "abc"), Ok("abc".into())),
        (response(200, "", "abc"), Ok("abc".into())),
        (partial("0-1/2", "ab"), Err(ErrorKind::UnexpectedEof)),
        (error(416, "InvalidRange"), Err(ErrorKind::UnexpectedEof)),
        (error(404, "NoSuchKey"), Err(ErrorKind::NotFound)),
        (error(404, "NoSuchBucket"), Err(ErrorKind::InvalidInput)),
        (response(200, "", "abcd"), Err(ErrorKind::InvalidData)),
        (response(200, "", ""), Err(ErrorKind::UnexpectedEof)),
        (partial("0-2/*", "abc"), Ok("abc".into())),
        (partial("1-3/9", "bcd"), Err(ErrorKind::InvalidData)),
        (partial("0-1/9", "ab"), Err(ErrorKind::InvalidData)),
        (partial("0-3/9", "abcd"), Err(ErrorKind::InvalidData)),
    ] {
        let mock = Mock::new(vec![response.clone()]);
        let read: Result<Bytes, _> =
            mock.target().get("a", 0..3).await.map_err(|error| error.kind());
        assert_eq!(read, expected, "{response}");
    }
}

#[tokio::test]
async fn a_read_whose_body_breaks_off_is_repeated() {
    let whole = response(206, "content-range: bytes 2-4/9\r\n", "cde");
    let mock = Mock::new(vec![whole.trim_end_matches('e').to_owned(), whole]);
    assert_eq!(mock.target().get("a", 2..5).await.expect("the second attempt"), "cde");
    assert!(mock.requests()[1].contains("range: bytes=2-4\r\n"));
}

#[tokio::test]
async fn a_listing_may_mix_files_directories_and_unknown_elements() {
    let body = "<?xml version=\"1.0\"?>\n<ListBucketResult xmlns=\"urn:s3\">\n\
        <Name>far</Name> <Prefix>of/us/</Prefix> <NextContinuationToken/>\n\
        <Contents><Key>of/us/a&amp;b</Key><Owner><ID>1</ID></Owner><Size>1</Size></Contents>\n\
        <CommonPrefixes><Prefix>of/us/c/</Prefix></CommonPrefixes> <New><Key>x</Key></New>\n\
        <Contents><Size>2</Size><Key>of/us/..</Key></Contents>\n\
        <IsTruncated>false</IsTruncated>\n</ListBucketResult>";
    let mock = Mock::new(vec![response(200, "", body)]);
    let names = mock.target().list("").await.expect("listed");
    assert_eq!(names, [("a&b".to_owned(), 1), ("c".to_owned(), 0), ("..".to_owned(), 2)]);

    let truncated = body.trim_end_matches("</ListBucketResult>");
    let mock = Mock::new(vec![response(200, "", truncated)]);
    assert_eq!(
        mock.target().list("").await.expect_err("no listing").kind(),
        ErrorKind::InvalidData
    );
}
