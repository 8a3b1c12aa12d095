//! Parsing forms and their policies, however the body is split.

use coffer_types::Timestamp;
use futures::TryStreamExt;
use proptest::prelude::*;

use super::fields::FIELDS_MAX;
use super::*;

const END: &str = "--b--\r\n";

fn field(name: &str, value: &str) -> String {
    format!("--b\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
}

fn file(name: &str, content: &str) -> String {
    field(&format!("file\"; filename=\"{name}"), content)
}

/// The key and the file of a form that arrives in pieces of this size.
fn read(body: &str, piece: usize, sizes: RangeInclusive<u64>) -> Result<[String; 2], Code> {
    let pieces: Vec<_> = body.as_bytes().chunks(piece).map(Bytes::copy_from_slice).collect();
    let content_type = HeaderValue::from_static("multipart/form-data; boundary=\"b\"");
    let mut form = Form::new(&content_type, stream::iter(pieces).map(Ok)).expect("a boundary");
    let read = async {
        let fields = form.fields().await.map_err(|failure| failure.code)?;
        let content = form.file(sizes).try_collect::<Vec<_>>().await;
        let content = content.map_err(|failure| Failure::from(&failure).code)?.concat();
        let key = fields.get("key").unwrap_or_default().to_owned();
        Ok([key, String::from_utf8(content).expect("text")])
    };
    read.now_or_never().expect("the whole body is in memory")
}

fn fields(pairs: &[(&str, &str)]) -> Fields {
    let mut fields = Fields::default();
    for (name, value) in pairs {
        fields.add((*name).to_owned(), value.as_bytes().to_vec()).expect("valid");
    }
    fields
}

fn check(conditions: &str, pairs: &[(&str, &str)]) -> Result<(), Code> {
    let json = format!(r#"{{"expiration": "1970-01-01T00:00:01Z", "conditions": [{conditions}]}}"#);
    Policy::from_json(json.as_bytes())
        .and_then(|policy| policy.check(&fields(pairs), Timestamp::from_millis(1000)))
        .map_err(|failure| failure.code)
}

proptest! {
    #[test]
    fn a_form_reads_the_same_in_pieces_of_any_size(
        content in "[-a\r\n]{0,200}",
        piece in 1..400_usize,
        end in prop::sample::select(vec![END, "--b--", "--b--\r\nepilogue"]),
    ) {
        let parts = [field("Key", "a/${filename}"), file("C:\\x\\y", &content), field("ok", "1")];
        let body = parts.concat() + end;
        prop_assert_eq!(read(&body, piece, 0..=200), Ok(["a/y".to_owned(), content]));
    }
}

#[test]
fn malformed_and_oversized_forms_fail() {
    let (key, one, large) = (field("key", "k"), file("f", "abc"), "x".repeat(2 * FIELDS_MAX));
    let many = field("key", &"${filename}".repeat(100));
    let cases: [(&[&str], Code); 9] = [
        (&[&key, END], Code::IncorrectNumberOfFiles),
        (&[&key, &one, &one, END], Code::IncorrectNumberOfFiles),
        (&[&key, &key, &one, END], Code::InvalidArgument),
        (&[&key, &one], Code::MalformedPostRequest),
        (&[&key, &one, "--b"], Code::MalformedPostRequest),
        (&[&field("key", &large), &one, END], Code::MaxPostPreDataLengthExceeded),
        (&[&large, "\r\n", &key, &one, END], Code::MaxPostPreDataLengthExceeded),
        (&[&key, &one, &field("a", &large), END], Code::MaxPostPreDataLengthExceeded),
        (&[&many, &file(&large[..1000], ""), END], Code::MaxPostPreDataLengthExceeded),
    ];
    for (index, (parts, code)) in cases.into_iter().enumerate() {
        for piece in [7, 1 << 20] {
            assert_eq!(read(&parts.concat(), piece, 0..=9).err(), Some(code), "{index} {piece}");
        }
    }
    let sized = |sizes| read(&[&*key, &file("f", &large), END].concat(), 1 << 20, sizes).err();
    let size = large.len() as u64;
    assert_eq!(sized(size..=size), None);
    assert_eq!(sized(0..=size - 1), Some(Code::EntityTooLarge));
    assert_eq!(sized(size + 1..=u64::MAX), Some(Code::EntityTooSmall));
}

#[test]
fn every_condition_holds_and_every_field_has_one() {
    let denied = Err(Code::AccessDenied);
    let image = r#"["starts-with", "$Content-Type", "image/"]"#;
    assert_eq!(check(r#"{"Key": "a"}, ["eq", "$acl", ""],"#, &[("key", "a")]), Ok(()));
    assert_eq!(check(r#"{"key": "\$,]\\$"}"#, &[("key", "$,]\\$")]), Ok(()));
    assert_eq!(check("", &[("policy", "p"), ("x-ignore-a", "b")]), Ok(()));
    assert_eq!(check(image, &[("content-type", "image/png, image/gif")]), Ok(()));
    assert_eq!(check(image, &[("content-type", "image/png,text/html")]), denied);
    assert_eq!(check(image, &[]), denied);
    assert_eq!(check(r#"{"key": "a"}"#, &[("key", "A")]), denied);
    assert_eq!(check(r#"{"key": "a"}"#, &[("key", "a"), ("acl", "")]), denied);
    for bad in ["{}", "1", r#"["eq", "key", "a"]"#, r#"["content-length-range", -1, 0]"#] {
        assert_eq!(check(bad, &[]), Err(Code::InvalidPolicyDocument), "{bad}");
    }
}

#[test]
fn a_policy_expires_and_its_ranges_intersect() {
    let json = br#"{"expiration": "1970-01-01T00:00:01.000Z", "conditions":
        [["content-length-range", "2", 9], ["content-length-range", 1, 5]]}"#;
    let Ok(policy) = Policy::from_json(json) else { panic!("valid") };
    assert_eq!(policy.sizes, 2..=5);
    assert!(policy.check(&Fields::default(), Timestamp::from_millis(1001)).is_err());
}

#[test]
fn fields_become_the_headers_of_a_put() {
    let pairs = [("acl", "private"), ("expires", "0"), ("x-amz-date", "1"), ("referer", "r")];
    let headers = fields(&pairs).headers().expect("valid");
    assert_eq!(headers.keys().collect::<Vec<_>>(), ["x-amz-acl", "expires"]);
    assert!(fields(&[("acl", "private"), ("x-amz-acl", "public-read")]).headers().is_err());
    assert!(fields(&[("content-type", "a\r\nb: c")]).headers().is_err());
}
