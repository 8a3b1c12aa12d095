//! The owners that listings show.

use std::borrow::Cow;

use coffer_access::action::Action;
use coffer_access::{Authorized, Owners, Subject};
use coffer_storage_engine::object::VersionInfo;
use coffer_types::{AccountId, ObjectKey, UploadId};

use crate::asked::Api;
use crate::xml::Document;

/// An account, as a document names it.
#[derive(Clone, Debug)]
pub(crate) struct Owner {
    id: String,
    name: String,
}

impl Owner {
    pub(crate) fn new(id: AccountId, name: String) -> Self {
        Self { id: id.to_string(), name }
    }

    pub(crate) fn of(api: &Api, id: AccountId) -> Self {
        Self::new(id, api.display_name(id))
    }

    pub(crate) fn write(&self, document: &mut Document) {
        self.write_as(document, "Owner");
    }

    fn write_as(&self, document: &mut Document, element: &str) {
        document.open(element);
        document.fixed("ID", &self.id);
        document.text("DisplayName", &self.name);
        document.close(element);
    }
}

/// The owners of the entries of one listing.
pub(crate) struct ListedOwners<'a> {
    of_bucket: Owner,
    /// Present only if entries can belong to other accounts.
    individual: Option<Individual<'a>>,
}

struct Individual<'a> {
    api: &'a Api,
    owners: Owners,
}

impl From<Owner> for ListedOwners<'_> {
    fn from(of_bucket: Owner) -> Self {
        Self { of_bucket, individual: None }
    }
}

impl<'a> ListedOwners<'a> {
    pub(crate) fn new<A: Action, T: Subject>(
        api: &'a Api,
        bucket_owner: AccountId,
        list: &Authorized<A, T>,
    ) -> Self {
        let individual = api.store.owners(list).map(|owners| Individual { api, owners });
        Self { of_bucket: Owner::of(api, bucket_owner), individual }
    }

    /// Writes the owner of the current version of a key.
    pub(crate) fn write_of_key(&self, document: &mut Document, key: &ObjectKey) {
        self.find(|owners| owners.of_key(key)).write(document);
    }

    pub(crate) fn write_of_version(&self, document: &mut Document, version: &VersionInfo) {
        self.find(|owners| owners.of_version(version)).write(document);
    }

    /// Writes the initiator and the owner of an upload.
    pub(crate) fn write_of_upload(&self, document: &mut Document, key: &ObjectKey, id: UploadId) {
        let Some(Individual { api, owners }) = &self.individual else {
            self.of_bucket.write_as(document, "Initiator");
            return self.of_bucket.write(document);
        };
        let accounts = owners.of_upload(key, id);
        Owner::of(api, accounts.initiator).write_as(document, "Initiator");
        Owner::of(api, accounts.owner).write(document);
    }

    fn find(&self, account: impl FnOnce(&Owners) -> AccountId) -> Cow<'_, Owner> {
        match &self.individual {
            Some(Individual { api, owners }) => Cow::Owned(Owner::of(api, account(owners))),
            None => Cow::Borrowed(&self.of_bucket),
        }
    }
}
