//! The end of a run with several drives: no space is leaked, and the promise holds to the full.

use std::time::Duration;

use coffer_storage_engine::check;

use super::{Ended, Failure, FailureKind, Run};
use crate::fleet::Fleet;
use crate::workload::Client;
use crate::world::Restart;

impl Run {
    pub(super) fn end_fleet(&mut self, client: Client, fleet: &Fleet) -> Result<(), Failure> {
        self.part(fleet.recover(&client))?;
        // What a drive has missed of the last process is released by the next one.
        drop(client);
        let client = self.start_again()?;
        let backups = self.backups.clone();
        self.part(async move {
            client.ports.runtime.sleep(Duration::from_secs(8)).await;
            fleet.recover(&client).await;
            if let Some(backups) = &backups {
                backups.make(&client, u64::MAX).await;
            }
            drop(client.engine.close().await);
        })?;
        self.nothing_runs()?;
        self.world.restart(Restart::Process);
        if let Ended::With(checked) = self.part(check(self.config(), self.ports()))?
            && !checked.as_ref().is_ok_and(|it| it.problems.is_empty() && it.unnamed_bytes == 0)
        {
            return Err(Failure::new(
                FailureKind::Wrong,
                format!("the offline check: {checked:?}"),
            ));
        }
        let rebuilt = self.report.rebuilt;
        fleet.lock().do_the_worst();
        let client = self.start_again()?;
        if self.report.rebuilt > rebuilt {
            return Err(Failure::new(FailureKind::Wrong, "a store that was safe lacks an index"));
        }
        self.observe(&client)?;
        self.backups.clone().map_or(Ok(()), |backups| self.restore_all(&backups))
    }

    fn start_again(&mut self) -> Result<Client, Failure> {
        self.world.restart(Restart::Process);
        self.session.lock().cut();
        match self.start()? {
            Ended::With(client) => Ok(client),
            Ended::ByFault => unreachable!("no fault is aimed"),
        }
    }
}
