//! The tray at the edge of the window: a line for each batch, however many files it has.

use leptos::prelude::*;

use super::batch::{AT_ONCE, Batch, Choice, Phase};
use super::{Uploads, browser};
use crate::icon::{self, icon};
use crate::parts;
use crate::{format, text};

/// How many failures of a batch are listed.
const FAILURES_SHOWN: usize = 20;

/// The tray; nothing while there are no uploads.
pub(crate) fn tray(uploads: Uploads) -> AnyView {
    let view = move || {
        let batches = uploads.batches.get();
        (!batches.is_empty()).then(|| shown(uploads, batches))
    };
    parts::anew(view)
}

fn shown(uploads: Uploads, batches: Vec<Batch>) -> AnyView {
    let all = batches.clone();
    let runs = Memo::new(move |_| all.iter().any(|batch| !batch.shows_over()));
    let pause = move || {
        let paused = uploads.paused.get();
        let (outline, label) = if paused {
            (icon::GO_ON, text::upload_resume())
        } else {
            (icon::PAUSE, text::upload_pause())
        };
        view! {
            <button class="icon" type="button" aria-label=label
                on:click=move |_| uploads.paused.set(!paused)>{icon(outline)}</button>
        }
    };
    let close = move || {
        view! {
            <button class="icon" type="button" aria-label=text::close()
                on:click=move |_| uploads.clear()>{icon(icon::CLOSE)}</button>
        }
    };
    let button = move || if runs.get() { pause().into_any() } else { close().into_any() };
    let all = batches.clone();
    let title = move || match (runs.get(), uploads.paused.get()) {
        (true, true) => text::uploads_paused(),
        (true, false) => text::uploads(),
        _ if all.iter().any(Batch::has_failed) => text::uploads_failed(),
        _ if all.iter().any(|batch| batch.canceled_files() > 0) => text::uploads_canceled(),
        _ => text::uploads_finished(),
    };
    view! {
        <section class="tray" aria-label=text::uploads()>
            <header><h2 aria-live="polite">{title}</h2><span class="spacer"></span>{button}</header>
            <ul>{batches.into_iter().map(|it| line(uploads, it)).collect::<Vec<_>>()}</ul>
            {parts::anew(move || if runs.get() { Some(limit(uploads)) } else { retry(uploads) })}
        </section>
    }
    .into_any()
}

/// The slider that limits parallel requests, to leave bandwidth for other work.
fn limit(uploads: Uploads) -> AnyView {
    let change =
        move |event| uploads.limit.set(event_target_value(&event).parse().unwrap_or(AT_ONCE));
    view! {
        <footer><label class="sub">
            {move || text::upload_parallel(uploads.limit.get())}
            <input type="range" min="1" max=AT_ONCE.to_string()
                value=uploads.limit.get_untracked().to_string() on:input=change />
        </label></footer>
    }
    .into_any()
}

fn retry(uploads: Uploads) -> Option<AnyView> {
    uploads.failures.with_value(|failures| !failures.is_empty()).then(|| {
        let button = parts::button("btn", text::upload_retry_failed(), move || uploads.retry());
        view! { <footer>{button}</footer> }.into_any()
    })
}

fn line(uploads: Uploads, batch: Batch) -> AnyView {
    let (total, files) = (batch.bytes.clone(), batch.files);
    let name = match files {
        1 => format::name(&batch.first),
        _ => text::name_and_more(format::name(&batch.first), files - 1),
    };
    let width = {
        let batch = batch.clone();
        move || {
            let (part, whole) = if batch.shows_over() {
                (batch.done.get() as u64, files as u64)
            } else {
                (batch.sent.get(), batch.bytes.get())
            };
            format::share(part, whole, 100).to_string()
        }
    };
    let figure = {
        let (sent, batch) = (batch.sent.clone(), batch.clone());
        move || {
            if files == 1 && !batch.shows_over() {
                text::upload_bytes(format::bytes(sent.get()), format::bytes(total.get()))
            } else {
                tally(&batch)
            }
        }
    };
    let below = {
        let batch = batch.clone();
        move || below(uploads, &batch)
    };
    view! {
        <li>
            <div><span class="grow" data-server="">{name}</span><span class="sub num">{figure}</span></div>
            <svg viewBox="0 0 100 4" width="100%" height="4" preserveAspectRatio="none"
                aria-hidden="true">
                <rect width="100" height="4" fill="var(--sunken)"></rect>
                <rect width=width height="4" fill="var(--accent)"></rect>
            </svg>
            {below}
        </li>
    }
    .into_any()
}

/// Such as "1 of 3 done, 2 skipped".
fn tally(batch: &Batch) -> String {
    let count = |files: usize| format::count(files as u64);
    let (skipped, failed) = (batch.skipped.get(), batch.failed.with(Vec::len));
    let canceled = batch.canceled_files();
    let mut all = vec![text::done_of_total(count(batch.done.get()), count(batch.files))];
    all.extend((skipped > 0).then(|| text::upload_count_skipped(count(skipped))));
    all.extend((failed > 0).then(|| text::upload_count_failed(count(failed))));
    all.extend((canceled > 0).then(|| text::upload_count_canceled(count(canceled))));
    all.join(", ")
}

/// What the person should know of a batch, or decide.
fn below(uploads: Uploads, batch: &Batch) -> AnyView {
    if let Some((first, more)) = batch.taken.get() {
        return question(batch, format::name(&first), more);
    }
    let failed = batch.failed.get();
    let failures = (!failed.is_empty()).then(|| {
        let more = failed.len().saturating_sub(FAILURES_SHOWN);
        let more = (more > 0).then(|| view! { <li>{text::and_more(more)}</li> });
        let lines = failed.into_iter().take(FAILURES_SHOWN).map(|(key, why)| {
            view! { <li data-server="">{format::name(&key)}": "{parts::words(&why)}</li> }
        });
        view! { <ul class="wrong" role="alert">{lines.collect::<Vec<_>>()}{more}</ul> }
    });
    if batch.shows_over() {
        return failures.into_any();
    }
    let stop = {
        let batch = batch.clone();
        move |_| batch.cancel()
    };
    // A closure, so that progress does not rebuild the list of failures.
    let batch = batch.clone();
    let said = move || match batch.trouble.get() {
        _ if batch.phase.get() == Phase::Canceling => text::upload_canceling(),
        _ if uploads.paused.get() => text::paused(),
        Some(why) => text::upload_retrying(format::sentence(&why)),
        None => speed(&batch),
    };
    view! {
        {failures}
        <div>
            <span class="sub grow">{said}</span>
            <button class="link" type="button" on:click=stop>{text::cancel()}</button>
        </div>
    }
    .into_any()
}

fn speed(batch: &Batch) -> String {
    let sent = batch.sent.get().saturating_sub(batch.found.get());
    let passed = browser::now().as_millis().saturating_sub(batch.begun.as_millis());
    if passed < 1_000 || sent == 0 {
        return String::new();
    }
    let rate = sent * 1_000 / passed;
    let left = batch.bytes.get().saturating_sub(batch.sent.get()) * 1_000 / rate.max(1);
    text::upload_speed(format::bytes(rate), format::lasting(left))
}

fn question(batch: &Batch, first: String, more: usize) -> AnyView {
    let choices = [
        (Choice::KeepBoth, text::upload_keep_both()),
        (Choice::Replace, text::upload_replace()),
        (Choice::Skip, text::upload_skip()),
    ];
    let buttons = choices.map(|(choice, label)| {
        let chosen = batch.choice.clone();
        view! {
            <button class="btn" type="button" on:click=move |_| chosen.set(Some(choice))>
                {label}
            </button>
        }
    });
    let asked =
        text::upload_conflict(if more == 0 { first } else { text::name_and_more(first, more) });
    view! { <p role="alert">{asked}</p><div class="row">{buttons.into_iter().collect::<Vec<_>>()}</div> }
        .into_any()
}
