//! Bearer tokens: listing, creating and revoking them.

use std::sync::Arc;

use coffer_mgmt_api::{CreateToken, ListTokens, NewToken, RevokeToken, Token, TokenScope, Tokens};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::ends::{Ends, when};
use crate::address::Address;
use crate::api::{self, Question};
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Field, Input, Sheet};
use crate::{browser, live, text};

/// The new tokens. Each stays until it is dismissed, because it cannot be shown again.
type Created = RwSignal<Vec<NewToken>>;

pub(super) fn page(address: Address, tabs: AnyView, created: Created) -> AnyView {
    let live = live::follow(move || ((), ListTokens { after: address.value("after") }));
    let page = Dialogs::new();
    let create = page.session.may::<CreateToken>().then(|| {
        let open = move || page.form.set(Some(Arc::new(move || create(page, created))));
        parts::button("btn main", text::bearer_create(), open)
    });
    vec![
        parts::head(text::access_keys(), text::bearer_about(), create.into_any()),
        tabs,
        parts::alert(page.sending.failed),
        parts::anew(move || created.get().iter().map(|new| show(new, created)).collect::<Vec<_>>()),
        page.outlet(),
        parts::within("card", parts::loaded(live, move |tokens| table(tokens, address, page))),
    ]
    .into_any()
}

fn table(Tokens { tokens, next }: Tokens, address: Address, page: Dialogs) -> AnyView {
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
        let Token { id, user, description, scope, active, expires_at, can_revoke, .. } = token;
        let revoke = can_revoke.then(|| {
            page.confirm_button(
                text::share_revoke(),
                text::bearer_revoke(id),
                text::bearer_revoke_effect(),
                Question::of(&id, &RevokeToken {}),
            )
        });
        let expiry =
            if active { when(Some(expires_at), browser::now()) } else { text::bearer_inactive() };
        let owner = user.map_or_else(text::the_account, String::from);
        let name = vec![
            parts::data("", id.to_string().into_any()),
            parts::narrow(format!("{description} ({owner})")),
        ];
        parts::row(vec![
            parts::cell("wrap", name.into_any()),
            parts::datum("wrap wide", description),
            parts::datum("wide", owner),
            parts::datum("", scope),
            parts::datum("", expiry),
            parts::cell("acts", revoke.into_any()),
        ])
    };
    let next = next.map(|after| parts::next_page(address.with("after", &after)));
    vec![parts::table(columns, tokens.into_iter().map(row).collect()), next.into_any()].into_any()
}

/// Not a dialog, which a stray click would close.
fn show(new: &NewToken, created: Created) -> AnyView {
    let (id, token) = (new.id, new.token.expose().to_owned());
    browser::focus_soon(".copy-field button".to_owned());
    let inside = parts::within("in", parts::copy_field(text::follow_token(), token));
    let dismiss = move || created.update(|all| all.retain(|it| it.id != id));
    let close = parts::button("btn", text::close(), dismiss);
    parts::card("", text::bearer_created(), close, inside)
}

fn create(page: Dialogs, created: Created) -> AnyView {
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
        sending.send(async move { api::call(&(), &request).await }, Vec::new(), move |new| {
            page.close();
            created.update(|all| all.insert(0, new));
            page.pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || page.form.set(None))
}
