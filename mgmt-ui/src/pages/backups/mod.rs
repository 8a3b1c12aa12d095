//! Backups: where they go, the running job and the last ones, and what the target has.

mod forms;

use std::sync::Arc;

use coffer_mgmt_api::{
    Backup, BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState,
    JobState, ListBackups, RestoreBucket, ResumeRestoredStore, SetBackupRemote, VerifyBackups,
};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::controls::{load_once, missing_permission};
use super::dialogs::Dialogs;
use crate::api::{self, Question};
use crate::live::{self, Live};
use crate::parts::{self, Mood};
use crate::{browser, format, text};

/// Its address.
pub(crate) const PATH: &str = "/backups";

/// The other targets whose backups are listed at once. The server reads only a few at a time.
const OTHERS_OPEN: usize = 2;

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    parts::flag("--passphrase-file", text::passphrase());
    parts::flag("--change-passphrase", text::backup_change_passphrase());
    parts::flag("--take-over", text::backup_take_over());
    parts::flag("coffer backup create --take-over", text::backup_take_over());
    parts::flag("coffer backup create", text::back_up());
    parts::flag("coffer backup verify", text::verify());
    parts::flag("--as", text::other_name());
    let (state, listed) = (live::watch::<GetBackupState>(), Live::fixed(None, None));
    // A target may be far away, and charge for each request: it is read again only after a job.
    let sources = Memo::new(move |_| {
        state.value.with(|state| {
            let BackupState { jobs, target, other_targets, remote, .. } = state.as_ref()?;
            let ended = jobs.iter().find(|job| job.state != JobState::Running).map(|job| job.began);
            Some((other_targets.clone(), (ended, target.clone(), remote.clone())))
        })
    });
    Effect::new(move || {
        let Some(asked) = sources.get() else { return };
        listed.value.set(None);
        page.sending.failed.set(None);
        spawn_local(async move {
            let answer = api::call(&(), &ListBackups::default()).await;
            // A late response may be about another target.
            if sources.try_get_untracked().flatten() == Some(asked) {
                listed.failed.set(answer.as_ref().err().cloned());
                listed.value.set(answer.ok());
            }
        });
    });
    let list = parts::loaded(listed, move |listed| {
        let target = state.value.with_untracked(|state| state.as_ref()?.target.clone());
        table(listed, target.as_ref(), page)
    });
    let others = move || {
        let targets = sources.get()?.0.into_iter().enumerate();
        let card = |(index, target)| other_target(target, index < OTHERS_OPEN, page);
        Some(untrack(|| targets.map(card).collect::<Vec<_>>()))
    };
    vec![
        parts::head(
            text::backups(),
            text::backups_why(),
            vec![
                parts::age(state),
                parts::anew(move || state.value.get().map(|it| actions(it, page))),
            ]
            .into_any(),
        ),
        parts::alert(page.sending.failed),
        parts::loaded(state, move |state| {
            listed.value.with(|it| summary(state, it.as_ref(), page))
        }),
        parts::within("card", list),
        parts::anew(others),
        parts::anew(move || activity(state.value.get()?.jobs)),
        page.outlet(),
    ]
    .into_any()
}

fn actions(state: BackupState, page: Dialogs) -> Vec<AnyView> {
    let (target, mut actions) = (state.target.clone(), Vec::new());
    if page.session.may::<SetBackupRemote>() {
        actions.push(page.action(
            "btn",
            text::remote(),
            Arc::new(move || forms::remote(page, &state)),
        ));
    }
    if page.session.may::<VerifyBackups>() && target.is_some() {
        let verify = VerifyBackups { target: target.clone() };
        actions.push(page.send_action(text::verify(), Question::of(&(), &verify)));
    }
    if page.session.may::<CreateBackup>() {
        let draw = move || forms::create(page, target.as_deref().unwrap_or_default());
        actions.push(page.action("btn main", text::back_up(), Arc::new(draw)));
    }
    actions
}

/// The backups in a target that is not the default one.
fn other_target(target: String, is_open: bool, page: Dialogs) -> AnyView {
    let (title, is_open) = (text::backups_in(&target), RwSignal::new(is_open));
    let verify = page.session.may::<VerifyBackups>().then(|| {
        let request = Question::of(&(), &VerifyBackups { target: Some(target.clone()) });
        page.sender(text::verify(), text::backups_verify_in(&target), request)
    });
    let list = move || {
        if !is_open.get() {
            let show = parts::button("btn", text::backups_show(), move || is_open.set(true));
            return parts::within("empty", show);
        }
        let (request, target) = (ListBackups { target: Some(target.clone()) }, target.clone());
        let listed = async move { api::call(&(), &request).await };
        load_once(listed, move |listed| table(listed, Some(&target), page))
    };
    // Listing a target by name requires the permission to create backups.
    let inside =
        missing_permission::<CreateBackup>().map_or_else(|| parts::anew(list), parts::nothing);
    parts::card("", title, verify.into_any(), inside)
}

fn summary(state: BackupState, listed: Option<&Backups>, page: Dialogs) -> AnyView {
    let BackupState { target, last: written, next, remote, jobs, paused, .. } = state;
    let now = browser::now();
    let last = listed.and_then(|listed| listed.backups.iter().find_map(|backup| backup.time));
    let is_idle = jobs.iter().all(|job| job.state != JobState::Running);
    let vanished =
        written.filter(|_| is_idle && listed.is_some_and(|it| it.backups.is_empty())).map(|time| {
            let why = text::backups_vanished_why(browser::local(time)).into_any();
            parts::within(
                "card",
                parts::note(Mood::Bad, text::backups_vanished(), why, ().into_any()),
            )
        });
    let if_listed = |value: String| {
        if listed.is_some() && vanished.is_none() { value } else { "–".to_owned() }
    };
    let age = last.map_or_else(text::never, |time| format::capitalized(&format::ago(now, time)));
    let wait = next.map(|time| format::lasting(time.as_millis().saturating_sub(now.as_millis())));
    let target = parts::within("path", target.unwrap_or_else(text::not_set).into_any());
    let figures = parts::figures(vec![
        parts::figure(
            text::last_backup(),
            if_listed(age),
            last.map(browser::local).unwrap_or_default(),
        ),
        parts::figure(
            text::next_backup(),
            wait.map_or_else(text::no_schedule, text::in_time),
            next.map_or_else(text::no_schedule_why, browser::local),
        ),
        parts::figure(
            text::backups_kept(),
            if_listed(listed.map_or(0, |it| it.backups.len()).to_string()),
            String::new(),
        ),
        parts::figure(text::target(), target, remote.unwrap_or_default()),
    ]);
    let newest = jobs.into_iter().next().filter(|job| job.state != JobState::Done);
    let paused = paused.then(|| parts::within("card", pause_note(page)));
    (
        figures,
        paused,
        vanished,
        newest.map(|job| parts::within("card", running_or_failed(job, page))),
    )
        .into_any()
}

fn pause_note(page: Dialogs) -> AnyView {
    let resume = page.session.may::<ResumeRestoredStore>().then(|| {
        page.send_action(text::restore_resume(), Question::of(&(), &ResumeRestoredStore {}))
    });
    let why = text::restore_paused_why().into_any();
    parts::note(Mood::Plain, text::restore_paused(), why, resume.into_any())
}

fn running_or_failed(job: BackupJob, page: Dialogs) -> AnyView {
    let (title, message) = (job.title + ".", parts::words(&job.message));
    if job.state != JobState::Running {
        let mood = if job.canceled { Mood::Plain } else { Mood::Bad };
        return parts::note(mood, title, message, ().into_any());
    }
    let meter = parts::meter(job.message, format::share(job.done, job.expected, 1_000), 0);
    let stop = page.session.may::<CancelBackupJob>();
    let stop = stop.then(|| page.send_action(text::stop(), Question::of(&(), &CancelBackupJob {})));
    parts::note(Mood::Plain, title, (message, meter).into_any(), stop.into_any())
}

fn activity(jobs: Vec<BackupJob>) -> Option<AnyView> {
    let rows = jobs.iter().map(|job| {
        let state = match job.state {
            JobState::Running => parts::badge(Mood::Plain, text::job_running()),
            JobState::Done => parts::badge(Mood::Good, text::job_succeeded()),
            JobState::Damaged => parts::badge(Mood::Bad, text::backup_damaged()),
            JobState::Failed if job.canceled => parts::badge(Mood::Plain, text::job_canceled()),
            JobState::Failed => parts::badge(Mood::Bad, text::failed()),
        };
        let result = parts::folded(job.title.clone(), parts::words(&job.message));
        parts::row(vec![
            parts::cell("wrap", parts::data("", result)),
            parts::cell("", state),
            parts::datum("dim wide", browser::local(job.began)),
        ])
    });
    let columns =
        vec![("", text::job_column()), ("", text::state()), ("wide", text::job_started())];
    (!jobs.is_empty()).then(|| {
        parts::card(
            "",
            text::backup_activity(),
            ().into_any(),
            parts::table(columns, rows.collect()),
        )
    })
}

fn key_badge(is_included: bool) -> AnyView {
    if is_included {
        parts::badge(Mood::Good, text::backup_key_included())
    } else {
        parts::badge(Mood::Warning, text::backup_key_missing())
    }
}

/// What a backup has of the data in tiers, if there was any.
fn tiered_line(backup: &Backup) -> Option<AnyView> {
    let size = (backup.tiered_bytes > 0).then(|| format::bytes(backup.tiered_bytes))?;
    let line =
        if backup.includes_tiers { text::tiers_included(size) } else { text::tiers_left_out(size) };
    Some(parts::within("sub", line.into_any()))
}

fn table(listed: Backups, target: Option<&String>, page: Dialogs) -> AnyView {
    if listed.backups.is_empty() {
        return parts::nothing(text::no_backups());
    }
    let row = |backup: Backup| {
        let tiered = tiered_line(&backup);
        let Backup { number, time, objects, bytes, written, problem, has_store_key, .. } = backup;
        let key = has_store_key.map(key_badge);
        let problem = problem.map(|problem| parts::within("job-error", parts::words(&problem)));
        let figure = |class, text| parts::datum(class, time.map(|_| text).unwrap_or_default());
        let restore = (time.is_some() && page.session.may::<RestoreBucket>()).then(|| {
            let target = target.cloned();
            let draw = Arc::new(move || forms::restore(page, target.clone(), number));
            page.opener(text::restore(), text::restore_from(number), draw)
        });
        parts::row(vec![
            parts::datum("wide", number.to_string()),
            parts::cell("wrap", (time.map(browser::local), problem, tiered).into_any()),
            figure("r wide", format::count(objects)),
            figure("r", format::bytes(bytes)),
            figure("r wide", format::bytes(written)),
            parts::cell("", key.into_any()),
            parts::cell("r", restore.into_any()),
        ])
    };
    let columns = vec![
        ("wide", text::backup_number()),
        ("", text::time()),
        ("r wide", text::objects()),
        ("r", text::size()),
        ("r wide", text::backup_added()),
        ("", text::backup_key()),
        ("unseen", text::restore()),
    ];
    parts::table(columns, listed.backups.into_iter().map(row).collect())
}
