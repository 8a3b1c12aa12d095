//! A process on one of several machines: tasks that are paused, slowed and ended together.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use coffer_storage_engine::ports::{BlockingTask, Runtime, Task};
use futures::FutureExt;
use futures::future::BoxFuture;

use super::SimWorld;
use super::runtime::SimRuntime;
use crate::scene::Scene;

thread_local! {
    static LOG_CONTEXT: Cell<LogContext> = Cell::default();
}

/// The virtual time and the machine of the task that runs, as the prefix of a log line.
#[derive(Clone, Copy, Debug, Default)]
pub struct LogContext {
    now: Duration,
    host: Option<usize>,
}

impl LogContext {
    /// That of this thread.
    pub fn current() -> Self {
        LOG_CONTEXT.get()
    }

    /// The following lines come from the simulator itself.
    pub(crate) fn enter_simulator(now: Duration) {
        LOG_CONTEXT.set(Self { now, host: None });
    }
}

impl fmt::Display for LogContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:9.4} ", self.now.as_secs_f64())?;
        match self.host {
            Some(host) => write!(f, "n{host}"),
            None => f.write_str("--"),
        }
    }
}

/// A process. Clones are the same process.
#[derive(Clone, Debug)]
pub(crate) struct Process(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    host: usize,
    incarnation: u64,
    scene: Arc<Scene>,
    world: SimRuntime,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    is_paused: bool,
    /// The longest extra wait of a task that uses the disk.
    disk_delay_micros: u64,
    last_task: u64,
    tasks: BTreeMap<u64, Registration>,
}

#[derive(Debug)]
struct Registration {
    name: &'static str,
    /// `None` until the first poll.
    waker: Option<Waker>,
}

impl Process {
    pub(super) fn new(world: &SimWorld, host: usize, scene: Arc<Scene>) -> Self {
        let world = SimRuntime {
            executor: Arc::clone(&world.executor),
            scene: Arc::clone(&world.scene),
            incarnation: world.scene.incarnation(),
        };
        let incarnation = scene.incarnation();
        Self(Arc::new(Shared { host, incarnation, scene, world, state: Mutex::default() }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of its machine.
    pub(crate) fn host(&self) -> usize {
        self.0.host
    }

    /// False from the moment of a power cut, even for the task that is in the middle of a step.
    pub(crate) fn is_alive(&self) -> bool {
        self.0.scene.is_alive(self.0.incarnation)
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_alive() && !self.state().is_paused
    }

    /// Stops or resumes all tasks, like SIGSTOP and SIGCONT. The clocks go on.
    pub(crate) fn set_paused(&self, is_paused: bool) {
        self.state().is_paused = is_paused;
        self.wake_all();
    }

    /// Lets tasks that use the disk wait up to this long between their steps.
    pub(crate) fn set_disk_delay(&self, micros: u64) {
        self.state().disk_delay_micros = micros;
    }

    /// Ends the process: no task takes another step.
    pub(crate) fn kill(&self) {
        if self.is_alive() {
            self.0.scene.end();
        }
        self.wake_all();
    }

    /// The names of the tasks that have not ended.
    pub(crate) fn tasks(&self) -> Vec<&'static str> {
        self.state().tasks.values().map(|task| task.name).collect()
    }

    fn wake_all(&self) {
        for waker in self.state().tasks.values().filter_map(|task| task.waker.as_ref()) {
            waker.wake_by_ref();
        }
    }

    fn add(&self, name: &'static str, task: Task, uses_disk: bool) {
        if !self.is_alive() {
            return;
        }
        let mut state = self.state();
        state.last_task += 1;
        let id = state.last_task;
        state.tasks.insert(id, Registration { name, waker: None });
        drop(state);
        let task = ProcessTask { process: self.clone(), id, name, task, uses_disk, delay: None };
        self.0.world.spawn(name, Box::pin(task));
    }

    /// Lets the time that the disk has taken pass in the world too.
    fn synchronize_time(&self) {
        self.0.world.scene.advance_to(self.0.scene.now());
    }

    /// A wait of up to `micros`, one time in four.
    fn occasional_delay(&self, micros: u64) -> BoxFuture<'static, ()> {
        let executor = &self.0.world.executor;
        let micros = executor.draw(|rng| if rng.chance(1, 4) { rng.below(micros) } else { 0 });
        self.sleep(Duration::from_micros(micros))
    }
}

impl Runtime for Process {
    fn spawn(&self, name: &'static str, task: Task) {
        self.add(name, task, false);
    }

    fn spawn_writer(&self, name: &'static str, task: Task) {
        self.add(name, task, true);
    }

    fn spawn_blocking(&self, name: &'static str, work: BlockingTask) {
        let queued = self.occasional_delay(super::runtime::POOL_MICROS);
        self.add(name, queued.map(|()| work()).boxed(), true);
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.synchronize_time();
        self.0.world.sleep(duration)
    }

    fn pause(&self) -> BoxFuture<'static, ()> {
        self.0.world.pause()
    }
}

/// A task that takes steps only while its process runs.
struct ProcessTask {
    process: Process,
    id: u64,
    name: &'static str,
    task: Task,
    uses_disk: bool,
    delay: Option<BoxFuture<'static, ()>>,
}

impl Future for ProcessTask {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let Self { process, id, name, task, uses_disk, delay } = self.get_mut();
        let now = process.0.world.scene.now();
        LOG_CONTEXT.set(LogContext { now, host: Some(process.host()) });
        if !process.is_alive() {
            return Poll::Ready(());
        }
        let mut state = process.state();
        if let Some(registration) = state.tasks.get_mut(id) {
            registration.waker.get_or_insert_with(|| cx.waker().clone());
        }
        if state.is_paused {
            return Poll::Pending;
        }
        let micros = state.disk_delay_micros;
        drop(state);
        if *uses_disk && micros > 0 {
            ready!(delay.get_or_insert_with(|| process.occasional_delay(micros)).poll_unpin(cx));
        }
        *delay = None;

        process.0.scene.advance_to(now);
        process.0.scene.set_task(name, "");
        let polled = task.poll_unpin(cx);
        process.synchronize_time();
        if !process.is_alive() {
            // A fault has struck one of this step's disk operations.
            process.wake_all();
        }
        polled
    }
}

impl Drop for ProcessTask {
    fn drop(&mut self) {
        self.process.state().tasks.remove(&self.id);
    }
}
