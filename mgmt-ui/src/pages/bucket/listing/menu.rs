//! The menu of a row. All rows share one, which the browser places at the button that opened it.

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::actions::download;
use super::row::{MENU_ID, Row};
use crate::api::Failed;
use crate::pages::bucket::permissions::{DELETE, READ, SHARE, WRITE};
use crate::pages::bucket::target::Target;
use crate::pages::bucket::{Action, BucketPage};
use crate::{browser, icon, parts, text};

pub(super) fn view(
    page: BucketPage,
    opened: RwSignal<Option<Row>>,
    failed: RwSignal<Option<Failed>>,
) -> AnyView {
    let items = parts::anew(move || opened.get().map(|row| untrack(|| items(page, row, failed))));
    parts::menu(MENU_ID, ().into_any(), items)
}

/// What the user may do with this row.
fn items(page: BucketPage, row: Row, failed: RwSignal<Option<Failed>>) -> Vec<AnyView> {
    let place = page.place.get();
    let target = StoredValue::new(Target::one(&place.prefix, row.item));
    let close = || browser::find(&format!("#{MENU_ID}")).map(|menu| menu.hide_popover());
    let item = |action, outline, label, needs: &[&str]| {
        let open = move || {
            close();
            page.open_for(action, target.get_value());
        };
        page.denied(needs).is_none().then(|| parts::item(outline, label, open))
    };
    let start_download = move || {
        close();
        let (place, target) = (page.place.get_untracked(), target.get_value());
        spawn_local(async move { failed.set(download(&place, &target).await.err()) });
    };
    let can_download = !row.is_deleted && page.denied(&[READ]).is_none();
    let mut items =
        vec![can_download.then(|| parts::item(icon::DOWNLOAD, text::download(), start_download))];
    if row.is_deleted || place.as_of.is_some() {
        items.push(item(Action::Restore, icon::RESTORE, text::restore(), &[WRITE]));
    } else {
        items.extend([
            item(Action::Share, icon::SHARE, text::share_action(), &[SHARE]),
            item(Action::Rename, icon::RENAME, text::rename_action(), &[READ, WRITE, DELETE]),
            item(Action::Copy, icon::COPY, text::copy(), &[READ, WRITE]),
            item(Action::Move, icon::MOVE, text::move_action(), &[READ, WRITE, DELETE]),
            item(Action::Delete, icon::DELETE, text::delete(), &[DELETE]),
        ]);
    }
    let items: Vec<_> = items.into_iter().flatten().collect();
    if items.is_empty() { vec![parts::nothing(text::row_menu_empty())] } else { items }
}
