//! The packages whose versions are all deleted. Search does not find them, but their pages restore them.

use coffer_mgmt_api::{ListDeletedPackages, Packages, RestorePackage};
use coffer_package_types::PackageLine;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::cells;
use crate::session::Session;
use crate::{live, parts, text};

/// Nothing if there are none, or if the user can restore none.
pub(super) fn card(repository: RepositoryName) -> AnyView {
    if !Session::get().may::<RestorePackage>() {
        return ().into_any();
    }
    let deleted = live::follow_on_demand(move || (repository.clone(), ListDeletedPackages {}));
    let card = move || {
        let Packages { packages, more } = deleted.value.get()?;
        let row = |it: PackageLine| {
            let link = cells::package_link(&it.repository, &it.name);
            parts::row(vec![parts::cell("wrap", link), parts::datum("wrap", it.latest)])
        };
        (!packages.is_empty()).then(|| {
            let columns = vec![("", text::name()), ("", text::version())];
            let table = parts::table(columns, packages.into_iter().map(row).collect());
            let more = more.then(|| parts::nothing(text::recently_deleted_more()));
            parts::card("", text::recently_deleted(), ().into_any(), (table, more).into_any())
        })
    };
    // While the server is unreachable, the bar on top says so.
    let failure = move || {
        deleted.failed.get().filter(|it| it.status() != 0).map(|_| parts::alert(deleted.failed))
    };
    vec![parts::anew(card), parts::anew(failure)].into_any()
}
