//! Who did what: the entries of the audit, with filters, details, and a download.

use coffer_mgmt_api::{AuditEntries, AuditEntry, ListAuditEntries, Property};
use coffer_types::AuditTopic;
use js_sys::{Array, JSON, Reflect};
use leptos::prelude::*;
use wasm_bindgen::JsValue;

use crate::address::Address;
use crate::api::{self, Failed, Question};
use crate::icon::{self, icon};
use crate::parts::{self, Dialog, Mood, Sending};
use crate::{browser, format, live, text};

/// The path of this page.
pub(crate) const PATH: &str = "/audit";

/// The entry whose details are shown.
type Opened = RwSignal<Option<AuditEntry>>;

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let live = live::follow(move || ((), question(address)));
    let (opened, sending) = (RwSignal::new(None), Sending::new());
    let save = move |_| sending.send(download(untrack(|| question(address))), Vec::new(), drop);
    let beside = view! {
        {parts::age(live)}
        <button class="btn" type="button" disabled=move || sending.works.get() on:click=save>
            {icon(icon::DOWNLOAD)}{text::download_lines()}
        </button>
    };
    let names: [_; AuditTopic::ALL.len()] = [
        text::identity,
        text::buckets,
        text::settings,
        text::sessions,
        text::refusals,
        text::packages,
        text::objects,
        text::audit_writes,
        text::audit_credentials,
    ];
    let mut topics = vec![(String::new(), text::all())];
    topics.extend(AuditTopic::ALL.iter().zip(names).map(|(it, name)| (it.as_str().into(), name())));
    let filters = vec![
        parts::filter_among("topic", text::topic(), topics),
        parts::filter("who", "search", text::who()),
        parts::filter("action", "search", text::action()),
        parts::filter("target", "search", text::audit_resource()),
        parts::filter("address", "search", text::audit_source_ip()),
        parts::filter("since", "datetime-local", text::since()),
        parts::filter("until", "datetime-local", text::until()),
    ];
    view! {
        {parts::head(text::audit(), text::audit_why(), beside.into_any())}
        {parts::alert(sending.failed)}
        <div class="filters">{filters}</div>
        {parts::anew(move || parts::warnings(&question(address).warnings()))}
        {parts::loaded(live, move |page| table(page, address, opened))}
        {parts::anew(move || opened.get().map(|entry| details(entry, opened)))}
    }
    .into_any()
}

fn question(address: Address) -> ListAuditEntries {
    let time = |name| browser::time_in(&address.value(name)?);
    ListAuditEntries {
        topic: address.value("topic").and_then(|name| AuditTopic::named(&name)),
        who: address.value("who"),
        action: address.value("action"),
        target: address.value("target"),
        address: address.value("address"),
        since: time("since"),
        until: time("until"),
        after: address.value("after"),
    }
}

/// Saves all pages as JSON lines, or nothing if one of them cannot be read.
async fn download(mut list: ListAuditEntries) -> Result<(), Failed> {
    let lines = Array::new();
    let take = |text: &str| -> Result<Option<String>, JsValue> {
        let page = JSON::parse(text)?;
        for entry in Array::from(&Reflect::get(&page, &"entries".into())?) {
            lines.push(&JSON::stringify(&entry)?.into());
            lines.push(&"\n".into());
        }
        Ok(Reflect::get(&page, &"next".into())?.as_string())
    };
    list.after = None;
    loop {
        list.after =
            take(&api::text_of(Question::of(&(), &list)).await?).map_err(|_| Failed::Away)?;
        if list.after.is_none() {
            return browser::save("audit.jsonl", &lines)
                .map_err(|_| Failed::told(text::not_saved()));
        }
    }
}

fn table(page: AuditEntries, address: Address, opened: Opened) -> AnyView {
    let next = page.next.map(|next| parts::next_page(address.with("after", &next)));
    let rows: Vec<_> = page.entries.into_iter().map(|entry| row(entry, opened)).collect();
    let columns = vec![
        ("", text::time()),
        ("wide", text::who()),
        ("", text::action()),
        ("wide", text::audit_resource()),
        ("wider", text::audit_source_ip()),
    ];
    let inside = match (rows.is_empty(), &next) {
        (true, None) => parts::nothing(text::nothing_found()),
        (true, Some(_)) => parts::nothing(text::nothing_so_far()),
        (false, _) => parts::table(columns, rows),
    };
    view! { <section class="card">{inside}{next}</section> }.into_any()
}

fn row(entry: AuditEntry, opened: Opened) -> AnyView {
    let (time, who) = (browser::local(entry.time), who(&entry));
    let (target, address) =
        (format::name(&entry.target), entry.address.clone().unwrap_or_default());
    let outcome = match (&entry.refused, entry.count) {
        (None, _) => ().into_any(),
        (Some(_), 1) => parts::badge(Mood::Warning, text::refused()),
        (Some(_), count) => parts::badge(Mood::Warning, text::refused_times(format::count(count))),
    };
    let change = entry.package_change().map(|it| parts::data("sub", format::name(&it).into_any()));
    let spoken = text::details_of(&entry.action, &target);
    let open =
        parts::act(entry.action.clone(), spoken, false, move || opened.set(Some(entry.clone())));
    let below = parts::narrow(format!("{target} · {who}"));
    let action = view! { <span data-server="">{open}</span>" "{outcome}{change}{below} };
    parts::row(vec![
        parts::datum("dim fold", time),
        parts::datum("wrap wide", who),
        parts::cell("fold", action.into_any()),
        parts::datum("wrap wide", target),
        parts::datum("dim wider", address),
    ])
}

fn who(entry: &AuditEntry) -> String {
    let nobody = if entry.request_id.is_some() { text::anonymous } else { text::the_server };
    entry.user.as_ref().or(entry.access_key.as_ref()).map_or_else(nobody, String::clone)
}

fn details(entry: AuditEntry, opened: Opened) -> AnyView {
    let facts = [
        (text::time(), Some(browser::local(entry.time))),
        (text::audit_resource(), Some(format::name(&entry.target))),
        (text::who(), Some(who(&entry))),
        (text::account(), entry.account),
        (text::access_key(), entry.access_key),
        (text::session(), entry.session),
        (text::audit_source_ip(), entry.address),
        (text::request(), entry.request_id),
        (text::refused(), entry.refused.map(|why| format::sentence(&why))),
        (text::requests(), (entry.count > 1).then(|| format::count(entry.count))),
    ];
    let facts = facts.into_iter().filter_map(|(name, value)| Some((name, value?)));
    let rows = entry.properties.into_iter().map(|Property { name, before, after }| {
        let class = if before == after { "was dim" } else { "was differs" };
        let value =
            |value: Option<String>| parts::datum(class, value.unwrap_or_else(|| "–".into()));
        parts::row(vec![parts::datum("dim", name), value(before), value(after)])
    });
    let columns = vec![("", text::name()), ("", text::before()), ("", text::after())];
    let change = (rows.len() > 0).then(|| parts::table(columns, rows.collect()));
    let inside = (parts::facts(facts.collect()), change).into_any();
    parts::dialog(Dialog { title: entry.action, inside, does: None }, move |_| opened.set(None))
}
