//! How the nodes of a cluster learn the state of each other's drives.

use coffer_types::NodeId;

use super::Engine;

impl Engine {
    /// The state of this node's drives, for [`Self::note_drive_report`] on the other nodes. Empty
    /// without peers.
    pub fn drive_report(&self) -> Vec<u8> {
        self.store.extents().cluster().map(|cluster| cluster.report().into()).unwrap_or_default()
    }

    /// Records another node's report. Its drives are not used before the first.
    pub fn note_drive_report(&self, node: NodeId, report: &[u8]) {
        if let Some(cluster) = self.store.extents().cluster() {
            cluster.note_report(node, report);
        }
    }

    /// Asks all nodes to place new shards elsewhere if they can, because this one is about to stop.
    pub fn stop_taking_shards(&self) {
        if let Some(cluster) = self.store.extents().cluster() {
            cluster.announce_stop();
        }
    }
}
