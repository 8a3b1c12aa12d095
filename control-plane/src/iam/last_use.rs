//! Stores when keys, users and sessions were last used, from any node of a cluster.
//!
//! Each write changes only that time in the stored document, on the condition of its revision. So it
//! needs no lock, and cannot undo a change or a deletion by the leader. If the leader overwrites a
//! day, it counts as unsaved again on the node that saw the use.

use coffer_access::model::identity::Session;
use coffer_access::record::{self, ACCESS_KEY, SESSION, USER};
use coffer_access::{AccessError, AccessKey, RecordError, User, documents};
use coffer_storage_engine::documents::{Document, DocumentError, DocumentKind, PutDocument};
use zeroize::Zeroizing;

use super::Inner;

/// Every node replaces its directory after each command, so one command covers many.
const BATCH_LEN: usize = 100;

/// The new bytes of a document; `None` if it is up to date.
type Merged = Result<Option<Zeroizing<Vec<u8>>>, RecordError>;

impl Inner {
    /// Stores the days of last use that are later than those in the documents.
    pub(super) async fn merge_days(&self) -> Result<(), AccessError> {
        self.access.refresh()?;
        let directory = self.access.snapshot();
        let mut puts = Vec::new();
        for key in directory.keys.values().filter(|key| key.used.is_unsaved()) {
            puts.extend(self.merge(ACCESS_KEY, key.id.as_str(), |stored| merge_key(key, stored))?);
        }
        for user in directory.users.values().filter(|user| user.used.is_unsaved()) {
            puts.extend(self.merge(USER, user.id.as_str(), |stored| merge_user(user, stored))?);
        }
        while !puts.is_empty() {
            let batch = puts.split_off(puts.len().saturating_sub(BATCH_LEN));
            match self.store.put_documents(batch).await {
                // After a conflict, the next round tries again.
                Ok(()) | Err(DocumentError::Conflict { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Stores the last use of a session, unless another node has stored a later one.
    pub(super) async fn merge_session_use(&self, session: &Session) -> Result<(), AccessError> {
        let put = self.merge(SESSION, session.id.as_str(), |document| {
            let stored = record::decode_session(&document.name, &document.bytes)?;
            Ok((stored.used() < session.used()).then(|| record::encode_session(session)))
        })?;
        if let Some(put) = put {
            self.store.put_document(put).await?;
        }
        Ok(())
    }

    fn merge(
        &self,
        kind: DocumentKind,
        name: &str,
        merge: impl FnOnce(&Document) -> Merged,
    ) -> Result<Option<PutDocument>, AccessError> {
        let Some(stored) = self.store.document(kind, name)? else { return Ok(None) };
        let merged = merge(&stored).map_err(|source| AccessError::Record {
            kind,
            name: name.to_owned(),
            source,
        })?;
        Ok(merged.map(|bytes| PutDocument {
            expected_revision: Some(stored.revision),
            ..documents::write(kind, name, bytes)
        }))
    }
}

fn merge_key(known: &AccessKey, document: &Document) -> Merged {
    let stored = record::decode_access_key(&document.bytes)?;
    // The configuration can give the id of a removed key to another account.
    if stored.account() != known.account.id {
        return Ok(None);
    }
    let mut key = stored.of(known.account.clone())?;
    key.used.note(known.used.day());
    if key.created.as_millis() == 0 {
        (key.created, key.changed) = (known.created, known.changed);
        key.used.mark_unsaved();
    }
    Ok(key.used.is_unsaved().then(|| record::encode_access_key(&key)))
}

fn merge_user(known: &User, document: &Document) -> Merged {
    let user = record::decode_user(&document.bytes)?.of(known.id.clone(), known.account.clone());
    user.used.note(known.used.day());
    Ok(user.used.is_unsaved().then(|| record::encode_user(&user)))
}
