//! The root key, the configured accounts and the `provision.*` settings in a cluster.
//!
//! A store without peers applies them at its start. In a cluster the leader does, and only while
//! all nodes have the same ones. Otherwise each election could replace the root key.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use aws_lc_rs::digest::{Context, SHA256};
use coffer_access::{Access, Credentials};
use coffer_cluster::{Agreement, Node};
use coffer_control_plane::{Audit, ChangeQueue, Provision, is_retired_root_key};
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_storage_engine::StartReport;
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use coffer_types::AccountId;
use tokio::time::sleep;
use zeroize::Zeroizing;

use super::OpenStore;
use super::member::Member;
use super::provision::Provisioner;

/// How often a start checks what it waits for.
const START_INTERVAL: Duration = Duration::from_millis(50);
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long a node that has a leader stays unready because its configured keys do not work yet.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);
/// Earlier failures may be those of an election.
const FAILURES_BEFORE_WARNING: u64 = 5;

/// What nodes compare. It does not depend on the order of the accounts.
pub(super) fn digest(settings: &Settings) -> [u8; 32] {
    let mut context = Context::new(&SHA256);
    let mut add = |owner: &str, key: &Credentials| {
        for field in [owner, &key.access_key, key.secret.expose()] {
            context.update(field.as_bytes());
            context.update(&[0]);
        }
    };
    if let Some(root) = &settings.root {
        add("", root);
    }
    let mut accounts: Vec<_> = settings.bootstrap_accounts.iter().collect();
    accounts.sort_by_key(|account| account.id);
    for account in accounts {
        add(&format!("{} {}", account.id, account.name), &account.credentials);
    }
    add_provision(&mut context, &settings.provision);
    context.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
}

/// Adds nothing if nothing is declared, so that nodes of earlier releases agree.
fn add_provision(context: &mut Context, provision: &Provision) {
    let mut lines: Vec<_> = provision.buckets.iter().map(|name| format!("bucket {name}")).collect();
    for user in &provision.users {
        let grants = user.bucket_access.as_ref().map_or("", |policy| policy.text());
        lines.push(format!("user {} {grants}", user.name));
        lines.extend(user.policies.iter().map(|policy| format!("policy {} {policy}", user.name)));
    }
    for key in &provision.keys {
        lines.push(format!("key {} {} {}", key.user, key.id, key.secret.expose()));
    }
    lines.sort();
    for line in lines.into_iter().map(Zeroizing::new) {
        context.update(line.as_bytes());
        context.update(&[0]);
    }
}

/// The stored root key. In a new cluster, the first leader creates the accounts without waiting for
/// an agreement: there is nothing to replace yet.
pub(super) async fn root_key(
    settings: &Settings,
    node: &Node,
    access: &Access,
) -> Result<Credentials, Failure> {
    let engine = node.engine().urgent();
    let mut failures = 0;
    loop {
        let term = engine.leader_term();
        access.refresh().map_err(|error| Failure::from_error(&error))?;
        if let Some(key) = access.root_key() {
            return Ok(key);
        }
        if let Some(term) = term {
            let create = super::ensure_accounts(settings, &engine, access, node.report());
            if let Err(error) = term.scope(create).await {
                pause_after(&error, &mut failures).await;
            }
        }
        sleep(START_INTERVAL).await;
    }
}

async fn pause_after(error: &Failure, failures: &mut u64) {
    *failures += 1;
    if *failures == FAILURES_BEFORE_WARNING {
        tracing::warn!(%error, "the configured root key and accounts cannot be applied; retrying");
    }
    sleep(CHECK_INTERVAL).await;
}

/// The job that applies this node's configuration to the cluster.
pub(crate) struct ClusterAccounts {
    settings: Settings,
    member: Member,
    access: Arc<Access>,
    changes: ChangeQueue,
    provisioner: Provisioner,
    audit: Arc<Audit>,
    root: AccountId,
}

impl ClusterAccounts {
    /// `None` without peers.
    pub(crate) fn of(settings: &Settings, store: &OpenStore) -> Option<Self> {
        Some(Self {
            member: store.member.clone()?,
            settings: settings.clone(),
            access: Arc::clone(&store.access),
            changes: store.changes.clone(),
            provisioner: Provisioner::of(store),
            audit: Arc::clone(&store.audit),
            root: store.root,
        })
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        let engine = self.member.node.engine();
        let check = || async {
            tokio::join!(self.settle(), self.warn_of_differences(), self.warn_if_blocked());
        };
        tokio::join!(
            engine.run_job(JobSpec::leader("configured-accounts"), || self.apply_when_agreed()),
            engine.run_job(JobSpec::every_node("settings-comparison"), check),
        );
    }

    async fn apply_when_agreed(&self) {
        let mut failures = 0;
        loop {
            let step = Step::begin();
            if !matches!(self.member.node.settings_agree(), Agreement::All) {
                step.postpone();
                sleep(CHECK_INTERVAL).await;
            } else if let Err(error) = self.apply().await {
                if failures + 1 < FAILURES_BEFORE_WARNING {
                    step.postpone();
                } else {
                    step.fail(&error.to_string());
                }
                pause_after(&error, &mut failures).await;
            } else {
                step.succeed();
                break;
            }
        }
        let mut shared = self.settings.shown.clone();
        shared.retain(|setting| !is_per_node(&setting.key));
        super::note_settings(&self.audit, self.root, &shared).await;
        // It is listed for the whole term.
        std::future::pending::<()>().await;
    }

    async fn apply(&self) -> Result<(), Failure> {
        self.apply_accounts().await?;
        self.provisioner.apply_or_retry(&self.settings.provision).await
    }

    async fn apply_accounts(&self) -> Result<(), Failure> {
        let _changes = self.changes.lock().await;
        self.access.refresh().map_err(|error| Failure::from_error(&error))?;
        // What this node's start has lost is no reason to repair the cluster.
        let report = StartReport::default();
        let engine = self.member.node.engine().urgent();
        super::ensure_accounts(&self.settings, &engine, &self.access, &report).await.map(drop)
    }

    /// Clients use the configured keys as soon as a node is ready, so readiness waits for them.
    async fn settle(&self) {
        let node = &self.member.node;
        let mut last_unready = Instant::now();
        while !self.configured_keys_work()
            && !matches!(node.settings_agree(), Agreement::Differs(_))
            && last_unready.elapsed() < SETTLE_TIMEOUT
        {
            sleep(START_INTERVAL).await;
            if !node.is_ready() {
                last_unready = Instant::now();
            }
        }
        self.member.accounts_settled.store(true, Ordering::Relaxed);
    }

    fn configured_keys_work(&self) -> bool {
        let works = |key: &Credentials| {
            self.access.key(&key.access_key).is_some_and(|stored| stored.secret == key.secret)
        };
        let accounts = self.settings.bootstrap_accounts.iter().map(|account| &account.credentials);
        // A root key that was rotated out will never be applied.
        let engine = self.member.node.engine();
        let root = self
            .settings
            .root
            .iter()
            .filter(|key| !is_retired_root_key(engine, key).unwrap_or(false));
        self.access.refresh().is_ok()
            && root.into_iter().all(works)
            && (self.access.is_standby()
                || (accounts.into_iter().all(works)
                    && self.settings.provision.is_applied(engine, &self.access)))
    }

    /// A node that is away never agrees, so a key that the operator has replaced keeps working.
    async fn warn_if_blocked(&self) {
        let node = &self.member.node;
        let mut last_unready = Instant::now();
        while last_unready.elapsed() < SETTLE_TIMEOUT
            || !matches!(node.settings_agree(), Agreement::Unknown)
        {
            sleep(CHECK_INTERVAL).await;
            if !node.is_ready() {
                last_unready = Instant::now();
            } else if self.configured_keys_work()
                && (self.access.is_standby()
                    || self.access.configured_accounts() == self.settings.bootstrap_accounts.len())
            {
                return;
            }
        }
        tracing::warn!(
            "the configured root key, accounts or provision settings are not in effect, and the \
             previous ones stay valid, because a node is offline: start it with the same settings, \
             or remove it"
        );
    }

    async fn warn_of_differences(&self) {
        let mut has_warned = false;
        loop {
            match jobs::step(async { self.member.node.settings_agree() }).await {
                Agreement::Differs(nodes) if !has_warned => {
                    has_warned = true;
                    tracing::warn!(
                        nodes = nodes.join(","),
                        "other nodes have a different root key, accounts or provision settings; the \
                         stored ones stay valid until all nodes are restarted with the same"
                    );
                }
                Agreement::All => has_warned = false,
                Agreement::Differs(_) | Agreement::Unknown => {}
            }
            sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Settings that normally differ between nodes. The audit log would show them as changed at every
/// election.
fn is_per_node(key: &str) -> bool {
    const PREFIXES: [&str; 6] = ["drives", "segment_size", "accept_", "cluster.", "tls.", "log."];
    PREFIXES.iter().any(|prefix| key.starts_with(prefix))
        || ["listen", "_file", ".file"].iter().any(|suffix| key.ends_with(suffix))
}
