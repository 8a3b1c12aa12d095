//! Who may change a package, and who may create Zig packages next to it.

use coffer_mgmt_api::{GetNamespace, SetNamespaceMember, SetPackageRole};
use coffer_package_types::{Package, PackageRole};
use leptos::prelude::*;

use super::cells;
use super::scope::Scope;
use crate::parts::{self, Input};
use crate::text;

const ROLES: [PackageRole; 2] = [PackageRole::Collaborator, PackageRole::Owner];

pub(super) fn card(scope: Scope, package: &Package) -> AnyView {
    let (name, may_change) = (package.name.clone(), package.rights.manage);
    let me = scope.page.session.me.with_untracked(|me| me.as_ref()?.user.clone());
    let row = |user: &String, role: String| {
        let request =
            scope.request(&SetPackageRole { name: name.clone(), user: user.clone(), role: None });
        let may_leave = package.rights.publish && me.as_ref() == Some(user);
        let remove = (may_change || may_leave).then(|| {
            scope.confirm_button(text::remove(), user, text::role_remove_effect(), request)
        });
        parts::row(vec![cells::two_lines(user, &role), parts::cell("r", remove.into_any())])
    };
    let owners = package.owners.iter().map(|user| row(user, text::role_owner()));
    let collaborators =
        package.collaborators.iter().map(|user| row(user, text::role_collaborator()));
    let table = users(text::no_owners(), owners.chain(collaborators).collect());
    let add = may_change.then(|| {
        scope.dialog_button(text::role_assign(), "", move || role_form(scope, name.clone()))
    });
    parts::card("", text::owners(), add.into_any(), table)
}

fn role_form(scope: Scope, package: String) -> AnyView {
    let (mut prompt, role) = (scope.prompt(text::role_assign()), RwSignal::new(0));
    let user = prompt.field(Input::new("user", text::user_name()), "");
    let labels = vec![text::role_collaborator(), text::role_owner()];
    prompt.add(parts::choose("role", text::role(), labels, role));
    prompt.add(parts::within("sub", text::roles_help().into_any()));
    let request = move || {
        let role = Some(ROLES[role.get_untracked()]);
        scope.request(&SetPackageRole { name: package.clone(), user: user.trimmed(), role })
    };
    prompt.view(text::save(), Box::new(request))
}

/// The members of the `owner` part of a Zig package's name.
pub(super) fn namespace_card(scope: Scope, namespace: &str) -> AnyView {
    let (name, may_change) =
        (StoredValue::new(namespace.to_owned()), scope.may::<SetNamespaceMember>());
    let request = move |user, member| {
        scope.request(&SetNamespaceMember { namespace: name.get_value(), user, member })
    };
    let row = move |user: String| {
        let request = request(user.clone(), false);
        let remove = may_change.then(|| {
            scope.confirm_button(text::remove(), &user, text::namespace_remove_effect(), request)
        });
        parts::row(vec![parts::datum("wrap", user), parts::cell("r", remove.into_any())])
    };
    let members = scope.follow(GetNamespace { namespace: namespace.to_owned() });
    let table = parts::loaded(members, move |namespace| {
        users(text::namespace_empty(), namespace.members.into_iter().map(row).collect())
    });
    let form = move || {
        let mut prompt = scope.prompt(text::namespace_add());
        let input =
            Input::new("user", text::user_name()).help(text::namespace_help(name.get_value()));
        let user = prompt.field(input, "");
        prompt.view(text::save(), Box::new(move || request(user.trimmed(), true)))
    };
    let add = may_change.then(|| scope.dialog_button(text::namespace_add(), "", form));
    parts::card("", text::namespace_title(namespace), add.into_any(), table)
}

fn users(empty: String, rows: Vec<AnyView>) -> AnyView {
    cells::table_or(empty, vec![("", text::name()), ("unseen", text::change())], rows)
}
