//! Nothing unsigned chooses or changes an operation. Every operation is signed in every way, and then
//! changed as the holder of its signature could change it. The bucket does not exist, so the requests
//! have no effects, and each response names the operation that its request reached.
//!
//! Operations without a subresource get every change, and the others a seeded sample. `EXHAUSTIVE=1`
//! tries all of them, which takes about half a minute.

use std::collections::BTreeSet;

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use hyper::header::HeaderValue;
use s3s_sigv4::AmzDate;

use super::client::{self, Answer, Client, Draft, base64};
use super::fast_path::Dice;
use super::signatures::{http_date, in_headers, in_query, version_2};
use super::{stand, with_bucket};

const OPERATIONS: &str = include_str!("../../../tests/tests/matrix/operations.txt");

/// What botocore signs with version 2, besides `response-*`.
const SUBRESOURCES: &str = "accelerate acl analytics cors delete inventory lifecycle location \
    logging metrics notification object-lock partNumber policy replication requestPayment restore \
    select select-type tagging torrent uploadId uploads versionId versioning versions website";

/// Parameters that change an operation, besides those that select one.
const MODIFIERS: [&str; 3] = ["versionId=null", "response-content-type=a", "response-expires=0"];

const HEADERS: [(&str, &str); 7] = [
    ("x-amz-acl", "public-read"),
    ("x-amz-bypass-governance-retention", "true"),
    ("x-amz-copy-source", "photos/secret"),
    ("x-amz-meta-a", "b"),
    ("x-amz-object-lock-legal-hold", "ON"),
    ("x-amz-tagging", "a=b"),
    ("x-minio-force-delete", "true"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    V2Header,
    V2Query,
    V4Header,
    V4Query,
}

/// A line of [`OPERATIONS`].
struct Operation {
    name: &'static str,
    method: &'static str,
    path: String,
    query: Vec<(&'static str, &'static str)>,
    headers: Vec<(&'static str, &'static str)>,
}

impl Operation {
    fn all() -> Vec<Self> {
        let is_plain = |line: &&str| !line.starts_with('#') && !line.contains('+');
        let all = OPERATIONS.lines().filter(is_plain).map(Self::parse);
        all.filter(|operation| operation.name != "PostObject").collect()
    }

    fn parse(line: &'static str) -> Self {
        let words: Vec<_> = line.split(' ').collect();
        let (path, query) = words[2].split_once('?').unwrap_or((words[2], ""));
        let query = query.split('&').filter_map(|pair| pair.split_once('='));
        let headers = words.iter().filter(|word| word.starts_with("x-amz-"));
        Self {
            name: words[0],
            method: words[1],
            path: path.replace("{bucket}", "missing"),
            query: query.map(|(name, value)| (name, value.trim_matches(['{', '}']))).collect(),
            headers: headers.filter_map(|header| header.split_once(':')).collect(),
        }
    }

    fn sign(&self, client: &Client, way: Way) -> Request<()> {
        let mut draft = client.request(self.method.parse().expect("a method"), &self.path);
        for (name, value) in &self.query {
            draft = draft.query(name, value);
        }
        for (name, value) in &self.headers {
            draft = match way {
                Way::V4Query => draft.query(name, value),
                _ => draft.header(name, value),
            };
        }
        let draft = match way {
            Way::V2Header => in_headers(draft, self.method, &self.resource(), &http_date(0)),
            Way::V2Query => in_query(draft, self.method, &self.resource(), 600),
            Way::V4Header => draft,
            Way::V4Query => draft.presigned(600),
        };
        draft.finish().0
    }

    /// The end of the string that version 2 signs.
    fn resource(&self) -> String {
        let headers: Vec<_> =
            self.headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        let mut query = self.query.clone();
        query.retain(|(name, _)| SUBRESOURCES.split(' ').any(|signed| signed == *name));
        query.sort_unstable();
        let query: Vec<_> = query
            .iter()
            .map(|(name, value)| format!("{name}={value}").trim_end_matches('=').to_owned())
            .collect();
        let mark = if query.is_empty() { "" } else { "?" };
        format!("{}{}{mark}{}", headers.concat(), self.path, query.join("&"))
    }
}

/// A signed request that reaches its operation.
struct Original<'a> {
    client: &'a Client,
    request: Request<()>,
    operation: &'static str,
    way: Way,
    /// One in this many changes is tried.
    sample: usize,
}

impl Original<'_> {
    fn skips(&self, dice: &mut Dice) -> bool {
        dice.below(self.sample) != 0
    }

    fn parameters(&self) -> Vec<String> {
        let query = self.request.uri().query().unwrap_or_default();
        query.split('&').filter(|pair| !pair.is_empty()).map(str::to_owned).collect()
    }

    fn with_query(&self, parameters: &[String]) -> Request<()> {
        let mut request = self.request.clone();
        let target = format!("{}?{}", request.uri().path(), parameters.join("&"));
        *request.uri_mut() = target.parse().expect("valid");
        request
    }

    /// With a parameter added once or twice, in any place and spelling.
    fn with_added(&self, parameter: &str, dice: &mut Dice) -> Request<()> {
        let mut parameters = self.parameters();
        for _ in 0..=dice.below(2) {
            let added = if dice.below(4) == 0 { respell(parameter) } else { parameter.to_owned() };
            parameters.insert(dice.below(parameters.len() + 1), added);
        }
        self.with_query(&parameters)
    }

    async fn assert_rejected(&self, request: Request<()>) {
        let answer = send(self.client, request.clone()).await;
        let is_rejected = answer.operation.is_none() && answer.status >= 400;
        assert!(is_rejected, "{} {:?}: {request:?}: {answer:?}", self.operation, self.way);
    }

    async fn assert_same_or_rejected(&self, request: Request<()>) {
        // Version 2 cannot tell these apart. They list the same keys, or are not implemented.
        let kind = |name: &'static str| match name {
            "ListObjectsV2" => "ListObjects",
            "ListDirectoryBuckets" => "ListBuckets",
            name => name,
        };
        let reached = send(self.client, request.clone()).await.operation;
        let is_same = reached.is_none_or(|reached| kind(reached) == kind(self.operation));
        assert!(is_same, "{} {:?} became {reached:?}: {request:?}", self.operation, self.way);
    }

    async fn change_parameters(&self, parameters: &BTreeSet<String>, dice: &mut Dice) {
        let is_v2 = matches!(self.way, Way::V2Header | Way::V2Query);
        let is_neutral = |parameter: &str| {
            is_v2 && ["id=", "list-type=", "x-id="].iter().any(|name| parameter.starts_with(name))
        };
        for parameter in parameters {
            if self.skips(dice) {
                continue;
            }
            let changed = self.with_added(parameter, dice);
            if is_neutral(parameter) {
                self.assert_same_or_rejected(changed).await;
            } else {
                self.assert_rejected(changed).await;
            }
        }
        let signed = self.parameters();
        for at in 0..signed.len() {
            let selects_operation = signed[at].starts_with(char::is_lowercase);
            if !selects_operation && self.skips(dice) {
                continue;
            }
            let mut changed = signed.clone();
            changed[at] = respell(&signed[at]);
            let reached = send(self.client, self.with_query(&changed)).await.operation;
            assert_eq!(reached, Some(self.operation), "{:?}: {changed:?}", self.way);
            changed.remove(at);
            // Without its signature a request is anonymous.
            if !signed[at].contains("Signature=") {
                self.assert_same_or_rejected(self.with_query(&changed)).await;
            }
        }
    }

    async fn add_headers(&self, dice: &mut Dice) {
        for (name, value) in HEADERS {
            if self.skips(dice) {
                continue;
            }
            let mut changed = self.request.clone();
            changed.headers_mut().append(name, HeaderValue::from_static(value));
            self.assert_rejected(changed).await;
        }
        // In the query of a presigned URL they would count as headers.
        let (name, value) = dice.pick(&HEADERS[..6]);
        self.assert_rejected(self.with_added(&format!("{name}={value}&X-Amz-Signature=0"), dice))
            .await;
    }
}

/// With its first letter percent-encoded.
fn respell(parameter: &str) -> String {
    format!("%{:02X}{}", parameter.as_bytes()[0], &parameter[1..])
}

async fn send(client: &Client, request: Request<()>) -> Answer {
    client::send(client.gateway(), request, Full::new(Bytes::new())).await
}

#[tokio::test]
async fn nothing_unsigned_chooses_or_changes_an_operation() {
    let stand = stand(|_| {}).await;
    let (client, operations, dice) = (&stand.main, Operation::all(), &mut Dice(1));
    let selectors = operations.iter().flat_map(|operation| &operation.query);
    let mut parameters: BTreeSet<_> =
        selectors.map(|(name, value)| format!("{name}={value}")).collect();
    parameters.extend(MODIFIERS.map(str::to_owned));
    let is_exhaustive = std::env::var_os("EXHAUSTIVE").is_some();
    let mut reached = 0;
    for operation in &operations {
        for way in [Way::V2Header, Way::V2Query, Way::V4Header, Way::V4Query] {
            let (name, request) = (operation.name, operation.sign(client, way));
            let answer = send(client, request.clone()).await;
            if answer.operation != Some(name) {
                let is_uncovered = answer.text().contains("version 2 do not cover the parameter");
                assert!(is_uncovered, "{name} {way:?}: {answer:?}");
                continue;
            }
            reached += 1;
            let sample = if is_exhaustive || operation.query.is_empty() { 1 } else { 24 };
            let original = Original { client, request, operation: name, way, sample };
            original.change_parameters(&parameters, dice).await;
            original.add_headers(dice).await;
            // `x-id` can name only operations with the same method and kind of path.
            let is_rival = |other: &&Operation| {
                other.method == operation.method
                    && other.path.ends_with("/key") == operation.path.ends_with("/key")
            };
            for rival in operations.iter().filter(is_rival) {
                if original.skips(dice) {
                    continue;
                }
                let id = format!("x-id={}", rival.name);
                original.assert_same_or_rejected(original.with_added(&id, dice)).await;
            }
        }
    }
    assert!(reached > 3 * operations.len() && operations.len() > 100, "{reached}");
}

#[tokio::test]
async fn version_2_rejects_what_its_string_to_sign_cannot_tell_apart() {
    let stand = with_bucket().await;
    let main = &stand.main;
    main.put("/photos/a").body("x").send().await;
    let get = |name: &str, resource: &str| {
        let get = main.get("/photos/a").query("response-content-disposition", name);
        in_query(get, "GET", &format!("/photos/a?response-content-disposition={resource}"), 60)
    };
    assert_eq!(get("a&b.pdf", "a&b.pdf").send().await.text(), "x");
    let mut typed_twice = in_query(main.put("/photos/a"), "PUT", "/photos/a", 60);
    for _ in 0..2 {
        typed_twice = typed_twice.query("content-type", "text/html");
    }
    let list = |name, resource| in_query(main.get("/photos").query(name, ""), "GET", resource, 60);
    // What remains of a URL for GetObjectAttributes without `attributes`.
    let attributes = main.get("/photos/a").query("x-amz-object-attributes", "ETag");
    for draft in [
        in_query(attributes, "GET", "x-amz-object-attributes:ETag\n/photos/a", 60),
        get("a&versionId=1", "a&versionId=1"),
        typed_twice,
        list("prefix", "/photos"),
        list("events", "/photos"),
        list("uploads", "/photos?uploads"),
        list("versions", "/photos?versions"),
        in_query(main.get("/photos/"), "GET", "/photos/", 60),
        in_query(main.get("/"), "GET", "/", 60),
        in_query(main.delete("/photos"), "DELETE", "/photos", 60),
    ] {
        let answer = draft.send().await;
        assert_eq!(answer.error(), (403, "AccessDenied"));
        assert!(answer.text().contains("version 2 do not cover"), "{}", answer.text());
    }
    // A signed checksum counts wherever it is sent.
    let put = main.put("/photos/a").query("x-amz-checksum-crc32", "AAAAAA==").body("y");
    let put = in_query(put, "PUT", "x-amz-checksum-crc32:AAAAAA==\n/photos/a", 60);
    assert_eq!(put.send().await.error(), (400, "BadDigest"));
}

#[tokio::test]
async fn version_2_may_sign_a_bucket_with_a_slash_but_not_a_key() {
    let stand = stand(|config| config.base_domains = vec!["s3.test".parse().expect("valid")]).await;
    let (main, date) = (&stand.main, http_date(0));
    assert_eq!(in_headers(main.put("/photos"), "PUT", "/photos/", &date).send().await.status, 200);
    assert_eq!(in_query(main.head("/photos"), "HEAD", "/photos/", 60).send().await.status, 200);
    let acl = in_query(main.get("/photos").query("acl", ""), "GET", "/photos/?acl", 60);
    assert_eq!(acl.send().await.status, 200);
    let list = in_query(main.get("/").header("host", "photos.s3.test"), "GET", "/photos/", 60);
    assert_eq!(list.send().await.error(), (403, "AccessDenied"));
    for (draft, resource) in [
        (main.get("/photos").query("acl", ""), "/videos/?acl"),
        (main.get("/photos/key"), "/photos/key/"),
        (main.get("/").raw_path("/photos%2Fkey"), "/photos%2Fkey/"),
        (main.get("/key").header("host", "photos.s3.test"), "/photos/key/"),
    ] {
        let answer = in_query(draft, "GET", resource, 60).send().await;
        assert_eq!(answer.error(), (403, "SignatureDoesNotMatch"), "{resource}");
    }
}

#[tokio::test]
async fn version_4_must_sign_the_host_and_each_header_once() {
    let stand = with_bucket().await;
    stand.main.put("/photos/a").body("x").send().await;
    let get = stand.main.get("/photos/a").without_header("host").header("user-agent", "test");
    for draft in [get.clone(), get.presigned(60)] {
        let draft = draft.changed(|headers| {
            headers.insert("host", HeaderValue::from_static("127.0.0.1:9000"));
        });
        let answer = draft.send().await;
        assert_eq!(answer.error(), (403, "AccessDenied"));
        assert_eq!(answer.element("HeadersNotSigned"), Some("host"));
    }
    let twice = stand.main.get("/photos/a").presigned(60);
    let twice = twice.changed_query("X-Amz-SignedHeaders", "host", "host%3Bhost").send().await;
    assert_eq!(twice.error(), (400, "AuthorizationQueryParametersError"));
}

/// The fields of a form for `photos/a` whose policy has these further conditions.
pub(super) fn form_fields(is_v4: bool, conditions: &str) -> Vec<(&'static str, String)> {
    let time = "20260101T000000Z";
    let mut fields = vec![("key", "a".to_owned())];
    if is_v4 {
        fields.push(("x-amz-algorithm", "AWS4-HMAC-SHA256".to_owned()));
        fields.push(("x-amz-credential", "main-key/20260101/any/s3/aws4_request".to_owned()));
        fields.push(("x-amz-date", time.to_owned()));
    }
    let exact: Vec<_> =
        fields.iter().map(|(name, value)| format!(r#"{{"{name}": "{value}"}},"#)).collect();
    let conditions = format!(r#"[{{"bucket": "photos"}}, {}{conditions}]"#, exact.concat());
    let policy = format!(r#"{{"expiration": "2100-01-01T00:00:00Z", "conditions": {conditions}}}"#);
    let policy = base64(policy.as_bytes());
    if is_v4 {
        let time = AmzDate::parse(time).expect("valid");
        let signature =
            s3s_sigv4::calculate_signature(&policy, "secret-of-main", &time, "any", "s3");
        fields.push(("x-amz-signature", signature));
    } else {
        fields.push(("AWSAccessKeyId", "main-key".to_owned()));
        fields.push(("signature", version_2(&[&policy])));
    }
    fields.push(("policy", policy));
    fields
}

/// Posts these fields and a file of one byte to `photos`.
pub(super) fn form(client: &Client, fields: &[(&str, String)]) -> Draft {
    let part = |name: &str, value: &str| {
        format!("--b\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    };
    let parts: Vec<_> = fields.iter().map(|(name, value)| part(name, value)).collect();
    let body = parts.concat() + &part("file", "x") + "--b--\r\n";
    let post = client.post("/photos").anonymous();
    post.header("content-type", "multipart/form-data; boundary=b").body(body)
}

#[tokio::test]
async fn nothing_outside_its_policy_changes_a_form() {
    let stand = with_bucket().await;
    let main = &stand.main;
    let stored = async || {
        let mut headers = main.head("/photos/a").send().await.headers;
        headers.remove("last-modified");
        headers.remove("x-amz-request-id");
        headers
    };
    let others = [("acl", "private"), ("cache-control", "a"), ("x-id", "DeleteObjects")];
    for is_v4 in [false, true] {
        let fields = form_fields(is_v4, "");
        assert_eq!(form(main, &fields).send().await.status, 204);
        let expected = stored().await;
        for (name, value) in HEADERS.into_iter().chain(others) {
            let mut more = fields.clone();
            more.push((name, value.to_owned()));
            let answer = form(main, &more).send().await;
            assert!(answer.text().contains(&format!("Extra input fields: {name}")), "{answer:?}");
            let signed = form(main, &fields);
            for draft in [signed.clone().header(name, value), signed.query(name, value)] {
                assert_eq!(draft.send().await.operation, Some("PostObject"), "{name}");
                assert_eq!(stored().await, expected, "{name}");
            }
        }
    }
}
