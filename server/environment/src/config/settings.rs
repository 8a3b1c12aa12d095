//! All settings, parsed and checked for consistency ([`super::validate`]).

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use coffer_access::{Credentials, Secret};
use coffer_connectors::endpoint::Endpoint;
use coffer_control_plane::{BootstrapAccount, Provision};
use coffer_storage_engine::audit::Retention;
use coffer_types::Network;
use zeroize::Zeroizing;

use super::BackupSettings;
use super::buckets::BucketSettings;
use super::cluster::ClusterSettings;
use super::mail::MailSettings;
use super::oauth::OAuthSettings;
use super::paired::PairedTexts;
use super::sso::SsoSettings;

/// Certificate and key of the listeners.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    /// The chain, as PEM, the server's own certificate first.
    pub cert: PathBuf,
    /// Its private key, as PEM.
    pub key: PathBuf,
}

/// How log lines look.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// Human-readable.
    Text,
    /// For programs: one JSON object per line.
    Json,
}

/// Bounds of the listeners.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListenerLimits {
    /// Connections to the S3 port at once. When all are in use, a new one replaces an idle one or
    /// waits.
    pub connections: usize,
    /// Bytes of a request's line and headers.
    pub header_bytes: usize,
    /// Time for a request's line and headers to arrive, and for the next request of a kept-alive
    /// connection to begin.
    pub header_timeout: Duration,
    /// Time without a byte after which a body, or a client that stopped reading, is given up.
    pub idle_timeout: Duration,
    /// Bytes per second that an upload must reach over a minute; 0 for no minimum.
    pub upload_rate: u64,
    /// Time for running requests to finish at shutdown.
    pub shutdown_grace: Duration,
}

/// How slowly a client may send a body.
#[derive(Clone, Copy, Debug)]
pub struct BodyLimits {
    /// How long the client may send nothing.
    pub idle: Duration,
    /// Minimum bytes per second, over a minute; 0 for no minimum.
    pub min_rate: u64,
}

/// The settings of the package registries.
#[derive(Clone, Debug)]
pub struct PackageSettings {
    /// Host names that URLs in responses may have.
    pub names: Vec<String>,
    /// How long a deleted version can be restored.
    pub keep_deleted: Duration,
    /// How long layers without an image, and uploads that do not go on, are kept.
    pub keep_unused: Duration,
    /// The most memory for the caches of declarative repositories.
    pub cache_size: usize,
}

impl ListenerLimits {
    /// How slowly a client may send a body.
    pub fn body_limits(&self) -> BodyLimits {
        BodyLimits { idle: self.idle_timeout, min_rate: self.upload_rate }
    }
}

/// All settings, parsed and consistent.
#[derive(Clone)]
pub struct Settings {
    /// Directories of the drives.
    pub drives: Vec<PathBuf>,
    /// Drives from the file or the variable that a higher layer has replaced.
    pub overridden_drives: Vec<PathBuf>,
    /// Whether a start with only empty directories creates a new store. By default it does, unless
    /// something shows that there was one.
    pub create_store: Option<bool>,
    /// From when on it does not, in seconds since the epoch.
    pub create_store_until: Option<usize>,
    /// The file that records that there has been a store.
    pub store_marker: Option<PathBuf>,
    /// Start even if acknowledged commands were lost to rot.
    pub accept_loss: bool,
    /// How several drives protect each other.
    pub protection: coffer_storage_engine::Protection,
    /// The key that seals secrets, if it is not stored on the drive.
    pub store_key: Option<Zeroizing<[u8; 32]>>,
    /// Its ciphertext instead, if the settings give it in wrapped form.
    pub wrapped_store_key: Option<String>,
    /// The file that it was read from.
    pub store_key_file: Option<PathBuf>,
    /// Vault or OpenBao.
    pub key_service: Option<super::KeyServiceSettings>,
    /// Length of a segment on a drive that is yet to be formatted.
    pub segment_size: Option<u64>,
    /// The root account's key, if a file or the environment gives it.
    pub root: Option<Credentials>,
    /// That file.
    pub root_key_file: Option<PathBuf>,
    /// Where S3 is served.
    pub s3_listen: SocketAddr,
    /// The one region that signatures may name.
    pub region: Option<String>,
    /// Domains whose subdomains name buckets.
    pub domains: Vec<String>,
    /// The public URL of the S3 port, if it differs from the address where S3 is served.
    pub s3_url: Option<Endpoint>,
    /// Domains whose subdomains name the websites of buckets.
    pub website_domains: Vec<String>,
    /// What applies to all buckets.
    pub buckets: BucketSettings,
    /// Where health, metrics and the status page are served.
    pub management_listen: SocketAddr,
    /// The public URL of the management port, if it differs from the address where that port is
    /// served.
    pub management_url: Option<Endpoint>,
    /// Host names that the management port answers to, in lower case, including the one in its URL.
    pub management_names: Vec<String>,
    /// The cluster, if there are peers.
    pub cluster: Option<ClusterSettings>,
    /// The package registries.
    pub packages: PackageSettings,
    /// The SMTP relay, if there is one.
    pub mail: Option<MailSettings>,
    /// The LDAP directory, and how closely users follow their identity provider.
    pub sso: SsoSettings,
    /// OIDC, GitHub and web identities.
    pub oauth: OAuthSettings,
    /// Proxies that are trusted to say which client sent a request.
    pub trusted_proxies: Vec<Network>,
    /// What they must send to be trusted, if their address is not enough.
    pub proxy_secret: Option<Secret>,
    /// TLS, on both ports.
    pub tls: Option<TlsFiles>,
    /// TLS on both ports, with a certificate by ACME.
    pub acme: Option<super::AcmeSettings>,
    /// Where traces are sent.
    pub traces: Option<super::TraceSettings>,
    /// How log lines look.
    pub log_format: LogFormat,
    /// Which log lines are written, as a list of directives.
    pub log_level: String,
    /// Bounds of the listeners.
    pub limits: ListenerLimits,
    /// Bytes of request bodies in memory at once, over all uploads.
    pub upload_budget: usize,
    /// How much of the audit is kept.
    pub audit: Retention,
    /// The file to which the audit log is copied.
    pub audit_file: Option<PathBuf>,
    /// Where and when backups are made.
    pub backup: BackupSettings,
    /// The time between two scheduled passes of the scrub.
    pub scrub_every: Option<Duration>,
    /// Each setting as it was written, and where. No secret is among them.
    pub shown: Vec<coffer_mgmt_api::Setting>,
    /// The source of [`Self::paired_values`].
    pub paired: PairedTexts,
    /// Accounts to create at startup.
    pub bootstrap_accounts: Vec<BootstrapAccount>,
    /// Buckets, users and access keys to create once.
    pub provision: Provision,
}

impl Settings {
    /// Whether the ports speak TLS.
    pub fn has_tls(&self) -> bool {
        self.tls.is_some() || self.acme.is_some()
    }

    /// The names in the certificate, if ACME issues it.
    pub fn acme_domains(&self) -> &[String] {
        self.acme.as_ref().map_or(&[], |acme| &acme.domains)
    }

    /// All domains whose subdomains name a bucket. On those hosts, every path is a key.
    pub fn bucket_domains(&self) -> Vec<String> {
        [&self.domains[..], &self.website_domains].concat()
    }
}
