//! An authenticated call.

use std::sync::Arc;

use coffer_access::action::Action;
use coffer_access::{Account, ApiHeaders, Authorized, LabelChange, Principal, Sent, Subject};

use super::error::QueryError;
use super::params::Params;
use crate::asked::Api;

pub(super) struct Call<'a> {
    pub(super) api: &'a Api,
    pub(super) action: &'static str,
    /// Never anonymous.
    pub(super) principal: Principal,
    pub(super) account: Arc<Account>,
    pub(super) sent: Sent,
    pub(super) headers: ApiHeaders,
    pub(super) params: Params,
}

impl Call<'_> {
    pub(super) fn authorize<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, QueryError> {
        Ok(self.api.access.require(&self.principal, (&self.sent, &self.headers), action, input)?)
    }

    /// The same for a call that sets a path or changes tags.
    pub(super) fn authorize_labeled<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
        change: &LabelChange,
    ) -> Result<Authorized<A, T>, QueryError> {
        let Self { api, principal, sent, headers, .. } = self;
        Ok(api.access.require_labeled(principal, (sent, headers), action, input, change)?)
    }
}
