//! The header and the footer around the content of a page.

use hyper::StatusCode;
use maud::{Html, html};

use super::components::Icon;
use super::document;
use super::urls::Urls;
use crate::store::RepositoryCaller;

/// The content of a page.
#[derive(Default)]
pub(super) struct Page {
    pub(super) status: StatusCode,
    /// `None` for the home page, which has the repository's title and a search form of its own.
    pub(super) title: Option<String>,
    /// For search engines and link previews.
    pub(super) description: String,
    /// The text in the header's search field.
    pub(super) query: String,
    pub(super) content: Html,
}

impl Page {
    pub(super) fn render(&self, caller: &RepositoryCaller, urls: &Urls) -> String {
        let site_title = caller.repository.title();
        let body = html! {
            a.sr href="#content" { "Skip to content" }
            header.band {
                .wrap.top {
                    a.mark href=(urls.page("")) { (Icon::Logo) (site_title) }
                    @if self.title.is_some() { (search_form(urls, &self.query)) }
                    nav aria-label="Site" {
                        a href=(urls.search(&[])) { "Browse" }
                        a href=(urls.page("setup")) { "Set up" }
                        @if caller.repository.terms.settings.registration {
                            a href=(urls.page("account/signup")) { "Sign up" }
                        }
                    }
                }
            }
            main id="content" { (self.content) }
            footer {
                .wrap.line.spread.sub {
                    span { (site_title) " · " (caller.format().profile().contents) }
                    span { "Served by Coffer" }
                }
            }
        };
        let prefix = self.title.as_ref().map(|title| format!("{title} · ")).unwrap_or_default();
        document::render(&format!("{prefix}{site_title}"), &self.description, &body)
    }
}

pub(super) fn search_form(urls: &Urls, query: &str) -> Html {
    html! {
        form.search role="search" action=(urls.search(&[])) data-suggest=(urls.suggestions()) {
            (Icon::Search)
            input.field type="search" name="q" value=(query) aria-label="Search packages"
                placeholder="Search packages" autocomplete="off" autocapitalize="none"
                spellcheck="false";
            button.btn.main { "Search" }
            ul.suggestions id="suggestions" role="listbox" aria-label="Suggestions" hidden {}
        }
    }
}
