//! Runs a call on the version that its proof is bound to.
//!
//! A read names that version's position, and starts over if it finds another. A write gets a
//! condition for its commit instead, and fails with a conflict.

use std::convert::identity;

use coffer_storage_engine::attributes::ChangeAttributes;
use coffer_storage_engine::object::copy::CopySource;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ETag, ObjectError, TagCondition, WriteCondition};
use coffer_storage_engine::tier::RestoreObject;
use coffer_types::VersionSeq;

use super::Store;
use crate::action::Action;
use crate::authorize::Authorized;
use crate::directory::Access;
use crate::model::resource::{Resource, Subject};

/// How often a call starts over while its version keeps being replaced.
pub(super) const ATTEMPTS_MAX: usize = 32;

/// An input that can name the position of the version that the call must find.
pub(crate) trait Bindable: Subject + Clone {
    fn expected(&mut self) -> &mut Option<VersionSeq>;
}

impl Bindable for GetObject {
    fn expected(&mut self) -> &mut Option<VersionSeq> {
        &mut self.options.expected
    }
}

impl Bindable for CopySource {
    fn expected(&mut self) -> &mut Option<VersionSeq> {
        &mut self.options.expected
    }
}

impl Bindable for ChangeAttributes {
    fn expected(&mut self) -> &mut Option<VersionSeq> {
        &mut self.expected
    }
}

impl Bindable for RestoreObject {
    fn expected(&mut self) -> &mut Option<VersionSeq> {
        &mut self.expected
    }
}

/// What a write or a delete may replace. A `WRITE` grant covers only the grantee's own objects.
pub(super) enum Replaceable {
    Anything,
    Nothing,
    Only(ETag),
}

impl Replaceable {
    /// Adds it to the condition of a call. Returns what to apply to the call's error, so that a
    /// caller who has set no condition is not told that one failed.
    pub(super) fn require(self, condition: &mut WriteCondition) -> fn(ObjectError) -> ObjectError {
        let has_own = *condition != WriteCondition::default();
        match self {
            Self::Anything => return identity,
            Self::Nothing => condition.if_none_match = Some(TagCondition::Any),
            Self::Only(tag) => {
                let tags = match &condition.if_match {
                    Some(TagCondition::OneOf(own)) if !own.contains(&tag) => Vec::new(),
                    _ => vec![tag],
                };
                condition.if_match = Some(TagCondition::OneOf(tags));
            }
        }
        if has_own { identity } else { as_conflict }
    }
}

fn as_conflict(error: ObjectError) -> ObjectError {
    match error {
        ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch => ObjectError::Conflict,
        other => other,
    }
}

impl Store {
    /// What the proof of a write or a delete lets it replace.
    pub(super) fn replaceable<A: Action, T: Subject>(
        &self,
        proof: &Authorized<A, T>,
    ) -> Result<Replaceable, ObjectError> {
        let (Some(position), Resource::Object(bucket, key, None)) =
            (proof.position(), proof.input().resource())
        else {
            return Ok(Replaceable::Anything);
        };
        match self.engine.object_attributes(bucket, key, None) {
            Ok(found) if found.position == position => Ok(Replaceable::Only(found.etag)),
            Ok(_) => Err(ObjectError::Conflict),
            Err(ObjectError::NoSuchKey { .. }) => Ok(Replaceable::Nothing),
            Err(error) => Err(error),
        }
    }

    /// Runs `call` with the input of the proof.
    pub(super) async fn bound<A: Action, T: Bindable, R, F>(
        &self,
        proof: Authorized<A, T>,
        call: impl Fn(T) -> F,
    ) -> Result<R, ObjectError>
    where
        F: Future<Output = Result<R, ObjectError>>,
    {
        if proof.position().is_none() {
            return call(proof.into_input()).await;
        }
        // Boxed, so that the futures of all other requests stay small.
        Box::pin(until_stable(&self.access, proof, call)).await
    }
}

/// Runs `call` until it finds the version that the proof is bound to.
pub(crate) async fn until_stable<A: Action, T: Bindable, R, F>(
    access: &Access,
    mut proof: Authorized<A, T>,
    call: impl Fn(T) -> F,
) -> Result<R, ObjectError>
where
    F: Future<Output = Result<R, ObjectError>>,
{
    for _ in 0..ATTEMPTS_MAX {
        let position = proof.position();
        let conflict = match call(bound_input(&proof)?).await {
            Err(error) if is_conflict(&error) => error,
            done => return done,
        };
        access.renew(&mut proof)?;
        if proof.position() == position && !proof.expects_absence() {
            return Err(conflict);
        }
    }
    Err(ObjectError::Conflict)
}

/// The input of a proof, expecting the version that the proof is bound to.
fn bound_input<A: Action, T: Bindable>(proof: &Authorized<A, T>) -> Result<T, ObjectError> {
    let mut input = proof.input().clone();
    if let Some(position) = proof.position() {
        let own = input.expected().replace(position);
        // The caller has an expectation of its own, and it has already failed.
        if own.is_some_and(|own| own != position) && !proof.expects_absence() {
            return Err(ObjectError::Conflict);
        }
    }
    Ok(input)
}

pub(super) fn is_conflict(error: &ObjectError) -> bool {
    match error {
        ObjectError::Conflict => true,
        ObjectError::Source(error) => is_conflict(error),
        _ => false,
    }
}
