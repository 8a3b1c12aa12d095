//! What is left of a record, given the other site's state of it. No function here allows anything that
//! its first argument does not.

use std::sync::Arc;

use coffer_access::acl::{Acl, AclGrant, Grantee, Ownership, Permission};
use coffer_access::policy::{Kind, TrustPolicy, WrittenPolicy, intersect};
use coffer_access::{
    AccessKey, BucketPolicy, BucketRules, KeyTerms, PublicAccessBlock, Repository, Role, User,
};
use coffer_storage_engine::bucket::BucketRef;
use coffer_types::Timestamp;

use super::items::State;
use crate::sites::root_keys::fingerprint;

/// A policy needs a statement. This one applies to nothing, so that other policies keep their effect.
const NOTHING: &str =
    r#"{"Statement":{"Effect":"Allow","Action":"s3:GetObject","NotResource":"*"}}"#;
const NOBODY: &str = r#"{"Statement":{"Effect":"Deny","Action":"sts:*","Principal":"*"}}"#;
const VALID: &str = "an intersection is valid";

pub(super) fn earlier(own: Option<Timestamp>, theirs: Option<Timestamp>) -> Option<Timestamp> {
    own.into_iter().chain(theirs).min()
}

/// `None` stands for a policy without statements.
pub(super) fn inline(own: Option<&str>, theirs: Option<&str>) -> Option<Arc<WrittenPolicy>> {
    let text = intersect(own, theirs, Kind::Identity)?;
    Some(Arc::new(WrittenPolicy::parse(&text).expect(VALID)))
}

pub(super) fn policy(own: &str, theirs: Option<&str>) -> Arc<WrittenPolicy> {
    inline(Some(own), theirs)
        .unwrap_or_else(|| Arc::new(WrittenPolicy::parse(NOTHING).expect(VALID)))
}

/// `None` if it is deleted. A new secret is not adopted, because an intruder may have chosen it.
pub(super) fn key(own: &AccessKey, theirs: Option<&State>) -> Option<KeyTerms> {
    let State::Key { secret, user, is_active, ends, policy: limit } = theirs? else { return None };
    let terms = &own.terms;
    let narrowed = |limit: &String| {
        policy(terms.policy.as_ref().map_or(limit.as_str(), |it| it.text()), Some(limit))
    };
    (*secret == fingerprint(own).secret && *user == own.user).then(|| KeyTerms {
        active: terms.active && *is_active,
        about: terms.about.clone(),
        ends: earlier(terms.ends, *ends),
        policy: limit.as_ref().map(narrowed).or_else(|| terms.policy.clone()),
    })
}

/// A user whose second factor at the other site is `theirs`.
pub(super) fn second_factor(own: &User, theirs: &State) -> User {
    let mut user = own.clone();
    let State::SecondFactor(totp) = theirs else { return user };
    match own.totp.as_ref().filter(|it| it.is_confirmed) {
        None => user.totp = Some(totp.clone()),
        Some(it) if it.setup_key() == totp.setup_key() => {}
        // The old one has to stop working, and the new one may be in the hands of an intruder.
        Some(_) => (user.password, user.active) = (None, own.active && own.external.is_none()),
    }
    user
}

pub(super) fn role(own: &Role, theirs: &State) -> Role {
    let mut role = own.clone();
    let State::Role { trust, generation, max_session_seconds } = theirs else { return role };
    let text = intersect(Some(own.trust.text()), Some(trust), Kind::Trust);
    role.trust = Arc::new(TrustPolicy::parse(text.as_deref().unwrap_or(NOBODY)).expect(VALID));
    role.generation = (own.generation + u64::from(role.trust != own.trust)).max(*generation);
    role.max_session_seconds = own.max_session_seconds.min(*max_session_seconds);
    role
}

/// One that the other site has deleted is data that only this site has. It stays, and is private.
pub(super) fn repository(own: &Repository, theirs: Option<&State>) -> Repository {
    let (is_public, anonymous_publish, registration) = match theirs {
        Some(&State::Repository { is_public, anonymous_publish, registration }) => {
            (is_public, anonymous_publish, registration)
        }
        _ => (false, false, false),
    };
    let mut repository = own.clone();
    let terms = &mut repository.terms;
    terms.is_public &= is_public;
    terms.settings.anonymous_publish &= anonymous_publish && is_public;
    terms.settings.registration &= registration;
    repository
}

/// The rules of a bucket, of which `theirs` is one setting.
pub(super) fn rules(mut own: BucketRules, theirs: &State, bucket: &BucketRef) -> BucketRules {
    match theirs {
        State::Policy(text) => {
            let kind = Kind::Bucket(bucket.name().as_str());
            let text = intersect(own.policy.as_ref().map(|it| &*it.text), text.as_deref(), kind);
            own.policy = text.map(|it| Arc::new(BucketPolicy::parse(&it, bucket).expect(VALID)));
        }
        State::Acl(None) if own.has_acls() => {
            (own.ownership, own.acl) = (Some(Ownership::BucketOwnerEnforced), None);
        }
        State::Acl(Some(grants)) => {
            if let Some(list) = own.acl.take() {
                own.set_acl(acl(&list, grants));
            }
        }
        State::Block(theirs) => {
            let before = own.block.unwrap_or_default();
            let both = PublicAccessBlock {
                acls: before.acls || theirs.acls,
                ignore_acls: before.ignore_acls || theirs.ignore_acls,
                policy: before.policy || theirs.policy,
                restrict: before.restrict || theirs.restrict,
            };
            if both != before {
                own.block = Some(both);
            }
        }
        _ => {}
    }
    own
}

pub(super) fn acl(own: &Acl, theirs: &[AclGrant]) -> Acl {
    let is_within = |part: &AclGrant, list: &[AclGrant]| {
        list.iter().any(|whole| {
            [part.grantee, Grantee::AllUsers].contains(&whole.grantee)
                && [part.permission, Permission::FullControl].contains(&whole.permission)
        })
    };
    let stays = |it: &AclGrant| it.grantee == Grantee::Account(own.owner) || is_within(it, theirs);
    let mut grants: Vec<_> = own.grants.iter().copied().filter(stays).collect();
    for narrower in theirs {
        if is_within(narrower, &own.grants) && !is_within(narrower, &grants) {
            grants.push(*narrower);
        }
    }
    Acl { owner: own.owner, grants }
}
