//! Bearer tokens: listing, creating and revoking them.

use coffer_mgmt_api::{CreateToken, ListTokens, RevokeToken, Token, TokenScope, Tokens};
use coffer_types::{AccessKeyId, RepositoryName};
use leptos::prelude::*;

use super::ends::{Ends, when};
use crate::address::Address;
use crate::api::{self, Question};
use crate::parts::{self, Dialog, Field, Input, Page, Sheet};
use crate::{browser, live, text};

#[derive(Clone)]
enum Form {
    Create,
    /// Shows a new token, once.
    Created(String),
    Revoke(Box<AccessKeyId>),
}

pub(super) fn page(address: Address, tabs: AnyView) -> AnyView {
    let live = live::follow(move || ((), ListTokens { after: address.value("after") }));
    let page = Page::<Form>::new();
    let create = page.session.may::<CreateToken>().then(|| {
        parts::button("btn main", text::bearer_create(), move || page.form.set(Some(Form::Create)))
    });
    vec![
        parts::head(text::access_keys(), text::bearer_about(), create.into_any()),
        tabs,
        parts::alert(page.sending.failed),
        parts::anew(move || page.form.get().map(|form| open(page, form))),
        parts::within("card", parts::loaded(live, move |tokens| table(tokens, address, page))),
    ]
    .into_any()
}

fn table(Tokens { tokens, next }: Tokens, address: Address, page: Page<Form>) -> AnyView {
    if tokens.is_empty() {
        return parts::nothing(text::bearer_none());
    }
    let columns = vec![
        ("", text::follow_token()),
        ("wide", text::iam_description()),
        ("wide", text::key_owner()),
        ("", text::bearer_scope()),
        ("", text::ends()),
        ("unseen", text::change()),
    ];
    let row = |token: Token| {
        let Token { id, user, description, scope, active, expires_at, .. } = token;
        let revoke = page.session.may::<RevokeToken>().then(|| {
            page.opener(text::share_revoke(), text::bearer_revoke(id), Form::Revoke(Box::new(id)))
        });
        let expiry =
            if active { when(Some(expires_at), browser::now()) } else { text::bearer_inactive() };
        parts::row(vec![
            parts::datum("wrap", id.to_string()),
            parts::datum("wrap wide", description),
            parts::datum("wide", user.map_or_else(text::the_account, String::from)),
            parts::datum("", scope),
            parts::datum("", expiry),
            parts::cell("acts", revoke.into_any()),
        ])
    };
    let next = next.map(|after| parts::next_page(address.with("after", &after)));
    vec![parts::table(columns, tokens.into_iter().map(row).collect()), next.into_any()].into_any()
}

fn open(page: Page<Form>, form: Form) -> AnyView {
    match form {
        Form::Create => create(page),
        // Not a dialog, which a stray click would close.
        Form::Created(token) => {
            let inside = parts::within("in", parts::copy_field(text::follow_token(), token));
            let close = parts::button("btn", text::close(), move || page.form.set(None));
            parts::card("", text::bearer_created(), close, inside)
        }
        Form::Revoke(id) => {
            let inside = text::bearer_revoke_effect().into_any();
            let dialog = Dialog {
                title: text::bearer_revoke(*id),
                inside,
                does: Some(text::share_revoke()),
            };
            parts::dialog(dialog, move |is_confirmed| {
                page.form.set(None);
                if is_confirmed {
                    page.send(Question::of(&*id, &RevokeToken {}));
                }
            })
        }
    }
}

fn create(page: Page<Form>) -> AnyView {
    let (description, repository) = (Field::new(), Field::new());
    let scope = RwSignal::new(0);
    let ends = Ends::soon();
    let sending = parts::Sending::new();
    let scopes = vec![text::bearer_read(), text::bearer_write(), text::bearer_admin()];
    let input = Input::optional("token-repository", text::repository());
    let inside = vec![
        parts::alert(sending.failed),
        parts::field(description, Input::optional("token-description", text::iam_description())),
        parts::choose("token-scope", text::bearer_scope(), scopes, scope),
        parts::field(repository, input.help(text::bearer_repository_help())),
        ends.view(),
    ];
    let sheet =
        Sheet { title: text::bearer_create(), inside: inside.into_any(), does: text::create() };
    let send = move || {
        let parse =
            |name: &str| (!name.is_empty()).then(|| RepositoryName::parse(name)).transpose();
        let Some(repository) = repository.read(parse) else { return };
        let request = CreateToken {
            scope: TokenScope::ALL.get(scope.get_untracked()).copied(),
            repository,
            policy: None,
            description: description.trimmed(),
            expires_at: ends.get(),
        };
        sending.send(async move { api::call(&(), &request).await }, Vec::new(), move |created| {
            page.form.set(Some(Form::Created(created.token.expose().to_owned())));
            page.pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || page.form.set(None))
}
