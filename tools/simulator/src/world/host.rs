//! One of several machines in a world: its own disk and clocks, and one process at a time.

use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::ports::World;
use coffer_types::{Clock, Timestamp};

use super::SimWorld;
use super::process::Process;
use super::runtime::SimRand;
use crate::disk::{Disk, DiskFaults, Restart};
use crate::rng::Rng;
use crate::scene::Scene;

/// A machine. Its tasks run on the world's executor, between those of the other machines.
#[derive(Debug)]
pub(crate) struct Host {
    number: usize,
    rng: Rng,
    /// Counts this machine's processes and the time that its disk takes, and has its clock error.
    scene: Arc<Scene>,
    disk: Disk,
}

impl Host {
    pub(crate) fn new(world: &SimWorld, number: usize, faults: DiskFaults) -> Self {
        let mut rng = Rng::new(world.seed, &format!("host {number}"));
        let scene = Arc::new(Scene::default());
        let disk = Disk::new(rng.any(), faults, Arc::clone(&scene));
        Self { number, rng, scene, disk }
    }

    pub(crate) fn disk(&self) -> &Disk {
        &self.disk
    }

    /// Begins the next process. The previous one must have ended.
    pub(crate) fn boot(&mut self, world: &SimWorld, restart: Restart) -> Process {
        self.disk.restart(restart);
        self.scene.begin();
        Process::new(world, self.number, Arc::clone(&self.scene))
    }

    /// The ports of the process that runs now.
    pub(crate) fn ports(&mut self, world: &SimWorld, process: &Process) -> World {
        let clock = HostClock {
            world: Arc::clone(&world.scene),
            host: Arc::clone(&self.scene),
            started: world.now(),
        };
        World {
            file_system: Arc::new(self.disk.file_system(self.scene.incarnation())),
            runtime: Arc::new(process.clone()),
            clock: Arc::new(clock),
            rand: Arc::new(SimRand::new(self.rng.any())),
        }
    }

    /// Moves this machine's wall clock by milliseconds.
    pub(crate) fn move_wall_clock(&self, millis: i64) {
        self.scene.move_wall_clock(millis);
    }

    /// Prints every operation of the disk from now on.
    pub(crate) fn print_trace(&self) {
        self.scene.print_events();
    }

    /// A hash of all that was written to the disk.
    pub(crate) fn trace_hash(&self) -> u64 {
        self.scene.trace().0
    }
}

/// Monotonic time starts at zero in each process, so it means nothing on another machine.
#[derive(Debug)]
struct HostClock {
    world: Arc<Scene>,
    host: Arc<Scene>,
    started: Duration,
}

impl Clock for HostClock {
    fn wall(&self) -> Timestamp {
        self.host.advance_to(self.world.now());
        Timestamp::from_millis(self.host.wall_millis())
    }

    fn monotonic(&self) -> Duration {
        self.world.now().max(self.host.now()).saturating_sub(self.started)
    }
}
