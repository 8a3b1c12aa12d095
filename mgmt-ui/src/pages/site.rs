//! The primary and its standby: their roles, the lag, and promotion.

use std::sync::Arc;

use coffer_mgmt_api::{
    GetSiteStatus, KeptBucket, PairSite, PromoteSite, SiteMember, SitePair, SiteStatus, UnpairSite,
};
use coffer_types::TargetName;
use leptos::prelude::*;

use super::bucket::Place;
use super::deliveries::detail;
use super::dialogs::Dialogs;
use crate::api::Question;
use crate::parts::{self, Input, Mood};
use crate::{browser, format, live, manual, text};

/// Its address.
pub(crate) const PATH: &str = "/site";

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    let content = parts::loaded(live::watch::<GetSiteStatus>(), move |status| {
        let SiteStatus { pair, kept, not_replicated, .. } = status;
        let mut all =
            vec![parts::head(text::site(), text::site_why(), actions(pair.as_ref(), page))];
        all.extend(kept.into_iter().map(kept_note));
        match pair {
            None => all.push(parts::within("card", parts::nothing(text::site_none()))),
            Some(pair) => {
                all.extend([figures(&pair), sites(&pair), failures(pair)]);
                all.push(detail(&text::site_not_replicated(not_replicated.join("; "))));
            }
        }
        all.into_any()
    });
    vec![content, page.outlet()].into_any()
}

fn actions(pair: Option<&SitePair>, page: Dialogs) -> AnyView {
    let guide = format!("{}/operations/standby", manual::PATH);
    let mut buttons = vec![parts::link_button("link", text::site_help(), guide)];
    let promote = |force| {
        Question::of(&(), &PromoteSite { force, timeout_seconds: None, end_rehearsal: false })
    };
    match pair {
        _ if !page.session.may::<PromoteSite>() => {}
        None => {
            let draw = Arc::new(move || pair_form(page));
            buttons.push(page.opener(text::site_pair(), text::site_pair_title(), draw));
        }
        Some(pair) => {
            if pair.this.role == SiteMember::STANDBY {
                let (label, title) = (text::site_promote(), text::site_promote_title());
                buttons.push(page.confirm_button(
                    label,
                    title,
                    text::site_promote_effect(),
                    promote(false),
                ));
                let effect =
                    pair.replicated_until.map_or_else(text::site_force_effect_incomplete, |time| {
                        text::site_force_effect(browser::local(time))
                    });
                buttons.push(page.confirm_button(
                    text::site_force(),
                    text::site_force_title(),
                    effect,
                    promote(true),
                ));
            }
            let (label, title) = (text::site_unpair(), text::site_unpair_title());
            let unpair = Question::of(&(), &UnpairSite {});
            buttons.push(page.confirm_button(label, title, text::site_unpair_effect(), unpair));
        }
    }
    parts::within("row", buttons.into_any())
}

fn pair_form(page: Dialogs) -> AnyView {
    let (mut prompt, plaintext) = (page.prompt(text::site_pair_title()), RwSignal::new(false));
    let target =
        prompt.field(Input::new("target", text::site_target()).help(text::site_target_help()), "");
    let url = prompt
        .field(Input::optional("url", text::site_own_url()).help(text::site_own_url_help()), "");
    prompt.add(parts::checkbox(text::site_plaintext(), plaintext));
    let request = move || {
        let pair = PairSite {
            target: target.read(TargetName::parse)?,
            url: Some(url.trimmed()).filter(|url| !url.is_empty()),
            ca: None,
            allow_plaintext: plaintext.get_untracked(),
        };
        Some(Question::of(&(), &pair))
    };
    prompt.validated(text::site_pair(), Box::new(request))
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
    parts::figures(vec![
        parts::figure(
            text::site_lag(),
            format::lasting(pair.lag_seconds.saturating_mul(1_000)),
            until,
        ),
        parts::figure(text::site_backlog(), format::count(pair.backlog), pending),
        parts::figure(text::site_failed(), format::count(pair.failed_keys), String::new()),
    ])
}

fn sites(pair: &SitePair) -> AnyView {
    let row = |name: String, site: &SiteMember, contact: Option<String>| {
        let mood = if site.error.is_some() { Mood::Bad } else { Mood::Plain };
        let mut state = vec![parts::badge(mood, format::capitalized(site.role_text()))];
        state.extend(site.error.iter().chain(&contact).map(|line| detail(line)));
        parts::row(vec![
            parts::cell("", name.into_any()),
            parts::datum("wrap", site.url.clone()),
            parts::cell("wrap health", state.into_any()),
        ])
    };
    let contact = pair.last_contact.map(|time| text::site_contact(browser::local(time)));
    let columns =
        vec![("", text::site_column()), ("", text::site_address()), ("health", text::site_role())];
    let rows = vec![
        row(text::site_this(), &pair.this, None),
        row(text::site_other(), &pair.other, contact),
    ];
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
