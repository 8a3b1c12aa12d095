//! The share of its time that the rebalancer of a cluster works while clients are served.
//!
//! Any node may lead, so this is a document and not part of a roster: [`VERSION`], then the
//! percentage in one byte.

use std::time::Duration;

use crate::documents::{self, DocumentError, PutDocument};
use crate::model::kinds::REBALANCER;
use crate::store::Store;

const NAME: &str = "throttle";
const VERSION: u8 = 1;

/// In percent. Until one is set, that of this node's roster applies.
pub(crate) fn percent(store: &Store) -> u8 {
    let document = documents::access::get(store, REBALANCER, NAME).ok().flatten();
    document
        .and_then(|document| parse(&document.bytes))
        .unwrap_or_else(|| store.drives().members().pace())
}

/// How long a job pauses after it has worked for so long. `None` at a throttle of 0, which stops it.
pub(crate) fn pause_after(worked: Duration, percent: u8) -> Option<Duration> {
    (worked * u32::from(100_u8.saturating_sub(percent))).checked_div(percent.into())
}

/// Works on any node.
pub(crate) async fn set(store: &Store, percent: u8) -> Result<(), DocumentError> {
    store.barrier().await?;
    let current = documents::access::get(store, REBALANCER, NAME)?;
    let put = PutDocument {
        kind: REBALANCER,
        name: NAME.to_owned(),
        expected_revision: Some(current.map_or(0, |document| document.revision)),
        bytes: Some(vec![VERSION, percent].into()),
    };
    documents::access::put(store, &[put]).await.map(drop)
}

fn parse(bytes: &[u8]) -> Option<u8> {
    match *bytes {
        [VERSION, percent @ 0..=100] => Some(percent),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn golden_bytes() {
        assert_eq!(parse(&[1, 50]), Some(50));
        assert_eq!([&[][..], &[1], &[1, 101], &[2, 50]].map(parse), [None; 4]);
    }
}
