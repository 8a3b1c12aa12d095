//! Decisions about callers whom no administrator has chosen: anonymous publishers and
//! self-registered users.

use coffer_types::UserId;

use super::decision::Decision;
use super::facts::Facts;
use super::{Authorized, Denied, Headers, of_owner};
use crate::action::{self, Action, PublishPackage};
use crate::directory::{Access, Directory};
use crate::model::client::Sent;
use crate::model::identity::{Registration, User, UserOf};
use crate::model::principal::Principal;
use crate::model::repository::{PackageOf, Repository};
use crate::model::resource::{Details, Resource};
use crate::policy::{Extent, Verdict};

/// A bucket that trusts all users of an account, or all signed requests, does not mean strangers
/// who registered at a repository. They also need a policy of their own.
pub(super) fn confine(
    directory: &Directory,
    principal: &Principal,
    action: &str,
    resource: Resource<'_>,
    facts: &Facts<'_>,
) -> Result<(), Denied> {
    if directory.registration_of(principal).is_none() {
        return Ok(());
    }
    match Decision::new(directory, principal, resource, None).verdict(action, resource, facts) {
        None | Some(Verdict::Allowed(_)) => Ok(()),
        Some(Verdict::Denied(_)) => Err(Denied::ByPolicy),
        Some(Verdict::Missing { .. }) => Err(Denied::NotAllowed),
    }
}

impl<A, T> Authorized<A, T> {
    fn anonymous(action: A, sent: Sent, input: T) -> Self {
        Self { action, principal: Principal::Anonymous, sent, headers: None, basis: None, input }
    }
}

impl<A> Authorized<A, UserOf> {
    /// For a change that a repository's settings or a mailed code allow, instead of a policy.
    pub(crate) fn self_service(action: A, sent: Sent, user: &User) -> Self {
        Self::anonymous(action, sent, UserOf { account: user.account.id, name: user.name.clone() })
    }
}

impl Access {
    /// Authorizes an upload without credentials. [`Self::authorize`] never does, because the same
    /// action also covers yanking versions and changing owners.
    pub fn authorize_anonymous_upload(
        &self,
        sent: &Sent,
        package: PackageOf,
    ) -> Result<Authorized<PublishPackage, PackageOf>, Denied> {
        if !self.accepts_anonymous(PublishPackage.name(), &package) {
            return Err(Denied::Anonymous);
        }
        Ok(Authorized::anonymous(PublishPackage, sent.clone(), package))
    }

    /// Decided by the current settings, which may have changed since the request began.
    pub(super) fn accepts_anonymous(&self, action: &str, target: &PackageOf) -> bool {
        let Some(current) = self.repository(target.repository.name.as_str()) else { return false };
        action == PublishPackage.name()
            && target.package.is_some()
            && current.is(&target.repository)
            && current.terms.is_public
            && current.terms.settings.anonymous_publish
            && self.glance().is_open(current.owner)
    }

    /// Whether the caller's policies allow an action on every package of a repository, so that
    /// opening it to guests gives the caller nothing new.
    pub fn may_on_every_package(
        &self,
        principal: &Principal,
        from: (&Sent, &dyn Headers),
        action: impl Action<Of = action::Package>,
        repository: &Repository,
    ) -> bool {
        self.may_on_packages(principal, from, action, repository, Extent::Every)
    }

    /// Whether an action may be allowed on at least one package, so that it is worth offering.
    pub fn may_on_any_package(
        &self,
        principal: &Principal,
        from: (&Sent, &dyn Headers),
        action: impl Action<Of = action::Package>,
        repository: &Repository,
    ) -> bool {
        self.may_on_packages(principal, from, action, repository, Extent::Any)
    }

    fn may_on_packages(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        action: impl Action<Of = action::Package>,
        repository: &Repository,
        extent: Extent,
    ) -> bool {
        let directory = self.glance();
        let resource = Resource::Package(repository, None);
        let decision = Decision::new(&directory, principal, resource, None);
        let facts = Facts::new(sent, headers, Details::default());
        of_owner(principal, resource).is_ok()
            && decision.allows_packages(action.name(), repository, extent, &facts)
    }

    /// Whether a user, enabled or not, may have chosen their own name: by registering, or at an
    /// identity provider.
    pub fn chose_own_name(&self, user: &UserId) -> bool {
        self.glance()
            .users
            .get(user)
            .is_some_and(|user| user.registration.is_some() || user.external.is_some())
    }

    /// The registration of an enabled user; `None` if an administrator created the user.
    pub fn registration(&self, user: &UserId) -> Option<Registration> {
        self.glance().users.get(user).filter(|user| user.active)?.registration.clone()
    }
}
