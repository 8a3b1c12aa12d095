//! Backups: where they go, the running job and the last ones, and what the target has.

mod forms;

use coffer_mgmt_api::{
    Backup, BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState,
    JobState, ListBackups, RestoreBucket, SetBackupRemote, VerifyBackups,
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
        parts::head(text::backups(), text::backups_why(), parts::age(state)),
        parts::alert(sending.failed),
        parts::loaded(state, move |state| summary(state, page)),
        parts::card("", text::restore(), ().into_any(), list),
        parts::anew(move || form.get().map(|form| forms::sheet(form, page))),
    ]
    .into_any()
}

fn summary(state: BackupState, page: Page) -> AnyView {
    let BackupState { target, next, remote, jobs } = state;
    let mut acts = Vec::new();
    if page.session.may::<CreateBackup>() {
        let form = Form::Create(target.clone().unwrap_or_default());
        acts.push(page.opener(text::back_up(), text::back_up(), form));
    }
    if page.session.may::<VerifyBackups>() && target.is_some() {
        let verify = move || page.send(Question::of(&(), &VerifyBackups::default()));
        acts.push(parts::act(text::verify(), text::verify(), false, verify));
    }
    if page.session.may::<SetBackupRemote>() {
        acts.push(page.opener(text::remote(), text::remote(), Form::Remote));
    }
    let facts = parts::facts(vec![
        (text::target(), target.unwrap_or_else(text::not_set)),
        (text::next_backup(), next.map_or_else(text::no_schedule, browser::local)),
        (text::remote(), remote.unwrap_or_else(text::not_set)),
    ]);
    let mut inside = vec![parts::within("in", facts)];
    inside.extend(jobs.into_iter().map(|it| job(it, page)));
    parts::card("", text::this_store(), acts.into_any(), inside.into_any())
}

fn job(job: BackupJob, page: Page) -> AnyView {
    let mut how = vec![parts::words(&format::sentence(&job.message))];
    let mut beside = browser::local(job.began).into_any();
    let mood = match job.state {
        JobState::Done => Mood::Good,
        JobState::Damaged | JobState::Failed => Mood::Bad,
        JobState::Running => {
            how.push(parts::meter(job.message, format::share(job.done, job.expected, 1_000), 0));
            if page.session.may::<CancelBackupJob>() {
                let cancel = move || page.send(Question::of(&(), &CancelBackupJob {}));
                beside = parts::act(text::stop(), text::stop(), true, cancel);
            }
            Mood::Plain
        }
    };
    parts::note(mood, job.title + ".", how.into_any(), beside)
}

fn table(listed: Backups, target: Option<&String>, page: Page) -> AnyView {
    if listed.backups.is_empty() {
        return parts::nothing(text::no_backups());
    }
    let row = |Backup { number, time, objects, bytes, written, problem }| {
        let when: Vec<_> = time.map(browser::local).into_iter().chain(problem).collect();
        let figure = |class, text| parts::datum(class, time.map(|_| text).unwrap_or_default());
        let restore = (time.is_some() && page.session.may::<RestoreBucket>()).then(|| {
            let form = Form::Restore(target.cloned(), number);
            page.opener(text::restore(), text::restore_from(number), form)
        });
        parts::row(vec![
            parts::datum("wrap", format!("{number} · {}", when.join(" · "))),
            figure("r wide", format::count(objects)),
            figure("r", format::bytes(bytes)),
            figure("r wide", format::bytes(written)),
            parts::cell("acts", restore.into_any()),
        ])
    };
    let columns = vec![
        ("", text::time()),
        ("r wide", text::objects()),
        ("r", text::size()),
        ("r wide", text::copied()),
        ("r", text::bucket()),
    ];
    parts::table(columns, listed.backups.into_iter().map(row).collect())
}
