//! Turns texts into [`Settings`]: each value is parsed, then the values are checked against each
//! other.

mod patterns;

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use coffer_access::{Credentials, RefusedCredentials};
use coffer_connectors::endpoint::Endpoint;
use coffer_control_plane::{BootstrapAccount, ROOT_NAME};
use coffer_storage_engine::Protection;
use coffer_storage_engine::audit::Retention;
use coffer_storage_engine::drive::placement::PARITY_MAX;
use coffer_types::{AccountId, AccountName, Network, nearest};
use tracing_subscriber::EnvFilter;
use zeroize::Zeroizing;

use super::buckets::BucketSettings;
use super::env::SecretVariables;
use super::error::{LOG_LEVELS, ValueError};
use super::file::WrittenAccount;
use super::layers::{Layers, Origin, Problem};
use super::paired::PairedTexts;
use super::settings::{ListenerLimits, LogFormat, PackageSettings, Settings, TlsFiles};
use super::sso::SsoSettings;
use super::table::{ROOT_ACCESS_VARIABLE, ROOT_SECRET_VARIABLE, STORE_KEY_VARIABLE};
use super::{
    BackupSettings, ClusterSettings, MailSettings, OAuthSettings, parse_root_key, provision, shown,
    value,
};
use coffer_cli_common::failure::unreadable;
use coffer_cli_common::text_file::{read_bytes, read_text};

/// Parses and checks everything. Returns the settings and what is allowed but unwise.
pub(super) fn settings(
    mut layers: Layers,
    secrets: &SecretVariables,
    accounts: Vec<WrittenAccount>,
    file: Option<&Path>,
) -> Result<(Settings, Vec<Problem>), Vec<Problem>> {
    let cluster = ClusterSettings::parse(&mut layers);
    let mut warnings = layers.take_warnings();
    let accounts_file = file.filter(|_| !accounts.is_empty());
    warnings.extend(readable_secrets(&layers, cluster.as_ref(), accounts_file));
    let root_key_file = layers.path("root_key_file");
    let root = root_key(&mut layers, root_key_file.as_deref(), secrets, &mut warnings);
    let management_url = layers.optional("management.url", value::url);
    let s3_domains = domains(&mut layers, "s3.domains", &[]);
    let website_domains = domains(&mut layers, "s3.website_domains", &s3_domains);
    let s3_url = layers.optional("s3.url", value::url);
    check_url_is_no_website(&mut layers, s3_url.as_ref(), &website_domains);
    let key_service = super::KeyServiceSettings::parse(&mut layers);
    let store_key = store_key(&mut layers, secrets, &mut warnings);
    let settings = Settings {
        drives: layers.drives(&mut warnings),
        overridden_drives: layers.overridden_drives(),
        create_store: layers.optional("create_store", value::switch),
        create_store_until: layers.optional("create_store_until", value::count),
        store_marker: layers.path("store_marker"),
        accept_loss: layers.value("accept_loss", value::switch),
        protection: protection(&mut layers),
        segment_size: layers.optional("segment_size", segment_size),
        store_key: store_key.plain,
        wrapped_store_key: store_key.wrapped,
        key_service,
        store_key_file: layers.path("store_key_file"),
        bootstrap_accounts: bootstrap(&mut layers, accounts, root.as_ref(), file),
        provision: provision::parse(&mut layers, secrets.provision_keys.as_ref(), &mut warnings),
        root,
        root_key_file,
        s3_listen: layers.value("s3.listen", value::address),
        region: layers.optional("s3.region", region),
        website_domains,
        domains: s3_domains,
        mail: MailSettings::parse(&mut layers, s3_url.as_ref()),
        s3_url,
        buckets: BucketSettings::parse(&mut layers),
        management_listen: layers.value("management.listen", value::address),
        management_names: names(&mut layers, "management.names", management_url.as_ref()),
        packages: packages(&mut layers),
        oauth: OAuthSettings::parse(&mut layers),
        sso: SsoSettings::parse(&mut layers),
        cluster,
        management_url,
        trusted_proxies: trusted_proxies(&mut layers, &mut warnings),
        proxy_secret: secrets.proxy_secret.clone(),
        tls: tls(&mut layers),
        acme: super::AcmeSettings::parse(&mut layers),
        traces: super::TraceSettings::parse(&mut layers),
        log_format: layers.value("log.format", log_format),
        log_level: log_filter(&mut layers),
        limits: limits(&mut layers),
        upload_budget: layers.value("limits.upload_budget", upload_budget),
        audit_file: layers.path("audit.file"),
        audit: audit_retention(&mut layers),
        backup: BackupSettings::of(&mut layers),
        scrub_every: layers.value("scrub.every", scrub_every),
        shown: shown::all(&layers),
        paired: PairedTexts::of(&layers),
    };
    check_distinct_ports(&mut layers, &settings);
    warnings.extend(patterns::warnings(&layers));
    if layers.has_problems() { Err(layers.into_problems()) } else { Ok((settings, warnings)) }
}

/// The root key from its file, or else from the environment.
fn root_key(
    layers: &mut Layers,
    file: Option<&Path>,
    secrets: &SecretVariables,
    warnings: &mut Vec<Problem>,
) -> Option<Credentials> {
    match file {
        Some(file) => root_in_file(layers, file, secrets, warnings),
        None => root(layers, secrets),
    }
}

/// Warnings about the files with keys that others may read.
fn readable_secrets(
    layers: &Layers,
    cluster: Option<&ClusterSettings>,
    accounts_file: Option<&Path>,
) -> Vec<Problem> {
    let mut warnings = Vec::new();
    if let Some(cluster) = cluster {
        warn_if_readable(&cluster.key_file, "it holds the cluster key", &mut warnings);
    }
    let keys_file = layers.path(provision::KEYS_FILE);
    for file in accounts_file.into_iter().chain(keys_file.as_deref()) {
        warn_if_readable(file, "it holds secret keys", &mut warnings);
    }
    if let Some(file) = layers.path("key_service.secret_file") {
        warn_if_readable(&file, "it holds the secret for the key service", &mut warnings);
    }
    warnings
}

fn packages(layers: &mut Layers) -> PackageSettings {
    PackageSettings {
        names: names(layers, "packages.names", None),
        keep_deleted: layers.value("packages.keep_deleted", positive_span),
        keep_unused: layers.value("packages.keep_unused", positive_span),
        cache_size: layers.value("packages.cache_size", value::size),
    }
}

fn check_distinct_ports(layers: &mut Layers, settings: &Settings) {
    if settings.s3_listen == settings.management_listen && settings.s3_listen.port() != 0 {
        let origin = layers.origin("management.listen");
        let text = "management.listen and s3.listen are the same address: change one of them";
        layers.problem(origin, text);
    }
}

fn audit_retention(layers: &mut Layers) -> Retention {
    Retention {
        age: layers.value("audit.max_age", audit_age),
        entries: layers.value("audit.max_entries", audit_entries),
    }
}

/// A user who writes `12 m` means months, and `0` no limit: neither may erase the audit.
fn audit_age(text: &str) -> Result<Duration, ValueError> {
    let age = Some(value::span(text)?).filter(|age| *age >= Duration::from_hours(24));
    age.ok_or_else(|| ValueError::ShorterThanDay(text.to_owned()))
}

fn protection(layers: &mut Layers) -> Protection {
    let parity = |text: &str| {
        let parity = text.trim().parse().ok().filter(|parity| (1..=PARITY_MAX).contains(parity));
        parity.ok_or_else(|| ValueError::Parity(text.to_owned()))
    };
    Protection {
        accept_degraded: layers.value("accept_degraded", value::switch),
        parity: layers.optional("parity", parity).unwrap_or(0),
        heal_after: layers.value("heal_after", value::span),
    }
}

/// A user who writes `1 m` means a month, and `0` never: neither may keep the drive busy.
fn scrub_every(text: &str) -> Result<Option<Duration>, ValueError> {
    if text.trim() == "never" {
        return Ok(None);
    }
    let every = value::span(text).map_err(|error| ValueError::ScrubInterval(Box::new(error)))?;
    if every < Duration::from_hours(1) {
        return Err(ValueError::neither(text, "never", "a time of at least an hour, as in 30 d"));
    }
    Ok(Some(every))
}

fn audit_entries(text: &str) -> Result<u64, ValueError> {
    let entries = value::count(text.trim()).ok().map(|it| it as u64).filter(|it| *it >= 100);
    entries.ok_or_else(|| ValueError::unexpected(text, "a number of at least 100"))
}

fn root(layers: &mut Layers, secrets: &SecretVariables) -> Option<Credentials> {
    let (access_key, secret) = match (&secrets.root_access, &secrets.root_secret) {
        (None, None) => return None,
        (Some(access_key), Some(secret)) => (access_key.clone(), secret.clone()),
        (Some(_), None) => {
            let origin = Origin::Variable(ROOT_ACCESS_VARIABLE.to_owned());
            layers.problem(origin, format!("set {ROOT_SECRET_VARIABLE} too, or neither of them"));
            return None;
        }
        (None, Some(_)) => {
            let origin = Origin::Variable(ROOT_SECRET_VARIABLE.to_owned());
            layers.problem(origin, format!("set {ROOT_ACCESS_VARIABLE} too, or neither of them"));
            return None;
        }
    };
    let root = Credentials { access_key, secret };
    if let Err(refused) = root.check() {
        let variable = match refused {
            RefusedCredentials::AccessKey | RefusedCredentials::WellKnownAccessKey(_) => {
                ROOT_ACCESS_VARIABLE
            }
            RefusedCredentials::SecretKey
            | RefusedCredentials::WellKnownSecretKey
            | RefusedCredentials::VariableAsSecretKey
            | RefusedCredentials::SameAsAccessKey => ROOT_SECRET_VARIABLE,
        };
        layers.problem(Origin::Variable(variable.to_owned()), refused.to_string());
    }
    Some(root)
}

fn root_in_file(
    layers: &mut Layers,
    file: &Path,
    secrets: &SecretVariables,
    warnings: &mut Vec<Problem>,
) -> Option<Credentials> {
    warn_if_readable(file, "it holds the root key", warnings);
    let read = || {
        if secrets.root_access.is_some() || secrets.root_secret.is_some() {
            return Err(format!(
                "{ROOT_ACCESS_VARIABLE} or {ROOT_SECRET_VARIABLE} is set too; give the root key \
                 in one place"
            ));
        }
        let text = read_text(file).map_err(|error| error.describe(file))?;
        let root = parse_root_key(&text).map_err(|why| format!("{} {why}", file.display()))?;
        root.check().map_err(|refused| format!("{}: {refused}", file.display()))?;
        Ok(root)
    };
    read().map_err(|text| layers.problem(layers.origin("root_key_file"), text)).ok()
}

/// The store key as the settings give it, if they do.
#[derive(Default)]
struct GivenKey {
    plain: Option<Zeroizing<[u8; 32]>>,
    wrapped: Option<String>,
}

fn store_key(
    layers: &mut Layers,
    secrets: &SecretVariables,
    warnings: &mut Vec<Problem>,
) -> GivenKey {
    let (variable, path) = (&secrets.store_key, layers.path("store_key_file"));
    let origin = match variable {
        Some(_) => Origin::Variable(STORE_KEY_VARIABLE.to_owned()),
        None => layers.origin("store_key_file"),
    };
    let mut read = || {
        let bytes = match (variable, &path) {
            (None, None) => return Ok(GivenKey::default()),
            (Some(_), Some(_)) => {
                return Err("store_key_file is set too; give the key in one place".to_owned());
            }
            (Some(text), None) => Zeroizing::new(text.as_bytes().to_vec()),
            (None, Some(path)) => read_bytes(path).map_err(|error| unreadable(path, &error))?,
        };
        if let Some(ciphertext) = super::key_service::ciphertext_of(&bytes) {
            return Ok(GivenKey { plain: None, wrapped: Some(ciphertext) });
        }
        if let Some(path) = &path {
            warn_if_readable(path, "it holds the store key", warnings);
        }
        let key =
            variable.as_ref().map_or_else(|| value::key_of_file(&bytes), |it| value::key_bytes(it));
        Ok(GivenKey { plain: Some(key.map_err(|error| error.to_string())?), wrapped: None })
    };
    let given = read().map_err(|text| layers.problem(origin.clone(), text)).unwrap_or_default();
    if given.wrapped.is_some() && layers.optional("key_service.store_key", |_| Ok(())).is_none() {
        let text = "this store key is wrapped by a key service, and needs key_service.store_key";
        layers.problem(origin, text);
    }
    given
}

fn warn_if_readable(path: &Path, why: &str, warnings: &mut Vec<Problem>) {
    let Ok(metadata) = path.metadata() else {
        return;
    };
    // A supervisor mounts these for this process alone, and chooses their mode.
    let is_mounted = ["/run/secrets", "/run/credentials"].iter().any(|at| path.starts_with(at));
    if metadata.permissions().mode() & 0o077 != 0 && !is_mounted {
        let text = format!("{why}, and others may read it: chmod 600 {}", path.display());
        warnings.push(Problem { origin: Origin::File(path.to_owned(), 0), text });
    }
}

fn bootstrap(
    layers: &mut Layers,
    written: Vec<WrittenAccount>,
    root: Option<&Credentials>,
    file: Option<&Path>,
) -> Vec<BootstrapAccount> {
    let mut taken: BTreeSet<String> =
        root.map(|root| root.access_key.clone()).into_iter().collect();
    let mut accounts = Vec::new();
    for account in written {
        let path = file.expect("accounts come from a file").to_owned();
        let origin = Origin::File(path, account.line);
        let credentials = account.credentials;
        for unique in [&account.name, &account.canonical_id, &credentials.access_key] {
            if !taken.insert(unique.clone()) {
                layers.problem(origin.clone(), format!("{unique:?} is used twice"));
            }
        }
        if account.name == ROOT_NAME {
            let text = format!("{ROOT_NAME:?} is the name of the root account: choose another one");
            layers.problem(origin.clone(), text);
        }
        if let Err(refused) = credentials.check() {
            layers.problem(origin.clone(), refused.to_string());
        }
        match (AccountName::parse(&account.name), account.canonical_id.parse::<AccountId>()) {
            (Ok(name), Ok(id)) => accounts.push(BootstrapAccount { name, id, credentials }),
            (name, id) => {
                for error in [name.err(), id.err()].into_iter().flatten() {
                    layers.problem(origin.clone(), error.to_string());
                }
            }
        }
    }
    accounts
}

fn region(text: &str) -> Result<String, ValueError> {
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if text.len() <= 64 && text.chars().all(allowed) {
        Ok(text.to_owned())
    } else {
        Err(ValueError::unexpected(text, "a region: use at most 64 of a-z, 0-9 and -"))
    }
}

/// A list of base domains. A host must belong to one domain only, also among those in `taken`.
fn domains(layers: &mut Layers, key: &'static str, taken: &[String]) -> Vec<String> {
    let origin = layers.origin(key);
    let written = layers.written(key).map(|entry| entry.texts.clone()).unwrap_or_default();
    let label = |label: &str| {
        !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    let mut domains: Vec<String> = Vec::new();
    for text in written {
        let domain = text.to_ascii_lowercase();
        let overlaps = |d: &String| *d == domain || is_below(d, &domain) || is_below(&domain, d);
        if !domain.split('.').all(label) {
            let text = format!("{key}: {text:?} is not a domain such as s3.example.com");
            layers.problem(origin.clone(), text);
        } else if taken.iter().any(overlaps) {
            let text = format!("{key}: {text:?} overlaps s3.domains: use a separate domain");
            layers.problem(origin.clone(), text);
        } else if domains.iter().any(overlaps) {
            let text = format!("{key}: {text:?} overlaps another one: keep one of them");
            layers.problem(origin.clone(), text);
        } else {
            domains.push(domain);
        }
    }
    domains
}

fn is_below(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain).is_some_and(|rest| rest.ends_with('.'))
}

/// Every request to such a URL would be answered as one to a website.
fn check_url_is_no_website(layers: &mut Layers, url: Option<&Endpoint>, domains: &[String]) {
    let Some(host) = url.map(|url| url.host.to_ascii_lowercase()) else { return };
    if let Some(domain) = domains.iter().find(|domain| is_below(&host, domain)) {
        let text = format!("s3.url: {host} is below the website domain {domain}: use another host");
        layers.problem(layers.origin("s3.url"), text);
    }
}

fn names(layers: &mut Layers, key: &'static str, url: Option<&Endpoint>) -> Vec<String> {
    let name = |text: &str| {
        let name = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        let refused = || ValueError::unexpected(text, "a name such as console.example.com");
        if value::is_host_name(&name) { Ok(name) } else { Err(refused()) }
    };
    let mut names = layers.each(key, name);
    names.extend(url.and_then(|url| name(&url.host).ok()));
    names
}

fn trusted_proxies(layers: &mut Layers, warnings: &mut Vec<Problem>) -> Vec<Network> {
    let proxies = layers.each("trusted_proxies", |text| {
        Network::parse(text)
            .ok_or_else(|| ValueError::unexpected(text, "an address or a range such as 10.0.0.0/8"))
    });
    if proxies.iter().any(|network| network.holds_all()) {
        let text = "trusted_proxies contains every address, so any client could pretend to have \
                    any address: name only the proxies"
            .to_owned();
        warnings.push(Problem { origin: layers.origin("trusted_proxies"), text });
    }
    proxies
}

fn tls(layers: &mut Layers) -> Option<TlsFiles> {
    match (layers.path("tls.cert"), layers.path("tls.key")) {
        (Some(cert), Some(key)) => Some(TlsFiles { cert, key }),
        (None, None) => None,
        (Some(_), None) => {
            let origin = layers.origin("tls.cert");
            layers.problem(origin, "tls.cert also needs tls.key");
            None
        }
        (None, Some(_)) => {
            let origin = layers.origin("tls.key");
            layers.problem(origin, "tls.key also needs tls.cert");
            None
        }
    }
}

fn log_format(text: &str) -> Result<LogFormat, ValueError> {
    match text {
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(ValueError::neither(text, "text", "json")),
    }
}

fn log_filter(layers: &mut Layers) -> String {
    let level = layers.value("log.level", log_level);
    if layers.value("log.access", value::switch) { format!("{level},access=debug") } else { level }
}

fn log_level(text: &str) -> Result<String, ValueError> {
    for directive in text.split(',') {
        let level = directive.rsplit('=').next().unwrap_or(directive).trim();
        if !LOG_LEVELS.contains(&level) {
            let nearest = nearest(level, LOG_LEVELS);
            return Err(ValueError::LogLevel { word: level.to_owned(), nearest });
        }
    }
    EnvFilter::builder()
        .parse(text)
        .map_err(|error| ValueError::LogFilter { text: text.to_owned(), error })?;
    Ok(text.to_owned())
}

/// A multiple of 1 MiB, with room for at least one batch of the largest size.
fn segment_size(text: &str) -> Result<u64, ValueError> {
    let bytes = at_least(value::size(text)?, 4 << 20, text)? as u64;
    if bytes > 1 << 30 {
        Err(ValueError::above(text, "1 GiB"))
    } else if !bytes.is_multiple_of(1 << 20) {
        Err(ValueError::unexpected(text, "a multiple of 1 MiB"))
    } else {
        Ok(bytes)
    }
}

fn upload_budget(text: &str) -> Result<usize, ValueError> {
    // There must be room for a document of the largest size in addition to uploads.
    at_least(value::size(text)?, 32 << 20, text)
}

fn limits(layers: &mut Layers) -> ListenerLimits {
    ListenerLimits {
        connections: layers.value("limits.connections", |t| {
            let connections = at_least(value::count(t)?, 1, t)?;
            if connections > 1_000_000 {
                Err(ValueError::above(t, "1000000"))
            } else {
                Ok(connections)
            }
        }),
        header_bytes: layers.value("limits.header_bytes", |t| {
            let bytes = at_least(value::size(t)?, 8 << 10, t)?;
            if bytes > 1 << 20 { Err(ValueError::above(t, "1 MiB")) } else { Ok(bytes) }
        }),
        header_timeout: layers.value("limits.header_timeout", positive_span),
        idle_timeout: layers.value("limits.idle_timeout", positive_span),
        upload_rate: layers.value("limits.upload_rate", value::rate),
        shutdown_grace: layers.value("limits.shutdown_grace", value::span),
    }
}

fn positive_span(text: &str) -> Result<Duration, ValueError> {
    let span = value::span(text)?;
    if span.is_zero() { Err(ValueError::Zero(text.to_owned())) } else { Ok(span) }
}

fn at_least(number: usize, least: usize, text: &str) -> Result<usize, ValueError> {
    if number < least {
        Err(ValueError::BelowMinimum { text: text.to_owned(), min: least })
    } else {
        Ok(number)
    }
}
