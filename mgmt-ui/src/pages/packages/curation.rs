//! The featured packages and the categories that a repository's website shows.

use coffer_mgmt_api::{DeleteCategory, FeaturePackage, GetDiscovery, PutCategory};
use coffer_package_types::{Category, SearchHit};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::cells;
use super::scope::Scope;
use crate::parts::{self, Input};
use crate::{format, text};

pub(super) fn view(repository: RepositoryName) -> AnyView {
    let scope = Scope::new(repository);
    scope.view(vec![parts::loaded(scope.follow(GetDiscovery {}), move |discovery| {
        vec![featured(scope, discovery.featured), categories(scope, discovery.categories)]
            .into_any()
    })])
}

fn featured(scope: Scope, packages: Vec<SearchHit>) -> AnyView {
    let row = |hit: SearchHit| {
        let remove = scope.request(&FeaturePackage { name: hit.package, featured: false });
        parts::row(vec![
            parts::cell("wrap", cells::package_link(&hit.repository, &hit.name)),
            parts::datum("wrap dim wide", hit.description),
            parts::cell("acts", scope.send_button(text::remove(), &hit.name, remove)),
        ])
    };
    let columns =
        vec![("", text::name()), ("wide", text::description()), ("unseen", text::change())];
    let table =
        cells::table_or(text::no_featured(), columns, packages.into_iter().map(row).collect());
    let add = scope.dialog_button(text::feature_package(), "", move || {
        let mut prompt = scope.prompt(text::feature_package());
        let name = prompt.field(Input::new("package", text::package()), "");
        let request =
            move || scope.request(&FeaturePackage { name: name.trimmed(), featured: true });
        prompt.view(text::save(), Box::new(request))
    });
    parts::card("", text::featured(), add, table)
}

fn categories(scope: Scope, categories: Vec<Category>) -> AnyView {
    let row = |category: Category| {
        let (slug, edited) = (&category.slug, category.clone());
        let mut buttons =
            vec![scope.dialog_button(text::change(), slug, move || form(scope, edited.clone()))];
        if category.managed {
            let delete = scope.request(&DeleteCategory { slug: slug.clone(), dry_run: false });
            buttons.push(scope.confirm_button(
                text::delete(),
                slug,
                text::category_delete_effect(),
                delete,
            ));
        }
        parts::row(vec![
            cells::two_lines(&category.title, &category.description),
            parts::datum("wrap dim wide", category.slug),
            parts::datum("r", format::count(category.count as u64)),
            parts::cell("acts", buttons.into_any()),
        ])
    };
    let columns = vec![
        ("", text::title()),
        ("wide", text::category_slug()),
        ("r", text::packages()),
        ("unseen", text::change()),
    ];
    let table =
        cells::table_or(text::no_categories(), columns, categories.into_iter().map(row).collect());
    let add =
        scope.dialog_button(text::category_create(), "", move || form(scope, Category::default()));
    parts::card("", text::categories(), add, table)
}

/// Edits a category, or creates one if its slug is empty.
fn form(scope: Scope, category: Category) -> AnyView {
    let is_new = category.slug.is_empty();
    let mut prompt = scope.prompt(if is_new {
        text::category_create()
    } else {
        text::change_this(&category.slug)
    });
    let slug = Input::new("slug", text::category_slug()).help(text::category_slug_help());
    let slug = is_new.then(|| prompt.field(slug, ""));
    let title = prompt.field(Input::new("title", text::title()), &category.title);
    let description = prompt
        .field(Input::optional("description", text::publish_description()), &category.description);
    let packages =
        Input::optional("packages", text::category_packages()).help(text::category_packages_help());
    let packages = prompt.field(packages, &category.assigned.join(", "));
    let edited = move |field: parts::Field, saved: &str| {
        Some(field.trimmed()).filter(|typed| typed != saved)
    };
    let request = move || {
        let wanted = format::list_items(&packages.trimmed());
        scope.request(&PutCategory {
            slug: slug.map_or_else(|| category.slug.clone(), parts::Field::trimmed),
            title: edited(title, &category.title),
            description: edited(description, &category.description),
            add: without(&wanted, &category.assigned),
            remove: without(&category.assigned, &wanted),
        })
    };
    prompt.view(text::save(), Box::new(request))
}

fn without(names: &[String], others: &[String]) -> Vec<String> {
    names.iter().filter(|name| !others.contains(name)).cloned().collect()
}
