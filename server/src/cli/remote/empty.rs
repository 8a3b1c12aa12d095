//! `coffer empty BUCKET [--prefix P]`: asks for confirmation, sends the request to the server, then
//! shows the progress of the sweep.
//!
//! Once the server has answered, the deletion is permanent. Nothing that happens to this command
//! afterwards changes that, and its messages say so.

use std::io::{self, BufRead, IsTerminal, Write};
use std::time::{Duration, Instant};

use clap::Args;
use coffer_mgmt_api::{EmptyBucket, ListSweeps, Sweep, Sweeps};
use coffer_types::BucketName;
use serde::Serialize;

use super::client::Client;
use super::{RemoteArgs, runtime};
use crate::cli::output::print;
use crate::failure::Failure;
use crate::units;

/// How often the server is asked for its progress.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long the server may be unreachable during the sweep, for example because it restarts.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// What to empty, and how.
#[derive(Args)]
pub(crate) struct EmptyArgs {
    /// Name of the bucket
    #[arg(value_name = "BUCKET")]
    bucket: String,
    /// Delete only keys with this prefix [default: all keys]
    #[arg(long, value_name = "PREFIX", allow_hyphen_values = true)]
    prefix: Option<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Do not wait until the space is reclaimed
    #[arg(long)]
    no_wait: bool,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: RemoteArgs,
}

/// What is to be emptied.
struct Target {
    bucket: BucketName,
    prefix: String,
}

/// The output of `--json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EmptyReport<'a> {
    bucket: &'a BucketName,
    prefix: &'a str,
    /// Whether the sweep is over.
    swept: bool,
    /// What is still being swept.
    sweeps: &'a [Sweep],
}

/// Runs the command.
pub(crate) fn empty(args: &EmptyArgs) -> Result<(), Failure> {
    let target = Target::parse(args)?;
    let client = args.remote.client()?;
    let runtime = runtime()?;
    if !args.yes && !io::stdin().is_terminal() {
        return Err(Failure::usage(
            "standard input is not a terminal, so the command cannot ask for confirmation: add \
             --yes to delete without it",
        ));
    }
    // Everything that is written after this call is kept. A wrong key or a missing bucket also
    // shows here, before the user is asked for confirmation.
    let Sweeps { up_to, .. } = runtime.block_on(client.call(&target.bucket, &ListSweeps {}))?;
    if !args.yes {
        confirm(&target)?;
    }
    let begun = Instant::now();
    let ask = EmptyBucket { prefix: target.prefix.clone(), up_to: Some(up_to) };
    let emptied = runtime.block_on(client.call(&target.bucket, &ask))?;
    if !args.json {
        print(&format!("{} was deleted.\n", target.describe()))?;
    }
    let left = if args.no_wait {
        emptied.sweeps
    } else {
        runtime.block_on(follow(&client, &target, emptied.sweeps))?
    };
    print_report(args.json, &target, &left, begun.elapsed())
}

impl Target {
    fn parse(args: &EmptyArgs) -> Result<Self, Failure> {
        let bucket = BucketName::parse(&args.bucket)
            .map_err(|error| Failure::usage(format!("{:?}: {error}", args.bucket)))?;
        let prefix = match args.prefix.as_deref() {
            // Most likely a shell variable that was not set.
            Some("") => {
                return Err(Failure::usage(
                    "the prefix is empty: leave --prefix out if the whole bucket is meant",
                ));
            }
            prefix => prefix.unwrap_or_default().to_owned(),
        };
        Ok(Self { bucket, prefix })
    }

    fn describe(&self) -> String {
        let Self { bucket, prefix } = self;
        if prefix.is_empty() {
            format!("Everything in the bucket {bucket}")
        } else {
            format!("Everything in the bucket {bucket} that begins with {prefix:?}")
        }
    }

    /// The sweep that frees the target's space: its own, or an earlier one that covers more.
    fn sweep<'a>(&self, sweeps: &'a [Sweep]) -> Option<&'a Sweep> {
        sweeps.iter().find(|sweep| self.prefix.starts_with(&sweep.prefix))
    }
}

fn confirm(target: &Target) -> Result<(), Failure> {
    let describe = target.describe();
    let ask = format!(
        "{describe} will be deleted for good: objects, all their versions, open uploads. Anything \
         written from now on is kept.\nTo continue, type the name of the bucket: "
    );
    let mut line = String::new();
    let mut out = io::stderr().lock();
    let asked = out.write_all(ask.as_bytes()).and_then(|()| out.flush());
    let answered = asked.and_then(|()| io::stdin().lock().read_line(&mut line));
    match answered {
        Ok(_) if line.trim() == target.bucket.as_str() => Ok(()),
        Ok(_) => Err(Failure::failed("the name does not match: nothing was deleted")),
        Err(error) => Err(Failure::failed(format!("could not ask for confirmation: {error}"))),
    }
}

/// Polls the server until the target's sweep is over. Returns the bucket's other unfinished sweeps.
async fn follow(
    client: &Client,
    target: &Target,
    mut sweeps: Vec<Sweep>,
) -> Result<Vec<Sweep>, Failure> {
    let mut progress = Progress::begin();
    let mut last_response = Instant::now();
    while let Some(sweep) = target.sweep(&sweeps) {
        progress.show(sweep);
        tokio::time::sleep(POLL_INTERVAL).await;
        match client.call(&target.bucket, &ListSweeps {}).await {
            Ok(answer) => {
                last_response = Instant::now();
                sweeps = answer.sweeps;
            }
            // Another client deleted the empty bucket.
            Err(error) if error.no_bucket() => sweeps.clear(),
            Err(error) if error.is_transient() && last_response.elapsed() < RECONNECT_TIMEOUT => {}
            Err(error) => {
                return Err(Failure::failed(format!(
                    "everything was deleted and the server is freeing the space, but the progress \
                     cannot be shown: {error}"
                )));
            }
        }
    }
    Ok(sweeps)
}

fn print_report(
    json: bool,
    target: &Target,
    left: &[Sweep],
    took: Duration,
) -> Result<(), Failure> {
    let swept = target.sweep(left).is_none();
    if json {
        let Target { bucket, prefix } = target;
        let report = EmptyReport { bucket, prefix, swept, sweeps: left };
        let text = serde_json::to_string_pretty(&report).expect("plain fields always become JSON");
        return print(&(text + "\n"));
    }
    print(&if swept {
        format!("The space was freed within {:.1} s.\n", took.as_secs_f64())
    } else {
        "The server is freeing the space in the background.\n".to_owned()
    })
}

/// A progress line that is updated in place. Nothing is shown if standard error is not a terminal.
struct Progress {
    shown: bool,
    terminal: bool,
}

impl Progress {
    fn begin() -> Self {
        Self { shown: false, terminal: io::stderr().is_terminal() }
    }

    fn show(&mut self, sweep: &Sweep) {
        if self.terminal {
            self.shown = true;
            let _ = write!(io::stderr(), "\r\u{1b}[K{}", line(sweep));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.shown {
            let _ = write!(io::stderr(), "\r\u{1b}[K");
        }
    }
}

fn line(sweep: &Sweep) -> String {
    let Sweep { swept_versions, swept_delete_markers, swept_bytes, .. } = sweep;
    let bytes = units::bytes(*swept_bytes);
    let what = if sweep.versions_done { ", now the open uploads" } else { "" };
    let rows = swept_versions + swept_delete_markers;
    format!("removed so far: {rows} versions, {bytes}{what}")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        args: EmptyArgs,
    }

    fn target(describe: &[&str]) -> Result<Target, Failure> {
        let line = ["empty"].iter().chain(describe);
        Target::parse(&Line::try_parse_from(line).expect("a command line").args)
    }

    #[test]
    fn the_target_is_told_in_words() {
        let all = target(&["photos"]).expect("valid");
        assert_eq!(all.describe(), "Everything in the bucket photos");
        let some = target(&["photos", "--prefix", "-a\n"]).expect("valid");
        assert_eq!(some.describe(), "Everything in the bucket photos that begins with \"-a\\n\"");
    }

    #[test]
    fn a_forgotten_prefix_or_a_wrong_name_empties_nothing() {
        let forgotten = target(&["photos", "--prefix", ""]).err().expect("refused").to_string();
        assert!(forgotten.contains("leave --prefix out"), "{forgotten}");
        assert!(target(&["Photos"]).err().expect("refused").to_string().contains("Photos"));
    }

    #[test]
    fn progress_is_one_line() {
        let sweep = Sweep {
            prefix: String::new(),
            swept_versions: 12,
            swept_delete_markers: 1,
            swept_bytes: 2_048,
            versions_done: true,
        };
        assert_eq!(line(&sweep), "removed so far: 13 versions, 2.0 KiB, now the open uploads");
    }
}
