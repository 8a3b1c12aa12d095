//! One package: how it is installed, its versions, README, owners and comments.

use coffer_mgmt_api::{CreateAccessKey, GetPackage};
use coffer_package_types::{
    Capabilities, Package, PackageRights, RepositoryKind, is_attachment_tag,
};
use coffer_types::PackageFormat;
use leptos::prelude::*;

use super::scope::Scope;
use super::versions::{self, Form, Page, Subject};
use super::{comments, declarative, image, owners, paths, release, repositories, usage};
use crate::address::Address;
use crate::live::Live;
use crate::pages::{keys, not_found};
use crate::{parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::anew(move || {
        let Some((at, name)) = paths::package_in(&path.get()) else { return not_found::page() };
        repositories::with(at.clone(), move |repository| {
            let format = repository.as_ref().map(|repository| repository.format);
            let is_cached = repository.as_ref().is_some_and(|it| it.kind == RepositoryKind::Cache);
            let website = repository.and_then(|repository| repository.website_url);
            let (at, name) = (at.clone(), name.clone());
            if format.is_some_and(|format| Capabilities::of(format).has_schema) {
                return declarative::package::page(at, name);
            }
            // For an unknown repository, the server's error says what is wrong.
            let is_image =
                !is_cached && format.is_some_and(|format| Capabilities::of(format).has_images);
            let is_zig = format == Some(PackageFormat::Zig);
            let rights = PackageRights::default();
            let subject = Subject {
                repository: at,
                name,
                format,
                is_image,
                is_zig,
                is_cached,
                rights,
                copy_targets: Vec::new(),
            };
            follow(subject, website)
        })
    })
}

/// What the parts of the page share.
#[derive(Clone, Copy)]
struct Context {
    scope: Scope,
    page: Page,
    subject: StoredValue<Subject>,
    package: Live<Package>,
    /// False if every version is deleted or a draft. Most other requests then find no package.
    has_versions: Memo<bool>,
}

fn follow(subject: Subject, website: Option<String>) -> AnyView {
    let (scope, page, secret) =
        (Scope::new(subject.repository.clone()), Page::new(), keys::Secret::new());
    let package = scope.follow(GetPackage { name: subject.name.clone(), new: false });
    let has_versions = Memo::new(move |_| {
        package.value.with(|package| {
            package
                .iter()
                .flat_map(|package| &package.versions)
                .any(|version| version.kept_until.is_none() && !version.draft)
        })
    });
    let context =
        Context { scope, page, subject: StoredValue::new(subject), package, has_versions };
    let content = move || {
        if context.is_cached() {
            let cards = vec![
                context.with_package(Context::details),
                context.with_package(Context::versions_and_readme),
            ];
            return parts::within("package", parts::within("column", cards.into_any()));
        }
        let columns = [context.main_column(), context.side_column()]
            .map(|cards| parts::within("column", cards.into_any()));
        parts::within("split package", Vec::from(columns).into_any())
    };
    let head = move || {
        package.value.with(|package| Some(context.head(package.as_ref()?, website.as_deref())))
    };
    vec![
        parts::data("", parts::anew(head)),
        parts::alert(page.sending.failed),
        secret.view(),
        scope.view(vec![parts::kept(package, content)]),
        parts::anew(move || {
            page.form.get().map(|form| untrack(|| versions::open(form, page, scope, secret)))
        }),
    ]
    .into_any()
}

impl Context {
    fn is_cached(self) -> bool {
        self.subject.with_value(|subject| subject.is_cached)
    }

    /// A part that is drawn again when the package changes.
    fn with_package(self, draw: fn(Self, Package) -> AnyView) -> AnyView {
        parts::anew(move || self.package.value.get().map(|package| draw(self, package)))
    }

    /// A part that loads its own data, as long as the package has a version.
    fn while_published(self, draw: fn(Scope, Subject) -> AnyView) -> AnyView {
        parts::anew(move || {
            self.has_versions.get().then(|| untrack(|| draw(self.scope, self.subject.get_value())))
        })
    }

    fn stars(self) -> AnyView {
        self.while_published(|scope, subject| comments::stars(scope, subject.name))
    }

    fn head(self, package: &Package, website: Option<&str>) -> AnyView {
        let Subject { repository, is_zig, is_image, .. } = self.subject.get_value();
        let mut beside = vec![parts::age(self.package)];
        beside.extend((!is_image && !self.is_cached()).then(|| self.stars()));
        beside.extend(website.map(|website| {
            parts::link_button(
                "btn",
                text::view_website(),
                paths::on_website(website, &package.name),
            )
        }));
        if is_zig && package.rights.publish {
            beside.push(parts::link_button(
                "btn main",
                text::publish(),
                paths::of_publishing(&repository, &package.name),
            ));
        }
        parts::head(
            package.name.clone(),
            package.description.clone(),
            parts::within("row", beside.into_any()),
        )
    }

    /// For images: the manifest that the URL names, or else that of the newest tag.
    fn image(self) -> AnyView {
        let address = Address::get();
        let Subject { name, is_image, .. } = self.subject.get_value();
        let reference = Memo::new(move |_| {
            let tags = self.package.value.get().filter(|_| is_image)?.versions;
            let wanted = address.value(image::REFERENCE);
            // By digest, so that the page follows a tag that is moved.
            let tag = match &wanted {
                Some(wanted) => tags.iter().find(|tag| tag.version == *wanted),
                None => tags
                    .iter()
                    .filter(|it| it.kept_until.is_none() && !is_attachment_tag(&it.version))
                    .max_by_key(|it| it.published),
            };
            tag.and_then(|tag| tag.files.first()).map(|file| file.digest.clone()).or(wanted)
        });
        let may_delete = Memo::new(move |_| {
            self.package.value.with(|it| it.as_ref().is_some_and(|it| it.rights.delete))
        });
        parts::anew(move || {
            reference
                .get()
                .map(|it| untrack(|| image::view(self.scope, name.clone(), it, may_delete)))
        })
    }

    fn main_column(self) -> Vec<AnyView> {
        vec![
            self.image(),
            self.with_package(Self::details),
            self.with_package(Self::versions_and_readme),
            self.while_published(|scope, subject| comments::card(scope, subject.name)),
        ]
    }

    fn side_column(self) -> Vec<AnyView> {
        let Subject { repository, name, is_image, is_zig, .. } = self.subject.get_value();
        let mut cards = vec![usage::downloads(repository, name.clone())];
        if is_image {
            cards.push(parts::within("row", self.stars()));
        } else {
            cards.push(self.with_package(|context, package| owners::card(context.scope, &package)));
        }
        if is_zig && let Some((namespace, _)) = name.split_once('/') {
            cards.push(owners::namespace_card(self.scope, namespace));
        }
        cards.push(
            self.while_published(|_, subject| usage::relations(subject.repository, subject.name)),
        );
        cards
    }

    fn details(self, package: Package) -> AnyView {
        let repository = self.scope.repository();
        let key = (!self.is_cached() && self.scope.may::<CreateAccessKey>()).then(|| {
            let form =
                Form::Key(versions::key_description(&repository, &package.name), package.policy);
            self.page.opener(text::package_key(), text::package_key(), form)
        });
        let facts: Vec<_> =
            package.details.into_iter().map(|detail| (detail.label, detail.value)).collect();
        let link =
            parts::link_button("", repository.to_string(), paths::of_repository(&repository, ""));
        let is_image = self.subject.with_value(|subject| subject.is_image);
        let pull = image::pull_command(&package.install).filter(|_| is_image);
        let mut inside = vec![if package.install.is_empty() {
            parts::within("sub", text::nothing_installable().into_any())
        } else {
            parts::lines(text::install(), pull.unwrap_or(package.install))
        }];
        inside.extend(
            package
                .snippet
                .map(|snippet| parts::data("", parts::lines(snippet.label, snippet.value))),
        );
        inside.extend((!facts.is_empty()).then(|| parts::data("", parts::facts(facts))));
        inside.push(parts::within(
            "facts sub",
            vec![text::repository().into_any(), parts::data("", link)].into_any(),
        ));
        parts::card(
            "",
            text::this_package(),
            key.into_any(),
            parts::within("in parts", inside.into_any()),
        )
    }

    fn versions_and_readme(self, package: Package) -> AnyView {
        let Package { name, readme, versions, more, rights, copy_targets, .. } = package;
        let subject = Subject { name, rights, copy_targets, ..self.subject.get_value() };
        let mut cards = vec![versions::card(&subject, versions, more, self.page, self.scope)];
        if !readme.is_empty() {
            cards.push(parts::card(
                "",
                text::readme(),
                ().into_any(),
                release::rendered("in readme", readme),
            ));
        }
        cards.into_any()
    }
}
