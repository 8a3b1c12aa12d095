//! Texts about the nodes of a cluster.

texts! {
    nodes = "Nodes";
    cluster = "Cluster";
    cluster_degraded = "Degraded: the cluster is not healthy";
    no_peers = "Not part of a cluster";
    no_leader = "No leader.";
    no_leader_why = "This node rejects requests until it reaches a majority of the voters.";
    zone_tolerated = "Any one zone can fail.";
    zone_not_tolerated = "The failure of a zone is not tolerated.";
    cluster_advice = "This cluster could be safer.";
    node_zone = "Zone";
    node_can_stop = "Can be stopped";
    can_stop_yes = "Yes";
    can_stop_no(reason) = "No: {reason}";
    change_parity = "Change parity";
    parity_shards = "Parity shards";
    parity_preview = "Preview";
    parity_now = "Now";
    parity_afterwards = "Afterwards";
    parity_to_write = "To write";
    parity_effect(data, parity, capacity, tolerates) = "{data}+{parity}, holds {capacity}, nodes \
        that can fail: {tolerates}";
    add_nodes = "How to add nodes";
    add_node = "Add node";
    add_node_prepare = "1. Give the new server empty drives, and the settings, root key and key \
        files of the other nodes. Open the UDP port between them.";
    add_node_start = "2. Start it with its own drives and address";
    add_node_effect = "3. Once it is up on this page, add it to the load balancer. Data moves in \
        the background and keeps its redundancy. To undo this, drain the node.";
    node_joining_why = "It is receiving the metadata. If it stays in this state, check its log.";
    node_named(name) = "Node {name}";
    this_node = "This node";
    node_id = "ID";
    node_role = "Role";
    node_leader = "Leader";
    node_voter = "Voter";
    node_learner = "Learner";
    node_joining = "Joining";
    node_up = "Up";
    node_applied = "Log position";
    node_clock = "Clock offset";
    node_unavailable = "Unavailable: this node is not ready";
    drain_node_why(size, duration) = "Up to {size} is written to the other nodes. Estimated \
        duration: {duration}. The node then leaves the cluster and stops. You can cancel until then.";
    drain_duration_unknown = "shown once data is moving";
    remove_node = "Remove";
    remove_node_named(name) = "Remove {name}";
    remove_node_why = "Remove only a node that is lost: its shards are given up, and the \
        other nodes rebuild them. Rotate the cluster key afterwards.";
    remove_node_with_loss = "Give up the objects that cannot be read without it";
    readmit_node = "Readmit a former node";
    readmit_node_why = "A node that was removed, or left out of a recovery, can return with its \
        shards. Its metadata is replaced. It prints its ID when it fails to start. Start it again \
        after this step.";
    node_cluster_address = "Cluster address";
    node = "Node";
    nodes_and_drives = "Nodes and drives";
    nodes_missing = "These nodes do not report, and are left out:";
    cluster_unavailable = "Unavailable";
    parity_is(parity) = "Parity {parity}";
    usable_space = "Usable free space";
    drives_online = "Drives online";
    drives_online_count(count) = "Drives online: {count}";
    nodes_online = "Nodes online";
    some_of(some, all) = "{some} of {all}";
    nodes_can_fail = "Nodes that can fail";
    without_outage = "Without an outage";
    drives_can_fail = "Drives that can fail";
    without_loss(writes) = "Without data loss. {writes}";
    store_verifying = "Verifying";
    redundancy_unknown = "Unknown while the cluster has no leader.";
    at_least_one = "At least 1";
    add_second_drive = "A second drive mirrors the first.";
    storage_alert = "Storage";
    node_is_offline(name) = "Node {name} is offline.";
    drive_failed(slot, path, state) = "Drive {slot} ({path}): {state}.";
    drive_of_node_failed(slot, node, state) = "Drive {slot} of node {node}: {state}.";
    more_failures(count) = "And {count} more.";
    reconnect_or_replace = "Reconnect or replace what has failed.";
    in_zone(zone) = "Zone {zone}";
    drives_unknown = "It does not report its drives.";
    drive_corrupted = "Corrupted";
    drive_replace = "Replace";
    drive_replace_title(slot) = "Replace drive {slot}";
    drive_replace_help = "First mount an empty disk at the old drive's path. It takes that drive's \
        place, and is rebuilt at once. A disk at another path becomes an additional drive.";
    preview_drain = "Preview drain";
    background_work = "Background work";
}
