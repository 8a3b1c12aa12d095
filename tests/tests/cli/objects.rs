//! `coffer object`, `share` and `job`.

use std::fs;
use std::os::unix::fs::symlink;

use coffer_tests::{iso_date, pattern, plain_get};
use serde_json::json;

use super::Site;

#[test]
fn a_user_of_one_bucket_uploads_shares_deletes_and_restores_a_folder() {
    let mut site = Site::start();
    let admin = site.root();
    admin.run("bucket create team --versioning");
    admin.run("bucket create payroll");
    let user = site.with_key(&admin.json("user create editor --write team --with-key")["key"]);
    assert!(user.pipe("object list payroll", b"", 1).stdout.is_empty());

    site.write("reports/summary.txt", "all is well");
    site.write("reports/2026/q1.csv", "month,total");
    assert_eq!(user.json("object upload reports team/reports/")["objects"], 2);
    let keys = ["reports/2026/q1.csv", "reports/summary.txt"];
    assert_eq!(user.keys_in("team"), keys);
    user.assert_table("object list team/reports/", "LAST MODIFIED", "reports/2026/");

    user.fails("share create team/", 2, "--whole-bucket");
    let link = user.run("share create team/reports/summary.txt --expires 1h");
    let path = link.trim().strip_prefix(&site.server.endpoint()).expect("a link to the S3 port");
    let fetch = || plain_get(site.server.s3, path).expect("a response");
    assert_eq!(fetch().text(), "all is well");

    user.fails("object delete team/reports/", 2, "--yes");
    user.fails("object delete team/ --yes", 2, "coffer bucket empty team");
    user.fails("object delete team/reports --yes", 1, "write team/reports/");
    user.pipe("object delete team/reports/ --all-versions --yes", b"", 1);
    assert_eq!(user.keys_in("team"), keys, "write access cannot delete versions");
    let job = user.json("object delete team/reports/ --yes");
    assert_eq!((&job["status"], &job["done"]), (&json!("succeeded"), &json!(2)));
    assert!(user.keys_in("team").is_empty());
    user.assert_table("object list team -r --deleted", "LAST MODIFIED", "deleted");

    assert_eq!(user.json("object restore team/reports/")["done"], 2);
    assert_eq!(user.json("object download team/reports/ restored")["objects"], 2);
    assert_eq!(site.read("restored/2026/q1.csv"), b"month,total");
    assert_eq!(site.read("restored/summary.txt"), b"all is well");

    let id = job["id"].as_str().expect("an ID");
    assert_eq!(user.json("job list --bucket team")["jobs"][1]["id"], id);
    user.assert_table("job list", "ID", "team/reports/");
    for command in ["show", "wait"] {
        assert_eq!(user.json(&format!("job {command} {id}"))["done"], 2);
    }
    assert_eq!(user.json(&format!("job cancel {id}"))["status"], "succeeded");

    user.assert_table("share list", "ID", "team/reports/summary.txt");
    let id = user.json("share list")["shares"][0]["id"].as_str().expect("an ID").to_owned();
    assert_eq!(user.json(&format!("share delete {id} --yes"))["revoked"], id);
    assert_ne!(fetch().status, 200);

    site.write("password.txt", "\u{feff}for the auditors\r\n");
    let limited = "share create team/reports/ --max-downloads 3 --password-file password.txt";
    let share = &user.json(limited)["share"];
    assert!(share["kind"] == "folder" && share["hasPassword"] == true, "{share}");
    assert_eq!(user.json("share create team/inbox --upload")["share"]["key"], "inbox/");
    site.server.stop();
}

#[test]
fn objects_are_copied_moved_and_rewound_without_silent_overwrites() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create docs --versioning");
    site.write("a.html", "first");
    shell.run("object upload a.html docs/site/");
    let details = shell.json("object show docs/site/a.html");
    assert_eq!(details["headers"]["content-type"], "text/html");

    site.write("a.html", "second");
    shell.fails("object upload a.html docs/site/", 1, "--overwrite");
    assert_eq!(shell.json("object upload a.html docs/site/ --skip-existing")["skipped"], 1);
    shell.fails("object download docs/site/a.html .", 1, "--overwrite");
    assert_eq!(site.read("a.html"), b"second");

    let millis = details["modifiedAt"].as_u64().expect("a time");
    let before = iso_date(millis / 1_000).replace(".000", &format!(".{:03}", millis % 1_000));
    shell.run("object upload a.html docs/site/ --overwrite");
    assert_eq!(shell.run("object download docs/site/a.html -"), "second");
    assert_eq!(shell.json(&format!("object list docs/site/ --at {before}"))["size"], 5);
    assert_eq!(shell.json(&format!("object restore docs/site/ --at {before} --yes"))["done"], 1);
    assert_eq!(shell.run("object download docs/site/a.html -"), "first");
    let versions = shell.json("object versions docs/site/a.html");
    let second = versions["versions"][1]["id"].as_str().expect("an ID");
    shell.run(&format!("object restore docs/site/a.html --version-id {second}"));
    assert_eq!(shell.run("object download docs/site/a.html -"), "second");

    assert_eq!(shell.json("object copy docs/site/ docs/copy/")["done"], 1);
    shell.fails("object copy docs/site/ docs/copy/", 1, "--overwrite");
    assert_eq!(shell.json("object move docs/copy/a.html docs/b.html")["done"], 1);
    shell.run("object delete docs/site/ --all-versions --yes");
    assert_eq!(shell.keys_in("docs"), ["b.html"]);

    let large = pattern(1, (8 << 20) + 1);
    shell.pipe("object upload - docs/large.bin", &large, 0);
    assert_eq!(shell.json("object show docs/large.bin")["parts"], 2);
    let downloaded = shell.pipe("object download docs/large.bin -", b"", 0).stdout;
    assert!(downloaded == large, "the download differs");
    assert_eq!(shell.keys_in("docs --min-size 1MiB --contains LARGE"), ["large.bin"]);
    site.server.stop();
}

#[test]
fn keys_stay_text_and_never_lead_outside_the_destination() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create odd");
    for key in
        ["../escaped", "a/../../escaped", "/absolute", "link/escaped", "%0A%1B%5B2Jtwo", "ok"]
    {
        site.put(&format!("/odd/{key}"), b"data");
    }
    for directory in ["out/into", "elsewhere"] {
        fs::create_dir_all(site.path(directory)).expect("created");
    }
    symlink(site.path("elsewhere"), site.path("out/into/link")).expect("linked");

    let finished = shell.pipe("object download odd out/into --json", b"", 1);
    assert!(finished.text().contains(r#""objects":2,"bytes":8,"skipped":0,"failed":4"#));
    assert_eq!(site.read("out/into/ok"), b"data");
    assert_eq!(fs::read_dir(site.path("out")).expect("read").count(), 1);
    assert_eq!(fs::read_dir(site.path("elsewhere")).expect("read").count(), 0);
    assert_eq!(shell.run("object download odd/../escaped -"), "data");

    let listing = shell.run("object list odd --recursive");
    assert_eq!(listing.lines().count(), 7, "{listing}");
    assert!(listing.contains(r"\n<U+001B>[2Jtwo"), "{listing}");
    site.server.stop();
}

#[test]
fn a_listing_follows_all_pages() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create many");
    for number in 0..210 {
        site.write(&format!("files/{number:03}"), "x");
    }
    assert_eq!(shell.json("object upload files many")["objects"], 210);
    assert_eq!(shell.keys_in("many").len(), 210);
    site.server.stop();
}
