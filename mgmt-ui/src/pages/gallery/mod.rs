//! Every part in every state, for the eye and for the tests that photograph it. No page links here,
//! and nothing here is asked from the server.

mod sample;

use coffer_mgmt_api::{Tag, TimeRange};
use leptos::prelude::*;

use crate::api::Failed;
use crate::document::schemas::LIFECYCLE;
use crate::icon::{self, icon};
use crate::live::{Live, Pulse};
use crate::location::Expected;
use crate::pages::{buckets, keys, metrics, overview, people, policies, sessions};
use crate::parts::{
    self, Dialog, Document, Draft, Field, Input, LocationField, Mood, Pairs, Sheet,
};
use crate::session::Session;
use crate::{policy, text};

/// The page.
pub(crate) fn page() -> AnyView {
    // The parts below belong to somebody who may do everything.
    let somebody = Session::new();
    somebody.me.set(Some(sample::me()));
    somebody.away.set(Some(Failed::Away));
    provide_context(somebody);
    let traffic = sample::metrics();
    let axis = crate::plot::Axis::ending(traffic.until, TimeRange::Hour.seconds());
    let sources = overview::Sources::new(RwSignal::new(Some(traffic.clone())), RwSignal::new(None));
    view! {
        {parts::head(text::gallery(), String::new(), ().into_any())}
        <div class="parts">
            {parts::gone(somebody)}
            {buttons()}
            {forms()}
            {states()}
            {dialogs()}
            {parts::within("card", parts::within("in", parts::markdown(sample::MARKDOWN)))}
            {parts::diff::view("one\ntwo\nthree\n", "one\n2\nthree\n")}
            {overview::view(sample::overview(), None, sources)}
            {buckets::table(sample::buckets())}
            {sessions::table(sample::sessions(), RwSignal::new(None))}
            {access()}
            {metrics::charts(axis, traffic.periods, sources.cursor)}
        </div>
    }
    .into_any()
}

/// Who may do what.
fn access() -> AnyView {
    let (acts, keys_acts) = (people::Acts::new(), keys::Acts::new(expect_context::<Pulse>()));
    let users = people::users_table(sample::users(), "", None, acts);
    let groups = people::groups_table(sample::groups(), acts);
    let keys = keys::table(sample::keys(), None, keys_acts);
    let policies = policies::table(sample::policies());
    let card = |title, inside| parts::card("", title, ().into_any(), inside);
    view! {
        {card(text::users(), users)}
        {card(text::groups(), groups)}
        {card(text::access_keys(), keys)}
        {card(text::policies(), policies)}
    }
    .into_any()
}

fn shelf(title: String, inside: AnyView) -> AnyView {
    parts::card("", title, ().into_any(), parts::within("in parts", inside))
}

fn buttons() -> AnyView {
    let tab = |label, is_current| parts::Tab { to: "/gallery".to_owned(), label, is_current };
    let inside = view! {
        <div class="row">
            {parts::button("btn main", text::create(), || ())}
            {parts::button("btn", text::copy(), || ())}
            {parts::button("btn bad", text::end_session(), || ())}
            <button class="btn" disabled=true>{text::copy()}</button>
            <button class="icon" aria-label=text::theme()>{icon(icon::THEME)}</button>
        </div>
        <div class="row">
            {parts::badge(Mood::Plain, text::stopping())}
            {parts::badge(Mood::Good, text::serving())}
            {parts::badge(Mood::Warning, text::degraded())}
            {parts::badge(Mood::Bad, text::failed())}
        </div>
        {parts::tabs(text::people(), vec![tab(text::users(), true), tab(text::groups(), false)])}
        {parts::meter(text::percent_used(43), 415, 19)}
        {parts::copy_field(text::access_key(), "CF0123456789ABCDEF01".to_owned())}
        {parts::lines(text::create_bucket(), "aws s3 mb s3://photos\n".to_owned())}
    };
    shelf(text::buttons(), inside.into_any())
}

fn forms() -> AnyView {
    let input = |id, label, fill| Input { help: text::name_rules(), fill, ..Input::new(id, label) };
    let (good, bad) = (Field::new(), Field::new());
    good.value.set("ada".to_owned());
    bad.wrong.set(Some(text::password_rules()));
    let picks = ["administrator", "readonly"].map(|name| (name.to_owned(), None)).into();
    let draft = Draft::new(policy::example(), RwSignal::new(Vec::new()));
    let location = LocationField::new("/photos/2026", Signal::stored(None), Expected::Folder);
    let tag = Tag { key: "team".to_owned(), value: "web".to_owned() };
    draft.mistake.set(Some(sample::mistake()));
    let inside = view! {
        <form class="form" on:submit=|event| event.prevent_default()>
            {parts::alert(RwSignal::new(Some(Failed::Problem(sample::problem()))))}
            {parts::field(good, input("good", text::your_name(), "off"))}
            {parts::field(bad, input("bad", text::password(), "new-password"))}
            {location.view(Input::new("location", text::name()))}
            {parts::text_area(Field::new(), Input::new("prose", text::comment()))}
            {parts::file_field(Input::new("file", text::publish_file()), Box::new(drop))}
            {parts::search(text::find_bucket(), "photos".to_owned(), |_| ())}
            {parts::checkbox(text::stay(), RwSignal::new(true))}
            {parts::choose("choose", text::ends(), vec![text::never()], RwSignal::new(0))}
            {parts::picks(text::policies(), picks, RwSignal::new(["readonly".to_owned()].into()))}
            {draft.view()}
            {Pairs::new(vec![tag]).view(text::tags(), text::tags_add())}
            {Document::new(&LIFECYCLE, "rules", sample::RULES.to_owned(), RwSignal::new(None)).view()}
            {parts::meanwhile(vec![(text::state(), text::locked())])}
            {parts::submit(text::create(), RwSignal::new(false))}
            {parts::submit(text::create(), RwSignal::new(true))}
        </form>
    };
    shelf(text::forms(), inside.into_any())
}

/// The states of something from the server; the page below has those with data.
fn states() -> AnyView {
    let show = |(): ()| ().into_any();
    let problem = Failed::Problem(sample::problem());
    let broken = Live::fixed(None, Some(problem.clone()));
    let inside = view! {
        {parts::loaded(Live::fixed(None, None), show)}
        {parts::loaded(broken, show)}
        <div class="row">{parts::age(Live::fixed(Some(()), Some(problem)))}</div>
    };
    shelf(text::states(), inside.into_any())
}

fn dialogs() -> AnyView {
    let opened = RwSignal::new(None::<bool>);
    let dialog = move |dangerous: bool| {
        let dialog = Dialog {
            title: text::end_this_session(),
            inside: view! { <p>{text::end_session_why()}</p> }.into_any(),
            does: dangerous.then(text::end_session),
        };
        parts::dialog(dialog, move |_| opened.set(None))
    };
    let asks = RwSignal::new(false);
    let sheet = move || {
        let inside = view! { <p>{text::keep_versions_why()}</p> }.into_any();
        let sheet = Sheet { title: text::new_bucket(), inside, does: text::create() };
        parts::sheet(sheet, RwSignal::new(false), || (), move || asks.set(false))
    };
    let inside = view! {
        <div class="row">
            <button class="btn" on:click=move |_| asks.set(true)>{text::new_bucket()}</button>
            <button class="btn" on:click=move |_| opened.set(Some(false))>
                {text::what_to_do()}
            </button>
            <button class="btn bad" on:click=move |_| opened.set(Some(true))>{text::end()}</button>
        </div>
        {parts::anew(move || opened.get().map(dialog))}
        {parts::anew(move || asks.get().then(sheet))}
    };
    shelf(text::dialogs(), inside.into_any())
}
