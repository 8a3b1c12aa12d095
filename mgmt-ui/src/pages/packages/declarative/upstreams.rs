//! A repository's upstreams with their health, and the secrets for them. Secrets are write-only.

use coffer_mgmt_api::{
    ChangeRepository, Connections, DeleteUpstreamSecret, GetConnections, Hidden, SetUpstreamSecret,
    UpstreamDescription, UpstreamSecret,
};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::describe;
use crate::api::{self, Question};
use crate::pages::controls;
use crate::pages::packages::cache;
use crate::pages::packages::upstream_test::Test;
use crate::parts::{self, Field, Input, Mood, Sending, Sheet};
use crate::{browser, format, live, text};

/// What is open above the page.
#[derive(Clone)]
enum Form {
    SetSecret(UpstreamSecret),
    DeleteSecret(String),
    AllowPrivate,
}

type Page = parts::Page<Form>;

pub(super) fn view(at: RepositoryName) -> AnyView {
    let (page, description) = (Page::new(), describe::follow(at.clone()));
    let (for_request, for_cards) = (at.clone(), at.clone());
    let connections = live::follow(move || (for_request.clone(), GetConnections {}));
    let test = Test::new();
    let testing = vec![parts::within("row", test.button(at.clone())), test.view()];
    let upstreams = vec![
        parts::loaded(description, |it| table(it.upstreams)),
        parts::within("in form", testing.into_any()),
    ]
    .into_any();
    vec![
        parts::alert(page.sending.failed),
        parts::card("", text::upstreams(), parts::age(description), upstreams),
        parts::loaded(connections, move |it| {
            vec![private_addresses(&for_cards, it.allow_private_upstream, page), secrets(it, page)]
                .into_any()
        }),
        parts::anew(move || page.form.get().map(|form| open(&at, form, page, test))),
    ]
    .into_any()
}

fn table(upstreams: Vec<UpstreamDescription>) -> AnyView {
    if upstreams.is_empty() {
        return parts::nothing(text::no_upstreams());
    }
    let row = |UpstreamDescription { name, url, auth, healthy, checked_at, detail }| {
        let badge = match healthy {
            None => parts::badge(Mood::Plain, text::upstream_unchecked()),
            Some(true) => parts::badge(Mood::Good, text::serving()),
            Some(false) => parts::badge(Mood::Bad, text::upstream_unhealthy()),
        };
        parts::row(vec![
            parts::cell("wrap", name_above(&name, &url)),
            parts::datum("wide", auth),
            parts::cell(
                "wrap",
                vec![badge, parts::within("sub", parts::words(&detail))].into_any(),
            ),
            parts::datum("dim wide", checked_at.map(browser::local).unwrap_or_default()),
        ])
    };
    let columns = vec![
        ("", text::name()),
        ("wide", text::upstream_auth()),
        ("", text::state()),
        ("wide", text::upstream_last_check()),
    ];
    parts::table(columns, upstreams.into_iter().map(row).collect())
}

fn name_above(name: &str, url: &str) -> AnyView {
    let line = |class, text| parts::data(class, format::name(text).into_any());
    vec![line("", name), line("sub", url)].into_any()
}

fn secrets(Connections { secrets, variables, .. }: Connections, page: Page) -> AnyView {
    let row = |secret: &UpstreamSecret, state: String, buttons: Vec<AnyView>| {
        let mood = if secret.is_set { Mood::Good } else { Mood::Warning };
        parts::row(vec![
            parts::cell("wrap", name_above(&secret.name, &secret.origin)),
            parts::cell("", parts::badge(mood, state)),
            parts::cell("acts", buttons.into_any()),
        ])
    };
    let stored = secrets.iter().map(|it| {
        let opener = |label: String, form| {
            let spoken = text::does_to(&label, &it.name);
            page.opener(label, spoken, form)
        };
        let mut buttons = vec![opener(text::secret_set(), Form::SetSecret(it.clone()))];
        buttons
            .extend(it.is_set.then(|| opener(text::delete(), Form::DeleteSecret(it.name.clone()))));
        row(it, if it.is_set { text::secret_stored() } else { text::not_set() }, buttons)
    });
    let variables = variables.iter().map(|it| {
        let state = if it.is_set { text::variable_set() } else { text::variable_unset() };
        row(it, state, Vec::new())
    });
    let rows: Vec<_> = stored.chain(variables).collect();
    let inside = if rows.is_empty() {
        parts::nothing(text::no_secrets())
    } else {
        parts::table(
            vec![("", text::name()), ("", text::state()), ("unseen", text::change())],
            rows,
        )
    };
    parts::card("", text::secrets(), ().into_any(), inside)
}

fn allow_private(at: &RepositoryName, is_allowed: bool) -> Question {
    let change =
        ChangeRepository { allow_private_upstream: Some(is_allowed), ..Default::default() };
    Question::of(at, &change)
}

fn private_addresses(at: &RepositoryName, is_allowed: bool, page: Page) -> AnyView {
    let (state, button) = if is_allowed {
        let block =
            page.sender(text::private_block(), text::private_block(), allow_private(at, false));
        (text::private_allowed(), block)
    } else if page.session.meets(cache::APPROVAL) {
        let label = parts::flag("--allow-private-upstream", text::private_allow());
        let allow = page.opener(label, text::private_allow(), Form::AllowPrivate);
        (text::private_blocked(), allow)
    } else {
        (text::private_blocked(), ().into_any())
    };
    parts::card("", text::private_addresses(), button, parts::nothing(state))
}

fn open(at: &RepositoryName, form: Form, page: Page, test: Test) -> AnyView {
    let close = move || page.form.set(None);
    match form {
        Form::SetSecret(secret) => secret_form(at.clone(), secret, page, test),
        Form::DeleteSecret(name) => {
            let title = text::delete_this(format::name(&name));
            let request = Question::of(at, &DeleteUpstreamSecret { name });
            controls::confirm_request(
                title,
                text::secret_delete_why(),
                text::delete(),
                request,
                close,
            )
        }
        Form::AllowPrivate => {
            let (title, why) = (text::private_allow_title(), text::private_allow_why());
            controls::confirm_request(
                title,
                why,
                text::private_allow(),
                allow_private(at, true),
                close,
            )
        }
    }
}

fn secret_form(at: RepositoryName, secret: UpstreamSecret, page: Page, test: Test) -> AnyView {
    let (value, page) = (Field::new(), Page { sending: Sending::new(), ..page });
    // Plain text: a password manager would offer to replace the user's own password with it.
    let input = Input {
        help: text::secret_help(format::name(&secret.origin)),
        first: true,
        ..Input::new("secret", text::value())
    };
    let sheet = Sheet {
        title: text::does_to(text::secret_set(), format::name(&secret.name)),
        inside: vec![parts::alert(page.sending.failed), parts::field(value, input)].into_any(),
        does: text::save(),
    };
    let send = move || {
        let (name, typed) = (secret.name.clone(), Hidden::new(value.trimmed()));
        let request = Question::of(&at, &SetUpstreamSecret { name, value: typed });
        let at = at.clone();
        page.sending.send(api::text_of(request), vec![("value", value)], move |_| {
            page.form.set(None);
            page.pulse.now();
            test.run(at);
        });
    };
    parts::sheet(sheet, page.sending.works, send, move || page.form.set(None))
}
