//! The bar that says what is selected and offers what can be done with it.

use coffer_mgmt_api::CreateZipDownload;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed};
use crate::icon::{self, icon};
use crate::pages::bucket::permissions::{DELETE, READ, SHARE, WRITE};
use crate::pages::bucket::target::Target;
use crate::pages::bucket::{Action, BucketPage, Place, Selected, controls};
use crate::pages::jobs::Tally;
use crate::{browser, format, parts, s3, text};

/// How much is selected.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    One,
    Several,
    Everything,
    /// Everything but this many rows.
    AllBut(usize),
}

/// What decides which buttons are offered.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Offer {
    extent: Extent,
    is_rewound: bool,
    shows_deleted: bool,
}

pub(super) fn bar(page: BucketPage, failed: RwSignal<Option<Failed>>) -> AnyView {
    let offer = Memo::new(move |_| {
        let extent = page.selected.with(|selected| match selected.items.len() {
            0 if selected.everything_under.is_some() => Some(Extent::Everything),
            rows if selected.everything_under.is_some() => Some(Extent::AllBut(rows)),
            0 => None,
            1 => Some(Extent::One),
            _ => Some(Extent::Several),
        })?;
        let (is_rewound, shows_deleted) = page.place.with(|it| (it.as_of.is_some(), it.deleted));
        Some(Offer { extent, is_rewound, shows_deleted })
    });
    Effect::new(move |_| {
        page.selected.track();
        failed.set(None);
    });
    let content = move || {
        let offer = offer.get()?;
        page.track_permissions();
        Some(untrack(|| (summary(page, offer), buttons(page, offer, failed)).into_any()))
    };
    view! {
        <div class="selection" role="group" aria-label=text::selection()>
            {parts::anew(content)}{parts::alert(failed)}
        </div>
    }
    .into_any()
}

fn summary(page: BucketPage, offer: Offer) -> AnyView {
    let is_everything = matches!(offer.extent, Extent::Everything | Extent::AllBut(_));
    let tally = is_everything.then(|| page.target().count(&page.place.get(), false));
    let status = move || match (tally, offer.extent) {
        (Some(tally), Extent::AllBut(rows)) => {
            text::selected_all_but(rows, tally.with(Tally::objects))
        }
        (Some(tally), _) => text::selected_everything(tally.with(Tally::objects)),
        (None, _) => text::selected_rows(page.selected.with(|selected| selected.items.len())),
    };
    let select_everything = move || {
        let prefix = page.place.with_untracked(Place::listed);
        page.selected.set(Selected { everything_under: Some(prefix), ..Selected::default() });
    };
    let everything = move || {
        let is_offered = !is_everything && !page.place.with(|it| it.filters.is_selective());
        is_offered.then(|| parts::button("link", text::select_everything(), select_everything))
    };
    let clear = move || page.selected.set(Selected::default());
    view! {
        <span class="state sel" role="status">{status}</span>
        {parts::anew(everything)}
        {parts::button("link", text::selection_clear(), clear)}
        <span class="spacer"></span>
    }
    .into_any()
}

fn buttons(page: BucketPage, offer: Offer, failed: RwSignal<Option<Failed>>) -> AnyView {
    let denied = move |actions: &[&str]| page.denied(actions);
    let open = move |action| move || page.open_for(action, untrack(|| page.target()));
    let button =
        |action, outline, label, reason| controls::button(outline, label, reason, open(action));
    let start_download = move || {
        let (place, target) = untrack(|| (page.place.get(), page.target()));
        spawn_local(async move { failed.set(download(&place, &target).await.err()) });
    };
    let mut buttons =
        vec![controls::button(icon::DOWNLOAD, text::download(), denied(&[READ]), start_download)];
    if offer.is_rewound || offer.shows_deleted {
        buttons.push(button(Action::Restore, icon::RESTORE, text::restore(), denied(&[WRITE])));
    }
    if offer.is_rewound {
        return buttons.into_any();
    }
    let not_single = (offer.extent != Extent::One).then(text::select_exactly_one);
    let is_whole_folder = offer.extent == Extent::Everything
        && page.place.with(|place| place.listed() == place.prefix);
    let no_share = denied(&[SHARE]).or_else(|| not_single.clone().filter(|_| !is_whole_folder));
    let (no_move, no_delete) = (denied(&[READ, WRITE, DELETE]), denied(&[DELETE]));
    let (is_delete_disabled, delete) = (no_delete.is_some(), open(Action::Delete));
    buttons.extend([
        button(Action::Share, icon::SHARE, text::share_action(), no_share),
        button(Action::Rename, icon::RENAME, text::rename_action(), no_move.clone().or(not_single)),
        button(Action::Copy, icon::COPY, text::copy(), denied(&[READ, WRITE])),
        button(Action::Move, icon::MOVE, text::move_action(), no_move),
        view! {
            <button class="btn bad" type="button" aria-keyshortcuts="Delete"
                disabled=is_delete_disabled title=no_delete on:click=move |_| delete()>
                {icon(icon::DELETE)}{text::delete()}
            </button>
        }
        .into_any(),
    ]);
    buttons.into_any()
}

/// Downloads one object as it is, and anything else as a zip file.
pub(super) async fn download(place: &Place, target: &Target) -> Result<(), Failed> {
    // A browser resolves the keys `.` and `..` in a URL, so only a zip file can deliver them. A
    // deleted object has no content, which the zip request reports and a plain link would not.
    let direct = target.single().filter(|item| {
        !item.is_folder && !place.deleted && !matches!(item.key.as_str(), "." | "..")
    });
    if let Some(item) = direct {
        let version = item.version.as_deref().map(|id| ("versionId", id));
        let name = item.key.rsplit('/').next().unwrap_or_default();
        let _ = browser::download(&s3::url(&place.bucket, &item.key, version.as_slice()), name);
        return Ok(());
    }
    let Ok([selection]) = <[_; 1]>::try_from(target.selections()) else {
        return Err(Failed::told(text::zip_too_many(format::count(target.items.len() as u64))));
    };
    let zip =
        api::call(&place.bucket, &CreateZipDownload { selection, as_of: place.as_of }).await?;
    let _ = browser::download(&zip.url, &zip.file_name);
    Ok(())
}
