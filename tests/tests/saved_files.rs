//! Files as editors and shells save them: CRLF, and UTF-8 or UTF-16 with a byte order mark, give the
//! same result as plain UTF-8, and any other encoding an error that names the cause.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use coffer_tests::{Keys, Launch, Output, Server, coffer, manage, run_for_output};

const TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Debug)]
enum Encoding {
    Utf8WithBom,
    /// What `>` writes in Windows PowerShell.
    Utf16LittleWithBom,
    Utf16BigWithBom,
    Utf16BigWithoutBom,
    Latin1,
}

const SUPPORTED: [Encoding; 3] =
    [Encoding::Utf8WithBom, Encoding::Utf16LittleWithBom, Encoding::Utf16BigWithBom];

/// Writes a private file with CRLF line endings.
fn save(path: &Path, text: &str, encoding: Encoding) {
    let text = text.replace('\n', "\r\n");
    let marked = format!("\u{feff}{text}");
    let bytes: Vec<u8> = match encoding {
        Encoding::Utf8WithBom => marked.into_bytes(),
        Encoding::Utf16LittleWithBom => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        Encoding::Utf16BigWithBom => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        Encoding::Utf16BigWithoutBom => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        Encoding::Latin1 => text.chars().map(|c| u8::try_from(c).expect("Latin-1")).collect(),
    };
    fs::write(path, bytes).expect("written");
    fs::set_permissions(path, Permissions::from_mode(0o600)).expect("ours");
}

fn key_line(keys: &Keys) -> String {
    format!("{}:{}\n", keys.access, keys.secret)
}

/// Runs `coffer api` with the key in one file and standard input from another.
fn api(server: &Server, key: &Path, arguments: &[&str], input: &Path) -> Output {
    let mut command = coffer();
    command.arg("api").args(arguments).arg("--credentials").arg(key);
    command.args(["--endpoint", &format!("http://{}", server.management)]);
    run_for_output(command.stdin(File::open(input).expect("the input")), TIMEOUT)
}

#[test]
fn a_server_reads_its_settings_and_keys_in_each_encoding() {
    let folder = tempfile::tempdir().expect("a directory");
    let path = |name: &str| folder.path().join(name);
    let mut launch = Launch::on(&path("drive")).config(&path("settings.toml"));
    let keys = launch.keys.take().expect("the usual keys");
    let settings = "root_key_file = \"root\"\nstore_key_file = \"key\"\n[s3]\nregion = \"eu-1\"\n";
    // All starts share a drive, which opens only if the store key is the same each time.
    for encoding in SUPPORTED {
        save(&path("settings.toml"), settings, encoding);
        save(&path("root"), &key_line(&keys), encoding);
        save(&path("key"), &format!("{}\n", "5e".repeat(32)), encoding);
        let mut server = launch.start();
        let me = manage(&server, &keys, "GET", "/api/v1/me", "");
        assert_eq!(me.json()["server"]["region"], "eu-1", "{encoding:?}: {}", me.text());
        server.stop();
    }
}

#[test]
fn commands_read_keys_and_bodies_in_each_encoding() {
    let folder = tempfile::tempdir().expect("a directory");
    let (key, body) = (folder.path().join("key"), folder.path().join("body"));
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let create = |server: &Server| api(server, &key, &["POST", "/api/v1/access-keys", "-"], &body);
    let line = key_line(&server.keys);
    let quoted = format!("\"{}\" \n", line.trim_end());
    for (encoding, line) in SUPPORTED.into_iter().zip([&line, &quoted, &format!("user = {quoted}")])
    {
        let about = format!("Größe {encoding:?}");
        save(&key, line, encoding);
        save(&body, &format!("{{\n  \"about\": \"{about}\"\n}}\n"), encoding);
        let output = create(&server);
        assert_eq!(output.code, Some(0), "{encoding:?}: {}", output.text);
        let listed = manage(&server, &server.keys, "GET", "/api/v1/access-keys", "").text();
        assert!(listed.contains(&format!("\"about\":\"{about}\"")), "{listed}");
    }
    save(&body, "{\n\"about\": \"Größe\"}", Encoding::Latin1);
    let output = create(&server);
    assert!(output.text.contains("line 2 is not valid UTF-8"), "{}", output.text);
    save(&key, "KEY:geheimer-Schlüssel", Encoding::Latin1);
    let output = create(&server);
    assert!(output.text.contains("line 1 is not valid UTF-8"), "{}", output.text);
    assert!(!output.text.contains("geheimer"), "{}", output.text);
    server.stop();
}

#[test]
fn a_file_that_is_not_unicode_text_is_rejected_with_the_cause() {
    let folder = tempfile::tempdir().expect("a directory");
    let latin1 = folder.path().join("latin1");
    save(&latin1, "#\n# Schlüssel\n", Encoding::Latin1);
    let unmarked = folder.path().join("unmarked");
    save(&unmarked, "KEY:secret\n", Encoding::Utf16BigWithoutBom);
    let huge = folder.path().join("huge");
    File::create(&huge).and_then(|file| file.set_len(17 << 20)).expect("a sparse file");
    for flag in ["--config", "--root-key-file", "--store-key-file"] {
        for (file, cause) in [
            (&*latin1, "line 2 is not valid UTF-8"),
            (&*unmarked, "UTF-16 without a byte order mark"),
            (&*huge, "16 MiB"),
        ] {
            let mut command = coffer();
            command.args(["config", "check", flag]).arg(file).current_dir(folder.path());
            let output = run_for_output(&mut command, TIMEOUT);
            assert_eq!(output.code, Some(3), "{flag}: {}", output.text);
            assert!(output.text.contains(cause), "{flag}: {}", output.text);
        }
    }
    // A running server reads these only when it needs them.
    let vault = ("COFFER_KEY_SERVICE_URL", "http://127.0.0.1:1");
    for (variable, other) in
        [("COFFER_KEY_SERVICE_SECRET_FILE", Some(vault)), ("COFFER_BACKUP_S3_KEY_FILE", None)]
    {
        let mut command = coffer();
        command.args(["config", "check"]).env(variable, &unmarked).envs(other);
        let output = run_for_output(command.current_dir(folder.path()), TIMEOUT);
        assert_eq!(output.code, Some(3), "{variable}: {}", output.text);
        assert!(output.text.contains("without a byte order mark"), "{variable}: {}", output.text);
    }
}
