//! The values of condition keys, on each path by which a request is authorized.

use coffer_tests::{Launch, Request, Signer, manage};
use serde_json::{Value, json};

use crate::policies::{Auth, Fixture, document, request};

/// Every way to read from the bucket.
const ALL: &str = "Header Presigned HeaderV2 PresignedV2 Anonymous ConsoleS3 ConsoleApi Api Try";

/// Lets everybody do everything in the bucket, except under this condition.
fn deny_if(fixture: &Fixture, condition: &Value) {
    fixture.set_bucket_policy(&json!([
        {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "*"},
        {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "*",
         "Condition": condition}]));
}

fn public_fixture() -> Fixture {
    let fixture = Fixture::start();
    assert_eq!(fixture.root(&request("DELETE", "/photos?publicAccessBlock="), "").status, 204);
    fixture
}

fn is_denied(status: u16) -> bool {
    assert!(matches!(status, 200 | 204 | 403), "{status}");
    status == 403
}

#[test]
fn keys_have_their_values_on_every_path() {
    let fixture = public_fixture();
    let (console, signer) = (fixture.console(), fixture.signer(&fixture.anna));
    let denied_paths = || {
        let mut denied = Vec::new();
        let signed = [Auth::Header, Auth::Presigned, Auth::HeaderV2, Auth::PresignedV2];
        for auth in signed.into_iter().chain([Auth::Anonymous]) {
            // The gateway parses reads of objects itself, and leaves the rest to its library.
            let [get, list] = ["/photos/k", "/photos"]
                .map(|target| fixture.send(&signer, auth, &request("GET", target), "").status);
            // Version 2 cannot presign a listing.
            assert_eq!(list, if matches!(auth, Auth::PresignedV2) { 403 } else { get }, "{auth:?}");
            denied.extend(is_denied(get).then(|| format!("{auth:?}")));
        }
        let objects = "/api/v1/buckets/photos/objects";
        let question = json!({"who": "anna", "action": "s3:GetObject", "resource": "photos/k"});
        let allowed = fixture.api("POST", "/access-checks", &question).json()["allowed"] == true;
        let readers = fixture.api("GET", "/buckets/photos/readers?key=k", &Value::Null).json();
        assert!(!allowed || readers["readers"] != json!([]), "{readers}");
        for (name, status) in [
            ("ConsoleS3", console.ask("GET", "/s3/photos/k", "").status),
            ("ConsoleApi", console.ask("GET", objects, "").status),
            ("Api", manage(&fixture.server, &fixture.anna, "GET", objects, "").status),
            ("Try", if allowed { 200 } else { 403 }),
        ] {
            denied.extend(is_denied(status).then(|| name.to_owned()));
        }
        denied.join(" ")
    };
    let signed = ALL.replace(" Anonymous", "");
    let sessions = "ConsoleS3 ConsoleApi";
    for (operator, key, value, expected) in [
        ("Bool", "aws:ViaAWSService", "false", ALL),
        ("Bool", "aws:PrincipalIsAWSService", "false", &signed),
        ("StringEquals", "aws:RequestedRegion", "us-east-1", ALL),
        ("StringEquals", "aws:PrincipalAccount", "anonymous", "Anonymous"),
        ("StringEquals", "aws:PrincipalAccount", &fixture.account_number(), &signed),
        ("StringEquals", "s3:ResourceAccount", &fixture.account_number(), ALL),
        ("Null", "aws:UserAgent", "false", ALL),
        ("Null", "s3:TlsVersion", "true", ALL),
        ("StringEquals", "s3:authType", "REST-QUERY-STRING", "Presigned PresignedV2"),
        ("StringNotEquals", "s3:authType", "REST-HEADER", "Presigned PresignedV2 Anonymous"),
        ("StringEquals", "s3:signatureversion", "AWS", "HeaderV2 PresignedV2"),
        ("StringNotLike", "s3:signatureversion", "AWS4-*", "HeaderV2 PresignedV2 Anonymous"),
        ("NumericLessThan", "s3:signatureAge", "600000", &signed.replace(" PresignedV2", "")),
        ("Bool", "aws:MultiFactorAuthPresent", "false", sessions),
        ("DateGreaterThan", "aws:TokenIssueTime", "2020-01-01", sessions),
    ] {
        deny_if(&fixture, &json!({operator: {key: value}}));
        assert_eq!(denied_paths(), expected, "{operator} {key} {value}");
    }
}

#[test]
fn old_signatures_and_unsigned_bodies_can_be_denied() {
    let fixture = public_fixture();
    let mut signer = fixture.signer(&fixture.anna);
    let put = request("PUT", "/photos/new").signed_body(b"x");
    let status = |signer: &Signer, auth| fixture.send(signer, auth, &put, "x").status;

    deny_if(&fixture, &json!({"StringEquals": {"s3:x-amz-content-sha256": "UNSIGNED-PAYLOAD"}}));
    assert_eq!([status(&signer, Auth::Header), status(&signer, Auth::Presigned)], [200, 403]);
    assert_eq!([status(&signer, Auth::HeaderV2), status(&signer, Auth::PresignedV2)], [403, 403]);
    assert_eq!(fixture.console().ask("PUT", "/s3/photos/new", "x").status, 403);

    deny_if(&fixture, &json!({"NumericGreaterThan": {"s3:signatureAge": 600_000}}));
    assert_eq!([status(&signer, Auth::Presigned), status(&signer, Auth::PresignedV2)], [200, 403]);
    signer.seconds_off = -660;
    assert_eq!([status(&signer, Auth::Header), status(&signer, Auth::Presigned)], [403, 403]);
}

#[test]
fn the_requested_region_is_the_configured_one() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut launch = Launch::on(&directory.path().join("drive"));
    launch.more = vec!["--region".to_owned(), "eu-west-1".to_owned()];
    let server = launch.start();
    let policy = document(&json!({"Effect": "Allow", "Action": "*", "Resource": "*",
        "Condition": {"StringEquals": {"aws:RequestedRegion": "eu-west-1"}}}));
    let key = coffer_tests::Keys::made(&server, &json!({"policy": policy}));
    assert_eq!(manage(&server, &key, "GET", "/api/v1/users", "").status, 200);
}

#[test]
fn no_length_or_spelling_of_a_header_evades_a_deny() {
    let fixture = public_fixture();
    let long = format!("private/{}", "%E6%96%87".repeat(200));
    assert_eq!(fixture.root(&request("PUT", &format!("/photos/{long}")), "").status, 200);
    let put = |name: &str, value: &str| {
        fixture.anna(&request("PUT", "/photos/c").header(name, value), "").status
    };
    deny_if(&fixture, &json!({"StringLike": {"s3:x-amz-copy-source": "photos/private/文*"}}));
    for source in [format!("photos/{long}"), format!("/photos%2F{long}?versionId=null")] {
        assert_eq!(put("x-amz-copy-source", &source), 403);
    }
    assert_eq!(put("x-amz-copy-source", "photos/k"), 200);

    deny_if(&fixture, &json!({"StringEquals": {"s3:x-amz-storage-class": "ONEZONE_IA"}}));
    assert_eq!(put("x-amz-storage-class", "onezone_ia"), 403);

    for (key, header) in [("aws:UserAgent", "user-agent"), ("aws:Referer", "referer")] {
        deny_if(&fixture, &json!({"StringLike": {key: "*crawler"}}));
        for value in [format!("{}crawler", "x".repeat(4_000)), "é crawler".to_owned()] {
            let get = request("GET", "/photos/k").header(header, &value);
            let signer = fixture.signer(&fixture.anna);
            assert_eq!(fixture.send(&signer, Auth::Anonymous, &get, "").status, 403, "{key}");
            let console = fixture.console().with(header, &value);
            assert_eq!(console.ask("GET", "/api/v1/buckets/photos/objects", "").status, 403);
        }
    }
}

#[test]
fn listing_parameters_are_absent_unless_they_are_sent() {
    let fixture = public_fixture();
    for (condition, denied, allowed) in [
        (json!({"Null": {"s3:prefix": true}}), "list-type=2", "list-type=2&prefix="),
        (json!({"Null": {"s3:delimiter": true}}), "versions=", "delimiter=&versions="),
        (json!({"Null": {"s3:max-keys": true}}), "", "max-keys=1000"),
        (json!({"NumericGreaterThan": {"s3:max-keys": 1000}}), "max-keys=1001", ""),
    ] {
        deny_if(&fixture, &condition);
        let list = |query| fixture.anna(&Request::new("GET", "/photos").query(query), "").status;
        assert_eq!([list(denied), list(allowed)], [403, 200], "{condition}");
    }
}

#[test]
fn a_policy_can_require_conditional_writes_and_still_allow_parts() {
    let fixture = public_fixture();
    let unconditional = json!({"Null": {"s3:if-none-match": true},
        "Bool": {"s3:ObjectCreationOperation": true}});
    deny_if(&fixture, &unconditional);
    let put = || request("PUT", "/photos/new");
    assert_eq!(fixture.anna(&put(), "").status, 403);
    assert_eq!(fixture.anna(&put().header("if-none-match", "\"other\""), "").status, 403);
    assert_eq!(fixture.anna(&put().header("x-amz-copy-source", "photos/k"), "").status, 403);
    assert_eq!(fixture.anna(&put().header("if-none-match", "*"), "").status, 200);

    let upload = fixture.start_upload("/photos/parts");
    let part = request("PUT", &format!("/photos/parts?partNumber=1&uploadId={upload}"));
    let part = fixture.anna(&part, "x");
    let etag = part.header("etag").expect("a part");
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>\
         </CompleteMultipartUpload>"
    );
    let complete = request("POST", &format!("/photos/parts?uploadId={upload}"));
    assert_eq!(fixture.anna(&complete, &parts).status, 403);
    assert_eq!(fixture.anna(&complete.header("if-none-match", "*"), &parts).status, 200);
}

#[test]
fn further_decisions_of_one_request_see_the_same_keys() {
    let fixture = Fixture::start();
    fixture.set_user_policy(&json!({"Effect": "Allow", "Action": "*", "Resource": "*",
        "Condition": {"StringEquals": {"s3:authType": "REST-HEADER"}}}));
    // Attaching a policy is decided while the user is created.
    let user = json!({"name": "bob", "policies": ["readonly"]});
    let created =
        manage(&fixture.server, &fixture.anna, "POST", "/api/v1/users", &user.to_string());
    assert_eq!(created.status, 201, "{}", created.text());
}
