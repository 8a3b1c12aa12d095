//! `coffer site put-back`: shows what would be put back, asks, and follows the work of the primary.

use std::time::{Duration, Instant};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::{self as api, GetPutBack, PutBackKept};

use super::POLL_INTERVAL;
use crate::output::{note, warn};
use crate::prompt::Confirmation;
use crate::remote::session::Session;
use crate::terminal::one_line;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// The subject of the failure to reach it.
const OTHER_SITE: &str = "the other site";

#[derive(Args)]
pub(crate) struct PutBack {
    /// Show what would be put back and what would be left, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Put nothing back, and delete the kept buckets with their saved settings
    #[arg(long)]
    discard: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl PutBack {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let preview = follow(session, &PutBackKept { dry_run: true, discard: Vec::new() })?;
        if self.discard {
            return self.discard(session, &preview);
        }
        let needs_answer = self.confirmation.is_needed();
        if self.dry_run || preview.kept.is_empty() || (needs_answer && changes(&preview) == 0) {
            return finish(session, &preview);
        }
        if needs_answer {
            describe(&preview).lines().for_each(note);
        }
        self.confirmation.ask("Put these changes back?")?;
        finish(session, &follow(session, &PutBackKept::default())?)
    }

    fn discard(&self, session: &Session, preview: &api::PutBack) -> Result<(), Failure> {
        let text = report(preview, "Discarding loses what is kept in");
        if self.dry_run || preview.kept.is_empty() {
            session.print(preview, || text)?;
            if !self.dry_run && preview.left > 0 {
                return Err(Failure::failed("nothing was deleted"));
            }
            return check(preview);
        }
        text.lines().for_each(note);
        let unasked = preview.items.iter().any(|it| it.subject == OTHER_SITE);
        let lost = changes(preview) + preview.left + preview.failed - u64::from(unasked);
        if lost > 0 {
            warn(&format!("this loses {} that the primary lacks", count(lost, "change")));
        }
        self.confirmation.ask(&format!("Delete {}?", names(preview)))?;
        let done = follow(session, &PutBackKept { dry_run: false, discard: preview.kept.clone() })?;
        if !done.kept.is_empty() {
            session.report(&done, &format!("Deleted {}.", names(&done)))?;
        }
        check(&done)
    }
}

/// Begins a pass, and returns it once it has reached its end.
fn follow(session: &Session, request: &PutBackKept) -> Result<api::PutBack, Failure> {
    let mut pass = session.call(&(), request)?;
    let (id, mut shown) = (pass.id.clone(), Instant::now());
    while pass.running {
        std::thread::sleep(POLL_INTERVAL);
        pass = session.call(&(), &GetPutBack {})?;
        if pass.id != id {
            return Err(Failure::failed("another request has followed this one: run it again"));
        }
        if shown.elapsed() >= PROGRESS_INTERVAL {
            shown = Instant::now();
            let seen = changes(&pass) + pass.present + pass.left + pass.failed;
            note(&format!("{} so far, {}", count(seen, "change"), bytes(pass.bytes)));
        }
    }
    match &pass.error {
        None => Ok(pass),
        Some(error) => {
            if changes(&pass) > 0 {
                describe(&pass).lines().for_each(note);
            }
            Err(Failure::failed(format!("the command has not finished: {error}")))
        }
    }
}

fn finish(session: &Session, pass: &api::PutBack) -> Result<(), Failure> {
    session.print(pass, || describe(pass))?;
    check(pass)?;
    if !pass.dry_run {
        note("Once you need nothing that was left, run `coffer site put-back --discard`.");
    }
    Ok(())
}

fn check(pass: &api::PutBack) -> Result<(), Failure> {
    match pass.items.iter().find(|it| it.subject == OTHER_SITE) {
        Some(_) if pass.failed == 1 => Err(Failure::failed(
            "the other site cannot be reached, so it was not asked for its kept changes: run the \
             command again when it is back, or `coffer site unpair` if it is lost",
        )),
        _ if pass.failed > 0 => {
            Err(Failure::failed(format!("{} failed", count(pass.failed, "change"))))
        }
        _ => Ok(()),
    }
}

fn changes(pass: &api::PutBack) -> u64 {
    pass.versions + pass.deletions + pass.attributes + pass.settings
}

fn names(pass: &api::PutBack) -> String {
    pass.kept.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn describe(pass: &api::PutBack) -> String {
    report(pass, if pass.dry_run { "Would put back from" } else { "Put back from" })
}

/// The names of the kept buckets follow the `heading`.
fn report(pass: &api::PutBack, heading: &str) -> String {
    if pass.kept.is_empty() {
        let items = pass.items.iter().map(|it| {
            one_line(&format!("{}: {}", it.subject, it.reason.as_deref().unwrap_or_default()))
                + "\n"
        });
        return std::iter::once("No kept changes were found.\n".to_owned()).chain(items).collect();
    }
    let mut lines = vec![
        format!("{heading} {}:", names(pass)),
        format!("Versions: {}, {}", pass.versions, bytes(pass.bytes)),
        format!("Changes of tags, locks and ACLs: {}", pass.attributes),
    ];
    for (title, outcome, total) in [
        ("Deletions", "deletion", pass.deletions),
        ("Settings", "setting", pass.settings),
        ("Left", "left", pass.left),
        ("Failed", "failed", pass.failed),
    ] {
        lines.push(format!("{title}: {total}"));
        let mut rest = total;
        for item in pass.items.iter().filter(|it| it.outcome == outcome) {
            let reason = item.reason.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
            lines.push(format!("  {}{reason}", item.subject));
            rest = rest.saturating_sub(1);
        }
        lines.extend((rest > 0).then(|| format!("  and {rest} more")));
    }
    lines.push(format!("At the primary already: {}", pass.present));
    lines.iter().map(|line| one_line(line) + "\n").collect()
}
