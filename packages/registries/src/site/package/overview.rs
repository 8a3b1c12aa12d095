//! The first tab of a package: how to install it, its README, release notes and files.

use maud::{Html, html};

use super::view::View;
use crate::failure::Failure;
use crate::readme::{Extras, Readmes, image_path};
use crate::site::components::{markdown, markdown_with, snippet};
use crate::site::{commands, display};

pub(super) async fn render(view: &View<'_>) -> Result<Html, Failure> {
    let release = view.release;
    let readme = readme(view).await?;
    Ok(html! {
        @if release.deprecation.is_none() && release.blocked.is_none() { (installation(view)) }
        (readme)
        @if !release.notes.is_empty() {
            section.card.padded.tight {
                h2 { "Release notes for " (release.version) }
                .readme { (markdown(&release.notes)) }
            }
        }
        @if !release.files.is_empty() { (files(view)) }
    })
}

async fn readme(view: &View<'_>) -> Result<Html, Failure> {
    let View { call, urls, package, release, .. } = view;
    let Some(version) = package.record.version(&release.version) else {
        return Ok(Html::default());
    };
    let readmes = Readmes::open(&call.asker, &package.key, &package.record)?;
    let readme = readmes.of(version).await?;
    if readme.text.trim().is_empty() {
        return Ok(Html::default());
    }
    let images = readmes.images(version, &readme).await;
    let mut image_url = |url: &str| {
        let path = image_path(&readme, url).filter(|path| images.contains_key(path))?;
        Some(urls.image(&package.key, &version.version, &path))
    };
    let extras = Extras { has_anchors: true, image_url: Some(&mut image_url), ..Extras::default() };
    let content = markdown_with(&readme.text, extras);
    Ok(html! { article.card.readme id="readme" aria-label="README" { (content) } })
}

fn installation(view: &View<'_>) -> Html {
    let View { call, package, release, .. } = view;
    let command = if call.asker.format().profile().installs_by_download {
        let path = release.files.iter().find_map(|file| file.path.as_deref());
        let Some(path) = path else { return Html::default() };
        commands::download(call, path)
    } else {
        commands::install(call, package, &release.version)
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

fn files(view: &View<'_>) -> Html {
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
