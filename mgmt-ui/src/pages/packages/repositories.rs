//! The table of repositories, the form for a new one, and the lines that set its clients up.

use std::rc::Rc;

use coffer_mgmt_api::{
    ChangeRepository, CreateAccessKey, CreateRepository, Reach, Repositories, Repository,
};
use coffer_types::package::Setup;
use coffer_types::{PackageFormat, RepositoryName};
use leptos::prelude::*;

use crate::pages::{buckets, keys};
use crate::parts::{self, Dialog, Field, Input, Sending, Sheet};
use crate::{api, text};

/// The name of a repository, and the lines for its clients.
type Lines = (String, Vec<Setup>);
type Page = parts::Page<Form>;

/// What can be open above the table.
#[derive(Clone)]
pub(super) enum Form {
    SetUp(Lines),
    ReadKey { repository: String, policy: String },
}

pub(super) fn open(form: Form, page: Page, secret: keys::Secret) -> AnyView {
    match form {
        Form::SetUp(lines) => set_up(lines, page),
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
    let row = |Repository { name, format, public, url, setup, read_policy, .. }| {
        let name = name.to_string();
        let form = Form::SetUp((name.clone(), setup));
        let mut acts = vec![page.opener(text::set_up(), text::set_up_this(&name), form)];
        if page.session.may::<CreateAccessKey>() {
            let form = Form::ReadKey { repository: name.clone(), policy: read_policy };
            acts.push(page.opener(text::read_key(), text::does_to(text::read_key(), &name), form));
        }
        parts::row(vec![
            parts::datum("wrap", name),
            parts::datum("", format.as_str().to_owned()),
            parts::cell("", buckets::reach(if public { Reach::Public } else { Reach::Private })),
            parts::datum("wrap dim mono wide", url),
            parts::cell("acts", acts.into_any()),
        ])
    };
    let columns = vec![
        ("", text::name()),
        ("", text::format()),
        ("", text::access()),
        ("wide", text::repository_url()),
        ("unseen", text::set_up()),
    ];
    parts::table(columns, all.repositories.into_iter().map(row).collect())
}

fn set_up((name, setup): Lines, page: Page) -> AnyView {
    let mut inside = vec![text::set_up_why().into_any()];
    inside.extend(setup.into_iter().map(|it| parts::lines(it.client, it.lines)));
    let dialog = Dialog { title: text::set_up_this(&name), inside: inside.into_any(), does: None };
    parts::dialog(dialog, move |_| page.form.set(None))
}

/// The form. The lines of the new repository take its place.
pub(super) fn create(opened: RwSignal<bool>, page: Page) -> AnyView {
    let (name, format, public) = (Field::new(), RwSignal::new(0), RwSignal::new(false));
    let sending = Sending::new();
    let input = Input {
        help: text::repository_rules(),
        first: true,
        ..Input::new("repository-name", text::name())
    };
    let formats: [_; PackageFormat::ALL.len()] =
        [text::plain_files(), text::cargo(), text::npm(), text::pypi(), text::oci()];
    let inside = vec![
        parts::alert(sending.failed),
        parts::field(name, input),
        parts::choose("repository-format", text::format(), formats.into(), format),
        parts::checkbox(text::everybody_reads(), public),
    ];
    let send = move || {
        let Some(named) = name.read(RepositoryName::parse) else {
            return;
        };
        let create = CreateRepository {
            name: named,
            format: PackageFormat::ALL[format.get_untracked()],
            bucket: None,
            prefix: None,
            take_over: false,
            terms: ChangeRepository { public: Some(public.get_untracked()), ..Default::default() },
        };
        let answer = async move { api::call(&(), &create).await };
        sending.send(answer, vec![("name", name)], move |made| {
            opened.set(false);
            page.form.set(Some(Form::SetUp((made.name.to_string(), made.setup))));
            page.pulse.now();
        });
    };
    let sheet =
        Sheet { title: text::new_repository(), inside: inside.into_any(), does: text::create() };
    parts::sheet(sheet, sending.works, send, move || opened.set(false))
}
