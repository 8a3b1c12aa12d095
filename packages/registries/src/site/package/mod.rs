//! The page of a package: its title and tabs, the selected tab, and a sidebar.

mod dependencies;
mod lists;
mod overview;
mod sidebar;
mod view;

use coffer_package_types::{RepositoryKind, SearchResults};
use maud::{Html, html};

use self::view::{Tab, View};
use super::display::number;
use super::hits;
use super::layout::Page;
use super::paging::{PAGE_SIZE, Paging};
use super::urls::Urls;
use crate::failure::{Failure, if_readable, quoted};
use crate::format::Format;
use crate::format::cached_package;
use crate::format::page::{Release, Selection};
use crate::service::Call;
use crate::{community, search, usage};

const CHART_DAYS: u32 = 30;

pub(super) async fn page(
    format: &dyn Format,
    call: &Call<'_>,
    urls: &Urls,
    name: &str,
) -> Result<Page, Failure> {
    let caller = &call.asker;
    let tab = selected_tab(call)?;
    let paging = Paging::of(call)?;
    let version = call.parameter("version");
    let selection = Selection { version: version.as_deref(), lists_all: tab == Tab::Versions };
    let key = format.package(name).map_err(Failure::into_not_found)?;
    let package = match caller.repository.kind() {
        RepositoryKind::Cache => cached_package::load_page(caller, key).await?,
        _ => format.load_page(caller, key, selection).await?,
    };
    let untagged = Release::default();
    let release = package.release(selection.version)?.unwrap_or(&untagged);
    let downloads = if caller.repository.terms.settings.statistics {
        Some(usage::package_downloads(caller, &package.key, CHART_DAYS).await?)
    } else {
        None
    };
    let comments = community::comments::list(caller, &package.key).await.map(|it| it.comments);
    let comments =
        if tab == Tab::Comments { comments? } else { if_readable(comments)?.unwrap_or_default() };
    // The other tabs need only the total.
    let limit = if tab == Tab::Dependents { PAGE_SIZE } else { 0 };
    let uses_search = tab == Tab::Dependents || search::is_ready(caller).await?;
    let dependents = if uses_search {
        search::dependents(caller, &package.key, None, paging.offset(), limit).await?
    } else {
        SearchResults { hits: Vec::new(), total: 0 }
    };

    let view = View { call, urls, package: &package, release, tab, paging, downloads, uses_search };
    let selected = match tab {
        Tab::Overview => Box::pin(overview::render(&view)).await?,
        Tab::Versions => lists::versions(&view)?,
        Tab::Dependencies => dependencies::render(&view).await?,
        Tab::Dependents => lists::dependents(&view, &dependents)?,
        Tab::Comments => lists::comments(&view, &comments)?,
    };
    let sidebar = sidebar::render(&view).await?;
    let heading = heading(&view, |tab| match tab {
        Tab::Overview => 0,
        Tab::Versions => package.releases.len() + package.unselected,
        Tab::Dependencies => release.dependencies.len(),
        Tab::Dependents => dependents.total,
        Tab::Comments => comments.len(),
    });
    let content = html! {
        (heading)
        .wrap.content.package { .stack { (status_notice(&view)) (selected) } (sidebar) }
    };
    let title = match tab {
        Tab::Overview => format!("{} {}", package.name, release.version),
        _ => format!("{} · {}", tab.label(view.format()), package.name),
    };
    Ok(Page {
        title: Some(title),
        description: package.description.clone(),
        content,
        ..Page::default()
    })
}

fn selected_tab(call: &Call<'_>) -> Result<Tab, Failure> {
    let name = call.parameter("tab").unwrap_or_default();
    let tab = Tab::all(call.asker.format().profile()).iter().find(|tab| tab.parameter() == name);
    tab.copied().ok_or_else(|| Failure::not_found(format!("there is no tab {}", quoted(&name))))
}

fn heading(view: &View<'_>, count_of: impl Fn(Tab) -> usize) -> Html {
    let View { urls, package, release, .. } = view;
    html! {
        .band {
            .wrap.tight.title {
                .line {
                    h1 { (package.name) }
                    span.version { (release.version) }
                    (view.status_badge(release))
                    @if !view.is_latest() && !package.latest.is_empty() {
                        a.badge.accent href=(urls.package(&package.key, &[])) {
                            "Latest: " (package.latest)
                        }
                    }
                }
                @if !package.description.is_empty() { p.lead { (package.description) } }
                (hits::keywords(urls, &package.facts.keywords))
                nav.tabs aria-label="Package" {
                    @for &tab in Tab::all(view.call.asker.format().profile()) {
                        @let count = count_of(tab) as u64;
                        @let current = (tab == view.tab).then_some("page");
                        a href=(view.tab_url(tab, "")) aria-current=[current] {
                            (tab.label(view.format()))
                            @if count > 0 { " " span.badge { (number(count)) } }
                        }
                    }
                }
            }
        }
    }
}

fn status_notice(view: &View<'_>) -> Html {
    let label = hits::deprecation_label(view.format()).to_lowercase();
    html! {
        @if let Some(reason) = &view.release.blocked {
            p.notice role="note" { b { "This version is blocked:" } " " (reason) }
        } @else if let Some(reason) = &view.release.deprecation {
            p.notice role="note" { b { "This version is " (label) "." } " " (reason) }
        }
    }
}
