//! The object panel: actions, a preview, and tabs for details, versions, access and events.

mod access;
mod attributes;
mod content;
mod details;
mod editor;
mod events;
mod metadata;
mod preview;
mod retention;
mod table;
mod tier;
mod versions;

use coffer_mgmt_api::{
    EncryptionMode, GetObjectDetails, ListAuditEntries, ListReaders, ObjectDetails,
};
use coffer_types::{BucketName, ObjectKey};
use leptos::prelude::*;
use web_sys::MouseEvent;

use super::permissions::{DELETE, LIST_VERSIONS, READ, SHARE, WRITE};
use super::{Action, BucketPage, Place, controls};
use crate::api::Failed;
use crate::icon::{self, icon};
use crate::live::{self, Live};
use crate::pages::controls::disabled_button;
use crate::pages::shares::{self, ShareTarget};
use crate::session::Session;
use crate::{address, format, parts, s3, text};

const DETAILS: &str = "details";
const VERSIONS: &str = "versions";
const ACCESS: &str = "access";
const EVENTS: &str = "events";

/// One version of an object.
#[derive(Clone)]
struct Target {
    bucket: BucketName,
    key: ObjectKey,
    /// `None` for the current version.
    version: Option<String>,
}

impl Target {
    /// Where the console reads its bytes.
    fn url(&self, query: &[(&str, &str)]) -> String {
        let version = self.version.as_deref().map(|version| ("versionId", version));
        s3::url(&self.bucket, self.key.as_str(), &[version.as_slice(), query].concat())
    }

    /// The last segment of the key.
    fn file_name(&self) -> &str {
        let key = self.key.as_str();
        key.rsplit('/').find(|segment| !segment.is_empty()).unwrap_or(key)
    }
}

/// What the parts of the panel share.
#[derive(Clone, Copy)]
struct Panel {
    page: BucketPage,
    target: StoredValue<Target>,
    live: Live<ObjectDetails>,
    /// `None` while loading, and when the object does not exist.
    details: Memo<Option<ObjectDetails>>,
    /// Whether the bucket is rewound, which makes the panel read-only.
    rewound: bool,
}

impl Panel {
    /// Whether the panel shows the current version, and may change it.
    fn is_current(self) -> bool {
        !self.rewound && self.target.with_value(|target| target.version.is_none())
    }

    /// Whether only a client with the customer's key can read the object. Reactive.
    fn needs_customer_key(self) -> bool {
        let mode = self.details.with(|details| Some(details.as_ref()?.encryption.as_ref()?.mode));
        mode == Some(EncryptionMode::SseC)
    }

    /// A button for something that reads the object's bytes, and needs `actions`.
    fn reading_button(
        self,
        class: &'static str,
        label: String,
        actions: &'static [&'static str],
        on_click: impl Fn() + 'static,
    ) -> AnyView {
        let sealed = move || self.needs_customer_key().then(text::encryption_customer_about);
        let obstacle = Signal::derive(move || self.page.denied(actions).or_else(sealed));
        controls::guarded(class, label, obstacle, Box::new(on_click))
    }

    /// A reactive link to the current place with a change.
    fn link(self, change: impl Fn(&mut Place) + Send + Sync + 'static) -> Signal<String> {
        Signal::derive(move || {
            let mut place = self.page.place.get();
            change(&mut place);
            place.link()
        })
    }
}

/// The panel for one key and version.
pub(super) fn view(page: BucketPage, key: &str, version: Option<String>) -> AnyView {
    let place = page.place.get_untracked();
    let close = move || page.place.with(|place| place.object(None).link());
    let (title, inside) = match ObjectKey::parse(key) {
        Ok(key) => {
            let target = Target { bucket: place.bucket, key, version };
            (format::name(target.file_name()), body(page, target, place.as_of.is_some()))
        }
        Err(why) => (text::panel_invalid_key(), parts::words(&why.to_string())),
    };
    let is_full = move || page.place.with(|place| place.preview);
    let label = title.clone();
    view! {
        <aside class="card object-panel" class:full=is_full aria-label=label>
            <header>
                <h2 data-server=""><bdi>{title}</bdi></h2>
                <a class="icon" href=close aria-label=text::close()>{icon(icon::CLOSE)}</a>
            </header>
            <div class="in">{inside}</div>
        </aside>
    }
    .into_any()
}

fn body(page: BucketPage, target: Target, rewound: bool) -> AnyView {
    let request = GetObjectDetails { key: target.key.clone(), version_id: target.version.clone() };
    let bucket = target.bucket.clone();
    let live = live::follow::<GetObjectDetails>(move || (bucket.clone(), request.clone()));
    // Other failures, such as a lost connection, leave the last details on the page.
    let failure = Memo::new(move |_| {
        let failed = live.failed.get().filter(|failed| *failed != Failed::Away)?;
        Some(match failed.status() {
            404 | 405 => (text::panel_not_found(), true),
            status => (format::sentence(&failed.words().0), status == 403),
        })
    });
    let details = Memo::new(move |_| {
        live.value.get().filter(|_| !failure.get().is_some_and(|(_, is_gone)| is_gone))
    });
    let panel = Panel { page, target: StoredValue::new(target), live, details, rewound };
    let exists = Memo::new(move |_| details.with(Option::is_some));
    let top = move || match (exists.get(), failure.get()) {
        (true, _) => untrack(|| actions(panel)),
        (false, Some((why, _))) => view! { <p class="sub" data-server="">{why}</p> }.into_any(),
        (false, None) => parts::coming(),
    };
    // A deleted object has no details, but its versions can be restored.
    let section = Memo::new(move |_| {
        let chosen = page.place.with(|place| place.section.clone());
        let is_missing =
            live.failed.with(|failed| failed.as_ref().map(Failed::status)) == Some(404);
        chosen.or_else(|| is_missing.then(|| VERSIONS.to_owned()))
    });
    let content = move || match section.get().as_deref() {
        Some(VERSIONS) => untrack(|| versions::view(panel)),
        Some(ACCESS) => untrack(|| access::view(panel)),
        Some(EVENTS) => untrack(|| events::view(panel)),
        _ => untrack(|| details::view(panel)),
    };
    let noncurrent = move || {
        details.with(|details| details.as_ref().is_some_and(|details| !details.latest)).then(|| {
            let current = panel.link(|place| {
                *place = Place { as_of: None, version: None, compare: None, ..place.clone() };
            });
            let link = view! { <a href=current>{text::panel_show_current()}</a> };
            view! { <p class="sub">{text::panel_noncurrent()}" "{link}</p> }
        })
    };
    (
        parts::anew(noncurrent),
        parts::anew(top),
        preview::view(panel),
        tabs(panel, section),
        parts::anew(content),
    )
        .into_any()
}

fn tabs(panel: Panel, section: Memo<Option<String>>) -> AnyView {
    let tab = move |name: &'static str, label: String| {
        let link = panel.link(move |place| place.section = Some(name.to_owned()));
        let current =
            move || (section.get().as_deref().unwrap_or(DETAILS) == name).then_some("page");
        // An ordinary link would scroll to the top, away from tabs that are below a large preview.
        let go = address::navigator();
        let switch = move |event: MouseEvent| {
            if !(event.ctrl_key() || event.meta_key() || event.shift_key()) {
                event.prevent_default();
                event.stop_propagation();
                go(&link.get_untracked(), true);
            }
        };
        view! { <a href=link aria-current=current on:click=switch>{label}</a> }.into_any()
    };
    let offered = |name: &'static str, label: fn() -> String, is_offered: Memo<bool>| {
        parts::anew(move || is_offered.get().then(|| untrack(|| tab(name, label()))))
    };
    let session = Session::get();
    let has_versions = Memo::new(move |_| panel.page.denied(&[LIST_VERSIONS]).is_none());
    let has_access = Memo::new(move |_| {
        session.may::<ListReaders>()
            || panel.details.with(|details| details.as_ref().is_some_and(|it| it.acl.is_some()))
    });
    let has_events = Memo::new(move |_| session.may::<ListAuditEntries>());
    view! {
        <nav class="tabs" aria-label=text::panel_sections()>
            {tab(DETAILS, text::panel_details())}
            {offered(VERSIONS, text::versions, has_versions)}
            {offered(ACCESS, text::access, has_access)}
            {offered(EVENTS, text::panel_events, has_events)}
        </nav>
    }
    .into_any()
}

fn actions(panel: Panel) -> AnyView {
    let target = panel.target.get_value();
    let sharing = RwSignal::new(false);
    let share_dialog = move || {
        sharing.get().then(|| {
            let Target { bucket, key, version } = panel.target.get_value();
            let file = ShareTarget::File { key, version };
            untrack(|| shares::dialog(bucket, file, move || sharing.set(false)))
        })
    };
    let open =
        move |action| move || panel.page.open_dialog(action, panel.target.get_value().key.as_str());
    let changes = panel.is_current().then(|| {
        let denied = move || panel.page.denied(&[DELETE]);
        let (is_denied, delete) = (move || denied().is_some(), open(Action::Delete));
        view! {
            {panel.reading_button("btn", text::panel_rename(), &[READ, WRITE, DELETE], open(Action::Rename))}
            <button class="btn bad" type="button" aria-keyshortcuts="Delete" disabled=is_denied
                title=denied on:click=move |_| delete()>{text::delete()}</button>
        }
    });
    let is_sealed = Memo::new(move |_| panel.needs_customer_key());
    let download = move || {
        if is_sealed.get() {
            return disabled_button("btn", text::download(), text::encryption_customer_about());
        }
        let (url, name) = (target.url(&[]), target.file_name().to_owned());
        view! { <a class="btn" href=url download=name>{text::download()}</a> }.into_any()
    };
    view! {
        <div class="row actions">
            {parts::anew(download)}
            {panel.reading_button("btn", text::panel_share(), &[SHARE], move || sharing.set(true))}
            {changes}
        </div>
        {parts::anew(share_dialog)}
    }
    .into_any()
}

fn note(text: String) -> AnyView {
    view! { <p class="sub">{text}</p> }.into_any()
}
