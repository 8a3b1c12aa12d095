//! One package of a declarative repository: its versions and variants, their labels, and its tags.

use std::rc::Rc;

use coffer_mgmt_api::{
    Artifact, ArtifactTag, Artifacts, CreateAccessKey, DeleteArtifact, DeleteArtifactTag,
    GetArtifacts, GetPublishForm, PublishForm, SetArtifactTag,
};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::api::{self, Question};
use crate::live::{self, Live};
use crate::pages::controls::{self, Confirmation};
use crate::pages::keys;
use crate::pages::packages::scope::Scope;
use crate::pages::packages::{comments, paths, usage, versions};
use crate::parts::{self, Dialog, Field, Input, Mood, Sending, Sheet};
use crate::{address, browser, format, text};

/// What is open above the page.
#[derive(Clone)]
enum Form {
    Key { policy: String },
    Details(Artifact),
    Tag(Artifact),
    Delete(Artifact),
    DeleteTag(String),
}

/// What the parts of the page share.
#[derive(Clone)]
struct Package {
    at: RepositoryName,
    name: String,
    page: parts::Page<Form>,
    artifacts: Live<Artifacts>,
    /// Says which routes the schema has.
    routes: Live<PublishForm>,
}

/// The page.
pub(in crate::pages::packages) fn page(at: RepositoryName, name: String) -> AnyView {
    let (page, secret) = (parts::Page::new(), keys::Secret::new());
    let (repository, request) = (at.clone(), (at.clone(), GetArtifacts { name: name.clone() }));
    let artifacts = live::follow(move || request.clone());
    let routes = live::follow_on_demand(move || (repository.clone(), GetPublishForm {}));
    let (scope, subject) = (Scope::new(at.clone()), name.clone());
    let community = move || {
        vec![
            usage::downloads(scope.repository(), subject.clone()),
            parts::within("row", comments::stars(scope, subject.clone())),
            comments::card(scope, subject.clone()),
        ]
    };
    let exists = Memo::new(move |_| artifacts.value.with(Option::is_some));
    let package = Package { at, name, page, artifacts, routes };
    let (for_head, for_cards) = (package.clone(), package.clone());
    vec![
        parts::data("", parts::anew(move || for_head.head())),
        secret.view(),
        parts::loaded(artifacts, move |artifacts| for_cards.cards(&artifacts)),
        scope.view(vec![parts::anew(move || exists.get().then(|| untrack(&community)))]),
        parts::anew(move || page.form.get().map(|form| untrack(|| package.open(form, secret)))),
    ]
    .into_any()
}

/// Names a variant of a version, as in `1.0.0 linux`.
fn title(version: &str, variant: &str) -> String {
    format::name(format!("{version} {variant}").trim_end())
}

fn badges(labels: impl Iterator<Item = String>) -> AnyView {
    let badges = labels.map(|label| parts::badge(Mood::Plain, format::name(&label)));
    parts::data("badges", badges.collect::<Vec<_>>().into_any())
}

fn labels(artifact: &Artifact) -> impl Iterator<Item = String> {
    artifact.labels.iter().map(|(key, value)| format!("{key}: {value}"))
}

impl Package {
    fn has_route(&self, route: fn(&PublishForm) -> bool) -> bool {
        self.routes.value.with(|routes| routes.as_ref().is_some_and(route))
    }

    fn head(&self) -> Option<AnyView> {
        let Artifacts { name, description, rights, .. } = self.artifacts.value.get()?;
        let mut beside = vec![parts::age(self.artifacts)];
        if self.has_route(|it| it.can_publish) && rights.publish {
            let to = paths::of_publishing(&self.at, &name);
            beside.push(parts::link_button("btn main", text::publish(), to));
        }
        Some(parts::head(name, format::without_bidi(&description), beside.into_any()))
    }

    fn cards(&self, all: &Artifacts) -> AnyView {
        let key = self.page.session.may::<CreateAccessKey>().then(|| {
            let form = Form::Key { policy: all.policy.clone() };
            self.page.opener(text::package_key(), text::package_key(), form)
        });
        let (to, repository) = (paths::of_repository(&self.at, ""), self.at.to_string());
        let latest =
            if all.latest.is_empty() { text::setting_none() } else { title(&all.latest, "") };
        let facts = view! {
            <dl class="in facts">
                <dt>{text::repository()}</dt><dd data-server=""><a href=to>{repository}</a></dd>
                <dt>{text::latest_version()}</dt><dd data-server="">{latest}</dd>
            </dl>
        };
        let details = parts::card("", text::this_package(), key.into_any(), facts.into_any());
        vec![details, self.versions(all), self.tags(all)].into_any()
    }

    fn versions(&self, all: &Artifacts) -> AnyView {
        let columns = vec![
            ("", text::version()),
            ("", text::variant()),
            ("wide", text::labels()),
            ("r wide", text::size()),
            ("wider", text::published()),
            ("unseen", text::change()),
        ];
        let rows = all.artifacts.iter().map(|it| self.version(it, all));
        let mut inside = vec![parts::table(columns, rows.collect())];
        inside.extend(all.more.then(|| parts::nothing(text::more_versions())));
        parts::card("", text::versions(), ().into_any(), inside.into_any())
    }

    fn version(&self, it: &Artifact, all: &Artifacts) -> AnyView {
        let opener = |label: String, form: fn(Artifact) -> Form| {
            let spoken = text::does_to(&label, title(&it.version, &it.variant));
            self.page.opener(label, spoken, form(it.clone()))
        };
        let mut buttons = vec![opener(text::this_package(), Form::Details)];
        if self.has_route(|it| it.can_tag) && all.rights.publish {
            buttons.push(opener(text::tag_set(), Form::Tag));
        }
        if all.rights.delete {
            buttons.push(opener(text::delete(), Form::Delete));
        }
        let mut version = vec![parts::data("", format::name(&it.version).into_any())];
        version
            .extend((it.version == all.latest).then(|| parts::badge(Mood::Good, text::latest())));
        parts::row(vec![
            parts::cell("wrap", parts::within("row", version.into_any())),
            parts::datum("wrap", it.variant.clone()),
            parts::cell("wrap wide", badges(labels(it))),
            parts::datum("r wide", format::bytes(it.size)),
            parts::datum("dim wider", it.published.map(browser::local).unwrap_or_default()),
            parts::cell("acts", buttons.into_any()),
        ])
    }

    fn tags(&self, Artifacts { tags, more_tags, rights, .. }: &Artifacts) -> AnyView {
        let row = |ArtifactTag { tag, version, variant }| {
            let delete = rights.delete.then(|| {
                let spoken = text::does_to(text::delete(), &tag);
                self.page.opener(text::delete(), spoken, Form::DeleteTag(tag.clone()))
            });
            let cells = [tag, version, variant].map(|cell| parts::datum("wrap", cell));
            parts::row(cells.into_iter().chain([parts::cell("acts", delete.into_any())]).collect())
        };
        let columns = vec![
            ("", text::tag()),
            ("", text::version()),
            ("", text::variant()),
            ("unseen", text::change()),
        ];
        let inside = if tags.is_empty() {
            parts::nothing(text::tags_none())
        } else {
            parts::table(columns, tags.iter().cloned().map(row).collect())
        };
        let mut inside = vec![inside];
        inside.extend(more_tags.then(|| parts::nothing(text::more_tags())));
        parts::card("", text::tags(), ().into_any(), inside.into_any())
    }

    fn open(&self, form: Form, secret: keys::Secret) -> AnyView {
        let page = self.page;
        let close = move || page.form.set(None);
        let all = self.artifacts.value.get();
        let name = all.as_ref().map_or(&self.name, |all| &all.name).clone();
        match form {
            Form::Key { policy } => {
                secret.sheet(versions::key_description(&self.at, &name), policy, Rc::new(close))
            }
            Form::Details(artifact) => parts::dialog(details(&name, artifact), move |_| close()),
            Form::Tag(artifact) => self.tag_form(name, artifact),
            Form::DeleteTag(tag) => {
                let title = text::tag_delete_title(format::name(&tag));
                let request =
                    Question::of(&self.at, &DeleteArtifactTag { name, tag, dry_run: false });
                self.confirm(title, text::tag_delete_why(), request, false)
            }
            Form::Delete(Artifact { version, variant, .. }) => {
                let title = text::delete_this(title(&version, &variant));
                let request = Question::of(&self.at, &DeleteArtifact { name, version, variant });
                let is_last = all.is_some_and(|all| all.artifacts.len() == 1);
                self.confirm(title, text::artifact_delete_why(), request, is_last)
            }
        }
    }

    /// Asks before a deletion. If that `removes_package`, the repository's page follows.
    fn confirm(
        &self,
        title: String,
        why: String,
        request: Question,
        removes_package: bool,
    ) -> AnyView {
        let (page, go, to) = (self.page, address::navigator(), paths::of_repository(&self.at, ""));
        let delete = move || {
            let (response, go, to) = (api::text_of(request.clone()), go.clone(), to.clone());
            async move {
                response.await?;
                if removes_package {
                    go(&to, true);
                }
                Ok(())
            }
        };
        let (inside, action) = (why.into_any(), text::delete());
        let confirmation = Confirmation { title, inside, phrase: None, action };
        controls::confirm(confirmation, delete, move || page.form.set(None))
    }

    fn tag_form(&self, name: String, Artifact { version, variant, .. }: Artifact) -> AnyView {
        let (at, tag) = (self.at.clone(), Field::new());
        let page = parts::Page { sending: Sending::new(), ..self.page };
        let input =
            Input { help: text::tag_set_help(), first: true, ..Input::new("tag", text::tag()) };
        let sheet = Sheet {
            title: text::does_to(text::tag_set(), title(&version, &variant)),
            inside: vec![parts::alert(page.sending.failed), parts::field(tag, input)].into_any(),
            does: text::save(),
        };
        let request = SetArtifactTag { name, tag: String::new(), version, variant };
        let send = move || {
            page.send(Question::of(&at, &SetArtifactTag { tag: tag.trimmed(), ..request.clone() }));
        };
        parts::sheet(sheet, page.sending.works, send, move || page.form.set(None))
    }
}

fn details(package: &str, it: Artifact) -> Dialog {
    let mut facts = vec![
        (text::description(), it.description.clone()),
        (text::labels(), labels(&it).collect::<Vec<_>>().join("\n")),
        (text::digest(), it.digest),
        (text::size(), text::panel_exact_size(format::bytes(it.size), format::count(it.size))),
        (text::published(), it.published.map(browser::local).unwrap_or_default()),
        (text::published_by(), it.by),
    ];
    facts.retain(|(_, value)| !value.is_empty());
    let mut inside = vec![parts::facts(facts)];
    if !it.url.is_empty() {
        // With `-O`, every download of the default schema would be saved as `blob`.
        let file = format!("{package}-{}-{}", it.version, it.variant).replace('/', "-");
        let (file, url) = (format::shell(file.trim_end_matches('-')), format::shell(&it.url));
        let curl =
            format!("curl -fL -o ./{file} -u \"$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY\" {url}");
        inside.push(parts::lines(text::download(), curl));
    }
    Dialog { title: title(&it.version, &it.variant), inside: inside.into_any(), does: None }
}
