//! The Clean-up tab. Rules can be saved or run only from their preview.

use coffer_mgmt_api::{ChangeRepository, CleanUpRepository, GetRepositorySources, Repository};
use coffer_package_types::{
    Capabilities, CleanedVersion, CleanupReport, CleanupRules, RepositoryKind,
};
use coffer_types::RepositoryName;
use leptos::ev;
use leptos::prelude::*;

use super::repositories;
use super::scope::Scope;
use super::settings::{self, Baseline, Form, Setting};
use crate::parts::{self, Input, Mood, Sending};
use crate::{api, browser, format, live, text};

/// The rules that differ from those that the page was opened with.
#[derive(Default, PartialEq)]
struct Edits {
    keep_last: Option<u32>,
    unread_days: Option<u32>,
    prerelease_days: Option<u32>,
    untagged_days: Option<u32>,
    max_bytes: Option<u64>,
}

impl Edits {
    fn apply(&self, saved: CleanupRules) -> CleanupRules {
        CleanupRules {
            keep_last: self.keep_last.unwrap_or(saved.keep_last),
            unread_days: self.unread_days.unwrap_or(saved.unread_days),
            prerelease_days: self.prerelease_days.unwrap_or(saved.prerelease_days),
            untagged_days: self.untagged_days.unwrap_or(saved.untagged_days),
            max_bytes: self.max_bytes.unwrap_or(saved.max_bytes),
        }
    }
}

pub(super) fn view(name: RepositoryName) -> AnyView {
    let (scope, at) = (Scope::new(name.clone()), name.clone());
    let status = live::follow_on_demand(move || (at.clone(), GetRepositorySources::default()));
    let last = parts::loaded(status, |status| {
        status.last_cleanup.map(|it| report(text::cleanup_last(), it, Vec::new())).into_any()
    });
    let protection = repositories::with(name.clone(), |found| {
        let hosted = found.filter(|it| it.kind == RepositoryKind::Hosted);
        hosted.map(|it| settings::form(it.name, &[protection])).into_any()
    });
    let rules =
        repositories::with(name, move |found| found.map(|it| editor(scope, &it)).into_any());
    vec![rules, protection, last].into_any()
}

fn protection(form: &mut Form, repository: &Repository) -> AnyView {
    let saved = &repository.sources;
    let input =
        Input::optional("protect", text::cleanup_protect()).help(text::cleanup_protect_help());
    form.list(input, &saved.protect, |it| &mut it.sources.protect);
    let input = Input::new("protect-read-days", text::cleanup_protect_read());
    form.count(input, saved.protect_read_days, |it| &mut it.sources.protect_read_days);
    form.card(text::cleanup_protection(), String::new())
}

fn fields(repository: &Repository) -> Form<Edits> {
    let (mut form, saved) = (Form::<Edits>::default(), repository.cleanup);
    let is_cache = repository.kind == RepositoryKind::Cache;
    let has_images = Capabilities::of(repository.format).has_images;
    let unread = Input::new("unread-days", text::cleanup_unread());
    if is_cache && has_images {
        form.count(unread, saved.unread_days, |it| &mut it.unread_days);
    } else {
        let input = Input::new("keep-last", text::cleanup_keep_last());
        form.count(input, saved.keep_last, |it| &mut it.keep_last);
        let input = unread.help(text::cleanup_combined());
        form.count(input, saved.unread_days, |it| &mut it.unread_days);
        let input = Input::new("prerelease-days", text::cleanup_prereleases());
        form.count(input, saved.prerelease_days, |it| &mut it.prerelease_days);
    }
    if is_cache {
        let input = Input::new("max-size", text::cleanup_max_size());
        form.size(input, saved.max_bytes, |it| &mut it.max_bytes);
    } else if has_images {
        let input = Input::new("untagged-days", text::cleanup_untagged());
        form.count(input, saved.untagged_days, |it| &mut it.untagged_days);
    }
    form
}

fn editor(scope: Scope, repository: &Repository) -> AnyView {
    let (mut form, saved, kind) = (fields(repository), repository.cleanup, repository.kind);
    let card = form.card(text::cleanup_rules(), text::cleanup_rules_help());
    // An edit clears `previewed`, which also hides a preview that arrives after it.
    let (sending, previewed, preview) = (Sending::new(), RwSignal::new(None), RwSignal::new(None));
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        let Some(edits) = form.validated() else { return };
        let request =
            CleanUpRepository { rules: Some(edits.apply(saved)), delete: false, only: None };
        preview.set(None);
        previewed.set(request.rules);
        let at = scope.repository();
        sending.send(async move { api::call(&at, &request).await }, Vec::new(), move |report| {
            preview.try_set(Some(report));
        });
    };
    let baseline = Baseline::new(repository);
    let result = parts::anew(move || {
        let (rules, preview) = (previewed.get()?, preview.get()?);
        let actions = actions(scope, kind, (rules, &preview), previewed, baseline);
        Some(report(text::preview_title(), preview, actions))
    });
    view! {
        <form class="form repository-settings" on:submit=submit on:input=move |_| previewed.set(None)>
            {card}
            {parts::alert(sending.failed)}
            <div class="row">{parts::submit(text::preview_title(), sending.works)}</div>
        </form>
        {result}
    }
    .into_any()
}

/// The buttons of a preview. Running the rules closes it, because it is then out of date.
fn actions(
    scope: Scope,
    kind: RepositoryKind,
    (rules, preview): (CleanupRules, &CleanupReport),
    previewed: RwSignal<Option<CleanupRules>>,
    baseline: Baseline,
) -> Vec<AnyView> {
    let (sending, is_saved) = (Sending::new(), RwSignal::new(false));
    let save = move || {
        let change = ChangeRepository { cleanup: Some(rules), ..Default::default() };
        is_saved.set(false);
        sending.send(
            baseline.save(scope.repository(), change, all_rules()),
            Vec::new(),
            move |_| {
                is_saved.try_set(true);
            },
        );
    };
    let only = Some(preview.listed.clone());
    let deletion = scope.request(&CleanUpRepository { rules: Some(rules), delete: true, only });
    let run = move || {
        if sending.works.get_untracked() {
            return;
        }
        sending.send(api::text_of(deletion.clone()), Vec::new(), move |_| {
            previewed.try_set(None);
            browser::focus_soon(".repository-settings [type=submit]".to_owned());
            scope.page.pulse.now();
        });
    };
    let saved = move || is_saved.get().then(|| parts::badge(Mood::Good, text::settings_saved()));
    let buttons = vec![
        parts::button("btn", text::cleanup_save(), save),
        parts::button("btn bad", text::cleanup_run(), run),
        view! { <div role="status">{parts::anew(saved)}</div> }.into_any(),
    ];
    let is_cache = kind == RepositoryKind::Cache;
    let effect =
        if is_cache { text::cleanup_cache_effect() } else { text::cleanup_hosted_effect() };
    vec![
        parts::within("sub", effect.into_any()),
        (preview.versions > preview.listed.len() as u64)
            .then(|| parts::within("sub", text::cleanup_only_listed().into_any()))
            .into_any(),
        parts::within("row", buttons.into_any()),
        parts::anew(move || sending.works.get().then(parts::coming)),
        parts::alert(sending.failed),
        baseline.view(),
    ]
}

/// Saving replaces all rules, so an old page could bring back one that was turned off.
fn all_rules() -> Vec<Setting> {
    let rules = [
        (text::cleanup_keep_last(), "keepLast"),
        (text::cleanup_unread(), "unreadDays"),
        (text::cleanup_prereleases(), "prereleaseDays"),
        (text::cleanup_untagged(), "untaggedDays"),
        (text::cleanup_max_size(), "maxBytes"),
    ];
    rules.map(|(label, name)| Setting { label, pointer: format!("/cleanup/{name}") }).into()
}

fn report(title: String, report: CleanupReport, actions: Vec<AnyView>) -> AnyView {
    let CleanupReport { time, dry_run, versions, bytes, kept_bytes, listed, problems } = report;
    let counts = text::cleanup_counts(format::count(versions), format::bytes(bytes));
    let facts = parts::facts(vec![
        (text::time(), browser::local(time)),
        (if dry_run { text::sweep_would_delete() } else { text::deleted() }, counts),
        (text::cleanup_kept(), format::bytes(kept_bytes)),
    ]);
    let summary = vec![facts, parts::warnings(&problems), actions.into_any()];
    let mut inside = vec![parts::within("in form", summary.into_any())];
    let row = |it: CleanedVersion| {
        parts::row(vec![
            parts::datum("wrap", it.package),
            parts::datum("wrap fold", it.version),
            parts::datum("r wide", format::bytes(it.bytes)),
            parts::datum("wrap dim", it.reason),
        ])
    };
    let columns = vec![
        ("", text::package()),
        ("", text::version()),
        ("r wide", text::size()),
        ("", text::reason()),
    ];
    let more = versions.saturating_sub(listed.len() as u64);
    if !listed.is_empty() {
        inside.push(parts::table(columns, listed.into_iter().map(row).collect()));
    }
    inside.extend((more > 0).then(|| parts::nothing(text::and_more(format::count(more)))));
    parts::card("form-width long-table", title, ().into_any(), inside.into_any())
}
