//! After the store key was lost and replaced: removes what it had sealed, which nobody can read any
//! more. Accounts, groups and policies are not sealed, and stay.

use coffer_access::documents::remove;
use coffer_access::model::entry::properties;
use coffer_access::record::{self, ACCESS_KEY, ACCOUNT, LINK, SESSION, USER};
use coffer_access::{AccessError, DocumentStore, Entry};
use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::DocumentKind;
use coffer_storage_engine::engine::WriteFence;
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

/// Documents that one command removes.
const AT_ONCE: usize = 100;

/// What was sealed by a key that is lost.
#[derive(Debug)]
pub struct Forgotten {
    /// The ids of the access keys.
    pub access_keys: Vec<String>,
    /// How many users. Their names were sealed, too.
    pub users: usize,
    /// How many keys that encrypt objects. Those objects stay, and can only be deleted.
    pub encryption_keys: usize,
}

/// Removes everything that the store's key does not open, and signs everybody out. Returns `None`
/// and changes nothing if it opens everything. Calling it again finishes an interrupted call.
pub fn forget_secrets(engine: &Engine) -> BoxFuture<'_, Result<Option<Forgotten>, AccessError>> {
    Box::pin(async move {
        let (engine, mut sealed) = (&engine.unfenced(), Vec::new());
        for kind in DocumentKind::ALL.iter().copied().filter(|kind| kind.is_sealed()) {
            sealed.extend(engine.unreadable_documents(kind)?.iter().map(|name| remove(kind, name)));
        }
        if sealed.is_empty() {
            return Ok(None);
        }
        let of =
            |kind| sealed.iter().filter(move |put| put.kind == kind).map(|put| put.name.clone());
        let forgotten = Forgotten {
            access_keys: of(ACCESS_KEY).collect(),
            users: of(USER).count(),
            encryption_keys: of(KEY_DOCUMENTS).count(),
        };
        // Sessions go first: they would be valid for a later key with the same id.
        let mut puts = Vec::new();
        for kind in [SESSION, LINK] {
            puts.extend(
                engine.documents(kind)?.iter().map(|document| remove(kind, &document.name)),
            );
        }
        // Without the record of its pair, a standby could never be promoted.
        let was_paired = sealed.iter().any(|put| put.kind == record::site::SITE);
        puts.append(&mut sealed);
        puts.extend(was_paired.then(|| remove(WriteFence::KIND, WriteFence::NAME)));
        while puts.len() > AT_ONCE {
            engine.put_documents(&puts.drain(..AT_ONCE).collect::<Vec<_>>()).await?;
        }
        match entry(engine, &forgotten)? {
            Some(entry) => engine.commit(puts, &entry).await?,
            None => drop(engine.put_documents(&puts).await?),
        }
        Ok(Some(forgotten))
    })
}

/// The entry for the audit of the root account, if there is one.
fn entry(engine: &Engine, forgotten: &Forgotten) -> Result<Option<Entry>, AccessError> {
    let accounts = engine.documents(ACCOUNT)?;
    let mut accounts = accounts.iter().flat_map(|account| record::decode_account(&account.bytes));
    Ok(accounts.find(|account| account.root).map(|root| Entry {
        before: properties(
            [
                ("users", forgotten.users.to_string()),
                ("access keys", forgotten.access_keys.len().to_string()),
            ]
            .into_iter()
            .chain(
                (forgotten.encryption_keys > 0)
                    .then(|| ("encryption keys", forgotten.encryption_keys.to_string())),
            ),
        ),
        ..Entry::new(root.id, AuditTopic::Identity, "coffer:ResetStoreKey", "server".to_owned())
    }))
}
