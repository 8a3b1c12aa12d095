//! The rules that all commands follow: `coffer NOUN VERB`, with global flags in any position.
//!
//! A command line is brought into that form before clap parses it, so each command is defined once.

mod guesses;
mod help;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Command, Error};

use crate::terminal;

/// The flags that select a server and a key. Each takes a value.
pub(crate) const CONNECTION_FLAGS: [&str; 5] =
    ["endpoint", "profile", "data-dir", "credentials", "ca"];

/// How Rust and clap describe an invalid number, and what users read instead.
const NUMBER_ERRORS: [(&str, &str); 6] = [
    ("invalid digit found in string", "expected a whole number"),
    ("cannot parse integer from empty string", "expected a whole number"),
    ("number too large to fit in target type", "the number is too large"),
    ("number would be zero for non-zero type", "expected 1 or more"),
    ("..18446744073709551615", " or more"),
    ("..=", " to "),
];

/// Adds the short verbs and the overview to the definition of the commands.
pub(crate) fn complete(root: Command) -> Command {
    help::with_overview(with_short_verbs(root))
}

fn with_short_verbs(noun: Command) -> Command {
    // A user who types `registry rm` may mean one version, so it must not delete the repository.
    let has_rm = noun.get_name() != "registry";
    noun.mut_subcommands(|verb| match verb.get_name() {
        "list" => verb.visible_alias("ls"),
        "delete" if has_rm => verb.visible_alias("rm"),
        "remove" => verb.visible_aliases(["delete", "rm"]),
        _ => with_short_verbs(verb),
    })
}

/// Parses the arguments that follow the program's name.
pub(crate) fn parse(root: Command, arguments: VecDeque<OsString>) -> Result<ArgMatches, Error> {
    let line = Line::read(&root, arguments);
    if let Some(advice) = line.advice(&root) {
        return Err(Error::raw(ErrorKind::InvalidSubcommand, advice));
    }
    let flag_advice = line.exclusion_advice().or_else(|| line.dry_run_advice());
    let words = line.in_order();
    let matches = root.try_get_matches_from(words).map_err(|mut error| {
        // `-http` begins with the flag for help.
        let is_flag = matches!(error.kind(), ErrorKind::UnknownArgument | ErrorKind::DisplayHelp);
        if let Some(advice) = flag_advice.filter(|_| is_flag) {
            return Error::raw(ErrorKind::UnknownArgument, advice);
        }
        // An unknown flag is rarely meant as a value, which clap would explain how to pass.
        if error.kind() == ErrorKind::UnknownArgument {
            error.remove(clap::error::ContextKind::Suggested);
        }
        error
    })?;
    let leaf = std::iter::successors(Some(&matches), |it| Some(it.subcommand()?.1)).last();
    let leaf = leaf.unwrap_or(&matches);
    check_one_server(leaf)?;
    if matches!(matches.subcommand_name(), Some("serve" | "signin")) {
        check_drive_is_no_verb(leaf)?;
    }
    Ok(matches)
}

/// Prints the help, or a usage error with the prefix of all other errors.
pub(crate) fn report(error: &Error) -> ExitCode {
    let text = error.to_string();
    let Some(message) = text.strip_prefix("error: ") else { error.exit() };
    let message = NUMBER_ERRORS
        .iter()
        .fold(message.to_owned(), |text, (rust, plain)| text.replace(rust, plain));
    let _ = writeln!(io::stderr(), "coffer: {}", terminal::lines(message.trim_end()));
    ExitCode::from(2)
}

/// A command line, split after the last word that names a command.
struct Line<'a> {
    command: &'a Command,
    path: Vec<&'a str>,
    /// The global flags up to there.
    flags: Vec<GlobalFlag>,
    rest: VecDeque<OsString>,
}

struct GlobalFlag {
    name: &'static str,
    words: Vec<OsString>,
}

impl<'a> Line<'a> {
    fn read(root: &'a Command, rest: VecDeque<OsString>) -> Self {
        let mut line = Self { command: root, path: Vec::new(), flags: Vec::new(), rest };
        while line.command.has_subcommands()
            && let Some(word) = line.rest.pop_front()
        {
            if let Some(name) = global_flag(&word) {
                let has_value = name != "json" && !word.as_encoded_bytes().contains(&b'=');
                let mut words = vec![word];
                words.extend(line.rest.pop_front_if(|_| has_value));
                line.flags.retain(|earlier| earlier.name != name);
                line.flags.push(GlobalFlag { name, words });
            } else if let Some(command) = line.command.find_subcommand(&word) {
                line.command = command;
                line.path.push(command.get_name());
            } else if word == "help" && line.rest.iter().all(|word| word != "--") {
                // As a flag, it works with global flags in any position.
                line.rest.push_back("--help".into());
            } else {
                line.rest.push_front(word);
                break;
            }
        }
        line
    }

    fn asks_for_help(&self) -> bool {
        self.rest.front().is_some_and(|word| word == "-h" || word == "--help")
    }

    /// A package search excludes words with a dash, which clap would read as short flags.
    fn exclusion_advice(&self) -> Option<String> {
        let mut words = self.rest.iter().map_while(|word| word.to_str().filter(|it| *it != "--"));
        let is_exclusion = |word: &&str| {
            word.strip_prefix('-')
                .is_some_and(|it| !it.starts_with('-') && !["", "h"].contains(&it))
        };
        let word = words.find(is_exclusion).filter(|_| self.path == ["registry", "search"])?;
        Some(format!(
            "\"{word}\" would be read as a flag: put the flags first, then `--`, then the text, as \
             in `coffer registry search -- http -tag:net`"
        ))
    }

    /// clap would suggest `--profile`.
    fn dry_run_advice(&self) -> Option<String> {
        let has_dry_run = self.command.get_arguments().any(|it| it.get_long() == Some("dry-run"));
        (has_dry_run && self.rest.iter().any(|word| word == "--preview"))
            .then(|| "there is no flag --preview: use --dry-run".to_owned())
    }

    /// What to use instead of a word that is no command here, if that is known.
    fn advice(&self, root: &Command) -> Option<String> {
        if !self.command.has_subcommands() {
            return None;
        }
        let rest: Vec<_> = self.rest.iter().map_while(|word| word.to_str()).collect();
        let unknown = rest.first().filter(|word| !word.starts_with('-'))?;
        let meant = guesses::resolve(root, &[&self.path[..], &rest].concat())?;
        let typed = [&self.path[..], &[unknown]].concat().join(" ");
        Some(format!(
            "`coffer {typed}` is not a command: use `coffer {}`",
            meant.join("` or `coffer ")
        ))
    }

    fn in_order(mut self) -> Vec<OsString> {
        // The last occurrence of a flag counts.
        let options = self.rest.iter().take_while(|word| *word != "--");
        let repeated: Vec<_> = options.filter_map(global_flag).collect();
        self.flags.retain(|flag| !repeated.contains(&flag.name));
        // clap would complain about these flags, instead of showing which commands there are.
        if self.path.is_empty() || self.asks_for_help() {
            self.flags.clear();
        }
        let path = ["coffer"].into_iter().chain(self.path).map(OsString::from);
        path.chain(self.flags.into_iter().flat_map(|flag| flag.words)).chain(self.rest).collect()
    }
}

fn global_flag(word: &OsString) -> Option<&'static str> {
    let name = word.as_encoded_bytes().strip_prefix(b"--")?.split(|byte| *byte == b'=').next()?;
    CONNECTION_FLAGS.into_iter().chain(["json"]).find(|flag| flag.as_bytes() == name)
}

/// clap's own check for conflicts would also count `COFFER_ENDPOINT`, which the others override.
fn check_one_server(matches: &ArgMatches) -> Result<(), Error> {
    let given = matches.ids().filter(|id| {
        ["endpoint", "profile", "data_dir"].contains(&id.as_str())
            && matches.value_source(id.as_str()) == Some(ValueSource::CommandLine)
    });
    if given.count() > 1 {
        let message = "give only one of --endpoint, --profile and --data-dir";
        return Err(Error::raw(ErrorKind::ArgumentConflict, message));
    }
    Ok(())
}

/// `coffer serve stop` must not start a new store.
fn check_drive_is_no_verb(matches: &ArgMatches) -> Result<(), Error> {
    let verbs = ["create", "help", "list", "restart", "start", "status", "stop"];
    match matches.get_one::<String>("drives") {
        Some(word) if verbs.contains(&word.as_str()) && !Path::new(word).exists() => {
            let message = format!(
                "this command takes a data directory, not a verb; for a new one, write ./{word}"
            );
            Err(Error::raw(ErrorKind::InvalidSubcommand, message))
        }
        _ => Ok(()),
    }
}
