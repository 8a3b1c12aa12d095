//! What the button of the first page does, step by step.

use coffer_mgmt_api::{
    ALREADY_YOURS, BucketGrant, CreateAccessKey, CreateBucket, CreateUser, Endpoint, Hidden,
    SetVersioning, SignIn,
};
use coffer_types::{BucketName, PolicyName, UserName};
use leptos::prelude::*;

use super::Form;
use crate::api::{self, Failed};
use crate::pages::keys::{Credentials, Usage};
use crate::parts::{self, Field};

/// The policy of whoever sets a store up.
const ADMINISTRATOR: &str = "administrator";

/// Something is wrong, and it stands on the page.
struct Shown;

impl Form {
    /// Creates what does not exist yet.
    pub(super) async fn create(self) {
        self.works.set(true);
        self.failed.set(None);
        for field in [self.name, self.password, self.bucket] {
            field.wrong.set(None);
        }
        // What went wrong is on the page already.
        let _: Result<(), Shown> = self.steps().await;
        self.works.set(false);
    }

    async fn steps(self) -> Result<(), Shown> {
        // Both names are looked at first, so that nobody is created beside a bucket that cannot be.
        let bucket = self.bucket.read(BucketName::parse).ok_or(Shown)?;
        if untrack(|| self.needs_user()) {
            self.user().await?;
        }
        if self.done.with_untracked(|done| done.bucket.as_ref() != Some(&bucket)) {
            self.make(&bucket).await?;
            self.done.update(|done| done.bucket = Some(bucket.clone()));
        }
        if self.versioning.get_untracked() {
            self.show(api::call(&bucket, &SetVersioning { enabled: true }).await, &[])?;
        }
        let grants = vec![BucketGrant::read_write(bucket, String::new())];
        let create = CreateAccessKey { grants, ..CreateAccessKey::default() };
        let key = self.call(&create, &[]).await?;
        let credentials =
            Credentials { key, expires_at: None, usage: Usage::Grants(create.grants) };
        self.done.update(|done| done.key = Some(credentials));
        Ok(())
    }

    /// Creates the bucket, unless the account has it already.
    async fn make(self, name: &BucketName) -> Result<(), Shown> {
        match api::call(&(), &CreateBucket::new(name.clone())).await {
            Err(Failed::Problem(problem)) if problem.is(ALREADY_YOURS) => Ok(()),
            answer => self.show(answer, &[("name", self.bucket)]).map(drop),
        }
    }

    /// Creates the user, and goes on as that user.
    async fn user(self) -> Result<(), Shown> {
        let name = self.name.read(UserName::parse).ok_or(Shown)?;
        let password = Hidden::new(self.password.value.get_untracked());
        let fields = [("name", self.name), ("password", self.password)];
        let create = CreateUser {
            password: Some(password.clone()),
            policies: vec![PolicyName::parse(ADMINISTRATOR).expect("a name")],
            ..CreateUser::named(name.clone())
        };
        let created = api::call(&(), &create).await.map(drop);
        if !created.as_ref().is_err_and(|failed| (400..500).contains(&failed.status())) {
            self.done.update(|done| done.user = Some(name.clone()));
        }
        // If an earlier attempt took the name, its password signs in.
        let may_be_ours = self.done.with_untracked(|done| done.user.as_ref() == Some(&name));
        if !(may_be_ours && created.as_ref().is_err_and(|failed| failed.is("name-taken"))) {
            self.show(created, &fields)?;
        }
        let sign_in = SignIn { name: name.to_string(), password, code: None, stay: false };
        self.session.turn();
        let signed_in = self.call(&sign_in, &fields).await;
        self.session.turn();
        self.session.enter(signed_in?);
        Ok(())
    }

    async fn call<E: Endpoint<At = ()>>(
        self,
        request: &E,
        fields: &[(&str, Field)],
    ) -> Result<E::Answer, Shown> {
        self.show(api::call(&(), request).await, fields)
    }

    /// Shows a problem with one of these fields there, and others above the form.
    fn show<T>(self, answer: Result<T, Failed>, fields: &[(&str, Field)]) -> Result<T, Shown> {
        answer.map_err(|failed| {
            parts::tell(failed, fields, self.failed);
            Shown
        })
    }
}
