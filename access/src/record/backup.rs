//! `backup`, version 1: made: milliseconds since 1970 · good: the same, optional · unfinished: bool,
//! which the first records lack.
//! Its details are in a `settings` document, with the properties `made`, `key` and `included`, and if
//! they are true, `own disk` and `needs tiers`.
//! `backup_remote`, version 1: url · region · access key · secret: text. Version 2 appends
//! session token: text, optional · virtual host: bool.

use coffer_storage_engine::format::store_key::StoreKeyId;
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::backup_state::{BackupKey, LastBackup, Remote};
use crate::model::entry::properties;
use crate::{Credentials, Secret};

pub fn encode_last(last: LastBackup) -> Zeroizing<Vec<u8>> {
    super::encode(1, &(last.made, last.good, last.unfinished))
}

pub fn decode_last(bytes: &[u8]) -> Result<LastBackup, RecordError> {
    let short = |_| super::decode(bytes).map(|(made, good)| (made, good, false));
    let (made, good, unfinished) = super::decode(bytes).or_else(short)?;
    Ok(LastBackup { made, good, unfinished, is_on_own_disk: false, needs_tiers: false, key: None })
}

impl LastBackup {
    pub fn encode_details(self) -> Zeroizing<Vec<u8>> {
        let flag = |is_set: bool| if is_set { "true".to_owned() } else { String::new() };
        super::encode_settings(&properties([
            ("made", self.made.as_millis().to_string()),
            ("key", self.key.map(|key| key.id.to_string()).unwrap_or_default()),
            ("included", self.key.map(|key| key.is_included.to_string()).unwrap_or_default()),
            ("own disk", flag(self.is_on_own_disk)),
            ("needs tiers", flag(self.needs_tiers)),
        ]))
    }

    /// Adds the details, unless they are about another backup: earlier releases do not update them.
    #[must_use]
    pub fn with_details(self, bytes: &[u8]) -> Self {
        let stored = super::decode_settings(bytes).unwrap_or_default();
        let value = |name: &str| stored.iter().find(|it| it.0 == name).map(|it| it.1.as_str());
        if value("made").and_then(|made| made.parse().ok()) != Some(self.made.as_millis()) {
            return self;
        }
        let key = || {
            let id = StoreKeyId(u64::from_str_radix(value("key")?, 16).ok()?.to_be_bytes());
            Some(BackupKey { id, is_included: value("included")?.parse().ok()? })
        };
        let (is_on_own_disk, needs_tiers) =
            (value("own disk").is_some(), value("needs tiers").is_some());
        Self { is_on_own_disk, needs_tiers, key: key(), ..self }
    }
}

pub fn encode_remote(remote: &Remote) -> Zeroizing<Vec<u8>> {
    let Remote { url, region, key, session_token, virtual_host } = remote;
    let first = (url, region, &key.access_key, key.secret.expose());
    super::encode(2, &(first, session_token.as_ref().map(Secret::expose), virtual_host))
}

pub fn decode_remote(bytes: &[u8]) -> Result<Remote, RecordError> {
    type First = (String, String, String, Box<str>);
    let (first, (token, virtual_host)): (First, (Option<Box<str>>, bool)) =
        match super::versioned(bytes, 2)? {
            (1, record) => (super::parse(record)?, (None, false)),
            (_, record) => super::parse(record)?,
        };
    let (url, region, access_key, secret) = first;
    let key = Credentials { access_key, secret: Secret::new(secret) };
    Ok(Remote { url, region, key, session_token: token.map(Secret::new), virtual_host })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_key_belongs_to_one_backup() {
        let golden = b"\x01\x03\x04made\x017\x03key\x100000000000000102\x08included\x04true";
        let key = Some(BackupKey { id: StoreKeyId([0, 0, 0, 0, 0, 0, 1, 2]), is_included: true });
        let last = decode_last(&[1, 7, 1, 5, 1]).expect("version 1");
        assert_eq!(*LastBackup { key, ..last }.encode_details(), golden);
        assert_eq!(last.with_details(golden).key, key);
        let flags = LastBackup { is_on_own_disk: true, needs_tiers: true, ..last }.encode_details();
        let read = last.with_details(&flags);
        assert!(read.is_on_own_disk && read.needs_tiers && read.key.is_none());
        let later = decode_last(&[1, 8, 1, 5, 1]).expect("version 1");
        assert_eq!(later.with_details(golden).key, None);
    }

    #[test]
    fn golden_bytes() {
        let last = decode_last(&[1, 7, 1, 5, 1]).expect("version 1");
        assert_eq!((last.made.as_millis(), last.good.unwrap_or_default().as_millis()), (7, 5));
        assert_eq!(*encode_last(last), [1, 7, 1, 5, 1]);
        assert!(last.unfinished);
        assert!(!decode_last(&[1, 7, 1, 5]).expect("one of the first").unfinished);
        let bytes = b"\x01\x01u\x01r\x01a\x01s";
        let remote = decode_remote(bytes).expect("version 1");
        assert_eq!((&*remote.url, &*remote.region, remote.key.secret.expose()), ("u", "r", "s"));
        let bytes = b"\x02\x01u\x01r\x01a\x01s\x01\x01t\x01";
        let remote = decode_remote(bytes).expect("version 2");
        assert_eq!(remote.session_token.as_ref().map(Secret::expose), Some("t"));
        assert!(remote.virtual_host);
        assert_eq!(*encode_remote(&remote), bytes);
    }
}
