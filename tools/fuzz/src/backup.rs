//! Manifests and places of backups: whatever parses is written back to the same value.

use coffer_storage_engine::format::backup::{Manifest, Places};

/// The input follows the magic number of each kind of file.
pub fn files(data: &[u8]) {
    if let Ok(manifest) = Manifest::parse(&[b"CBAK", data].concat()) {
        assert_eq!(Manifest::parse(&manifest.encode()), Ok(manifest));
    }
    if let Ok(places) = Places::parse(&[b"CPLC", data].concat()) {
        assert!(places.iter().all(|(extent, pack, at)| at + extent.len <= pack.len));
        assert_eq!(Places::parse(&places.encode()), Ok(places));
    }
}
