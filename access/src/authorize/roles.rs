//! Who may assume a role, and what no temporary credential may do.

use super::decision::Decision;
use super::facts::Facts;
use super::{Denied, Headers};
use crate::action::{self, Action};
use crate::directory::Directory;
use crate::model::client::Sent;
use crate::model::identity::{AssumeRole, Role};
use crate::model::principal::Principal;
use crate::model::resource::{Details, Identity, Resource};
use crate::model::web_identity::WebIdentity;
use crate::policy::{self, Verdict};

/// Denies temporary credentials the actions that yield other credentials, whatever policies say.
/// No policy gives the other site of a pair anything.
pub(super) fn confine(principal: &Principal, action: &str) -> Result<(), Denied> {
    if principal.is_site() {
        return Err(Denied::NotAllowed);
    }
    let Principal::Temporary(key) = principal else { return Ok(()) };
    let is_denied = match action.split_once(':') {
        Some(("iam" | "sts", _)) if key.federated_user.is_some() => true,
        Some(("iam", name)) => !["Get", "List", "Simulate"].iter().any(|it| name.starts_with(it)),
        // A session would survive the revocation of a bearer token.
        Some(("sts", _)) => key.session_token.is_none(),
        // A backup can include the store key, and with it every secret.
        Some(("coffer", name)) => matches!(
            name,
            "CreateShare"
                | "CreateSignInLink"
                | "CreateBackup"
                | "SetBackupRemote"
                | "RotateSigningKey"
                | "RotateStoreKey"
                | "RotateRootKey"
                | "ManageSite"
                | "ManageTiers"
        ),
        _ => false,
    };
    if is_denied { Err(Denied::Temporary) } else { Ok(()) }
}

impl Directory {
    /// Decides `sts:AssumeRole`.
    pub fn may_assume(
        &self,
        caller: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        role: &Role,
        request: &AssumeRole,
    ) -> Result<(), Denied> {
        let action = action::AssumeRole.name();
        caller.account().ok_or(Denied::Anonymous)?;
        confine(caller, action)?;
        if !self.is_open(role.account) || self.has_inherited_name(caller, role) {
            return Err(Denied::NotAllowed);
        }
        let resource = Resource::Identity(role.account, Identity::Role(&role.name));
        let facts = Facts::new(sent, headers, Details::default());
        let facts = Facts { assume_role: Some(request), ..facts };
        super::guests::confine(self, caller, action, resource, &facts)?;
        match Decision::new(self, caller, resource, None).trust_verdict(role, &facts) {
            Verdict::Allowed(_) => Ok(()),
            Verdict::Denied(_) => Err(Denied::ByPolicy),
            Verdict::Missing { .. } => Err(Denied::NotAllowed),
        }
    }

    /// Decides `sts:AssumeRoleWithWebIdentity`.
    pub fn trusts_web_identity(
        &self,
        role: &Role,
        identity: &WebIdentity,
        sent: &Sent,
        headers: &dyn Headers,
        request: &AssumeRole,
    ) -> bool {
        let resource = Resource::Identity(role.account, Identity::Role(&role.name));
        let facts = Facts::new(sent, headers, Details::default());
        let facts = Facts { assume_role: Some(request), web_identity: Some(identity), ..facts };
        let decision = Decision::new(self, &Principal::Anonymous, resource, None);
        self.is_open(role.account) && decision.trusts_web_identity(role, &identity.issuer, &facts)
    }

    /// Whether the trust policy has the caller's name, but meant a deleted user or role by it.
    fn has_inherited_name(&self, caller: &Principal, role: &Role) -> bool {
        let (Some(account), Some(id)) = (caller.account(), caller.identity_id()) else {
            return false;
        };
        let named = match (caller.role(), self.name_of(caller)) {
            (Some(own), _) => policy::Principal::Role(account.number(), own.name.as_str().into()),
            (None, Some(name)) => policy::Principal::User(account.number(), name.as_str().into()),
            (None, None) => return true,
        };
        role.trust.trusted().any(|it| it.refers_to(&named)) && !role.trusted_ids.contains(id)
    }
}
