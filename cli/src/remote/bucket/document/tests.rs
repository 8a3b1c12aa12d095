//! Both formats give the same request, and nothing in a file is silently dropped.

use super::*;

fn lifecycle(text: &str) -> Result<SetLifecycle, InvalidDocument> {
    parse_lifecycle(text)
}

#[test]
fn both_lifecycle_formats_give_the_same_rules() {
    let aws = r#"{"TransitionDefaultMinimumObjectSize": "all_storage_classes_128K", "Rules": [
        {"ID": "a", "Status": "Disabled", "Expiration": {"Date": "2027-01-01T00:00:00+00:00"},
         "Filter": {"And": {"Prefix": "logs/", "Tags": [{"Key": "k", "Value": "v"}],
                            "ObjectSizeGreaterThan": 1, "ObjectSizeLessThan": 9}},
         "NoncurrentVersionExpiration": {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2}},
        {"Status": "Enabled", "Prefix": "tmp/", "Expiration": {"Days": 7},
         "Transitions": [{"Days": 2, "StorageClass": "STANDARD_IA"}],
         "NoncurrentVersionTransitions": [{"NoncurrentDays": 3, "StorageClass": "GLACIER_IR"}],
         "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}}]}"#;
    let own = r#"{"rules": [
        {"id": "a", "enabled": false, "expireDate": 1798761600000, "prefix": "logs/",
         "tags": [{"key": "k", "value": "v"}], "largerThan": 1, "smallerThan": 9,
         "noncurrentDays": 3, "keepNoncurrent": 2},
        {"prefix": "tmp/", "expireDays": 7, "abortUploadsDays": 1,
         "transitions": [{"storageClass": "STANDARD_IA", "days": 2},
                         {"storageClass": "GLACIER_IR", "noncurrentDays": 3}]}]}"#;
    assert_eq!(lifecycle(aws).expect("valid"), lifecycle(own).expect("valid"));
}

#[test]
fn a_lifecycle_rule_that_would_lose_a_condition_is_rejected() {
    for (fields, expected) in [
        (r#""Filter": {"prefix": "a/"}"#, "unknown field `prefix`"),
        (r#""Filter": {"Prefix": "a/", "Prefix": "b/"}"#, "duplicate field `Prefix`"),
        (r#""Prefix": "a/", "Filter": {}"#, "rule 1: it has both"),
        (r#""Filter": {"Prefix": "a/", "And": {}}"#, "beside And"),
        (r#""Filter": {"Prefix": null}"#, "Prefix is null"),
        (r#""Transitions": [{"Days": 1}]"#, "missing field `StorageClass`"),
        (r#""Expiration": {"Days": 1}"#, "it has no Filter"),
        (r#""Filter": {}, "Expiration": {"Date": "01/02/2027"}"#, "is not a date"),
    ] {
        let text = format!(r#"{{"Rules": [{{"Status": "Enabled", {fields}}}]}}"#);
        let error = lifecycle(&text).expect_err(fields).to_string();
        assert!(error.contains(expected), "{error}");
    }
    for action in ["expireDays", "noncurrentDays"] {
        let with =
            |filter: &str| lifecycle(&format!(r#"{{"rules": [{{{filter}"{action}": 1}}]}}"#));
        for filter in ["", r#""tags": [], "largerThan": null, "#] {
            assert!(with(filter).expect_err(filter).to_string().contains("it has no filter"));
        }
        with(r#""prefix": "", "#).expect("the whole bucket, on purpose");
    }
    assert!(matches!(lifecycle(" <LifecycleConfiguration/>"), Err(InvalidDocument::Xml)));
    assert!(matches!(lifecycle("[[]]"), Err(InvalidDocument::NotAnObject)));
}

#[test]
fn cors_rules_may_be_a_bare_array() {
    let rules = r#"[{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"], "MaxAgeSeconds": 5}]"#;
    let own = r#"{"rules": [{"allowedOrigins": ["*"], "allowedMethods": ["GET"],
                             "maxAgeSeconds": 5}]}"#;
    let expected = parse_cors(own).expect("valid");
    assert_eq!(parse_cors(rules).expect("valid"), expected);
    assert_eq!(parse_cors(&format!(r#"{{"CORSRules": {rules}}}"#)).expect("valid"), expected);
}

#[test]
fn both_website_formats_give_the_same_site() {
    let aws = r#"{"IndexDocument": {"Suffix": "index.html"}, "ErrorDocument": {"Key": "e.html"},
        "RoutingRules": [{"Condition": {"KeyPrefixEquals": "a/", "HttpErrorCodeReturnedEquals": 404},
                          "Redirect": {"ReplaceKeyPrefixWith": "b/", "HttpRedirectCode": "302"}}]}"#;
    let own = r#"{"website": {"indexDocument": "index.html", "errorDocument": "e.html",
        "routingRules": [{"ifPrefix": "a/", "ifStatus": 404, "replacePrefix": "b/",
                          "status": 302}]}}"#;
    let website = |text| parse::<SetWebsite, aws::WebsiteConfiguration>(text).expect("valid");
    assert_eq!(website(aws), website(own));
}

#[test]
fn usual_mistakes_in_json_are_named_with_their_field() {
    for (fields, cause) in [
        (r#""expireDays": "7""#, r#"not string "7": remove the quotes"#),
        (r#""expireDays": -1"#, "expected a whole number"),
        (r#""expireDays": {}"#, "not an object"),
        ("\"expireDays\": 7,\r\n", "does not allow a trailing comma"),
        ("\"expireDays\": 7 // a week\n", "does not allow comments"),
        (r#""expireDays": 7, /* "id": 1 */"#, "does not allow comments"),
        (r#""expireDays": 7, “id”: "a""#, "straight double quotes"),
    ] {
        let text = format!("{{\"rules\": [\n{{\"prefix\": \"é\\\":\", {fields}}}]}}");
        let message = json_error::describe(&text, &lifecycle(&text).expect_err(fields));
        for part in [cause, "field expireDays", " at line "] {
            assert!(message.contains(part), "{message}");
        }
    }
}
