//! Input from the user: confirmations, passwords, and text files or standard input.
//!
//! A reply on a terminal confirms the preview that was shown, and nothing more. `--yes` has seen no
//! preview, so it confirms what the arguments name when the command starts. It is not bound to an
//! earlier `--dry-run`, which may be of any age, and another user's.

use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::text_file::read_text;
use coffer_mgmt_api::Hidden;
use coffer_types::text_file;
use zeroize::Zeroizing;

use super::terminal::one_line;

/// Far above any password or policy. It stops an endless pipe from using all memory.
const STDIN_MAX: usize = 1 << 20;

/// The flag of commands that ask before they delete.
#[derive(Args, Clone, Copy)]
pub(crate) struct Confirmation {
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

impl Confirmation {
    pub(crate) fn is_needed(self) -> bool {
        !self.yes
    }

    /// Fails if confirmation is needed but cannot be asked for.
    pub(crate) fn check_possible(self) -> Result<(), Failure> {
        if self.yes || io::stdin().is_terminal() {
            return Ok(());
        }
        Err(Failure::usage(
            "cannot ask for confirmation because standard input is not a terminal: add --yes",
        ))
    }

    /// Asks a question that is answered with yes or no.
    pub(crate) fn ask(self, question: &str) -> Result<(), Failure> {
        self.require(&format!("{} [y/N] ", one_line(question)), |reply| {
            ["y", "yes"].contains(&reply.to_lowercase().as_str())
        })
    }

    /// Asks only in a terminal, for commands that scripts run without `--yes`.
    pub(crate) fn ask_in_terminal(self, question: &str) -> Result<(), Failure> {
        if io::stdin().is_terminal() { self.ask(question) } else { Ok(()) }
    }

    /// After the user has confirmed a preview, which may have taken long, fails unless a new preview
    /// shows nothing more.
    pub(crate) fn recheck(
        self,
        is_within_preview: impl FnOnce() -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        if self.yes || !io::stdin().is_terminal() || is_within_preview()? {
            return Ok(());
        }
        Err(Failure::failed(
            "more would be removed by now than was shown, so nothing was changed: run the command again",
        ))
    }

    /// Asks a question that describes what the server has now, and fails if it no longer does.
    pub(crate) fn ask_about(
        self,
        question: impl Fn() -> Result<String, Failure>,
    ) -> Result<(), Failure> {
        if self.yes {
            return Ok(());
        }
        let shown = question()?;
        self.ask(&shown)?;
        if question()? == shown {
            return Ok(());
        }
        Err(Failure::failed(
            "that has changed since it was shown, so nothing was deleted: run the command again",
        ))
    }

    /// Asks for the name of a bucket, before data in it is deleted permanently.
    pub(crate) fn ask_for_name(self, warning: &str, bucket: &str) -> Result<(), Failure> {
        let prompt = format!("{}\nTo continue, type the name of the bucket: ", one_line(warning));
        self.require(&prompt, |reply| reply == bucket)
    }

    fn require(self, prompt: &str, confirms: impl Fn(&str) -> bool) -> Result<(), Failure> {
        self.check_possible()?;
        if self.yes {
            return Ok(());
        }
        let mut reply = String::new();
        write!(io::stderr(), "{prompt}")
            .and_then(|()| io::stdin().lock().read_line(&mut reply))
            .map_err(|error| Failure::failed(format!("cannot ask for confirmation: {error}")))?;
        if confirms(reply.trim()) {
            Ok(())
        } else {
            Err(Failure::failed("not confirmed: nothing was changed"))
        }
    }
}

/// Where a password comes from. It is never an argument, which other local users could read.
#[derive(Args)]
pub(crate) struct PasswordArgs {
    /// Read the password from this file; - reads standard input
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Prompt for the password on the terminal
    #[arg(long, conflicts_with = "password_file")]
    ask_password: bool,
}

impl PasswordArgs {
    /// The password, if one of the flags is given.
    pub(crate) fn optional(&self) -> Result<Option<Hidden>, Failure> {
        (self.password_file.is_some() || self.ask_password).then(|| self.required()).transpose()
    }

    /// The password from the file, or else from the terminal.
    pub(crate) fn required(&self) -> Result<Hidden, Failure> {
        let Some(file) = &self.password_file else { return prompt_for_password() };
        read_secret(file, "password")
    }
}

/// The only line of a file, or of standard input for `-`. Messages call it `kind`.
pub(crate) fn read_secret(file: &Path, kind: &str) -> Result<Hidden, Failure> {
    let text = read_input(file)?;
    let name = input_name(file);
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    match (lines.next(), lines.next()) {
        (None, _) => Err(Failure::usage(format!("{name} contains no {kind}"))),
        (_, Some(_)) => Err(Failure::usage(format!(
            "{name} has several lines: it must contain only the {kind}"
        ))),
        // It cannot be known whether the spaces belong to the secret.
        (Some(secret), None) if secret.trim() != secret => Err(Failure::usage(format!(
            "the {kind} in {name} starts or ends with white space: remove it"
        ))),
        (Some(secret), None) => Ok(Hidden::new(secret)),
    }
}

fn prompt_for_password() -> Result<Hidden, Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage(
            "cannot prompt for a password because standard input is not a terminal: use \
             --password-file",
        ));
    }
    let prompt = |label| {
        rpassword::prompt_password(label)
            .map(Zeroizing::new)
            .map_err(|error| Failure::failed(format!("cannot read the password: {error}")))
    };
    let password = prompt("Password: ")?;
    if password != prompt("Repeat the password: ")? {
        return Err(Failure::failed("the passwords do not match"));
    }
    Ok(Hidden::new(password.as_str()))
}

/// Whether a file argument stands for standard input or output.
pub(crate) fn is_standard_stream(file: &Path) -> bool {
    file == Path::new("-")
}

/// A file argument as messages name it.
pub(crate) fn input_name(file: &Path) -> String {
    if is_standard_stream(file) { "standard input".to_owned() } else { file.display().to_string() }
}

/// The text of a file, or of standard input for `-`, in any encoding that editors save.
pub(crate) fn read_input(file: &Path) -> Result<Zeroizing<String>, Failure> {
    if !is_standard_stream(file) {
        return read_text(file).map_err(|error| Failure::usage(error.describe(file)));
    }
    let unreadable = |why: String| Failure::usage(format!("cannot read standard input: {why}"));
    let mut bytes = Zeroizing::new(Vec::with_capacity(STDIN_MAX + 1));
    let read = io::stdin().take(STDIN_MAX as u64 + 1).read_to_end(&mut bytes);
    if read.map_err(|error| unreadable(error.to_string()))? > STDIN_MAX {
        return Err(unreadable("it is larger than 1 MiB".to_owned()));
    }
    text_file::decode(&bytes).map(Zeroizing::new).map_err(|error| unreadable(error.to_string()))
}
