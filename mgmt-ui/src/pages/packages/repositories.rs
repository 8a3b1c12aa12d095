//! The table of repositories, the form for a new one, and the lines that set its clients up.

use std::rc::Rc;

use coffer_mgmt_api::{
    ChangeRepository, CreateAccessKey, CreateRepository, ListRepositories, Reach, Repositories,
    Repository,
};
use coffer_package_types::{Capabilities, RepositoryKind, RepositorySize, RepositoryStatus, Setup};
use coffer_types::{PackageFormat, RepositoryName};
use leptos::prelude::*;
use web_sys::File;

use super::placement::Placement;
use super::upstream_test::Test;
use super::{cache, group, paths};
use crate::api::{self, Failed};
use crate::pages::{buckets, keys};
use crate::parts::{self, Dialog, Field, Input, Mood, Sending, Sheet};
use crate::{address, browser, format, live, text};

/// The name of a repository, and the lines for its clients.
type Lines = (String, Vec<Setup>);
type Page = parts::Page<Form>;

/// What can be open above the table.
#[derive(Clone)]
pub(super) enum Form {
    SetUp(Lines),
    /// The same for a new cache, with the test of its upstream.
    NewCache(RepositoryName, Vec<Setup>),
    ReadKey {
        repository: String,
        policy: String,
    },
}

/// Shows a page that depends on a repository's settings. `show` receives `None` if the user has no
/// such repository.
pub(super) fn with(
    name: RepositoryName,
    show: impl Fn(Option<Repository>) -> AnyView + Clone + Send + 'static,
) -> AnyView {
    let all = untrack(live::watch::<ListRepositories>);
    let found = Memo::new(move |_| {
        all.value.with(|all| all.as_ref()?.repositories.iter().find(|it| it.name == name).cloned())
    });
    // A change of other settings must not discard what the user has entered on the page.
    let created = Memo::new(move |_| found.with(|found| found.as_ref().map(|it| it.created)));
    parts::kept(all, move || {
        let show = show.clone();
        parts::anew(move || {
            let found = created.get().and_then(|_| found.get_untracked());
            untrack(|| show(found))
        })
    })
}

/// A repository, as of the last change on this page.
pub(super) fn current(name: RepositoryName) -> Memo<Option<Repository>> {
    let all = live::follow_on_demand(|| ((), ListRepositories {}));
    Memo::new(move |_| {
        let found = all.value.get()?.repositories.into_iter().find(|it| it.name == name)?;
        // A new count must not redraw what depends on the settings.
        Some(Repository { status: None, ..found })
    })
}

/// Whether the user has a right in this repository. The session only knows those of the account.
pub(super) fn allows(name: RepositoryName, right: fn(&Repository) -> bool) -> Memo<bool> {
    let repository = current(name);
    Memo::new(move |_| repository.with(|it| it.as_ref().is_some_and(right)))
}

pub(super) fn open(form: Form, page: Page, secret: keys::Secret) -> AnyView {
    match form {
        Form::SetUp(lines) => set_up(lines, ().into_any(), page),
        Form::NewCache(name, setup) => {
            let test = Test::new();
            untrack(|| test.run(name.clone()));
            set_up((name.to_string(), setup), test.view(), page)
        }
        Form::ReadKey { repository, policy } => {
            let close = Rc::new(move || page.form.set(None));
            secret.titled_sheet(text::read_key(), text::read_key_why(), repository, policy, close)
        }
    }
}

pub(super) fn table(all: Repositories, page: Page) -> AnyView {
    if all.repositories.is_empty() {
        let may = page.session.may::<CreateRepository>();
        return parts::nothing(if may { text::no_repositories() } else { text::none_for_you() });
    }
    let row = |repository| {
        let Repository {
            name, format, kind, public, url, setup, read_policy, replica, status, ..
        } = repository;
        let to = paths::of_repository(&name, "");
        let name = name.to_string();
        let form = Form::SetUp((name.clone(), setup));
        let mut acts = vec![page.opener(text::set_up(), text::set_up_this(&name), form)];
        if page.session.may::<CreateAccessKey>() {
            let form = Form::ReadKey { repository: name.clone(), policy: read_policy };
            acts.push(page.opener(text::read_key(), text::does_to(text::read_key(), &name), form));
        }
        let reach = buckets::reach(if public { Reach::Public } else { Reach::Private });
        let replica = replica.then(|| parts::badge(Mood::Plain, text::read_only()));
        let status = status.unwrap_or_default();
        let figure = |show: fn(RepositorySize) -> String| {
            parts::datum("wide", status.size.map(show).unwrap_or_default())
        };
        parts::row(vec![
            parts::cell("wrap", view! { <a href=to data-server="">{name}</a> }.into_any()),
            parts::cell(
                "",
                parts::data(
                    "",
                    vec![format.as_str().into_any(), parts::narrow(kind.as_str().to_owned())]
                        .into_any(),
                ),
            ),
            parts::datum("wide", kind.as_str().to_owned()),
            parts::cell("", (reach, " ", replica).into_any()),
            figure(|size| format::count(size.packages)),
            figure(|size| format::bytes(size.bytes)),
            health(&status),
            parts::datum("wrap dim mono wide", url),
            parts::cell("acts", acts.into_any()),
        ])
    };
    let columns = vec![
        ("", text::name()),
        ("", text::format()),
        ("wide", text::repository_kind()),
        ("", text::access()),
        ("wide", text::packages()),
        ("wide", text::size()),
        ("health", text::state()),
        ("wide", text::repository_url()),
        ("unseen", text::set_up()),
    ];
    parts::table(columns, all.repositories.into_iter().map(row).collect())
}

fn health(status: &RepositoryStatus) -> AnyView {
    let badge = match &*status.health {
        RepositoryStatus::HEALTHY => parts::badge(Mood::Good, text::serving()),
        RepositoryStatus::FAILING => parts::badge(Mood::Bad, text::repository_failing()),
        RepositoryStatus::OFFLINE => parts::badge(Mood::Warning, text::upstream_offline()),
        _ => parts::badge(Mood::Plain, text::upstream_unchecked()),
    };
    let problem = |it: &String| parts::within("sub", parts::words(&format::sentence(it)));
    parts::cell(
        "wrap health",
        (badge, status.problems.iter().map(problem).collect::<Vec<_>>()).into_any(),
    )
}

fn set_up((name, setup): Lines, first: AnyView, page: Page) -> AnyView {
    let mut inside = vec![first, text::set_up_why().into_any()];
    inside.extend(setup.into_iter().map(|it| parts::lines(it.client, it.lines)));
    let dialog = Dialog { title: text::set_up_this(&name), inside: inside.into_any(), does: None };
    parts::dialog(dialog, move |_| page.form.set(None))
}

fn format_labels() -> [String; PackageFormat::ALL.len()] {
    [
        text::plain_files(),
        text::cargo(),
        text::npm(),
        text::pypi(),
        text::oci(),
        text::declarative(),
        text::zig(),
        text::maven(),
        text::go_modules(),
        text::helm(),
        text::debian(),
        text::rpm(),
        text::nuget(),
        text::conda(),
        text::huggingface(),
    ]
}

/// The fields that make a new repository a cache or a group.
#[derive(Clone, Copy)]
struct SourceFields {
    has_caches: Memo<bool>,
    choice: RwSignal<usize>,
    upstream: Field,
    allow_private: RwSignal<bool>,
    members: Field,
}

impl SourceFields {
    fn new(format: RwSignal<usize>) -> Self {
        Self {
            has_caches: Memo::new(move |_| {
                Capabilities::of(PackageFormat::ALL[format.get()]).has_caches
            }),
            choice: RwSignal::new(0),
            upstream: Field::new(),
            allow_private: RwSignal::new(false),
            members: Field::new(),
        }
    }

    fn kind(self) -> RepositoryKind {
        let kinds = [RepositoryKind::Hosted, RepositoryKind::Cache, RepositoryKind::Group];
        if self.has_caches.get() { kinds[self.choice.get()] } else { RepositoryKind::Hosted }
    }

    fn view(self, may_approve: bool) -> AnyView {
        let choice = move || {
            let labels = vec![text::kind_hosted(), text::kind_cache(), text::kind_group()];
            self.has_caches
                .get()
                .then(|| parts::choose("kind", text::repository_kind(), labels, self.choice))
        };
        let fields = move || match self.kind() {
            RepositoryKind::Hosted => ().into_any(),
            RepositoryKind::Cache => {
                let input = Input::new("upstream", text::upstream_url());
                let url = parts::field(self.upstream, input.help(text::upstream_url_help()));
                let private = may_approve
                    .then(|| parts::checkbox(cache::allow_private_label(), self.allow_private));
                vec![url, private.into_any()].into_any()
            }
            RepositoryKind::Group => parts::field(self.members, group::members_input()),
        };
        vec![parts::anew(choice), parts::anew(fields)].into_any()
    }

    /// `None` if a field is invalid.
    fn terms(self) -> Option<ChangeRepository> {
        let mut terms = ChangeRepository::default();
        match untrack(|| self.kind()) {
            RepositoryKind::Hosted => {}
            RepositoryKind::Cache => {
                terms.sources.upstream = Some(self.upstream.read(|url| {
                    url.contains("://").then(|| url.to_owned()).ok_or_else(text::upstream_invalid)
                })?);
                terms.allow_private_upstream = self.allow_private.get_untracked().then_some(true);
            }
            RepositoryKind::Group => {
                terms.sources.members = Some(self.members.read(group::parse_members)?);
            }
        }
        Some(terms)
    }
}

async fn send_creation(
    mut create: CreateRepository,
    schema: Option<File>,
) -> Result<Repository, Failed> {
    if let Some(file) = schema {
        let text = browser::read_text(&file).await;
        create.schema = Some(text.ok_or_else(|| Failed::told(text::unreadable_file()))?);
    }
    api::call(&(), &create).await
}

/// The form. It leads to the new repository's setup lines, or to its page if it is declarative.
pub(super) fn create(opened: RwSignal<bool>, page: Page) -> AnyView {
    let (name, format, public) = (Field::new(), RwSignal::new(0), RwSignal::new(false));
    let sending = Sending::new();
    let input = Input {
        help: text::repository_rules(),
        first: true,
        ..Input::new("repository-name", text::name())
    };
    let (source, placement) = (SourceFields::new(format), Placement::new());
    let is_declarative = move || Capabilities::of(PackageFormat::ALL[format.get()]).has_schema;
    let schema = StoredValue::new_local(None);
    let schema_field = move || {
        schema.set_value(None);
        is_declarative().then(|| {
            let input = Input::new(
                "repository-schema",
                parts::flag("--schema", text::schema_file_optional()),
            );
            let input = Input { help: text::schema_file_help(), optional: true, ..input };
            parts::file_field(input, Box::new(move |file| schema.set_value(file)))
        })
    };
    let go = address::navigator();
    let inside = vec![
        parts::alert(sending.failed),
        parts::field(name, input),
        parts::choose("repository-format", text::format(), format_labels().into(), format),
        source.view(untrack(|| page.session.meets(cache::APPROVAL))),
        parts::anew(schema_field),
        parts::checkbox(parts::flag("--public true", text::everybody_reads()), public),
        placement.view(sending.failed, format),
    ];
    let send = move || {
        let (Some(named), Some(terms)) = (name.read(RepositoryName::parse), source.terms()) else {
            return;
        };
        let create = CreateRepository {
            name: named,
            format: PackageFormat::ALL[format.get_untracked()],
            bucket: None,
            prefix: None,
            take_over: false,
            schema: None,
            terms: ChangeRepository { public: Some(public.get_untracked()), ..terms },
        };
        let Some(create) = placement.apply(create) else { return };
        let go = go.clone();
        sending.send(
            send_creation(create, schema.get_value()),
            vec![("name", name)],
            move |made| {
                opened.set(false);
                if Capabilities::of(made.format).has_schema {
                    return go(&paths::of_repository(&made.name, ""), false);
                }
                page.form.set(Some(if made.kind == RepositoryKind::Cache {
                    Form::NewCache(made.name, made.setup)
                } else {
                    Form::SetUp((made.name.to_string(), made.setup))
                }));
                page.pulse.now();
            },
        );
    };
    let sheet =
        Sheet { title: text::new_repository(), inside: inside.into_any(), does: text::create() };
    parts::sheet(sheet, sending.works, send, move || opened.set(false))
}
