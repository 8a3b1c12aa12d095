//! Validates, authorizes and stores the configuration of reports.

use coffer_access::action::{self, Action, BucketSetting};
use coffer_access::policy::AccountNumber;
use coffer_access::setting::reports::{Author, INVENTORIES_MAX};
use coffer_access::{
    ActionDenied, Authorized, Denied, Principal, RulesError, SettingField, SimpleSetting,
};
use coffer_storage_engine::bucket::BucketRef;
use futures::future::BoxFuture;

use super::writer::put_request;
use super::{
    Destination, Inventories, Inventory, InventoryField, InventoryOptions, KeyFormat, Logging,
    ReportError, Reports, Route,
};

type Proof = Authorized<BucketSetting, BucketRef>;
type Changed<'a> = BoxFuture<'a, Result<(), ReportError>>;

/// Leaves room in a key for the generated part.
const PREFIX_MAX: usize = 512;
const ID_MAX: usize = 64;

impl Reports {
    /// Enables or replaces the access log of a bucket.
    pub fn put_logging(&self, put: Proof, to: Destination, key_format: KeyFormat) -> Changed<'_> {
        Box::pin(async move {
            let logging = Logging { route: self.route(&put, to)?, key_format };
            let writer = self.log_writer(&logging)?;
            let sample = format!("{}1970-01-01-00-00-00-0", logging.route.destination.prefix);
            writer.author.authorize(action::PutObject, put_request(&writer.bucket, &sample)?)?;
            Ok(self.settings.put(put, logging).await?)
        })
    }

    /// Adds an inventory, or replaces the one with the same ID.
    pub fn put_inventory(
        &self,
        put: Proof,
        to: Destination,
        options: InventoryOptions,
    ) -> Changed<'_> {
        Box::pin(async move {
            put.expect_action(Inventories::PUT);
            check_id(&options.id)?;
            check_prefix(&options.prefix)?;
            let inventory = Inventory { route: self.route(&put, to)?, options };
            self.inventory_writer(&inventory)?;
            self.replace_inventory(put, inventory.options.id.clone(), Some(inventory)).await
        })
    }

    /// Deletes an inventory. The reports that it has written are kept.
    pub fn delete_inventory(&self, delete: Proof, id: String) -> Changed<'_> {
        Box::pin(async move {
            delete.expect_action(Inventories::DELETE);
            let rules = self.access().bucket_rules(&delete);
            let all = rules.setting::<Inventories>().ok_or(ReportError::NotFound)?;
            if all.0.iter().all(|it| it.options.id != id) {
                return Err(ReportError::NotFound);
            }
            self.replace_inventory(delete, id, None).await
        })
    }

    async fn replace_inventory(
        &self,
        proof: Proof,
        id: String,
        new: Option<Inventory>,
    ) -> Result<(), ReportError> {
        let changed = self.settings.change_rules(proof, move |mut rules| {
            let mut all = rules.setting::<Inventories>().map(|it| it.0.clone()).unwrap_or_default();
            all.retain(|it| it.options.id != id);
            all.extend(new);
            all.sort_by(|a, b| a.options.id.cmp(&b.options.id));
            if all.len() > INVENTORIES_MAX {
                return Err(RulesError::TooManyInventories);
            }
            Inventories::set(&mut rules.simple, Some(Inventories(all)));
            Ok(rules)
        });
        Ok(changed.await?)
    }

    fn route(&self, put: &Proof, destination: Destination) -> Result<Route, ReportError> {
        check_prefix(&destination.prefix)?;
        let bucket = self.destination(&destination)?;
        let owner = AccountNumber::of(bucket.owner.as_bytes()).to_string();
        if destination.account.as_ref().is_some_and(|expected| *expected != owner) {
            return Err(ReportError::Invalid(
                "the given account does not own the destination bucket",
            ));
        }
        let denied = |cause| ActionDenied { action: put.action().name(), cause };
        let (source, client) = (put.input(), put.sent().client);
        Ok(Route {
            serial: self.settings.changes.world.rand.next_u64(),
            source: source.name().clone(),
            source_id: source.id().expect("an authorized bucket was looked up"),
            source_owner: source.owner().expect("an authorized bucket was looked up"),
            destination,
            destination_id: bucket.id,
            account: put.principal().account().ok_or(Denied::Anonymous).map_err(denied)?.id,
            author: author_of(put.principal()).map_err(denied)?,
            address: client.address,
            tls: client.tls,
        })
    }
}

/// An unrestricted key stands for its user or account, so that rotating it stops no report.
fn author_of(principal: &Principal) -> Result<Author, Denied> {
    match principal {
        Principal::Anonymous => Err(Denied::Anonymous),
        Principal::Temporary(_) => Err(Denied::Temporary),
        Principal::User(user) => Ok(Author::User(user.id.clone())),
        Principal::Holder(key) if key.terms.policy.is_some() || key.terms.ends.is_some() => {
            Ok(Author::Key { id: key.id, user: key.user.clone() })
        }
        Principal::Holder(key) => Ok(key.user.clone().map_or(Author::Account, Author::User)),
    }
}

fn check_prefix(prefix: &str) -> Result<(), ReportError> {
    if prefix.len() > PREFIX_MAX || prefix.contains(char::is_control) {
        return Err(ReportError::Invalid(
            "a prefix has at most 512 bytes and no control characters",
        ));
    }
    Ok(())
}

/// The ID becomes a segment of keys.
fn check_id(id: &str) -> Result<(), ReportError> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    if id.len() > ID_MAX || matches!(id, "" | "." | "..") || !id.bytes().all(is_allowed) {
        return Err(ReportError::Invalid(
            "an inventory ID has 1 to 64 letters, digits, hyphens, underscores and periods",
        ));
    }
    Ok(())
}

/// The optional field of an inventory that has this name.
pub fn inventory_field(name: &str) -> Result<InventoryField, ReportError> {
    InventoryField::ALL
        .into_iter()
        .find(|it| it.name() == name)
        .ok_or(ReportError::UnsupportedField)
}
