//! One manifest of a container image: its size, platforms, layers and referrers.

use std::sync::Arc;

use coffer_mgmt_api::{DeletePackage, GetImage};
use coffer_package_types::{ImageManifest, ImagePart};
use leptos::prelude::*;

use super::scope::Scope;
use crate::address::Address;
use crate::parts::{self, Mood};
use crate::{format, live, text};

/// The parameter with the tag or the digest that is shown.
pub(super) const REFERENCE: &str = "reference";

/// As much of a digest as tells it from the others.
pub(super) fn short(digest: &str) -> String {
    digest.get(.."sha256:".len() + 12).unwrap_or(digest).to_owned()
}

/// A link that shows another manifest of the same image.
pub(super) fn link(label: String, reference: &str) -> AnyView {
    parts::data("", parts::link_button("", label, Address::get().with(REFERENCE, reference)))
}

/// The command for the newest tag, changed to the reference in the URL, if there is one.
pub(super) fn pull_command(of_newest: &str) -> Option<String> {
    let reference = Address::get().value(REFERENCE)?;
    let (image, _) = of_newest.rsplit_once(':')?;
    let separator = if reference.contains(':') { '@' } else { ':' };
    // Anyone can send a link, and this is pasted into a shell.
    let is_plain = reference.chars().all(|it| it.is_ascii_alphanumeric() || "._-:".contains(it));
    is_plain.then(|| format!("{image}{separator}{reference}"))
}

pub(super) fn view(
    scope: Scope,
    name: String,
    reference: String,
    may_delete: Memo<bool>,
) -> AnyView {
    let (repository, request) = (scope.repository(), GetImage { name: name.clone(), reference });
    let image = live::follow_on_demand(move || (repository.clone(), request.clone()));
    parts::loaded(image, move |image: ImageManifest| {
        let mut tables = vec![parts::within("in sub mono digest", image.digest.clone().into_any())];
        tables.extend(manifests(text::image_platform(), &image.platforms));
        tables.extend(layers(&image.layers));
        tables.extend(manifests(text::image_referrer(), &image.referrers));
        tables.extend(image.truncated.then(|| parts::nothing(text::image_truncated())));
        let tags: Vec<_> =
            image.tags.iter().map(|tag| parts::badge(Mood::Plain, tag.clone())).collect();
        let figures = figures(&image);
        let action = match &image.needed_by {
            Some(index) => {
                Some(parts::within("spacer", link(text::image_part_of(short(index)), index)))
            }
            None => may_delete.get().then(|| delete_button(scope, name.clone(), image)),
        };
        let beside = (parts::data("row tags", tags.into_any()), action).into_any();
        (
            figures,
            parts::card("", text::image_manifest(), beside, parts::data("", tables.into_any())),
        )
            .into_any()
    })
}

fn unique_size(image: &ImageManifest) -> u64 {
    image.unique_blobs().iter().map(|blob| blob.size).sum()
}

fn figures(image: &ImageManifest) -> AnyView {
    let size = format::bytes(image.size);
    let count =
        |label, parts: &[ImagePart]| parts::figure(label, parts.len().to_string(), String::new());
    let mut figures = if image.platforms.is_empty() {
        let platform = image.platform.clone().unwrap_or_else(|| "–".to_owned());
        vec![
            parts::figure(
                text::size(),
                size,
                text::image_unique(format::bytes(unique_size(image))),
            ),
            parts::figure(text::image_platform(), platform, String::new()),
            count(text::image_layers(), &image.layers),
        ]
    } else {
        // Buildx lists its attestations under this platform.
        let mut platforms = image.platforms.clone();
        platforms.retain(|it| it.description != "unknown/unknown");
        vec![
            parts::figure(text::size(), size, text::image_all_platforms()),
            count(text::image_platforms(), &platforms),
        ]
    };
    figures.push(count(text::image_referrers(), &image.referrers));
    parts::figures(figures)
}

fn manifests(heading: String, manifests: &[ImagePart]) -> Option<AnyView> {
    part_table(heading, manifests, |part| link(format::name(&part.description), &part.digest))
}

fn layers(layers: &[ImagePart]) -> Option<AnyView> {
    part_table(text::image_layer(), layers, |layer| {
        let shared = (!layer.unique).then(|| parts::badge(Mood::Plain, text::image_shared()));
        view! { <code>{format::without_bidi(&layer.description)}</code>" "{shared} }.into_any()
    })
}

fn part_table(
    heading: String,
    all: &[ImagePart],
    describe: fn(&ImagePart) -> AnyView,
) -> Option<AnyView> {
    let rows = all.iter().map(|part| {
        parts::row(vec![
            parts::cell("wrap fill", describe(part)),
            parts::datum("mono dim wide", short(&part.digest)),
            parts::datum("r", format::bytes(part.size)),
        ])
    });
    let columns = vec![("", heading), ("wide", text::digest()), ("r", text::size())];
    (!all.is_empty()).then(|| parts::table(columns, rows.collect()))
}

fn delete_button(scope: Scope, name: String, image: ImageManifest) -> AnyView {
    let request =
        scope.request(&DeletePackage { name, version: image.digest.clone(), dry_run: false });
    let dialog = move || {
        let mut prompt = scope.prompt(text::delete_this(short(&image.digest)));
        let mut effects = vec![text::image_delete_why()];
        effects.extend(
            (!image.tags.is_empty()).then(|| text::image_delete_tags(image.tags.join(", "))),
        );
        effects.extend((!image.platforms.is_empty()).then(text::image_platforms_stay));
        effects.push(text::image_frees(format::bytes(unique_size(&image))));
        prompt.add(parts::within("text destructive", effects.join(" ").into_any()));
        let blobs = image.unique_blobs();
        let rows = blobs.iter().map(|blob| {
            parts::row(vec![
                parts::datum("mono", short(&blob.digest)),
                parts::datum("r", format::bytes(blob.size)),
            ])
        });
        if !blobs.is_empty() {
            prompt.add(parts::table(
                vec![("", text::image_blob()), ("r", text::size())],
                rows.collect(),
            ));
        }
        let request = request.clone();
        prompt.view(text::delete(), Box::new(move || request.clone()))
    };
    scope.page.action("btn bad spacer", text::image_delete(), Arc::new(dialog))
}
