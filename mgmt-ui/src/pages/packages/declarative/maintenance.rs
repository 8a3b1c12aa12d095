//! Replication, sweeps and the state of the caches.

use coffer_mgmt_api::{
    FollowRepository, GetReplicationStatus, Hidden, PreviewRetention, ReplicationStatus,
    RepositorySweep, RetentionPreview, SweepRepository, UnfollowRepository,
};
use coffer_types::RepositoryName;
use futures::TryFutureExt;
use leptos::prelude::*;

use super::describe;
use crate::api::{self, Failed, Question};
use crate::pages::controls::{self, Confirmation};
use crate::parts::{self, Field, Input, Mood, Sending, Sheet};
use crate::{browser, format, live, text};

/// What is open above the page.
#[derive(Clone, Copy)]
enum Form {
    Follow,
    Unfollow,
    Sweep,
}

type Page = parts::Page<Form>;
/// The result of the last sweep or dry run that was started on this page.
type LastSweep = RwSignal<Option<RepositorySweep>>;

pub(super) fn view(at: RepositoryName) -> AnyView {
    let (page, last_sweep, repository) = (Page::new(), RwSignal::new(None), at.clone());
    parts::flag("--allow-private-upstream", text::private_addresses_elsewhere());
    let status = live::follow(move || (repository.clone(), GetReplicationStatus {}));
    vec![
        parts::loaded(status, move |status| replication(status, page)),
        sweep_card(at.clone(), last_sweep, page),
        parts::loaded(describe::follow(at.clone()), |it| describe::tables(it.status)),
        parts::anew(move || page.form.get().map(|form| open(at.clone(), form, last_sweep, page))),
    ]
    .into_any()
}

fn replication(status: ReplicationStatus, page: Page) -> AnyView {
    let ReplicationStatus { last_event, position, follows, source_last_event, caught_up_at, error } =
        status;
    let mut facts = vec![(text::last_event(), format::count(last_event))];
    let mut beside = Vec::new();
    if let Some(url) = follows {
        facts.push((text::follow_source(), url));
        if let Some(all) = source_last_event {
            let progress = text::share_of(format::count(position), format::count(all));
            facts.push((text::follow_position(), progress));
        }
        facts.extend(caught_up_at.map(|at| (text::follow_caught_up(), browser::local(at))));
        beside.push(if error.is_some() {
            parts::badge(Mood::Bad, text::failed())
        } else if source_last_event.is_some_and(|all| position >= all) {
            parts::badge(Mood::Good, text::follow_up_to_date())
        } else {
            parts::badge(Mood::Plain, text::follow_catching_up())
        });
        beside.push(page.opener(text::unfollow(), text::unfollow(), Form::Unfollow));
    } else {
        beside.push(page.opener(text::follow(), text::follow(), Form::Follow));
    }
    let inside = parts::within(
        "in",
        vec![parts::facts(facts), error.as_deref().map(parts::words).into_any()].into_any(),
    );
    parts::card("", text::replication(), beside.into_any(), inside)
}

fn sweep_card(at: RepositoryName, last: LastSweep, page: Page) -> AnyView {
    let dry_run = move |then: Option<Form>| {
        if page.sending.works.get_untracked() {
            return;
        }
        last.set(None);
        let at = at.clone();
        let response = async move { api::call(&at, &SweepRepository { dry_run: true }).await };
        page.sending.send(response, Vec::new(), move |report| {
            last.set(Some(report));
            if then.is_some() {
                page.form.set(then);
            }
        });
    };
    let before_sweep = dry_run.clone();
    let buttons = vec![
        parts::button("btn", text::sweep_dry_run(), move || dry_run(None)),
        parts::button("btn bad", text::sweep_now(), move || before_sweep(Some(Form::Sweep))),
    ];
    let inside = vec![
        parts::within("sub", text::sweep_about().into_any()),
        parts::within("row", buttons.into_any()),
        parts::anew(move || page.sending.works.get().then(parts::coming)),
        parts::alert(page.sending.failed),
        parts::anew(move || last.get().map(sweep_report)),
    ];
    parts::card("", text::sweep(), ().into_any(), parts::within("in form", inside.into_any()))
}

fn sweep_report(report: RepositorySweep) -> AnyView {
    let RepositorySweep { dry_run, versions, blobs, bytes, blobs_in_grace, deleted, problems } =
        report;
    let counts = counts(versions, blobs, bytes);
    let facts = vec![
        (if dry_run { text::sweep_would_delete() } else { text::deleted() }, counts),
        (text::sweep_in_grace(), format::count(blobs_in_grace)),
    ];
    let mut shown = vec![parts::facts(facts), parts::warnings(&problems)];
    if !deleted.is_empty() {
        shown.push(parts::lines(
            text::sweep_first_items(),
            format::without_bidi(&deleted.join("\n")),
        ));
    }
    view! { <div class="form" role="status">{shown}</div> }.into_any()
}

fn open(at: RepositoryName, form: Form, last_sweep: LastSweep, page: Page) -> AnyView {
    let close = move || page.form.set(None);
    match form {
        Form::Follow => follow_form(at, page),
        Form::Unfollow => {
            let request = Question::of(&at, &UnfollowRepository {});
            after_preview(at, PreviewRetention { document: None, unfollow: true }, move |warning| {
                let request = request.clone();
                let unfollow = move || api::text_of(request.clone()).map_ok(drop);
                let inside = vec![text::unfollow_why().into_any(), warning].into_any();
                let (title, action) = (text::unfollow_title(), text::unfollow());
                controls::confirm(
                    Confirmation { title, inside, phrase: None, action },
                    unfollow,
                    close,
                )
            })
        }
        Form::Sweep => {
            let counts = parts::anew(move || {
                last_sweep.get().map(|it| {
                    parts::facts(vec![(
                        text::sweep_would_delete(),
                        counts(it.versions, it.blobs, it.bytes),
                    )])
                })
            });
            let (title, inside) =
                (text::sweep_title(), vec![text::sweep_why().into_any(), counts].into_any());
            let confirmation =
                Confirmation { title, inside, phrase: None, action: text::sweep_now() };
            controls::confirm(confirmation, move || sweep(at.clone(), last_sweep), close)
        }
    }
}

/// Sweeps, unless that would delete something other than the last dry run has shown.
async fn sweep(at: RepositoryName, last: LastSweep) -> Result<(), Failed> {
    let scope = |it: RepositorySweep| (it.versions, it.blobs, it.deleted);
    let shown = last.try_get_untracked().flatten().map(scope);
    let preview = api::call(&at, &SweepRepository { dry_run: true }).await?;
    if shown != Some(scope(preview.clone())) {
        last.try_set(Some(preview));
        return Err(Failed::told(text::sweep_changed()));
    }
    last.try_set(Some(api::call(&at, &SweepRepository { dry_run: false }).await?));
    Ok(())
}

fn counts(versions: u64, blobs: u64, bytes: u64) -> String {
    text::sweep_counts(format::count(versions), format::count(blobs), format::bytes(bytes))
}

/// Opens a `dialog` once it is known what sweeps would newly delete after a change, with a warning.
pub(super) fn after_preview(
    at: RepositoryName,
    change: PreviewRetention,
    dialog: impl Fn(AnyView) -> AnyView + Send + 'static,
) -> AnyView {
    let warning = async move {
        Ok(match api::call(&at, &change).await {
            Ok(RetentionPreview { versions: 0, blobs: 0, .. }) => None,
            Ok(it) => Some(text::sweep_exposed(counts(it.versions, it.blobs, it.bytes))),
            Err(_) => Some(text::sweep_exposed_unknown()),
        })
    };
    controls::load_once(warning, move |warning: Option<String>| {
        dialog(parts::warnings(warning.as_slice()))
    })
}

fn follow_form(at: RepositoryName, page: Page) -> AnyView {
    let (url, token, page) = (Field::new(), Field::new(), Page { sending: Sending::new(), ..page });
    let url_input = Input {
        help: text::follow_url_help(),
        first: true,
        ..Input::new("url", text::repository_url())
    };
    let token_input =
        Input { help: text::follow_token_help(), ..Input::new("token", text::follow_token()) };
    let inside = vec![
        parts::alert(page.sending.failed),
        parts::field(url, url_input),
        parts::field(token, token_input),
    ];
    let send = move || {
        let request = FollowRepository { url: url.trimmed(), token: Hidden::new(token.trimmed()) };
        page.send_form(Question::of(&at, &request), vec![("url", url), ("token", token)]);
    };
    let sheet =
        Sheet { title: text::follow(), inside: inside.into_any(), does: text::follow_start() };
    parts::sheet(sheet, page.sending.works, send, move || page.form.set(None))
}
