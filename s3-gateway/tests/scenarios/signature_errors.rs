//! Errors about signatures say what is wrong, with the elements of S3 and without secrets.

use aws_lc_rs::digest::{SHA256, digest};
use hyper::header::HeaderValue;

use super::client::{Answer, hex};
use super::signatures::{http_date, in_headers, in_query};
use super::unsigned::{form, form_fields};
use super::{stand, with_bucket};

/// The text that an element has in hexadecimal bytes.
fn decoded(answer: &Answer, name: &str) -> String {
    let bytes = answer.element(name).expect("present").split(' ');
    let bytes = bytes.map(|byte| u8::from_str_radix(byte, 16).expect("hexadecimal"));
    String::from_utf8(bytes.collect()).expect("UTF-8")
}

fn seconds(answer: &Answer, name: &str) -> i64 {
    let time: jiff::Timestamp = answer.element(name).expect("present").parse().expect("a time");
    time.as_second()
}

#[tokio::test]
async fn a_mismatch_shows_what_the_server_signed() {
    let stand = with_bucket().await;
    let mut client = stand.main.clone();
    // With the second region, the request is signed again before the library reads it.
    for region in ["us-east-1", "RegionOne"] {
        region.clone_into(&mut client.region);
        let get = client.get("/photos/a").changed_path("/photos/b");
        let mut cut = get.clone().presigned(60);
        cut.cut_signature();
        for draft in [get.clone(), get.presigned(60), cut] {
            let (request, _) = draft.finish();
            let sent = format!("{request:?}");
            let body = http_body_util::Empty::new();
            let answer = super::client::send(client.gateway(), request, body).await;
            assert_eq!(answer.error(), (403, "SignatureDoesNotMatch"));
            assert_eq!(answer.element("AWSAccessKeyId"), Some("main-key"));
            assert!(sent.contains(answer.element("SignatureProvided").expect("present")));
            let canonical = decoded(&answer, "CanonicalRequestBytes");
            assert!(canonical.starts_with("GET\n/photos/b\n"), "{canonical}");
            assert_eq!(answer.element("CanonicalRequest"), Some(&*canonical.replace('&', "&amp;")));
            let hash = hex(digest(&SHA256, canonical.as_bytes()).as_ref());
            let to_sign = decoded(&answer, "StringToSignBytes");
            assert!(to_sign.ends_with(&format!("/{region}/s3/aws4_request\n{hash}")), "{to_sign}");
            assert_eq!(answer.element("StringToSign"), Some(&*to_sign));
        }
    }
    let date = http_date(0);
    let get = client.get("/photos/b").query("response-expires", "");
    let answer = in_headers(get, "GET", "/photos/a", &date).send().await;
    let expected = format!("GET\n\n\n{date}\n/photos/b?response-expires");
    assert_eq!(answer.element("StringToSign"), Some(&*expected));
    assert_eq!(answer.element("CanonicalRequest"), None);
    let get = client.get("/photos/b").query("versionId", "\u{1}");
    let answer = in_query(get, "GET", "/photos/a", 60).send().await;
    assert!(answer.text().contains("versionId=\u{fffd}<"), "valid XML: {}", answer.text());
}

#[tokio::test]
async fn a_mismatch_shows_no_secret() {
    let stand = with_bucket().await;
    let (key, token) = ("x-amz-server-side-encryption-customer-key", "x-amz-security-token");
    let get = stand.main.get("/photos/a").changed_path("/photos/b");
    let with_headers = get.clone().header(key, "hidden").header(token, "hidden");
    let with_query = get.query(key, "hidden").query("X-Amz-Security-Token", "hidden");
    let mut fields = form_fields(true, &format!(r#"{{"{key}": "hidden"}}"#));
    fields.iter_mut().find(|(name, _)| *name == "x-amz-signature").expect("signed").1.clear();
    for draft in [
        with_headers.clone().header("cookie", "hidden"),
        in_headers(with_headers, "GET", "/photos/a", &http_date(0)),
        with_query.clone().presigned(60),
        in_query(with_query, "GET", "/photos/a", 60),
        form(&stand.main, &fields),
    ] {
        let answer = draft.send().await;
        let text = answer.text();
        assert!(text.contains("REDACTED") && !text.contains("hidden"), "{text}");
        assert!(!text.contains("68 69 64 64 65 6e"), "{text}");
    }
}

#[tokio::test]
async fn errors_about_time_show_both_clocks() {
    let stand = with_bucket().await;
    let (mut late, mut early) = (stand.main.clone(), stand.main.clone());
    (late.ahead, early.ahead) = (-1_000, 1_000);
    let date = http_date(-1_000);
    for draft in [
        late.get("/photos"),
        early.get("/photos").presigned(60),
        in_headers(late.get("/photos"), "GET", "/photos", &date),
    ] {
        let answer = draft.send().await;
        assert_eq!(answer.element("MaxAllowedSkewMilliseconds"), Some("900000"), "{answer:?}");
        let signed = match answer.element("RequestTime") {
            Some(time) if time == date => seconds(&answer, "ServerTime") - 1_000,
            _ => seconds(&answer, "RequestTime"),
        };
        assert!(signed.abs_diff(seconds(&answer, "ServerTime")) > 900, "{answer:?}");
    }
    for (draft, lifetime) in [
        (late.get("/photos").presigned(60), Some("60")),
        (in_query(late.get("/photos/a"), "GET", "/photos/a", -940), None),
    ] {
        let answer = draft.send().await;
        assert_eq!(answer.element("Message"), Some("Request has expired"));
        assert_eq!(answer.element("X-Amz-Expires"), lifetime);
        let ago = seconds(&answer, "ServerTime") - seconds(&answer, "Expires");
        assert!((940..1_000).contains(&ago), "{ago}");
    }
}

#[tokio::test]
async fn the_part_of_a_signature_that_is_wrong_is_named() {
    let stand = with_bucket().await;
    let get = || stand.main.get("/photos");
    let v2 = || in_query(stand.main.get("/photos/a"), "GET", "/photos/a", 60);
    let mut other_day = stand.main.clone();
    other_day.day = Some("20130524");
    let unsigned = get().changed(|headers| {
        headers.insert("x-amz-acl", HeaderValue::from_static("private"));
    });
    for (draft, expected) in [
        (get().presigned_for("soon"), "X-Amz-Expires should be a number"),
        (get().presigned_for("-1"), "X-Amz-Expires must be non-negative"),
        (get().presigned_for("604801"), "less than 604800 seconds"),
        (get().presigned(60).without_query("X-Amz-Date"), "X-Amz-Date is missing"),
        (get().presigned(60).changed_query("X-Amz-Date", "T", ""), "ISO8601"),
        (other_day.get("/photos"), "Invalid credential date"),
        (other_day.get("/photos").presigned(60), "Invalid credential date"),
        (v2().without_query("Expires"), "requires the Signature, Expires and"),
        (v2().without_query("Signature"), "requires the Signature, Expires and"),
        (v2().without_query("Expires").query("Expires", "soon"), "seconds since epoch"),
        (unsigned, "<HeadersNotSigned>x-amz-acl<"),
        (stand.main.with_key("nobody", "none").get("/photos"), "<AWSAccessKeyId>nobody<"),
    ] {
        let answer = draft.send().await;
        assert!(answer.text().contains(expected), "{expected}: {}", answer.text());
    }
}

#[tokio::test]
async fn a_form_is_told_its_string_to_sign_and_the_condition_that_failed() {
    let stand = with_bucket().await;
    for (condition, expected) in [
        (r#"["starts-with", "$Content-Type", "image/"]"#, "Message"),
        (r#"["content-length-range", 2, 9]"#, "Condition"),
        (r#"["content-length-range", 0, 0]"#, "Condition"),
    ] {
        let answer = form(&stand.main, &form_fields(true, condition)).send().await;
        let shown = answer.element(expected).unwrap_or_default().replace("&quot;", "\"");
        assert!(shown.ends_with(condition), "{}", answer.text());
    }
    let mut fields = form_fields(false, "");
    let (_, policy) = fields.last_mut().expect("it ends with the policy");
    policy.insert_str(0, "ICAg");
    let policy = policy.clone();
    let answer = form(&stand.main, &fields).send().await;
    assert_eq!(answer.element("StringToSign"), Some(&*policy));
}

#[tokio::test]
async fn version_2_can_be_turned_off() {
    let stand = stand(|config| config.signature_v2 = false).await;
    let main = &stand.main;
    assert_eq!(main.put("/photos").send().await.status, 200);
    assert_eq!(form(main, &form_fields(true, "")).send().await.status, 204);
    for draft in [
        in_headers(main.get("/photos/a"), "GET", "/photos/a", &http_date(0)),
        in_query(main.get("/photos/a"), "GET", "/photos/a", 60),
        form(main, &form_fields(false, "")),
    ] {
        let answer = draft.send().await;
        assert_eq!(answer.error(), (400, "InvalidRequest"));
        assert!(answer.text().contains("s3.signature_v2"), "{}", answer.text());
    }
}
