//! What MinIO's clients add to S3 is carried out or rejected.

use hyper::Method;

use super::client::base64;
use super::multipart::begin;
use super::{OTHER, with_bucket};

#[tokio::test]
async fn headers_and_parameters_that_change_a_request_are_rejected() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    s3.put("/photos/a").body("1").send().await;
    let put = || s3.put("/photos/a").body("2");
    for (at, draft) in [
        s3.delete("/photos/a").header("x-minio-force-delete", "true"),
        s3.get("/photos/a").header("x-minio-extract", "true"),
        s3.get("/photos").query("list-type", "2").header("x-minio-extract", "true"),
        put().header("x-minio-source-mtime", "2020-01-01T00:00:00Z"),
        put().header("x-minio-unheard-of", "1"),
        put().header("x-amz-replication-status", "REPLICA"),
        s3.get("/photos/a").query("lambdaArn", "arn:minio:s3-object-lambda::f:webhook"),
        s3.get("/photos").query("events", "s3:ObjectAccessed:*"),
        s3.get("/").query("events", "s3:ObjectAccessed:*"),
        s3.get("/photos").query("replication-metrics", "2"),
    ]
    .into_iter()
    .enumerate()
    {
        assert_eq!(draft.send().await.error(), (501, "NotImplemented"), "request {at}");
    }
    let copy = s3.put("/photos/b").header("x-amz-copy-source", "photos/a");
    let copy = copy.header("x-amz-copy-source-range", "bytes=0-0").send().await;
    assert_eq!(copy.error(), (400, "InvalidArgument"));
    let read = s3.get("/photos/a").query("events", "1").header("x-minio-extract", "false");
    assert_eq!(read.send().await.text(), "1");
    let forced = s3.delete("/photos").header("x-minio-force-delete", "true").send().await;
    assert_eq!(forced.error(), (409, "BucketNotEmpty"));
}

#[tokio::test]
async fn no_document_drops_an_element() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    for (element, status) in [
        ("<ExcludedPrefixes><Prefix>tmp/</Prefix></ExcludedPrefixes>", 501),
        ("<ExcludeFolders>true</ExcludeFolders>", 501),
        ("<MFADelete>Enabled</MFADelete>", 501),
        ("<PurgeOnDelete>Enabled</PurgeOnDelete>", 501),
        ("<Other/>", 400),
        ("<MFADelete>Disabled</MFADelete><ExcludeFolders>false</ExcludeFolders>", 200),
    ] {
        let document = format!(
            "<VersioningConfiguration><Status>Enabled</Status>{element}</VersioningConfiguration>"
        );
        let put = s3.put("/photos").query("versioning", "").body(document).send().await;
        assert_eq!(put.status, status, "{element}");
        let read = s3.get("/photos").query("versioning", "").send().await;
        assert_eq!(read.element("Status").is_some(), status == 200, "{element}");
    }
    let begun = begin(s3, "/photos/a", &[]).await;
    let part = format!("<PartNumber>1</PartNumber><ETag>{}</ETag>", begun.put(1, "1").await);
    let parts =
        format!("<CompleteMultipartUpload><Part>{part}</Part><part/></CompleteMultipartUpload>");
    let keys = "<Delete><Object><Key>a</Key></Object><VersionId>null</VersionId></Delete>";
    let sum = base64(&<s3s::crypto::Crc32 as s3s::crypto::Checksum>::checksum(keys.as_bytes()));
    let bucket = "<CreateBucketConfiguration><Region>eu</Region></CreateBucketConfiguration>";
    for draft in [
        begun.ask(Method::POST).body(parts),
        s3.post("/photos").query("delete", "").header("x-amz-checksum-crc32", &sum).body(keys),
        s3.put("/videos").body(bucket),
    ] {
        assert_eq!(draft.send().await.error(), (400, "MalformedXML"));
    }
}

#[tokio::test]
async fn listings_show_the_tags_and_metadata_that_the_caller_may_read() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    s3.put("/photos/0/plain").send().await;
    for key in ["open", "secret"] {
        let put = s3.put(&format!("/photos/{key}")).header("x-amz-meta-two-words", key);
        let put = put.header("x-amz-meta-not+xml", "1").header("content-type", "a/<b>");
        put.header("x-amz-tagging", &format!("a=b+c&key={key}")).send().await;
    }
    let allow = |action: &str, resource: &str| {
        format!(
            r#"{{"Effect": "Allow", "Principal": {{"CanonicalUser": "{OTHER}"}},
                "Action": "s3:{action}", "Resource": "arn:aws:s3:::photos{resource}"}}"#
        )
    };
    let statements = [
        allow("ListBucket*", ""),
        allow("GetObject", "/open"),
        allow("GetObjectVersion", "/open"),
        allow("GetObject*Tagging", "/secret"),
    ];
    let policy = format!(r#"{{"Version": "2012-10-17", "Statement": [{}]}}"#, statements.join(","));
    assert_eq!(s3.put("/photos").query("policy", "").body(policy).send().await.status, 204);
    for (name, value) in [("list-type", "2"), ("versions", "")] {
        let plain = s3.get("/photos").query(name, value);
        assert!(!plain.clone().send().await.text().contains("<User"), "{name}");
        let all = plain.query("metadata", "true").query("delimiter", "/").send().await;
        assert_eq!(all.elements("UserTags"), ["a=b+c&amp;key=open", "a=b+c&amp;key=secret"]);
        let expected = "<content-type>a/&lt;b&gt;</content-type>\
            <X-Amz-Meta-Two-Words>open</X-Amz-Meta-Two-Words>";
        assert_eq!(all.element("UserMetadata"), Some(expected));
        let some = stand.other.get("/photos").query(name, value).query("metadata", "true");
        let some = some.send().await;
        assert_eq!(some.elements("UserTags"), ["a=b+c&amp;key=secret"], "{name}");
        assert_eq!(some.elements("UserMetadata"), [expected], "{name}");
    }
}

#[tokio::test]
async fn the_admin_api_has_one_error_and_stores_nothing() {
    let stand = with_bucket().await;
    let s3 = &stand.main;
    for has_bucket in [false, true] {
        if has_bucket {
            assert_eq!(s3.put("/minio").send().await.status, 200);
        }
        for draft in [
            s3.get("/minio/admin/v3/info"),
            s3.get("/minio/health/live").anonymous(),
            s3.put("/minio/admin/v3/set-config-kv").body("x"),
            s3.put("/minio/admin/v4/add-user").query("accessKey", "ada").body("x"),
            s3.post("/minio/kms/v1/key/create"),
            s3.delete("/minio/admin/v3/tier/cold"),
        ] {
            let response = draft.send().await;
            assert_eq!(response.error(), (501, "NotImplemented"));
            assert!(response.text().contains("coffer user"), "{}", response.text());
        }
    }
    assert_eq!(s3.get("/minio").send().await.element("Key"), None);
    assert_eq!(s3.put("/minio/admin/notes").send().await.status, 200);
    // No MinIO client encodes the path like this.
    let existing = s3.put("/minio/admin/v3/old").changed_path("/minio/%61dmin/v3/old");
    assert_eq!(existing.body("kept").send().await.status, 200);
    assert_eq!(s3.get("/minio/admin/v3/old").send().await.text(), "kept");
}
