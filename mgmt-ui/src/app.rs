//! The console as a whole: its frame, its routes, and the way between them.

use coffer_mgmt_api::GetOverview;
use leptos::mount::mount_to_body;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::live::Pulse;
use crate::pages::{
    audit, backups, bucket, buckets, connect, drives, first, gallery, keys, metrics, not_found,
    overview, packages, people, policies, sessions, settings, shell, sign_in, welcome,
};
use crate::parts::{anew, coming, gone};
use crate::session::Session;
use crate::uploads::{Uploads, tray};

type Route = (&'static str, fn() -> AnyView);

/// All pages. A path that ends with `:name` stands for any one segment there, and one that ends
/// with `:name…` for all the rest.
const ROUTES: [Route; 19] = [
    ("/", home),
    ("/buckets", buckets::page),
    ("/buckets/:bucket", bucket::page),
    ("/packages", packages::page),
    ("/packages/:package…", packages::one::page),
    ("/signin", sign_in::page),
    ("/welcome", welcome::page),
    ("/connect", connect::page),
    ("/people", people::page),
    ("/keys", keys::page),
    ("/policies", policies::page),
    ("/policies/:policy", policies::one::page),
    ("/sessions", sessions::page),
    ("/traffic", metrics::page),
    ("/audit", audit::page),
    ("/drives", drives::page),
    ("/backups", backups::page),
    ("/settings", settings::page),
    ("/gallery", gallery::page),
];
/// Those that need no session.
const OPEN: [&str; 2] = ["/signin", "/gallery"];

/// Begins the console on the page that the server sent.
pub(crate) fn begin() {
    // Without this the browser's log would only say "unreachable".
    std::panic::set_hook(Box::new(|panic| {
        web_sys::console::error_1(&panic.to_string().into());
    }));
    if let Some(boot) = document().get_element_by_id("boot") {
        boot.remove();
    }
    mount_to_body(console);
}

fn console() -> AnyView {
    let session = Session::new();
    provide_context(session);
    provide_context(Address::begin());
    let pulse = Pulse::begin(session);
    provide_context(pulse);
    let uploads = Uploads::new(session, pulse);
    provide_context(uploads);
    go(session);
    let path = Address::get().path;
    let bare = Memo::new(move |_| matches!(path.get().as_str(), "/signin" | "/welcome"));
    Effect::new(move |_| {
        document().set_title(&format!("{} · Coffer", shell::name_of(&path.get())));
    });
    // Whoever is not signed in goes to another page at once, and need not see this one.
    let known = Memo::new(move |_| session.me.with(Option::is_some));
    let frame = move || match (bare.get(), known.get()) {
        (true, _) => "bare",
        (false, true) => "shell",
        (false, false) => "shell early",
    };
    let route = Memo::new(move |_| path.with(|path| route_of(path)));
    let page = move || match route.get().map(|at| ROUTES[at]) {
        None => not_found::page(),
        Some((path, page)) if OPEN.contains(&path) || known.get() => untrack(page),
        // Until it is known who is signed in, a page shows its shape.
        Some(_) => coming(),
    };
    view! {
        {gone(session)}
        <div class=frame>
            {move || if bare.get() { ().into_any() } else { shell::page(session) }}
            <main>{anew(page)}</main>
            {tray(uploads)}
        </div>
    }
    .into_any()
}

/// Goes wherever [`Session::next`] says.
fn go(session: Session) {
    let navigate = address::navigator();
    Effect::new(move |_| {
        if let Some(to) = session.next.get() {
            navigate(&to, true);
        }
    });
}

/// The position of the page that has this path.
fn route_of(path: &str) -> Option<usize> {
    ROUTES.iter().position(|(route, _)| match route.split_once(':') {
        Some((above, name)) => {
            path.strip_prefix(above).is_some_and(|rest| name.ends_with('…') || !rest.contains('/'))
        }
        None => route.trim_end_matches('/') == path.trim_end_matches('/'),
    })
}

/// The first page: for some the state of the server, for others what they may use.
fn home() -> AnyView {
    if Session::get().may::<GetOverview>() { overview::page() } else { first::page() }
}
