//! What is around the pages: the way to the others, the theme, and who is signed in.

use coffer_mgmt_api::{PersonKind, SignOut};
use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::address::Address;
use crate::icon::{self, icon, mark};
use crate::pages::sections::{self, Section};
use crate::pages::{alerts, bucket, buckets, keyboard, packages, password, policies, totp};
use crate::parts::Dialog;
use crate::session::{SIGNED_OUT, Session};
use crate::{api, browser, format, manual, parts, text};

const ACCOUNT: &str = "account-menu";
const DRAWER: &str = "navigation-drawer";

/// Side bar and top bar.
pub(crate) fn page(session: Session) -> AnyView {
    (parts::jump_link("btn skip", "content", text::skip_to_content()), side(session), top(session))
        .into_any()
}

/// On a phone the side bar is a drawer: a popover that the "Menu" button opens. On wider screens
/// the stylesheet always shows it.
fn side(session: Session) -> AnyView {
    let version = move || session.me.with(|me| me.as_ref().map(|me| me.server.version.clone()));
    let drawer = NodeRef::<html::Aside>::new();
    let close_after_link = move |event: web_sys::MouseEvent| {
        if let Ok(Some(_)) = event_target::<web_sys::Element>(&event).closest("a")
            && let Some(drawer) = drawer.get_untracked()
        {
            let _ = drawer.hide_popover();
        }
    };
    view! {
        <aside class="side" id=DRAWER popover="auto" aria-label=text::sections() node_ref=drawer
            on:click=close_after_link>
            <header>
                {mark()}
                <button class="icon phone" type="button" popovertarget=DRAWER
                    aria-label=text::close()>{icon(icon::CLOSE)}</button>
            </header>
            {group(session, text::main, sections::MAIN)}
            {group(session, text::access, sections::ACCESS)}
            {group(session, text::server, sections::SERVER)}
            {group(session, text::nav_help, sections::HELP)}
            <p class="end" data-server="">{version}</p>
        </aside>
    }
    .into_any()
}

/// Those of some sections that this person may use.
fn group(session: Session, name: fn() -> String, all: &'static [Section]) -> AnyView {
    parts::anew(move || {
        let families = all.chunk_by(|_, next| next.is_nested).filter_map(|family| {
            let offered = family.iter().filter(|section| section.is_for(session));
            let links: Vec<_> = offered.map(|it| link(it.path, it.icon, (it.name)())).collect();
            // The stylesheet unfolds the family of the current page.
            let class = if family[0].is_for(session) { "family" } else { "" };
            (!links.is_empty()).then(|| parts::within(class, links.into_any()))
        });
        let links: Vec<_> = families.collect();
        (!links.is_empty()).then(|| {
            view! { <nav aria-label=name()><p aria-hidden="true">{name()}</p>{links}</nav> }
        })
    })
}

fn link(to: &'static str, outline: &'static str, label: String) -> AnyView {
    let path = Address::get().path;
    // What is below a page belongs to it.
    let below = format!("{to}/");
    let is_current = move |path: &String| path == to || path.starts_with(&below);
    let current = move || path.with(|path| is_current(path)).then_some("page");
    view! { <a href=to aria-current=current>{icon(outline)}{label}</a> }.into_any()
}

fn top(session: Session) -> AnyView {
    let name = move || session.me.with(|me| me.as_ref().map(|me| me.name.clone()));
    let account = move || session.account_label();
    let letters = move || format::initials(&name().unwrap_or_default());
    // What is said has to contain what is seen: people who speak to their computer say it.
    let spoken = move || text::in_account(letters());
    let about = view! {
        <b data-server="">{name}</b>
        <p class="sub">{account}</p>
    };
    let (path, place) = (Address::get().path, bucket::Place::get());
    let way = move || match place.get() {
        Some(place) => bucket::crumbs(place),
        None => crumbs(&path.get()),
    };
    let has_password = Memo::new(move |_| {
        session.me.with(|me| {
            me.as_ref().is_some_and(|me| me.kind == PersonKind::User && me.provider.is_none())
        })
    });
    let step = RwSignal::new(None);
    let shows_totp = RwSignal::new(false);
    let own_password = move || {
        has_password.get().then(|| {
            let begin = move || step.set(Some(password::Step::Asks));
            vec![
                parts::item(icon::KEY, text::change_password(), begin),
                parts::item(icon::LOCK, text::totp(), move || shows_totp.set(true)),
            ]
            .into_any()
        })
    };
    let is_leaving = RwSignal::new(false);
    session.on_leave(move || {
        step.set(None);
        shows_totp.set(false);
        is_leaving.set(false);
    });
    let items = view! {
        {parts::anew(own_password)}
        {parts::item(icon::SLIDERS, text::density(), browser::change_density)}
        {parts::item(icon::LEAVE, text::sign_out(), move || is_leaving.set(true))}
    };
    view! {
        <header class="top">
            <button class="btn phone" type="button" popovertarget=DRAWER>
                {icon(icon::MENU)}{text::nav_menu()}
            </button>
            <nav class="crumbs" aria-label=text::path()>{parts::anew(way)}</nav>
            <span class="spacer"></span>
            {alerts::badge(session)}
            {keyboard::listen(session)}
            <button class="icon" type="button" aria-label=text::theme()
                on:click=move |_| browser::change_theme()>{icon(icon::THEME)}</button>
            <button class="avatar" type="button" popovertarget=ACCOUNT aria-haspopup="menu"
                aria-label=spoken>
                <span aria-hidden="true" data-server="">{letters}</span>
            </button>
            {parts::menu(ACCOUNT, about.into_any(), items.into_any())}
        </header>
        {password::shown(step)}
        {parts::anew(move || shows_totp.get().then(|| totp::dialog(shows_totp)))}
        {parts::anew(move || is_leaving.get().then(|| confirm_sign_out(session, is_leaving)))}
    }
    .into_any()
}

/// What the page at this path is called.
pub(crate) fn name_of(path: &str) -> String {
    match path {
        "/signin" => text::sign_in(),
        "/welcome" => text::welcome(),
        "/gallery" => text::gallery(),
        _ => {
            if let Some(section) = sections::all().find(|section| section.path == path) {
                return (section.name)();
            }
            if let Some(title) = below(manual::PATH, path).and_then(|_| super::manual::title(path))
            {
                return title;
            }
            let lists = [buckets::PATH, packages::PATH, policies::PATH, manual::PATH];
            let name = lists.into_iter().find_map(|list| below(list, path));
            name.map_or_else(text::not_found, str::to_owned)
        }
    }
}

/// The name of the one thing that a page shows, if that is one of those that are listed there.
fn below<'a>(list: &str, path: &'a str) -> Option<&'a str> {
    path.strip_prefix(list)?.strip_prefix('/')
}

/// The way to a page.
fn crumbs(path: &str) -> AnyView {
    let list = sections::all().find(|list| below(list.path, path).is_some());
    let above = list.map(|list| view! { <a href=list.path>{(list.name)()}</a>" / " });
    view! { {above}<b data-server=list.map(|_| "")>{name_of(path)}</b> }.into_any()
}

fn confirm_sign_out(session: Session, is_open: RwSignal<bool>) -> AnyView {
    let dialog = Dialog {
        title: text::sign_out_question(),
        inside: text::sign_out_why().into_any(),
        does: Some(text::sign_out()),
    };
    parts::dialog(dialog, move |is_confirmed| {
        is_open.set(false);
        if is_confirmed {
            sign_out(session);
        }
    })
}

/// Ends the session here and on the server. If the server does not answer, the page stays: the
/// session would go on without it.
fn sign_out(session: Session) {
    spawn_local(async move {
        let Some(turn) = session.asks() else {
            return;
        };
        let answer = api::call(&(), &SignOut {}).await;
        if answer.as_ref().is_err_and(|failed| failed.status() != 401) {
            session.heard(turn, &answer);
        } else {
            session.leave();
            session.next.set(Some("/signin".to_owned()));
            browser::tell_other_tabs(SIGNED_OUT);
        }
    });
}
