//! `coffer scrub`: asks a running server for a pass of the scrub, and shows its status afterwards.

use std::thread;

use clap::Args;
use coffer_mgmt_api::{BeginScrub, CancelScrub, GetScrub};
use coffer_server::backup::messages::{ProgressSample, RateMeter};
use coffer_server::failure::Failure;
use coffer_storage_engine::backup::Stage;

use super::drive::only_node;
use super::status::{StatusArgs, status};
use crate::progress::{POLL_INTERVAL, ProgressLine};

#[derive(Args)]
pub(crate) struct ScrubArgs {
    /// Cancel the running scrub; Ctrl-C only stops waiting for it
    #[arg(long)]
    cancel: bool,
    /// Return immediately; `coffer status` shows the progress
    #[arg(long, conflicts_with = "cancel")]
    no_wait: bool,
    #[command(flatten)]
    status: StatusArgs,
}

/// Runs the command.
pub(crate) fn scrub(args: &ScrubArgs) -> Result<(), Failure> {
    let server = &args.status.server;
    only_node(server)?;
    if args.cancel {
        return server.call(&CancelScrub {});
    }
    let mut scrub = server.call(&BeginScrub {})?;
    if args.no_wait {
        return Ok(());
    }
    let (before, mut line, mut rate_meter) =
        (scrub.last, ProgressLine::new(), RateMeter::default());
    while let Some(pass) = scrub.running.filter(|_| scrub.last == before) {
        line.show(&rate_meter.describe(ProgressSample {
            stage: Stage::Bytes,
            done: pass.done,
            expected: pass.expected,
        }));
        thread::sleep(POLL_INTERVAL);
        scrub = server.call(&GetScrub {})?;
    }
    drop(line);
    let Some(pass) = scrub.last.filter(|_| scrub.last != before) else {
        return Err(Failure::failed(
            "the scrub was stopped before it finished: see `coffer status`",
        ));
    };
    status(&args.status)?;
    if pass.damaged > 0 {
        let text = "the scrub found corruption in data that has since been repaired or deleted: \
             check the drive";
        return Err(Failure::found(text));
    }
    Ok(())
}
