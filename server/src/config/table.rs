//! The one list of settings: what may appear in `coffer.toml`, as a `COFFER_*` variable and, for
//! some, as a flag.
//!
//! Everything else about settings is derived from it: which keys a file may hold, the names of the
//! variables, the defaults. A test compares `docs/settings.md` with it.

/// One setting.
#[derive(Debug)]
pub(crate) struct Setting {
    /// Its path in the file, such as `s3.listen`.
    pub(crate) key: &'static str,
    /// The flag of `coffer serve` that sets it.
    pub(crate) flag: Option<&'static str>,
    /// The default value; empty if there is none.
    pub(crate) default: &'static str,
    /// Whether it takes a list.
    pub(crate) list: bool,
    /// What it is for, in a few words.
    pub(crate) about: &'static str,
}

const fn one(key: &'static str, flag: Option<&'static str>, default: &'static str) -> Setting {
    Setting { key, flag, default, list: false, about: "" }
}

const fn many(key: &'static str, flag: Option<&'static str>) -> Setting {
    Setting { key, flag, default: "", list: true, about: "" }
}

/// All settings with one value or a list of values, in the order of `docs/settings.md`.
pub(crate) const SETTINGS: &[Setting] = &[
    many("drives", Some("DRIVE")).about("The folders that hold the store"),
    one("root_key_file", Some("--root-key-file"), "")
        .about("The access key of the root account, if the store is not to make one"),
    one("store_key_file", Some("--store-key-file"), "")
        .about("The key that seals secrets, if it is not on the drive"),
    one("create_store", None, "true").about("Create a new store if all directories are empty"),
    one("accept_loss", Some("--accept-loss"), "false")
        .about("Start although acknowledged writes were lost"),
    one("accept_degraded", Some("--accept-degraded"), "false")
        .about("Write although half of the drives are missing"),
    one("parity", None, "").about("How many drives may be lost, if more than usual"),
    one("heal_after", None, "15 min").about("How long a drive that is away is waited for"),
    one("segment_size", None, "").about("The length of a segment file"),
    one("s3.listen", Some("--listen"), "127.0.0.1:9000").about("Where S3 is served"),
    one("s3.region", Some("--region"), "").about("The only region that signatures may name"),
    many("s3.domains", Some("--domain")).about("Domains whose subdomains name buckets"),
    one("s3.url", None, "").about("How clients reach S3"),
    one("s3.block_public_access", None, "true").about("New buckets refuse public policies"),
    one("management.listen", Some("--management-listen"), "127.0.0.1:9001")
        .about("Where the console, its API and the probes are served"),
    one("management.url", None, "").about("How people reach the console"),
    many("management.names", None).about("Further host names of the console"),
    many("trusted_proxies", None).about("Proxies that may say who the client is"),
    one("tls.cert", Some("--tls-cert"), "").about("The certificate chain of both ports"),
    one("tls.key", Some("--tls-key"), "").about("The private key of the certificate"),
    one("log.format", Some("--log-format"), "text").about("Log lines as text or as JSON"),
    one("log.level", Some("--log-level"), "info").about("Which lines are logged"),
    one("audit.max_age", None, "365 d").about("How long entries of the audit are kept"),
    one("audit.max_entries", None, "100000").about("Entries kept for each account and topic"),
    one("backup.target", None, "").about("Where backups go: a folder, or s3://bucket/prefix"),
    one("backup.schedule", None, "").about("When backups are made: at 02:30 UTC, or every 6 h"),
    one("backup.keep", None, "30").about("How many backups a target keeps"),
    one("backup.hold_max", None, "10 GiB").about("Deleted bytes kept for a running backup"),
    one("backup.s3_key_file", None, "").about("File with the key for s3://, read for each request"),
    one("backup.s3_retry", None, "10 min").about("How long a request to s3:// is retried"),
    one("scrub.every", None, "30 d").about("How often all that is stored is read, or never"),
    many("packages.names", None).about("Host names that URLs in answers of registries may have"),
    one("packages.keep_deleted", None, "7 d").about("How long a deleted version can be restored"),
    one("packages.keep_unused", None, "1 d").about("How long layers without an image are kept"),
    one("limits.connections", None, "4096").about("Connections to the S3 port at once"),
    one("limits.header_bytes", None, "64 KiB").about("The size of a request's line and headers"),
    one("limits.header_timeout", None, "30 s").about("Time for a request's headers to arrive"),
    one("limits.idle_timeout", None, "30 s").about("Time without a byte before a transfer ends"),
    one("limits.upload_rate", None, "10 kB").about("Bytes a second that an upload must reach"),
    one("limits.upload_budget", None, "128 MiB").about("Memory for the bodies of all uploads"),
    one("limits.shutdown_grace", None, "20 s").about("Time for requests to finish at a stop"),
];

/// The array of tables that defines additional accounts.
pub(crate) const BOOTSTRAP_ACCOUNT: &str = "bootstrap_account";
/// Keys of a `[[bootstrap_account]]`; all are needed.
pub(crate) const BOOTSTRAP_KEYS: &[&str] = &["name", "canonical_id", "access_key", "secret_key"];

/// Names another configuration file.
pub(crate) const CONFIG_VARIABLE: &str = "COFFER_CONFIG";
/// 64 hexadecimal digits that seal the secrets of the store.
pub(crate) const STORE_KEY_VARIABLE: &str = "COFFER_STORE_KEY";
/// The access key id of the root account.
pub(crate) const ROOT_ACCESS_VARIABLE: &str = "COFFER_ROOT_ACCESS_KEY";
/// The secret access key of the root account.
pub(crate) const ROOT_SECRET_VARIABLE: &str = "COFFER_ROOT_SECRET_KEY";
/// Variables that belong to no key of the file: secrets, and where the file is.
pub(crate) const OTHER_VARIABLES: &[&str] =
    &[CONFIG_VARIABLE, STORE_KEY_VARIABLE, ROOT_ACCESS_VARIABLE, ROOT_SECRET_VARIABLE];
/// Where the management port of a running server is.
pub(crate) const ENDPOINT_VARIABLE: &str = "COFFER_ENDPOINT";
/// The access key id that requests to a running server are signed with.
pub(crate) const ACCESS_VARIABLE: &str = "COFFER_ACCESS_KEY";
/// Its secret.
pub(crate) const SECRET_VARIABLE: &str = "COFFER_SECRET_KEY";
/// The file with the certificates by which a client trusts a running server.
pub(crate) const CA_VARIABLE: &str = "COFFER_CA";
/// Variables of the commands that talk to a running server. They are not settings of a server, but
/// may be set when one is started from the same shell.
pub(crate) const REMOTE_VARIABLES: &[&str] =
    &[ENDPOINT_VARIABLE, ACCESS_VARIABLE, SECRET_VARIABLE, CA_VARIABLE];

impl Setting {
    const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// The setting with this key.
    pub(crate) fn by_key(key: &str) -> Option<&'static Self> {
        SETTINGS.iter().find(|setting| setting.key == key)
    }

    /// The name of its variable: `s3.listen` is `COFFER_S3_LISTEN`.
    pub(crate) fn variable(&self) -> String {
        format!("COFFER_{}", self.key.replace('.', "_").to_ascii_uppercase())
    }
}
