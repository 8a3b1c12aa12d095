//! A server for one script, and what the script may ask for while it runs: a line such as
//! `please: stop` on its standard output, which is answered with `done`.

use std::path::PathBuf;

use coffer_tests::{
    Keys, Launch, Request, Script, Server, client_if_any, client_program, flip_a_byte, free_port,
    installed, manage, pattern, plain_get, tests_in,
};

use crate::console::pictures;

const USER: (&str, &str) = ("anna", "correct horse battery");
/// The name in `tests/console/browser.mjs` that Chromium finds without a name server.
const NAME: &str = "console.test";
const OBJECTS: [(&str, &str, usize); 5] = [
    ("photos", "harbour.jpg", 300_000),
    ("photos", "2026/bridge.jpg", 1_200_000),
    ("backups", "monday.tar", 4_000_000),
    ("logs", "2026-12-01.txt", 9_000),
    ("logs", "2026-12-02.txt", 7_000),
];

/// The programs that a script needs.
pub(crate) struct Browser {
    node: PathBuf,
    chromium: PathBuf,
    packages: PathBuf,
}

/// Finds them; `None` if the test is to be skipped.
pub(crate) fn browser() -> Option<Browser> {
    let whole = browser_with_pdf_viewer()?;
    // The headless shell has neither windows nor plugins, and needs less CPU time.
    let shell = PathBuf::from("/usr/bin/chromium-headless-shell");
    Some(if shell.exists() { Browser { chromium: shell, ..whole } } else { whole })
}

pub(crate) fn browser_with_pdf_viewer() -> Option<Browser> {
    let node = installed("bin/node");
    let chromium = client_if_any("chromium", "chromium")?;
    let modules = installed("console/node_modules");
    let packages = modules.parent().expect("a folder in .tools").to_owned();
    Some(Browser { node, chromium, packages })
}

impl Browser {
    /// A script of `tests/console/` with what it needs in its environment. The names of its
    /// pictures begin with `pictures`.
    pub(crate) fn script(&self, name: &str, pictures: &str, server: &Server) -> Script {
        let page = plain_get(server.management, "/").expect("an answer").text();
        assert!(page.contains("/assets/"), "this build has no console; run `make test-clients`");
        pictures::forget(pictures);
        client_program(&self.node, server)
            .arg("--test-reporter=tap")
            .arg(&format!("../console/{name}.mjs"))
            .keys("TENANT_", &tenant())
            .env("CLIENT", &self.packages)
            .env("CHROMIUM", &self.chromium)
            .env("PICTURES", &pictures::folder())
            .env("AWS", &installed("venv").join("bin/aws"))
            .text("SCRIPT", pictures)
            .text("CONSOLE", &format!("http://{}", server.management))
            .text("USER_NAME", USER.0)
            .text("USER_PASSWORD", USER.1)
    }
}

/// A server on ports that it keeps when it starts again.
pub(crate) struct Stage {
    server: Server,
    launch: Launch,
    _folder: tempfile::TempDir,
}

impl Stage {
    /// A first start, as after `make run`.
    pub(crate) fn empty(change: fn(Launch) -> Launch) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let launch = Launch::on(&folder.path().join("drive"));
        Self::start(folder, change(Launch { keys: None, json_log: false, ..launch }))
    }

    /// A store with a user, another account, and a few buckets.
    pub(crate) fn seeded() -> Self {
        Self::seeded_with("")
    }

    /// The same with more tables in its configuration.
    pub(crate) fn seeded_with(tables: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let account = tenant().account("team-a", &"a".repeat(64));
        let settings = format!("[management]\nnames = [\"{NAME}\"]\n{tables}\n{account}");
        let launch = Launch::on(&folder.path().join("drive")).configured(&settings);
        let stage = Self::start(folder, launch);
        stage.fill();
        stage
    }

    fn start(folder: tempfile::TempDir, launch: Launch) -> Self {
        let launch = Launch { ports: Some((free_port(), free_port())), ..launch };
        Self { server: launch.start(), launch, _folder: folder }
    }

    fn fill(&self) {
        let server = &self.server;
        let user = serde_json::json!({
            "name": USER.0, "password": USER.1, "policies": ["administrator"],
        });
        let made = manage(server, &server.keys, "POST", "/api/v1/users", &user.to_string());
        assert_eq!(made.status, 201, "{}", made.text());
        for bucket in ["photos", "backups", "logs"] {
            server.create_bucket(bucket);
        }
        for (bucket, key, length) in OBJECTS {
            let request = Request::new("PUT", &format!("/{bucket}/{key}")).length(length);
            let answer = server.call(&request, &pattern(seed(key), length));
            assert_eq!(answer.status, 200, "{}", answer.text());
        }
    }

    /// Adds a repository with a package, and so the bucket `packages`.
    pub(crate) fn publish(&self) {
        let server = &self.server;
        let repository = r#"{"name": "tools", "format": "files"}"#;
        let made = manage(server, &server.keys, "POST", "/api/v1/repositories", repository);
        assert_eq!(made.status, 201, "{}", made.text());
        let Keys { access, secret } = &server.keys;
        let request = format!(
            "PUT /r/tools/greeter/1.0.0/greeter.sh HTTP/1.1\r\nhost: localhost\r\n\
             authorization: Bearer {access}:{secret}\r\ncontent-length: 10\r\n\r\necho hello"
        );
        let mut connection = server.connect();
        connection.send(request.as_bytes()).expect("sent");
        let answer = connection.receive().expect("an answer");
        assert!(matches!(answer.status, 200 | 201), "{}", answer.text());
    }

    /// The server.
    pub(crate) fn server(&self) -> &Server {
        &self.server
    }

    /// Warnings and errors with these texts are expected.
    pub(crate) fn announce(&mut self, texts: &[&str]) {
        for text in texts {
            self.server.announce(text);
        }
    }

    /// Starts the server again, which stops at the end of a script.
    pub(crate) fn start_again(&mut self) {
        self.server = self.launch.start();
    }

    /// Runs a script to its end; it has to report at least `tests` tests.
    pub(crate) fn play(&mut self, script: Script, tests: usize) {
        let mut talk = script.talk();
        let (mut ran, mut failure) = (None, Vec::new());
        while let Some(line) = talk.line() {
            println!("{line}");
            if failure.len() < 25 && (line.starts_with("not ok") || !failure.is_empty()) {
                failure.push(line.clone());
            }
            ran = tests_in(&line).or(ran);
            if let Some(wish) = line.strip_prefix("please: ") {
                self.grant(wish);
                talk.say("done");
            }
        }
        pictures::write_index();
        // The summary repeats panic messages, and CI may keep nothing else.
        assert!(failure.is_empty(), "{}", failure.join("\n"));
        talk.ends();
        assert!(ran.is_some_and(|ran| ran >= tests), "ran {ran:?} of {tests} tests");
        self.server.stop();
    }

    fn grant(&mut self, wish: &str) {
        let (what, more) = wish.split_once(' ').unwrap_or((wish, ""));
        match what {
            "stop" => self.server.stop(),
            "kill" => self.server.kill(),
            "start" => self.start_again(),
            "read" => {
                for _ in 0..more.parse().expect("a number") {
                    let request = Request::new("GET", "/logs/2026-12-01.txt");
                    assert_eq!(self.server.call(&request, b"").status, 200);
                }
            }
            "buckets" => {
                for number in 0..more.parse::<u32>().expect("a number") {
                    self.server.create_bucket(&format!("many-{number:04}"));
                }
            }
            "damage" => self.damage(more),
            "never" => {
                let secret = more.strip_prefix("log ").expect("`never log SECRET`");
                assert!(!self.server.log().contains(secret), "a secret is in the log");
            }
            _ => panic!("nobody knows what {wish:?} is"),
        }
    }

    /// Changes a byte of an object on the drive, and reads it, so that the server notices.
    fn damage(&mut self, object: &str) {
        let mut objects = OBJECTS.into_iter();
        let found = objects.find(|(bucket, key, _)| format!("{bucket}/{key}") == object);
        let (_, key, length) = found.expect("one of ours");
        self.server.stop();
        flip_a_byte(&self.launch.drive, &pattern(seed(key), length)[200_000..200_064]);
        self.start_again();
        for expected in [key, "rot", "checksum", "damaged"] {
            self.server.announce(expected);
        }
        let mut connection = self.server.connect();
        let request = Request::new("GET", &format!("/{object}"));
        connection.send(&self.server.signer().head(&request)).expect("sent");
        // The answer ends early, or is an error.
        let _ = connection.receive();
    }
}

/// Another account of the seeded store.
fn tenant() -> Keys {
    Keys {
        access: "TEAMAACCESSKEY123456".to_owned(),
        secret: "secret-of-team-a-0123456".to_owned(),
    }
}

/// A number for each key, so that no two objects have the same bytes.
fn seed(key: &str) -> u64 {
    key.bytes().fold(7, |sum, byte| sum * 31 % 1_000_003 + u64::from(byte))
}
