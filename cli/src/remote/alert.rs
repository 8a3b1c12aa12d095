//! `coffer alert`: the list of alerts, their silences and recipients, and the background jobs.

use std::collections::BTreeMap;

use clap::{ArgGroup, Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time, span};
use coffer_mgmt_api::{
    Alert, AlertKind, AlertSettings, Alerts, BackgroundJobs, CheckStatus, Checks, ListAlerts,
    ListBackgroundJobs, SetAlertSettings, SilenceAlert, TestAlerts, UnsilenceAlert,
};
use coffer_types::Timestamp;
use coffer_types::quantity::{QuantityError, parse_duration};

use super::call_error::CallError;
use super::session::{Run, Session};
use crate::output::{note, warn};
use crate::table::{details, joined, optional, table};
use crate::terminal::one_line;
use crate::values::expiry;

/// How many alerts of one kind `status` and `doctor` print.
const SHOWN_PER_KIND: usize = 5;

#[derive(Subcommand)]
pub(crate) enum AlertCommand {
    /// List the alerts, the silences, and where alerts are sent
    List,
    /// Choose where alerts are sent, and their thresholds; new recipients get a test message
    Set(SetArgs),
    /// Send a test message to every recipient; exit code 3 if one does not accept it
    Test,
    /// Keep an alert out of notifications, the console's badge and metrics until a time
    Silence {
        /// An ID from `coffer alert list`, or a kind such as `nodes` for all of its alerts
        alert: String,
        /// A duration such as 2h or 7d, or a time
        #[arg(long, value_name = "TIME", value_parser = expiry)]
        until: Timestamp,
    },
    /// End a silence now
    Unsilence {
        /// The ID or kind that was silenced
        alert: String,
    },
    /// List the server's background jobs, with their last success and their last error
    Jobs,
}

#[derive(Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true))]
pub(crate) struct SetArgs {
    /// Send alerts to this webhook or broker, created with `coffer target create`; "" for none
    #[arg(long, value_name = "NAME", group = "change")]
    target: Option<String>,
    /// Mail alerts to these addresses, in place of the present ones; "" for none
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', group = "change")]
    mail: Option<Vec<String>>,
    /// Mail alerts to these addresses too
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', group = "change")]
    add_mail: Vec<String>,
    /// Send the start or end of an alert only once it has lasted this long [default: 1min]
    #[arg(long, value_name = "DURATION", value_parser = seconds, group = "change")]
    delay: Option<u64>,
    /// Raise an alert when more than this share of the storage is in use [default: 85]
    #[arg(long, value_name = "PERCENT", group = "change")]
    storage_percent: Option<u8>,
    /// Raise an alert when a change has waited this long for a destination [default: 15min]
    #[arg(long, value_name = "DURATION", value_parser = seconds, group = "change")]
    lag: Option<u64>,
}

fn seconds(text: &str) -> Result<u64, QuantityError> {
    Ok(parse_duration(text)?.as_secs())
}

impl Run for AlertCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => {
                let list = session.call(&(), &ListAlerts {})?;
                session.print(&list, || describe(&list))
            }
            Self::Set(args) => args.run(session),
            Self::Test => test(session),
            Self::Silence { alert, until } => {
                let request = SilenceAlert { alert, until };
                session.call(&(), &request)?;
                let sentence = format!("Silenced {} until {}.", request.alert, date_time(until));
                session.report(&request, &sentence)
            }
            Self::Unsilence { alert } => {
                let request = UnsilenceAlert { alert };
                session.call(&(), &request)?;
                session.report(&request, &format!("Ended the silence of {}.", request.alert))
            }
            Self::Jobs => {
                let list = session.call(&(), &ListBackgroundJobs {})?;
                session.print(&list, || job_table(&list))?;
                if list.missing_nodes.is_empty() {
                    return Ok(());
                }
                let missing = joined(&list.missing_nodes);
                Err(Failure::found(format!("the list lacks the jobs of {missing}")))
            }
        }
    }
}

impl SetArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        session.edit(|| self.save(session))
    }

    fn save(&self, session: &Session) -> Result<(), Failure> {
        let before = session.call(&(), &ListAlerts {})?.settings.mail;
        let kept =
            self.mail.clone().or_else(|| (!self.add_mail.is_empty()).then(|| before.clone()));
        let mail: Option<Vec<_>> = kept.map(|kept| {
            let all = kept.iter().chain(&self.add_mail).map(|address| address.trim().to_owned());
            all.filter(|address| !address.is_empty()).collect()
        });
        let request = SetAlertSettings {
            target: self.target.clone(),
            mail,
            delay_seconds: self.delay,
            storage_percent: self.storage_percent,
            lag_seconds: self.lag,
        };
        let tests = session.call(&(), &request).map_err(with_flag_name)?;
        session.report(&tests, "Saved the settings of alerts.")?;
        let is_dropped = |address: &&String| request.mail.iter().any(|it| !it.contains(address));
        let dropped = joined(before.iter().filter(is_dropped));
        if !dropped.is_empty() {
            warn(&format!("alerts no longer go to {dropped}; --add-mail keeps the others"));
        }
        for check in tests.checks {
            let line = one_line(&format!("{}: {}", check.name, check.detail));
            match check.status {
                CheckStatus::Passed => note(&line),
                _ => warn(&format!("the test failed for {line}")),
            }
        }
        Ok(())
    }
}

/// The server names a rejected value by its JSON field, which the user has never seen.
fn with_flag_name(mut error: CallError) -> CallError {
    if let CallError::Problem(problem) = &mut error {
        for (field, flag) in [
            ("delaySeconds", "--delay, in seconds,"),
            ("storagePercent", "--storage-percent"),
            ("lagSeconds", "--lag, in seconds,"),
        ] {
            problem.detail = problem.detail.replace(field, flag);
        }
    }
    error
}

fn test(session: &Session) -> Result<(), Failure> {
    let tests @ Checks { checks } = &session.call(&(), &TestAlerts {})?;
    if checks.is_empty() {
        return Err(Failure::found("alerts are sent nowhere: see `coffer alert set --help`"));
    }
    let rows =
        checks.iter().map(|it| [format!("{:?}", it.status), it.name.clone(), it.detail.clone()]);
    session.print(tests, || table(["STATUS", "RECIPIENT", "DETAIL"], rows))?;
    match checks.iter().filter(|check| check.status != CheckStatus::Passed).count() {
        0 => Ok(()),
        failed => Err(Failure::found(format!("{} failed", count(failed as u64, "test")))),
    }
}

/// The first alerts of each kind, and a line for each kind that has more. Silenced alerts are
/// counted apart, so that they displace no others.
pub(super) fn fold(alerts: &[Alert]) -> (Vec<&Alert>, Vec<String>) {
    let (mut shown, mut totals) = (Vec::new(), BTreeMap::new());
    for alert in alerts {
        let total = totals.entry((alert.silenced_until.is_some(), &alert.kind)).or_insert(0);
        *total += 1;
        if *total <= SHOWN_PER_KIND {
            shown.push(alert);
        }
    }
    totals.retain(|_, total| *total > SHOWN_PER_KIND);
    let rest = totals.into_iter().map(|((is_silenced, kind), total)| {
        let (more, state) = (total - SHOWN_PER_KIND, if is_silenced { ", silenced" } else { "" });
        format!("and {more} more of the kind {kind}{state}: `coffer alert list` shows all")
    });
    (shown, rest.collect())
}

/// An alert as `status` and `doctor` print it: one sentence, and a line for each detail.
pub(super) fn lines(alert: &Alert) -> Vec<String> {
    let since = alert.since.map(|time| format!(" (since {})", date_time(time)));
    let mut lines = vec![alert.sentence() + &since.unwrap_or_default()];
    lines.extend(detail_lines(alert));
    lines
}

fn detail_lines(alert: &Alert) -> Vec<String> {
    let mut lines = alert.details.clone();
    let more = alert.value.unwrap_or_default().saturating_sub(lines.len() as u64);
    if !lines.is_empty() && more > 0 {
        lines.push(match alert.known_kind() {
            Some(AlertKind::Damaged) => "and more: `coffer object unreadable` lists all".to_owned(),
            _ => format!("and {more} more"),
        });
    }
    lines
}

fn describe(list: &Alerts) -> String {
    let mut sections: Vec<_> = list.alerts.iter().map(describe_alert).collect();
    if sections.is_empty() {
        sections.push("No alerts.\n".to_owned());
    }
    if !list.silences.is_empty() {
        let rows = list.silences.iter().map(|it| [it.alert.clone(), date_time(it.until)]);
        sections.push(table(["SILENCE", "UNTIL"], rows));
    }
    let AlertSettings { target, mail, delay_seconds, storage_percent, lag_seconds } =
        &list.settings;
    let recipients = joined(target.iter().map(ToString::to_string).chain(mail.clone()));
    let sent = if recipients.is_empty() {
        "nowhere; see `coffer alert set --help`".to_owned()
    } else {
        format!("{recipients}, after {}", span(*delay_seconds))
    };
    let thresholds = format!("storage above {storage_percent} %, lag above {}", span(*lag_seconds));
    sections.push(details([("Sent to", sent), ("Thresholds", thresholds)]));
    sections.join("\n")
}

fn describe_alert(alert: &Alert) -> String {
    let mut fields = vec![
        ("Alert", format!("{} ({})", alert.id, alert.severity.as_str())),
        ("Since", optional(alert.since.map(date_time))),
        ("Problem", alert.located_message()),
    ];
    fields.extend(detail_lines(alert).into_iter().map(|line| ("Detail", line)));
    fields.push(("What to do", alert.advice.clone()));
    fields.extend(alert.silenced_until.map(|time| ("Silenced until", date_time(time))));
    details(fields)
}

fn job_table(list: &BackgroundJobs) -> String {
    let rows = list.jobs.iter().map(|job| {
        let error = job.last_error_at.zip(job.last_error.as_ref());
        [
            job.full_name(),
            optional(job.node.as_ref()),
            job.state.clone(),
            optional(job.last_success_at.map(date_time)),
            job.failures.to_string(),
            optional(error.map(|(time, error)| format!("{}: {error}", date_time(time)))),
        ]
    });
    table(["JOB", "NODE", "STATE", "LAST SUCCESS", "FAILURES", "LAST ERROR"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_alerts_of_one_kind_are_counted_and_hide_no_other_kind() {
        let mut alerts = vec![Alert::new(AlertKind::Target, "it fails".to_owned()); 199];
        alerts.push(Alert::new(AlertKind::Clock, "it is wrong".to_owned()));
        let (shown, rest) = fold(&alerts);
        assert_eq!(shown.len(), SHOWN_PER_KIND + 1);
        assert_eq!(rest, ["and 194 more of the kind target: `coffer alert list` shows all"]);
        assert!(fold(&alerts[..SHOWN_PER_KIND]).1.is_empty());
    }
}
