//! Lock headers on copies and multipart uploads, and who sees them on reads.

use super::client::{Client, Draft};
use super::{OTHER, Stand, stand};

const MODE: &str = "x-amz-object-lock-mode";
const HOLD: &str = "x-amz-object-lock-legal-hold";
const LOCK: [(&str, &str); 3] = [
    (MODE, "COMPLIANCE"),
    ("x-amz-object-lock-retain-until-date", "2100-01-01T00:00:00.000Z"),
    (HOLD, "ON"),
];

fn locked(draft: Draft) -> Draft {
    LOCK.iter().fold(draft, |draft, (name, value)| draft.header(name, value))
}

/// A bucket with lock, in which `a` is not locked and `b` is a locked copy of it.
async fn vault() -> Stand<impl Sized> {
    let stand = stand(|_| {}).await;
    stand.main.put("/vault").header("x-amz-bucket-object-lock-enabled", "true").send().await;
    stand.main.put("/vault/a").body("text").send().await;
    let copy = locked(stand.main.put("/vault/b").header("x-amz-copy-source", "vault/a"));
    assert_eq!(copy.send().await.status, 200);
    stand
}

async fn shown(client: &Client, path: &str) -> [String; 3] {
    let head = client.head(path).send().await;
    assert_eq!(head.status, 200, "{path}");
    LOCK.map(|(name, _)| head.header(name).to_owned())
}

#[tokio::test]
async fn a_copy_has_the_lock_of_its_request_and_not_that_of_its_source() {
    let stand = vault().await;
    assert_eq!(shown(&stand.main, "/vault/b").await, LOCK.map(|(_, value)| value));
    stand.main.put("/vault/c").header("x-amz-copy-source", "vault/b").send().await;
    assert_eq!(shown(&stand.main, "/vault/c").await, [""; 3]);
}

#[tokio::test]
async fn a_multipart_upload_is_locked_when_it_is_created_and_not_later() {
    let stand = vault().await;
    let begun = locked(stand.main.post("/vault/c").query("uploads", "")).send().await;
    let id = begun.element("UploadId").expect("begun");
    let part = stand.main.put("/vault/c").query("partNumber", "1").query("uploadId", id);
    let part = part.body("text").send().await;
    let complete = stand.main.post("/vault/c").query("uploadId", id).body(format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>\
         </CompleteMultipartUpload>",
        part.header("etag")
    ));
    assert_eq!(locked(complete.clone()).send().await.error(), (400, "InvalidArgument"));
    let done = complete.send().await;
    assert_eq!(shown(&stand.main, "/vault/c").await, LOCK.map(|(_, value)| value));
    let delete = stand.main.delete("/vault/c").query("versionId", done.header("x-amz-version-id"));
    let delete = delete.header("x-amz-bypass-governance-retention", "true");
    assert_eq!(delete.send().await.error(), (403, "AccessDenied"));
}

#[tokio::test]
async fn retention_and_hold_each_need_their_permission_to_be_shown() {
    let stand = vault().await;
    let [mode, date, hold] = LOCK.map(|(_, value)| value);
    for (action, expected) in [
        ("GetObjectTagging", ["", "", ""]),
        ("GetObjectRetention", [mode, date, ""]),
        ("GetObjectLegalHold", ["", "", hold]),
    ] {
        let policy = format!(
            r#"{{"Statement": {{"Effect": "Allow", "Principal": {{"CanonicalUser": "{OTHER}"}},
            "Action": ["s3:GetObject", "s3:{action}"], "Resource": "arn:aws:s3:::vault/*"}}}}"#
        );
        let put = stand.main.put("/vault").query("policy", "").body(policy).send().await;
        assert_eq!(put.status, 204, "{}", put.text());
        assert_eq!(shown(&stand.other, "/vault/b").await, expected, "{action}");
    }
}
