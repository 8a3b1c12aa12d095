//! The primary and its standby: their roles, the lag, and what needs an operator.

mod actions;
mod tasks;

use coffer_mgmt_api::{
    CopyState, EndRehearsal, GetSiteStatus, KeptBucket, SiteMember, SitePair, SiteStatus,
};
use leptos::prelude::*;

use super::bucket::Place;
use super::deliveries::detail;
use super::dialogs::Dialogs;
use crate::parts::{self, Mood};
use crate::{browser, format, live, text};

/// Its address.
pub(crate) const PATH: &str = "/site";

/// The page.
pub(crate) fn page() -> AnyView {
    let (page, live) = (Dialogs::new(), live::watch::<GetSiteStatus>());
    parts::flag("coffer site pair", text::site_pair());
    parts::flag("coffer site unpair", text::site_unpair());
    parts::flag("coffer site resolve", text::site_resolve());
    parts::flag("coffer site put-back", text::site_put_back());
    parts::flag("coffer site status", text::site());
    let content = parts::loaded(live, move |status| {
        let SiteStatus { pair, kept, not_replicated, .. } = status;
        let buttons = actions::all(pair.as_ref(), !kept.is_empty(), page);
        let buttons = vec![untrack(|| parts::age(live)), buttons].into_any();
        let mut all = vec![parts::head(text::site(), text::site_why(), buttons)];
        all.extend(kept.into_iter().map(kept_note));
        match pair {
            None => {
                let why = if actions::is_root(page) {
                    text::site_none()
                } else {
                    text::site_needs_root()
                };
                all.push(parts::within("card", parts::nothing(why)));
            }
            Some(pair) => {
                all.extend(notes(&pair, page));
                all.extend([figures(&pair), sites(&pair), failures(pair)]);
                all.push(detail(&text::site_not_replicated(not_replicated.join("; "))));
            }
        }
        all.into_any()
    });
    vec![content, page.outlet()].into_any()
}

fn notes(pair: &SitePair, page: Dialogs) -> Vec<AnyView> {
    let mut all = Vec::new();
    if let Some(conflict) = &pair.conflict {
        let [here, there] = [conflict.changed_here, conflict.changed_there]
            .map(|time| time.map_or_else(text::site_unknown_time, browser::local));
        let why = text::site_conflict_why(here, there).into_any();
        all.push(parts::note(Mood::Bad, text::site_conflict(), why, actions::resolve(pair, page)));
    }
    if !pair.different_settings.is_empty() {
        let why = text::site_configuration_why(pair.different_settings.join(", ")).into_any();
        all.push(parts::note(Mood::Warning, text::site_configuration(), why, ().into_any()));
    }
    if pair.has_waiting_grants {
        all.push(parts::note(Mood::Plain, text::site_grants_wait(), ().into_any(), ().into_any()));
    }
    if pair.this.role == SiteMember::REHEARSING {
        let why = text::site_rehearse_effect().into_any();
        all.push(parts::note(Mood::Warning, text::site_rehearsing(), why, ().into_any()));
        // Others get an empty list, which would read as no changes.
        if page.session.may::<EndRehearsal>() {
            all.push(parts::within("card", rehearsal(pair)));
        }
    }
    all
}

/// What the rehearsal has changed.
fn rehearsal(pair: &SitePair) -> AnyView {
    if pair.rehearsal.is_empty() {
        return parts::nothing(text::site_rehearsal_unchanged());
    }
    let rows = pair.rehearsal.iter().map(|bucket| {
        let name = bucket.name.to_string();
        let name = if bucket.is_new { text::site_new_bucket(name) } else { name };
        let mut cells = vec![parts::datum("wrap", name)];
        for count in [bucket.written, bucket.removed, bucket.changed] {
            cells.push(parts::datum("", format::count(count)));
        }
        parts::row(cells)
    });
    let columns = vec![
        ("", text::site_bucket()),
        ("", text::site_written()),
        ("", text::site_removed()),
        ("", text::site_changed()),
    ];
    parts::table(columns, rows.collect())
}

fn kept_note(KeptBucket { name, .. }: KeptBucket) -> AnyView {
    let title = text::site_kept(name.to_string());
    let open = parts::link_button("btn", text::site_kept_open(), Place::root(name).link());
    parts::note(Mood::Warning, title, text::site_kept_why().into_any(), open)
}

fn figures(pair: &SitePair) -> AnyView {
    let until = pair
        .replicated_until
        .map_or_else(text::site_incomplete, |time| text::site_until(browser::local(time)));
    let pending = text::site_pending(format::count(pair.pending_buckets));
    let lag = format::lasting(pair.lag_seconds.saturating_mul(1_000));
    let state = match pair.copy {
        CopyState::Current => parts::badge(Mood::Good, text::site_current()),
        CopyState::Behind => parts::badge(Mood::Warning, text::site_behind(lag)),
        CopyState::NotUpdated => parts::badge(Mood::Warning, text::site_not_updated(lag)),
        CopyState::CutOff => parts::badge(Mood::Bad, text::site_cut_off(lag)),
        CopyState::Unknown => lag.into_any(),
    };
    parts::figures(vec![
        parts::figure(text::site_lag(), state, until),
        parts::figure(text::site_backlog(), format::count(pair.backlog), pending),
        parts::figure(text::site_failed(), format::count(pair.failed_keys), String::new()),
    ])
}

fn sites(pair: &SitePair) -> AnyView {
    let row = |name: String, site: &SiteMember, more: Vec<AnyView>| {
        let mut state = vec![parts::badge(Mood::Plain, format::capitalized(site.role_text()))];
        state.extend(more);
        parts::row(vec![
            parts::cell("", name.into_any()),
            parts::datum("wrap", site.url.clone()),
            parts::cell("wrap health", state.into_any()),
        ])
    };
    // An error is about reaching or updating the peer, so it belongs in the peer's row.
    let error =
        |of: &SiteMember| of.error.as_deref().map(|it| parts::within("sub", parts::words(it)));
    let is_cut_off = pair.copy == CopyState::CutOff;
    let here = Vec::from_iter(error(&pair.other).filter(|_| !is_cut_off));
    let mut there =
        Vec::from_iter(is_cut_off.then(|| parts::badge(Mood::Bad, text::site_unreachable())));
    there.extend(error(&pair.this));
    there.extend(pair.last_contact.map(|time| detail(&text::site_contact(browser::local(time)))));
    let columns =
        vec![("", text::site_column()), ("", text::site_address()), ("health", text::site_role())];
    let rows =
        vec![row(text::site_this(), &pair.this, here), row(text::site_other(), &pair.other, there)];
    parts::within("card", parts::table(columns, rows))
}

fn failures(pair: SitePair) -> AnyView {
    if pair.failures.is_empty() {
        return ().into_any();
    }
    let rows = pair.failures.into_iter().map(|failure| {
        let key = format::without_bidi(&format!("{}/{}", failure.bucket, failure.key));
        parts::row(vec![parts::datum("wrap", key), parts::datum("wrap", failure.error)])
    });
    let columns = vec![("", text::site_key()), ("", text::site_error())];
    parts::within("card", parts::table(columns, rows.collect()))
}
