//! The settings of a repository. Only those that its format and kind obey are offered.

mod baseline;
mod form;

use std::rc::Rc;

use coffer_mgmt_api::{ChangeRepository, ForgetPackage, GetRepositorySources, Repository};
use coffer_package_types::{
    Capabilities, RepositoryKind, RepositorySettings, SignaturePolicy, SourcesChange, WriteOnly,
};
use coffer_types::RepositoryName;
use leptos::ev;
use leptos::prelude::*;

pub(super) use self::baseline::{Baseline, Setting};
pub(super) use self::form::Form;
use self::form::Slot;
use super::scope::Scope;
use super::upstream_test::Test;
use super::{group, repositories};
use crate::live::{self, Pulse};
use crate::parts::{self, Input, Mood, Sending};
use crate::{browser, text, unsaved};

/// Adds controls to a form, and returns the card that holds them.
type Card = fn(&mut Form, &Repository) -> AnyView;

pub(super) fn view(name: RepositoryName) -> AnyView {
    let scope = Scope::new(name.clone());
    scope.view(vec![repositories::with(name, move |repository| {
        let Some(repository) = repository else { return ().into_any() };
        let forgets = repository.kind != RepositoryKind::Group && repository.may_administer;
        vec![
            stored_form(Some(repository.clone()), &[general, publishing, limits]),
            forgets.then(|| deleted_versions(scope)).into_any(),
            names_and_key(scope, repository).into_any(),
        ]
        .into_any()
    })])
}

/// A form that changes a repository, for other tabs.
pub(super) fn form(name: RepositoryName, cards: &'static [Card]) -> AnyView {
    repositories::with(name, move |repository| stored_form(repository, cards))
}

fn stored_form(repository: Option<Repository>, cards: &'static [Card]) -> AnyView {
    let (stored, is_saved) = (RwSignal::new(repository), RwSignal::new(false));
    let test = Test::new();
    // The form starts again from each response, so it shows what the server has stored.
    parts::anew(move || {
        stored.get().map(|repository| untrack(|| editor(repository, cards, stored, is_saved, test)))
    })
}

/// The reserved names, and the key that signs the indexes.
fn names_and_key(scope: Scope, repository: Repository) -> Option<AnyView> {
    let Repository { name, format, kind, url, may_administer, .. } = repository;
    if !Capabilities::of(format).has_caches || !may_administer {
        return None;
    }
    let status = live::follow_on_demand(move || (name.clone(), GetRepositorySources::default()));
    Some(parts::loaded(status, move |status| {
        let is_hosted = kind == RepositoryKind::Hosted;
        let names = is_hosted.then(|| group::reserved_names(scope, status.reserved_names));
        let key = status
            .signing_key
            .map(|fingerprint| signing_keys(scope, &url, fingerprint, status.next_signing_key));
        vec![names.into_any(), key.into_any()].into_any()
    }))
}

fn signing_keys(scope: Scope, url: &str, current: String, next: Option<String>) -> AnyView {
    let mut change = ChangeRepository::default();
    let (label, effect) = if next.is_some() {
        change.sources.finish_key_change = true;
        (text::index_key_finish(), text::index_key_finish_effect())
    } else {
        change.sources.next_signing_key = Some(WriteOnly(SourcesChange::GENERATE.to_owned()));
        (text::index_key_change(), text::index_key_change_effect())
    };
    let mut facts = vec![(text::fingerprint(), current)];
    facts.extend(next.map(|it| (text::index_key_next(), it)));
    facts.push((text::index_public_key(), format!("{}/key.asc", url.trim_end_matches('/'))));
    let button = scope.confirm_button(label, "", effect, scope.request(&change));
    let inside = vec![parts::facts(facts), parts::within("row", button)];
    parts::card(
        "form-width",
        text::index_key(),
        ().into_any(),
        parts::within("in form", inside.into_any()),
    )
}

/// It is here because a package may have no page once its versions are purged.
fn deleted_versions(scope: Scope) -> AnyView {
    let is_forgotten = RwSignal::new(false);
    let button = scope.dialog_button(text::forget_version(), "", move || {
        let mut prompt = scope.prompt(text::forget_version());
        is_forgotten.set(false);
        prompt.is_done = Some(is_forgotten);
        let name =
            prompt.field(Input { first: true, ..Input::new("package", text::package()) }, "");
        let input = Input::new("version", text::version()).help(text::forget_version_effect());
        let version = prompt.field(input, "");
        let request = move || {
            scope.request(&ForgetPackage {
                name: name.trimmed(),
                version: Some(version.trimmed()),
                dry_run: false,
            })
        };
        prompt.view(text::forget_digest(), Box::new(request))
    });
    let forgotten = parts::anew(move || {
        is_forgotten.get().then(|| parts::badge(Mood::Good, text::version_forgotten()))
    });
    let about = view! { {text::remembered_versions_why()}<div role="status">{forgotten}</div> };
    let about = parts::within("in sub", about.into_any());
    parts::card("form-width", text::remembered_versions(), button, about)
}

fn editor(
    repository: Repository,
    cards: &[Card],
    stored: RwSignal<Option<Repository>>,
    is_saved: RwSignal<bool>,
    test: Test,
) -> AnyView {
    let (sending, pulse, mut form) = (Sending::new(), expect_context::<Pulse>(), Form::default());
    let cards: Vec<_> = cards.iter().map(|card| card(&mut form, &repository)).collect();
    let form = Rc::new(form);
    let guarded = Rc::clone(&form);
    unsaved::guard(move || guarded.is_edited());
    let (warnings, baseline) = (parts::warnings(&repository.warnings), Baseline::new(&repository));
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        let Some(change) = form.validated() else { return };
        let (name, is_test_due) = (repository.name.clone(), change.changes_connection());
        sending.send(baseline.save(name, change, form.replaced()), Vec::new(), move |changed| {
            if is_test_due {
                test.run(changed.name.clone());
            }
            stored.try_set(Some(changed));
            is_saved.try_set(true);
            browser::focus_soon(".repository-settings [type=submit]".to_owned());
            pulse.now();
        });
    };
    let saved = parts::anew(move || {
        is_saved.get().then(|| parts::badge(Mood::Good, text::settings_saved()))
    });
    view! {
        <form class="form repository-settings" on:submit=submit on:input=move |_| is_saved.set(false)>
            {cards}
            {parts::alert(sending.failed)}
            {baseline.view()}
            <div aria-live="polite">{warnings}</div>
            {test.view()}
            <div class="row">{parts::submit(text::save(), sending.works)}<div role="status">{saved}</div></div>
        </form>
    }
    .into_any()
}

fn general(form: &mut Form, repository: &Repository) -> AnyView {
    let settings = &repository.settings;
    let input = Input::optional("title", text::title());
    form.text(input, &settings.title, |change| &mut change.settings.title);
    let input = Input::optional("description", text::description());
    form.text(input, &settings.description, |change| &mut change.settings.description);
    form.switch(
        parts::flag("--public true", text::everybody_reads()),
        repository.public,
        |change| &mut change.public,
    );
    if repository.kind != RepositoryKind::Group {
        form.switch(text::serve_website(), settings.website, |change| &mut change.settings.website);
        form.switch(text::count_usage(), settings.statistics, |change| {
            &mut change.settings.statistics
        });
    }
    if Capabilities::of(repository.format).has_architectures
        && repository.kind != RepositoryKind::Cache
    {
        let input = Input::optional("architectures", text::architectures())
            .help(text::architectures_help());
        form.list(input, &repository.sources.architectures, |it| &mut it.sources.architectures);
    }
    if Capabilities::of(repository.format).has_old_paths() {
        let input = Input::optional("old-paths", text::old_paths()).help(text::old_paths_help());
        form.list(input, &repository.sources.old_paths, |it| &mut it.sources.old_paths);
    }
    form.card(text::settings_general(), String::new())
}

fn publishing(form: &mut Form, repository: &Repository) -> AnyView {
    if repository.kind == RepositoryKind::Group {
        return ().into_any();
    }
    let settings = &repository.settings;
    let input = Input::new("largest-file", text::largest_file());
    form.size(input, repository.largest_file, |change| &mut change.largest_file);
    if repository.kind == RepositoryKind::Cache {
        return form.card(text::files(), String::new());
    }
    let input = Input::optional("notify", text::notify()).help(text::notify_help());
    form.list(input, &settings.notify, |change| &mut change.settings.notify);
    let capabilities = Capabilities::of(repository.format);
    if capabilities.has_signatures {
        signatures(form, settings.signatures);
    }
    if capabilities.has_registration {
        form.switch(text::allow_registration(), settings.registration, |change| {
            &mut change.settings.registration
        });
        form.switch(text::allow_anonymous_publish(), settings.anonymous_publish, |change| {
            &mut change.settings.anonymous_publish
        });
    }
    form.card(text::settings_publishing(), String::new())
}

pub(super) fn signature_labels() -> [String; SignaturePolicy::ALL.len()] {
    SignaturePolicy::ALL.map(|policy| match policy {
        SignaturePolicy::Off => text::signatures_off(),
        SignaturePolicy::Optional => text::signatures_optional(),
        SignaturePolicy::Required => text::signatures_required(),
        SignaturePolicy::Trusted => text::signatures_trusted(),
    })
}

fn signatures(form: &mut Form, saved: SignaturePolicy) {
    let index = SignaturePolicy::ALL.iter().position(|policy| *policy == saved);
    let index = RwSignal::new(index.unwrap_or(0));
    form.custom(
        text::signatures(),
        parts::choose("signatures", text::signatures(), signature_labels().into(), index),
        move |change| {
            let chosen = SignaturePolicy::ALL[index.get_untracked()];
            change.settings.signatures = (chosen != saved).then_some(chosen);
        },
    );
}

fn limits(form: &mut Form, repository: &Repository) -> AnyView {
    let Repository { settings, format, .. } = repository;
    let mut count = |name, label, saved, slot: Slot<u32>| {
        if RepositorySettings::applies_to(*format, name) {
            form.count(Input::new(name, label), saved, slot);
        }
    };
    count("anonymousPerHour", text::limit_anonymous(), settings.anonymous_per_hour, |change| {
        &mut change.settings.anonymous_per_hour
    });
    count("userPerHour", text::limit_user(), settings.user_per_hour, |change| {
        &mut change.settings.user_per_hour
    });
    count("uploadsPerDay", text::limit_uploads(), settings.uploads_per_day, |change| {
        &mut change.settings.uploads_per_day
    });
    count("searchesPerMinute", text::limit_searches(), settings.searches_per_minute, |change| {
        &mut change.settings.searches_per_minute
    });
    count("packageLimit", text::limit_packages(), settings.package_limit, |change| {
        &mut change.settings.package_limit
    });
    let input = Input::new("bandwidth", text::limit_bandwidth());
    form.size(input, settings.bandwidth, |change| &mut change.settings.bandwidth);
    form.card(text::settings_limits(), text::limits_help())
}
