//! Decisions that depend on a stored version: its tags, its owner or its access control list.
//!
//! Such a proof holds only for that version. If the call finds another one, the request is decided
//! again, so that an overwrite neither reveals the new version nor fails a caller who may read it.
//!
//! A write is also decided again at the end of its body, which its sender can hold back.

use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::body::BodyError;
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_storage_engine::object::put::PutObject;
use coffer_types::{Timestamp, VersionSeq};

use super::headers::{Headers, RetainedHeaders};
use super::stored::{NO_VERSION, Stored};
use super::{ActionDenied, Authorized, Denied, name_on};
use crate::action::{self, Action, ObjectSetting};
use crate::directory::Access;
use crate::model::client::Sent;
use crate::model::principal::Principal;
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

impl Authorized<action::PutObject, PutObject> {
    /// The input, to execute the call. The proof keeps only what deciding again needs, so that the
    /// headers and the metadata are not copied.
    pub(crate) fn take_input(&mut self) -> PutObject {
        let headers = std::mem::take(&mut self.input.headers);
        let user_metadata = std::mem::take(&mut self.input.user_metadata);
        PutObject { headers, user_metadata, ..self.input.clone() }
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
        let from = (&proof.sent, proof.retained_headers());
        let action = name_on(proof.action, proof.input.resource());
        let decided = self.decide_on(&proof.principal, from, action, &proof.input, &stored);
        if !stored.was_missing() {
            decided?;
        }
        let position = stored.consulted();
        if let Some(basis) = &mut proof.basis {
            basis.position = position;
        }
        Ok(())
    }

    /// The sender of a request that began earlier, unless its credentials were revoked since.
    /// Credentials that have only reached their expiry may finish the request, as on AWS.
    pub fn still_valid(
        &self,
        principal: &Principal,
        sent: &Sent,
        now: Timestamp,
    ) -> Result<Principal, Denied> {
        if matches!(principal, Principal::Anonymous) || principal.is_site() {
            return Ok(principal.clone());
        }
        let before = |end: Timestamp| Timestamp::from_millis(end.as_millis().saturating_sub(1));
        let now = principal.expires().map(before).map_or(now, |last| last.min(now));
        let directory = self.glance();
        let has_session = sent
            .session
            .as_ref()
            .is_none_or(|id| directory.sessions.get(id).is_some_and(|it| !it.is_over(now)));
        // The ID of an access key can get another secret, or another user.
        let is_same = |current: &Principal| {
            current.source_user() == principal.source_user()
                && current.signer().map(|it| it.secret) == principal.signer().map(|it| it.secret)
        };
        let current = self.current(principal, now);
        current.filter(|it| has_session && is_same(it)).ok_or(Denied::NotAllowed)
    }

    /// Authenticates the sender of a body again; `None` if no user, key or policy has changed since
    /// `revision`, which takes only a few atomic loads to find out. It fails with [`Denied`], or
    /// with [`crate::AccessError`] if the changes cannot be read.
    pub fn sender_after_changes(
        &self,
        revision: u64,
        (principal, sent): (&Principal, &Sent),
        now: &dyn Fn() -> Timestamp,
    ) -> Result<Option<Principal>, BodyError> {
        self.refresh()?;
        if self.revision() == revision {
            return Ok(None);
        }
        Ok(Some(self.still_valid(principal, sent, now())?))
    }

    /// Whether `sender` may still make a write, with the policies and the version that are there
    /// now. `headers` are those of its request.
    pub(crate) fn confirm<A: Action, T: Subject>(
        &self,
        proof: &Authorized<A, T>,
        sender: &Principal,
        headers: &dyn Headers,
    ) -> Result<(), ActionDenied> {
        let has_own = proof.basis.is_some() || proof.headers.is_some();
        let headers = if has_own { proof.retained_headers() } else { headers };
        let resource = proof.input.resource();
        let (action, stored) =
            (name_on(proof.action, resource), Stored::new(self.lookup(), resource));
        self.decide_on(sender, (&proof.sent, headers), action, &proof.input, &stored)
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
