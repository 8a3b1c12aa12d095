//! The root of the console: the router, the route table, and the layout around the pages.

use std::sync::Arc;

use coffer_mgmt_api::GetOverview;
use leptos::children::ToChildren;
use leptos::mount::mount_to_body;
use leptos::prelude::*;
use leptos::tachys::view::iterators::StaticVec;
use leptos_router::components::{FlatRoutes, FlatRoutesProps, RouteChildren, Router};
use leptos_router::{NestedRoute, PossibleRouteMatch, path};

use crate::address::{self, Address};
use crate::live::Pulse;
use crate::pages::{
    alerts, audit, backups, bucket, buckets, connect, deliveries, diagnostics, encryption, first,
    gallery, imports, jobs, keys, limits, live_requests, manual, metrics, not_found, overview,
    packages, people, policies, sections, sessions, settings, shares, shell, sign_in, site,
    storage, targets, tiers, unreadable, welcome,
};
use crate::parts::{self, anew, coming, gone};
use crate::session::Session;
use crate::uploads::{Uploads, tray};
use crate::{scroll, text, unsaved};

/// A page and the paths that lead to it. Both are type-erased, so the router's generic code is
/// compiled once rather than once per route.
#[derive(Clone)]
struct Route {
    pattern: Arc<dyn PossibleRouteMatch + Send + Sync>,
    page: fn() -> AnyView,
    is_public: bool,
}

/// Builds a list of [`Route`]s from pairs of a [`path!`] pattern and a page.
macro_rules! routes {
    ($(($path:tt, $page:expr)),+ $(,)?) => {
        vec![$(Route {
            pattern: Arc::new(path!($path)),
            page: $page,
            is_public: PUBLIC.contains(&$path),
        }),+]
    };
}

/// All pages. `tests/console/pages.mjs` reads this table to check that each has a screenshot.
fn routes() -> Vec<Route> {
    routes![
        ("/", home),
        ("/buckets", buckets::page),
        ("/buckets/:bucket", bucket::page),
        ("/shares", shares::page),
        ("/jobs", jobs::page),
        ("/packages", packages::page),
        ("/packages/:repository", packages::repository::page),
        ("/packages/:repository/*name", packages::one::page),
        ("/signin", sign_in::page),
        ("/welcome", welcome::page),
        ("/connect", connect::page),
        ("/users", people::page),
        ("/keys", keys::page),
        ("/policies", policies::page),
        ("/policies/:policy", policies::one::page),
        ("/encryption", encryption::page),
        ("/sessions", sessions::page),
        ("/alerts", alerts::page),
        ("/traffic", metrics::page),
        ("/audit", audit::page),
        ("/limits", limits::page),
        ("/imports", imports::page),
        ("/site", site::page),
        ("/targets", targets::page),
        ("/tiers", tiers::page),
        ("/deliveries", deliveries::page),
        ("/requests", live_requests::page),
        ("/help", diagnostics::page),
        ("/cluster", storage::page),
        ("/drives/unreadable", unreadable::page),
        ("/backups", backups::page),
        ("/settings", settings::page),
        ("/manual", manual::contents),
        ("/manual/*page", manual::page),
        ("/gallery", gallery::page),
    ]
}

/// Routes that need no session.
const PUBLIC: [&str; 2] = ["/signin", "/gallery"];

/// Mounts the console in the page that the server sent.
pub(crate) fn start() {
    // Without this the browser's log would only say "unreachable".
    std::panic::set_hook(Box::new(|panic| {
        web_sys::console::error_1(&panic.to_string().into());
    }));
    if let Some(boot) = document().get_element_by_id("boot") {
        boot.remove();
    }
    address::manage_history();
    unsaved::guard_unload();
    mount_to_body(|| view! { <Router>{layout()}</Router> });
    scroll::to_anchor();
}

/// Everything that outlives a page: the session, polling, uploads and the navigation bars.
fn layout() -> AnyView {
    let session = Session::new();
    provide_context(session);
    let pulse = Pulse::begin(session);
    provide_context(pulse);
    let uploads = Uploads::new(session, pulse);
    provide_context(uploads);
    provide_context(jobs::Tracker::new(pulse));
    address::handle_link_clicks();
    follow_redirects(session);
    let path = Address::get().path;
    let bare = Memo::new(move |_| matches!(path.get().as_str(), "/signin" | "/welcome"));
    Effect::new(move |_| {
        document().set_title(&format!("{} · Coffer", shell::name_of(&path.get())));
    });
    // A visitor without a session is about to be redirected, and need not see the shell.
    let signed_in = Memo::new(move |_| session.me.with(Option::is_some));
    let frame = move || match (bare.get(), signed_in.get()) {
        (true, _) => "bare",
        (false, true) => "shell",
        (false, false) => "shell early",
    };
    let is_locked = Memo::new(move |_| session.has_ended.get() && path.get() != "/signin");
    let frame = move || format!("{}{}", frame(), if is_locked.get() { " locked" } else { "" });
    // The form comes first, so that its labels find its own fields if the page has the same IDs.
    view! {
        {anew(move || is_locked.get().then(|| untrack(sign_in::lock)))}
        {gone(session)}
        <div class=frame>
            {move || if bare.get() { ().into_any() } else { shell::page(session) }}
            <main id="content" tabindex="-1">{outlet(signed_in)}</main>
            <div class="trays">{jobs::tray()}{tray(uploads)}</div>
        </div>
    }
    .into_any()
}

/// The page that matches the current path.
fn outlet(signed_in: Memo<bool>) -> AnyView {
    let definitions = routes().into_iter().map(|route| {
        NestedRoute::new(Arc::clone(&route.pattern), move || route.clone().view(signed_in))
    });
    let definitions = StaticVec::from(definitions.collect::<Vec<_>>());
    let children = RouteChildren::to_children(move || definitions);
    FlatRoutes(FlatRoutesProps::builder().fallback(not_found::page).children(children).build())
        .into_any()
}

impl Route {
    /// The page, or a placeholder until the user is known.
    fn view(self, signed_in: Memo<bool>) -> AnyView {
        let Self { pattern, page, is_public } = self;
        let path = Address::get().path;
        let is_active = Memo::new(move |_| {
            path.with(|path| pattern.test(path).is_some_and(|matched| matched.is_complete()))
        });
        let session = Session::get();
        let missing = Memo::new(move |_| sections::missing_permission(&path.get(), session));
        anew(move || {
            if !is_active.get() {
                // The router disposes of a page only after pending effects have run. Those would
                // act on the next page's query, or poll a bucket that was just deleted.
                ().into_any()
            } else if !is_public && !signed_in.get() {
                coming()
            } else if let Some(action) = missing.get() {
                parts::head(text::load_denied(), text::bucket_requires(action), ().into_any())
            } else {
                untrack(page)
            }
        })
    }
}

/// Navigates whenever [`Session::next`] is set.
fn follow_redirects(session: Session) {
    let navigate = address::navigator();
    Effect::new(move |_| {
        if let Some(to) = session.next.get() {
            navigate(&to, true);
        }
    });
}

/// The start page: the server's overview for users who may see it, otherwise what they can use.
fn home() -> AnyView {
    if Session::get().may::<GetOverview>() { overview::page() } else { first::page() }
}
