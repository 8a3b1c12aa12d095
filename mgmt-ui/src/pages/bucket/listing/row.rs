//! One row of the listing.

use coffer_mgmt_api::Entry;
use coffer_types::Timestamp;
use leptos::prelude::*;

use super::Context;
use crate::icon::{self, icon};
use crate::kind::{self, Kind, Syntax};
use crate::pages::bucket::query::{Column, Layout};
use crate::pages::bucket::target::{Item, Target};
use crate::pages::bucket::{Action, BucketPage, Place, permissions};
use crate::parts::{self, Mood};
use crate::{browser, format, s3, text};

/// The menu that all rows share.
pub(super) const MENU_ID: &str = "row-menu";

/// A thumbnail is the image itself, scaled by the browser, so only small images get one.
const THUMBNAIL_BYTES_MAX: u64 = 1 << 20;
const IMAGE_EXTENSIONS: [&str; 7] = ["avif", "bmp", "gif", "jpeg", "jpg", "png", "webp"];

/// An object or a folder.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Row {
    pub(super) item: Item,
    pub(super) size: u64,
    modified: Option<Timestamp>,
    pub(super) is_deleted: bool,
}

impl Row {
    pub(super) fn new(entry: Entry, deleted_folders: &[String]) -> Self {
        match entry {
            Entry::Folder(prefix) => Self {
                item: Item::folder(&prefix),
                size: 0,
                modified: None,
                is_deleted: deleted_folders.contains(&prefix),
            },
            Entry::Object(object) => Self {
                item: Item { version: object.version_id, ..Item::object(object.key.as_str()) },
                size: object.size,
                modified: Some(object.modified),
                is_deleted: object.deleted,
            },
        }
    }

    /// The lower-case extension of the object's name; empty if it has none.
    fn extension(&self) -> String {
        let name = self.item.key.rsplit('/').next().unwrap_or_default();
        let split = name.rsplit_once('.').filter(|(stem, end)| !stem.is_empty() && end.len() <= 8);
        split.map(|(_, extension)| extension.to_ascii_lowercase()).unwrap_or_default()
    }

    fn has_content(&self) -> bool {
        !self.item.is_folder && !self.is_deleted
    }
}

pub(super) fn view(context: Context, layout: &Layout, row: Row) -> AnyView {
    let Context { page, last_opened, .. } = context;
    let here = page.place.get_untracked();
    let relative = row.item.key.strip_prefix(&here.prefix).filter(|name| !name.is_empty());
    let name = format::name(relative.unwrap_or(&row.item.key));
    let item = StoredValue::new(row.item.clone());
    let link = move || item.with_value(|item| page.place.with(|place| link(place, item)));
    let is = move |key: &Option<String>| {
        item.with_value(|item| !item.is_folder && key.as_ref() == Some(&item.key))
    };
    let is_open = move || page.place.with(|place| is(&place.key)).to_string();
    let was_open = move || last_opened.with(is).then_some("");
    let class = if row.is_deleted { "deleted" } else { "" };
    let deleted = row.is_deleted.then(|| deleted_marks(page, &row.item, &name));
    view! {
        <tr class=class aria-selected=is_open>
            <td class="tight">{checkbox(page, item, &name)}</td>
            <td><div class="entry">
                <a class="name" href=link data-last-opened=was_open>
                    {symbol(&here, layout, &row)}<bdi data-server="">{name.clone()}</bdi>
                </a>
                {deleted}
            </div></td>
            {cells(layout, &row)}
            <td class="more">{menu_button(context.menu_row, row.clone())}</td>
        </tr>
    }
    .into_any()
}

fn link(place: &Place, item: &Item) -> String {
    if item.is_folder {
        place.folder(&item.key).link()
    } else {
        Place { version: item.version.clone(), ..place.object(Some(&item.key)) }.link()
    }
}

fn checkbox(page: BucketPage, item: StoredValue<Item>, name: &str) -> AnyView {
    let is_checked =
        move || page.selected.with(|selected| item.with_value(|it| selected.contains(it)));
    let change = move |event| {
        page.selected
            .update(|selected| selected.set(item.get_value(), event_target_checked(&event)));
    };
    let label = text::select_row(name);
    view! { <input type="checkbox" aria-label=label prop:checked=is_checked on:change=change /> }
        .into_any()
}

/// Listings have no content types, so the extension decides.
fn outline(item: &Item) -> &'static str {
    match kind::of("", &item.key) {
        _ if item.is_folder => icon::FOLDER,
        Kind::Image => icon::IMAGE,
        Kind::Audio => icon::AUDIO,
        Kind::Video => icon::VIDEO,
        Kind::Archive => icon::ARCHIVE,
        Kind::Text(Syntax::Delimited) => icon::TABLE,
        Kind::Text(Syntax::Json) => icon::CODE,
        Kind::Pdf | Kind::Text(_) => icon::DOCUMENT,
        Kind::Other => icon::FILE,
    }
}

/// The row's icon or thumbnail.
fn symbol(place: &Place, layout: &Layout, row: &Row) -> AnyView {
    let has_thumbnail = layout.shows(Column::Thumbnail)
        && row.has_content()
        && row.size <= THUMBNAIL_BYTES_MAX
        && IMAGE_EXTENSIONS.contains(&row.extension().as_str());
    if !has_thumbnail {
        return icon(outline(&row.item));
    }
    let version = row.item.version.as_deref().map(|id| ("versionId", id));
    let url = s3::url(&place.bucket, &row.item.key, version.as_slice());
    view! { <img class="thumbnail" alt="" loading="lazy" draggable="false" src=url /> }.into_any()
}

fn deleted_marks(page: BucketPage, item: &Item, name: &str) -> AnyView {
    let target = Target::one(&page.place.with_untracked(|it| it.prefix.clone()), item.clone());
    let spoken = text::restore_row(name);
    let restore = move || {
        let target = target.clone();
        let open = move || page.open_for(Action::Restore, target.clone());
        let is_allowed = page.denied(&[permissions::WRITE]).is_none();
        is_allowed.then(|| parts::act(text::restore(), spoken.clone(), false, open))
    };
    (parts::badge(Mood::Plain, text::deleted()), parts::anew(restore)).into_any()
}

/// The cells after the name.
fn cells(layout: &Layout, row: &Row) -> Vec<AnyView> {
    let mut cells = Vec::new();
    if layout.shows(Column::Type) {
        let kind = if row.item.is_folder { text::type_folder() } else { row.extension() };
        cells.push(parts::datum("dim wide", format::name(&kind)));
    }
    if layout.shows(Column::Size) {
        let size = row.has_content().then_some(row.size);
        let exact = size.map(|size| text::size_in_bytes(format::count(size)));
        cells.push(cell("r", size.map(format::bytes), exact));
    }
    if layout.shows(Column::Modified) {
        let age = row.modified.map(|time| format::ago(browser::now(), time));
        cells.push(cell("dim wide", age, row.modified.map(browser::local)));
    }
    cells
}

fn cell(class: &'static str, rounded: Option<String>, exact: Option<String>) -> AnyView {
    view! { <td class=class title=exact>{rounded}</td> }.into_any()
}

fn menu_button(opened: RwSignal<Option<Row>>, row: Row) -> AnyView {
    view! {
        <button class="icon" type="button" popovertarget=MENU_ID aria-haspopup="menu"
            aria-label=text::row_menu() on:click=move |_| opened.set(Some(row.clone()))>
            {icon(icon::MORE)}
        </button>
    }
    .into_any()
}
