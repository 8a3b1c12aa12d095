//! Keeps the configuration of a former standby from undoing what the primary did to its accounts.
//!
//! The primary may have replaced a configured secret, or closed the account, while the standby's
//! configuration stayed as it was. So a site notes the keys that it had configured as a standby, and
//! gives an existing account only a key that was configured later.
//!
//! The note has an account's id and a digest of its key for each. It is encrypted, and outlives the pair.

use coffer_access::record::site::SITE_PROGRESS;
use coffer_access::{AccessError, Credentials, DocumentStore, Properties, documents, record};
use futures::future::BoxFuture;
use sha2::{Digest, Sha256};

use super::{Bootstrap, BootstrapAccount};

pub(crate) const NOTE: &str = "configured-accounts";

fn declaration(account: &BootstrapAccount) -> (String, String) {
    let Credentials { access_key, secret } = &account.credentials;
    let both = Sha256::new().chain_update(access_key).chain_update([0]);
    let digest = both.chain_update(secret.expose()).finalize();
    (account.id.to_string(), base64_simd::STANDARD.encode_to_string(&digest[..]))
}

fn read_note(store: &dyn DocumentStore) -> Result<Properties, AccessError> {
    let Some(document) = store.document(SITE_PROGRESS, NOTE)? else { return Ok(Vec::new()) };
    record::decode_settings(&document.bytes).map_err(|source| AccessError::Record {
        kind: SITE_PROGRESS,
        name: NOTE.to_owned(),
        source,
    })
}

async fn write_note(store: &dyn DocumentStore, note: Properties) -> Result<(), AccessError> {
    if read_note(store)? != note {
        let put = documents::write(SITE_PROGRESS, NOTE, record::encode_settings(&note));
        store.put_document(put).await?;
    }
    Ok(())
}

impl<'a> Bootstrap<'a> {
    /// Notes that these accounts were configured while the site was a standby.
    pub fn note_as_standby(
        store: &'a dyn DocumentStore,
        configured: &[BootstrapAccount],
    ) -> BoxFuture<'a, Result<(), AccessError>> {
        Box::pin(write_note(store, configured.iter().map(declaration).collect()))
    }

    /// Ensures that these accounts exist with their keys, unless a key may have ended at the other site.
    pub fn open_accounts(
        self,
        store: &'a dyn DocumentStore,
        wanted: Vec<BootstrapAccount>,
    ) -> BoxFuture<'a, Result<(), AccessError>> {
        Box::pin(async move {
            let noted = read_note(store)?;
            let may_have_ended = |account: &BootstrapAccount| {
                let Credentials { access_key, secret } = &account.credentials;
                noted.contains(&declaration(account))
                    && self.access.account(account.id).is_some()
                    && self.access.key(access_key).is_none_or(|key| key.secret != *secret)
            };
            let (outdated, current): (Vec<_>, Vec<_>) =
                wanted.into_iter().partition(may_have_ended);
            // First, or an account that a crash has left without its key would never get it.
            write_note(store, outdated.iter().map(declaration).collect()).await?;
            for account in outdated {
                tracing::warn!(
                    account = %account.name,
                    "the configured key of an account is not applied, because the former primary may \
                     have revoked it: configure the key that the account had there, or a new secret"
                );
            }
            for account in current {
                self.ensure_account(store, account).await?;
            }
            Ok(())
        })
    }
}
