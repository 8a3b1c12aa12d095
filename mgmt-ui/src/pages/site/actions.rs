//! The buttons of the page. Each appears only where the site's role and the user allow its request.

use std::sync::Arc;

use coffer_mgmt_api::{
    BeginRehearsal, EndRehearsal, GetSiteStatus, PairSite, PromoteSite, SiteMember, SitePair,
    SiteStatus, UnpairSite,
};
use coffer_types::TargetName;
use leptos::prelude::*;

use super::{rehearsal, tasks};
use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Input};
use crate::{browser, live, manual, text};

const DIVERGED: &str = "diverged";

/// Those at the top of the page.
pub(super) fn all(pair: Option<&SitePair>, has_kept: bool, page: Dialogs) -> AnyView {
    let guide = format!("{}/operations/standby", manual::PATH);
    let mut buttons = vec![parts::link_button("link", text::site_help(), guide)];
    match pair {
        _ if !page.session.may::<PromoteSite>() => {}
        None if !is_root(page) => {}
        None => {
            buttons.push(opener(page, text::site_pair(), text::site_pair_title(), pair_form));
            if has_kept {
                buttons.extend(kept_changes(page));
            }
        }
        Some(pair) => {
            buttons.extend(role_changes(pair, page));
            buttons.extend(upkeep(pair, page));
            let (label, title) = (text::site_unpair(), text::site_unpair_title());
            let unpair = Question::of(&(), &UnpairSite {});
            buttons.push(page.confirm_button(label, title, text::site_unpair_effect(), unpair));
        }
    }
    parts::within("row", buttons.into_any())
}

/// Whether the user may pair and put changes back, which affect all accounts.
pub(super) fn is_root(page: Dialogs) -> bool {
    page.session.may::<PairSite>()
        && page.session.me.with(|me| me.as_ref().is_some_and(|me| me.is_account))
}

/// The way out of a conflict, once the other site has responded.
pub(super) fn resolve(pair: &SitePair, page: Dialogs) -> AnyView {
    let rehearses =
        [SiteMember::REHEARSING, SiteMember::DISCARDING].contains(&pair.this.role.as_str());
    match pair.conflict.as_ref().and_then(|conflict| conflict.id.clone()) {
        Some(id) if !rehearses && page.session.may::<PromoteSite>() => {
            let draw = Arc::new(move || tasks::resolve(page, id.clone()));
            page.action("btn", text::site_resolve(), draw)
        }
        _ => ().into_any(),
    }
}

fn role_changes(pair: &SitePair, page: Dialogs) -> Vec<AnyView> {
    let role = pair.this.role.as_str();
    let (is_standby, end_rehearsal) = (role == SiteMember::STANDBY, role == SiteMember::REHEARSING);
    let promote =
        |force| Question::of(&(), &PromoteSite { force, timeout_seconds: None, end_rehearsal });
    let button = |label: String, title: String, effect: String, request: Question| {
        if end_rehearsal {
            discarding_button(page, label, title, effect, request)
        } else {
            page.confirm_button(label, title, effect, request)
        }
    };
    let force = |effect| {
        let label = parts::flag("--force", text::site_force());
        button(label, text::site_force_title(), effect, promote(true))
    };
    let mut buttons = Vec::new();
    if is_standby || end_rehearsal {
        if pair.conflict.is_none() {
            let (label, title) = (text::site_promote(), text::site_promote_title());
            buttons.push(button(label, title, text::site_promote_effect(), promote(false)));
        }
        let effect =
            pair.replicated_until.map_or_else(text::site_force_effect_incomplete, |time| {
                text::site_force_effect(browser::local(time))
            });
        buttons.push(force(effect));
    } else if role == DIVERGED && (pair.last_contact.is_none() || pair.this.error.is_some()) {
        buttons.push(force(text::site_force_effect_diverged()));
    }
    if is_standby && pair.conflict.is_none() {
        let (label, title) = (text::site_rehearse(), text::site_rehearse_title());
        let request = Question::of(&(), &BeginRehearsal {});
        buttons.push(button(label, title, text::site_rehearse_effect(), request));
    } else if end_rehearsal {
        let (label, request) = (text::site_end_rehearsal(), Question::of(&(), &EndRehearsal {}));
        buttons.push(button(label.clone(), label, text::site_end_rehearsal_effect(), request));
    }
    buttons
}

/// Like [`Dialogs::confirm_button`], for a request that discards the changes of a rehearsal.
fn discarding_button(
    page: Dialogs,
    label: String,
    title: String,
    effect: String,
    request: Question,
) -> AnyView {
    let (button, name) = (label.clone(), title.clone());
    let draw = move || {
        let (mut prompt, request) = (page.prompt(title.clone()), request.clone());
        prompt.add(parts::within("text", effect.clone().into_any()));
        prompt.add(parts::within("text", text::site_rehearsal_discarded().into_any()));
        prompt.add(parts::loaded(live::watch::<GetSiteStatus>(), |status: SiteStatus| {
            status.pair.as_ref().map(rehearsal).into_any()
        }));
        prompt.view(label.clone(), Box::new(move || request.clone()))
    };
    page.opener(button, name, Arc::new(draw))
}

fn upkeep(pair: &SitePair, page: Dialogs) -> Vec<AnyView> {
    let mut buttons =
        vec![opener(page, text::site_verify(), text::site_verify_title(), tasks::verify)];
    let is_primary = pair.this.role == SiteMember::PRIMARY;
    if is_primary && pair.other.role == SiteMember::STANDBY && pair.conflict.is_none() {
        buttons.push(opener(page, text::site_repair(), text::site_repair_title(), tasks::repair));
    }
    // The status does not list the standby's kept buckets, so only a preview can find them.
    if is_primary && is_root(page) {
        buttons.extend(kept_changes(page));
    }
    buttons
}

fn kept_changes(page: Dialogs) -> [AnyView; 2] {
    [
        opener(page, text::site_put_back(), text::site_put_back_title(), tasks::put_back),
        opener(page, text::site_discard(), text::site_discard_title(), tasks::discard),
    ]
}

fn opener(page: Dialogs, label: String, title: String, draw: fn(Dialogs) -> AnyView) -> AnyView {
    page.opener(label, title, Arc::new(move || draw(page)))
}

fn pair_form(page: Dialogs) -> AnyView {
    let (mut prompt, plaintext) = (page.prompt(text::site_pair_title()), RwSignal::new(false));
    let target =
        prompt.field(Input::new("target", text::site_target()).help(text::site_target_help()), "");
    let url = prompt
        .field(Input::optional("url", text::site_own_url()).help(text::site_own_url_help()), "");
    prompt
        .add(parts::checkbox(parts::flag("--allow-plaintext", text::site_plaintext()), plaintext));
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
