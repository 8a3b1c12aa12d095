//! Which workloads are compared with which servers. The bounds are in [`crate::goals::GOALS`].

use super::deployment::Peer;
use super::node::Topology;
use crate::goals::sdk_section::Form;
use crate::load::Kind::{self, Get, Head, Put};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// Rows that share their servers. Reads come first, so that all servers hold the same objects.
pub(super) struct Group {
    pub(super) topology: Topology,
    pub(super) peers: &'static [Peer],
    pub(super) rows: &'static [Row],
}

/// One workload.
pub(super) struct Row {
    /// One for each peer of the group, in the same order.
    pub(super) goals: &'static [&'static str],
    pub(super) kind: Kind,
    pub(super) size: usize,
    pub(super) clients: usize,
    pub(super) part_size: Option<usize>,
    pub(super) form: Form,
    /// Whether the disk's flush rate limits it, and is therefore reported with it.
    pub(super) flush_bound: bool,
}

const fn row(goals: &'static [&'static str], kind: Kind, size: usize, clients: usize) -> Row {
    Row { goals, kind, size, clients, part_size: None, form: Form::PLAIN, flush_bound: false }
}

pub(super) const GROUPS: &[Group] = &[
    Group {
        topology: Topology::OneDrive,
        peers: &[Peer::Versitygw],
        rows: &[
            row(&["vs-get-10m-1"], Get, 10 * MIB, 1),
            row(&["vs-get-10m-32"], Get, 10 * MIB, 32),
            row(&["vs-get-1m-1"], Get, MIB, 1),
            row(&["vs-get-1m-32"], Get, MIB, 32),
            row(&["vs-get-4k-32"], Get, 4 * KIB, 32),
            row(&["vs-head-4k-32"], Head, 4 * KIB, 32),
            Row { form: Form::PRESIGNED, ..row(&["vs-presigned-get-versitygw"], Get, 4 * KIB, 32) },
            Row { form: Form::PRESIGNED, ..row(&["vs-presigned-put-versitygw"], Put, 4 * KIB, 32) },
            Row { form: Form::CHECKSUM, ..row(&["vs-checksum-versitygw"], Put, 4 * KIB, 32) },
            Row { form: Form::TRAILER, ..row(&["vs-trailer-versitygw"], Put, 4 * KIB, 32) },
            Row { flush_bound: true, ..row(&["vs-put-4k-1"], Put, 4 * KIB, 1) },
            row(&["vs-put-4k-32"], Put, 4 * KIB, 32),
            Row { flush_bound: true, ..row(&["vs-put-64k-1"], Put, 64 * KIB, 1) },
            Row { flush_bound: true, ..row(&["vs-put-1m-1"], Put, MIB, 1) },
            Row { part_size: Some(5 * MIB), ..row(&["vs-multipart-versitygw"], Put, 20 * MIB, 8) },
        ],
    },
    Group {
        topology: Topology::SixDrives,
        peers: &[Peer::Minio],
        rows: &[
            row(&["vs-ec-put-10m-1"], Put, 10 * MIB, 1),
            row(&["vs-ec-put-10m-32"], Put, 10 * MIB, 32),
        ],
    },
    Group {
        topology: Topology::OneDrive,
        peers: &[Peer::Minio],
        rows: &[
            row(&["vs-verified-get-10m-1"], Get, 10 * MIB, 1),
            row(&["vs-verified-get-10m-32"], Get, 10 * MIB, 32),
            row(&["vs-verified-get-1m-32"], Get, MIB, 32),
            Row { form: Form::PRESIGNED, ..row(&["vs-presigned-get-minio"], Get, 4 * KIB, 32) },
            Row { form: Form::PRESIGNED, ..row(&["vs-presigned-put-minio"], Put, 4 * KIB, 32) },
            Row { form: Form::CHECKSUM, ..row(&["vs-checksum-minio"], Put, 4 * KIB, 32) },
            Row { form: Form::TRAILER, ..row(&["vs-trailer-minio"], Put, 4 * KIB, 32) },
            Row { part_size: Some(5 * MIB), ..row(&["vs-multipart-1"], Put, 20 * MIB, 1) },
            Row { part_size: Some(5 * MIB), ..row(&["vs-multipart-8"], Put, 20 * MIB, 8) },
        ],
    },
    Group {
        topology: Topology::OneDriveWithTls,
        peers: &[Peer::Minio],
        rows: &[row(&["vs-tls-get-1m-32"], Get, MIB, 32)],
    },
    Group {
        topology: Topology::ThreeNodes,
        peers: &[Peer::Minio, Peer::Garage],
        rows: &[
            row(&["vs-3-get-4k-minio", "vs-3-get-4k-garage"], Get, 4 * KIB, 32),
            row(&["vs-3-get-10m-minio", "vs-3-get-10m-garage"], Get, 10 * MIB, 8),
            row(&["vs-3-put-4k-minio", "vs-3-put-4k-garage"], Put, 4 * KIB, 32),
            row(&["vs-3-put-10m-minio", "vs-3-put-10m-garage"], Put, 10 * MIB, 8),
        ],
    },
    Group {
        topology: Topology::ThreeNodesWithTls,
        peers: &[Peer::Minio],
        rows: &[
            row(&["vs-3-tls-get-10m-minio"], Get, 10 * MIB, 8),
            row(&["vs-3-tls-put-10m-minio"], Put, 10 * MIB, 8),
        ],
    },
];
