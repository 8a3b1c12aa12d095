//! The goals that the store must reach on two cores, and whether it reached them.
//!
//! [`GOALS`] is the one list. Each section of measurements starts what it needs (an engine in this
//! process, or a `coffer` of its own on a new drive), and adds [`Reading`]s under the goals' names.
//! Goals in CPU time are stated for a machine where plain hyper costs 9.4 us (PUT) and 10.9 us
//! (GET) of CPU for each request of 4 KiB; a reading of such a goal includes how many times as much
//! plain hyper took here, right before it.

mod backlog_section;
mod backup_section;
mod before_section;
mod browser_section;
mod checksums_section;
mod cluster_section;
mod compression_section;
mod console_section;
mod console_size_section;
mod drives_section;
mod encryption_section;
mod engine_section;
mod full_section;
mod growth_section;
mod instructions_section;
mod large_gets_section;
mod large_puts_section;
mod lifecycle_section;
mod limits_section;
mod link_section;
mod million_section;
mod object_section;
mod packages_section;
mod packs_section;
mod parts_section;
mod peers_section;
mod policies_section;
mod rebuild_section;
mod report;
mod rounds;
mod scale_section;
mod sdk_section;
mod server;
mod sessions_section;
mod site_section;
mod space;
mod start_section;
mod uploads_section;
mod vault;
mod wait;
mod webhook;

pub use report::{Reading, Report};

use std::path::PathBuf;
use std::time::Duration;

use crate::baseline::{HyperFigures, HyperServer};

/// What a figure must be to pass.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bound {
    /// At most this much.
    AtMost(f64),
    /// At least this much.
    AtLeast(f64),
}

/// One goal.
#[derive(Clone, Copy, Debug)]
pub struct Goal {
    /// Its name, for `--only`.
    pub name: &'static str,
    /// What is measured.
    pub what: &'static str,
    /// What passes.
    pub bound: Bound,
    /// The unit of the figure.
    pub unit: &'static str,
}

const fn goal(name: &'static str, what: &'static str, bound: Bound, unit: &'static str) -> Goal {
    Goal { name, what, bound, unit }
}

use Bound::{AtLeast, AtMost};

/// All goals, in the order of the report.
pub const GOALS: &[Goal] = &[
    goal(
        "engine-60s-p99",
        "4 KiB writes over 60 s, 64 outstanding, 1 M random keys: p99",
        AtMost(10.0),
        "ms",
    ),
    goal(
        "engine-60s-max",
        "4 KiB writes over 60 s, 64 outstanding, 1 M random keys: max",
        AtMost(100.0),
        "ms",
    ),
    goal("s3-put-asc", "S3 PUT 4 KiB, 64 clients, ascending keys: server CPU", AtMost(60.0), "us"),
    goal("s3-put-random", "S3 PUT 4 KiB, 64 clients, random keys: server CPU", AtMost(80.0), "us"),
    goal("s3-get", "S3 GET 4 KiB, 64 clients: server CPU", AtMost(35.0), "us"),
    goal("s3-head", "S3 HEAD 4 KiB, 64 clients: server CPU", AtMost(30.0), "us"),
    goal("s3-delete", "S3 DELETE 4 KiB, 64 clients: server CPU", AtMost(60.0), "us"),
    goal("s3-put-1m", "S3 PUT 1 MiB, 32 clients: server CPU beside one MD5", AtMost(800.0), "us"),
    goal("s3-get-1m", "S3 GET 1 MiB, 32 clients: server CPU", AtMost(400.0), "us"),
    goal("small-get-p99", "GET of 4, 16, 64 KiB, one client: the worst p99", AtMost(2.0), "ms"),
    goal("get-8m", "GET 8 MiB from page cache, per server CPU-second", AtLeast(2.5), "GB"),
    goal("put-8m", "PUT 8 MiB, per server CPU-second", AtLeast(0.6), "GB"),
    goal(
        "list-1m",
        "ListObjectsV2 of 1 M keys, pages of 1,000, per server CPU-second",
        AtLeast(500_000.0),
        "keys",
    ),
    goal(
        "delimiter",
        "a page of 1,000 prefixes of 1,000 keys each, warm: median",
        AtMost(5.0),
        "ms",
    ),
    goal("idle-rss", "resident memory of an idle new store", AtMost(40.0), "MB"),
    goal(
        "uploads-rss",
        "64 uploads of 64 MiB at once: highest resident memory",
        AtMost(250.0),
        "MB",
    ),
    goal(
        "parts-rss",
        "64 clients, each with 12 parts of 5 MiB of an upload: highest resident memory",
        AtMost(250.0),
        "MB",
    ),
    goal("parts-8m", "UploadPart 8 MiB: times the server CPU of a PUT 8 MiB", AtMost(1.05), "x"),
    goal("parts-complete", "CompleteMultipartUpload of 10,000 parts: median", AtMost(150.0), "ms"),
    goal(
        "parts-copy-5g",
        "CopyObject of 5 GiB in 1,024 parts within a group: median",
        AtMost(20.0),
        "ms",
    ),
    goal(
        "checksum-crc32",
        "S3 PUT 4 KiB with CRC32 in a header (the SDKs' default): more server CPU",
        AtMost(5.0),
        "us",
    ),
    goal(
        "checksum-crc64",
        "S3 PUT 4 KiB with CRC64NVME in a header: more server CPU",
        AtMost(5.0),
        "us",
    ),
    goal(
        "checksum-trailer",
        "S3 PUT 4 KiB with CRC32 in an unsigned trailer: more server CPU",
        AtMost(5.0),
        "us",
    ),
    goal(
        "limits-put",
        "S3 PUT 4 KiB with a quota and a rate limit: server CPU against neither",
        AtMost(1.05),
        "x",
    ),
    goal(
        "policies-put",
        "S3 PUT 4 KiB by a user with ten policies: more server CPU than by the account",
        AtMost(3.0),
        "us",
    ),
    goal(
        "policies-get",
        "S3 GET 4 KiB by a user with ten policies: more server CPU than by the account",
        AtMost(3.0),
        "us",
    ),
    goal(
        "sessions-get",
        "GET 4 KiB with a temporary key: times the CPU with a user's key",
        AtMost(1.1),
        "x",
    ),
    goal("encrypted-put-4k", "PUT 4 KiB with SSE-S3: times the server CPU", AtMost(1.15), "x"),
    goal("encrypted-get-4k", "GET 4 KiB with SSE-S3: times the server CPU", AtMost(1.15), "x"),
    goal("encrypted-put-8m", "PUT 8 MiB with SSE-S3: times the server CPU", AtMost(1.6), "x"),
    goal("encrypted-get-8m", "GET 8 MiB with SSE-S3: times the server CPU", AtMost(1.6), "x"),
    goal("vault-put-4k", "PUT 4 KiB, key in Vault: times the CPU of a local key", AtMost(1.1), "x"),
    goal("vault-get-4k", "GET 4 KiB, key in Vault: times the CPU of a local key", AtMost(1.1), "x"),
    goal("compression-size", "logs and JSON: times the bytes that MinIO stores", AtMost(1.0), "x"),
    goal("compression-cpu", "PUT of random bytes: times the server CPU", AtMost(1.05), "x"),
    goal("console-overview", "overview, 1 M objects, 5,000 buckets: server CPU", AtMost(1.0), "ms"),
    goal("console-objects", "a page of 200 objects: server CPU", AtMost(1.0), "ms"),
    goal("console-narrow", "the one bucket of a user among 5,000: server CPU", AtMost(10.0), "ms"),
    goal("console-idle", "an open, idle tab: share of a core", AtMost(0.05), "%"),
    goal("console-upload", "PUT 8 MiB in the console: times the CPU over S3", AtMost(1.1), "x"),
    goal("console-size-module", "the WebAssembly module, with Brotli", AtMost(900.0), "kB"),
    goal("console-size-visit", "all files of a first visit, with Brotli", AtMost(1_100.0), "kB"),
    goal("browser-zip-4k", "zip of 4 KiB objects: times the server CPU of GETs", AtMost(1.3), "x"),
    goal("browser-zip-1m", "zip of 1 MiB objects: times the server CPU of GETs", AtMost(1.3), "x"),
    goal("browser-zip-memory", "zip of 1 GiB: more peak memory than of 16 MiB", AtMost(16.0), "MB"),
    goal("browser-first-page", "folder of 1 M keys: times the latency of 1,000", AtMost(1.2), "x"),
    goal("ready-new", "ready at a first start: slowest of ten", AtMost(2_000.0), "ms"),
    goal("ready-killed", "ready after writes and kill -9: slowest of ten", AtMost(2_000.0), "ms"),
    goal("ready-1m", "ready with 1 M objects after a clean stop", AtMost(200.0), "ms"),
    goal(
        "emptied-1m",
        "a bucket of 1 M keys is emptied: until the first empty listing",
        AtMost(1_000.0),
        "ms",
    ),
    goal(
        "lifecycle-1m",
        "1 M objects expire under 10 rules: times the server CPU of DeleteObjects",
        AtMost(1.0),
        "x",
    ),
    goal("lifecycle-1m-scan", "the same, with rules that are set afterwards", AtMost(1.0), "x"),
    goal("lifecycle-1m-memory", "the same: growth of resident memory", AtMost(64.0), "MB"),
    goal(
        "backup-large",
        "backup of 10 GiB in 100,000 objects: times the server CPU of reading them over S3",
        AtMost(0.7),
        "x",
    ),
    goal(
        "backup-large-bytes",
        "the next one, after 1 % of the keys were overwritten: bytes of the first",
        AtMost(3.0),
        "%",
    ),
    goal("backup-large-cpu", "the same: server CPU of the first", AtMost(3.0), "%"),
    goal(
        "backup-large-p99",
        "S3 PUT 4 KiB during such a first backup: times the p99 without",
        AtMost(1.5),
        "x",
    ),
    goal(
        "backup-small",
        "backup of 1 M objects of 4 KiB: times the server CPU of reading them over S3",
        AtMost(0.7),
        "x",
    ),
    goal(
        "backup-small-bytes",
        "the next one, after 1 % of the keys were overwritten: bytes of the first",
        AtMost(3.0),
        "%",
    ),
    goal("backup-small-cpu", "the same: server CPU of the first", AtMost(3.0), "%"),
    goal(
        "backup-small-p99",
        "S3 PUT 4 KiB during such a first backup: times the p99 without",
        AtMost(1.5),
        "x",
    ),
    goal(
        "packages-index",
        "GET of cargo's index file: times the server CPU of S3",
        AtMost(1.0),
        "x",
    ),
    goal("packages-manifest", "the same for the manifest of an image", AtMost(1.0), "x"),
    goal("packages-packument", "the same for npm's packument", AtMost(1.2), "x"),
    goal("packages-page", "the same for the page of a Python project", AtMost(1.2), "x"),
    goal("packages-push", "push of 64 MiB: times the CPU of a signed S3 PUT", AtMost(1.05), "x"),
    goal("packages-pull", "its pull: times the server CPU of S3 GET", AtMost(1.05), "x"),
    goal("packages-publish", "publish of 10 KiB, the dearest format: CPU", AtMost(1.0), "ms"),
    goal("packages-thousandth", "the same for the 1,000th version", AtMost(15.0), "ms"),
    goal("packages-commands", "commands in the log for a publish", AtMost(1.0), ""),
    goal("packages-many-publish", "100,000 crates: times the CPU of a publish", AtMost(1.2), "x"),
    goal("packages-many-read", "the same for reading the index", AtMost(1.2), "x"),
    goal("packages-many-start", "the same: a start takes longer by", AtMost(20.0), "ms"),
    goal("packages-many-memory", "the same: idle memory is larger by", AtMost(30.0), "MB"),
    goal("packages-search-first", "the first search among them", AtMost(1_000.0), "ms"),
    goal("packages-search-next", "the next ones", AtMost(5.0), "ms"),
    goal("declarative-latest", "`latest`: times the CPU of a GET from `files`", AtMost(1.5), "x"),
    goal("declarative-fetch", "the same for a fetch of 4 KiB", AtMost(1.5), "x"),
    goal("declarative-publish", "publish of 1 MiB: times the CPU of `files`", AtMost(1.3), "x"),
    goal("declarative-many", "`latest` of 100,000 versions: times that of 100", AtMost(1.2), "x"),
    goal("zig-mixed", "1,000 Zig packages, 100 clients, mixed calls: p95", AtMost(50.0), "ms"),
    goal("search-autocomplete", "100,000 packages: CPU to complete a name", AtMost(2.0), "ms"),
    goal("search-ranked", "the same: CPU of the slowest kind of search", AtMost(10.0), "ms"),
    goal("search-start", "the same: a start takes longer by", AtMost(20.0), "ms"),
    goal("search-memory", "the same: searching grows resident memory by", AtMost(150.0), "MB"),
    goal("search-first", "the same: the first search after a restart", AtMost(1_000.0), "ms"),
    goal(
        "packages-snapshot",
        "Maven build after 600: times the CPU of the first",
        AtMost(1.2),
        "x",
    ),
    goal("cache-hit", "cached file through a group: times the CPU of hosted", AtMost(1.2), "x"),
    goal("cache-npm", "`npm install`, warm cache: of Verdaccio's server CPU", AtMost(0.1), "x"),
    goal("cache-parallel-requests", "100 misses of 64 MiB: upstream requests", AtMost(1.0), ""),
    goal("cache-parallel-memory", "the same: growth of resident memory", AtMost(128.0), "MiB"),
    goal("cache-large-rate", "cached model of 2 GiB: of an S3 GET's rate", AtLeast(0.9), "x"),
    goal("cache-large-memory", "its first fetch: growth of resident memory", AtMost(128.0), "MiB"),
    goal("cache-conda-memory", "conda group, 800,000 files: peak memory", AtMost(1_024.0), "MiB"),
    goal("cache-advisories", "`npm install` with advisories: times the CPU", AtMost(1.1), "x"),
    goal("drives-put", "PUT 4 KiB, six drives: times the server CPU with one", AtMost(1.6), "x"),
    goal("drives-get", "GET 64 MiB, 4+2: times the server CPU with one drive", AtMost(1.3), "x"),
    goal("drives-degraded", "the same, two drives gone, per server CPU-second", AtLeast(1.0), "GB"),
    goal("drives-heal", "one of six replaced: objects per server CPU-second", AtLeast(1.0), "GB"),
    goal("drives-heal-p99", "PUT 4 KiB during healing: times the p99 without", AtMost(1.5), "x"),
    goal("drives-add", "a sixth drive added to five: times the ideal bytes", AtMost(1.2), "x"),
    goal("cluster-put-cpu", "PUT 4 KiB, three nodes: times the CPU of one", AtMost(5.0), "x"),
    goal("cluster-put-latency", "the same, one client: times the median latency", AtMost(6.0), "x"),
    goal("cluster-get-cpu", "GET 4 KiB, three nodes: times the CPU of one", AtMost(2.0), "x"),
    goal("cluster-get-64m", "GET 64 MiB: times the CPU of one with three drives", AtMost(5.0), "x"),
    goal("cluster-frozen-put", "PUT 4 KiB, a follower frozen: times the p99", AtMost(2.0), "x"),
    goal("cluster-frozen-get", "GET 4 KiB, a follower frozen: times the p99", AtMost(2.0), "x"),
    goal(
        "rebuild-20m",
        "`coffer store rebuild-index` with 20 M objects of 100 bytes: highest resident memory",
        AtMost(500.0),
        "MB",
    ),
    goal(
        "start-anew-20m",
        "a start without the drive index, the same objects: highest resident memory",
        AtMost(500.0),
        "MB",
    ),
    goal(
        "before-put",
        "S3 PUT 4 KiB, 64 clients: times the server CPU of an earlier binary",
        AtMost(1.02),
        "x",
    ),
    goal(
        "before-get",
        "S3 GET 4 KiB, 64 clients: times the server CPU of an earlier binary",
        AtMost(1.02),
        "x",
    ),
    goal(
        "before-head",
        "S3 HEAD 4 KiB, 64 clients: times the server CPU of an earlier binary",
        AtMost(1.02),
        "x",
    ),
    goal(
        "before-delete",
        "S3 DELETE 4 KiB, 64 clients: times the server CPU of an earlier binary",
        AtMost(1.02),
        "x",
    ),
    goal(
        "before-large-put",
        "S3 PUT 1 MiB, 32 clients: times the server CPU of an earlier binary",
        AtMost(1.05),
        "x",
    ),
    goal(
        "before-large-get",
        "S3 GET 1 MiB, 32 clients: times the server CPU of an earlier binary",
        AtMost(1.05),
        "x",
    ),
    goal("large-get-1m-1-files", "GET 1 MiB, 1 client, beside plain files", AtLeast(0.9), "x"),
    goal("large-get-1m-1-peer", "GET 1 MiB, 1 client, beside versitygw", AtLeast(1.0), "x"),
    goal("large-get-1m-32-files", "GET 1 MiB, 32 clients, beside plain files", AtLeast(0.9), "x"),
    goal("large-get-1m-32-peer", "GET 1 MiB, 32 clients, beside versitygw", AtLeast(1.0), "x"),
    goal("large-get-10m-1-files", "GET 10 MiB, 1 client, beside plain files", AtLeast(0.9), "x"),
    goal("large-get-10m-1-peer", "GET 10 MiB, 1 client, beside versitygw", AtLeast(1.0), "x"),
    goal("large-get-10m-32-files", "GET 10 MiB, 32 clients, beside plain files", AtLeast(0.9), "x"),
    goal("large-get-10m-32-peer", "GET 10 MiB, 32 clients, beside versitygw", AtLeast(1.0), "x"),
    goal("large-put-1m-peer", "PUT 1 MiB, new store, beside versitygw", AtLeast(1.0), "x"),
    goal("large-put-1m-p99", "PUT 1 MiB, new store: p99 beside the median", AtMost(4.0), "x"),
    goal("large-put-1m-written", "PUT 1 MiB, new store: written per byte", AtMost(1.1), "x"),
    goal("large-put-10m-peer", "PUT 10 MiB, new store, beside versitygw", AtLeast(1.0), "x"),
    goal("large-put-10m-p99", "PUT 10 MiB, new store: p99 beside the median", AtMost(4.0), "x"),
    goal("large-put-10m-written", "PUT 10 MiB, new store: written per byte", AtMost(1.1), "x"),
    goal("vs-get-10m-1", "GET 10 MiB, 1 client: times versitygw's rate", AtLeast(0.9), "x"),
    goal("vs-get-10m-32", "GET 10 MiB, 32 clients: times versitygw's rate", AtLeast(1.2), "x"),
    goal("vs-get-1m-1", "GET 1 MiB, 1 client: times versitygw's rate", AtLeast(1.0), "x"),
    goal("vs-get-1m-32", "GET 1 MiB, 32 clients: times versitygw's rate", AtLeast(1.0), "x"),
    goal("vs-get-4k-32", "GET 4 KiB, 32 clients: times versitygw's rate", AtLeast(4.0), "x"),
    goal("vs-head-4k-32", "HEAD 4 KiB, 32 clients: times versitygw's rate", AtLeast(4.0), "x"),
    goal("vs-put-4k-1", "PUT 4 KiB, 1 client: times versitygw's rate", AtLeast(1.2), "x"),
    goal("vs-put-4k-32", "PUT 4 KiB, 32 clients: times versitygw's rate", AtLeast(4.0), "x"),
    goal("vs-presigned-get-versitygw", "presigned GET, 4 KiB: times versitygw", AtLeast(3.0), "x"),
    goal("vs-presigned-put-versitygw", "presigned PUT, 4 KiB: times versitygw", AtLeast(3.0), "x"),
    goal("vs-checksum-versitygw", "PUT with CRC32, 4 KiB: times versitygw", AtLeast(3.0), "x"),
    goal("vs-trailer-versitygw", "PUT with a trailer, 4 KiB: times versitygw", AtLeast(3.0), "x"),
    goal("vs-presigned-get-minio", "presigned GET, 4 KiB: times MinIO", AtLeast(3.0), "x"),
    goal("vs-presigned-put-minio", "presigned PUT, 4 KiB: times MinIO", AtLeast(3.0), "x"),
    goal("vs-checksum-minio", "PUT with CRC32, 4 KiB: times MinIO", AtLeast(3.0), "x"),
    goal("vs-trailer-minio", "PUT with a trailer, 4 KiB: times MinIO", AtLeast(3.0), "x"),
    goal("vs-put-64k-1", "PUT 64 KiB, 1 client: times versitygw's rate", AtLeast(0.9), "x"),
    goal("vs-put-1m-1", "PUT 1 MiB, 1 client: times versitygw's rate", AtLeast(0.9), "x"),
    goal("vs-multipart-versitygw", "4 parts of 5 MiB: times versitygw's rate", AtLeast(0.9), "x"),
    goal("vs-verified-get-10m-1", "GET 10 MiB, 1 client: times MinIO's rate", AtLeast(2.0), "x"),
    goal("vs-verified-get-10m-32", "GET 10 MiB, 32 clients: times MinIO's rate", AtLeast(2.0), "x"),
    goal("vs-verified-get-1m-32", "GET 1 MiB, 32 clients: times MinIO's rate", AtLeast(2.0), "x"),
    goal("vs-ec-put-10m-1", "PUT 10 MiB, 4+2, 1 client: times MinIO's rate", AtLeast(1.3), "x"),
    goal("vs-ec-put-10m-32", "PUT 10 MiB, 4+2, 32 clients: times MinIO's rate", AtLeast(1.5), "x"),
    goal("vs-multipart-1", "4 parts of 5 MiB, 1 client: times MinIO's rate", AtLeast(1.5), "x"),
    goal("vs-multipart-8", "4 parts of 5 MiB, 8 clients: times MinIO's rate", AtLeast(2.0), "x"),
    goal("vs-tls-get-1m-32", "GET 1 MiB, TLS, 32 clients: times MinIO's rate", AtLeast(1.0), "x"),
    goal("vs-3-get-4k-minio", "GET 4 KiB, three nodes: times MinIO's rate", AtLeast(3.0), "x"),
    goal("vs-3-get-4k-garage", "GET 4 KiB, three nodes: times Garage's rate", AtLeast(3.0), "x"),
    goal("vs-3-put-4k-minio", "PUT 4 KiB, three nodes: times MinIO's rate", AtLeast(3.0), "x"),
    goal("vs-3-put-4k-garage", "PUT 4 KiB, three nodes: times Garage's rate", AtLeast(3.0), "x"),
    goal("vs-3-get-10m-minio", "GET 10 MiB, three nodes: times MinIO's rate", AtLeast(1.2), "x"),
    goal("vs-3-get-10m-garage", "GET 10 MiB, three nodes: times Garage's rate", AtLeast(1.2), "x"),
    goal("vs-3-put-10m-minio", "PUT 10 MiB, three nodes: times MinIO's rate", AtLeast(1.2), "x"),
    goal("vs-3-put-10m-garage", "PUT 10 MiB, three nodes: times Garage's rate", AtLeast(1.2), "x"),
    goal("vs-3-tls-get-10m-minio", "GET 10 MiB, three nodes, TLS: times MinIO", AtLeast(1.3), "x"),
    goal("vs-3-tls-put-10m-minio", "PUT 10 MiB, three nodes, TLS: times MinIO", AtLeast(1.3), "x"),
    goal("import-4k", "import from MinIO, 4 KiB: times the rate of rclone copy", AtLeast(1.5), "x"),
    goal("import-10m", "the same with 10 MiB", AtLeast(1.5), "x"),
    goal(
        "import-memory",
        "peak memory of 4 KiB imports, above that under rclone",
        AtMost(50.0),
        "MiB",
    ),
    goal("tier-move", "64 MiB objects to a tier: times the rate of rclone copy", AtLeast(1.0), "x"),
    goal("tier-read-1", "their GETs, 1 client: times the tier's own rate", AtLeast(0.8), "x"),
    goal("tier-read-8", "the same with 8 clients", AtLeast(0.8), "x"),
    goal("delivery-put-other", "PUT 4 KiB beside a bucket with a rule: CPU", AtMost(1.02), "x"),
    goal("delivery-put-down", "PUT 4 KiB, the rule's target is down: CPU", AtMost(1.2), "x"),
    goal("delivery-memory", "a backlog of a million events: added memory", AtMost(50.0), "MB"),
    goal("delivery-put-standby", "PUT 4 KiB, the standby is down: CPU", AtMost(1.2), "x"),
    goal("delivery-slow-link", "replication over 5 Mbit/s: of the link's rate", AtLeast(0.8), "x"),
    goal("delivery-webhook", "events to a webhook: times MinIO's rate", AtLeast(3.0), "x"),
    goal("delivery-replicate-4k", "replicating 20,000 x 4 KiB: of MinIO's time", AtMost(0.5), "x"),
    goal("delivery-replicate-large", "the same with 2 GiB in 32 MiB objects", AtMost(1.0), "x"),
    goal("site-verify-time", "verifying a pair with a million versions", AtMost(60.0), "s"),
    goal("site-verify-bytes", "the same: of the bytes of listing them", AtMost(0.1), "x"),
    goal("growth-ready", "ten times the objects: times the CPU until ready", AtMost(1.5), "x"),
    goal("growth-healthy", "the same until healthy", AtMost(2.0), "x"),
    goal("growth-memory", "many small objects, six drives: resident memory", AtMost(300.0), "MiB"),
    goal("growth-disk", "the same: disk use per byte stored", AtMost(5.0), "x"),
    goal("growth-incremental", "a backup after 1 % changed: CPU of the first", AtMost(5.0), "%"),
    goal("scale-fill-pause", "filling six drives, random keys: slowest PUT", AtMost(2.0), "s"),
    goal("scale-small-cache", "the same, a quarter of the index cached", AtMost(2.0), "s"),
    goal("scale-fill-rate", "rate at 2.5 M objects: of the first 250,000", AtLeast(0.6), "x"),
    goal("scale-fill-memory", "while filling: highest resident memory", AtMost(400.0), "MiB"),
    goal("scale-fill-last-rate", "rate at the end: of the first 250,000", AtLeast(0.5), "x"),
    goal("scale-fill-written", "at 2.5 M objects: written for each PUT", AtMost(10.0), "KiB"),
    goal("scale-fill-disk", "at rest: disk use for each object", AtMost(2.0), "kB"),
    goal("scale-read-get", "GET of a random key: times the earlier CPU", AtMost(1.2), "x"),
    goal("scale-read-list", "a page of 1,000 keys: times the earlier CPU", AtMost(1.2), "x"),
    goal("scale-read-get-sparse", "that GET after 90 % were deleted", AtMost(1.2), "x"),
    goal("scale-read-list-sparse", "that page after 90 % were deleted", AtMost(1.2), "x"),
    goal("packs-disk", "32 KiB on six drives: disk use per byte stored", AtMost(1.7), "x"),
    goal("packs-get", "their GETs: times the rate from copies", AtLeast(0.9), "x"),
    goal("scale-crash-ready", "kill -9, ten times the objects: CPU until ready", AtMost(2.0), "x"),
    goal("scale-crash-healthy", "the same until healthy", AtMost(2.0), "x"),
    goal(
        "scale-election",
        "leader killed, ten times the objects: CPU until healthy",
        AtMost(2.0),
        "x",
    ),
    goal("full-1-rate", "overwrites at 70 % full: of the rate of filling", AtLeast(0.4), "x"),
    goal("full-1-pause", "the same: slowest PUT", AtMost(2.0), "s"),
    goal("full-6-rate", "the same on six drives: of the rate of filling", AtLeast(0.4), "x"),
    goal("full-6-pause", "the same: slowest PUT", AtMost(2.0), "s"),
    goal("sdk-put-checksum", "PUT 4 KiB with CRC32: times the plain CPU", AtMost(1.15), "x"),
    // A guard against regressions: it has measured between 1.02 and 1.18.
    goal("sdk-put-trailer", "the same in chunks with a trailer", AtMost(1.25), "x"),
    goal("sdk-put-presigned", "presigned PUT 4 KiB: times the plain CPU", AtMost(1.15), "x"),
    goal("sdk-get-presigned", "presigned GET 4 KiB: times the plain CPU", AtMost(1.15), "x"),
    // Guards against regressions: about 5 % above the measured counts.
    goal("instructions-get", "GET 4 KiB, one client: instructions", AtMost(93_000.0), ""),
    goal("instructions-head", "HEAD, one client: instructions", AtMost(80_000.0), ""),
    goal("instructions-put", "PUT 4 KiB, one client: instructions", AtMost(200_000.0), ""),
];

/// How to measure.
pub struct Bench {
    /// The release binary of the server.
    pub binary: PathBuf,
    /// An earlier binary to compare it with.
    pub before: Option<PathBuf>,
    /// A versitygw to compare it with.
    pub versitygw: Option<PathBuf>,
    /// A MinIO to compare it with.
    pub minio: Option<PathBuf>,
    /// An rclone to compare imports and tiers with.
    pub rclone: Option<PathBuf>,
    /// An mc to configure MinIO with.
    pub mc: Option<PathBuf>,
    /// A Garage to compare it with.
    pub garage: Option<PathBuf>,
    /// A Verdaccio to compare an npm cache with.
    pub verdaccio: Option<PathBuf>,
    /// A Vault to hold a named key.
    pub vault: Option<PathBuf>,
    /// Objects in the larger store of the growth goals.
    pub growth_objects: u64,
    /// Bytes of each of them.
    pub growth_size: usize,
    /// Objects up to which the scale goals fill a store.
    pub scale_objects: u64,
    /// `coffer-bench`, which with `--plain-files FOLDER` calls [`crate::plain_files::serve`].
    pub program: PathBuf,
    /// Folder on the disk to measure.
    pub dir: PathBuf,
    /// Short windows.
    pub quick: bool,
    /// Only goals whose name contains one of these; all if there is none.
    pub only: Vec<String>,
    /// The plain hyper server of this run.
    pub hyper: HyperServer,
}

impl Bench {
    /// Whether a goal is to be measured.
    fn wants(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| name.contains(only.as_str()))
    }

    fn wants_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.wants(name))
    }

    /// The window of one measurement.
    fn window(&self) -> Duration {
        Duration::from_secs(if self.quick { 3 } else { 10 })
    }

    fn warmup(&self) -> Duration {
        Duration::from_millis(if self.quick { 500 } else { 2_000 })
    }

    /// Measures what plain hyper takes now.
    fn scale(&self) -> anyhow::Result<HyperFigures> {
        let figures = self.hyper.measure(Duration::from_secs(if self.quick { 1 } else { 3 }))?;
        eprintln!("plain hyper: PUT {:.2} us, GET {:.2} us", figures.put_us, figures.get_us);
        Ok(figures)
    }

    /// Measures all that is wanted. A section that fails leaves its goals unmeasured.
    pub fn measure(&self) -> Report {
        let mut report = Report::new(|name| self.wants(name));
        let peer_goals = peers_section::names();
        let sections: [(&str, &[&str], Section); _] = [
            ("engine", engine_section::NAMES, engine_section::measure),
            ("objects", object_section::NAMES, object_section::measure),
            ("starts", start_section::NAMES, start_section::measure),
            ("uploads", uploads_section::NAMES, uploads_section::measure),
            ("parts and copies", parts_section::NAMES, parts_section::measure),
            ("checksums", checksums_section::NAMES, checksums_section::measure),
            ("limits", limits_section::NAMES, limits_section::measure),
            ("policies", policies_section::NAMES, policies_section::measure),
            ("sessions", sessions_section::NAMES, sessions_section::measure),
            ("encryption", encryption_section::NAMES, encryption_section::measure),
            ("compression", compression_section::NAMES, compression_section::measure),
            ("the console", console_section::NAMES, console_section::measure),
            ("the console's size", console_size_section::NAMES, console_size_section::measure),
            ("the object browser", browser_section::NAMES, browser_section::measure),
            ("an earlier binary", before_section::NAMES, before_section::measure),
            ("GET of large objects", large_gets_section::NAMES, large_gets_section::measure),
            ("PUT of large objects", large_puts_section::NAMES, large_puts_section::measure),
            ("a million keys", million_section::NAMES, million_section::measure),
            ("lifecycle", lifecycle_section::NAMES, lifecycle_section::measure),
            ("backups", backup_section::NAMES, backup_section::measure),
            ("packages", packages_section::NAMES, packages_section::measure),
            ("caches", packages_section::caches::NAMES, packages_section::caches::measure),
            ("several drives", drives_section::NAMES, drives_section::measure),
            ("a cluster", cluster_section::NAMES, cluster_section::measure),
            ("other servers", &peer_goals, peers_section::measure),
            ("imports", peers_section::import::NAMES, peers_section::import::measure),
            ("tiers", peers_section::tier::NAMES, peers_section::tier::measure),
            ("backlogs", backlog_section::NAMES, backlog_section::measure),
            ("a slow link", link_section::NAMES, link_section::measure),
            ("deliveries", peers_section::delivery::NAMES, peers_section::delivery::measure),
            ("a pair of sites", site_section::NAMES, site_section::measure),
            ("growth", growth_section::NAMES, growth_section::measure),
            ("millions of objects", scale_section::NAMES, scale_section::measure),
            ("packs", packs_section::NAMES, packs_section::measure),
            ("requests of SDKs", sdk_section::NAMES, sdk_section::measure),
            ("instructions", instructions_section::NAMES, instructions_section::measure),
            ("full drives", full_section::NAMES, full_section::measure),
            ("indexes built anew", rebuild_section::NAMES, rebuild_section::measure),
        ];
        for (title, names, section) in sections {
            if !self.wants_any(names) {
                continue;
            }
            eprintln!("measuring: {title}");
            if let Err(error) = section(self, &mut report) {
                report.fail(names, &format!("{error:#}"));
            }
        }
        report
    }
}

/// Carries out single calls of a section.
fn block<T>(work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

type Section = fn(&Bench, &mut Report) -> anyhow::Result<()>;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_goal_is_measured_by_one_section() {
        let measured = [
            engine_section::NAMES,
            object_section::NAMES,
            start_section::NAMES,
            uploads_section::NAMES,
            parts_section::NAMES,
            limits_section::NAMES,
            policies_section::NAMES,
            sessions_section::NAMES,
            checksums_section::NAMES,
            encryption_section::NAMES,
            compression_section::NAMES,
            console_section::NAMES,
            console_size_section::NAMES,
            browser_section::NAMES,
            before_section::NAMES,
            large_gets_section::NAMES,
            large_puts_section::NAMES,
            million_section::NAMES,
            lifecycle_section::NAMES,
            backup_section::NAMES,
            packages_section::NAMES,
            packages_section::caches::NAMES,
            drives_section::NAMES,
            cluster_section::NAMES,
            &peers_section::names(),
            peers_section::import::NAMES,
            peers_section::tier::NAMES,
            backlog_section::NAMES,
            link_section::NAMES,
            peers_section::delivery::NAMES,
            site_section::NAMES,
            growth_section::NAMES,
            scale_section::NAMES,
            packs_section::NAMES,
            full_section::NAMES,
            sdk_section::NAMES,
            instructions_section::NAMES,
            rebuild_section::NAMES,
        ]
        .concat();
        let unique: BTreeSet<&str> = measured.iter().copied().collect();
        assert_eq!(unique.len(), measured.len(), "a goal has two sections");
        let goals: BTreeSet<&str> = GOALS.iter().map(|goal| goal.name).collect();
        assert_eq!(unique, goals);
    }
}
