//! The second factor for local passwords: enrolment, verification and removal.
//!
//! Used codes and failures are stored in the user's record before the caller gets a result, so
//! neither a restart nor another node allows a replay or more guesses.

use std::sync::Arc;

use coffer_access::action::{Action, ChangePassword, DeactivateMfaDevice};
use coffer_access::model::identity::{Totp, Who};
use coffer_access::{Authorized, Secret, User, UserOf};
use futures::future::BoxFuture;

use super::draft::next;
use super::{Factors, Iam, IamError, Inner, SignInError, user};

impl Iam {
    /// Generates a secret, and returns it in base 32. It has no effect until it is confirmed.
    pub fn enroll_totp(
        &self,
        own: Authorized<ChangePassword, UserOf>,
        password: Secret,
    ) -> BoxFuture<'_, Result<Secret, IamError>> {
        Box::pin(async move {
            check_not_enabled(user::find(&self.0.access.snapshot(), own.input())?)?;
            self.0.reauthenticate(&own, password.into()).await?;
            let enroll = move |people: Arc<Inner>| async move {
                let user = User::clone(user::find(&people.access.snapshot(), own.input())?);
                check_not_enabled(&user)?;
                let totp = Totp::generate(&*people.world.rand);
                let key = totp.setup_key();
                people.save_user(User { totp: Some(totp), ..user }).await?;
                Ok(key)
            };
            self.0.in_order(enroll).await
        })
    }

    /// Turns the second factor on, and ends the user's other sessions, which began without it.
    pub fn confirm_totp(
        &self,
        own: Authorized<ChangePassword, UserOf>,
        code: Secret,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        let confirm = move |people: Arc<Inner>| async move {
            let user = User::clone(user::find(&people.access.snapshot(), own.input())?);
            check_not_enabled(&user)?;
            let mut totp = people.redeem_code(&user, &code).await.map_err(IamError::OldPassword)?;
            totp.is_confirmed = true;
            people.store_totp(&own, user, Some(totp)).await
        };
        self.0.in_order(confirm)
    }

    /// Turns the caller's second factor off. A session alone is not enough for that.
    pub fn disable_totp(
        &self,
        own: Authorized<ChangePassword, UserOf>,
        factors: Factors,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        Box::pin(async move {
            self.0.reauthenticate(&own, factors).await?;
            self.0.in_order(move |people| people.remove_totp(own)).await
        })
    }

    /// Removes the second factor of a user who has lost it. The lost device may be signed in, so
    /// the user's sessions end.
    pub fn reset_totp(
        &self,
        reset: Authorized<DeactivateMfaDevice, UserOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.remove_totp(reset))
    }
}

impl Inner {
    /// Requires a code from a user whose password was right, if the user has a second factor.
    pub(super) async fn require_code(
        self: &Arc<Self>,
        user: &User,
        code: Option<Secret>,
    ) -> Result<(), SignInError> {
        if !user.has_totp() {
            return Ok(());
        }
        let code = code.filter(|code| !code.expose().trim().is_empty());
        let code = code.ok_or(SignInError::CodeRequired)?;
        let id = user.id.clone();
        let verify = move |people: Arc<Self>| async move {
            let user =
                people.access.snapshot().users.get(&id).cloned().ok_or(SignInError::Wrong)?;
            let totp = people.redeem_code(&user, &code).await?;
            people.save_user(User { totp: Some(totp), ..User::clone(&user) }).await?;
            Ok(())
        };
        self.in_order(verify).await
    }

    /// Stores a failure. After a success, the caller has to store the returned state.
    async fn redeem_code(&self, user: &User, code: &Secret) -> Result<Totp, SignInError> {
        let mut totp = user.totp.clone().ok_or(SignInError::WrongCode)?;
        if let Some(retry_after) = totp.delay(self.now()) {
            return Err(SignInError::TooManyCodes { retry_after });
        }
        if totp.redeem(code, self.now()) {
            return Ok(totp);
        }
        tracing::debug!(user = %user.name, failures = totp.failures, "rejected a one-time code");
        self.save_user(User { totp: Some(totp), ..user.clone() }).await?;
        Err(SignInError::WrongCode)
    }

    async fn remove_totp<A: Action>(
        self: Arc<Self>,
        change: Authorized<A, UserOf>,
    ) -> Result<(), IamError> {
        let user = User::clone(user::find(&self.access.snapshot(), change.input())?);
        if user.totp.is_none() {
            return Ok(());
        }
        self.store_totp(&change, user, None).await
    }

    async fn store_totp<A: Action>(
        &self,
        change: &Authorized<A, UserOf>,
        user: User,
        totp: Option<Totp>,
    ) -> Result<(), IamError> {
        let mut entry = self.access.entry(self.topic_of(change), change);
        let action =
            if totp.is_some() { "iam:EnableMFADevice" } else { DeactivateMfaDevice.name() };
        action.clone_into(&mut entry.action);
        let mut draft = self.draft();
        draft.use_reserve();
        draft.end_sessions(&Who::User(user.id.clone()), change.sent().session.as_ref());
        let user = draft.put_user(User { totp, changed: next(user.changed, self.now()), ..user });
        Ok(self.commit_user(draft, &user, entry).await?)
    }
}

fn check_not_enabled(user: &User) -> Result<(), IamError> {
    if user.has_totp() {
        return Err(IamError::Fixed("two-factor authentication is already on: turn it off first"));
    }
    Ok(())
}
