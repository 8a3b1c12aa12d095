//! Console sessions: who is signed in from where, and revoking them.

use coffer_mgmt_api::{ListSessions, RevokeSession, Sessions};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed};
use crate::live::{self, Live};
use crate::parts::{self, Dialog, Mood};
use crate::session::Session;
use crate::{agent, browser, format, text};

type Row = coffer_mgmt_api::Session;

/// The page.
pub(crate) fn page() -> AnyView {
    let live = live::watch::<ListSessions>();
    let ending = RwSignal::new(None::<Row>);
    let failed = RwSignal::new(None);
    view! {
        {parts::head(text::sessions(), text::sessions_why(), parts::age(live))}
        {parts::alert(failed)}
        {parts::loaded(live, move |sessions| table(sessions, ending))}
        {parts::anew(move || ending.get().map(|row| ask(row, ending, failed, live)))}
    }
    .into_any()
}

/// The table; the button of a row puts its session into `ending`.
pub(crate) fn table(sessions: Sessions, ending: RwSignal<Option<Row>>) -> AnyView {
    if sessions.sessions.is_empty() {
        return view! { <section class="card"><p class="empty">{text::no_sessions()}</p></section> }
            .into_any();
    }
    let rows = sessions.sessions.into_iter().map(|session| row(session, ending));
    let columns = vec![
        ("", text::who()),
        ("", text::session_device()),
        ("wide", text::session_address()),
        ("wider", text::signed_in()),
        ("wide", text::last_seen()),
        ("wider", text::ends()),
        ("unseen", text::end_session()),
    ];
    view! { <section class="card">{parts::table(columns, rows.collect())}</section> }.into_any()
}

fn row(session: Row, ending: RwSignal<Option<Row>>) -> AnyView {
    let now = browser::now();
    let ends = session.ends.as_millis().saturating_sub(now.as_millis());
    let from = place(&session);
    let here = session.current.then(|| parts::badge(Mood::Good, text::this_one()));
    let (began, used) = (format::ago(now, session.began), format::ago(now, session.used));
    let (name, agent, address) =
        (session.name.clone(), agent::name(&session.agent), session.address.clone());
    let can_revoke = session.can_revoke;
    let end = can_revoke.then(|| {
        view! {
            <button class="btn" type="button" aria-label=text::end_session_of(&from)
                on:click=move |_| ending.set(Some(session.clone()))>{text::end()}</button>
        }
    });
    parts::row(vec![
        parts::cell("wrap", view! { <b data-server="">{name}</b>" "{here} }.into_any()),
        parts::cell(
            "wrap",
            parts::data("", vec![agent.into_any(), parts::narrow(address.clone())].into_any()),
        ),
        parts::datum("wrap wide", address),
        parts::cell("dim wider", began.into_any()),
        parts::cell("dim wide", used.into_any()),
        parts::cell("dim wider", text::within(format::lasting(ends)).into_any()),
        parts::cell("r", end.into_any()),
    ])
}

/// A session as people tell it from others.
fn place(session: &Row) -> String {
    format!("{}, {}", agent::name(&session.agent), session.address)
}

fn ask(
    row: Row,
    ending: RwSignal<Option<Row>>,
    failed: RwSignal<Option<Failed>>,
    live: Live<Sessions>,
) -> AnyView {
    let inside = view! {
        <p data-server="">{row.name.clone()}": "{place(&row)}</p>
        <p>{text::end_session_why()}</p>
    };
    let dialog = Dialog {
        title: text::end_this_session(),
        inside: inside.into_any(),
        does: Some(text::end_session()),
    };
    let session = Session::get();
    parts::dialog(dialog, move |sure| {
        ending.set(None);
        if sure {
            spawn_local(end(row.clone(), session, failed, live));
        }
    })
}

async fn end(row: Row, session: Session, failed: RwSignal<Option<Failed>>, live: Live<Sessions>) {
    let Some(turn) = session.asks() else {
        return;
    };
    failed.set(None);
    let answer = api::call(&row.id, &RevokeSession {}).await;
    if session.heard(turn, &answer) {
        failed.set(answer.err());
        // Without this session the next question is answered by the page for signing in.
        live.pulse.now();
    }
}
