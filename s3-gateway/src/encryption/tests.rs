//! Valid and invalid combinations of encryption headers.

use super::*;

/// 32 times the letter `k`, and its MD5.
const KEY: &str = "a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s=";
const KEY_MD5: &str = "mT2HRsMGJ5IX5C+0rreZ8Q==";
const CUSTOMER: [(&str, &str); 3] =
    [("-customer-algorithm", AES256), ("-customer-key", KEY), ("-customer-key-md5", KEY_MD5)];

/// Each name is given without the common prefix. A later header replaces an earlier one.
fn parse(sent: &[(&str, &str)]) -> Result<Requested, Failure> {
    let mut headers = HeaderMap::new();
    for (suffix, value) in sent {
        let name = HeaderName::try_from(format!("{METHOD_NAME}{suffix}")).expect("valid");
        headers.insert(name, value.parse().expect("valid"));
    }
    Requested::from_headers(&headers)
}

#[test]
fn each_method_becomes_its_request() {
    let request = |sent: &[(&str, &str)]| parse(sent).expect("valid").request();
    assert_eq!(request(&[("", AES256)]), Some(EncryptionRequest::Managed));
    assert_eq!(request(&[("", KMS)]), Some(EncryptionRequest::Named(None)));
    let named = [("", KMS), ("-aws-kms-key-id", "alias/a"), ("-context", "eyJhIjoiYiJ9")];
    assert_eq!(request(&named), Some(EncryptionRequest::Named(Some("a".to_owned()))));
    let Some(EncryptionRequest::Customer(key)) = request(&CUSTOMER) else { panic!("no key") };
    assert_eq!(key.expose(), &[b'k'; 32]);
}

#[test]
fn invalid_headers_are_rejected_without_repeating_the_key() {
    let with = |extra| [&CUSTOMER[..], &[extra]].concat();
    let cases = [
        (vec![("", "aes256")], "not supported"),
        (vec![("", KMS_DUAL_LAYER)], "not implemented"),
        (vec![("-aws-kms-key-id", "a")], "requires HTTP header"),
        (vec![("", AES256), ("-context", "e30=")], "requires HTTP header"),
        (vec![("", KMS), ("-context", "eyJhIjoxfQ==")], "string-string map"),
        (vec![("", KMS), ("-bucket-key-enabled", "yes")], "true or false"),
        (CUSTOMER[1..].to_vec(), "valid encryption algorithm"),
        (CUSTOMER[..1].to_vec(), "appropriate secret key"),
        (CUSTOMER[..2].to_vec(), "client calculated MD5"),
        (with(("", AES256)), "incompatible"),
        (with(("-customer-algorithm", KEY)), "Supported value: AES256"),
        (with(("-customer-key", &KEY[4..])), "secret key was invalid"),
        (with(("-customer-key-md5", KEY)), "did not match"),
    ];
    for (sent, expected) in cases {
        let failure = parse(&sent).expect_err("rejected");
        assert!(failure.message.contains(expected), "{sent:?}: {}", failure.message);
        assert!(!format!("{failure:?}").contains(&KEY[4..]), "{sent:?}");
    }
    assert!(!format!("{:?}", parse(&CUSTOMER)).contains(KEY));
}

#[test]
fn keys_are_named_by_id_alias_or_arn() {
    for (id, name) in [
        ("logs", Some("logs")),
        ("alias/logs", Some("logs")),
        ("arn:aws:kms:eu-west-1:111122223333:key/logs", Some("logs")),
        ("arn:aws-cn:kms:cn-north-1:111122223333:alias/logs", Some("logs")),
        ("arn:aws:kms:logs", Some("logs")),
        ("arn:aws:s3:::logs", Some("arn:aws:s3:::logs")),
        ("alias/", Some("")),
        ("alias/aws/s3", None),
        ("arn:aws:kms:eu-west-1:111122223333:alias/aws/s3", None),
        ("", None),
    ] {
        assert_eq!(key_id::name_of(id).as_deref(), name, "{id}");
    }
}
