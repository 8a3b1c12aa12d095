//! `coffer registry --help`: the subcommands by task.

use std::fmt::Write as _;

use clap::Subcommand;

use super::Command;

struct Task {
    heading: &'static str,
    commands: &'static [&'static str],
}

#[rustfmt::skip]
const TASKS: [Task; 9] = [
    Task { heading: "Repositories", commands: &["create", "quickstart", "list", "show", "set", "delete", "reserve"] },
    Task { heading: "Caches and groups", commands: &["status", "test", "advisories", "release-name"] },
    Task { heading: "Packages", commands: &["search", "package", "image", "graph", "copy", "yank", "unpublish", "restore", "forget"] },
    Task { heading: "Access", commands: &["token", "owner", "namespace", "trust"] },
    Task { heading: "Web pages and statistics", commands: &["discover", "feature", "category", "alias", "comment", "star", "usage"] },
    Task { heading: "Maintenance", commands: &["cleanup", "purge", "verify", "reindex"] },
    Task { heading: "Transfer and replicas", commands: &["export", "import", "promote", "demote"] },
    Task { heading: "Declarative repositories", commands: &["schema", "publish", "tag", "untag", "samples", "sweep", "stats", "keys"] },
    Task { heading: "Declarative upstreams and replication", commands: &["secret", "follow", "unfollow", "replication", "events"] },
];

fn subcommands() -> clap::Command {
    Command::augment_subcommands(clap::Command::new("registry"))
}

pub(super) fn template() -> String {
    let (all, mut template) = (subcommands(), "{about}\n\n{usage-heading} {usage}\n".to_owned());
    for Task { heading, commands } in TASKS {
        let _ = writeln!(template, "\n{heading}:");
        for command in commands.iter().filter_map(|name| all.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let summary = about.split(';').next().unwrap_or_default();
            let _ = writeln!(template, "  {:14}{summary}", command.get_name());
        }
    }
    template + "\nOptions:\n{options}{after-help}"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_subcommand_is_in_one_task() {
        let all = subcommands();
        let mut defined: Vec<_> = all.get_subcommands().map(clap::Command::get_name).collect();
        let mut listed = TASKS.map(|task| task.commands).concat();
        defined.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, defined);
    }
}
