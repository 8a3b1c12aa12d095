//! What a passphrase file may have meant when a backup was made.
//!
//! Earlier versions took the bytes as they were, so a byte order mark (BOM) or CRLF became part of the
//! passphrase. Later ones also read UTF-16 without a BOM. These readings are still tried on a backup.

use std::path::Path;

use coffer_cli_common::passphrase::{Passphrase, bytes_of, decode, trimmed};
use coffer_environment::failure::Failure;
use coffer_storage_engine::backup::SealedKey;
use coffer_storage_engine::format::store_key::StoreKey;
use zeroize::Zeroizing;

/// All that a passphrase file may have meant when a backup was made.
pub(crate) struct Readings(Vec<Passphrase>);

impl Readings {
    pub(crate) fn of(file: &Path) -> Result<Self, Failure> {
        let bytes = bytes_of(file)?;
        let decoded = decode(file, &bytes);
        let mut all = decoded.as_deref().map(|text| spellings(text)).unwrap_or_default();
        if bytes.contains(&0) && decoded.is_err() {
            for mark in [b"\xff\xfe", b"\xfe\xff"] {
                all.extend(decode(file, &Zeroizing::new([&mark[..], &bytes].concat())).ok());
            }
        }
        let as_it_is = str::from_utf8(&bytes).ok().map(trimmed);
        all.extend(as_it_is.filter(|text| !all.contains(text)));
        match decoded {
            Err(error) if all.is_empty() => Err(error),
            _ => Ok(Self(all)),
        }
    }

    /// The store key, if one of the readings is its passphrase.
    pub(crate) fn open(&self, key: &SealedKey) -> Option<StoreKey> {
        self.0.iter().find_map(|passphrase| key.open(passphrase))
    }
}

/// A passphrase, and what earlier versions made of it if an editor on Windows had saved the file.
fn spellings(text: &str) -> Vec<Passphrase> {
    let mut all = vec![Zeroizing::new(text.to_owned())];
    all.extend(text.contains('\n').then(|| Zeroizing::new(text.replace('\n', "\r\n"))));
    let marked: Vec<_> = all.iter().map(|text| ["\u{feff}", text].concat().into()).collect();
    all.extend(marked);
    all
}
