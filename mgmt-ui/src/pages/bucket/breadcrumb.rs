//! The breadcrumb of a bucket's page, and the dialog that goes to a typed or pasted path.

use leptos::prelude::*;

use super::Place;
use crate::icon::{self, icon};
use crate::location::Expected;
use crate::parts::{self, Input, LocationField, Sheet};
use crate::{address, format, pages, text};

/// The breadcrumb, for the top bar.
pub(crate) fn crumbs(place: Place) -> AnyView {
    let mut folders = place.ancestors();
    let last = folders.pop().map(|(name, _)| format::name(&name));
    let links = folders.into_iter().map(|(name, place)| {
        view! { <a href=place.link() data-server="">{format::name(&name)}</a>" / " }
    });
    let is_open = RwSignal::new(false);
    let dialog = move || is_open.get().then(|| untrack(|| go_to_path(place.clone(), is_open)));
    view! {
        <a href=pages::buckets::PATH>{text::buckets()}</a>" / "
        {links.collect::<Vec<_>>()}
        <b data-server="">{last}</b>
        <button class="icon edit-path" type="button" aria-label=text::go_to_path()
            title=text::go_to_path() on:click=move |_| is_open.set(true)>{icon(icon::EDIT)}</button>
        {parts::anew(dialog)}
    }
    .into_any()
}

fn go_to_path(place: Place, is_open: RwSignal<bool>) -> AnyView {
    let here = format!("s3://{}/{}", place.bucket, place.prefix);
    let path = LocationField::new(&here, Signal::stored(Some(place.bucket.clone())), Expected::Key);
    let help = text::go_to_path_help();
    let input = Input { help, first: true, ..Input::new("path", text::object_path()) };
    let go = address::navigator();
    let submit = move || {
        if let Some(location) = path.read() {
            is_open.set(false);
            go(&place.at_location(location).link(), false);
        }
    };
    let inside = path.view(input);
    let sheet = Sheet { title: text::go_to_path(), inside, does: text::go_to_path_submit() };
    parts::sheet(sheet, RwSignal::new(false), submit, move || is_open.set(false))
}
