//! `coffer site verify`: compares both sites, and shows what differs.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::count;
use coffer_mgmt_api::{
    GetSiteVerification, SettingDifference, SiteVerification, VerificationState, VerifySite,
};

use super::POLL_INTERVAL;
use crate::progress::ProgressLine;
use crate::remote::session::Session;
use crate::terminal::one_line;

const ONLY_HERE: &str = "only at this site";
const ONLY_THERE: &str = "only at the other site";
const DIFFERENT: &str = "different";

#[derive(Args)]
pub(crate) struct Verify {
    /// At the primary: make the standby equal, which moves what only it has into a kept bucket
    #[arg(long)]
    repair: bool,
}

impl Verify {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let result = verify(session, self.repair)?;
        session.print(&result, || describe(&result))?;
        if result.is_equal() {
            return Ok(());
        }
        Err(Failure::failed(if result.repair {
            "the sites still differ: a repair lifts no lock, and replaces no damaged version that is locked or at the primary; `coffer site status` lists the keys that fail"
        } else {
            "the sites differ: run `coffer site verify --repair` at the primary"
        }))
    }
}

/// Compares the sites, and changes nothing.
pub(super) fn compare(session: &Session) -> Result<SiteVerification, Failure> {
    verify(session, false)
}

fn verify(session: &Session, repair: bool) -> Result<SiteVerification, Failure> {
    let (mut now, mut progress) = (session.call(&(), &VerifySite { repair })?, ProgressLine::new());
    loop {
        match now.state {
            VerificationState::Running => {
                progress.show(&format!("Compared {}", count(now.compared_versions, "version")));
            }
            VerificationState::Finished => return Ok(now),
            VerificationState::Failed | VerificationState::NotStarted => {
                let error = now.error.as_deref().unwrap_or("the server or its leader has changed");
                return Err(Failure::failed(format!("the sites were not compared: {error}")));
            }
        }
        std::thread::sleep(POLL_INTERVAL);
        now = session.call(&(), &GetSiteVerification {})?;
    }
}

pub(super) fn describe(result: &SiteVerification) -> String {
    let mut lines =
        vec![format!("Compared {} and the settings.", count(result.compared_versions, "version"))];
    if result.repair {
        lines.push(format!(
            "Repaired {} and {}.",
            count(result.repaired_versions, "version"),
            count(result.repaired_settings, "setting")
        ));
    }
    for bucket in &result.buckets {
        lines.push(format!("Bucket {}:", bucket.name));
        let kinds = [
            (ONLY_HERE, &bucket.only_here),
            (ONLY_THERE, &bucket.only_there),
            (DIFFERENT, &bucket.different),
        ];
        for (how, versions) in kinds.into_iter().filter(|(_, it)| it.count > 0) {
            let (number, keys) = (count(versions.count, "version"), versions.examples.join(", "));
            lines.push(format!("  {how}: {number}, such as {keys}"));
        }
    }
    if result.buckets.iter().any(|it| it.different.count > 0) {
        lines.push(
            "A version is also different if a site cannot read it: see `coffer object unreadable` at both."
                .to_owned(),
        );
    }
    if result.different_settings > 0 {
        lines.push(format!("Settings that differ: {}", result.different_settings));
    }
    for setting in &result.settings {
        let how = match setting.difference {
            SettingDifference::OnlyHere => ONLY_HERE,
            SettingDifference::OnlyThere => ONLY_THERE,
            SettingDifference::Different => DIFFERENT,
        };
        lines.push(format!("  {how}: {} {}", setting.kind, setting.name));
    }
    if result.is_equal() {
        lines.push("The sites are equal.".to_owned());
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}
