//! Commands that replace a list say what they dropped, and have a form that adds.

use std::process::Stdio;

use super::Site;

const STATEMENT: &str = r#"{"Version": "2012-10-17", "Statement": {"Sid": "Closed", "Effect": "Deny",
    "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::docs/FOLDER/*"}}"#;

/// Each row creates a list, adds to it, and replaces it, and then names the item that this drops.
const LISTS: [[&str; 4]; 14] = [
    [
        "bucket tags set docs a=1",
        "bucket tags add docs --file tags",
        "bucket tags set docs --file tags",
        "tag a=1",
    ],
    [
        "object tags set docs/a a=1",
        "object tags add docs/a b=2",
        "object tags set docs/a b=2",
        "tag a=1",
    ],
    [
        "bucket acl set docs public-read",
        "bucket acl add docs --grant read=authenticatedUsers",
        "bucket acl set docs private",
        "grant read=allUsers",
    ],
    [
        "object acl set docs/a public-read",
        "object acl add docs/a --grant read=authenticatedUsers",
        "object acl set docs/a private",
        "grant read=allUsers",
    ],
    [
        "bucket cors add docs --origin https://a.example",
        "bucket cors add docs --origin https://c.example",
        "bucket cors set docs --file cors.json",
        "https://a.example",
    ],
    [
        "bucket lifecycle add docs --prefix a/ --expire-days 1",
        "bucket lifecycle add docs --prefix b/ --expire-days 1",
        "bucket lifecycle set docs --file rules.json",
        "prefix a/",
    ],
    [
        "bucket website set docs --file site.json",
        "bucket website set docs --add",
        "bucket website set docs",
        "routing rule /a/",
    ],
    [
        "bucket inventory set docs i --to-bucket docs --disabled --fields Size",
        "bucket inventory set docs i --to-bucket docs --disabled --fields ETag --add",
        "bucket inventory set docs i --to-bucket docs --disabled --fields ETag",
        "column Size",
    ],
    [
        "bucket policy set docs --file a.json",
        "bucket policy set docs --file b.json --add",
        "bucket policy set docs --file b.json",
        "docs/a/*",
    ],
    [
        "policy create p --read docs/a",
        "policy set p --grants-file grants --add",
        "policy set p --write docs/b",
        "grant docs/a/",
    ],
    [
        "key show KEY",
        "key set KEY --read docs/b --add",
        "key set KEY --grants-file grants",
        "grant docs/a/",
    ],
    [
        "user grant one --write docs/a",
        "user grant one --grants-file grants",
        "user grant one --read docs/a",
        "grant docs/a/ (read, write",
    ],
    [
        "role create r --trust-user one",
        "role set r --trust-user two --add",
        "role set r --trust-user two",
        "user/one",
    ],
    [
        "limit set user:one --requests 5",
        "limit set user:one --bandwidth 1MiB --add",
        "limit set user:one --bandwidth 2MiB",
        "5 requests",
    ],
];

#[test]
fn a_replaced_list_names_what_it_dropped_and_adding_keeps_it() {
    let site = Site::start();
    let root = site.root();
    root.run("bucket create docs");
    root.run("bucket ownership set docs object-writer");
    root.run("bucket public-access allow docs");
    site.put("/docs/a", b"a");
    root.run("user create one");
    root.run("user create two");
    let key = root.json("key create --user one --read docs/a");
    let key = key["accessKey"].as_str().expect("an ID");
    site.write("tags", "\u{feff}b = 2\r\n\r\nc=3\r\n");
    site.write("grants", "\u{feff}read docs/b\r\n\r\n");
    site.write("a.json", STATEMENT.replace("FOLDER", "a"));
    site.write("b.json", STATEMENT.replace("FOLDER", "b"));
    site.write(
        "cors.json",
        r#"[{"AllowedOrigins": ["https://b.example"], "AllowedMethods": ["GET"]}]"#,
    );
    site.write("rules.json", r#"{"rules": [{"prefix": "b/", "expireDays": 1}]}"#);
    site.write("site.json", r#"{"website": {"indexDocument": "i", "routingRules": [{"ifPrefix": "a/", "replacePrefix": "b/"}]}}"#);
    for commands in LISTS {
        let [create, add, replace, first] = &commands.map(|it| it.replace("KEY", key));
        for line in [create, add] {
            let stderr = root.pipe(line, b"", 0).stderr;
            assert!(!stderr.contains("ropped"), "{line}: {stderr}");
        }
        let stderr = root.pipe(replace, b"", 0).stderr;
        assert!(
            stderr.lines().any(|it| it.starts_with("Dropped") && it.contains(first)),
            "{replace}: {stderr}"
        );
    }
    assert_eq!(
        root.json("bucket tags show docs")["tags"][0],
        serde_json::json!({"key": "b", "value": "2"})
    );
}

/// Each row adds an item named ITEM to a list, and shows that list.
const ADDITIONS: [[&str; 2]; 10] = [
    ["bucket tags add docs ITEM=1", "bucket tags show docs"],
    ["object tags add docs/a ITEM=1", "object tags show docs/a"],
    ["bucket cors add docs --origin https://ITEM.example", "bucket cors show docs"],
    ["bucket lifecycle add docs --prefix ITEM/ --expire-days 1", "bucket lifecycle show docs"],
    ["bucket website set docs --file ITEM-site.json --add", "bucket website show docs"],
    ["bucket policy set docs --file ITEM.json --add", "bucket policy show docs"],
    ["policy set p --read docs/ITEM --add", "policy show p"],
    ["key set KEY --read docs/ITEM --add", "key show KEY"],
    ["user grant one --read docs/ITEM", "user show one"],
    ["role set r --trust-user ITEM --add", "role show r"],
];

#[test]
fn concurrent_additions_all_succeed_and_stay() {
    let site = Site::start();
    let root = site.root();
    root.run("bucket create docs");
    site.put("/docs/a", b"a");
    for line in
        ["user create one", "policy create p --read docs/a", "role create r --trust-user one"]
    {
        root.run(line);
    }
    let key = root.json("key create --user one --read docs/a");
    let key = key["accessKey"].as_str().expect("an ID");
    let items = ["item1", "item2", "item3", "item4"];
    let website = r#"{"website": {"indexDocument": "i", "routingRules": [{"ifPrefix": "ITEM/", "replacePrefix": "b/"}]}}"#;
    for item in items {
        root.run(&format!("user create {item}"));
        site.write(
            &format!("{item}.json"),
            STATEMENT.replace("FOLDER", item).replace("Closed", item),
        );
        site.write(&format!("{item}-site.json"), website.replace("ITEM", item));
    }
    for commands in ADDITIONS {
        let [add, show] = &commands.map(|it| it.replace("KEY", key));
        let started = items.map(|item| {
            let mut command = root.command(&add.replace("ITEM", item));
            command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("started")
        });
        for child in started {
            let output = child.wait_with_output().expect("it was started");
            assert!(output.status.success(), "{add}: {}", String::from_utf8_lossy(&output.stderr));
        }
        let shown = root.run(&format!("{show} --json"));
        assert!(items.iter().all(|item| shown.contains(item)), "{show}: {shown}");
    }
}

#[test]
fn commas_separate_the_paths_of_grants() {
    let site = Site::start();
    let root = site.root();
    root.run("bucket create docs");
    let paths = || {
        let grants = root.json("user show one")["grants"].clone();
        let path = |it: &serde_json::Value| format!("{}/{}", it["bucket"], it["prefix"]);
        grants
            .as_array()
            .expect("a list")
            .iter()
            .map(path)
            .collect::<Vec<_>>()
            .join(" ")
            .replace('"', "")
    };
    site.write("grants", "read logs/a, photos/b\nread logs/Smith, John");
    root.run("user create one --grants-file grants --write logs/c,docs");
    assert_eq!(paths(), "docs/ logs/Smith, John/ logs/a/ logs/c/ photos/b/");
    root.fails("user grant one --read logs/red,green", 2, "there is no bucket green");
    site.write("spaced", "read logs/x docs/y");
    root.fails("user grant one --grants-file spaced", 2, "docs/y looks like another path");
    root.run("user revoke one logs,docs");
    assert_eq!(paths(), "photos/b/");
}

#[test]
fn a_list_file_that_is_empty_or_invalid_changes_nothing() {
    let site = Site::start();
    let root = site.root();
    root.run("user create one");
    root.run("group create team");
    site.write("empty", "\u{feff}\r\n");
    site.write("invalid", "read docs\r\n\r\ndelete docs\r\n");
    root.fails("key create --user one --grants-file empty", 2, "empty is empty");
    root.fails("key create --user one --grants-file invalid", 2, "invalid, line 3");
    assert_eq!(root.json("user show one")["keys"], 0);
    root.pipe("group add-user team --file -", b"\xef\xbb\xbfone\r\n\r\n", 0);
    assert_eq!(root.json("group show team")["users"][0], "one");
}
