//! The ways in which a command finds its server and its key.

use std::os::unix::fs::PermissionsExt;

use super::Site;

#[test]
fn every_key_file_that_coffer_writes_is_read() {
    let site = Site::start();
    let root = site.root();
    site.write("user.json", root.run("user create editor --with-key --json"));
    site.write("key.env", root.run("key create --user editor"));
    let keys = site.with_key(&root.json("key create --user editor")).keys;
    let csv = format!("Access key ID,Secret access key\r\n{},{}\r\n", keys.access, keys.secret);
    site.write("key.csv", format!("\u{feff}{csv}"));
    for file in ["user.json", "key.env", "key.csv"] {
        assert_eq!(root.json(&format!("--credentials {file} whoami"))["user"], "editor", "{file}");
    }

    root.run("role create reader --trust-user editor --policy readonly");
    site.write("role.env", root.run("role assume reader --credentials key.csv"));
    assert_eq!(root.json("whoami --credentials role.env")["role"], "reader");
    root.fails("profile create role --credentials role.env", 2, "temporary key");
}

#[test]
fn a_profile_or_a_data_directory_overrides_the_environment() {
    let (site, other) = (Site::start(), Site::start());
    let root = site.root();
    let directory = format!("--data-dir {}", other.path("drive").display());
    root.run(&format!("profile create far {directory}"));
    root.fails("profile create far", 1, "already exists");
    root.run("--profile far bucket create there");
    assert!(!root.run("bucket ls").contains("there"));
    for flag in ["--profile far", &directory] {
        root.assert_table(&format!("bucket ls {flag}"), "NAME", "there");
        assert!(root.run(&format!("env {flag}")).contains(&other.server.keys.access));
        assert!(root.run(&format!("signin {flag}")).contains(&other.server.management.to_string()));
        root.run(&format!("{flag} health"));
    }

    let file = site.path("config/coffer/profiles.toml").metadata().expect("it exists");
    assert_eq!(file.permissions().mode() & 0o777, 0o600);
    for line in ["profile ls", "profile ls --json", "profile show far", "profile show far --json"] {
        let (text, keys) = (root.run(line), &other.server.keys);
        assert!(text.contains(&keys.access) && !text.contains(&keys.secret), "{line}");
    }
    other.put("/there/a", b"far away");
    let mut cat = root.command("object cat there/a --profile far");
    let output = cat.env("COFFER_S3_URL", site.server.endpoint()).output().expect("it runs");
    assert_eq!(output.stdout, b"far away");

    site.write("new.env", other.root().run("user create editor --with-key"));
    root.run("profile set far --credentials new.env");
    assert_eq!(root.json("whoami --profile far")["user"], "editor");
    root.run("profile rm far --yes");
    root.fails("bucket ls --profile far", 2, "there is no profile");
    root.fails("bucket ls --data-dir nowhere", 1, "no server is running");
}
