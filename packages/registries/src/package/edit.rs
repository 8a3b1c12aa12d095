//! One change of a package: wait for its turn, read its record, change it, and commit it with all that
//! follows from it.

use coffer_package_types::PackageRole;
use coffer_storage_engine::object::{ETag, VersionInfo};
use tokio::sync::{OwnedMutexGuard, OwnedSemaphorePermit};

use super::document::{COMMENTS, STARS};
use super::roles::{MEMBERS_MAX, not_an_owner, role_of};
use super::texts::Texts;
use crate::conventions::{Conventions, Rendering};
use crate::failure::{Failure, Kind, quoted};
use crate::json::{self, MARK};
use crate::record::{
    LAYOUT, Owner, PAGED_LAYOUT, RECORDS, Record, Summary, Version, no_package, no_version,
};
use crate::record_pages::{NewPage, PAGE_MIN, Pages, SIZE_NOTE};
use crate::store::{Commit, Expect, RepositoryCaller, Stored, WHOLE_MAX, Writer, noted};
use crate::text::cut;

/// The most bytes of a reason to yank.
const REASON_MAX: usize = 1_024;
/// The user metadata by which a reader knows, without the record, that a rendering is up to date.
const REVISION: &str = "revision";

/// Whether a stored rendering has all that this revision of its format gives.
pub(crate) fn is_current(rendering: &VersionInfo, format: &dyn Conventions) -> bool {
    noted(rendering, REVISION).and_then(|it| it.parse().ok()).unwrap_or(0) >= format.revision()
}

pub(crate) struct Edit<'w> {
    pub(crate) package: String,
    pub(crate) record: Record,
    pub(crate) commit: Commit<'w>,
    /// The version that this change releases. The owners get mail about it.
    pub(crate) released: Option<String>,
    /// The caller's role before the change.
    pub(super) role: Option<PackageRole>,
    pub(super) had_versions: bool,
    pub(super) texts: Texts,
    /// The entity tag and the size of the record as it was read.
    seen: Option<(ETag, u64)>,
    scope: Scope,
    _turn: (OwnedMutexGuard<()>, OwnedSemaphorePermit),
}

/// Whether a change sees the builds in the record's [pages](crate::record_pages).
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Whole,
    /// Like `Whole`, but pages that are lost are left out.
    Surviving,
    WithoutPages,
}

impl Writer {
    /// Begins to change a package, which need not exist.
    pub(crate) async fn edit(&self, package: &str) -> Result<Edit<'_>, Failure> {
        self.open(package, Scope::Whole).await?.require_role()
    }

    /// Like [`Self::edit`], for a repair: it drops the builds whose pages are lost.
    pub(crate) async fn edit_surviving(&self, package: &str) -> Result<Edit<'_>, Failure> {
        self.open(package, Scope::Surviving).await?.require_role()
    }

    /// Like [`Self::edit`], without the superseded builds, unless `version` may be one of them.
    pub(crate) async fn edit_recent(
        &self,
        package: &str,
        version: Option<&str>,
    ) -> Result<Edit<'_>, Failure> {
        let edit = self.open(package, Scope::WithoutPages).await?.require_role()?;
        let pages = edit.record.pages.as_ref().zip(version);
        if !pages.is_some_and(|(pages, version)| pages.may_have(self.format(), version)) {
            return Ok(edit);
        }
        drop(edit);
        self.edit(package).await
    }

    /// Like [`Self::edit`], for changes that need no role in the package, such as a star.
    pub(crate) async fn edit_without_role(&self, package: &str) -> Result<Edit<'_>, Failure> {
        self.open(package, Scope::Whole).await
    }

    async fn open(&self, package: &str, scope: Scope) -> Result<Edit<'_>, Failure> {
        let turn = self.shared.turn(self.repository(), package).await;
        let size = self.head(&[RECORDS, package].concat()).await?.map_or(0, |info| {
            let pages = noted(&info, SIZE_NOTE).filter(|_| scope != Scope::WithoutPages);
            info.size + pages.and_then(|it| it.parse().ok()).unwrap_or(0)
        });
        let room = self.shared.room_for_record(size).await;
        let read = match scope {
            Scope::Whole => self.record(package),
            Scope::Surviving => Box::pin(self.record_with_surviving_pages(package)),
            Scope::WithoutPages => self.record_without_pages(package),
        };
        let (record, tag) = read.await?.unzip();
        let record = record.unwrap_or_default();
        let role = self.asker.as_ref().map_or(Some(PackageRole::Owner), |it| role_of(it, &record));
        let had_versions = !record.versions.is_empty();
        let (package, seen) = (package.to_owned(), tag.map(|tag| (tag, size)));
        Ok(Edit {
            texts: Texts::of(&record, self.format()),
            package,
            record,
            commit: self.begin(),
            released: None,
            role,
            had_versions,
            seen,
            scope,
            _turn: (turn, room),
        })
    }

    /// Begins to change a package that has versions.
    pub(crate) async fn edit_existing(&self, package: &str) -> Result<Edit<'_>, Failure> {
        let edit = self.edit(package).await?;
        if edit.record.versions.is_empty() { Err(no_package(package)) } else { Ok(edit) }
    }

    /// Yanks a version for a reason, or undoes that.
    pub(crate) async fn yank(
        &self,
        (package, version): (&str, &str),
        reason: Option<&str>,
    ) -> Result<(), Failure> {
        let mut edit = self.edit_existing(package).await?;
        edit.version(version)?.yank(reason);
        edit.finish(&[(if reason.is_some() { "yanked" } else { "unyanked" }, version)]).await
    }
}

impl Version {
    pub(crate) fn yank(&mut self, reason: Option<&str>) {
        self.yanked = reason.map(|reason| cut(reason, REASON_MAX).to_owned());
    }
}

impl<'w> Edit<'w> {
    pub(crate) fn writer(&self) -> &'w Writer {
        self.commit.writer
    }

    pub(crate) fn format(&self) -> &'static dyn Conventions {
        self.writer().format()
    }

    fn require_role(self) -> Result<Self, Failure> {
        match self.role {
            Some(_) => Ok(self),
            None => Err(not_an_owner("change", &self.package, &self.record)),
        }
    }

    /// Whether the package had no record.
    pub(super) fn is_new(&self) -> bool {
        self.seen.is_none()
    }

    pub(crate) fn version(&mut self, version: &str) -> Result<&mut Version, Failure> {
        let found = self.record.versions.iter_mut().find(|it| it.version == version);
        found.ok_or_else(|| no_version(&self.package, version))
    }

    /// Replaces the owners. Whoever names the first ones is among them, so as not to lock themselves
    /// out.
    pub(crate) fn set_owners(&mut self, mut names: Vec<String>) -> Result<(), Failure> {
        self.require_owner("assign roles in")?;
        let (writer, old) = (self.writer(), &self.record.owners);
        let (own, account) = (writer.author(), writer.repository().owner);
        if old.is_empty() && !names.is_empty() {
            names.push(own.clone());
        }
        names.sort_unstable();
        names.dedup();
        if names.len() > MEMBERS_MAX {
            return Err(Failure::invalid(format!("a package has at most {MEMBERS_MAX} owners")));
        }
        let owner = |name: String| {
            let user = match old.iter().find(|owner| owner.name == name) {
                Some(owner) => owner.user.clone(),
                None if name == own => {
                    writer.asker.as_ref().and_then(RepositoryCaller::user_id).cloned()
                }
                None => Some(writer.shared.iam.user_id(account, &name).ok_or_else(|| {
                    Failure::not_found(format!("this account has no user {}", quoted(&name)))
                })?),
            };
            Ok(Owner { name, user })
        };
        self.record.owners = names.into_iter().map(owner).collect::<Result<_, Failure>>()?;
        let Record { owners, collaborators, .. } = &mut self.record;
        collaborators.retain(|user| !owners.is_empty() && !owners.contains(user));
        Ok(())
    }

    /// Deletes the pages if the record now has their builds. Otherwise, if it may get another page,
    /// returns an id for a first one.
    fn prepare_pages(&mut self) -> Result<Option<String>, Failure> {
        if self.scope != Scope::WithoutPages {
            for path in self.record.pages.take().iter().flat_map(Pages::paths) {
                self.commit.delete(&path)?;
            }
            return Ok(None);
        }
        let shared = &self.writer().shared;
        let is_large = self.seen.as_ref().is_some_and(|(_, size)| *size > PAGE_MIN as u64);
        let has_builds = || {
            self.record
                .versions
                .iter()
                .any(|it| self.format().build_timestamp(&it.version).is_some())
        };
        Ok((is_large && has_builds()).then(|| shared.new_id()))
    }

    /// Commits the record and its renderings. `told` goes into the audit, unless it is empty.
    pub(crate) async fn finish(mut self, told: &[(&str, &str)]) -> Result<(), Failure> {
        let (format, now) = (self.format(), self.writer().shared.now());
        let writer = self.writer();
        Box::pin(self.finish_texts()).await?;
        let _creation_turn = self.track_creation().await?;
        let paged_before = self.record.pages.as_ref().map_or(0, |it| it.size);
        let pages_id = self.prepare_pages()?;
        let Self { package, mut record, mut commit, released, seen, scope, _turn: turn, .. } = self;
        record.rendered_by = format.revision();
        // Without an entry of the audit, nothing has changed that a client would notice.
        if !told.is_empty() {
            (record.revision, record.changed) = (record.revision.wrapping_add(1), now);
        }
        let (tag, size) = seen.unzip();
        let size = size.unwrap_or(0);
        let Derived { record, bytes, page, renderings, summary } = writer
            .shared
            .process(size, move || Derived::of(record, format, pages_id.as_deref()))
            .await?;
        let (path, expect) = ([RECORDS, &package].concat(), Expect::seen(tag));
        if record.versions.is_empty() && record.deleted.is_empty() {
            commit.delete_if(&path, expect)?;
            // A later package of the same name must not inherit these.
            for path in [COMMENTS, STARS].map(|prefix| [prefix, &package].concat()) {
                if writer.has(&path).await? {
                    commit.delete(&path)?;
                }
            }
        } else {
            let paged = record.pages.as_ref().map(|it| it.size);
            let before = size + if scope == Scope::WithoutPages { paged_before } else { 0 };
            check_size(bytes.len() as u64 + paged.unwrap_or(0), before, told)?;
            check_renderings(writer, &renderings, told).await?;
            let mut stored = Stored::json(&path).expecting(expect);
            stored.notes.extend(paged.map(|it| (SIZE_NOTE, it.to_string())));
            commit.put_bytes(stored, bytes).await?;
            if let Some(NewPage { path, bytes }) = page {
                commit.put_bytes(Stored::json(&path), bytes).await?;
            }
        }
        put_renderings(&mut commit, &record, renderings).await?;
        let finished = commit.finish_with((&package, summary), told).await;
        drop(turn);
        if finished.is_ok()
            && let Some(version) = released.and_then(|version| record.version(&version))
            && !format.version_facts(version).is_hidden
        {
            let owners: Vec<_> = record.owners.iter().filter_map(|it| it.user.clone()).collect();
            crate::mail::published(writer, &package, &version.version, &owners);
        }
        finished
    }
}

async fn put_renderings(
    commit: &mut Commit<'_>,
    record: &Record,
    renderings: Vec<Rendering>,
) -> Result<(), Failure> {
    let format = commit.writer.format();
    let is_marked_current = format.revision() > 0 && format.is_complete(record);
    for Rendering { path, content_type, bytes, is_marked } in renderings {
        let mut stored = Stored::at(&path, content_type);
        if is_marked {
            stored = stored.noting("marks", memchr::memchr_iter(MARK, &bytes).count().to_string());
        }
        if is_marked_current {
            stored = stored.noting(REVISION, format.revision().to_string());
        }
        if record.versions.is_empty() {
            commit.delete(&path)?;
        } else {
            commit.put_bytes(stored, bytes).await?;
        }
    }
    Ok(())
}

/// A record, and what is stored for it.
struct Derived {
    record: Record,
    bytes: Vec<u8>,
    page: Option<NewPage>,
    renderings: Vec<Rendering>,
    summary: Option<Summary>,
}

impl Derived {
    fn of(mut record: Record, format: &dyn Conventions, pages_id: Option<&str>) -> Self {
        let page = pages_id.and_then(|id| record.split_off_page(format, id));
        record.layout = if record.pages.is_some() { PAGED_LAYOUT } else { LAYOUT };
        let (renderings, summary) = (format.render(&record), format.summary(&record));
        Self { bytes: json::bytes(&record), record, page, renderings, summary }
    }
}

fn deletes(told: &[(&str, &str)]) -> bool {
    told.iter().any(|(what, _)| *what == "deleted")
}

/// Escaping and repetition can make a rendering many times as large as its record. One that is
/// already too large must not grow, but can still be rebuilt, and lose versions.
async fn check_renderings(
    writer: &Writer,
    renderings: &[Rendering],
    told: &[(&str, &str)],
) -> Result<(), Failure> {
    if told.is_empty() || deletes(told) {
        return Ok(());
    }
    for Rendering { path, bytes, .. } in renderings {
        let size = bytes.len() as u64;
        if size > WHOLE_MAX && writer.head(path).await?.is_none_or(|old| size > old.size) {
            let message = format!(
                "the index of this package has reached its limit of {} MiB: delete old versions",
                WHOLE_MAX >> 20
            );
            return Err(Failure::new(Kind::TooLarge, message));
        }
    }
    Ok(())
}

/// A record grows up to half of what can be read, so that there is always room to delete versions.
fn check_size(size: u64, before: u64, told: &[(&str, &str)]) -> Result<(), Failure> {
    let most = if deletes(told) { WHOLE_MAX } else { WHOLE_MAX / 2 };
    if size > most.max(before) {
        let message = "the description of this package's versions has reached 16 MiB: delete old \
                       ones, then run `coffer registry purge`";
        return Err(Failure::new(Kind::TooLarge, message));
    }
    Ok(())
}
