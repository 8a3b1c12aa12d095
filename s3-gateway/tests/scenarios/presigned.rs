//! Parameters of presigned URLs, and other requests that the protocol library accepts only after
//! something was added.

use super::client::Draft;
use super::{Stand, with_bucket};

const CHECKSUM: [(&str, &str); 2] =
    [("x-amz-checksum-crc32", "AAAAAA=="), ("x-amz-sdk-checksum-algorithm", "CRC32")];

fn put<G>(stand: &Stand<G>, parameters: &[(&str, &str)]) -> Draft {
    let put = stand.main.put("/photos/a").body("x");
    parameters.iter().fold(put, |put, (name, value)| put.query(name, value)).presigned(60)
}

#[tokio::test]
async fn metadata_in_the_query_of_a_presigned_upload_is_stored() {
    let stand = with_bucket().await;
    let parameters =
        [("x-amz-meta-colour", "light blue"), ("x-id", "PutObject"), ("Content-Type", "text/x")];
    let told = put(&stand, &[&parameters[..], &CHECKSUM[..]].concat()).send().await;
    assert_eq!(told.status, 200, "{}", told.text());
    let head = stand.main.head("/photos/a").send().await;
    assert_eq!(head.header("x-amz-meta-colour"), "light blue");
    assert_eq!(head.header("content-type"), "text/x");
    let changed = put(&stand, &parameters).changed_query("x-amz-meta-colour", "light", "dark");
    assert_eq!(changed.send().await.error(), (403, "SignatureDoesNotMatch"));
    let added = put(&stand, &[]).query("x-amz-meta-colour", "red").send().await;
    assert_eq!(added.error(), (403, "SignatureDoesNotMatch"));
}

#[tokio::test]
async fn wishes_in_the_query_of_a_presigned_upload_are_obeyed_or_refused() {
    let stand = with_bucket().await;
    for (name, value, error) in [
        ("x-amz-object-lock-legal-hold", "ON", (400, "InvalidRequest")),
        ("x-amz-acl", "public-read", (400, "AccessControlListNotSupported")),
        ("x-amz-write-offset-bytes", "1", (501, "NotImplemented")),
        ("shiny", "", (501, "NotImplemented")),
    ] {
        assert_eq!(put(&stand, &[(name, value)]).send().await.error(), error, "{name}");
    }
    assert_eq!(stand.main.head("/photos/a").send().await.status, 404, "nothing was stored");
    let once = || put(&stand, &[("If-None-Match", "*"), ("utm_source", "mail")]);
    assert_eq!(once().send().await.status, 200);
    assert_eq!(once().send().await.error(), (412, "PreconditionFailed"));
    let other = once().header("if-none-match", "\"other\"").send().await;
    assert_eq!(other.error(), (412, "PreconditionFailed"), "the header was not signed");
    let copy = stand.main.put("/photos/b").query("x-amz-copy-source", "photos/a").presigned(60);
    assert_eq!(copy.send().await.status, 200);
    assert_eq!(stand.main.get("/photos/b").presigned(60).send().await.text(), "x");
    let listed = stand.main.get("/photos").query("list-type", "2").presigned(60).send().await;
    assert_eq!(listed.elements("Key"), ["a", "b"]);
    let obeyed = [("x-amz-tagging", "a=b"), ("x-amz-server-side-encryption", "AES256")];
    assert_eq!(put(&stand, &obeyed).send().await.status, 200);
    let head = stand.main.head("/photos/a").send().await;
    assert_eq!(head.header("x-amz-tagging-count"), "1");
    assert_eq!(head.header("x-amz-server-side-encryption"), "AES256");
}

#[tokio::test]
async fn a_link_that_was_cut_short_does_not_match() {
    let stand = with_bucket().await;
    let mut link = stand.main.get("/photos/a").presigned(60);
    link.cut_signature();
    assert_eq!(link.send().await.error(), (403, "SignatureDoesNotMatch"));
}

#[tokio::test]
async fn a_bucket_that_is_not_there_is_not_found_by_strangers_either() {
    let stand = with_bucket().await;
    for path in ["/nowhere", "/nowhere/a"] {
        assert_eq!(stand.main.get(path).anonymous().send().await.error(), (404, "NoSuchBucket"));
        assert_eq!(stand.other.get(path).send().await.error(), (404, "NoSuchBucket"));
    }
    let create = stand.main.put("/nowhere").anonymous().send().await;
    assert_eq!(create.error(), (403, "AccessDenied"));
    assert_eq!(stand.main.get("/photos/a").anonymous().send().await.error(), (403, "AccessDenied"));
}

#[tokio::test]
async fn a_document_of_more_than_8_mib_is_too_large() {
    let stand = with_bucket().await;
    let delete = stand.main.post("/photos").query("delete", "").body(vec![b' '; (8 << 20) + 1]);
    let told = delete.send().await;
    assert_eq!(told.error(), (400, "MaxMessageLengthExceeded"));
    assert_eq!(told.element("MaxMessageLengthBytes"), Some("8388608"));
}

#[tokio::test]
async fn an_empty_marker_of_parts_is_none() {
    let stand = with_bucket().await;
    let begun = stand.main.post("/photos/a").query("uploads", "").send().await;
    let id = begun.element("UploadId").expect("begun");
    let list = || stand.main.get("/photos/a").query("uploadId", id).query("part-number-marker", "");
    for told in [list().send().await, list().presigned(60).send().await] {
        assert_eq!((told.status, told.element("PartNumberMarker")), (200, Some("0")));
    }
    assert_eq!(list().anonymous().send().await.error(), (403, "AccessDenied"));
    let wrong = stand.main.with_key("main-key", "wrong").get("/photos/a").query("uploadId", id);
    let wrong = wrong.query("part-number-marker", "").send().await;
    assert_eq!(wrong.error(), (403, "SignatureDoesNotMatch"));
}

#[tokio::test]
async fn a_part_without_a_checksum_gets_that_of_the_whole_object() {
    let stand = with_bucket().await;
    let begin = stand.main.post("/photos/a").query("uploads", "");
    let begin = begin.header("x-amz-checksum-algorithm", "CRC32");
    let begun = begin.header("x-amz-checksum-type", "FULL_OBJECT").send().await;
    let id = begun.element("UploadId").expect("begun");
    let part = stand.main.put("/photos/a").query("partNumber", "1").query("uploadId", id);
    let told = part.body("123456789").send().await;
    assert_eq!((told.status, told.header("x-amz-checksum-crc32")), (200, "y/Q5Jg=="));
}

#[tokio::test]
async fn a_copy_is_not_refused_for_a_date_that_is_still_to_come() {
    let stand = with_bucket().await;
    stand.main.put("/photos/a").body("x").send().await;
    let copy = stand.main.put("/photos/b").header("x-amz-copy-source", "photos/a");
    let since = "Fri, 01 Jan 2100 00:00:00 GMT";
    let told = copy.header("x-amz-copy-source-if-modified-since", since).send().await;
    assert_eq!(told.status, 200, "{}", told.text());
}
