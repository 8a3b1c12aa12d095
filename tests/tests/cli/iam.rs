//! `coffer user`, `group`, `policy`, `key`, and the settings of `coffer bucket`.

use std::process::Command;

use coffer_tests::Visitor;
use serde_json::{Value, json};

use super::Site;

const READ_LOGS: &str = r#"{"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::logs/*"}]}"#;

fn utf16_with_crlf(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}\n")
        .replace('\n', "\r\n")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect()
}

#[test]
fn users_are_created_changed_and_deleted() {
    let mut site = Site::start();
    let admin = site.root();
    site.write("password.txt", utf16_with_crlf("a long first password"));
    let user = admin.json("user create analyst --read logs/2026 --password-file password.txt");
    assert_eq!(user["grants"][0]["prefix"], "2026/");
    let sign_in = |password| Visitor::console(&site.server).signs_in("analyst", password).status;
    assert_eq!(sign_in("a long first password"), 200);
    admin.fails("user set-password analyst", 2, "--password-file");
    admin.pipe(
        "user set-password analyst --password-file - --json",
        b"a long second password\n",
        0,
    );
    assert_eq!(sign_in("a long second password"), 200);

    assert_eq!(admin.json("user grant analyst --write scratch")["grants"][1]["write"], true);
    admin.fails("user revoke analyst scratch/inner", 1, "revoke it instead");
    assert_eq!(admin.json("user revoke analyst logs")["grants"][0]["bucket"], "scratch");
    admin.fails("user grant analyst --read logs/*", 2, "wildcards");
    assert_eq!(admin.json("user disable analyst")["active"], false);
    admin.assert_table("user list", "NAME", "Disabled");
    assert_eq!(admin.json("user enable analyst")["active"], true);
    assert!(admin.run("user show analyst").contains("scratch (read, write, share)"));
    assert_eq!(admin.json("user show analyst")["name"], "analyst");

    admin.fails("user delete analyst", 2, "--yes");
    assert_eq!(admin.json("user delete analyst --yes")["deleted"], "analyst");
    assert_eq!(admin.json("user list"), json!({"users": []}));
    site.server.stop();
}

#[test]
fn policies_reach_users_directly_and_through_groups() {
    let mut site = Site::start();
    let admin = site.root();
    admin.run("bucket create logs");
    admin.run("user create analyst");
    site.write("policy.json", utf16_with_crlf(READ_LOGS));
    site.write("broken.json", READ_LOGS.replace("Allow", "Permit"));
    assert_eq!(admin.json("policy check policy.json")["mistake"], json!(null));
    admin.fails("policy check broken.json", 3, "broken.json:2:");
    let revision = admin.json("policy create read-logs --file policy.json")["changed"].clone();
    assert_eq!(admin.run("policy show read-logs --document").trim(), READ_LOGS);

    let simulate = "policy simulate s3:GetObject logs/a --user analyst";
    admin.fails(simulate, 3, "denied");
    assert_eq!(admin.json("group create analysts")["name"], "analysts");
    assert_eq!(admin.json("group add-user analysts analyst")["members"], 1);
    assert_eq!(admin.json("policy attach read-logs --group analysts")["policies"][0], "read-logs");
    assert_eq!(admin.json(simulate)["statement"]["group"], "analysts");
    assert_eq!(admin.json("group show analysts")["users"], json!(["analyst"]));
    assert_eq!(admin.json("group list")["groups"][0]["name"], "analysts");
    admin.assert_table("group list", "NAME", "read-logs");
    admin.fails("policy detach read-logs --user analyst", 1, "not directly attached");
    assert_eq!(admin.json("group remove-user analysts analyst")["members"], 0);
    admin.run("policy attach read-logs --user analyst");
    assert!(admin.run(simulate).starts_with("Allowed by policy read-logs"));

    let update = format!("policy set read-logs --read logs/2026 --if-revision {revision}");
    admin.json(&update);
    admin.pipe(&update, b"", 1);
    admin.fails(simulate, 3, "denied");
    assert_eq!(admin.json("policy show read-logs")["users"], json!(["analyst"]));
    admin.assert_table("policy list", "NAME", "Custom");
    assert!(admin.json("policy list")["policies"].is_array());

    assert_eq!(admin.json("policy detach read-logs --user analyst")["policies"], json!([]));
    let typo = admin.pipe("policy set read-logs --read lgos", b"", 0);
    assert!(typo.stderr.contains("bucket lgos does not exist yet"), "{}", typo.stderr);
    assert_eq!(admin.json("group delete analysts --yes")["deleted"], "analysts");
    assert_eq!(admin.json("policy delete read-logs --yes")["deleted"], "read-logs");
    site.server.stop();
}

#[test]
fn keys_are_restricted_rotated_and_disabled() {
    let mut site = Site::start();
    let admin = site.root();
    admin.run("bucket create logs");
    admin.run("user create shipper --write logs");
    let first = site.with_key(&admin.json("key create --user shipper --expires 30d"));
    let id = &first.keys.access;
    assert_eq!(first.json("key list")["keys"][0]["id"], **id);

    let changed = admin.json(&format!("key set {id} --description a\n\u{1b}[2Jb --read logs"));
    assert!(changed["ends"].is_u64(), "{changed}");
    let table = admin.run("key list --user shipper");
    assert!(table.lines().count() == 2 && !table.contains('\u{1b}'), "{table}");
    assert!(admin.run(&format!("key show {id}")).contains("logs (read, share)"));
    site.write("a.txt", "a");
    first.fails("object upload a.txt logs", 1, "AccessDenied");

    let second = site.with_key(&admin.json(&format!("key rotate {id} --overlap 1h")));
    first.run("object list logs");
    second.fails("object upload a.txt logs", 1, "AccessDenied");
    let id = &second.keys.access;
    assert_eq!(admin.json(&format!("key disable {id}"))["active"], false);
    second.pipe("object list logs", b"", 1);
    assert_eq!(admin.json(&format!("key enable {id}"))["active"], true);
    assert_eq!(admin.json(&format!("key show {id}"))["user"], "shipper");
    let rotated = admin.pipe(&format!("key rotate {id}"), b"", 0).stderr;
    assert!(rotated.contains(", which expires 2") && rotated.contains("share links"), "{rotated}");
    let warning = "expires together with the old one";
    let again = admin.pipe(&format!("key rotate {id}"), b"", 0).stderr;
    assert!(again.contains(warning) && !rotated.contains(warning), "{again}");
    assert_eq!(admin.json(&format!("key delete {id} --yes"))["deleted"], **id);
    second.pipe("object list logs", b"", 1);
    site.server.stop();
}

#[test]
fn the_key_of_a_bucket_sees_only_that_bucket() {
    let mut site = Site::start();
    let admin = site.root();
    admin.run("bucket create other");
    let tenant = site.with_key(&admin.json("bucket create tenant --with-key")["key"]);
    let buckets = &tenant.json("bucket list")["buckets"];
    assert!(buckets[0]["name"] == "tenant" && buckets[1].is_null(), "{buckets}");
    site.write("a.txt", "a");
    tenant.run("object upload a.txt tenant");
    tenant.fails("object upload a.txt other", 1, "AccessDenied");
    for line in ["object list other", "bucket create third", "key create", "user list"] {
        tenant.pipe(line, b"", 1);
    }

    // The printed lines take effect in a shell that had the root key.
    let create = admin.command("bucket create pasted --with-key");
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"eval "$("$0" "$@")" && "$0" bucket list"#]).arg(create.get_program());
    shell.args(create.get_args());
    shell.envs(create.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let table = String::from_utf8(shell.output().expect("it runs").stdout).expect("text");
    assert!(table.lines().count() == 2 && table.contains("pasted"), "{table}");
    admin.fails("bucket create pasted --with-key", 1, "pasted");
    assert!(admin.pipe("bucket delete pasted --yes", b"", 0).stderr.contains("still has access"));
    site.server.stop();
}

#[test]
fn a_bucket_whose_key_cannot_be_created_is_deleted_again() {
    let mut site = Site::start();
    let admin = site.root();
    let allowed = json!({"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}});
    site.write("policy.json", allowed.to_string());
    let limited = site.with_key(&admin.json("key create --policy-file policy.json"));
    limited.fails("bucket create half --with-key", 1, "Bucket half was deleted again");
    assert_eq!(admin.json("bucket list"), json!({"buckets": []}));
    site.server.stop();
}

#[test]
fn bucket_settings_are_shown_and_changed() {
    let mut site = Site::start();
    let admin = site.root();
    assert_eq!(admin.json("bucket create logs")["versioning"], "off");
    assert_eq!(admin.json("bucket versioning enable logs")["versioning"], "enabled");
    admin.run("bucket versioning suspend logs");
    admin.assert_table("bucket list", "NAME", "Suspended");

    let public = READ_LOGS.replace(r#""Effect""#, r#""Principal": "*", "Effect""#);
    site.write("public.json", &public);
    admin.fails("policy check public.json", 3, "add --bucket");
    admin.fails("bucket policy set logs --file public.json", 1, "AccessDenied");
    site.write("deny.json", utf16_with_crlf(&public.replace("Allow", "Deny")));
    assert_eq!(admin.json("bucket policy set logs --file deny.json")["access"]["hasPolicy"], true);
    assert_eq!(admin.json("bucket policy show logs")["Statement"][0]["Effect"], "Deny");
    admin.json("bucket policy delete logs --yes");
    assert_eq!(admin.json("bucket show logs")["access"]["hasPolicy"], false);

    admin.fails("bucket delete logs", 2, "--yes");
    assert_eq!(admin.json("bucket delete logs --yes")["deleted"], "logs");
    site.server.stop();
}

#[test]
fn users_move_to_another_server_whole_or_not_at_all() {
    let (old, new) = (Site::start(), Site::start());
    old.root().run("group create readers --policy readonly");
    old.root().run("user create editor --group readers --write team");
    old.root().run("user disable editor");
    let export = old.root().run("user export");

    let root = new.root();
    new.write("users.json", &export);
    new.write("more.json", export.replace(r#""active""#, r#""password":"x","active""#));
    root.fails("user import more.json", 2, "unknown field `password`");
    assert_eq!(root.json("user import users.json --dry-run")["groups"], 1);
    assert_eq!(root.json("user import users.json")["users"], 1);
    assert_eq!(root.json("user import users.json")["skipped"], 1);
    let [from, to] = [&old, &new].map(|site| {
        let me: Value = serde_json::from_str(&site.root().run("api GET /api/v1/me")).expect("JSON");
        me["accountNumber"].as_str().expect("a number").to_owned()
    });
    assert_eq!(root.run("user export"), export.replace(&from, &to));

    let deny = json!({"Statement": {"Effect": "Deny", "Action": "s3:*", "Resource": "*",
        "Condition": {"StringEquals": {"aws:PrincipalAccount": from}}}});
    old.write("deny.json", deny.to_string());
    old.root().run("policy create deny --file deny.json");
    let export = old.root().run("user export");
    new.write("users.json", &export);
    root.fails("user import users.json", 1, "names the exported account");
    new.write("users.json", export.replace(&from, &to));
    assert_eq!(root.json("user import users.json")["policies"], 1);
}

#[test]
fn a_grant_can_withhold_sharing() {
    let site = Site::start();
    let root = site.root();
    root.run("bucket create team");
    site.put("/team/pay/a", b"private");
    site.put("/team/open", b"public");
    let user = site.with_key(&root.json("user create reader --read team --with-key")["key"]);
    assert!(user.run("object presign team/pay/a --expires 1h").contains("X-Amz-Expires=3600"));

    let shown = root.run("user grant reader --read team/pay --no-share");
    assert!(shown.contains("team (read, share), team/pay/ (read)"), "{shown}");
    for line in ["share create team/pay/a", "share create team/pay/", "object presign team/pay/a"] {
        user.fails(line, 1, "coffer:CreateShare");
    }
    assert_eq!(user.run("object cat team/pay/a"), "private");
    user.run("share create team/open");
}
