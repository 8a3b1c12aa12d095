//! A list of changes that take effect together, and what has to be done at a later time.

use bytes::Bytes;
use coffer_access::{Headers, WriteError};
use coffer_storage_engine::changes::{Change, CommitError, Staged};
use coffer_storage_engine::object::copy::NewMetadata;
use coffer_storage_engine::object::{
    ETag, ObjectError, StoredHeader, TagCondition, WriteCondition,
};
use coffer_types::{ObjectKey, Timestamp};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::{MARKER, Twin, Wanted, Writer};
use crate::failure::{Failure, quoted};
use crate::json;

/// What has to be at a path for a change to take effect.
#[derive(Clone, Debug, Default)]
pub(crate) enum Expect {
    #[default]
    Anything,
    Nothing,
    Something,
    Tag(ETag),
}

impl Expect {
    /// What was read there.
    pub(crate) fn seen(tag: Option<ETag>) -> Self {
        tag.map_or(Self::Nothing, Self::Tag)
    }

    /// Whether it is met by an object with this entity tag, or by none.
    pub(crate) fn holds_for(&self, stored: Option<&ETag>) -> bool {
        match self {
            Self::Anything => true,
            Self::Nothing => stored.is_none(),
            Self::Something => stored.is_some(),
            Self::Tag(tag) => stored == Some(tag),
        }
    }

    fn condition(self) -> WriteCondition {
        let (if_match, if_none_match) = match self {
            Self::Anything => (None, None),
            Self::Nothing => (None, Some(TagCondition::Any)),
            Self::Something => (Some(TagCondition::Any), None),
            Self::Tag(tag) => (Some(TagCondition::OneOf(vec![tag])), None),
        };
        WriteCondition { if_match, if_none_match, ..WriteCondition::default() }
    }
}

/// Where and how something is stored.
pub(crate) struct Stored<'a> {
    pub(crate) path: &'a str,
    pub(crate) content_type: &'a str,
    /// Its user metadata.
    pub(crate) notes: Vec<(&'static str, String)>,
    pub(crate) expect: Expect,
}

impl<'a> Stored<'a> {
    pub(crate) fn at(path: &'a str, content_type: &'a str) -> Self {
        Self { path, content_type, notes: Vec::new(), expect: Expect::Anything }
    }

    pub(crate) fn json(path: &'a str) -> Self {
        Self::at(path, "application/json")
    }

    pub(crate) fn expecting(self, expect: Expect) -> Self {
        Self { expect, ..self }
    }

    pub(crate) fn noting(mut self, name: &'static str, value: String) -> Self {
        self.notes.push((name, value));
        self
    }

    fn metadata(&self) -> NewMetadata {
        let header =
            |name: &str, value: &str| StoredHeader { name: name.into(), value: value.into() };
        let user_metadata = self.notes.iter().map(|(name, value)| header(name, value)).collect();
        NewMetadata { headers: vec![header("content-type", self.content_type)], user_metadata }
    }
}

/// Something to look at when its time has come. It lies below [`Due::PREFIX`], under that time, so
/// nothing has to be searched for.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Due {
    /// A deleted version cannot be brought back any more.
    Version { package: String, id: String },
    /// The same for the manifest of an image.
    Manifest { image: String, digest: String },
    /// The same for a tag.
    Tag { image: String, tag: String },
    /// A layer that nothing may hold. Without a digest, any shared file of that package.
    Blob { image: String, digest: String },
    /// An upload that may have been given up.
    Upload { image: String, id: String },
}

impl Due {
    pub(crate) const PREFIX: &str = ".coffer/due/";

    /// What the names of all that are due at this time begin with.
    pub(crate) fn name(time: Timestamp) -> String {
        format!("{:015}", time.as_millis())
    }

    /// The time in the name or path of a note.
    pub(crate) fn time_of(note: &str) -> Option<Timestamp> {
        let name = note.strip_prefix(Self::PREFIX).unwrap_or(note);
        name.split_once('-')?.0.parse().ok().map(Timestamp::from_millis)
    }
}

/// Changes that are not committed yet.
pub(crate) struct Commit<'w> {
    pub(crate) writer: &'w Writer,
    changes: Vec<Change>,
}

impl Writer {
    pub(crate) fn begin(&self) -> Commit<'_> {
        let mut commit = self.begin_anew();
        commit.require(MARKER, Expect::Something).expect("a prefix leaves room for it");
        commit
    }

    /// The commit that makes the repository.
    pub(crate) fn begin_anew(&self) -> Commit<'_> {
        Commit { writer: self, changes: Vec::new() }
    }

    fn commit<'a>(
        &'a self,
        changes: Vec<Change>,
        told: &'a [(&str, &str)],
    ) -> BoxFuture<'a, Result<(), WriteError>> {
        Box::pin(async move {
            let headers = self.asker.as_ref().map_or(&() as &dyn Headers, |asker| &asker.headers);
            self.objects.commit(changes, (self.shared.now(), headers), told).await
        })
    }

    /// See [`Commit::try_finish`]. The first change must be the one that [`Self::begin`] adds.
    pub(crate) async fn try_commit(
        &self,
        changes: Vec<Change>,
        told: &[(&str, &str)],
    ) -> Result<bool, Failure> {
        self.shared.stop_dry_run()?;
        match self.commit(changes, told).await {
            Ok(()) => Ok(true),
            Err(WriteError::Commit(CommitError::Refused {
                change: 1..,
                why:
                    ObjectError::PreconditionFailed(_)
                    | ObjectError::NothingToMatch
                    | ObjectError::NoSuchKey { .. },
            })) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Deletes all objects with a prefix, in several commits. Returns whether there were any.
    pub(crate) async fn delete_below(
        &self,
        prefix: &str,
        audit: &[(&str, &str)],
    ) -> Result<bool, Failure> {
        const BATCH: usize = 250;
        let mut found = false;
        loop {
            let names = self.first(prefix, BATCH).await?;
            if names.is_empty() {
                return Ok(found);
            }
            let mut commit = self.begin();
            for name in names {
                commit.delete(&[prefix, &name].concat())?;
            }
            commit.finish(audit).await?;
            found = true;
        }
    }

    pub(crate) fn key(&self, path: &str) -> Result<ObjectKey, Failure> {
        let too_long = || Failure::invalid(format!("the path {} is too long", quoted(path)));
        self.objects.key(path).ok_or_else(too_long)
    }
}

impl Commit<'_> {
    pub(crate) fn push(&mut self, change: Change) {
        self.changes.push(change);
    }

    pub(crate) fn put(&mut self, to: Stored<'_>, body: Staged) -> Result<(), Failure> {
        let (key, metadata) = (self.writer.key(to.path)?, to.metadata());
        self.push(Change::Put { key, body, metadata, condition: to.expect.condition() });
        Ok(())
    }

    pub(crate) async fn put_bytes(
        &mut self,
        to: Stored<'_>,
        bytes: impl Into<Bytes>,
    ) -> Result<(), Failure> {
        let body = self.writer.stage_bytes(bytes.into(), Wanted::default()).await?;
        self.put(to, body)
    }

    /// Puts an object whose path says all.
    pub(crate) async fn put_empty(&mut self, path: &str) -> Result<(), Failure> {
        self.put_bytes(Stored::at(path, "application/octet-stream"), Bytes::new()).await
    }

    /// Shares the bytes of an object that is equal.
    pub(crate) fn share(&mut self, to: Stored<'_>, twin: Twin) -> Result<(), Failure> {
        let (key, metadata) = (self.writer.key(to.path)?, Some(to.metadata()));
        let (from, etag) = (twin.key, Some(twin.etag));
        self.push(Change::Copy { key, from, etag, metadata, condition: to.expect.condition() });
        Ok(())
    }

    /// Moves an object by reference.
    pub(crate) fn rename(&mut self, from: &str, to: &str) -> Result<(), Failure> {
        let (key, source) = (self.writer.key(to)?, self.writer.key(from)?);
        self.push(Change::Move { key, from: source });
        self.delete(from)
    }

    pub(crate) fn delete(&mut self, path: &str) -> Result<(), Failure> {
        self.delete_if(path, Expect::Anything)
    }

    pub(crate) fn delete_if(&mut self, path: &str, expect: Expect) -> Result<(), Failure> {
        self.push(Change::Delete { key: self.writer.key(path)?, condition: expect.condition() });
        Ok(())
    }

    pub(crate) fn require(&mut self, path: &str, expect: Expect) -> Result<(), Failure> {
        self.push(Change::Require { key: self.writer.key(path)?, condition: expect.condition() });
        Ok(())
    }

    pub(crate) fn require_empty(&mut self, prefix: &str) {
        self.push(Change::RequireEmpty {
            prefix: [&self.writer.repository().prefix, prefix].concat(),
        });
    }

    /// Notes something for a later time.
    pub(crate) async fn put_due(&mut self, time: Timestamp, due: &Due) -> Result<(), Failure> {
        let path = format!("{}{}-{}", Due::PREFIX, Due::name(time), self.writer.shared.new_id());
        self.put_bytes(Stored::json(&path), json::bytes(due)).await
    }

    /// Commits. `told` goes into the audit, unless it is empty.
    pub(crate) async fn finish(self, told: &[(&str, &str)]) -> Result<(), Failure> {
        self.writer.shared.stop_dry_run()?;
        Ok(self.writer.commit(self.changes, told).await?)
    }

    /// Commits, and returns false if one of the conditions did not hold. Nothing has changed then,
    /// so the caller may read again and retry.
    pub(crate) async fn try_finish(self, told: &[(&str, &str)]) -> Result<bool, Failure> {
        self.writer.try_commit(self.changes, told).await
    }

    /// For [`Writer::try_commit`], in a task that cannot borrow the writer.
    pub(crate) fn into_changes(self) -> Vec<Change> {
        self.changes
    }
}
