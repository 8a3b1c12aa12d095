//! The one place that connects all parts: it makes a running store from the settings.
//!
//! ```text
//! Settings ─► World ─► Engine ─► Access, Store ─┬─► S3Gateway, Registries ─► S3 port
//!                                           Iam └─► ManagementApi ─► management port
//! ```

mod alerts;
mod cluster_accounts;
pub(crate) mod member;
mod provision;
mod role_changes;
pub(crate) mod store_key;
pub(crate) mod version_file;

use std::sync::Arc;
use std::time::{Duration, Instant};

use coffer_access::{Access, Credentials};
use coffer_alerts::AlertService;
use coffer_connectors::endpoint::Endpoint;
use coffer_connectors::mail::{Login, Mailer};
use coffer_control_plane::job::Jobs;
use coffer_control_plane::reports::Reports;
use coffer_control_plane::share::Shares;
use coffer_control_plane::targets::Targets;
use coffer_control_plane::tiers::Tiers;
use coffer_control_plane::{
    Audit, Bootstrap, BucketDefaults, BucketSettings, ChangeQueue, Forgotten, Iam, KeyChange,
    Repositories,
};
use coffer_environment::config::{MailLogin, MailSettings, PackageSettings, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::address_file::Endpoints;
use coffer_environment::host::{credentials, memory, open_files};
use coffer_environment::text_file::read_text;
use coffer_frontend::observability::health::{
    BucketActivity, ClusterVitals, DeliveryActivity, Lifecycle, Vitals,
};
use coffer_frontend::observability::overview::Overviews;
use coffer_frontend::observability::process::{Maintenance, ServerProcess};
use coffer_frontend::observability::traffic::Counters;
use coffer_frontend::reports::logs::BucketLogs;
use coffer_frontend::routes::gateway::Gateway;
use coffer_frontend::routes::shares::ShareSite;
use coffer_http_common::budget::Budget;
use coffer_mgmt_api::{Place, ServerDefaults, Setting};
use coffer_mgmt_server::{Api, BrowserState, ManagementApi};
use coffer_package_registries::{Registries, RegistriesConfig, StoreHealth};
use coffer_runtime::{SystemClock, SystemRand, TokioRuntime, system_world};
use coffer_s3_gateway::{GatewayConfig, S3Gateway};
use coffer_storage_engine::{
    Engine, EngineConfig, Sizes, StartProgress, StartReport, StoreKeySource,
};
use coffer_transfer::{Deliveries, Imports, SiteService};
use coffer_types::AccountId;
use serde::Serialize;

pub(crate) use self::cluster_accounts::ClusterAccounts;
use self::member::Member;
use self::provision::Provisioner;
pub(crate) use self::role_changes::RoleChanges;
use crate::backup::Backups;
use crate::key_service::KeyServiceClient;
use crate::nodes::ClusterAdmin;

/// A store that serves.
pub(crate) struct OpenStore {
    /// The engine, to be closed at the end.
    pub(crate) engine: Engine,
    /// What answers S3 requests.
    pub(crate) gateway: Arc<Gateway>,
    /// Its part in a cluster; `None` without peers.
    pub(crate) member: Option<Member>,
    /// Makes and reads backups.
    pub(crate) backups: Backups,
    /// Background jobs on objects.
    pub(crate) jobs: Jobs,
    pub(crate) imports: Imports,
    pub(crate) deliveries: Deliveries,
    /// The pair of a primary and its standby.
    pub(crate) sites: SiteService,
    /// Accounts and access keys.
    pub(crate) access: Arc<Access>,
    /// The providers of the sign-in page.
    oauth: crate::oauth::Providers,
    /// Share links.
    shares: Shares,
    /// Who did what.
    audit: Arc<Audit>,
    /// The settings as the console shows them.
    settings: Vec<Setting>,
    /// What applies to buckets without settings of their own.
    defaults: ServerDefaults,
    /// Users, sessions and access keys.
    pub(crate) iam: Iam,
    bucket_settings: BucketSettings,
    /// Orders the changes to users, bucket settings and repositories.
    changes: ChangeQueue,
    /// The root account.
    pub(crate) root: AccountId,
    /// Its access key.
    pub(crate) root_key: Credentials,
    /// What the start found and did.
    pub(crate) report: StartReport,
    /// How long the start took.
    pub(crate) took: Duration,
}

/// An open engine whose root account exists.
struct Foundation {
    engine: Engine,
    access: Arc<Access>,
    root_key: Credentials,
    report: StartReport,
    member: Option<Member>,
}

/// Opens the drive, makes sure that the accounts exist, and creates the gateway.
pub(crate) async fn open(
    settings: &Settings,
    config: EngineConfig,
    key_service: Option<&KeyServiceClient>,
) -> Result<OpenStore, Failure> {
    let begun = Instant::now();
    let (engine, report) =
        Engine::open(config, system_world()).await.map_err(|error| Failure::of_start(&error))?;
    if let Err(failure) = configure_engine(&engine, settings, key_service).await {
        // The setting is the cause to report, whether or not the store closes cleanly.
        let _ = engine.close().await;
        return Err(failure);
    }
    // Without a start, nothing could be deleted from a full drive.
    let urgent = engine.urgent();
    let access = Arc::new(Access::load(&urgent).map_err(|error| Failure::from_error(&error))?);
    let root_key = ensure_accounts(settings, &urgent, &access, &report).await?;
    let foundation = Foundation { engine, access, root_key, report, member: None };
    let store = assemble(settings, foundation, begun)?;
    store.sites.check_at_start().await;
    provision::warn(&Provisioner::of(&store).apply(&settings.provision).await);
    note_settings(&store.audit, store.root, &settings.shown).await;
    Ok(OpenStore { took: begun.elapsed(), ..store })
}

fn bucket_activity(engine: &Engine, access: &Access) -> BucketActivity {
    let (key_service, tiers) = (engine.key_service_status(), engine.tiers());
    let unknown =
        [key_service.is_err().then_some("key_service"), tiers.is_err().then_some("tiers")];
    BucketActivity {
        lifecycle: engine.lifecycle_counters(),
        encryption: engine.encryption_counters(),
        store_key_overlaps: engine.store_key_status().is_ok_and(|key| key.previous.is_some()),
        key_service: key_service.unwrap_or_default(),
        tiers: tiers.unwrap_or_default(),
        unknown: unknown.into_iter().flatten().collect(),
        throttled_requests: access.throttled_requests(),
    }
}

/// Creates everything above the engine.
fn assemble(
    settings: &Settings,
    foundation: Foundation,
    begun: Instant,
) -> Result<OpenStore, Failure> {
    let Foundation { engine, access, root_key, report, member } = foundation;
    let oauth = configure_sign_in(settings, &access)?;
    let store = coffer_access::Store::new(engine.clone(), Arc::clone(&access));
    store.keep_metadata_resident(coffer_package_registries::is_metadata);
    start_tiers(&engine, &access);
    store.start_lifecycle();
    access.set_grant_recognizer(|text| coffer_mgmt_api::grants_from_policy(text).is_some());
    let changes = ChangeQueue::new(engine.clone(), Arc::clone(&access), system_world());
    let iam = Iam::new(changes.clone());
    let bucket_settings = BucketSettings::new(changes.clone(), bucket_defaults(settings));
    let root = access.root().expect("a foundation has one").id;
    let config = gateway_config(settings)?;
    let of_registries = registries_config(settings, &config, engine.clone())?;
    let registries = Registries::new(
        of_registries,
        store.clone(),
        Arc::clone(&access),
        iam.clone(),
        bucket_settings.clone(),
        Repositories::new(changes.clone()),
    );
    let shares = Shares::new(engine.clone(), Arc::clone(&access), iam.clone(), system_world());
    let share_site =
        ShareSite::new(shares.clone(), Arc::clone(&config.budget), Arc::new(SystemClock::new()));
    let logs = BucketLogs::new(Reports::new(&store, &bucket_settings), settings);
    let s3 =
        S3Gateway::new(config, store, Arc::clone(&access), iam.clone(), bucket_settings.clone());
    let router = member.as_ref().map(|member| Arc::clone(&member.router));
    let gateway =
        Arc::new(Gateway { s3, registries, share_site, logs, router, engine: engine.clone() });
    let audit = Audit::new(engine.clone(), Arc::clone(&access), settings.audit);
    let audit = Arc::new(audit.with_file(settings.audit_file.is_some()));
    let jobs = Jobs::load(engine.clone(), Arc::clone(&access), system_world());
    let jobs = jobs.map_err(|error| Failure::from_error(&error))?;
    let imports =
        imports(&engine, &access, &gateway.registries, &iam, &bucket_settings, &jobs, settings);
    let log = imports.target_log().clone();
    let backups =
        Backups::new(engine.clone(), Arc::clone(&access), bucket_settings.clone(), log, settings);
    let backups = backups.map_err(|error| Failure::from_error(&error))?;
    let (deliveries, sites) = senders(&gateway.s3, settings)?;
    Ok(OpenStore {
        deliveries,
        sites,
        imports,
        engine,
        gateway,
        member,
        backups,
        jobs,
        access,
        oauth,
        shares,
        audit,
        settings: settings.shown.clone(),
        defaults: server_defaults(settings),
        iam,
        bucket_settings,
        changes,
        root,
        root_key,
        report,
        took: begun.elapsed(),
    })
}

fn start_tiers(engine: &Engine, access: &Arc<Access>) {
    let tiers = Tiers::new(engine.clone(), Arc::clone(access));
    engine.start_tiers(Arc::new(coffer_transfer::tiers::S3Targets::new(tiers, system_world())));
}

fn senders(s3: &S3Gateway, settings: &Settings) -> Result<(Deliveries, SiteService), Failure> {
    let sites = s3.sites();
    sites.set_configuration(settings.paired_values()?);
    let sites = SiteService::new(sites, system_world());
    Ok((Deliveries::new(s3.feeds(), sites.clone(), system_world(), s3.region()), sites))
}

/// Connects the directory and the OAuth providers to `access`.
fn configure_sign_in(
    settings: &Settings,
    access: &Access,
) -> Result<crate::oauth::Providers, Failure> {
    let oauth = crate::oauth::Providers::configure(&settings.oauth, access)?;
    let ldap = settings.sso.ldap.as_ref().map(crate::ldap::provider).transpose()?;
    let providers = ldap.into_iter().chain(oauth.identity_providers());
    access.set_providers(providers.collect(), settings.sso.lease);
    Ok(oauth)
}

fn imports(
    engine: &Engine,
    access: &Arc<Access>,
    registries: &Registries,
    iam: &Iam,
    bucket_settings: &BucketSettings,
    jobs: &Jobs,
    settings: &Settings,
) -> Imports {
    Imports::new(coffer_transfer::Services {
        store: coffer_access::Store::new(engine.clone(), Arc::clone(access)),
        access: Arc::clone(access),
        bucket_settings: bucket_settings.clone(),
        targets: Targets::new(engine.clone(), Arc::clone(access)),
        tiers: Tiers::new(engine.clone(), Arc::clone(access)),
        jobs: jobs.clone(),
        registries: registries.clone(),
        iam: iam.clone(),
        settings: settings.shown.clone(),
        lifecycle_day: settings.buckets.lifecycle_day,
        world: system_world(),
    })
}

/// Writes to the audit log which of these settings have changed.
async fn note_settings(audit: &Audit, root: AccountId, settings: &[Setting]) {
    let set = settings.iter().filter(|setting| setting.source.is_some());
    let set = set.map(|setting| (setting.key.clone(), setting.value.clone())).collect();
    // A full drive has to start all the same.
    if let Err(error) = audit.note_settings(root, set).await {
        tracing::info!(%error, "the settings have changed; a later start writes that to the audit");
    }
}

/// Passes on the settings that the engine takes once it is open.
async fn configure_engine(
    engine: &Engine,
    settings: &Settings,
    key_service: Option<&KeyServiceClient>,
) -> Result<(), Failure> {
    if let Some(day) = settings.buckets.lifecycle_day {
        engine.set_lifecycle_day(day).await.map_err(|error| Failure::from_error(&error))?;
    }
    engine.compress_by_default(settings.buckets.compression);
    // It is never turned off here, because another node may have it.
    if settings.buckets.encrypt_by_default {
        engine.encrypt_by_default(true);
    }
    if let Some(key_service) = key_service {
        key_service.connect(engine, settings).await;
    }
    let is_wrapped = key_service.is_some_and(|it| it.store_key_name().is_some());
    if settings.buckets.encrypt_by_default && settings.store_key.is_none() && !is_wrapped {
        tracing::warn!(
            "encryption.by_default is on, but the store key is on the drives, so a stolen drive \
             can be decrypted: move store.key off the drives and set store_key_file"
        );
    }
    store_key::remove_from_drives(settings, engine).await;
    engine.start_scrubbing(settings.scrub_every);
    warn_of_shared_devices(engine);
    Ok(())
}

fn bucket_defaults(settings: &Settings) -> BucketDefaults {
    BucketDefaults {
        block_public_access: settings.buckets.block_public_access,
        ownership: settings.buckets.object_ownership,
    }
}

fn server_defaults(settings: &Settings) -> ServerDefaults {
    ServerDefaults {
        cors_origins: settings.buckets.cors_origins.clone(),
        website_domains: settings.website_domains.clone(),
        encrypts: settings.buckets.encrypt_by_default,
    }
}

fn warn_of_shared_devices(engine: &Engine) {
    // The status takes time with many buckets, and a single drive shares nothing.
    if engine.drive_folders().len() > 1
        && let Ok(status) = engine.status()
        && let drives = coffer_mgmt_server::shown_drives(&status)
        && let Some(warning) = drives.shared_devices_warning(drives.node.is_some())
    {
        tracing::warn!("{warning}");
    }
}

/// How the engine is opened, by the server and by the offline commands.
pub(crate) fn engine_config(settings: &Settings) -> EngineConfig {
    EngineConfig {
        drives: settings.drives.clone(),
        store_key: match &settings.store_key {
            Some(key) => StoreKeySource::Given(key.clone()),
            None => StoreKeySource::OnDrive,
        },
        sizes: Sizes::ByDrive {
            segment_len: settings.segment_size,
            open_segments: open_files::segments(),
            memory: memory::limit(),
        },
        accept_loss: settings.accept_loss,
        protection: settings.protection,
        progress: StartProgress::default(),
    }
}

/// How a server opens its engine. If the store key is wrapped, this waits for the key service.
pub(crate) async fn start_config(
    settings: &Settings,
    key_service: Option<&KeyServiceClient>,
    progress: StartProgress,
) -> Result<EngineConfig, Failure> {
    let mut config = engine_config(settings);
    if let Some(key_service) = key_service
        && let Some(key) = key_service.wait_for_store_key(settings, &progress).await?
    {
        config.store_key = StoreKeySource::Given(key);
    }
    Ok(EngineConfig { progress, ..config })
}

/// Makes sure that the root account and the configured accounts exist. Returns the key of root.
async fn ensure_accounts(
    settings: &Settings,
    engine: &Engine,
    access: &Access,
    report: &StartReport,
) -> Result<Credentials, Failure> {
    // Each site of a pair has a root key of its own.
    let (engine, mut given) = (&engine.unfenced(), settings.root.clone());
    if !report.formatted && !access.has_root() {
        restore_root(settings, engine, access).await?;
        // The key that clients already have keeps working.
        let in_file =
            || engine.drive_folders().iter().find_map(|drive| credentials::read(drive).ok()?);
        given = given.or_else(in_file).filter(|key| key.check().is_ok());
    }
    let root = Bootstrap::new(access)
        .ensure_root(engine, &SystemRand, given)
        .await
        .map_err(|error| Failure::from_error(&error))?;
    if root.change != KeyChange::Unchanged {
        tracing::info!(access_key = root.access_key, "the root account has a new access key");
    }
    if report.unnamed_buckets > 0 {
        let adopted = engine.adopt_buckets(root.account).await;
        for bucket in adopted.map_err(|error| Failure::from_error(&error))? {
            tracing::warn!(%bucket, "the name of a bucket was lost; this is its new name");
        }
    }
    let valid = Credentials { access_key: root.access_key, secret: root.secret };
    if root.change == KeyChange::Generated && settings.root.is_some() {
        write_only_copy(engine, &valid);
    }
    // Its other accounts are those of the primary.
    if access.is_standby() {
        let noted = Bootstrap::note_as_standby(engine, &settings.bootstrap_accounts).await;
        return noted.map(|()| valid).map_err(|error| Failure::from_error(&error));
    }
    Bootstrap::new(access)
        .ensure_accounts(engine, settings.bootstrap_accounts.clone())
        .await
        .map_err(|error| Failure::from_error(&error))?;
    Ok(valid)
}

/// Writes a root key that was generated because the configured one is outdated. Nobody else has it,
/// and the drives otherwise get no credentials file while a key is configured.
fn write_only_copy(engine: &Engine, key: &Credentials) {
    for drive in engine.drive_folders() {
        if let Err(error) = credentials::synchronize(&drive, key, false) {
            tracing::warn!(%error, "a drive lacks the credentials file");
        }
    }
}

/// The accounts' records are lost, but every bucket still names its owner. Of the owners that are
/// not in the configuration, the one with the most buckets is taken to be root.
async fn restore_root(
    settings: &Settings,
    engine: &Engine,
    access: &Access,
) -> Result<(), Failure> {
    let owners = engine.bucket_owners().map_err(|error| Failure::from_error(&error))?;
    let configured = |id| settings.bootstrap_accounts.iter().any(|account| account.id == id);
    let root = owners.into_iter().filter(|(id, _)| !configured(*id)).max_by_key(|(_, owns)| *owns);
    if let Some((id, _)) = root {
        let restored = Bootstrap::new(access).restore_root(engine, id).await;
        restored.map_err(|error| Failure::from_error(&error))?;
        tracing::warn!(account = %id, "the root account's record was lost and is created again");
    }
    Ok(())
}

/// Call it inside the tokio runtime to use.
fn gateway_config(settings: &Settings) -> Result<GatewayConfig, Failure> {
    let (runtime, clock) = (Arc::new(TokioRuntime::current()), Arc::new(SystemClock::new()));
    let mut config = GatewayConfig::new(Arc::new(SystemRand), runtime, clock);
    config.budget = Budget::new(memory::upload_budget(settings.upload_budget));
    config.url = settings.s3_url.as_ref().map(Endpoint::url);
    if let Some(region) = &settings.region {
        config.region = Some(region.parse().map_err(|error| Failure::from_error(&error))?);
    }
    for domain in &settings.domains {
        config.base_domains.push(domain.parse().map_err(|error| Failure::from_error(&error))?);
    }
    for domain in &settings.website_domains {
        config.website_domains.push(domain.parse().map_err(|error| Failure::from_error(&error))?);
    }
    for origin in &settings.buckets.cors_origins {
        config.cors_origins.push(origin.parse().map_err(|error| Failure::from_error(&error))?);
    }
    config.allow_insecure_customer_keys = settings.buckets.allow_insecure_customer_keys;
    config.is_like_minio = settings.buckets.is_like_minio;
    config.signature_v2 = settings.buckets.signature_v2;
    Ok(config)
}

fn mailer(settings: &MailSettings) -> Result<Arc<Mailer>, Failure> {
    let mailer = match &settings.login {
        None => Mailer::new(&settings.relay, None),
        Some(MailLogin { user, password_file }) => {
            let text = read_text(password_file).map_err(|error| {
                Failure::usage(format!("mail.password_file: {}", error.describe(password_file)))
            })?;
            let password = text.trim_end_matches('\n');
            if password.is_empty() || password.contains(char::is_control) {
                return Err(Failure::usage("mail.password_file must hold one line: the password"));
            }
            Mailer::new(&settings.relay, Some(Login { user, password }))
        }
    };
    mailer.map(Arc::new).map_err(|error| Failure::from_error(&error))
}

fn registries_config(
    settings: &Settings,
    gateway: &GatewayConfig,
    engine: Engine,
) -> Result<RegistriesConfig, Failure> {
    let PackageSettings { mut names, keep_deleted, keep_unused, cache_size } =
        settings.packages.clone();
    // Without names of their own, registries fall back on the whole URL.
    if !names.is_empty() {
        names.extend(settings.s3_url.iter().map(|url| url.host.to_ascii_lowercase()));
    }
    let (budget, url) = (Arc::clone(&gateway.budget), gateway.url.clone());
    let (world, domains) = (system_world(), settings.bucket_domains());
    Ok(RegistriesConfig {
        budget,
        world,
        names,
        url,
        domains,
        keep_deleted,
        keep_unused,
        cache_bytes: cache_size as u64,
        environment: |name| std::env::var(name).ok(),
        mailer: settings.mail.as_ref().map(mailer).transpose()?,
        store_health: Arc::new(move || store_health(&engine)),
    })
}

fn store_health(engine: &Engine) -> StoreHealth {
    if engine.failure().is_some() {
        return StoreHealth::Failed;
    }
    match engine.status() {
        Ok(status) if status.write_refusal.is_none() => StoreHealth::Writable,
        Ok(_) => StoreHealth::RejectsUploads,
        Err(_) => StoreHealth::Failed,
    }
}

impl OpenStore {
    /// What answers requests of the management API of a server with these addresses. Call it inside
    /// the tokio runtime to use: the upkeep begins.
    pub(crate) fn management(
        &self,
        endpoints: &Endpoints,
        lifecycle: &Arc<Lifecycle>,
        requests: Arc<Counters>,
        alerts: &Arc<AlertService>,
    ) -> (ManagementApi, Maintenance) {
        let (clock, engine) = (Arc::new(SystemClock::new()), self.engine.clone());
        let overviews = Overviews::new(
            engine,
            Arc::clone(alerts),
            Arc::clone(&self.access),
            Arc::clone(lifecycle),
            &*clock,
        );
        let process = ServerProcess::new(
            overviews,
            self.settings.clone(),
            self.defaults.clone(),
            Arc::clone(lifecycle),
            requests,
            Arc::clone(&self.access.denials),
        );
        let process = Arc::new(process);
        let maintenance =
            Maintenance::begin(Arc::clone(&process), Arc::clone(&self.audit), self.engine.clone());
        let api = ManagementApi::new(Api {
            store: coffer_access::Store::new(self.engine.clone(), Arc::clone(&self.access)),
            jobs: self.jobs.clone(),
            targets: Targets::new(self.engine.clone(), Arc::clone(&self.access)),
            tiers: Tiers::new(self.engine.clone(), Arc::clone(&self.access)),
            imports: self.imports.clone(),
            deliveries: self.deliveries.clone(),
            sites: self.sites.clone(),
            alerts: Arc::clone(alerts),
            browser: BrowserState::new(system_world()),
            access: Arc::clone(&self.access),
            iam: self.iam.clone(),
            bucket_settings: self.bucket_settings.clone(),
            sign_in_providers: self.oauth.0.clone(),
            shares: self.shares.clone(),
            audit: Arc::clone(&self.audit),
            clock,
            cluster: self.member.as_ref().map(|Member { node, network, .. }| {
                ClusterAdmin::start(
                    node.clone(),
                    Arc::clone(network),
                    Arc::clone(&process),
                    Arc::clone(&self.access),
                )
            }),
            process,
            backups: Arc::new(self.backups.clone()),
            registries: self.gateway.registries.clone(),
            place: Place {
                version: env!("CARGO_PKG_VERSION").to_owned(),
                s3: endpoints.s3.clone(),
                management: endpoints.management.clone(),
                region: endpoints.region.clone(),
            },
            console: endpoints.management.clone(),
        });
        (api, maintenance)
    }

    /// What health and metrics read.
    pub(crate) fn vitals(&self, alerts: Arc<AlertService>) -> Vitals {
        let running = self.engine.clone();
        let (engine, failing) = (self.engine.clone(), self.engine.clone());
        let (imports, deliveries) = (self.imports.clone(), self.deliveries.clone());
        let (backups, jobs) = (self.backups.clone(), self.jobs.clone());
        let (counting, registries) = (self.engine.clone(), self.gateway.registries.clone());
        let declarative = registries.clone();
        let limiter = Arc::clone(&self.access);
        let providers = Arc::clone(&self.access);
        let (listed, sites) = (Arc::clone(&alerts), self.sites.clone());
        let own_site = self.gateway.s3.sites();
        Vitals {
            providers: Box::new(move || providers.provider_status()),
            registries: Box::new(move || registries.metrics()),
            declarative: Box::new(move || declarative.declarative_stats()),
            bucket_activity: Box::new(move || bucket_activity(&counting, &limiter)),
            audit_file: None,
            site: Box::new(move || sites.led_pair()),
            site_record: Box::new(move || own_site.site()),
            alerts: Box::new(move || alerts.latest()),
            background_jobs: Box::new(move || running.job_statuses()),
            reports: self.gateway.logs.counters.clone(),
            backup: Box::new(move || backups.health()),
            jobs: Box::new(move || jobs.stats()),
            imports: Box::new(move || imports.stats()),
            deliveries: Box::new(move || DeliveryActivity {
                totals: deliveries.stats(),
                destinations: listed.destinations(),
            }),
            failure: Box::new(move || failing.failure()),
            status: Box::new(move || Ok(engine.status()?)),
            cluster: self.member.as_ref().map(|member| ClusterVitals {
                node: member.node.clone(),
                accounts_settled: Arc::clone(&member.accounts_settled),
            }),
            report: self.report.clone(),
            start_took: self.took,
        }
    }
}

/// What a check found.
#[derive(Debug, Default, Serialize)]
pub struct CheckReport {
    /// What was looked at, and how much of it there is.
    pub examined: Vec<(String, u64)>,
    /// What is wrong, in words, one line each.
    pub problems: Vec<String>,
    /// What else the reader of the report should know, one line each.
    pub notes: Vec<String>,
}

/// Reads everything on a stopped drive and says what is wrong.
pub(crate) async fn check(settings: &Settings) -> Result<CheckReport, Failure> {
    let mut report = coffer_storage_engine::check(engine_config(settings), system_world())
        .await
        .map_err(|error| Failure::from_error(&error))?;
    if report.problems.is_empty() && report.missing_drives > 0 {
        let missing = report.missing_drives;
        report.notes.push(format!("drives that are missing: {missing}; every object is readable"));
    }
    report.notes.push(version_file::describe(&settings.drives));
    let examined = vec![
        ("versions read".to_owned(), report.versions),
        ("bytes verified".to_owned(), report.bytes),
        ("commands replayed".to_owned(), report.replayed_commands),
    ];
    Ok(CheckReport { examined, problems: report.problems, notes: report.notes })
}

/// Rebuilds the index of a stopped drive. Returns what was built, one line each.
pub(crate) async fn rebuild_index(settings: &Settings) -> Result<Vec<String>, Failure> {
    coffer_storage_engine::rebuild_index(engine_config(settings), system_world())
        .await
        .map_err(|error| Failure::from_error(&error))
}

/// Replaces the lost key of a stopped store, and removes what it had sealed; `None` if it is not
/// lost.
pub(crate) async fn reset_store_key(settings: &Settings) -> Result<Option<Forgotten>, Failure> {
    let (config, world) = (engine_config(settings), system_world());
    coffer_storage_engine::replace_lost_key(&config, &world)
        .map_err(|error| Failure::from_error(&error))?;
    let (engine, _) = Engine::open(engine_config(settings), world)
        .await
        .map_err(|error| Failure::from_error(&error))?;
    let forgotten = coffer_control_plane::forget_secrets(&engine).await;
    engine.close().await.map_err(|error| Failure::from_error(&error))?;
    forgotten.map_err(|error| Failure::from_error(&error))
}
