//! What the configuration accepts, which layer wins, and what it rejects.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::format::store_key::StoreKey;
use tempfile::TempDir;
use zeroize::Zeroizing;

use super::*;

const ID: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

fn variables(pairs: &[(&str, &str)]) -> Vec<(OsString, OsString)> {
    pairs.iter().map(|(name, value)| (name.into(), value.into())).collect()
}

struct Case {
    folder: TempDir,
}

impl Case {
    fn new(toml: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("coffer.toml");
        fs::write(&path, toml).expect("written");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("set");
        Self { folder }
    }

    fn load(
        &self,
        env: &[(&str, &str)],
        flags: &[(&'static str, &str)],
    ) -> Result<Loaded, Vec<Problem>> {
        let values = flags.iter().map(|(key, text)| (*key, vec![(*text).to_owned()])).collect();
        let config = Some(self.folder.path().join("coffer.toml"));
        load(&Flags { config, values }, variables(env))
    }

    /// The problems, each without the directory of the file.
    fn refused(&self, env: &[(&str, &str)]) -> Vec<String> {
        let folder = format!("{}/", self.folder.path().display());
        let Err(problems) = self.load(env, &[]) else { panic!("not refused") };
        problems.iter().map(|problem| problem.to_string().replace(&folder, "")).collect()
    }
}

#[test]
fn defaults_hold_when_nobody_says_anything() {
    let loaded = Case::new("").load(&[], &[]).expect("right");
    let settings = loaded.settings;
    assert_eq!(settings.s3_listen.to_string(), "127.0.0.1:9000");
    assert_eq!(settings.management_listen.to_string(), "127.0.0.1:9001");
    assert_eq!(settings.limits.header_bytes, 64 << 10);
    assert_eq!(settings.upload_budget, 128 << 20);
    assert_eq!((settings.region, settings.tls, settings.drives.len()), (None, None, 0));
    assert!(settings.root.is_none() && settings.store_key.is_none() && !settings.accept_loss);
    assert_eq!(settings.shown.len(), SETTINGS.len());
    assert!(settings.shown.iter().all(|shown| shown.source.is_none() && !shown.about.is_empty()));
}

#[test]
fn later_layers_win() {
    let case = Case::new(
        "[s3]\nlisten = \"127.0.0.1:1\"\nregion = \"from-file\"\n[log]\nlevel = \"warn\"",
    );
    let origin_of = |loaded: &Loaded, key: &str| {
        let shown = loaded.settings.shown.iter().find(|shown| shown.key == key).expect("shown");
        let (value, origin) = (&shown.value, shown.source.as_ref().expect("it is set"));
        format!("{value} {}", origin.rsplit('/').next().expect("one at least"))
    };
    let file = case.load(&[], &[]).expect("right");
    assert_eq!(file.settings.s3_listen.port(), 1);
    assert_eq!(origin_of(&file, "s3.region"), "from-file coffer.toml:3");

    let env = [("COFFER_S3_LISTEN", "127.0.0.1:2"), ("COFFER_LOG_LEVEL", "debug"), ("PATH", "x")];
    let over = case.load(&env, &[]).expect("right");
    assert_eq!(over.settings.s3_listen.port(), 2);
    assert_eq!(over.settings.region.as_deref(), Some("from-file"));
    assert_eq!(origin_of(&over, "log.level"), "debug COFFER_LOG_LEVEL");

    let flags = [("s3.listen", "127.0.0.1:3")];
    let over = case.load(&env, &flags).expect("right");
    assert_eq!(over.settings.s3_listen.port(), 3);
    assert_eq!(over.settings.log_level, "debug");
    assert_eq!(origin_of(&over, "s3.listen"), "127.0.0.1:3 --listen");
}

#[test]
fn ranges_of_drives_are_expanded_in_every_layer() {
    let case = Case::new("drives = [\"f{1...2}\"]");
    let in_file = ["f1", "f2"].map(|name| case.folder.path().join(name));
    assert_eq!(case.load(&[], &[]).expect("valid").settings.drives, in_file);
    let settings = case.load(&[("COFFER_DRIVES", "/e{1...2},/x")], &[]).expect("valid").settings;
    assert_eq!(settings.drives, ["/e1", "/e2", "/x"].map(PathBuf::from));
    assert_eq!(settings.overridden_drives, in_file);
    let settings = case.load(&[], &[("drives", "/a{09...10}")]).expect("valid").settings;
    assert_eq!(settings.drives, ["/a09", "/a10"].map(PathBuf::from));
    for invalid in ["/e{1..4}", "/e{1,2}", "/e{1...999}"] {
        let problems = case.refused(&[("COFFER_DRIVES", invalid)]);
        assert!(problems[0].starts_with("COFFER_DRIVES: drives: \"/e{1"), "{problems:?}");
    }

    let literal = case.folder.path().join("f{1...2}");
    for (store, warnings) in [(&literal, 0), (&in_file[1], 1)] {
        fs::create_dir_all(DrivePaths::new(store).segments()).expect("created");
        let loaded = case.load(&[], &[]).expect("valid");
        assert_eq!(loaded.settings.drives, [literal.as_path()]);
        assert_eq!(loaded.warnings.len(), warnings);
        assert!(loaded.warnings.iter().all(|warning| warning.text.contains("hides the store")));
    }
    fs::remove_dir_all(literal).expect("removed");
    assert_eq!(case.load(&[], &[]).expect("valid").warnings, []);
}

#[test]
fn drives_that_a_later_layer_replaces_are_reported() {
    let case = Case::new("drives = [\"a\"]\ncreate_store = false\n");
    let settings = case.load(&[], &[]).expect("valid").settings;
    assert!(settings.overridden_drives.is_empty() && settings.create_store == Some(false));
    let loaded = case.load(&[("COFFER_DRIVES", "/b,/c")], &[("drives", "/d")]).expect("valid");
    let expected = [case.folder.path().join("a"), "/b".into(), "/c".into()];
    assert_eq!(loaded.settings.overridden_drives, expected);
}

#[test]
fn an_empty_variable_switches_a_value_off() {
    let case = Case::new("[s3]\nregion = \"eu-1\"\n");
    let loaded = case.load(&[("COFFER_S3_REGION", "")], &[]).expect("right");
    assert_eq!(loaded.settings.region, None);
}

#[test]
fn everything_can_be_set_in_every_layer() {
    let case = Case::new(&format!(
        "drives = [\"d\"]\naccept_loss = true\n[s3]\nlisten = \"[::1]:9\"\nregion = \"eu-1\"\n\
         domains = [\"S3.Example.com\", \"localhost\"]\n[management]\nlisten = \"0.0.0.0:10\"\n\
         [tls]\ncert = \"c.pem\"\nkey = \"/k.pem\"\n[log]\nformat = \"json\"\nlevel = \
         \"info,access=debug\"\n[limits]\nconnections = 7\nheader_bytes = 16384\n\
         header_timeout = \"5 s\"\nidle_timeout = \"6 s\"\nupload_rate = 0\nupload_budget = \"64 MiB\"\n\
         shutdown_grace = \"0 s\"\n[[bootstrap_account]]\nname = \"team\"\ncanonical_id = \
         \"{ID}\"\naccess_key = \"TEAMKEY\"\nsecret_key = \"a-long-enough-secret\"\n"
    ));
    let folder = case.folder.path();
    let settings = case.load(&[], &[]).expect("right").settings;
    assert_eq!(settings.drives, [folder.join("d")]);
    assert!(settings.accept_loss);
    assert_eq!(settings.domains, ["s3.example.com", "localhost"]);
    let tls = TlsFiles { cert: folder.join("c.pem"), key: PathBuf::from("/k.pem") };
    assert_eq!(settings.tls, Some(tls));
    assert_eq!((settings.log_format, settings.limits.connections), (LogFormat::Json, 7));
    assert_eq!(settings.limits.shutdown_grace, Duration::ZERO);
    assert_eq!(settings.bootstrap_accounts[0].name.as_str(), "team");

    let values: Vec<(String, &str)> = SETTINGS
        .iter()
        .map(|setting| {
            let value = match setting.key {
                "drives" => "/one",
                "store_key_file" => "",
                "s3.domains" => "a.test,b.test",
                "s3.region" => "eu-2",
                "tls.cert" | "tls.key" => "/pem",
                _ => setting.default,
            };
            (setting.variable(), value)
        })
        .collect();
    let env: Vec<(&str, &str)> =
        values.iter().map(|(name, value)| (name.as_str(), *value)).collect();
    let settings = Case::new("").load(&env, &[]).expect("right").settings;
    assert_eq!(settings.drives, [PathBuf::from("/one")]);
    assert_eq!(settings.domains, ["a.test", "b.test"]);
}

#[test]
fn settings_for_all_buckets_are_checked() {
    let case = Case::new("[s3]\ndomains = [\"s3.test\"]\n");
    let env = [
        ("COFFER_S3_WEBSITE_DOMAINS", "sites.test"),
        ("COFFER_S3_CORS_ORIGINS", "https://a.test, https://*.b.test"),
        ("COFFER_LIFECYCLE_DAY", "2 s"),
    ];
    let settings = case.load(&env, &[]).expect("valid").settings;
    assert_eq!(settings.bucket_domains(), ["s3.test", "sites.test"]);
    assert_eq!(settings.buckets.cors_origins.len(), 2);
    assert_eq!(settings.buckets.lifecycle_day, Some(Duration::from_secs(2)));
    for wrong in [
        ("COFFER_S3_WEBSITE_DOMAINS", "sites.s3.test"),
        ("COFFER_S3_CORS_ORIGINS", "a.test"),
        ("COFFER_S3_OBJECT_OWNERSHIP", "Everybody"),
        ("COFFER_LIFECYCLE_DAY", "2 d"),
    ] {
        assert!(case.load(&[wrong], &[]).is_err(), "{wrong:?}");
    }
    assert!(case.load(&[env[0], ("COFFER_S3_URL", "https://api.sites.test")], &[]).is_err());
}

#[test]
fn names_and_proxies_are_understood() {
    let case = Case::new(
        "trusted_proxies = [\"10.0.0.0/8\", \"fd00::1\"]\n[s3]\nurl = \"https://s3.example.com/\"\n\
         [management]\nurl = \"http://Console.example.com:8443\"\nnames = [\"Coffer.\", \"a_1\"]\n",
    );
    let loaded = case.load(&[], &[]).expect("right");
    let settings = loaded.settings;
    assert_eq!(settings.s3_url.expect("set").url(), "https://s3.example.com");
    assert_eq!(settings.management_url.expect("set").url(), "http://Console.example.com:8443");
    assert_eq!(settings.management_names, ["coffer", "a_1", "console.example.com"]);
    assert_eq!((settings.trusted_proxies.len(), loaded.warnings.len()), (2, 0));
    let env = [("COFFER_TRUSTED_PROXIES", "10.0.0.1, 0.0.0.0/0"), ("COFFER_MANAGEMENT_NAMES", "b")];
    let loaded = case.load(&env, &[]).expect("right");
    assert_eq!(loaded.settings.management_names, ["b", "console.example.com"]);
    assert!(
        loaded.warnings[0].to_string().contains("any client could pretend"),
        "{:?}",
        loaded.warnings
    );
}

#[test]
fn unknown_keys_are_refused_with_line_and_nearest_key() {
    let case = Case::new(
        "# comment\n[s3]\nlisten = \"127.0.0.1:0\"\nregoin = \"eu-1\"\n\n[lgo]\nlevel = \"info\"\n",
    );
    assert_eq!(
        case.refused(&[("COFFER_S3_LISTN", "x")]),
        [
            "coffer.toml:6: unknown key \"lgo\"; did you mean \"log\"?",
            "coffer.toml:4: unknown key \"s3.regoin\"; did you mean \"s3.region\"?",
            "COFFER_S3_LISTN: no such setting; did you mean COFFER_S3_LISTEN?",
        ]
    );
}

#[test]
fn variables_that_an_orchestrator_makes_are_passed_over() {
    let env = [
        ("COFFER_SERVICE_HOST", "10.0.0.1"),
        ("COFFER_SERVICE_PORT_S3", "9000"),
        ("COFFER_PORT", "tcp://10.0.0.1:9000"),
        ("COFFER_S3_SERVICE_HOST", "10.0.0.2"),
        ("COFFER_S3_PORT_9000_TCP", "tcp://10.0.0.2:9000"),
        ("COFFER_PORT_9000_TCP_ADDR", "10.0.0.1"),
        ("COFFER_MANAGEMENT_PORT", "tcp://[fd00::1]:9001"),
        ("COFFER_DNS_PORT_53_UDP", "udp://10.0.0.3:53"),
        ("COFFER_DNS_PORT_53_UDP_PROTO", "udp"),
        ("COFFER_SERVICE_NAME", "coffer"),
    ];
    assert_eq!(Case::new("").load(&env, &[]).expect("right").warnings, []);
}

#[test]
fn an_unknown_variable_is_a_warning() {
    for stem in ["PORT", "BIN", "HOME", "HOST", "URL", "VERSION", "IMAGE", "S3_PORT", "DATA_DIR"] {
        let name = format!("COFFER_{stem}");
        let warnings = Case::new("").load(&[(&name, "9000")], &[]).expect(&name).warnings;
        let [warning] = &warnings[..] else { panic!("{name}: {warnings:?}") };
        assert!(warning.to_string().starts_with(&format!("{name}: ignored")), "{warning}");
    }
}

#[test]
fn a_near_miss_of_a_variable_is_an_error() {
    for (stem, intended) in [
        ("DRIVE", "DRIVES"),
        ("PARTIY", "PARITY"),
        ("s3_listen", "S3_LISTEN"),
        ("S3__LISTEN", "S3_LISTEN"),
        ("LISTEN", "S3_LISTEN"),
        ("ROOT_SECRET", "ROOT_SECRET_KEY"),
        ("TLS_KEY_FILE", "TLS_KEY"),
        ("CONFIG_PATH", "CONFIG"),
    ] {
        let expected = format!("COFFER_{stem}: no such setting; did you mean COFFER_{intended}?");
        assert_eq!(Case::new("").refused(&[(&format!("COFFER_{stem}"), "x")]), [expected]);
    }
}

#[test]
fn the_line_ending_of_a_variable_is_dropped() {
    let env = [
        ("COFFER_S3_REGION", "eu-1\r"),
        (ROOT_ACCESS_VARIABLE, "ROOTKEY\r\n"),
        (ROOT_SECRET_VARIABLE, "a-long-enough-secret\n"),
    ];
    let settings = Case::new("").load(&env, &[]).expect("valid").settings;
    assert_eq!(settings.region.as_deref(), Some("eu-1"));
    assert_eq!(settings.root.expect("given").secret.expose(), "a-long-enough-secret");
}

#[test]
fn sizes_and_durations_are_accepted_as_people_write_them() {
    let case = Case::new(
        "heal_after = \"15 minutes\"\nsegment_size = \"128Mi\"\n[scrub]\nevery = \"1h30m\"\n\
         [limits]\nupload_budget = \"0.5 GiB\"\nupload_rate = \"1.5 kB/s\"\n",
    );
    let settings = case.load(&[], &[]).expect("valid").settings;
    assert_eq!(settings.protection.heal_after, Duration::from_mins(15));
    assert_eq!(settings.scrub_every, Some(Duration::from_mins(90)));
    assert_eq!((settings.segment_size, settings.upload_budget), (Some(128 << 20), 512 << 20));
    assert_eq!(settings.limits.upload_rate, 1_500);
    let problems = case.refused(&[("COFFER_SCRUB_EVERY", "1M")]);
    assert!(problems[0].contains("\"1M\" is ambiguous"), "{problems:?}");
}

#[test]
fn wrong_values_are_refused_where_they_stand() {
    for (toml, problem) in [
        ("drives = 3.5", "coffer.toml:1: drives takes a list of strings"),
        ("s3 = 1", "coffer.toml:1: s3 is a section: write it as [s3]"),
        ("[s3]\nlisten = [1]", "coffer.toml:2: s3.listen takes one value"),
        ("[s3]\nlisten = 9000", "\"9000\" is not an IP address and port"),
        ("[s3]\nregion = \"EU_1\"", "coffer.toml:2: s3.region: \"EU_1\" is not a region"),
        ("[s3]\ndomains = [\"a.b\", \"x.a.b\"]", "overlaps another one"),
        ("[s3]\ndomains = [\"http://x\"]", "is not a domain"),
        ("[s3]\nurl = \"s3.example.com\"", "s3.url: \"s3.example.com\" is not a URL"),
        ("[s3]\nurl = \"https://x/path\"", "is not a URL"),
        ("[management]\nurl = \"ftp://x\"", "coffer.toml:2: management.url: "),
        (
            "[management]\nnames = [\"a\", \"http://b\"]",
            "management.names: \"http://b\" is not a name",
        ),
        ("[management]\nnames = [\"a:9001\"]", "management.names: \"a:9001\" is not a name"),
        ("trusted_proxies = [\"proxy\"]", "trusted_proxies: \"proxy\" is not an address"),
        ("trusted_proxies = [\"10.0.0.0/33\"]", "is not an address"),
        ("[tls]\ncert = \"c\"", "coffer.toml:2: tls.cert also needs tls.key"),
        ("[tls]\nkey = \"k\"", "coffer.toml:2: tls.key also needs tls.cert"),
        ("[log]\nformat = \"xml\"", "neither text nor json"),
        ("[log]\nlevel = \"inof\"", "did you mean info?"),
        ("[log]\nlevel = \"info,x=loud\"", "\"loud\" is none of"),
        ("[limits]\nconnections = 0", "\"0\" is less than 1"),
        ("[limits]\nheader_bytes = \"2 MiB\"", "is more than 1 MiB"),
        ("[limits]\nidle_timeout = 30", "is not a time with its unit"),
        ("[limits]\nidle_timeout = \"0 s\"", "must be greater than 0"),
        ("[limits]\nupload_budget = \"1 MiB\"", "is less than"),
        ("segment_size = \"1 MiB\"", "is less than"),
        ("segment_size = \"5000 KiB\"", "multiple"),
        ("segment_size = \"2 GiB\"", "more than"),
        ("[management]\nlisten = \"127.0.0.1:9000\"", "are the same address"),
        ("store_key_file = \"/nonexistent/key\"", "cannot read /nonexistent/key"),
        ("[s3\n", "coffer.toml:1: "),
        ("parity =\u{a0}2", "the line has a no-break space"),
        ("[s3]\nregion = \u{201c}eu-1\u{201d}", "the line has a typographic quote"),
        ("\u{200b}parity = 2", "the line has an invisible character"),
        ("a = 1\na = 2", "coffer.toml:2: "),
        ("bootstrap_account = 1", "write it as [[bootstrap_account]]"),
    ] {
        let problems = Case::new(toml).refused(&[]);
        assert!(problems.iter().any(|p| p.contains(problem)), "{toml}: {problems:?}");
    }
}

#[test]
fn bootstrap_accounts_are_whole_and_unlike_each_other() {
    let account = |name: &str, id: &str, access: &str, secret: &str| {
        format!(
            "[[bootstrap_account]]\nname = \"{name}\"\ncanonical_id = \"{id}\"\naccess_key = \
             \"{access}\"\nsecret_key = \"{secret}\"\n"
        )
    };
    let good = "a-long-enough-secret";
    for (toml, problem) in [
        ("[[bootstrap_account]]\nname = \"x\"\n".to_owned(), "lacks canonical_id"),
        ("[[bootstrap_account]]\nnmae = \"x\"\n".to_owned(), "did you mean \"name\"?"),
        (account("x", "12", "KEY", good), "64 lower-case hexadecimal digits"),
        (account("x y", ID, "KEY", good), "an account name must be"),
        (account("root", ID, "KEY", good), "is the name of the root account"),
        (account("x", ID, "KEY", "short"), "a secret key has 8 to 128"),
        (account("x", ID, "KEY", "minioadmin"), "well-known"),
        (account("x", ID, "ROOTKEY", good), "\"ROOTKEY\" is used twice"),
        (account("x", ID, "KEY", good) + &account("y", ID, "KEY2", good), "is used twice"),
    ] {
        let env =
            [(ROOT_ACCESS_VARIABLE, "ROOTKEY"), (ROOT_SECRET_VARIABLE, "another-long-secret")];
        let problems = Case::new(&toml).refused(&env);
        assert!(problems.iter().any(|p| p.contains(problem)), "{toml}: {problems:?}");
        assert!(!problems.iter().any(|p| p.contains(good)), "a secret was shown: {problems:?}");
    }
}

#[test]
fn root_credentials_come_in_pairs_and_not_from_a_word_list() {
    for (access, secret, problem) in [
        ("ROOTKEY", "", "COFFER_ROOT_ACCESS_KEY: set COFFER_ROOT_SECRET_KEY too"),
        ("", "a-long-enough-secret", "COFFER_ROOT_SECRET_KEY: set COFFER_ROOT_ACCESS_KEY too"),
        ("admin", "admin", "COFFER_ROOT_ACCESS_KEY: "),
        ("minioadmin", "minioadmin", "COFFER_ROOT_ACCESS_KEY: "),
        ("mykey", "password", "COFFER_ROOT_SECRET_KEY: "),
        ("a:b", "a-long-enough-secret", "COFFER_ROOT_ACCESS_KEY: "),
    ] {
        let env = [(ROOT_ACCESS_VARIABLE, access), (ROOT_SECRET_VARIABLE, secret)];
        let problems = Case::new("").refused(&env);
        assert!(problems.iter().any(|p| p.starts_with(problem)), "{access}: {problems:?}");
    }
    let env = [(ROOT_ACCESS_VARIABLE, "ROOTKEY"), (ROOT_SECRET_VARIABLE, "a-long-enough-secret")];
    let settings = Case::new("").load(&env, &[]).expect("right").settings;
    assert_eq!(settings.root.expect("given").access_key, "ROOTKEY");
}

#[test]
fn the_store_key_comes_from_one_place() {
    let case = Case::new("store_key_file = \"key\"\n");
    let path = case.folder.path().join("key");
    fs::write(&path, format!("{}\n", "ab".repeat(32))).expect("written");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).expect("set");
    let loaded = case.load(&[], &[]).expect("right");
    assert_eq!(loaded.settings.store_key.expect("read")[..], [0xab; 32]);
    assert!(loaded.warnings[0].to_string().contains("chmod 600"));

    // The file that a first start makes can be moved off the drive as it is.
    let made = StoreKey::new(Zeroizing::new([0xef; 32])).encode();
    fs::write(&path, &*made).expect("written");
    let settings = case.load(&[], &[]).expect("right").settings;
    assert_eq!(settings.store_key.expect("read")[..], [0xef; 32]);
    fs::write(&path, [&made[..], b"\r\n"].concat()).expect("written");
    let settings = case.load(&[], &[]).expect("right").settings;
    assert_eq!(settings.store_key.expect("read")[..], [0xef; 32]);
    fs::write(&path, &made[1..]).expect("written");
    assert!(case.refused(&[])[0].contains("64 hexadecimal digits"));

    let key = "cd".repeat(32);
    let problems = case.refused(&[("COFFER_STORE_KEY", &key)]);
    assert!(problems[0].contains("in one place") && !problems[0].contains(&key), "{problems:?}");
    let settings = Case::new("").load(&[("COFFER_STORE_KEY", &key)], &[]).expect("right").settings;
    assert_eq!(settings.store_key.expect("read")[..], [0xcd; 32]);
    let problems = Case::new("").refused(&[("COFFER_STORE_KEY", "cdcdcd")]);
    assert!(problems[0].contains("64 hexadecimal digits"), "{problems:?}");
}

#[test]
fn a_file_that_is_named_must_exist() {
    let flags = Flags { config: Some(PathBuf::from("/nonexistent.toml")), values: Vec::new() };
    let Err(problems) = load(&flags, []) else { panic!("not refused") };
    assert!(problems[0].to_string().starts_with("--config: cannot read /nonexistent.toml"));
    let env = variables(&[("COFFER_CONFIG", "/nonexistent.toml")]);
    let Err(problems) = load(&Flags::default(), env) else { panic!("not refused") };
    assert!(problems[0].to_string().starts_with("COFFER_CONFIG: cannot read"));
}

#[test]
fn a_readable_file_with_secrets_is_warned_about() {
    let case = Case::new(&format!(
        "[[bootstrap_account]]\nname = \"team\"\ncanonical_id = \"{ID}\"\naccess_key = \
         \"TEAMKEY\"\nsecret_key = \"a-long-enough-secret\"\n"
    ));
    assert!(case.load(&[], &[]).expect("right").warnings.is_empty());
    let path = case.folder.path().join("coffer.toml");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).expect("set");
    let warnings = case.load(&[], &[]).expect("right").warnings;
    assert!(warnings[0].to_string().contains("chmod 600"));
}

#[test]
fn names_of_variables_are_unlike_each_other() {
    let mut names: Vec<String> = SETTINGS.iter().map(Setting::variable).collect();
    names.extend(OTHER_VARIABLES.iter().chain(REMOTE_VARIABLES).map(ToString::to_string));
    let all = names.len();
    names.sort();
    names.dedup();
    assert_eq!(names.len(), all);
}
