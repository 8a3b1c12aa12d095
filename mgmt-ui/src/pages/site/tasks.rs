//! The dialogs that follow a task of the server: a comparison, and a pass over kept changes.
//!
//! Opening one starts only a task that changes nothing. The others start when its form is sent.

use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use coffer_mgmt_api::{
    GetPutBack, GetSiteVerification, PutBack, PutBackKept, ResolveSite, SettingDifference,
    SiteVerification, VerificationState, VerifySite,
};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;
use serde::de::DeserializeOwned;

use crate::api::{self, Failed, Question};
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Mood, Sending};
use crate::{format, text};

const INTERVAL: Duration = Duration::from_millis(500);

type Draw = Arc<dyn Fn() -> AnyView + Send + Sync>;
/// Says from a response whether its task goes on.
type GoesOn<T> = Rc<dyn Fn(&T) -> Result<bool, Failed>>;

/// Compares the sites.
pub(super) fn verify(page: Dialogs) -> AnyView {
    let request = Question::of(&(), &VerifySite { repair: false });
    page.info(text::site_verify_title(), verification(request, None))
}

/// Asks, and then follows the repair.
pub(super) fn repair(page: Dialogs) -> AnyView {
    let mut prompt = page.prompt(text::site_repair_title());
    prompt.add(parts::within("text", text::site_repair_effect().into_any()));
    prompt.result = Some(show_repair);
    prompt.view(text::site_repair(), Box::new(|| Question::of(&(), &VerifySite { repair: true })))
}

fn show_repair(page: Dialogs, _response: &str) {
    let draw: Draw = Arc::new(move || {
        let request = Question::of(&(), &GetSiteVerification {});
        page.info(text::site_repair_title(), verification(request, None))
    });
    page.form.set(Some(draw));
}

/// Shows what only each site has, and then offers to end the conflict with this ID.
pub(super) fn resolve(page: Dialogs, conflict: String) -> AnyView {
    let mut prompt = page.prompt(text::site_resolve_title());
    let is_blocked = prompt.block();
    prompt.add(parts::within("text", text::site_resolve_effect().into_any()));
    prompt.add(verification(Question::of(&(), &VerifySite { repair: false }), Some(is_blocked)));
    let request = Question::of(&(), &ResolveSite { conflict });
    prompt.view(text::site_resolve_action(), Box::new(move || request.clone()))
}

/// Previews the kept changes, and then offers to put them back.
pub(super) fn put_back(page: Dialogs) -> AnyView {
    kept_changes(page, false)
}

/// Previews them, and then offers to delete the kept buckets of that preview.
pub(super) fn discard(page: Dialogs) -> AnyView {
    kept_changes(page, true)
}

fn kept_changes(page: Dialogs, discards: bool) -> AnyView {
    let (title, effect, action) = if discards {
        (text::site_discard_title(), text::site_discard_effect(), text::site_discard())
    } else {
        (text::site_put_back_title(), text::site_put_back_effect(), text::site_put_back())
    };
    let mut prompt = page.prompt(title);
    let (is_blocked, kept) = (prompt.block(), RwSignal::new(Vec::<BucketName>::new()));
    let previewed = move |preview: &PutBack| {
        kept.set(preview.kept.clone());
        // A request that discards no bucket would put the changes back.
        is_blocked.set(preview.kept.is_empty());
    };
    let preview = Question::of(&(), &PutBackKept { dry_run: true, discard: Vec::new() });
    prompt.add(parts::within("text", effect.into_any()));
    prompt.add(pass(preview, Box::new(previewed)));
    prompt.result = Some(show_pass);
    let request = move || {
        let discard = if discards { kept.get_untracked() } else { Vec::new() };
        Question::of(&(), &PutBackKept { dry_run: false, discard })
    };
    prompt.view(action, Box::new(request))
}

fn show_pass(page: Dialogs, _response: &str) {
    let draw: Draw = Arc::new(move || {
        let request = Question::of(&(), &GetPutBack {});
        page.info(text::site_kept_changes(), pass(request, Box::new(|_: &PutBack| {})))
    });
    page.form.set(Some(draw));
}

/// Clears `is_blocked` once everything has been compared.
fn verification(request: Question, is_blocked: Option<RwSignal<bool>>) -> AnyView {
    let goes_on = move |now: &SiteVerification| match now.state {
        VerificationState::Running => Ok(true),
        VerificationState::Finished => {
            if let Some(is_blocked) = is_blocked {
                is_blocked.set(false);
            }
            Ok(false)
        }
        VerificationState::Failed | VerificationState::NotStarted => {
            Err(Failed::told(now.error.clone().unwrap_or_else(text::site_interrupted)))
        }
    };
    let progress = Question::of(&(), &GetSiteVerification {});
    follow::<SiteVerification>(request, progress, Rc::new(goes_on), findings)
}

fn findings(result: &SiteVerification) -> AnyView {
    let mut facts = vec![(text::site_compared(), format::count(result.compared_versions))];
    facts.extend(counts(vec![
        (text::site_repaired_versions(), result.repaired_versions),
        (text::site_repaired_settings(), result.repaired_settings),
        (text::site_different_settings(), result.different_settings),
    ]));
    for bucket in &result.buckets {
        for (how, versions) in [
            (text::site_only_here(), &bucket.only_here),
            (text::site_only_there(), &bucket.only_there),
            (text::site_different(), &bucket.different),
        ] {
            if versions.count > 0 {
                let (count, keys) = (format::count(versions.count), versions.examples.join(", "));
                facts.push((how, text::site_versions_in(bucket.name.to_string(), count, keys)));
            }
        }
    }
    for setting in &result.settings {
        let how = match setting.difference {
            SettingDifference::OnlyHere => text::site_only_here(),
            SettingDifference::OnlyThere => text::site_only_there(),
            SettingDifference::Different => text::site_different(),
        };
        facts.push((how, format!("{} {}", setting.kind, setting.name)));
    }
    let verdict = if result.is_equal() {
        parts::badge(Mood::Good, text::site_equal())
    } else if result.state == VerificationState::Finished {
        parts::badge(Mood::Warning, text::site_unequal())
    } else {
        ().into_any()
    };
    vec![verdict, parts::facts(facts)].into_any()
}

/// `done` gets the pass if it reaches its end.
fn pass(request: Question, done: Box<dyn Fn(&PutBack)>) -> AnyView {
    let id: OnceCell<String> = OnceCell::new();
    let goes_on = move |now: &PutBack| {
        if *id.get_or_init(|| now.id.clone()) != now.id {
            return Err(Failed::told(text::site_interrupted()));
        }
        if let Some(error) = &now.error {
            return Err(Failed::told(error.clone()));
        }
        if !now.running {
            done(now);
        }
        Ok(now.running)
    };
    follow::<PutBack>(request, Question::of(&(), &GetPutBack {}), Rc::new(goes_on), tally)
}

fn tally(now: &PutBack) -> AnyView {
    let kept = now.kept.iter().map(|name| (text::site_kept_bucket(), name.to_string()));
    let mut facts: Vec<_> = kept.collect();
    facts.extend(counts(vec![
        (text::site_versions(), now.versions),
        (text::site_attributes(), now.attributes),
        (text::site_present(), now.present),
    ]));
    for (title, outcome, total) in [
        (text::site_deletions(), "deletion", now.deletions),
        (text::site_settings(), "setting", now.settings),
        (text::site_left(), "left", now.left),
        (text::site_failed_changes(), "failed", now.failed),
    ] {
        facts.extend(counts(vec![(title, total)]));
        for item in now.items.iter().filter(|item| item.outcome == outcome) {
            let reason = item.reason.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
            facts.push((String::new(), format!("{}{reason}", item.subject)));
        }
    }
    let verdict = if now.running || now.error.is_some() {
        ().into_any()
    } else if facts.is_empty() {
        parts::nothing(text::site_nothing_kept())
    } else if now.dry_run {
        parts::badge(Mood::Plain, text::site_preview())
    } else if now.failed > 0 {
        parts::badge(Mood::Bad, text::site_partly_done())
    } else {
        parts::badge(Mood::Good, text::site_done())
    };
    vec![verdict, parts::facts(facts)].into_any()
}

/// Leaves out those that are zero.
fn counts(all: Vec<(String, u64)>) -> Vec<(String, String)> {
    let shown = all.into_iter().filter(|(_, count)| *count > 0);
    shown.map(|(name, count)| (name, format::count(count))).collect()
}

/// Shows the response to `request`, and then those to `progress`, until the task ends or the dialog
/// is closed.
fn follow<T: DeserializeOwned + Send + Sync + 'static>(
    request: Question,
    progress: Question,
    goes_on: GoesOn<T>,
    show: fn(&T) -> AnyView,
) -> AnyView {
    let (value, state) = (RwSignal::new(None::<T>), Sending::new());
    let take = move |response: &str| -> Result<bool, Failed> {
        let now: T = serde_json::from_str(response).map_err(|_| Failed::Away)?;
        let result = goes_on(&now);
        value.set(Some(now));
        result
    };
    state.works.set(true);
    poll(request, progress, state, Rc::new(take));
    let busy = move || state.works.get().then(|| parts::badge(Mood::Plain, text::site_working()));
    let shown = move || value.with(|now| now.as_ref().map(show));
    let all = vec![parts::alert(state.failed), parts::anew(busy), parts::anew(shown)];
    parts::within("text", all.into_any())
}

fn poll(request: Question, progress: Question, state: Sending, take: GoesOn<str>) {
    spawn_local(async move {
        let response = api::text_of(request).await;
        if state.works.try_get_untracked().is_none() {
            return;
        }
        let result = response.and_then(|response| take(response.as_str()));
        if result == Ok(true) {
            set_timeout(move || poll(progress.clone(), progress, state, take), INTERVAL);
        } else {
            state.works.set(false);
            state.failed.set(result.err());
        }
    });
}
