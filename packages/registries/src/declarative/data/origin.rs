//! Whether a package is published in this repository or copied from an upstream.
//!
//! It is never both. Otherwise a reader could make an upstream's version the latest of a private
//! package. The origin is stored with the package's first version, and outlasts its last one.

use coffer_repo_schema::{Op, Route, Schema, Step, Template, Value};
use serde::{Deserialize, Serialize};

use super::catalog::Package;
use super::documents::text_of;
use super::view::View;
use crate::failure::{Failure, Kind, quoted};
use crate::package::Document;
use crate::package::reservation::{Forget, hashed};
use crate::store::{Commit, Reader, Writer};

const ORIGINS: &str = ".coffer/declarative/origins/";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Origin {
    Published,
    Fetched,
}

/// What a commit does to a package.
pub(super) struct OriginChange<'a> {
    pub(super) package: &'a str,
    /// The origin of the versions that it adds, if there are any.
    pub(super) added: Option<Origin>,
    /// A follower takes what its source has accepted.
    pub(super) is_replay: bool,
}

impl OriginChange<'_> {
    /// Fails if the change would mix origins. Otherwise stores the package's origin if that is new.
    pub(super) async fn apply(
        self,
        commit: &mut Commit<'_>,
        before: View<'_>,
    ) -> Result<(), Failure> {
        let mut stored = load(before.source.reader, self.package).await?;
        let old = match stored.data {
            Some(origin) => Some(origin),
            None => infer(before, self.package).await?,
        };
        let new = match (old, self.added) {
            (Some(Origin::Published), _) => old,
            (Some(Origin::Fetched), Some(Origin::Published)) if !self.is_replay => {
                require_no_copies(before, self.package).await?;
                self.added
            }
            _ => self.added.or(old),
        };
        if new == stored.data {
            return Ok(());
        }
        stored.data = new;
        stored.save(commit).await
    }
}

/// Fails if the package was ever published here, so that no upstream is asked for it.
pub(crate) async fn require_unpublished(view: View<'_>, package: &str) -> Result<(), Failure> {
    let origin = match load(view.source.reader, package).await?.data {
        Some(origin) => Some(origin),
        None => infer(view, package).await?,
    };
    if origin != Some(Origin::Published) {
        return Ok(());
    }
    let message =
        format!("{} is published in this repository, so it is never fetched", quoted(package));
    Err(Failure::not_found(message).coded("PUBLISHED_HERE"))
}

/// Deletes the stored origin if the package has no versions, or if it is damaged. Returns whether
/// it did.
pub(crate) async fn forget(writer: &Writer, view: View<'_>, name: &str) -> Result<bool, Failure> {
    let can_go = match load(writer, name).await {
        Ok(stored) => stored.data.is_some() && !has_versions(view, name).await?,
        Err(failure) if failure.kind == Kind::Internal => true,
        Err(failure) => return Err(failure),
    };
    if can_go {
        let mut commit = writer.begin();
        commit.delete(&path(name))?;
        commit.finish(&Forget { package: name, version: None }.audit()).await?;
    }
    Ok(can_go)
}

/// Whether a version document has an author that only a proxy route writes, like `proxy:origin`.
pub(crate) fn has_proxy_author(schema: &Schema, version: &Value) -> bool {
    let Some(packages) = &schema.packages else { return false };
    let field = packages.versions.author_field.as_str();
    let author = Template::Constant(text_of(version, field).into());
    only_in_proxy_routes(schema, |step| match &step.op {
        Op::KvPut { value, .. } | Op::KvCasPut { value, .. } => {
            value.members().iter().flatten().any(|it| &*it.name == field && it.value == author)
        }
        _ => false,
    })
}

/// Whether only proxy routes emit events of this type.
pub(super) fn is_proxy_event(schema: &Schema, kind: &str) -> bool {
    only_in_proxy_routes(
        schema,
        |step| matches!(&step.op, Op::EmitEvent { event, .. } if schema[*event].name == kind),
    )
}

fn only_in_proxy_routes(schema: &Schema, is_wanted: impl Fn(&Step) -> bool) -> bool {
    let has_step = |route: &&Route| route.steps.iter().any(&is_wanted);
    let mut routes = schema.routes.iter().filter(has_step).peekable();
    routes.peek().is_some() && routes.all(|route| route.is_ingest)
}

fn path(package: &str) -> String {
    [ORIGINS, &hashed(package)].concat()
}

async fn load(reader: &Reader, package: &str) -> Result<Document<Option<Origin>>, Failure> {
    Document::load(reader, path(package)).await
}

/// The origin of a package that an earlier release has stored. In doubt it counts as published.
async fn infer(view: View<'_>, name: &str) -> Result<Option<Origin>, Failure> {
    let Some(package) = Package::new(view, name) else { return Ok(None) };
    if package.has_version(|it| !has_proxy_author(view.schema, it)).await? {
        return Ok(Some(Origin::Published));
    }
    Ok(package.has_versions().await?.then_some(Origin::Fetched))
}

async fn has_versions(view: View<'_>, name: &str) -> Result<bool, Failure> {
    let Some(package) = Package::new(view, name) else { return Ok(false) };
    package.has_versions().await
}

async fn require_no_copies(view: View<'_>, package: &str) -> Result<(), Failure> {
    if !has_versions(view, package).await? {
        return Ok(());
    }
    let message = format!(
        "{} has versions from an upstream: choose another name, or delete them first with `coffer \
         registry unpublish`",
        quoted(package)
    );
    Err(Failure::new(Kind::Conflict, message).coded("FETCHED_FROM_UPSTREAM"))
}

#[cfg(test)]
mod tests {
    use coffer_repo_schema::builtin::DEFAULT_SCHEMA;

    use super::*;
    use crate::package::assert_golden;

    #[test]
    fn golden_bytes() {
        assert_golden::<Option<Origin>>(r#""published""#);
        assert_golden::<Option<Origin>>(r#""fetched""#);
    }

    #[test]
    fn copies_are_recognized_by_their_author_and_their_event() {
        let schema = Schema::compile(DEFAULT_SCHEMA.as_bytes()).expect("valid");
        let by =
            |name: &str| has_proxy_author(&schema, &Value::object([("created_by", name.into())]));
        assert_eq!(["proxy:origin", "anna", ""].map(by), [true, false, false]);
        let kinds = ["artifact.cached", "artifact.published", "artifact.deleted"];
        assert_eq!(kinds.map(|kind| is_proxy_event(&schema, kind)), [true, false, false]);
    }
}
