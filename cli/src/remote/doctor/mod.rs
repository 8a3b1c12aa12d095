//! `coffer doctor`: checks of health and proxies, speed tests, and the support bundle.

mod s3;

use std::io::Write;
use std::path::PathBuf;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, latency};
use coffer_mgmt_api::CheckStatus::{Failed, Passed, Warning};
use coffer_mgmt_api::{
    Alert, Check, CheckConnection, GetOverview, ListNodes, Nodes, PROBE_SIZES, PairedSite,
    RunSpeedTest, SiteMember, Speed, State, bundle_parts, bundle_value,
};
use serde::Serialize;
use serde_json::{Value, json};

use super::call_error::CallError;
use super::new_file::NewFile;
use super::session::{S3Args, Session};
use super::{RemoteArgs, alert};
use crate::output::note;
use crate::progress::ProgressLine;
use crate::table::{optional, table};

const HOST_CHANGED: &str =
    "a proxy changes signed headers; in nginx, set `proxy_set_header Host $http_host;`";

#[derive(Args)]
pub(crate) struct DoctorArgs {
    /// Also measure the drives, the links between nodes, and S3; this slows other clients for a few
    /// seconds per node
    #[arg(long)]
    speed: bool,
    /// Save the results, with the server's state, settings and metrics, as JSON without secrets
    #[arg(long, value_name = "FILE")]
    bundle: Option<PathBuf>,
    /// Replace that file if it exists
    #[arg(long, requires = "bundle")]
    overwrite: bool,
    /// Print the results as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    s3: S3Args,
    #[command(flatten)]
    server: RemoteArgs,
}

#[derive(Default, Serialize)]
struct Report {
    checks: Vec<Check>,
    speeds: Vec<Speed>,
}

impl DoctorArgs {
    pub(crate) fn run(self) -> Result<(), Failure> {
        Session::run(self.server.clone(), self.json, |session| {
            if let Some(path) = &self.bundle {
                // A wrong path is rejected before the tests take their time.
                NewFile::create(path, self.overwrite)?;
            }
            let report = self.examine(session)?;
            session.print(&report, || report.describe())?;
            if let Some(path) = &self.bundle {
                let text = format!("{:#}\n", bundle(session, &report));
                let file = NewFile::create(path, self.overwrite)?;
                file.as_file().write_all(text.as_bytes()).map_err(|it| Failure::from_error(&it))?;
                file.commit()?;
                note(&format!("Saved the support bundle as {}.", path.display()));
            }
            let failed_tests =
                report.speeds.iter().filter(|it| it.error.is_some() && !it.skipped).count();
            match report.checks.iter().filter(|check| check.status == Failed).count() + failed_tests
            {
                0 => Ok(()),
                failed => Err(Failure::found(format!("{} failed", count(failed as u64, "check")))),
            }
        })
    }

    fn examine(&self, session: &Session) -> Result<Report, Failure> {
        let mut progress = ProgressLine::new();
        let mut report = Report::default();
        let (list, site) = match health(session, &mut report.checks) {
            Ok(found) => found,
            Err(CallError::Problem(problem)) if problem.code == "InvalidCredentials" => {
                let detail = format!("it was rejected: either the key is wrong, or {HOST_CHANGED}");
                return Ok(report.ending_with(Failed.of("Signature", detail)));
            }
            Err(error) if error.is_denied() => return Err(error.into()),
            Err(error) => {
                return Ok(report.ending_with(Failed.of("Management port", error.to_string())));
            }
        };
        if list.cluster.is_some() && list.leader.is_none() {
            return Ok(report
                .ending_with(Failed.of("Leader", "there is none, so nothing else was checked")));
        }
        progress.show("checking the management port");
        report.checks.extend(management_proxy(session).unwrap_or_else(|error| {
            vec![Warning.of("Management port", format!("not checked: {error}"))]
        }));
        if self.speed {
            for node in list.nodes {
                let request = RunSpeedTest { node: node.address };
                progress.show(&format!(
                    "measuring {}",
                    request.node.as_deref().unwrap_or("the drives")
                ));
                match session.call(&(), &request) {
                    Ok(test) => report.speeds.extend(test.results),
                    Err(error) => report.speeds.push(Speed {
                        node: request.node,
                        target: "drives and links".to_owned(),
                        ..Speed::skipped(&error.to_string())
                    }),
                }
            }
        }
        progress.show("checking S3");
        session.clean_up_on_interrupt()?;
        let client = session.s3(&self.s3)?;
        if site.as_ref().is_none_or(PairedSite::is_primary) {
            s3::examine(&client, self.speed, &mut report);
        } else {
            s3::examine_reads(&client, self.speed, &mut report);
        }
        Ok(report)
    }
}

fn health(
    session: &Session,
    checks: &mut Vec<Check>,
) -> Result<(Nodes, Option<PairedSite>), CallError> {
    let overview = session.call(&(), &GetOverview {})?;
    let alerts = &overview.alerts;
    checks.push(match overview.state {
        State::Serving if alerts.iter().any(Alert::is_failure) => {
            Warning.of("Health", "the store is serving, but it has alerts")
        }
        State::Serving => Passed.of("Health", "the store is healthy"),
        _ => Failed.of("Health", "the store is not healthy: see `coffer status`"),
    });
    checks.extend(overview.site.iter().map(|site| {
        let is_settled = site.is_primary() || site.this.role == SiteMember::STANDBY;
        let status = if is_settled { Passed } else { Warning };
        status.of("Site", site.summary())
    }));
    let (shown, rest) =
        if session.json { (alerts.iter().collect(), Vec::new()) } else { alert::fold(alerts) };
    for alert in shown {
        let name = if alert.silenced_until.is_some() { "Silenced" } else { "Alert" };
        checks.extend(alert::lines(alert).into_iter().map(|line| Warning.of(name, line)));
    }
    checks.extend(rest.into_iter().map(|line| Warning.of("Alert", line)));
    Ok((session.call(&(), &ListNodes::default())?, overview.site))
}

fn management_proxy(session: &Session) -> Result<Vec<Check>, CallError> {
    let url = session.management_url().url();
    let send = |size| session.call(&(), &CheckConnection::of_size(&url, size));
    let mut checks = send(0)?.checks;
    checks.push(body_limit("Console uploads", |size| match send(size) {
        Err(CallError::NotManagementApi(..) | CallError::Broken(..)) => Ok(false),
        result => result.map(|_| true),
    })?);
    Ok(checks)
}

/// `arrives` is false if a proxy has responded in the server's place, or has closed the connection.
fn body_limit<E>(name: &str, arrives: impl Fn(usize) -> Result<bool, E>) -> Result<Check, E> {
    for size in PROBE_SIZES {
        if arrives(size)? {
            return Ok(Check::of_body_limit(name, Some(size)));
        }
    }
    Ok(Check::of_body_limit(name, None))
}

fn bundle(session: &Session, report: &Report) -> Value {
    let mut bundle = json!(report);
    for part in bundle_parts() {
        let body =
            session.client().send_blocking(session.runtime(), "GET", &part.target, Vec::new());
        bundle[part.name] = bundle_value(body.map(Vec::from).map_err(|error| error.to_string()));
    }
    bundle
}

impl Report {
    fn ending_with(mut self, check: Check) -> Self {
        self.checks.push(check);
        self
    }

    fn describe(&self) -> String {
        let rows = self.checks.iter().map(|Check { name, status, detail }| {
            [format!("{status:?}"), name.clone(), detail.clone()]
        });
        let checks = table(["STATUS", "CHECK", "DETAIL"], rows);
        if self.speeds.is_empty() {
            return checks;
        }
        let rate = |rate: Option<u64>| optional(rate.map(|rate| format!("{}/s", bytes(rate))));
        let rows = self.speeds.iter().map(|speed| {
            [
                optional(speed.node.as_ref()),
                speed.target.clone(),
                rate(speed.write),
                rate(speed.read),
                optional(speed.latency_micros.map(latency)),
                optional(speed.error.as_ref()),
            ]
        });
        format!(
            "{checks}\n{}",
            table(["NODE", "TARGET", "WRITE", "READ", "LATENCY", "ERROR"], rows)
        )
    }
}
