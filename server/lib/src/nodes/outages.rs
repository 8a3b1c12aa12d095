//! Since when nodes have been offline. The cluster does not tell, so this node notes when it first
//! sees each outage.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use coffer_cluster::NodeState;
use coffer_runtime::SystemClock;
use coffer_types::{Clock, NodeId, Timestamp};
use tokio::sync::watch;

use super::reports::Reports;

const INTERVAL: Duration = Duration::from_secs(1);

/// The start of each current outage.
pub(super) type Outages = watch::Receiver<BTreeMap<NodeId, Timestamp>>;

/// Keeps the result current until the reports are dropped.
pub(super) fn observe(reports: Weak<Reports>) -> Outages {
    let (sender, outages) = watch::channel(BTreeMap::<NodeId, Timestamp>::new());
    tokio::spawn(async move {
        loop {
            let Some(status) = reports.upgrade().map(|it| it.node.status()) else { return };
            let now = SystemClock::new().wall();
            sender.send_modify(|known| {
                let away = status.nodes.iter().filter(|node| node.state == NodeState::Away);
                *known = away.map(|node| (node.id, *known.get(&node.id).unwrap_or(&now))).collect();
            });
            tokio::time::sleep(INTERVAL).await;
        }
    });
    outages
}
