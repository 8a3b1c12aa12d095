//! `coffer --help`: the commands by task, daily ones first, and examples.

use std::fmt::Write as _;

use clap::Command;

pub(super) struct Task {
    heading: &'static str,
    pub(super) commands: &'static [&'static str],
}

pub(super) const TASKS: [Task; 6] = [
    Task { heading: "Start", commands: &["serve", "status", "signin", "env", "profile", "whoami"] },
    Task { heading: "Buckets and objects", commands: &["bucket", "object", "share", "job"] },
    Task {
        heading: "Access",
        commands: &["user", "key", "group", "policy", "role", "token", "limit", "audit"],
    },
    Task { heading: "Packages", commands: &["registry", "package"] },
    Task {
        heading: "Operations",
        commands: &[
            "alert",
            "trace",
            "doctor",
            "target",
            "tier",
            "backup",
            "restore",
            "site",
            "import",
            "drive",
            "node",
            "scrub",
            "health",
            "config",
            "store",
            "kms",
            "root-key",
            "store-key",
        ],
    },
    Task { heading: "Tools", commands: &["api", "completions", "man"] },
];

/// Each is shown in the help of its command, and the first few in the overview too.
pub(super) const EXAMPLES: [&str; 26] = [
    "serve ./data",
    "bucket create photos --data-dir ./data",
    "object upload cat.jpg photos/2026/",
    "user create editor --write photos --with-key",
    "profile create prod --endpoint https://store.example:9001 --credentials key.csv",
    "status --profile prod",
    "bucket lifecycle add photos --prefix tmp/ --expire-days 7",
    "trace --bucket photos --status 4xx",
    "doctor --speed --bundle support.json",
    "object list photos/2026/ --recursive",
    "object download photos/2026/ ./photos",
    "object sync ./site web/site/ --delete --dry-run",
    "object size photos/2026/",
    "profile use prod",
    "share create photos/2026/cat.jpg --expires 7d",
    "user grant editor --read archive --no-share",
    "key create --user editor --expires 90d",
    "policy simulate s3:GetObject photos/cat.jpg --user editor",
    "audit list --user editor --limit 20",
    "registry create crates --format cargo",
    "backup create /mnt/backup --passphrase-file passphrase.txt",
    "drive drain /mnt/disk3 --dry-run",
    "target create old --url https://minio.example:9000 --access-key KEY --secret-file FILE",
    "import s3 old photos --dry-run",
    "site pair room-b",
    "site promote --profile room-b",
];
const OVERVIEW_EXAMPLES: usize = 6;

const GLOBAL_FLAGS: &str = "\
Commands find their server with --data-dir DIR, --endpoint URL or --profile NAME (or
COFFER_PROFILE), and most print JSON with --json. These flags work before and after the command.
Commands that delete take --dry-run.";

pub(super) fn with_overview(root: Command) -> Command {
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for Task { heading, commands } in TASKS {
        let _ = writeln!(template, "\n{heading}:");
        for command in commands.iter().filter_map(|name| root.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let summary = about.split(';').next().unwrap_or_default();
            let _ = writeln!(template, "  {:13}{summary}", command.get_name());
        }
    }
    let footer = format!("{GLOBAL_FLAGS}\n\n{}", examples(&EXAMPLES[..OVERVIEW_EXAMPLES]));
    let root =
        root.help_template(template + "\nOptions:\n{options}{after-help}").after_help(footer);
    root.mut_subcommands(|command| {
        let mut own = EXAMPLES.to_vec();
        own.retain(|line| line.split(' ').next() == Some(command.get_name()));
        if own.is_empty() { command } else { command.after_help(examples(&own)) }
    })
}

fn examples(lines: &[&str]) -> String {
    format!("Examples:\n  coffer {}", lines.join("\n  coffer "))
}
