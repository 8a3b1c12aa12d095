//! Decisions that depend on a stored version: its tags, its owner or its access control list.
//!
//! Such a proof holds only for that version. If the call finds another one, the request is decided
//! again, so that an overwrite neither reveals the new version nor fails a caller who may read it.

use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_types::VersionSeq;

use super::headers::{Headers, RetainedHeaders};
use super::stored::{NO_VERSION, Stored};
use super::{ActionDenied, Authorized, name_on};
use crate::action::{self, Action, ObjectSetting};
use crate::directory::Access;
use crate::model::resource::Subject;

/// What it takes to decide about a request again.
#[derive(Debug)]
pub(super) struct Basis {
    /// The position of the version that the decision depended on, if it depended on one.
    pub(super) position: Option<VersionSeq>,
    pub(super) headers: RetainedHeaders,
}

impl<A: Action, T> Authorized<A, T> {
    /// The position that the call must find; `None` if any version will do.
    pub(crate) fn position(&self) -> Option<VersionSeq> {
        self.basis.as_ref()?.position
    }

    /// Whether it holds only as long as there is no such version.
    pub(crate) fn expects_absence(&self) -> bool {
        self.position() == Some(NO_VERSION)
    }

    fn retained_headers(&self) -> &dyn Headers {
        self.basis.as_ref().map_or(self.headers(), |basis| &basis.headers)
    }
}

impl Access {
    /// Decides again with the version that is there now, and binds the proof to it. If there is
    /// none, the call itself reports that.
    pub(crate) fn renew<A: Action, T: Subject>(
        &self,
        proof: &mut Authorized<A, T>,
    ) -> Result<(), ActionDenied> {
        let stored = Stored::new(self.lookup(), proof.input.resource());
        let decided = self.decide_again(proof, &stored);
        if !stored.was_missing() {
            decided?;
        }
        let position = stored.consulted();
        if let Some(basis) = &mut proof.basis {
            basis.position = position;
        }
        Ok(())
    }

    /// Whether a write is still allowed, now that the key may have another version.
    pub(crate) fn confirm<A: Action, T: Subject>(
        &self,
        proof: &Authorized<A, T>,
    ) -> Result<(), ActionDenied> {
        self.decide_again(proof, &Stored::new(self.lookup(), proof.input.resource()))
    }

    fn decide_again<A: Action, T: Subject>(
        &self,
        proof: &Authorized<A, T>,
        stored: &Stored<'_>,
    ) -> Result<(), ActionDenied> {
        let from = (&proof.sent, proof.retained_headers());
        let action = name_on(proof.action, proof.input.resource());
        self.decide_on(&proof.principal, from, action, &proof.input, stored)
    }

    /// The target of a copy with the tags of its source spelled out. If there are any, that needs
    /// the permissions to read and to write them.
    pub(crate) fn with_copied_tags(
        &self,
        source: &CopySource,
        target: &Authorized<action::PutObject, CopyTarget>,
        tags: Tags,
    ) -> Result<CopyTarget, ActionDenied> {
        let mut tagged = CopyTarget { copies_tags: false, ..target.input.clone() };
        if tags.is_empty() {
            tagged.options.attributes.iter_mut().for_each(|it| it.tags = Tags::default());
            return Ok(tagged);
        }
        tagged.options.attributes.get_or_insert_default().tags = tags;
        let (principal, from) = (&target.principal, (&target.sent, target.retained_headers()));
        let read = name_on(ObjectSetting::GetObjectTagging, source.resource());
        let stored = Stored::new(self.lookup(), source.resource());
        self.decide_on(principal, from, read, source, &stored)?;
        let stored = Stored::new(self.lookup(), tagged.resource());
        self.decide_on(principal, from, action::PutObject.name(), &tagged, &stored)?;
        Ok(tagged)
    }
}

impl From<ActionDenied> for ObjectError {
    fn from(denied: ActionDenied) -> Self {
        Self::NotPermitted(denied.action)
    }
}
