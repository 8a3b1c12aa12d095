//! The commands that change the role of a site: a promotion, the end of a conflict, and a rehearsal.

use std::time::{Duration, Instant};

use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{date_time, span};
use coffer_mgmt_api::{
    BeginRehearsal, EndRehearsal, GetSiteStatus, PromoteSite, ResolveSite, SiteMember, SitePair,
    SiteStatus,
};

use super::{describe, describe_rehearsal, pair_of, poll, verify};
use crate::output::{note, warn};
use crate::prompt::Confirmation;
use crate::remote::session::Session;

/// How long after its timeout a promotion may still be preparing its buckets.
const PROMOTION_GRACE: Duration = Duration::from_mins(5);

pub(super) fn promote(
    session: &Session,
    force: bool,
    timeout: Duration,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let before = session.call(&(), &GetSiteStatus {})?;
    let pair = pair_of(&before)?;
    let end_rehearsal = pair.this.role == SiteMember::REHEARSING;
    if end_rehearsal {
        show_rehearsal(pair);
    }
    if force && pair.this.role != SiteMember::PRIMARY {
        warn_of_force(pair);
        confirmation.ask("Promote this site without the primary?")?;
    } else if end_rehearsal {
        confirmation.ask("Discard the rehearsal's writes, and promote this site?")?;
    }
    let timeout_seconds = Some(timeout.as_secs().try_into().unwrap_or(u32::MAX));
    let status = session.call(&(), &PromoteSite { force, timeout_seconds, end_rehearsal })?;
    if !force {
        note("The primary sends its backlog, and stops its writes once little of that is left.");
    }
    await_promotion(session, status, timeout)
}

fn warn_of_force(pair: &SitePair) {
    warn(&match pair.replicated_until {
        Some(time) => format!(
            "changes that the primary acknowledged since {}, {} ago, may be missing here",
            date_time(time),
            span(pair.lag_seconds)
        ),
        None => {
            "this site is not known to have had a complete copy: anything may be missing".into()
        }
    });
    warn(&format!(
        "if {} still runs, it accepts writes until it reaches this site: stop it first",
        pair.other.url
    ));
    if pair.conflict.is_some() {
        warn("the sites have diverged: `coffer site resolve` shows what each of them would lose");
    } else if pair.this.error.is_none() && pair.other.role == SiteMember::PRIMARY {
        warn(
            "the primary has just responded: if it still runs, a promotion without --force loses nothing",
        );
    }
}

fn await_promotion(
    session: &Session,
    mut status: SiteStatus,
    timeout: Duration,
) -> Result<(), Failure> {
    let begun = Instant::now();
    let passing = [SiteMember::DISCARDING, "takingOver", "promoting"];
    while passing.contains(&pair_of(&status)?.this.role.as_str())
        && begun.elapsed() < timeout + PROMOTION_GRACE
    {
        status = poll(session)?;
    }
    if pair_of(&status)?.this.role == SiteMember::PRIMARY {
        return session
            .report(&status, "This site is now the primary. Point the applications here.");
    }
    session.print(&status, || describe(&status))?;
    Err(Failure::failed(
        "this site has not become the primary in time: see `coffer site status` at both sites",
    ))
}

pub(super) fn resolve(session: &Session, confirmation: Confirmation) -> Result<(), Failure> {
    let before = session.call(&(), &GetSiteStatus {})?;
    let pair = pair_of(&before)?;
    let Some(conflict) = &pair.conflict else {
        return Err(Failure::failed("the sites are not in conflict: see `coffer site status`"));
    };
    let Some(id) = conflict.id.clone() else {
        return Err(Failure::failed(
            "the other site does not respond: if it is lost, run `coffer site promote --force`",
        ));
    };
    if [&pair.this, &pair.other].iter().any(|it| it.role == SiteMember::REHEARSING) {
        return Err(Failure::failed(
            "a rehearsal hides what the standby has: first run `coffer site rehearse --end` there",
        ));
    }
    let preview = verify::describe(&verify::compare(session)?);
    describe(&before).lines().chain(preview.lines()).for_each(note);
    confirmation.ask(&format!(
        "Make this site the primary? {} then moves what only it has into a kept bucket.",
        pair.other.url
    ))?;
    await_promotion(session, session.call(&(), &ResolveSite { conflict: id })?, Duration::ZERO)
}

pub(super) fn begin_rehearsal(session: &Session) -> Result<(), Failure> {
    let text = "This site accepts writes until `coffer site rehearse --end` discards them. \
                Meanwhile it gets no objects from the primary.";
    session.report(&session.call(&(), &BeginRehearsal {})?, text)
}

pub(super) fn end_rehearsal(session: &Session, confirmation: Confirmation) -> Result<(), Failure> {
    let before = session.call(&(), &GetSiteStatus {})?;
    if pair_of(&before)?.this.role == SiteMember::REHEARSING {
        show_rehearsal(pair_of(&before)?);
        confirmation.ask("Discard the rehearsal's writes?")?;
    }
    let mut status = session.call(&(), &EndRehearsal {})?;
    while pair_of(&status)?.this.role == SiteMember::DISCARDING {
        status = poll(session)?;
    }
    session.report(&status, "The rehearsal's writes are discarded, and this site catches up.")
}

fn show_rehearsal(pair: &SitePair) {
    for line in describe_rehearsal(pair) {
        note(&line);
    }
}
