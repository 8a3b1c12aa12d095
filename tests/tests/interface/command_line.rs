//! Commands, flags and settings.

use std::collections::BTreeSet;
use std::fs;

use coffer_tests::{Output, coffer, run_for_output};

use crate::interface::{TIMEOUT, assert_kept, assert_listed, released};

#[test]
fn commands_and_flags_are_kept() {
    let mut current = BTreeSet::new();
    list_command("coffer", "", &mut current);
    // These also work without a verb, and an argument selects that form.
    list_command("coffer audit", " --limit 1", &mut current);
    list_command("coffer backup", " ./target", &mut current);
    let invented = ["coffer serve --port VALUE", "coffer serve --accept-loss VALUE", "coffer stop"];
    for line in released("commands.txt").iter().map(String::as_str).chain(invented) {
        if !current.contains(line) {
            add_if_hidden(line, &mut current);
        }
    }
    assert_listed("commands.txt", &invented, &current);
}

fn help_of(line: &str) -> Output {
    run_for_output(coffer().args(line.split(' ').skip(1)).arg("-h"), TIMEOUT)
}

/// The help does not show old spellings, so they are tried.
fn add_if_hidden(line: &str, lines: &mut BTreeSet<String>) {
    if let Some(flag) = line.strip_suffix(" VALUE") {
        lines.extend(help_of(flag).text.contains("a value is required").then(|| line.to_owned()));
    } else if help_of(line).code == Some(0) {
        if line.rsplit(' ').next().is_some_and(|last| last.starts_with("--")) {
            lines.insert(line.to_owned());
        } else if !line.contains(" -") && !line.contains(" argument ") {
            list_command(line, "", lines);
        }
    }
}

/// Adds what the help of a command and of its subcommands shows, visible aliases included.
fn list_command(command: &str, arguments: &str, lines: &mut BTreeSet<String>) {
    let help = help_of(&format!("{command}{arguments}"));
    assert_eq!(help.code, Some(0), "{command}: {}", help.text);
    lines.insert(command.to_owned());
    let headings = help.text.lines().filter(|line| {
        line.ends_with(':')
            && !line.starts_with(' ')
            && !["Arguments:", "Options:", "Examples:"].contains(line)
    });
    for entry in headings.flat_map(|heading| entries(&help.text, heading)) {
        let names = entry.split(' ').take(1).chain(aliases(&entry));
        for name in names.filter(|name| *name != "help") {
            list_command(&format!("{command} {name}"), "", lines);
        }
    }
    for (position, entry) in (1..).zip(entries(&help.text, "Arguments:")) {
        let argument = format!("{command} argument {position}");
        let name = entry.split(' ').next().unwrap_or_default();
        lines.extend(name.starts_with('[').then(|| format!("{argument} optional")));
        lines.extend(name.ends_with("...").then(|| format!("{argument} repeated")));
        lines.insert(argument);
    }
    for entry in entries(&help.text, "Options:") {
        let usage = entry.split("  ").next().unwrap_or_default();
        let value = if usage.contains('<') { " VALUE" } else { "" };
        let names = usage.split([' ', ',']).filter(|word| word.starts_with('-'));
        for name in names.chain(aliases(&entry)).filter(|name| !["-h", "--help"].contains(name)) {
            let flag = format!("{command} {name}");
            lines.extend(note(&entry, "possible values").map(|value| format!("{flag} = {value}")));
            let variables = note(&entry, "env").filter_map(|it| it.split('=').next());
            lines.extend(variables.map(|variable| format!("{flag} from {variable}")));
            lines.insert(flag + value);
        }
    }
}

/// The entries below a heading of the help, each on one line.
fn entries(help: &str, heading: &str) -> Vec<String> {
    let lines = help.lines().skip_while(|line| *line != heading).skip(1);
    let mut entries: Vec<String> = Vec::new();
    for line in lines.take_while(|line| line.is_empty() || line.starts_with(' ')) {
        let continues = line.is_empty() || line.starts_with("        ");
        match entries.last_mut().filter(|_| continues) {
            Some(entry) => entry.extend(["  ", line.trim()]),
            None => entries.push(line.trim().to_owned()),
        }
    }
    entries
}

fn aliases(entry: &str) -> impl Iterator<Item = &str> {
    note(entry, "alias").chain(note(entry, "aliases"))
}

/// The values of a note such as `[possible values: keep, delete]`.
fn note<'a>(entry: &'a str, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let rest = entry.split_once(&format!("[{name}: ")).map(|(_, rest)| rest);
    rest.and_then(|rest| rest.split(']').next()).into_iter().flat_map(|list| list.split(", "))
}

#[test]
fn settings_and_their_variables_are_kept() {
    let folder = tempfile::tempdir().expect("a directory");
    // An empty value changes nothing, but `config check` still names its source.
    let check = |file: &str, variable: Option<&str>| {
        fs::write(folder.path().join("coffer.toml"), file).expect("written");
        let mut command = coffer();
        command.args(["config", "check"]).current_dir(folder.path());
        run_for_output(command.envs(variable.map(|name| (name, ""))), TIMEOUT)
    };
    let invented = [
        "key s3.port",
        "variable COFFER_NO_SUCH_THING",
        "other-variable COFFER_NO_SUCH_THING",
        "account-key password",
    ];
    assert_kept("settings.txt", &invented, |line| match line.split_once(' ').expect(line) {
        ("key", key) => {
            let output = check(&format!("{key} = \"\""), None);
            output.text.contains("coffer.toml:1") && !output.text.contains("unknown key")
        }
        ("variable", name) => {
            let output = check("", Some(name));
            output.code == Some(0) && output.text.contains(&format!(" {name}\n"))
        }
        ("other-variable", name) => {
            let output = check("", Some(name));
            output.code == Some(0) && !output.text.contains(name)
        }
        ("account-key", key) => {
            let output = check(&format!("[[bootstrap_account]]\n{key} = \"\""), None);
            output.text.contains("lacks") && !output.text.contains("unknown key")
        }
        _ => panic!("not a kind of setting: {line}"),
    });
}
