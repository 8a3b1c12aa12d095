//! An open store behind the two ports, and its jobs.
//!
//! | Job | In a cluster, runs on |
//! |---|---|
//! | `credentials` and `endpoints` files, traffic samples, denied requests, download counts | each node |
//! | backup schedule, configured accounts | the leader |
//! | package expiry, object jobs, audit trimming | the leader; they bind themselves to its term |

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::task::JoinSet;

use super::{Handlers, console_access, exposed, print_banner};
use crate::cli::banner::{RootKeySource, StartupInfo};
use crate::config::Settings;
use crate::failure::Failure;
use crate::host::drive_files::DriveFiles;
use crate::host::shutdown::StopRequest;
use crate::host::stdio::StreamWriter;
use crate::observability::process::Maintenance;
use crate::observability::supervisor;
use crate::wiring::{ClusterAccounts, OpenStore};

pub(super) struct Running {
    store: OpenStore,
    jobs: JoinSet<()>,
    maintenance: Maintenance,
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
        let (api, maintenance) = store.management(endpoints, lifecycle, Arc::clone(requests));
        let router = store.member.as_ref().map(|member| Arc::clone(&member.router));
        handlers.management.open(api, router);
        let files = DriveFiles {
            engine: store.engine.clone(),
            endpoints: endpoints.clone(),
            root_key: store.root_key.clone(),
            is_configured: settings.root.is_some(),
        };
        let remove_files = files.keep()?.boxed();
        stop.enable_graceful_stop();
        let mut jobs = JoinSet::new();
        jobs.spawn(store.gateway.registries.clone().keep_up());
        handlers.s3.open(Arc::clone(&store.gateway));
        lifecycle.serving(store.vitals()); // clients send requests as soon as it is ready

        let (engine, backups) = (store.engine.clone(), store.backups.clone());
        jobs.spawn(async move { engine.while_leading(|| backups.clone().follow_schedule()).await });
        if let Some(accounts) = ClusterAccounts::of(settings, &store) {
            jobs.spawn(accounts.run());
        }
        Ok(Self { store, jobs, maintenance, remove_files })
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
            console: console_access(store, &endpoints.management).await,
            key: RootKeySource::of(settings, is_ephemeral.then_some(&store.root_key)),
            is_ephemeral,
            exposed: exposed(settings),
            exec: supervisor::exec(),
            program: &std::env::args().next().unwrap_or_else(|| "coffer".to_owned()),
            report: &store.report,
            took: if store.member.is_some() { handlers.lifecycle.uptime() } else { store.took },
        })
    }

    pub(super) async fn stop_jobs(&mut self) {
        self.jobs.abort_all();
        self.store.backups.stop();
        self.store.jobs.stop().await;
    }

    /// Writes what is only in memory. Call it before the engine closes.
    pub(super) async fn finish(self) {
        self.store.gateway.registries.flush_statistics().await;
        self.maintenance.finish().await;
        // While the drives are still locked: later, they could be the files of the next server.
        self.remove_files.await;
    }
}
