//! Names the command that a user of `mc` or `aws` has meant. A guess is never run.

use clap::Command;

/// The words of those tools, and our commands for the same job.
pub(super) const HABITS: &[(&[&str], &[&str])] = &[
    (&["ls", "list"], &["bucket list", "object list"]),
    (&["mb"], &["bucket create"]),
    (&["rb"], &["bucket delete"]),
    (&["du"], &["object size", "bucket show"]),
    (&["mirror", "sync"], &["object sync"]),
    (&["cp"], &["object upload", "object download", "object copy"]),
    (&["put", "pipe"], &["object upload"]),
    (&["get"], &["object download"]),
    (&["head"], &["object cat"]),
    (&["stat"], &["object show", "bucket show"]),
    (&["find", "tree"], &["object list"]),
    (&["undo"], &["object restore"]),
    (&["tag"], &["object tags", "bucket tags"]),
    (&["legalhold"], &["object hold"]),
    (&["ilm"], &["bucket lifecycle"]),
    (&["version"], &["--version", "bucket versioning"]),
    (&["anonymous"], &["bucket public-access", "bucket policy"]),
    (&["encrypt"], &["bucket encryption"]),
    (&["alias", "configure", "login"], &["profile create"]),
    (&["accesskey", "svcacct"], &["key"]),
    (&["get-caller-identity"], &["whoami"]),
    (&["info"], &["status"]),
    (&["ping", "ready"], &["health"]),
    (&["watch", "logs", "top"], &["trace"]),
    (&["support", "diag", "perf", "speedtest"], &["doctor"]),
    (&["heal"], &["scrub"]),
    (&["reset-store-key"], &["store reset-key"]),
    (&["decommission"], &["drive drain", "node drain"]),
    (&["server", "start", "run"], &["serve"]),
];

/// Other verbs, and ours for them, the most specific first.
const SYNONYMS: &[(&[&str], &[&str])] = &[
    (&["add", "new", "make", "mb", "create"], &["create", "add"]),
    (&["get"], &["download", "show"]),
    (&["put"], &["upload", "set"]),
    (
        &["info", "stat", "head", "describe", "inspect", "show", "status"],
        &["show", "status", "list"],
    ),
    (&["list", "ls", "find"], &["list", "show"]),
    (&["update", "edit", "set"], &["set"]),
    (&["delete", "remove", "rm", "del", "rb", "revoke"], &["delete"]),
    (&["download", "upload"], &["create"]),
    (&["pace"], &["throttle"]),
];

/// The services of `aws`, and `mc admin`.
const PREFIXES: [&str; 5] = ["admin", "iam", "s3", "s3api", "sts"];

/// The commands that these words may mean.
pub(super) fn resolve(root: &Command, words: &[&str]) -> Option<Vec<String>> {
    let (first, rest) = words.split_first()?;
    if PREFIXES.contains(first) {
        return resolve(root, rest);
    }
    if *first == "config" {
        return Some(vec!["config check".to_owned()]);
    }
    if let ["registry", "rm" | "remove", ..] = words {
        return Some(vec!["registry unpublish".to_owned(), "registry delete".to_owned()]);
    }
    if let Some(commands) = look_up(HABITS, first) {
        return Some(commands.iter().copied().map(str::to_owned).collect());
    }
    // `put-bucket-policy` has its verb first.
    let mut verb_last: Vec<_> = first.split('-').collect();
    verb_last.rotate_left(1);
    verb_last.retain(|word| !["access", "configuration", "v2"].contains(word));
    let below = |noun| [&[noun], words].concat();
    let readings = [words.to_vec(), verb_last, below("object"), below("bucket"), below("store")];
    // A noun that exists is not looked for elsewhere.
    let count = if root.find_subcommand(first).is_some() { 1 } else { readings.len() };
    readings[..count].iter().find_map(|words| Some(vec![walk(root, words)?]))
}

/// The command that the words lead to, allowing for plurals and synonyms.
fn walk(mut command: &Command, words: &[&str]) -> Option<String> {
    let mut path = Vec::new();
    for word in words {
        if !command.has_subcommands() {
            break;
        }
        let singular = if *word == "policies" { "policy" } else { word.trim_end_matches('s') };
        let synonyms = look_up(SYNONYMS, word).filter(|_| !path.is_empty()).unwrap_or_default();
        let mut names = [*word, singular].into_iter().chain(synonyms.iter().copied());
        command = names.find_map(|name| command.find_subcommand(name))?;
        path.push(command.get_name());
    }
    (!path.is_empty()).then(|| path.join(" "))
}

fn look_up<'a>(table: &[(&[&str], &'a [&'a str])], word: &str) -> Option<&'a [&'a str]> {
    table.iter().find(|(words, _)| words.contains(&word)).map(|(_, ours)| *ours)
}
