//! The jobs of a store: they know whether this node leads, and whether the store is in trouble.

use std::sync::Arc;

use futures::future::BoxFuture;

use super::Store;
use super::paused::Paused;
use crate::jobs::{self, Body, JobScope, JobSpec, JobStatus, NodeCondition};
use crate::peers::LeaderTerm;
use crate::ports::Task;

impl Store {
    /// Runs a job in its scope until the future is dropped.
    pub(crate) fn run_job<'a>(&self, spec: JobSpec, body: Body<'a>) -> BoxFuture<'a, ()> {
        let body = if spec.is_paused_after_restore { self.once_resumed(body) } else { body };
        let (store, scope) = (self.clone(), spec.scope);
        let job = self.tasks().runner().register(spec, Arc::new(move || store.is_impaired()));
        if scope == JobScope::EveryNode {
            return job.run(body);
        }
        let store = self.clone();
        Box::pin(async move { store.while_leading(|| job.supervise(&body)).await })
    }

    fn once_resumed<'a>(&self, body: Body<'a>) -> Body<'a> {
        let (store, body) = (self.clone(), Arc::new(body));
        jobs::boxed(move || {
            let (store, body) = (store.clone(), Arc::clone(&body));
            async move {
                store.until_resumed(Paused::Jobs).await;
                body().await;
            }
        })
    }

    /// Like [`Self::run_job`], for a body that gets the store.
    pub(crate) fn job<F: Future<Output = ()> + Send + 'static>(
        &self,
        spec: JobSpec,
        body: impl Fn(Self) -> F + Send + Sync + 'static,
    ) -> Task {
        let store = self.clone();
        self.run_job(spec, jobs::boxed(move || body(store.clone())))
    }

    /// Starts a job that is dropped where it waits when the store closes.
    pub(crate) fn spawn_job<F: Future<Output = ()> + Send + 'static>(
        &self,
        spec: JobSpec,
        body: impl Fn(Self) -> F + Send + Sync + 'static,
    ) {
        self.spawn_as(&spec.clone(), self.job(spec, body));
    }

    /// Runs the future of a job as a task, until the store closes.
    pub(crate) fn spawn_as(&self, spec: &JobSpec, job: Task) {
        let tasks = self.tasks().clone();
        let task = Box::pin(async move { tasks.until_closing(job).await });
        if spec.is_blocking {
            self.world().runtime.spawn_writer(spec.name, task);
        } else {
            self.world().runtime.spawn(spec.name, task);
        }
    }

    pub(crate) fn job_statuses(&self) -> Vec<JobStatus> {
        let is_leader = self.leader_term().is_some();
        self.tasks().runner().statuses(NodeCondition { is_leader, is_impaired: self.is_impaired() })
    }

    /// Whether the store is closing or cannot commit. Health reports that, so jobs need not.
    fn is_impaired(&self) -> bool {
        let has_no_leader =
            self.cluster().is_some_and(|it| it.watch_leadership().get().leader.is_none());
        self.is_closing()
            || has_no_leader
            || (LeaderTerm::current().is_some() && !self.is_in_current_term())
            || self.drives().set().is_read_only()
            || self.checkpoints().failure.get().is_some()
            || self.extents().admit().is_err()
    }
}
