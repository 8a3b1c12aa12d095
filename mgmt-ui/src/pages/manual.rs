//! The manual: a table of contents, search, and the pages of `docs/`. Its text is a separate asset,
//! downloaded when this page is first opened.

use std::sync::{LazyLock, OnceLock};

use gloo_net::http::Request;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::not_found;
use crate::address::{self, Address};
use crate::api::Failed;
use crate::live::Live;
use crate::manual::{Hit, Manual, PATH, Page};
use crate::{browser, parts, text};

/// The most search results that are shown.
const MAX_HITS: usize = 50;

static MANUAL: OnceLock<Manual> = OnceLock::new();
static DOWNLOADED: LazyLock<ArcTrigger> = LazyLock::new(ArcTrigger::new);

/// The title of the page at this path, once the manual is downloaded.
pub(super) fn title(path: &str) -> Option<String> {
    DOWNLOADED.track();
    Some(MANUAL.get()?.page(path)?.title.clone())
}

/// The table of contents, or the results of a search.
pub(crate) fn contents() -> AnyView {
    let (address, navigate) = (Address::get(), address::navigator());
    let query = move || address.value("find").unwrap_or_default();
    let search = parts::search(text::manual_search(), untrack(query), move |typed| {
        navigate(&address::to(PATH, &[("find", &typed)]), true);
    });
    let body = parts::loaded(load(), move |manual| match query().trim() {
        "" => groups(manual),
        query => results(manual.search(query, browser::folded)),
    });
    vec![parts::head(text::manual(), text::manual_why(), search), body].into_any()
}

/// One page, with its headings beside it.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::loaded(load(), move |manual| {
        let Some(page) = manual.page(&path.get()) else { return not_found::page() };
        let article = parts::markdown_with_links(&page.source, &|link| manual.resolve(page, link));
        view! {
            <div class="manual">
                <article class="card" data-path=page.path()>{article}</article>
                <nav class="toc" aria-label=text::manual_on_this_page()>
                    <a class="btn" href=PATH>{text::manual_contents()}</a>
                    <h2>{text::manual_on_this_page()}</h2>
                    {headings(page)}
                </nav>
            </div>
        }
        .into_any()
    })
}

/// The manual, once it is downloaded. A failed download is repeated with the next poll.
fn load() -> Live<&'static Manual> {
    let live = Live::fixed(MANUAL.get(), None);
    let is_loading = StoredValue::new(false);
    Effect::new(move |_| {
        live.pulse.track();
        if live.value.with_untracked(Option::is_some) || is_loading.get_value() {
            return;
        }
        is_loading.set_value(true);
        spawn_local(async move {
            match download().await {
                Some(bundle) => {
                    live.value.set(Some(MANUAL.get_or_init(|| Manual::parse(&bundle))));
                    DOWNLOADED.notify();
                }
                None => live.failed.set(Some(Failed::told(text::manual_unavailable()))),
            }
            is_loading.set_value(false);
        });
    });
    live
}

async fn download() -> Option<String> {
    let url = browser::find("meta[name=manual]")?.get_attribute("content")?;
    let response = Request::get(&url).send().await.ok().filter(gloo_net::http::Response::ok)?;
    response.text().await.ok()
}

fn groups(manual: &Manual) -> AnyView {
    let cards = manual.pages.chunk_by(|one, other| one.group == other.group).map(|pages| {
        let title = text::manual_group(&pages[0].group);
        let links = pages.iter().map(|page| link(page.path(), &page.title)).collect();
        parts::card("c3", title, ().into_any(), parts::within("in toc", list(links)))
    });
    parts::within("grid", cards.collect::<Vec<_>>().into_any())
}

fn headings(page: &Page) -> AnyView {
    let sections = page.sections().iter().filter(|section| section.tag == "h2");
    let links = sections
        .map(|section| link(format!("{}#{}", page.path(), section.anchor), &section.heading));
    list(links.collect())
}

fn list(items: Vec<AnyView>) -> AnyView {
    view! { <ul data-server="">{items}</ul> }.into_any()
}

fn link(url: String, label: &str) -> AnyView {
    view! { <li><a href=url>{label.to_owned()}</a></li> }.into_any()
}

fn results(hits: Vec<Hit<'_>>) -> AnyView {
    let count = match hits.len() {
        0 => return parts::within("card", parts::nothing(text::nothing_found())),
        total => text::manual_result_count(total.min(MAX_HITS), total),
    };
    let items = hits.into_iter().take(MAX_HITS).map(|Hit { page, section, excerpt }| {
        let url = format!("{}#{}", page.path(), section.anchor);
        let label = match section.tag {
            "h1" => section.heading.clone(),
            _ => format!("{} › {}", page.title, section.heading),
        };
        view! { <li><a href=url>{label}</a><p class="sub">{excerpt}</p></li> }.into_any()
    });
    let count = view! { <span class="sub" role="status">{count}</span> };
    let items = parts::within("in hits", list(items.collect()));
    parts::card("", text::manual_results(), count.into_any(), items)
}
