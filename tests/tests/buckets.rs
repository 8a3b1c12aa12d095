//! Buckets and objects over the management port, as the console uses them: the endpoints, and the
//! S3 API below `/s3/` for whoever is signed in.

use std::path::Path;

use coffer_tests::{Keys, Launch, Request, Response, Server, Visitor, assert_problem, pattern};
use serde_json::{Value, json};

/// The least size of a part for every other client.
const PART_MIN: usize = 5 << 20;

fn started(folder: &Path) -> (Server, Visitor) {
    let server = Launch::on(&folder.join("drive")).start();
    server.create_bucket("photos");
    let Keys { access, secret } = &server.keys;
    let visitor = Visitor::signed_in(&server, access, secret);
    (server, visitor)
}

fn text_of(seed: u64, len: usize) -> String {
    pattern(seed, len).iter().map(|byte| char::from(b'a' + byte % 26)).collect()
}

#[test]
fn bytes_come_and_go_as_with_any_client() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    let put = |visitor: &Visitor, path: &str, body: &str| visitor.ask("PUT", path, body);

    let page = visitor.clone().with("content-type", "text/html");
    assert_eq!(put(&page, "/s3/photos/a%2F..%2Fb", "<script>").status, 200);
    let again = visitor.clone().with("if-none-match", "*");
    assert_eq!(put(&again, "/s3/photos/a%2F..%2Fb", "other").status, 412);
    let wrong = visitor.clone().with("x-amz-checksum-crc64nvme", "AAAAAAAAAAA=");
    assert_eq!(put(&wrong, "/s3/photos/c", "other").element("Code").as_deref(), Some("BadDigest"));

    // A browser loads pictures and saves files without the console's header.
    let browser = visitor.clone().without("x-coffer-console").with("range", "bytes=1-6");
    let read = browser.ask("GET", "/s3/photos/a%2F..%2Fb?response-content-type=text/html", "");
    assert_eq!((read.status, read.text().as_str()), (206, "script"));
    assert_eq!(read.header("content-disposition"), Some("attachment"));
    assert_eq!(read.header("x-content-type-options"), Some("nosniff"));
    assert!(read.header("content-security-policy").is_some_and(|it| it.contains("sandbox")));
    let direct = server.call(&Request::new("GET", "/photos/a%2F..%2Fb"), b"");
    assert_eq!(direct.text(), "<script>");

    let log = server.log();
    assert!(!log.contains(visitor.cookie()), "the cookie is in the log");
    server.stop();
}

#[test]
fn nobody_else_gets_at_bytes() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    assert_eq!(visitor.ask("PUT", "/s3/photos/a", "x").status, 200);

    let foreign = visitor.clone().on_a_foreign_page("http://127.0.0.1:9000");
    for method in ["PUT", "POST", "DELETE"] {
        assert_problem(&foreign.ask(method, "/s3/photos/a", ""), 403, "foreign-request");
    }
    let script = visitor.clone().with("sec-fetch-dest", "script");
    assert_problem(&script.ask("GET", "/s3/photos/a", ""), 403, "foreign-request");
    assert_problem(&Visitor::console(&server).ask("GET", "/s3/photos/a", ""), 401, "signed-out");
    let forged =
        visitor.clone().with("cookie", "coffer-1=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA");
    assert_problem(&forged.ask("GET", "/s3/photos/a", ""), 401, "signed-out");
    let named = visitor.clone().with("host", "evil.example.com");
    assert_eq!(named.ask("GET", "/s3/photos/a", "").status, 421);
    // The S3 port knows no cookies.
    let cookie = Request::new("GET", "/photos/a").header("cookie", visitor.cookie());
    let mut connection = server.connect();
    connection.send(&server.signer().unsigned_head(&cookie)).expect("sent");
    assert_eq!(connection.receive().expect("an answer").status, 403);

    assert_eq!(visitor.ask("DELETE", "/api/v1/session", "").status, 204);
    assert_problem(&visitor.ask("GET", "/s3/photos/a", ""), 401, "signed-out");
    server.stop();
}

#[test]
fn an_upload_goes_on_where_it_stopped_with_parts_of_any_size() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    let begun = visitor
        .clone()
        .with("x-amz-checksum-algorithm", "CRC64NVME")
        .with("x-amz-checksum-type", "FULL_OBJECT")
        .ask("POST", "/s3/photos/film?uploads=", "");
    let upload = begun.element("UploadId").unwrap_or_else(|| panic!("{}", begun.text()));
    let part = |number: u64| text_of(number, 100_000 + usize::try_from(number).expect("small"));
    let send = |number: u64| {
        let path = format!("/s3/photos/film?partNumber={number}&uploadId={upload}");
        assert_eq!(visitor.ask("PUT", &path, &part(number)).status, 200);
    };
    send(1);
    send(3);
    server.kill();
    server = Launch::on(&folder.path().join("drive")).start();
    let visitor = Visitor::signed_in(&server, &server.keys.access, &server.keys.secret);

    let open = visitor.ask("GET", "/api/v1/buckets/photos/uploads?key=film", "").json();
    assert_eq!(open["uploads"][0]["id"], upload.as_str());
    let longer = visitor.ask("GET", "/api/v1/buckets/photos/uploads?key=fil", "").json();
    assert_eq!(longer["uploads"], json!([]));
    let parts = format!("/api/v1/buckets/photos/parts?key=film&upload={upload}");
    let listed = |answer: Response| {
        let answer = answer.json();
        let parts = answer["parts"].as_array().expect("a list").clone();
        parts.iter().map(|part| part["number"].as_u64().expect("one")).collect::<Vec<_>>()
    };
    assert_eq!(listed(visitor.ask("GET", &parts, "")), [1, 3]);
    assert_eq!(listed(visitor.ask("GET", &format!("{parts}&after=1"), "")), [3]);
    let path = format!("/s3/photos/film?partNumber=2&uploadId={upload}");
    assert_eq!(visitor.ask("PUT", &path, &part(2)).status, 200);

    let have = visitor.ask("GET", &parts, "").json();
    let tags = have["parts"].as_array().expect("a list").iter().map(|part| {
        assert!(part["crc64nvme"].as_str().is_some_and(|crc| crc.len() == 16), "{part}");
        let (number, tag) = (&part["number"], part["etag"].as_str().expect("one"));
        format!("<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag></Part>")
    });
    let list =
        format!("<CompleteMultipartUpload>{}</CompleteMultipartUpload>", tags.collect::<String>());
    let complete = format!("/photos/film?uploadId={upload}");
    let (path, query) = complete.split_once('?').expect("both");
    let elsewhere = Request::new("POST", path).query(query).signed_body(list.as_bytes());
    let refused = server.call(&elsewhere, list.as_bytes());
    assert_eq!(refused.element("Code").as_deref(), Some("EntityTooSmall"), "{PART_MIN} at least");
    let done = visitor.ask("POST", &format!("/s3{complete}"), &list);
    assert_eq!(done.status, 200, "{}", done.text());
    let read = server.call(&Request::new("GET", "/photos/film"), b"");
    assert!(read.text() == [part(1), part(2), part(3)].concat(), "other bytes");
    server.stop();
}

/// The entries of a listing: folders, and keys with a `-` in front if they are deleted.
fn entries(page: &Value) -> Vec<String> {
    let entries = page["entries"].as_array().expect("a list").iter();
    let name = |entry: &Value| match entry["folder"].as_str() {
        Some(folder) => folder.to_owned(),
        None => {
            let object = &entry["object"];
            let sign = if object["deleted"] == true { "-" } else { "" };
            format!("{sign}{}", object["key"].as_str().expect("a key"))
        }
    };
    entries.map(name).collect()
}

#[test]
fn what_is_deleted_can_be_found_and_restored() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    let get = |path: &str| {
        let answer = visitor.ask("GET", &format!("/api/v1/buckets{path}"), "");
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer.json()
    };
    let on = visitor.ask("PUT", "/api/v1/buckets/photos/versioning", r#"{"enabled":true}"#);
    assert_eq!(on.status, 204);
    for (key, body) in [("a", "first"), ("a", "second"), ("a%2Fb", "x"), ("ab", "x"), ("c", "x")] {
        assert_eq!(visitor.ask("PUT", &format!("/s3/photos/{key}"), body).status, 200);
    }
    let delete = json!({ "objects": [{ "key": "a" }, { "key": "c", "version": "x" }] });
    let answer = visitor.ask("POST", "/api/v1/buckets/photos/delete", &delete.to_string()).json();
    assert_eq!(answer["failed"].as_array().map(Vec::len), Some(1), "{answer}");
    assert_eq!(answer["failed"][0]["key"], "c");

    assert_eq!(entries(&get("/photos/objects")), ["a/", "ab", "c"]);
    assert_eq!(entries(&get("/photos/objects?prefix=a/")), ["a/b"]);
    assert_eq!(entries(&get("/photos/objects?after=a/")), ["ab", "c"]);
    assert_eq!(entries(&get("/photos/objects?deleted=true")), ["-a", "a/", "ab", "c"]);
    assert_eq!(entries(&get("/photos/objects?deleted=true&after=a")), ["a/", "ab", "c"]);

    let versions = get("/photos/versions?key=a");
    let versions = versions["versions"].as_array().expect("a list");
    assert_eq!(versions.len(), 3, "{versions:?}");
    assert_eq!(
        (&versions[0]["deleteMarker"], &versions[0]["latest"]),
        (&json!(true), &json!(true))
    );
    let restore = json!({ "key": "a", "version": versions[2]["id"] }).to_string();
    let restored = visitor.ask("POST", "/api/v1/buckets/photos/restore", &restore).json();
    assert_eq!((&restored["latest"], &restored["size"]), (&json!(true), &json!(5)));
    assert_eq!(visitor.ask("GET", "/s3/photos/a", "").text(), "first");

    let bucket = get("/photos");
    assert_eq!(bucket["versioning"], "enabled");
    let expected = json!({ "objects": 4, "versions": 6, "deleteMarkers": 1, "bytes": 19 });
    assert_eq!(bucket["content"], expected);
    assert_eq!(get("")["buckets"][0], bucket);
    assert_eq!(get("?prefix=pi")["buckets"], json!([]));
    assert_problem(&visitor.ask("DELETE", "/api/v1/buckets/photos", ""), 409, "conflict");
    server.stop();
}

#[test]
fn a_policy_is_there_after_a_crash_and_goes_with_its_bucket() {
    let folder = tempfile::tempdir().expect("a folder");
    let open =
        Launch::on(&folder.path().join("drive")).configured("[s3]\nblock_public_access = false\n");
    let mut server = open.start();
    let everybody = |server: &Server| {
        let mut connection = server.connect();
        let get = Request::new("GET", "/photos/a");
        connection.send(&server.signer().unsigned_head(&get)).expect("sent");
        connection.receive().expect("an answer").status
    };
    let put = |server: &Server, path: &str, query: &str, body: &str| {
        let put = Request::new("PUT", path).query(query).signed_body(body.as_bytes());
        server.call(&put, body.as_bytes()).status
    };
    server.create_bucket("photos");
    assert_eq!(put(&server, "/photos/a", "", "x"), 200);
    let policy = json!({ "Version": "2012-10-17", "Statement": {
        "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
        "Resource": "arn:aws:s3:::photos/*",
    } });
    assert_eq!(everybody(&server), 403);
    assert_eq!(put(&server, "/photos", "policy=", &policy.to_string()), 204);
    assert_eq!(everybody(&server), 200);
    server.kill();
    server = open.start();
    assert_eq!(everybody(&server), 200);

    for path in ["/photos/a", "/photos"] {
        assert_eq!(server.call(&Request::new("DELETE", path), b"").status, 204);
    }
    server.create_bucket("photos");
    assert_eq!(put(&server, "/photos/a", "", "x"), 200);
    assert_eq!(everybody(&server), 403);
    server.stop();
}

#[test]
fn the_bucket_list_is_searched_filtered_and_paged() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    for name in ["app-logs", "logs", "web-logs"] {
        server.create_bucket(name);
    }
    let enabled = visitor.ask("PUT", "/api/v1/buckets/logs/versioning", r#"{"enabled":true}"#);
    assert_eq!(enabled.status, 204);
    let list = |query: &str| {
        let page = visitor.ask("GET", &format!("/api/v1/buckets?{query}"), "").json();
        let buckets = page["buckets"].as_array().expect("a list").iter();
        json!([buckets.map(|bucket| &bucket["name"]).collect::<Vec<_>>(), page["next"]])
    };
    assert_eq!(list("search=LOG&limit=2"), json!([["app-logs", "logs"], "logs"]));
    assert_eq!(list("search=LOG&limit=2&after=logs"), json!([["web-logs"], null]));
    assert_eq!(list("versioning=enabled&limit=1"), json!([["logs"], null]));
    assert_eq!(list("prefix=web&reach=private"), json!([["web-logs"], null]));
    assert_eq!(list("reach=public"), json!([[], null]));
    for limit in [0, 201] {
        let response = visitor.ask("GET", &format!("/api/v1/buckets?limit={limit}"), "");
        assert_problem(&response, 400, "invalid-limit");
    }
    server.stop();
}

#[test]
fn a_bucket_lists_the_users_who_have_access() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    for name in ["outsider", "reader", "uploader"] {
        let user = json!({ "name": name, "password": "correct horse battery" });
        assert_eq!(visitor.ask("POST", "/api/v1/users", &user.to_string()).status, 201);
    }
    let me = visitor.ask("GET", "/api/v1/me", "").json();
    let account = me["accountNumber"].as_str().expect("an account ID");
    let allow = |user: &str, action: &str, keys: &str| {
        json!({
            "Effect": "Allow", "Action": action, "Resource": format!("arn:aws:s3:::photos/{keys}"),
            "Principal": { "AWS": format!("arn:aws:iam::{account}:user/{user}") },
        })
    };
    let statements =
        [allow("reader", "s3:GetObject", "*"), allow("uploader", "s3:PutObject", "inbox/*")];
    let policy = json!({ "Version": "2012-10-17", "Statement": statements });
    let saved = visitor.ask("PUT", "/s3/photos?policy", &policy.to_string());
    assert_eq!(saved.status, 204, "{}", saved.text());

    let users = json!([
        { "name": "reader", "actions": ["s3:GetObject"] },
        { "name": "uploader", "actions": [] },
    ]);
    let listed = visitor.ask("GET", "/api/v1/buckets/photos/users", "").json();
    assert_eq!(listed, json!({ "users": users, "more": 0 }));
    server.stop();
}

#[test]
fn only_a_pdf_can_be_framed_and_it_stays_sandboxed() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut server, visitor) = started(folder.path());
    assert_eq!(visitor.ask("PUT", "/s3/photos/a", "<script>").status, 200);
    let frame = visitor.without("x-coffer-console").with("sec-fetch-dest", "iframe");
    for (content_type, disposition, ancestors) in [
        ("application/pdf", "inline", "'self'"),
        ("application/pdf,text/html", "attachment", "'none'"),
        ("text/html", "attachment", "'none'"),
        ("image/svg%2Bxml", "attachment", "'none'"),
    ] {
        let path = format!("/s3/photos/a?response-content-type={content_type}");
        let response = frame.ask("GET", &path, "");
        assert_eq!(response.header("content-disposition"), Some(disposition), "{content_type}");
        let policy = format!("default-src 'none'; frame-ancestors {ancestors}; sandbox");
        assert_eq!(response.header("content-security-policy"), Some(&*policy), "{content_type}");
    }
    server.stop();
}
