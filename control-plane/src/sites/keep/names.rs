//! What the names in permissions stood for at a site before it followed the other.
//!
//! Policies and memberships refer to things by name, and the primary may have something else under the
//! same name. The names are stored like saved settings, in pieces of JSON, so they last as long as those.

use std::collections::BTreeMap;

use coffer_access::directory::Directory;
use coffer_access::record::site::SITE_KEPT;
use coffer_access::{Entity, documents, record};
use coffer_storage_engine::bucket::BucketInfo;
use coffer_types::{AccountId, BucketName};
use serde::Serialize;

use super::settings::PREFIX;
use crate::sites::protocol::{self, Sections};
use crate::sites::{Result, Sites};

/// The section of the saved pieces.
pub(crate) const NAMES: &str = "names";
/// All saved names have this entry.
pub(crate) const SAVED: &str = "saved";
/// The entries of one piece.
const PIECE: usize = 100;

/// By `KIND/NAME/ACCOUNT`, where buckets and repositories have no account. Two values stand for the
/// same thing if they share a word.
pub(crate) type Names = BTreeMap<String, String>;

pub(crate) fn of_entity(account: AccountId, entity: &Entity) -> String {
    format!("{entity}/{account}")
}

/// For its inline policies and its tags.
pub(crate) fn of_details(account: AccountId, entity: &Entity) -> String {
    format!("details/{entity}/{account}")
}

pub(crate) fn of_bucket(name: &str) -> String {
    format!("bucket/{name}/")
}

pub(crate) fn of_repository(name: &str) -> String {
    format!("repository/{name}/")
}

/// It exists, without a value, if the other site has had this setting too.
pub(crate) fn of_shared(section: &str, name: &str) -> String {
    format!("shared/{section}/{name}")
}

fn digest(value: &impl Serialize) -> String {
    format!("{:.32}", protocol::digest_of(&protocol::encode(value)))
}

/// The document with the token that a bucket had before it was put back.
fn former_token(bucket: &BucketInfo) -> String {
    format!("returned/{}", record::name_of(bucket.id))
}

impl Sites {
    /// Those of a directory, and of this site's buckets.
    pub(in crate::sites) fn names(&self, directory: &Directory) -> Result<Names> {
        let mut all = Names::new();
        for (id, user) in &*directory.users {
            all.insert(
                of_entity(user.account.id, &Entity::User(user.name.clone())),
                id.to_string(),
            );
        }
        for ((account, name), role) in &*directory.roles {
            all.insert(of_entity(*account, &Entity::Role(name.clone())), role.id.to_string());
        }
        for ((account, name), group) in &*directory.groups {
            all.insert(of_entity(*account, &Entity::Group(name.clone())), digest(&group.policies));
        }
        for ((account, name), policy) in &*directory.policies {
            let text = policy.written.text();
            all.insert(of_entity(*account, &Entity::Policy(name.clone())), digest(&text));
        }
        for (of, details) in &*directory.details {
            let texts: Vec<_> = details.inline.values().map(|it| it.text()).collect();
            let tags = &details.labels.tags;
            if !texts.is_empty() || !tags.is_empty() {
                all.insert(of_details(of.account, &of.entity), digest(&(texts, tags)));
            }
        }
        for (name, repository) in &directory.repositories.by_name {
            all.insert(of_repository(name), repository.created.as_millis().to_string());
        }
        for bucket in self.buckets()? {
            let mut tokens = self.note(&bucket)?.token.to_string();
            if let Some(former) = self.engine.document(SITE_KEPT, &former_token(&bucket))? {
                tokens = format!("{tokens} {}", String::from_utf8_lossy(&former.bytes));
            }
            all.insert(of_bucket(bucket.name.as_str()), tokens);
        }
        Ok(all)
    }

    /// Records that a new bucket stands for the one that had this token.
    pub(in crate::sites) async fn note_return(
        &self,
        bucket: &BucketInfo,
        token: u64,
    ) -> Result<()> {
        let put =
            documents::write(SITE_KEPT, former_token(bucket), protocol::encode(&token).into());
        self.put_in_batches(vec![put]).await
    }

    /// Saves this site's names, unless the primary's sections may have replaced some already.
    pub(super) async fn save_names(&self, kept: &BucketName, theirs: &Sections) -> Result<()> {
        let id = |number: usize| format!("{PREFIX}{kept}/{NAMES}/{number}");
        if self.engine.document(SITE_KEPT, &id(0))?.is_some() {
            return Ok(());
        }
        // An earlier epoch may have left its names without keeping anything.
        self.forget_settings(&[]).await?;
        let mut names = self.names(&self.store.access.snapshot())?;
        names.insert(SAVED.to_owned(), String::new());
        for bucket in self.buckets()? {
            // That becomes its token if the pair ends.
            if let Some(tokens) = names.get_mut(&of_bucket(bucket.name.as_str())) {
                *tokens = format!("{tokens} {}", bucket.created.as_millis());
            }
        }
        let primary = self.observed().peer.as_ref().map(|it| it.standing.history.clone());
        let own = self.history()?;
        for (section, name) in self.settings_at(primary.map_or(u64::MAX, |it| own.fork(&it)))? {
            if theirs.get(&section).is_none_or(|it| !it.contains_key(&name)) {
                names.insert(of_shared(&section, &name), String::new());
            }
        }
        let (entries, mut puts) = (Vec::from_iter(names), Vec::new());
        // The first piece is written last, and so shows that all are there.
        for (number, piece) in entries.chunks(PIECE).enumerate().rev() {
            puts.push(documents::write(SITE_KEPT, id(number), protocol::encode(&piece).into()));
        }
        self.put_in_batches(puts).await
    }
}
