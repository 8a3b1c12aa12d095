//! The message that the server prints at startup, for the person who started it. The secret key
//! is printed only if it was generated for an ephemeral server. The line for curl reads it from the
//! credentials file, or from the environment.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use coffer_access::{Credentials, Secret};
use coffer_environment::config::{ROOT_ACCESS_VARIABLE, ROOT_SECRET_VARIABLE, Settings};
use coffer_environment::host::address_file::Endpoints;
use coffer_environment::host::credentials;
use coffer_environment::host::shell::quoted;
use coffer_environment::units;
use coffer_storage_engine::StartReport;

/// What the start message is made from.
pub(crate) struct StartupInfo<'a> {
    /// The directory of the drive, as it was named.
    pub(crate) drive: &'a Path,
    /// How many other drives are in service.
    pub(crate) others: usize,
    /// The URLs of its ports.
    pub(crate) endpoints: &'a Endpoints,
    /// How the console is reached.
    pub(crate) console: Console,
    /// Where the root account's key is.
    pub(crate) key: RootKeySource<'a>,
    /// Whether the drive is deleted at exit.
    pub(crate) is_ephemeral: bool,
    /// Listeners without TLS that other machines may reach.
    pub(crate) exposed: Vec<SocketAddr>,
    /// What runs a command in this container, if it has no shell.
    pub(crate) exec: Option<String>,
    /// How this program was called.
    pub(crate) program: &'a str,
    /// What the engine found and did.
    pub(crate) report: &'a StartReport,
    /// How long that took.
    pub(crate) took: Duration,
}

/// Where the root account's key is.
pub(crate) enum RootKeySource<'a> {
    /// In the credentials file.
    Drive,
    /// In `root_key_file`.
    File(&'a Path),
    /// In variables.
    Environment,
    /// Generated for an ephemeral server, and printed. It is in the credentials file too.
    Printed(Credentials),
}

impl<'a> RootKeySource<'a> {
    pub(crate) fn of(settings: &'a Settings, printable: Option<&Credentials>) -> Self {
        match (&settings.root_key_file, &settings.root) {
            (Some(file), _) => Self::File(file),
            (None, Some(_)) => Self::Environment,
            (None, None) => printable.cloned().map_or(Self::Drive, Self::Printed),
        }
    }
}

/// How the console is reached.
pub(crate) enum Console {
    /// With this link, which signs in once. Only for a terminal.
    Link(Secret),
    /// With `coffer signin`, because nobody has a password yet and there is no terminal.
    Command,
    /// With a name and a password.
    SignIn,
    /// It is not in this build.
    Missing,
}

/// The text of the start message.
pub(crate) fn text(started: &StartupInfo<'_>) -> String {
    let version = env!("CARGO_PKG_VERSION");
    let millis = started.took.as_millis();
    let drive = match (started.drive.display(), started.others) {
        (only, 0) => only.to_string(),
        (first, 1) => format!("{first} and 1 other drive"),
        (first, others) => format!("{first} and {others} other drives"),
    };
    let mut text = String::new();
    let mut line = |args: std::fmt::Arguments<'_>| {
        writeln!(text, "{args}").expect("a string takes every text");
    };
    if started.report.formatted {
        line(format_args!("Coffer {version} created a store in {drive}; ready in {millis} ms."));
    } else {
        let (commands, log) = (started.report.replayed_commands, started.report.replayed_bytes);
        let log = units::bytes(log);
        line(format_args!(
            "Coffer {version} serves {drive}; replayed {commands} commands ({log} of log); ready \
             in {millis} ms."
        ));
    }
    if started.is_ephemeral {
        line(format_args!(
            "  Ephemeral    nothing is kept: all data is deleted when the server stops"
        ));
    }
    line(format_args!("  S3           {}", started.endpoints.s3));
    line(format_args!("  Management   {}", started.endpoints.management));
    line(format_args!("  Console      {}", console_line(started)));
    line(format_args!("  Credentials  {}", credentials_line(started)));
    if !started.exposed.is_empty() {
        line(format_args!("  Network      {}", exposure(started)));
    }
    for finding in findings(started.report) {
        line(format_args!("  {finding}"));
    }
    if started.report.formatted {
        if let Some(curl) = curl_line(started) {
            line(format_args!("Create a bucket:\n  {curl}"));
        }
        line(format_args!("Set up aws-cli and SDKs for this store:"));
        line(format_args!("  eval \"$({})\"", command(started, "env")));
    }
    text
}

/// What the start repaired or found wrong, one line each.
fn findings(report: &StartReport) -> Vec<String> {
    let mut lines = Vec::new();
    lines.extend(report.rebuilt_indexes.iter().map(|index| format!("Rebuilt      index {index}")));
    lines.extend(report.left_out.iter().map(|drive| format!("Not used     {drive}")));
    lines.extend(report.mended.iter().map(|file| format!("Repaired     {file}")));
    let damage = report.damage.iter().chain(&report.gone);
    lines.extend(damage.map(|damage| format!("Damaged      {damage}")));
    lines.extend(report.accepted_loss.then(|| {
        "Kept         all object data, even if its metadata was lost; `coffer store rebuild-index` \
         frees the space of such data"
            .to_owned()
    }));
    lines.extend(report.clock.iter().map(|doubt| format!("Clock        {doubt}")));
    lines
}

/// How to get into the console.
fn console_line(started: &StartupInfo<'_>) -> String {
    match &started.console {
        Console::Link(link) => {
            format!("{}  (one-time sign-in link, valid for 15 minutes)", link.expose())
        }
        Console::Command => {
            format!("run `{}` for a sign-in link", command(started, "signin"))
        }
        Console::SignIn => started.endpoints.management.clone(),
        Console::Missing => "not in this build; `make run` builds it".to_owned(),
    }
}

fn credentials_line(started: &StartupInfo<'_>) -> String {
    match &started.key {
        RootKeySource::Drive => {
            format!("{} (readable only by you)", credentials::path(started.drive).display())
        }
        RootKeySource::File(file) => format!("from {}", file.display()),
        RootKeySource::Environment => format!("from {ROOT_ACCESS_VARIABLE}"),
        RootKeySource::Printed(key) => format!(
            "generated for this run\n  Access key   {}\n  Secret key   {}",
            key.access_key,
            key.secret.expose()
        ),
    }
}

/// What it means that others can connect. The first start says it at length.
fn exposure(started: &StartupInfo<'_>) -> String {
    let addresses: Vec<_> = started.exposed.iter().map(ToString::to_string).collect();
    let mut lines = vec![format!("listens on {} without TLS", addresses.join(" and "))];
    if started.report.formatted {
        lines.extend(
            [
                "Data requires an access key or a password, but health and metrics are public,",
                "and objects and passwords cross the network unencrypted.",
                "Set tls.cert and tls.key, or put a proxy with TLS in front.",
            ]
            .map(str::to_owned),
        );
        if started.exec.as_ref().is_some_and(|exec| exec.starts_with("docker")) {
            lines.push("Until then, publish ports as in -p 127.0.0.1:9000:9000.".to_owned());
        }
    }
    lines.join("\n               ")
}

/// `None` if curl would not find the key.
fn curl_line(started: &StartupInfo<'_>) -> Option<String> {
    let user = match (&started.key, &started.exec) {
        (RootKeySource::File(_), _) | (_, Some(_)) => return None,
        (RootKeySource::Drive | RootKeySource::Printed(_), None) => {
            format!("--config {}", quoted(&credentials::path(started.drive).to_string_lossy()))
        }
        (RootKeySource::Environment, None) => {
            format!("--user \"${ROOT_ACCESS_VARIABLE}:${ROOT_SECRET_VARIABLE}\"")
        }
    };
    let Endpoints { region, s3, .. } = started.endpoints;
    Some(format!(
        "curl -i --aws-sigv4 \"aws:amz:{region}:s3\" -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
         {user} -X PUT {s3}/first"
    ))
}

/// A command of this program for this drive.
fn command(started: &StartupInfo<'_>, name: &str) -> String {
    let exec = started.exec.as_ref().map(|exec| format!("{exec} ")).unwrap_or_default();
    format!("{exec}{} {name} {}", quoted(started.program), quoted(&started.drive.to_string_lossy()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(report: &StartReport, drive: &str, key_in_file: bool) -> String {
        told_with(Console::Missing, report, drive, key_in_file)
    }

    fn told_with(console: Console, report: &StartReport, drive: &str, key_in_file: bool) -> String {
        text(&StartupInfo {
            drive: Path::new(drive),
            others: 0,
            endpoints: &Endpoints {
                s3: "http://127.0.0.1:9000".to_owned(),
                management: "http://127.0.0.1:9001".to_owned(),
                region: "us-east-1".to_owned(),
                local: "http://127.0.0.1:9001".to_owned(),
            },
            console,
            key: if key_in_file { RootKeySource::Drive } else { RootKeySource::Environment },
            is_ephemeral: false,
            exposed: Vec::new(),
            exec: None,
            program: "target/quick/coffer",
            report,
            took: Duration::from_millis(40),
        })
    }

    #[test]
    fn a_first_start_tells_the_next_step() {
        let report = StartReport { formatted: true, ..StartReport::default() };
        let text = told(&report, "./data", true);
        for part in [
            "http://127.0.0.1:9000\n",
            "http://127.0.0.1:9001\n",
            "./data/credentials",
            "  curl -i --aws-sigv4 \"aws:amz:us-east-1:s3\" -H \
             x-amz-content-sha256:UNSIGNED-PAYLOAD --config ./data/credentials -X PUT \
             http://127.0.0.1:9000/first\n",
            "eval \"$(target/quick/coffer env ./data)\"",
        ] {
            assert!(text.contains(part), "{part} is not in:\n{text}");
        }
        let text = told(&report, "my data", false);
        assert!(text.contains("--user \"$COFFER_ROOT_ACCESS_KEY:$COFFER_ROOT_SECRET_KEY\""));
        assert!(text.contains("env 'my data')"));
    }

    #[test]
    fn the_way_into_the_console_is_one_line() {
        let link = Secret::new("http://127.0.0.1:9001/signin#k7");
        for (console, expected) in [
            (
                Console::Link(link),
                "http://127.0.0.1:9001/signin#k7  (one-time sign-in link, valid for 15 minutes)",
            ),
            (Console::Command, "run `target/quick/coffer signin 'my data'` for a sign-in link"),
            (Console::SignIn, "http://127.0.0.1:9001"),
            (Console::Missing, "not in this build; `make run` builds it"),
        ] {
            let text = told_with(console, &StartReport::default(), "my data", true);
            assert!(text.contains(&format!("\n  Console      {expected}\n")), "{text}");
        }
    }

    #[test]
    fn a_later_start_tells_what_was_replayed_and_what_is_degraded() {
        let report = StartReport {
            replayed_commands: 7,
            replayed_bytes: 2_048,
            rebuilt_indexes: vec!["group 2".to_owned()],
            mended: vec!["drive.id was missing".to_owned()],
            damage: vec!["bucket/key: a block is rotten".to_owned()],
            clock: Some("the clock is 2 hours behind".to_owned()),
            ..StartReport::default()
        };
        let text = told(&report, "./data", true);
        assert!(text.contains("replayed 7 commands (2.0 KiB of log)"));
        assert!(text.contains("index group 2\n"));
        assert!(text.contains("Repaired     drive.id was missing\n"));
        assert!(text.contains("Damaged      bucket/key: a block is rotten\n"));
        assert!(text.contains("Clock        the clock is 2 hours behind\n"));
        assert!(!text.contains("curl"));
    }
}
