//! The dialogs of the object browser. Those that change many objects start a job.

mod clock;
mod delete;
mod naming;
mod rewind;
mod transfer;

use std::cell::RefCell;
use std::rc::Rc;

use coffer_mgmt_api::{CreateJob, JobKind, Versioning};
use coffer_types::{BucketName, ObjectKey};
use leptos::prelude::*;

use super::target::Target;
use super::{Action, BucketPage, OpenDialog, Selected};
use crate::api::Failed;
use crate::pages::controls::blocked_while;
use crate::pages::jobs::Tracker;
use crate::pages::shares::{self, ShareTarget};
use crate::parts::{self, Sending, Sheet};
use crate::{address, format, text, unsaved};

/// How many names a dialog lists.
const NAMES_SHOWN: usize = 5;

/// The function that [`address::navigator`] returns.
type Navigate = Rc<dyn Fn(&str, bool)>;

/// The open dialog, if any.
pub(super) fn view(page: BucketPage) -> AnyView {
    parts::anew(move || {
        let dialog = page.dialog.get()?;
        untrack(|| open(Form::new(page), dialog))
    })
}

fn open(form: Form, dialog: OpenDialog) -> Option<AnyView> {
    Some(match dialog {
        OpenDialog::NewFolder => naming::new_folder(form),
        OpenDialog::Rewind => rewind::choose_time(form),
        OpenDialog::Action(Action::Rename, target) => {
            naming::rename(form, target.single()?.clone())
        }
        OpenDialog::Action(Action::Copy, target) => transfer::view(form, target, JobKind::Copy),
        OpenDialog::Action(Action::Move, target) => transfer::view(form, target, JobKind::Move),
        OpenDialog::Action(Action::Delete, target) => delete::view(form, target),
        OpenDialog::Action(Action::Restore, target) => rewind::restore(form, target),
        OpenDialog::Action(Action::Share, target) => share(form.page, &target)?,
    })
}

fn share(page: BucketPage, target: &Target) -> Option<AnyView> {
    let item = target.single()?.clone();
    let target = if item.is_folder {
        ShareTarget::Folder { prefix: item.key }
    } else {
        ShareTarget::File { key: ObjectKey::parse(item.key.as_str()).ok()?, version: item.version }
    };
    Some(shares::dialog(page.place.get().bucket, target, move || page.dialog.set(None)))
}

/// What all dialogs need. Context is looked up once, because event handlers and futures have none.
#[derive(Clone)]
struct Form {
    page: BucketPage,
    sending: Sending,
    tracker: Tracker,
    go: Navigate,
    /// The jobs that this dialog has started, so that submitting it again does not repeat them.
    started: Rc<RefCell<Vec<CreateJob>>>,
}

impl Form {
    fn new(page: BucketPage) -> Self {
        let go = Rc::new(address::navigator());
        Self {
            page,
            sending: Sending::new(),
            tracker: expect_context(),
            go,
            started: Rc::default(),
        }
    }

    /// Shows the dialog, with the server's error above its fields.
    fn show(self, sheet: Sheet, submit: impl Fn(&Self) + 'static) -> AnyView {
        self.show_blocked(sheet, || false, submit)
    }

    /// Like [`Self::show`], but the dialog cannot be submitted while `is_blocked` returns true.
    fn show_blocked(
        self,
        sheet: Sheet,
        is_blocked: impl Fn() -> bool + 'static,
        submit: impl Fn(&Self) + 'static,
    ) -> AnyView {
        let (page, sending) = (self.page, self.sending);
        let blocked = blocked_while(move || sending.works.get() || is_blocked());
        let inside = (parts::alert(sending.failed), sheet.inside).into_any();
        let close = move || page.dialog.set(None);
        parts::sheet(Sheet { inside, ..sheet }, blocked, move || submit(&self), close)
    }

    /// Whether the page tells the user that the bucket keeps previous versions.
    fn is_versioned(&self) -> bool {
        untrack(|| self.page.versioning()) == Some(Versioning::Enabled)
    }

    /// Starts jobs on `target` and closes the dialog. The panel closes too if its object goes away.
    fn start(&self, target: &Target, requests: Vec<CreateJob>) {
        let Self { page, sending, go, .. } = self.clone();
        let place = page.place.get_untracked();
        let removes =
            requests.iter().any(|it| !matches!(it.kind, JobKind::Copy | JobKind::Restore));
        let closes_panel = removes && place.key.as_ref().is_some_and(|key| target.contains(key));
        if closes_panel && !unsaved::confirm_leaving() {
            return;
        }
        let started = self.clone().start_remaining(place.bucket.clone(), requests);
        sending.send(started, Vec::new(), move |()| {
            if closes_panel && page.place.try_get_untracked().as_ref() == Some(&place) {
                go(&place.object(None).link(), true);
            }
            page.selected.set(Selected::default());
            page.dialog.set(None);
        });
    }

    /// A large selection takes several jobs. If one is rejected, the error says how much has started.
    async fn start_remaining(
        self,
        bucket: BucketName,
        requests: Vec<CreateJob>,
    ) -> Result<(), Failed> {
        let items = |jobs: &[CreateJob]| {
            let sizes =
                jobs.iter().map(|job| job.selection.keys.len() + job.selection.prefixes.len());
            format::count(sizes.sum::<usize>() as u64)
        };
        if self.started.borrow().is_empty() {
            self.tracker.dismiss_succeeded();
        }
        for (index, request) in requests.iter().enumerate() {
            if self.started.borrow().contains(request) {
                continue;
            }
            match self.tracker.start(bucket.clone(), request.clone()).await {
                Ok(()) => self.started.borrow_mut().push(request.clone()),
                Err(failed) if index == 0 => return Err(failed),
                Err(failed) => {
                    let (started, total) = (items(&requests[..index]), items(&requests));
                    let reason = format::sentence(&failed.words().0);
                    return Err(Failed::told(text::job_started_in_part(started, total, reason)));
                }
            }
        }
        Ok(())
    }
}

/// The requests that apply `kind` to `target`.
fn requests(target: &Target, kind: JobKind) -> impl Iterator<Item = CreateJob> {
    target.selections().into_iter().map(move |selection| CreateJob::new(kind, selection))
}

/// The first names of `target`, and a line with the server's count.
fn summary(target: &Target, count: impl Fn() -> String + Send + 'static) -> AnyView {
    let names = target.items.iter().take(NAMES_SHOWN).map(|item| match item.key.as_str() {
        "" => view! { <li>{text::whole_bucket()}</li> }.into_any(),
        key => view! { <li data-server=""><bdi>{format::name(key)}</bdi></li> }.into_any(),
    });
    let more = target.items.len().saturating_sub(NAMES_SHOWN);
    let more = (more > 0).then(|| view! { <li>{text::and_more(more)}</li> });
    let except = (!target.except.is_empty())
        .then(|| view! { <li>{text::selection_except(target.except.len())}</li> });
    view! {
        <div class="target">
            <ul>{names.collect::<Vec<_>>()}{more}{except}</ul>
            <p role="status">{parts::anew(count)}</p>
        </div>
    }
    .into_any()
}
