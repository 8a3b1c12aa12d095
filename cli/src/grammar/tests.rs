//! The whole tree of commands follows the grammar, and mistakes get advice.

use super::*;
use crate::command_tree;

fn parsed(line: &str) -> Result<ArgMatches, Error> {
    parse(command_tree(), line.split(' ').map(OsString::from).collect())
}

fn message(line: &str) -> String {
    parsed(line).expect_err(line).to_string()
}

fn check_rules(command: &Command) {
    let path = command.get_bin_name().unwrap_or_default();
    let name = command.get_name();
    assert!(
        !["ls", "rm", "get", "info", "describe", "new", "update", "edit"].contains(&name),
        "{path}"
    );
    let verb = |word| command.find_subcommand(word).map(Command::get_name);
    assert_eq!(verb("ls"), verb("list"), "{path}");
    assert_eq!(verb("rm"), verb("delete").filter(|_| name != "registry"), "{path}");
    let flags: Vec<_> = command.get_arguments().filter_map(clap::Arg::get_long).collect();
    for other in ["preview", "simulate", "who", "username", "confirm", "assume-yes"] {
        assert!(!flags.contains(&other), "{path} --{other}");
    }
    if flags.contains(&"endpoint") {
        assert!(CONNECTION_FLAGS.iter().all(|flag| flags.contains(flag)), "{path}");
    }
    command.get_subcommands().for_each(check_rules);
}

#[test]
fn all_commands_use_the_same_verbs_and_flags() {
    let mut root = command_tree().disable_help_subcommand(true);
    root.build();
    check_rules(&root);
    let single_words = root.get_subcommands().filter(|command| !command.has_subcommands());
    assert_eq!(
        single_words.map(Command::get_name).collect::<Vec<_>>().join(" "),
        "serve restore status scrub trace doctor whoami health env api signin completions man"
    );
}

#[test]
fn the_help_has_every_command_and_only_valid_examples() {
    let root = command_tree();
    let mut listed: Vec<_> = help::TASKS.iter().flat_map(|task| task.commands).copied().collect();
    let mut all: Vec<_> = root.get_subcommands().map(Command::get_name).collect();
    listed.sort_unstable();
    all.sort_unstable();
    assert_eq!(listed, all);
    for line in help::EXAMPLES {
        parsed(line).expect(line);
    }
    for command in guesses::HABITS.iter().flat_map(|(_, commands)| *commands) {
        assert_eq!(
            parsed(&format!("{command} -h")).expect_err(command).exit_code(),
            0,
            "{command}"
        );
    }
}

#[test]
fn short_verbs_and_the_position_of_global_flags_change_nothing() {
    for (other, canonical) in [
        ("--json --profile a drive ls", "drive list --json --profile a"),
        ("node --endpoint=a list", "node list --endpoint=a"),
        ("bucket --endpoint a list --endpoint b", "bucket list --endpoint b"),
        ("--profile bucket bucket empty empty", "bucket empty --profile bucket empty"),
        ("backup --json ls", "backup list --json"),
        ("bucket quota rm photos", "bucket quota delete photos"),
    ] {
        assert!(parsed(other).expect(other) == parsed(canonical).expect(canonical), "{other}");
    }
}

#[test]
fn a_noun_without_its_verb_does_nothing() {
    for line in ["backup", "backup ./b", "backup --take-over", "audit", "bucket quota photos 1GB"] {
        assert_eq!(parsed(line).expect_err(line).exit_code(), 2, "{line}");
    }
}

#[test]
fn a_line_with_two_meanings_is_rejected() {
    assert!(message("--profile a bucket list --endpoint b").contains("only one of"));
    assert!(message("--profile a store reset-key --yes").contains("--profile"));
    assert!(message("serve stop").contains("not a verb"));
    assert!(message("bucket create ab\u{a0}c").contains("not '<U+00A0>'"));
    assert!(message("user create a --no-share").contains("--read"));
}

#[test]
fn a_search_that_excludes_words_is_told_how() {
    for (text, word) in [("-sys", "-sys"), ("http -tag:net --mine", "-tag:net"), ("-http", "-http")]
    {
        let message = message(&format!("registry search {text}"));
        assert!(message.contains(&format!("\"{word}\"")) && message.contains("`--`"), "{message}");
        parsed(&format!("registry search -- {word}")).expect(word);
    }
    assert!(message("registry search --mien").contains("--mine"));
    assert_eq!(parsed("registry search -h").expect_err("help").exit_code(), 0);
}

#[test]
fn habits_from_other_tools_name_the_right_command() {
    for (guess, meant) in [
        ("s3 ls s3://photos", "object list"),
        ("--profile a mb photos", "bucket create"),
        ("cat photos/a", "object cat"),
        ("rm photos/a", "object delete"),
        ("quota set photos", "bucket quota set"),
        ("check data", "store check"),
        ("reset-store-key data", "store reset-key"),
        ("drive pace 1", "drive throttle"),
        ("token revoke a", "token delete"),
        ("admin user add a", "user create"),
        ("admin config get", "config check"),
        ("user info a", "user show"),
        ("buckets list", "bucket list"),
        ("share download photos/a", "share create"),
        ("s3api put-bucket-lifecycle-configuration --bucket a", "bucket lifecycle set"),
        ("s3api list-objects-v2", "object list"),
        ("iam create-access-key", "key create"),
        ("sts get-caller-identity", "whoami"),
        ("registry rm a", "registry unpublish"),
        ("registry remove a b 1", "registry unpublish"),
        ("object cp ./a photos/", "object upload"),
    ] {
        let message = message(guess);
        assert!(message.contains(&format!("`coffer {meant}`")), "{guess}: {message}");
    }
    assert!(message("node drain a --preview").contains("use --dry-run"));
}
