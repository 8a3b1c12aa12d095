//! One run: a world, clients, faults, restarts, and the judgement of all that clients saw.
//!
//! ```text
//! start ──► observe ──► serve until a fault or the end of the budget ──► end
//!   ▲          │                          │
//!   └──────────┴──── cut, kill, failed drive: restart ◄──┘
//! ```
//!
//! A start may be cut as well, any number of times up to the run's share of cuts.

mod drives;
mod restores;

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use coffer_storage_engine::bucket::Compression;
use coffer_storage_engine::ports::World;
use coffer_storage_engine::{Engine, EngineConfig, Limits, Sizes, StoreKeySource, check};
use tokio::sync::mpsc;

use crate::disk::{Aim, DiskFaults, Fault, Fired};
use crate::failure::{Failure, FailureKind, forget_panic, words};
use crate::fleet::{self, Fleet};
use crate::limits;
use crate::model::Violation;
use crate::options::RunOptions;
use crate::place::Place;
use crate::report::RunReport;
use crate::rng::Rng;
use crate::rot;
use crate::scenario;
use crate::scene::Phase;
use crate::workload::{Backups, Client, Kind, SessionHandle, observe, settle_space};
use crate::world::{Restart, SimWorld};

/// The folder of the simulated drive.
const DRIVE: &str = "/drive";
/// A run that needs more starts than this makes no progress.
const STARTS_MAX: u64 = 200;

/// Runs one seed to its end.
pub fn run(seed: u64, options: &RunOptions) -> RunReport {
    forget_panic();
    if let Some(cluster) = &options.cluster {
        return crate::cluster::run(seed, options, cluster);
    }
    if !options.scenarios.is_empty() {
        return scenario::run(seed, options);
    }
    let mut run = Run::new(seed, options);
    let ended = catch_unwind(AssertUnwindSafe(|| run.live()));
    run.report.failure = match ended {
        Ok(Ok(())) => None,
        Ok(Err(failure)) => Some(failure),
        Err(panic) => Some(Failure::new(FailureKind::Panic, words(&*panic))),
    };
    run.report.operations = run.session.lock().answered;
    run.report.disk_faults = run.world.disk().counts();
    run.report.drive_events.extend(run.fleet.iter().flat_map(|fleet| fleet.lock().events.clone()));
    run.report.trace = run.world.trace();
    let report = run.report.clone();
    // Dropping what is left of a world that panicked may panic again.
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(run)))
        && report.failure.is_none()
    {
        let failure = Some(Failure::new(FailureKind::Panic, words(&*panic)));
        return RunReport { failure, ..report };
    }
    report
}

struct Run {
    rng: Rng,
    world: SimWorld,
    session: SessionHandle,
    limits: Limits,
    places: Vec<Place>,
    rot: bool,
    /// In one run of eight, and where faults are aimed at them.
    backups: Option<Backups>,
    /// In one run of five, all faults while serving are failed flushes of uploads. Few of those lose
    /// bytes that are read later, so it takes many to find an error that is ignored.
    fails_flushes: bool,
    fleet: Option<Fleet>,
    cuts_left: u64,
    formatted: bool,
    stopped_by: Fault,
    report: RunReport,
}

/// How a part of a run ended.
enum Ended<T> {
    /// It completed.
    With(T),
    /// The process was stopped and the next one may begin.
    ByFault,
}

impl Run {
    fn new(seed: u64, options: &RunOptions) -> Self {
        let mut rng = Rng::new(seed, "run");
        let faults = DiskFaults { garbage_pages: rng.chance(1, 2), ..DiskFaults::default() };
        let world = SimWorld::new(seed, faults);
        world.disk().make_folder(Path::new(DRIVE));
        if options.trace {
            world.print_trace();
        }
        let report = RunReport::new(seed);
        let mut limits = Self::limits(&mut rng, options);
        let kind = Self::kind(seed, options);
        let wanted = options.places.iter().any(|place| place.needs_backups());
        let backs_up = !options.rot && (wanted || (options.places.is_empty() && seed % 8 == 7));
        let fails_flushes = !options.rot && options.places.is_empty() && !backs_up && seed % 5 == 1;
        if fails_flushes {
            // Without early flushes, their errors could not be ignored.
            limits.write_back = limits.write_back.min(16 << 10);
        }
        if !options.rot && seed % 3 == 2 {
            // As with long index files: they are checked while clients are served.
            limits.index_check_max = 0;
            limits.marked_extents_min = 0;
        }
        let fleet = options.drives.as_ref().map(|drives| {
            limits.look_every = fleet::LOOK_EVERY;
            Fleet::new(seed, rng.between(*drives.start(), *drives.end()), world.disk())
        });
        let flaps = fleet.as_ref().is_some_and(|fleet| fleet.lock().flaps);
        Self {
            fleet,
            backups: backs_up.then(|| Backups::new(seed)),
            fails_flushes,
            world,
            session: SessionHandle::new(seed, options.operations, kind, &limits),
            limits,
            places: options.places.clone(),
            rot: options.rot,
            // What goes wrong between copies of the log takes several starts in a row to show.
            cuts_left: options.cuts * if flaps { 3 } else { 1 },
            formatted: false,
            stopped_by: Fault::PowerCut,
            report,
            rng,
        }
    }

    fn kind(seed: u64, options: &RunOptions) -> Kind {
        let places = &options.places;
        if options.rot {
            Kind::Plain
        } else if places == &[Place::Commit] || (places.is_empty() && seed % 10 == 4) {
            Kind::Commits
        } else if places.iter().any(|place| place.needs_parts()) {
            Kind::Parts
        } else if places.iter().any(|place| place.needs_documents()) {
            Kind::Documents
        } else {
            Kind::Any
        }
    }

    #[cfg(feature = "planted-bugs")]
    fn limits(rng: &mut Rng, options: &RunOptions) -> Limits {
        Limits { planted: options.planted, ..limits::draw(rng) }
    }

    #[cfg(not(feature = "planted-bugs"))]
    fn limits(rng: &mut Rng, _: &RunOptions) -> Limits {
        limits::draw(rng)
    }

    fn live(&mut self) -> Result<(), Failure> {
        self.aim_at_start(Place::FirstStart, 6);
        for _ in 0..STARTS_MAX {
            let Ended::With(client) = self.start()? else {
                continue;
            };
            let Ended::With(()) = self.observe(&client)? else {
                continue;
            };
            let (stopping, budget) = {
                let session = self.session.lock();
                (session.stopping, session.budget)
            };
            if stopping {
                self.leave(&client)?;
                continue;
            }
            if budget == 0 {
                return match self.fleet.clone() {
                    Some(fleet) => self.end_fleet(client, &fleet),
                    None => self.end(client),
                };
            }
            let Ended::With(()) = self.serve(&client)? else {
                continue;
            };
            self.leave(&client)?;
        }
        Err(Failure::new(FailureKind::Wrong, format!("{STARTS_MAX} starts and no end")))
    }

    /// Runs a part of the run. If a fault ends the process, prepares the next one.
    fn part<T>(&mut self, part: impl Future<Output = T>) -> Result<Ended<T>, Failure> {
        let ended = self.world.run(part);
        for Fired { place, fault, .. } in self.world.disk().take_fired() {
            match fault {
                Fault::PowerCut => *self.report.cuts.entry(place).or_default() += 1,
                other => *self.report.other_faults.entry(other).or_default() += 1,
            }
            if matches!(fault, Fault::PowerCut | Fault::Kill) {
                self.stopped_by = fault;
            }
        }
        match self.session.lock().violation.take() {
            Some(Violation::Wrong(text)) => return Err(Failure::of(text)),
            Some(Violation::Undecided(text)) => {
                return Err(Failure::new(FailureKind::Undecided, text));
            }
            None => {}
        }
        let Ok(output) = ended else {
            self.restart(None);
            return Ok(Ended::ByFault);
        };
        Ok(Ended::With(output))
    }

    /// Ends the current process, if it still runs, and prepares the next one.
    fn restart(&mut self, restart: Option<Restart>) {
        let kind = restart.unwrap_or(match self.stopped_by {
            Fault::Kill => Restart::Process,
            _ => Restart::PowerCut,
        });
        self.world.restart(kind);
        self.world.disk().disarm();
        let mut session = self.session.lock();
        session.cut();
        (session.may_fail, session.may_fill) = (false, false);
        drop(session);
        self.fleet.iter().for_each(|fleet| fleet.lock().restart());
        if self.formatted && self.rng.chance(1, 8) {
            self.lose_an_index();
        }
        // Wall clocks get adjusted, and can be wrong.
        if self.rng.chance(1, 4) {
            let minutes = self.rng.below(20);
            let millis = i64::try_from(minutes * 60_000).expect("small");
            self.world.move_wall_clock(if self.rng.chance(1, 2) { millis } else { -millis });
        }
        self.world.enter(if self.formatted { Phase::Recovery } else { Phase::FirstStart });
        let place = if self.formatted { Place::Recovery } else { Place::FirstStart };
        self.aim_at_start(place, 3);
    }

    /// Damages an index while no process runs. This must do no harm, because an index is never the
    /// only copy of anything.
    fn lose_an_index(&mut self) {
        let disk = self.world.disk();
        let folder = self.fleet.as_ref().map_or(DRIVE.into(), |fleet| fleet.lock().any_folder());
        let indexes = disk.files_below(&folder.join("idx"));
        if !indexes.is_empty() {
            let (path, _) = self.rng.pick(&indexes);
            disk.flip(path, 0, 0xFF);
        }
    }

    fn aim_at_start(&mut self, place: Place, one_in: u64) {
        if self.wants(place, one_in) {
            let kill = self.rng.chance(1, 10);
            self.aim(place, if kill { Fault::Kill } else { Fault::PowerCut });
        }
    }

    /// Whether to aim a fault at a place: one time in `one_in` if faults are wanted everywhere,
    /// mostly if they are wanted at this place, and never if they are wanted only at others.
    fn wants(&mut self, place: Place, one_in: u64) -> bool {
        if self.cuts_left == 0 {
            return false;
        }
        if self.places.is_empty() || self.places == [Place::Anywhere] {
            return self.rng.chance(1, one_in);
        }
        self.places.contains(&place) && self.rng.chance(3, 4)
    }

    fn aim(&mut self, place: Place, fault: Fault) {
        // The fleet alone decides which drives fail.
        let fault =
            if self.fleet.is_some() && fault != Fault::Kill { Fault::PowerCut } else { fault };
        let flaps = self.fleet.as_ref().is_some_and(|fleet| fleet.lock().flaps);
        let place =
            if flaps && self.formatted && self.rng.chance(3, 4) { Place::Log } else { place };
        let bits = match place {
            Place::Log => self.rng.between(2, 6),
            Place::Recovery if self.fleet.is_some() => self.rng.between(7, 9),
            Place::Anywhere | Place::FirstStart | Place::Restore => self.rng.between(1, 10),
            Place::Recovery | Place::Backup => self.rng.between(0, 8),
            Place::Upload if fault == Fault::SyncError => self.rng.between(0, 3),
            _ => self.rng.between(0, 6),
        };
        let nth = 1 + self.rng.below(1 << bits);
        if matches!(fault, Fault::SyncError | Fault::WriteError) {
            self.session.lock().may_fail = true;
        }
        self.world.disk().aim(Aim { place, nth, fault });
        self.cuts_left = self.cuts_left.saturating_sub(1);
    }

    /// In one run of ten the scrub runs all the time. Nothing rots there, so it must find nothing.
    fn scrubs(&self) -> bool {
        !self.rot && self.report.seed % 10 == 2
    }

    fn compresses(&self) -> bool {
        !self.rot && matches!(self.report.seed % 7, 1 | 6)
    }

    fn config(&self) -> EngineConfig {
        let config = EngineConfig {
            drives: vec![PathBuf::from(DRIVE)],
            store_key: StoreKeySource::OnDrive,
            sizes: Sizes::Given(self.limits.clone()),
            accept_loss: false,
            protection: coffer_storage_engine::Protection::default(),
            progress: coffer_storage_engine::StartProgress::default(),
        };
        self.fleet.iter().fold(config, |config, fleet| fleet.lock().config(config))
    }

    fn ports(&self) -> World {
        self.fleet.iter().fold(self.world.ports(), |ports, fleet| fleet.lock().ports(ports))
    }

    fn start(&mut self) -> Result<Ended<Client>, Failure> {
        let ports = self.ports();
        let opening = Engine::open(self.config(), ports.clone());
        let Ended::With(opened) = self.part(opening)? else {
            return Ok(Ended::ByFault);
        };
        let (engine, report) = match opened {
            Ok(opened) => opened,
            Err(_) if self.session.lock().may_fail => {
                self.restart(Some(Restart::Process));
                return Ok(Ended::ByFault);
            }
            Err(error) => return Err(Failure::new(FailureKind::Refused, error.to_string())),
        };
        let damage = [report.damage, report.gone].concat();
        if !damage.is_empty() {
            return Err(Failure::new(FailureKind::Refused, damage.join("; ")));
        }
        if report.formatted && self.formatted {
            return Err(Failure::new(FailureKind::Lost, "LOST: the store was formatted again"));
        }
        self.formatted = true;
        self.report.starts += 1;
        self.report.rebuilt += report.rebuilt_indexes.len() as u64;
        self.world.enter(Phase::Serving);
        if self.compresses() {
            // It is off in some processes, so that uploads get parts of both kinds.
            let is_on = !self.report.starts.is_multiple_of(4);
            engine.compress_by_default(if is_on { Compression::All } else { Compression::Off });
        }
        if self.scrubs() {
            engine.start_scrubbing(Some(Duration::from_millis(200)));
            // It is refused if a fault has just failed the drive.
            let _ = engine.begin_scrub();
        }
        let (session, watch) = (self.session.clone(), self.world.watch());
        Ok(Ended::With(Client { engine, ports, watch, session }))
    }

    fn observe(&mut self, client: &Client) -> Result<Ended<()>, Failure> {
        // A fault that was aimed at the start, and did not happen there, may happen here.
        let looked = self.part(observe(client))?;
        self.world.disk().disarm();
        Ok(looked)
    }

    /// Lets clients work until they are done, or until a fault ends the process.
    fn serve(&mut self, client: &Client) -> Result<Ended<()>, Failure> {
        self.aim_while_serving();
        if let Some(fleet) =
            self.fleet.clone().filter(|it| !it.lock().flaps && self.rng.chance(1, 2))
            && let Ended::ByFault = self.part(fleet.recover(client))?
        {
            return Ok(Ended::ByFault);
        }
        let clients = self.session.lock().profile.clients;
        let (done, mut ends) = mpsc::channel::<()>(1);
        for _ in 0..clients {
            let (client, done) = (client.clone(), done.clone());
            let work = async move {
                client.work().await;
                drop(done);
            };
            self.world.ports().runtime.spawn("client", Box::pin(work));
        }
        if let Some(backups) = self.backups.clone() {
            let (client, done) = (client.clone(), done.clone());
            let work = async move {
                backups.make_while_clients_work(&client).await;
                drop(done);
            };
            self.world.ports().runtime.spawn("backup", Box::pin(work));
        }
        if let Some(fleet) = self.fleet.clone() {
            let (client, done) = (client.clone(), done.clone());
            let work = async move {
                fleet.disturb(&client).await;
                drop(done);
            };
            self.world.ports().runtime.spawn("fleet", Box::pin(work));
        }
        drop(done);
        self.part(async move { while ends.recv().await.is_some() {} })
    }

    fn aim_while_serving(&mut self) {
        if self.cuts_left == 0 {
            return;
        }
        if self.fails_flushes {
            return self.aim(Place::Upload, Fault::SyncError);
        }
        let commits = self.session.lock().profile.commits();
        let serving = |place: &Place| match place {
            Place::FirstStart | Place::Recovery | Place::Restore => false,
            Place::Backup => self.backups.is_some(),
            Place::Commit => commits || !self.places.is_empty(),
            _ => true,
        };
        let mut places: Vec<_> = self.places.iter().copied().filter(serving).collect();
        if places.is_empty() {
            places = Place::ALL.into_iter().filter(serving).collect();
            places.extend([Place::Anywhere; 4]);
        }
        let mut place = *self.rng.pick(&places);
        let fault = match self.rng.below(16) {
            0 => Fault::Kill,
            1 | 2 => Fault::SyncError,
            3 => Fault::WriteError,
            _ => Fault::PowerCut,
        };
        if fault == Fault::SyncError && self.places.is_empty() && self.rng.chance(2, 3) {
            // Most flushes are those of the log, but flushes that run beside a writer have their
            // own error path.
            place = Place::Upload;
        }
        self.aim(place, fault);
    }

    /// Ends the process after the budget is used up or the drive has failed: with or without
    /// closing the store, then with or without a power cut.
    fn leave(&mut self, client: &Client) -> Result<(), Failure> {
        self.world.disk().disarm();
        if let Ok(status) = client.engine.status() {
            self.report.checkpoints += status.checkpoints;
            self.report.dumps += status.dumps;
            let passes = [status.scrub.last, status.scrub.running.map(|running| running.pass)];
            let found: u64 = passes.iter().flatten().map(|pass| pass.damaged).sum();
            let is_wrong = (found > 0 && self.fleet.is_none()) || !status.damage.is_empty();
            if is_wrong && (self.scrubs() || self.fleet.is_some()) {
                let text = format!("the scrub finds {found} damaged extents: {:?}", status.damage);
                return Err(Failure::new(FailureKind::Wrong, text));
            }
        }
        if self.rng.chance(1, 2) {
            let closing = self.part(client.engine.close())?;
            let may_fail = self.session.lock().may_fail;
            match closing {
                Ended::With(Err(error)) if !may_fail => {
                    return Err(Failure::new(FailureKind::Wrong, format!("close: {error}")));
                }
                Ended::With(_) => self.nothing_runs()?,
                Ended::ByFault => return Ok(()),
            }
        }
        // A power cut reveals what was only in the page cache.
        let kind = *self.rng.pick(&[Restart::Process, Restart::PowerCut, Restart::PowerCut]);
        self.restart(Some(kind));
        Ok(())
    }

    /// A closed store must have no tasks left, even if its drive has failed.
    fn nothing_runs(&self) -> Result<(), Failure> {
        match self.world.tasks() {
            left if left.is_empty() => Ok(()),
            left => Err(Failure::new(FailureKind::Wrong, format!("after a close: {left:?}"))),
        }
    }

    /// Ends the run, after all operations are done and everything was observed after a restart.
    fn end(&mut self, client: Client) -> Result<(), Failure> {
        let (backups, compresses) = (self.backups.clone(), self.compresses());
        let settled = async {
            settle_space(&client, compresses).await;
            if let Some(backups) = &backups {
                backups.make(&client, u64::MAX).await;
            }
        };
        let _ = self.part(settled)?;
        if self.rot && self.rng.chance(1, 2) {
            // The store is not closed, so the log may hold commands that are in no checkpoint yet.
            drop(client);
            let kind = *self.rng.pick(&[Restart::Process, Restart::PowerCut]);
            self.world.restart(kind);
            return self.let_rot(false);
        }
        let closed = self.part(async move { client.engine.close().await })?;
        if let Ended::With(_) = closed {
            self.nothing_runs()?;
        }
        match closed {
            Ended::With(Err(error)) => {
                Err(Failure::new(FailureKind::Wrong, format!("close: {error}")))
            }
            _ if self.rot => {
                self.world.restart(Restart::PowerCut);
                self.let_rot(true)
            }
            _ => {
                self.check(self.config())?;
                backups.map_or(Ok(()), |backups| self.restore_all(&backups))
            }
        }
    }

    /// The offline check must find nothing wrong with a drive whose store was closed.
    fn check(&mut self, config: EngineConfig) -> Result<(), Failure> {
        self.world.restart(Restart::Process);
        self.world.enter(Phase::Recovery);
        let checked = self.part(check(config, self.world.ports()))?;
        let Ended::With(Ok(report)) = checked else {
            return Err(Failure::new(FailureKind::Refused, "the offline check was refused"));
        };
        if report.problems.is_empty() {
            return Ok(());
        }
        let text = format!("the offline check: {}", report.problems.join("; "));
        Err(Failure::new(FailureKind::Wrong, text))
    }

    /// Lets one piece of each kind of data rot, one at a time, while no process runs.
    fn let_rot(&mut self, is_clean: bool) -> Result<(), Failure> {
        let folder = Path::new(DRIVE);
        let drive = rot::Drive { world: &self.world, config: self.config(), folder, is_clean };
        let Self { session, rng, report, .. } = self;
        rot::trials(&drive, session, rng, &mut report.rot).map_err(Failure::of)
    }
}
