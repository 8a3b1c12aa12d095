//! The short names of a repository's packages, and their history.

use coffer_mgmt_api::{DeleteAlias, GetAliasHistory, ListAliases, SetAlias};
use coffer_package_types::{Alias, AliasChange, AliasHistory, Aliases};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::proposals;
use crate::address::Address;
use crate::pages::packages::scope::Scope;
use crate::pages::packages::{cells, repositories};
use crate::parts::{self, Field, Input};
use crate::{api, browser, live, text};

pub(super) fn view(repository: RepositoryName) -> AnyView {
    let (scope, address) = (Scope::new(repository.clone()), Address::get());
    let aliases = live::follow(move || {
        (repository.clone(), ListAliases { after: address.value("after"), package: None })
    });
    let table = parts::loaded(aliases, move |page| {
        let columns = vec![
            ("", text::alias()),
            ("", text::package()),
            ("wide", text::who()),
            ("unseen", text::change()),
        ];
        let rows = page.aliases.into_iter().map(|alias| row(scope, alias)).collect();
        let mut inside = vec![cells::table_or(text::no_aliases(), columns, rows)];
        inside.extend(page.next.map(|next| parts::next_page(address.with("after", &next))));
        inside.into_any()
    });
    let may_create =
        repositories::allows(scope.repository(), |it| it.may_publish || it.may_administer);
    let create = parts::anew(move || {
        may_create
            .get()
            .then(|| scope.dialog_button(text::alias_create(), "", move || form(scope, "", "")))
    });
    scope.view(vec![parts::card("", text::aliases(), create, table), proposals::card(scope)])
}

fn row(scope: Scope, alias: Alias) -> AnyView {
    let (name, edited) = (alias.name.clone(), alias.clone());
    let mut buttons = vec![scope.dialog_button(text::history(), &alias.name, move || {
        let changes = scope.follow(GetAliasHistory { alias: name.clone() });
        scope.info(text::does_to(text::history(), &name), parts::loaded(changes, history))
    })];
    if alias.may_change {
        let delete = scope.request(&DeleteAlias { alias: alias.name.clone(), dry_run: false });
        buttons.extend([
            scope.dialog_button(text::change(), &alias.name, move || {
                form(scope, &edited.name, &edited.package)
            }),
            scope.confirm_button(text::delete(), &alias.name, text::alias_delete_effect(), delete),
        ]);
    }
    parts::row(vec![
        parts::datum("wrap", alias.name),
        parts::cell("wrap", cells::package_link(&scope.repository(), &alias.package)),
        parts::datum("wrap dim wide", alias.by),
        parts::cell("acts", buttons.into_any()),
    ])
}

/// Moves an alias, or creates one if `alias` is empty.
fn form(scope: Scope, alias: &str, package: &str) -> AnyView {
    let replace = !alias.is_empty();
    let mut prompt =
        scope.prompt(if replace { text::change_this(alias) } else { text::alias_create() });
    let alias = if replace {
        let (name, shown) = (alias.to_owned(), package.to_owned());
        prompt.revision = Some(Box::new(move || {
            let (name, read) =
                (name.clone(), ListAliases { package: Some(shown.clone()), after: None });
            let is_unchanged = move |now: Aliases| now.aliases.iter().any(|it| it.name == name);
            Box::pin(api::revision_if(scope.repository(), read, is_unchanged))
        }));
        Field::with(alias)
    } else {
        prompt.field(Input::new("alias", text::alias()), "")
    };
    let package = prompt
        .field(Input::new("package", text::package()).help(text::zig_package_help()), package);
    let request = move || {
        scope.request(&SetAlias { alias: alias.trimmed(), package: package.trimmed(), replace })
    };
    prompt.view(text::save(), Box::new(request))
}

fn history(history: AliasHistory) -> AnyView {
    let row = |change: AliasChange| {
        let note = if change.deleted {
            text::deleted()
        } else {
            change.proposal.map(text::by_proposal).unwrap_or_default()
        };
        parts::row(vec![
            cells::two_lines(&change.package, &note),
            cells::two_lines(&change.by, &browser::local(change.time)),
        ])
    };
    let columns = vec![("", text::package()), ("", text::who())];
    let mut inside = vec![parts::table(columns, history.changes.into_iter().map(row).collect())];
    inside.extend(history.more.then(|| parts::nothing(text::alias_history_cut())));
    inside.into_any()
}
