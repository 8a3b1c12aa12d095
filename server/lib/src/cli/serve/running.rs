//! An open store behind the two ports, and the server's jobs. The spec of each job says whether it runs
//! on every node of a cluster or on the leader.

use std::future::pending;
use std::sync::Arc;

use coffer_alerts::{DELIVERY_JOB, LIST_JOB, Notifier};
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_environment::host::credentials::Exposure;
use coffer_environment::host::drive_files::DriveFiles;
use coffer_environment::host::shutdown::StopRequest;
use coffer_environment::host::stdio::StreamWriter;
use coffer_environment::host::store_key_file::ExposedKeys;
use coffer_frontend::observability::process::Maintenance;
use coffer_frontend::observability::supervisor;
use coffer_frontend::reports::schedule::InventorySchedule;
use coffer_storage_engine::jobs::{JobSpec, Step};
use coffer_transfer::Imports;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::task::JoinSet;

use super::{Handlers, console_access, exposed, print_banner};
use crate::audit_file::{self, AuditFileJob};
use crate::cli::banner::{RootKeySource, StartupInfo};
use crate::wiring::store_key::StoreKeyJob;
use crate::wiring::{ClusterAccounts, OpenStore, RoleChanges, version_file};

pub(super) struct Running {
    store: OpenStore,
    jobs: JoinSet<()>,
    maintenance: Maintenance,
    audit_file: Option<AuditFileJob>,
    remove_files: BoxFuture<'static, ()>,
}

impl Running {
    /// Lets requests through to the store, and starts its jobs.
    pub(super) fn start(
        settings: &Settings,
        store: OpenStore,
        handlers: &Handlers,
        stop: &StopRequest,
    ) -> Result<Self, Failure> {
        let Handlers { endpoints, lifecycle, requests, .. } = handlers;
        // A node that reopens its store keeps serving, and reports a broken file as an alert.
        if let Some(path) = settings.audit_file.as_ref().filter(|_| !lifecycle.has_reopened()) {
            audit_file::check_path(path)?;
        }
        version_file::record(&store.engine.drive_folders(), store.report.formatted);
        let exposed_keys = ExposedKeys::of(settings);
        let alerts = store.alerts(settings, &endpoints.management, exposed_keys.clone())?;
        let (api, maintenance) =
            store.management(endpoints, lifecycle, Arc::clone(requests), &alerts);
        let check_alerts = api.alert_job();
        let router = store.member.as_ref().map(|member| Arc::clone(&member.router));
        handlers.management.open(api, router);
        let files = DriveFiles {
            engine: store.engine.clone(),
            endpoints: endpoints.clone(),
            root_key: store.root_key.clone(),
            access: Arc::clone(&store.access),
            configured: settings.root.clone(),
            exposure: Exposure::of(settings),
            exposed_keys,
        };
        let remove_files = files.keep()?.boxed();
        stop.enable_graceful_stop();
        let engine = &store.engine;
        engine.job_runner().include(&handlers.jobs);
        let mut jobs = JoinSet::new();
        #[cfg(debug_assertions)]
        jobs.spawn(coffer_environment::jobs::planted_panics::follow(engine.job_runner().clone()));
        spawn_early_jobs(&store, &mut jobs);
        crate::key_service::spawn_jobs(settings, engine, &mut jobs);
        if let Some((acme, certificate)) = settings.acme.as_ref().zip(lifecycle.certificate.clone())
        {
            jobs.spawn(crate::acme::start(acme, certificate, engine.clone(), store.root)?);
        }
        handlers.s3.open(Arc::clone(&store.gateway));
        let audit_file = settings.audit_file.clone().map(|path| AuditFileJob::start(engine, path));
        let mut vitals = store.vitals(Arc::clone(&alerts));
        vitals.audit_file = audit_file.as_ref().map(AuditFileJob::status);
        lifecycle.serving(vitals); // clients send requests as soon as it is ready

        spawn_late_jobs(settings, &store, &mut jobs);
        jobs.spawn(engine.run_job(JobSpec::every_node(LIST_JOB), check_alerts));
        let send_alerts = move || Notifier::run(Arc::clone(&alerts));
        let delivery = JobSpec::every_node(DELIVERY_JOB).paused_after_restore();
        jobs.spawn(engine.run_job(delivery, send_alerts));
        Ok(Self { store, jobs, maintenance, audit_file, remove_files })
    }

    /// Prints the start message.
    pub(super) async fn announce(
        &self,
        settings: &Settings,
        handlers: &Handlers,
    ) -> Option<StreamWriter> {
        let (store, endpoints) = (&self.store, &handlers.endpoints);
        let is_ephemeral = handlers.lifecycle.is_ephemeral;
        let drives = store.engine.drive_folders();
        print_banner(&StartupInfo {
            drive: drives.first().unwrap_or(&settings.drives[0]),
            others: drives.len().saturating_sub(1),
            endpoints,
            console: console_access(store, handlers).await,
            key: RootKeySource::of(settings, is_ephemeral.then_some(&store.root_key)),
            is_ephemeral,
            exposed: exposed(settings),
            exec: supervisor::exec(),
            program: &std::env::args().next().unwrap_or_else(|| "coffer".to_owned()),
            report: &store.report,
            took: if store.member.is_some() { handlers.lifecycle.uptime() } else { store.took },
        })
    }

    pub(super) fn stop_listeners(&self) {
        self.store.gateway.s3.stop_listeners();
    }

    pub(super) async fn stop_jobs(&mut self) {
        self.stop_listeners();
        self.jobs.abort_all();
        self.store.backups.stop();
        self.store.jobs.stop().await;
    }

    /// Writes what is only in memory. Call it before the engine closes.
    pub(super) async fn finish(self) {
        let gateway = &self.store.gateway;
        futures::future::join(gateway.logs.finish(), gateway.registries.finish()).await;
        self.maintenance.finish().await;
        if let Some(audit_file) = self.audit_file {
            audit_file.finish().await;
        }
        // While the drives are still locked: later, they could be the files of the next server.
        self.remove_files.await;
    }
}

/// The jobs that run before the first S3 request.
fn spawn_early_jobs(store: &OpenStore, jobs: &mut JoinSet<()>) {
    let engine = &store.engine;
    jobs.spawn(store.gateway.registries.clone().keep_up());
    jobs.spawn(store.iam.clone().follow_providers());
    let logs = Arc::clone(&store.gateway.logs);
    let (reports, counters) = (logs.reports.clone(), logs.counters.clone());
    jobs.spawn(engine.run_job(JobSpec::every_node("access-logs"), move || Arc::clone(&logs).run()));
    jobs.spawn(InventorySchedule { reports, jobs: store.jobs.clone(), counters }.run());
}

/// The jobs that start once the server is ready.
fn spawn_late_jobs(settings: &Settings, store: &OpenStore, jobs: &mut JoinSet<()>) {
    let (engine, deliveries) = (&store.engine, store.deliveries.clone());
    jobs.spawn(engine.run_job(JobSpec::leader("deliveries"), move || {
        let deliveries = deliveries.clone();
        async move { deliveries.run().await }
    }));
    let sites = store.sites.clone();
    jobs.spawn(engine.run_job(JobSpec::leader("site"), move || {
        let sites = sites.clone();
        async move { sites.run().await }
    }));
    let sites = store.sites.clone();
    jobs.spawn(engine.run_job(JobSpec::leader("site-comparison").event_driven(), move || {
        let sites = sites.clone();
        async move { sites.run_comparisons().await }
    }));
    let (spec, backups) = (JobSpec::leader("backup-schedule"), store.backups.clone());
    let follow = move || backups.clone().follow_schedule().then(|()| pending());
    jobs.spawn(engine.run_job(spec.event_driven(), follow));
    let imports = store.imports.clone();
    let resume = move || resume_imports(imports.clone());
    jobs.spawn(engine.run_job(JobSpec::leader("import-resumption").paused_after_restore(), resume));
    let (own, copy) = (engine.clone(), settings.clone());
    let rotate = move || StoreKeyJob::new(own.clone(), &copy).run();
    jobs.spawn(engine.run_job(JobSpec::every_node("store-key-rotation"), rotate));
    jobs.spawn(RoleChanges::of(settings, store).run());
    if let Some(accounts) = ClusterAccounts::of(settings, store) {
        jobs.spawn(accounts.run());
    }
}

async fn resume_imports(imports: Imports) {
    Step::begin().end(&imports.resume().inspect_err(|error| {
        tracing::warn!(%error, "cannot look for an import to resume");
    }));
    // It is listed for the whole term, and so is its failure.
    pending::<()>().await;
}
