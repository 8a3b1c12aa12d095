//! `backup`, version 1: made: milliseconds since 1970 · good: the same, optional · unfinished: bool,
//! which the first records lack.
//! `backup_remote`, version 1: url · region · access key · secret: text.

use zeroize::Zeroizing;

use super::RecordError;
use crate::backups::{LastBackup, Remote};
use crate::{Credentials, Secret};

pub(crate) fn encode_last(last: LastBackup) -> Zeroizing<Vec<u8>> {
    super::encode(1, &(last.made, last.good, last.unfinished))
}

pub(crate) fn decode_last(bytes: &[u8]) -> Result<LastBackup, RecordError> {
    let short = |_| super::decode(bytes).map(|(made, good)| (made, good, false));
    let (made, good, unfinished) = super::decode(bytes).or_else(short)?;
    Ok(LastBackup { made, good, unfinished })
}

pub(crate) fn encode_remote(Remote { url, region, key }: &Remote) -> Zeroizing<Vec<u8>> {
    super::encode(1, &(url, region, &key.access_key, key.secret.expose()))
}

pub(crate) fn decode_remote(bytes: &[u8]) -> Result<Remote, RecordError> {
    let (url, region, access_key, secret): (_, _, _, Box<str>) = super::decode(bytes)?;
    Ok(Remote { url, region, key: Credentials { access_key, secret: Secret::new(secret) } })
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert_eq!(*encode_remote(&remote), bytes);
    }
}
