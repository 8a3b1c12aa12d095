//! Encryption headers on the operations of a multipart upload, on copies, and in presigned URLs.

use super::client::{Answer, Client, Draft};
use super::{stand, with_bucket};

const METHOD: &str = "x-amz-server-side-encryption";
const KEY_ID: &str = "x-amz-server-side-encryption-aws-kms-key-id";
const KEY_MD5: &str = "x-amz-server-side-encryption-customer-key-md5";
const CUSTOMER: [(&str, &str); 3] = [
    ("x-amz-server-side-encryption-customer-algorithm", "AES256"),
    ("x-amz-server-side-encryption-customer-key", "a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s="),
    (KEY_MD5, "mT2HRsMGJ5IX5C+0rreZ8Q=="),
];

fn with(draft: Draft, headers: &[(&str, &str)]) -> Draft {
    headers.iter().fold(draft, |draft, (name, value)| draft.header(name, value))
}

fn with_source_key(copy: Draft) -> Draft {
    CUSTOMER.iter().fold(copy, |copy, (name, value)| {
        copy.header(&name.replace("x-amz-", "x-amz-copy-source-"), value)
    })
}

/// Uploads `/photos/a` in one part. Returns the responses to creation, part and completion.
async fn upload(client: &Client, first: &[(&str, &str)], later: &[(&str, &str)]) -> [Answer; 3] {
    let begun = with(client.post("/photos/a").query("uploads", ""), first).send().await;
    let id = begun.element("UploadId").expect("begun");
    let part = client.put("/photos/a").query("partNumber", "1").query("uploadId", id);
    let part = with(part.body("text"), later).send().await;
    let etag = if part.status == 200 { part.header("etag") } else { "none" };
    let list = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>\
         </CompleteMultipartUpload>"
    );
    let done = with(client.post("/photos/a").query("uploadId", id).body(list), later).send().await;
    [begun, part, done]
}

#[tokio::test]
async fn parts_may_repeat_the_method_of_their_upload_but_not_change_it() {
    let stand = with_bucket().await;
    let kms = [(METHOD, "aws:kms")];
    for later in [&[][..], &kms] {
        for response in upload(&stand.main, &kms, later).await {
            assert_eq!(response.header(METHOD), "aws:kms", "{}", response.text());
            assert!(response.header(KEY_ID).ends_with(":key/default"));
        }
    }
    for first in [&[][..], &[(METHOD, "AES256")]] {
        let [_, part, done] = upload(&stand.main, first, &kms).await;
        assert_eq!([part.error(), done.error()], [(400, "InvalidRequest"); 2]);
    }
    assert_eq!(stand.main.get("/photos/a").send().await.text(), "text");
}

#[tokio::test]
async fn context_and_bucket_key_are_returned_and_the_arn_names_the_key() {
    let stand = with_bucket().await;
    let sent = [
        (METHOD, "aws:kms"),
        ("x-amz-server-side-encryption-context", "eyJhIjoiYiJ9"),
        ("x-amz-server-side-encryption-bucket-key-enabled", "true"),
    ];
    let put = with(stand.main.put("/photos/a").body("text"), &sent).send().await;
    assert_eq!(sent.map(|(name, _)| (name, put.header(name))), sent);
    let copy = || stand.main.put("/photos/b").header("x-amz-copy-source", "photos/a");
    let named = with(copy(), &[(METHOD, "aws:kms"), (KEY_ID, put.header(KEY_ID))]).send().await;
    assert_eq!(named.header(KEY_ID), put.header(KEY_ID));
    assert_eq!(copy().send().await.header(METHOD), "", "a copy is encrypted like a new upload");
}

#[tokio::test]
async fn customer_keys_work_for_parts_part_copies_and_presigned_reads() {
    let stand = stand(|config| config.allow_insecure_customer_keys = true).await;
    let client = &stand.main;
    client.put("/photos").send().await;
    for response in upload(client, &CUSTOMER, &CUSTOMER).await {
        assert_eq!(response.header(KEY_MD5), CUSTOMER[2].1, "{}", response.text());
    }
    let in_query = CUSTOMER.iter().fold(client.get("/photos/a"), |get, it| get.query(it.0, it.1));
    assert_eq!(in_query.clone().presigned(60).send().await.text(), "text");
    assert_eq!(in_query.send().await.error(), (400, "InvalidArgument"));

    let begun = client.post("/photos/b").query("uploads", "").send().await;
    let id = begun.element("UploadId").expect("begun");
    let copy = client.put("/photos/b").query("partNumber", "1").query("uploadId", id);
    let copy = copy.header("x-amz-copy-source", "photos/a");
    assert_eq!(copy.clone().send().await.error(), (400, "InvalidRequest"));
    assert_eq!(with_source_key(copy).send().await.status, 200);
}

#[tokio::test]
async fn every_operation_rejects_customer_keys_over_plain_http() {
    let stand = with_bucket().await;
    let client = &stand.main;
    client.put("/photos/a").body("text").send().await;
    let begun = client.post("/photos/b").query("uploads", "").send().await;
    let of_upload = |draft: Draft| draft.query("uploadId", begun.element("UploadId").expect("id"));
    let part = || of_upload(client.put("/photos/b")).query("partNumber", "1");
    let copies =
        [client.put("/photos/b"), part()].map(|it| it.header("x-amz-copy-source", "photos/a"));
    let list = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>a</ETag></Part>\
                </CompleteMultipartUpload>";
    let others = [
        client.put("/photos/b").body("x"),
        client.get("/photos/a"),
        client.get("/photos/a").query("attributes", "").header("x-amz-object-attributes", "ETag"),
        client.post("/photos/b").query("uploads", ""),
        part().body("x"),
        of_upload(client.get("/photos/b")),
        of_upload(client.post("/photos/b")).body(list),
    ];
    let of_source = copies.clone().map(with_source_key);
    let with_key = others.into_iter().chain(copies).map(|draft| with(draft, &CUSTOMER));
    for draft in with_key.chain(of_source) {
        let response = draft.send().await;
        assert!(response.text().contains("secure connection"), "{:?}", response.operation);
    }
}
