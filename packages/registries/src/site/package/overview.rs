//! The first tab of a package: how to install it, its README, release notes and files.

use maud::{Markup, html};

use super::view::View;
use crate::site::components::{markdown, snippet};
use crate::site::{commands, display};

pub(super) fn render(view: &View<'_>) -> Markup {
    let View { package, release, .. } = view;
    html! {
        (installation(view))
        @if !package.record.readme.trim().is_empty() {
            article.card.readme aria-label="README" {
                @if !view.is_latest() { p.sub { "This is the package's current README." } }
                (markdown(&package.record.readme))
            }
        }
        @if !release.notes.is_empty() {
            section.card.padded.tight {
                h2 { "Release notes for " (release.version) }
                .readme { (markdown(&release.notes)) }
            }
        }
        @if !release.files.is_empty() { (files(view)) }
    }
}

fn installation(view: &View<'_>) -> Markup {
    let View { call, package, release, .. } = view;
    let command = if call.asker.format().profile().installs_by_download {
        let path = release.files.iter().find_map(|file| file.path.as_deref());
        let Some(path) = path else { return Markup::default() };
        commands::download(call, path)
    } else {
        commands::install(call, &package.name, &release.version)
    };
    let manifest_entry = package.record.version(&release.version).and_then(|version| {
        call.asker.format().snippet(&commands::place(call), &package.record, version)
    });
    let needs_setup =
        !call.asker.repository.terms.is_public || !commands::anonymous_setup(call).is_empty();
    html! {
        section.card.padded.tight aria-label="Install" {
            .line.spread {
                h2 { "Install" }
                @if needs_setup {
                    a.more href=(view.urls.page("setup")) { "Set up your tools first" }
                }
            }
            (snippet("install command", &command))
            @if let Some(entry) = manifest_entry {
                p.sub { "Or add this to " code { (entry.label) } ":" }
                (snippet(entry.label, &commands::for_host(call, &entry.value)))
            }
        }
    }
}

fn files(view: &View<'_>) -> Markup {
    let caller = &view.call.asker;
    let needs_tool =
        !caller.repository.terms.is_public && !caller.format().profile().prompts_browsers;
    html! {
        section.tight aria-label="Files" {
            h2 { "Files" }
            ul.card.rows {
                @for file in &view.release.files {
                    li.hit {
                        .line.spread {
                            @if let Some(path) = file.path.as_ref().filter(|_| !needs_tool) {
                                a href=(view.urls.download(path)) rel="nofollow" { (file.name) }
                            } @else {
                                span { (file.name) }
                            }
                            span.sub { (display::size(file.size)) }
                        }
                        code.sub { (file.digest) }
                    }
                }
            }
        }
    }
}
