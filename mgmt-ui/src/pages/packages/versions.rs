//! The versions of a package, or the tags of an image, and what can be done with them. All of it
//! can be undone, except in a cache.

use std::rc::Rc;

use coffer_mgmt_api::{DeletePackage, RestorePackage, YankPackage};
use coffer_package_types::{PackageFile, PackageRights, PackageVersion};
use coffer_types::{PackageFormat, RepositoryName};
use leptos::prelude::*;

use super::scope::Scope;
use super::{advisories, image, promotion, release};
use crate::api::Question;
use crate::pages::keys;
use crate::parts::{self, Dialog, Field, Input, Mood, Sending, Sheet};
use crate::{browser, format, text};

/// How many characters the server keeps of a key's description. A name can be longer.
const KEY_DESCRIPTION_MAX: usize = 200;

/// The package that the versions belong to.
#[derive(Clone)]
pub(super) struct Subject {
    pub(super) repository: RepositoryName,
    pub(super) name: String,
    /// `None` if the repository is not in the user's list.
    pub(super) format: Option<PackageFormat>,
    pub(super) is_image: bool,
    /// Zig says "deprecate" for "yank".
    pub(super) is_zig: bool,
    /// A cache only lists and deletes versions. Its images are shown like other packages.
    pub(super) is_cached: bool,
    pub(super) rights: PackageRights,
    pub(super) copy_targets: Vec<RepositoryName>,
}

/// What is open above the page.
#[derive(Clone)]
pub(super) enum Form {
    /// With what the key is for, and its policy.
    Key(String, String),
    Yank(Subject, String),
    Delete(Subject, String),
    /// The files of a version, or what a tag has named.
    Files(Subject, PackageVersion),
    Notes(PackageVersion),
}

pub(super) type Page = parts::Page<Form>;

impl Subject {
    fn yank_label(&self) -> String {
        if self.is_zig { text::deprecate() } else { text::yank() }
    }

    fn yank(&self, version: &str, reason: Option<String>) -> Question {
        let (name, version) = (self.name.clone(), version.to_owned());
        Question::of(&self.repository, &YankPackage { name, version, reason })
    }

    fn restore(&self, version: &str, digest: Option<String>) -> Question {
        let (name, version) = (self.name.clone(), version.to_owned());
        Question::of(&self.repository, &RestorePackage { name, version, digest })
    }
}

/// The description of an access key for one package.
pub(super) fn key_description(repository: &RepositoryName, name: &str) -> String {
    format!("{repository}/{name}").chars().take(KEY_DESCRIPTION_MAX).collect()
}

/// The card. `more` is how many versions are left out.
pub(super) fn card(
    of: &Subject,
    all: Vec<PackageVersion>,
    more: usize,
    page: Page,
    scope: Scope,
) -> AnyView {
    let (title, one) =
        if of.is_image { (text::tags(), text::tag()) } else { (text::versions(), text::version()) };
    let columns = vec![
        ("", one),
        ("", text::state()),
        ("wide", text::published()),
        ("unseen", text::change()),
    ];
    let mut inside =
        vec![parts::table(columns, all.into_iter().map(|it| row(of, it, page, scope)).collect())];
    if more > 0 {
        inside.push(parts::nothing(text::and_more(format::count(more as u64))));
    }
    parts::card("", title, ().into_any(), inside.into_any())
}

fn row(of: &Subject, it: PackageVersion, page: Page, scope: Scope) -> AnyView {
    let acts = buttons(of, &it, page, scope);
    let (mood, state, why) = match (it.kept_until, it.yanked) {
        _ if let Some(reason) = &it.blocked => {
            (Mood::Bad, text::advisory_blocked(), format::sentence(&format::without_bidi(reason)))
        }
        _ if let Some(end) = it.excepted_until => {
            (Mood::Warning, text::advisory_excepted(browser::local(end)), String::new())
        }
        (Some(end), _) => (Mood::Bad, text::deleted(), text::kept_until(browser::local(end))),
        (None, Some(reason)) if of.is_zig => (Mood::Warning, text::deprecated(), reason),
        (None, Some(reason)) => (Mood::Warning, text::yanked(), reason),
        (None, None) if of.is_cached => (Mood::Plain, text::cached_version_stored(), String::new()),
        (None, None) if it.draft => (Mood::Plain, text::release_draft(), String::new()),
        (None, None) => {
            let named = it.files.first().filter(|_| of.is_image);
            (
                Mood::Good,
                text::available(),
                named.map(|file| image::short(&file.digest)).unwrap_or_default(),
            )
        }
    };
    let others = it.advisories.iter().filter(|advisory| !why.contains(&advisory.id));
    let others: Vec<_> = others.map(|advisory| advisories::line(advisory, false)).collect();
    let state = vec![parts::badge(mood, state), parts::data("sub", why.into_any())];
    let published = vec![
        parts::data("sub", browser::local(it.published).into_any()),
        parts::data("sub publisher", format::name(&it.by).into_any()),
    ];
    parts::row(vec![
        if of.is_image {
            parts::cell("wrap", image::link(it.version.clone(), &it.version))
        } else {
            parts::datum("wrap", it.version)
        },
        parts::cell("wrap", (parts::within("row", state.into_any()), others).into_any()),
        parts::cell("wide", published.into_any()),
        parts::cell("acts", acts),
    ])
}

fn buttons(of: &Subject, it: &PackageVersion, page: Page, scope: Scope) -> AnyView {
    let version = &it.version;
    let spoken = |label: &String| text::does_to(label, version);
    let opener = |label, form| page.opener(String::clone(&label), spoken(&label), form);
    let sender = |label, question| page.sender(String::clone(&label), spoken(&label), question);
    let mut acts = vec![opener(files_are(of), Form::Files(of.clone(), it.clone()))];
    if !it.notes.is_empty() {
        acts.insert(0, opener(text::release_notes(), Form::Notes(it.clone())));
    }
    if it.kept_until.is_some() {
        if of.rights.manage {
            // A version can have been deleted several times, with different contents.
            let digest = it.files.first().filter(|_| !of.is_image).map(|file| file.digest.clone());
            acts.push(sender(text::bring_back(), of.restore(version, digest)));
        }
        return acts.into_any();
    }
    acts.extend(promotion::button(scope, of, version));
    if !of.is_image && !of.is_cached && of.rights.publish {
        acts.push(match it.yanked {
            None => opener(of.yank_label(), Form::Yank(of.clone(), version.clone())),
            Some(_) if of.is_zig => sender(text::undo_deprecation(), of.yank(version, None)),
            Some(_) => sender(text::undo_yank(), of.yank(version, None)),
        });
    }
    if of.rights.delete {
        acts.push(opener(text::delete(), Form::Delete(of.clone(), version.clone())));
    }
    acts.into_any()
}

fn files_are(of: &Subject) -> String {
    if of.is_image { text::history() } else { text::files() }
}

pub(super) fn open(form: Form, page: Page, scope: Scope, secret: keys::Secret) -> AnyView {
    let close = move || page.form.set(None);
    // What is refused in a dialog is said there.
    let own = Page { sending: Sending::new(), ..page };
    match form {
        Form::Key(about, policy) => secret.sheet(about, policy, Rc::new(close)),
        Form::Files(of, version) => files(&of, version, own),
        Form::Notes(version) => {
            let title = text::does_to(text::release_notes(), &version.version);
            let inside = release::rendered("readme", version.notes);
            parts::dialog(Dialog { title, inside, does: None }, move |_| close())
        }
        Form::Yank(of, version) => {
            let reason = Field::new();
            let input = Input {
                help: text::yank_why(),
                first: true,
                optional: true,
                ..Input::new("reason", text::reason())
            };
            let inside = vec![parts::alert(own.sending.failed), parts::field(reason, input)];
            let title = text::does_to(of.yank_label(), &version);
            let sheet = Sheet { title, inside: inside.into_any(), does: of.yank_label() };
            let send = move || own.send(of.yank(&version, Some(reason.trimmed())));
            parts::sheet(sheet, own.sending.works, send, close)
        }
        Form::Delete(Subject { repository, name, is_image, is_cached, .. }, version) => {
            let inside = if is_cached {
                vec![text::cached_version_goes().into_any()]
            } else if is_image {
                vec![text::tag_goes().into_any()]
            } else {
                vec![
                    text::package_goes().into_any(),
                    release::dependents_warning(scope, &name, &version),
                ]
            };
            let (title, inside) = (text::delete_this(&version), inside.into_any());
            let question =
                Question::of(&repository, &DeletePackage { name, version, dry_run: false });
            parts::dialog(Dialog { title, inside, does: Some(text::delete()) }, move |sure| {
                close();
                if sure {
                    page.send(question.clone());
                }
            })
        }
    }
}

fn files(of: &Subject, it: PackageVersion, page: Page) -> AnyView {
    let restores = of.is_image && of.rights.manage;
    let now = it.files.first().filter(|_| it.kept_until.is_none()).map(|file| &file.digest);
    let (begins, ends) = if of.is_image { ("wrap", "r") } else { ("was", "r wide") };
    let row = |file: &PackageFile| {
        let digest = file.digest.clone();
        let first = if of.is_image { browser::local(file.published) } else { file.path.clone() };
        let last = if !of.is_image {
            format::bytes(file.size).into_any()
        } else if restores && now != Some(&digest) {
            let spoken = text::does_to(text::restore(), image::short(&digest));
            page.sender(text::restore(), spoken, of.restore(&it.version, Some(digest.clone())))
        } else {
            ().into_any()
        };
        let digest = parts::datum("was", digest);
        parts::row(vec![parts::datum(begins, first), digest, parts::cell(ends, last)])
    };
    let columns = if of.is_image {
        vec![("", text::published()), ("", text::digest()), ("unseen", text::restore())]
    } else {
        vec![("", text::name()), ("", text::digest()), (ends, text::size())]
    };
    let table = parts::table(columns, it.files.iter().map(row).collect());
    let inside = vec![parts::alert(page.sending.failed), table].into_any();
    let title = text::does_to(files_are(of), &it.version);
    parts::dialog(Dialog { title, inside, does: None }, move |_| page.form.set(None))
}
