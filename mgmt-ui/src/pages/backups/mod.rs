//! Backups: where they go, the running job and the last ones, and what the target has.

mod forms;

use coffer_mgmt_api::{
    Backup, BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState,
    JobState, ListBackups, RestoreBucket, ResumeRestoredStore, SetBackupRemote, VerifyBackups,
};
use leptos::prelude::*;
use leptos::task::spawn_local;

use self::forms::Form;
use crate::api::{self, Question};
use crate::live::{self, Live};
use crate::parts::{self, Mood};
use crate::{browser, format, text};

/// Its address.
pub(crate) const PATH: &str = "/backups";

type Page = parts::Page<Form>;

/// The page.
pub(crate) fn page() -> AnyView {
    let page @ Page { form, sending, .. } = Page::new();
    let (state, listed) = (live::watch::<GetBackupState>(), Live::fixed(None, None));
    // A target may be far away, and charge for each request: it is read again only after a job.
    Effect::new(move |before: Option<Option<_>>| {
        let ended = state.value.with(|state| {
            let mut jobs = state.as_ref()?.jobs.iter();
            Some(jobs.find(|job| job.state != JobState::Running).map(|job| job.began))
        });
        if ended.is_some() && before != Some(ended) {
            listed.value.set(None);
            spawn_local(async move {
                let answer = api::call(&(), &ListBackups::default()).await;
                listed.failed.set(answer.as_ref().err().cloned());
                listed.value.set(answer.ok());
            });
        }
        ended
    });
    let list = parts::loaded(listed, move |listed| {
        let target = state.value.with_untracked(|state| state.as_ref()?.target.clone());
        table(listed, target.as_ref(), page)
    });
    vec![
        parts::head(
            text::backups(),
            text::backups_why(),
            vec![
                parts::age(state),
                parts::anew(move || state.value.get().map(|it| actions(it.target, page))),
            ]
            .into_any(),
        ),
        parts::alert(sending.failed),
        parts::loaded(state, move |state| {
            listed.value.with(|it| summary(state, it.as_ref(), page))
        }),
        parts::within("card", list),
        parts::anew(move || activity(state.value.get()?.jobs)),
        parts::anew(move || form.get().map(|form| untrack(|| forms::sheet(form, page)))),
    ]
    .into_any()
}

fn actions(target: Option<String>, page: Page) -> Vec<AnyView> {
    let mut actions = Vec::new();
    if page.session.may::<SetBackupRemote>() {
        actions.push(page.action("btn", text::remote(), Form::Remote));
    }
    if page.session.may::<VerifyBackups>() && target.is_some() {
        actions
            .push(page.send_action(text::verify(), Question::of(&(), &VerifyBackups::default())));
    }
    if page.session.may::<CreateBackup>() {
        actions.push(page.action(
            "btn main",
            text::back_up(),
            Form::Create(target.unwrap_or_default()),
        ));
    }
    actions
}

fn summary(state: BackupState, listed: Option<&Backups>, page: Page) -> AnyView {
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

fn pause_note(page: Page) -> AnyView {
    let resume = page.session.may::<ResumeRestoredStore>().then(|| {
        page.send_action(text::restore_resume(), Question::of(&(), &ResumeRestoredStore {}))
    });
    let why = text::restore_paused_why().into_any();
    parts::note(Mood::Plain, text::restore_paused(), why, resume.into_any())
}

fn running_or_failed(job: BackupJob, page: Page) -> AnyView {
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

fn table(listed: Backups, target: Option<&String>, page: Page) -> AnyView {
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
            let form = Form::Restore(target.cloned(), number);
            page.opener(text::restore(), text::restore_from(number), form)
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
