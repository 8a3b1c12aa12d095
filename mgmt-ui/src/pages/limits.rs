//! Bucket quotas with their usage, rate limits, and who is throttled.

use std::sync::Arc;

use coffer_mgmt_api::{
    DeleteBucketQuota, DeleteRateLimit, GetBucketQuota, Limits, ListLimits, RateLimit,
    SetBucketQuota, SetRateLimit,
};
use coffer_types::BucketName;
use futures::FutureExt;
use leptos::prelude::*;

use super::controls::{self, Confirmation};
use super::dialogs::{Dialogs, Prompt};
use crate::api::{self, Failed, Question};
use crate::parts::{self, Field, Input, Mood};
use crate::{browser, format, live, size_input, text};

/// Its address.
pub(crate) const PATH: &str = "/limits";

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    let live = live::watch::<ListLimits>();
    vec![
        parts::head(text::limits(), text::limits_why(), parts::age(live)),
        parts::alert(page.sending.failed),
        parts::loaded(live, move |limits: Limits| {
            let cards = vec![quotas(&limits, page), rates(&limits, page), throttled(&limits)];
            parts::within("grid", cards.into_any())
        }),
        page.outlet(),
    ]
    .into_any()
}

fn quotas(limits: &Limits, page: Dialogs) -> AnyView {
    let may_edit = page.session.may::<SetBucketQuota>();
    let mut rows = Vec::new();
    for quota in &limits.quotas {
        let (name, bytes) = (quota.bucket.as_str(), quota.bytes.unwrap_or_default());
        let mut last = Vec::new();
        if quota.used_bytes >= bytes {
            last.push(parts::badge(Mood::Warning, text::limits_full()));
        }
        if may_edit {
            last.push(quota_button(page, name.to_owned(), quota.bytes));
            last.push(remove_button(page, Shown::Quota(quota.bucket.clone(), quota.bytes)));
        }
        rows.push(row(
            name,
            [format::bytes(quota.used_bytes), format::bytes(bytes)],
            last.into_any(),
        ));
    }
    let columns = [text::bucket(), text::limits_used(), text::limits_quota(), text::change()];
    let add = may_edit.then(|| quota_button(page, String::new(), None));
    parts::card("c12", text::limits_quotas(), add.into_any(), table(columns, rows))
}

fn rates(limits: &Limits, page: Dialogs) -> AnyView {
    let may_edit = page.session.may::<SetRateLimit>();
    let shown = |value, show: fn(u64) -> String| {
        if value == 0 { text::limits_unlimited() } else { show(value) }
    };
    let mut rows = Vec::new();
    for rate in &limits.rates {
        let mut buttons = Vec::new();
        if may_edit {
            buttons.push(rate_button(page, Some(rate.clone())));
            buttons
                .push(remove_button(page, Shown::Rate(rate.subject.clone(), Some(rate.clone()))));
        }
        let values = [
            shown(rate.requests_per_second, format::count),
            shown(rate.bytes_per_second, format::bytes),
        ];
        rows.push(row(&rate.subject, values, buttons.into_any()));
    }
    let columns =
        [text::limits_subject(), text::limits_requests(), text::limits_bytes(), text::change()];
    let add = may_edit.then(|| rate_button(page, None));
    parts::card("c12", text::limits_rates(), add.into_any(), table(columns, rows))
}

fn throttled(limits: &Limits) -> AnyView {
    let mut rows = Vec::new();
    for caller in &limits.throttled {
        let values = [format::count(caller.rejected_requests), format::bytes(caller.delayed_bytes)];
        rows.push(row(
            &caller.subject,
            values,
            format::ago(browser::now(), caller.last_at).into_any(),
        ));
    }
    let columns = [
        text::limits_subject(),
        text::limits_rejected(),
        text::limits_delayed(),
        text::last_seen(),
    ];
    parts::card("c12", text::limits_throttled(), ().into_any(), table(columns, rows))
}

fn table([name, first, second, last]: [String; 4], rows: Vec<AnyView>) -> AnyView {
    if rows.is_empty() {
        return parts::nothing(text::iam_none());
    }
    parts::table(vec![("", name), ("r", first), ("r", second), ("unseen", last)], rows)
}

fn row(name: &str, [first, second]: [String; 2], last: AnyView) -> AnyView {
    parts::row(vec![
        parts::datum("wrap", name.to_owned()),
        parts::datum("r", first),
        parts::datum("r", second),
        parts::cell("acts", last),
    ])
}

/// What a limit applies to, and its value as a dialog showed it.
#[derive(Clone)]
enum Shown {
    Quota(BucketName, Option<u64>),
    Rate(String, Option<RateLimit>),
}

impl Shown {
    /// The revision for a write. Fails if that would replace a limit that was not shown.
    async fn revision(self) -> Result<Option<String>, Failed> {
        let (is_same, is_new, revision) = match self {
            Self::Quota(bucket, shown) => {
                let (stored, revision) = api::call_to_edit(&bucket, &GetBucketQuota {}).await?;
                (stored.bytes == shown, shown.is_none(), revision)
            }
            Self::Rate(subject, shown) => {
                let (limits, revision) = api::call_to_edit(&(), &ListLimits {}).await?;
                let stored = limits.rates.into_iter().find(|it| it.subject == subject);
                (stored == shown, shown.is_none(), revision)
            }
        };
        if is_same {
            return Ok(revision);
        }
        Err(Failed::told(if is_new { text::limits_exists() } else { text::setting_changed() }))
    }

    async fn remove(self) -> Result<(), Failed> {
        let request = match self.clone() {
            Self::Quota(bucket, _) => Question::of(&bucket, &DeleteBucketQuota {}),
            Self::Rate(subject, _) => Question::of(&(), &DeleteRateLimit { subject }),
        };
        let revision = self.revision().await?;
        api::text_of(request.depending_on(revision)).await.map(drop)
    }
}

fn remove_button(page: Dialogs, shown: Shown) -> AnyView {
    let title = text::limits_remove(match &shown {
        Shown::Quota(bucket, _) => bucket.as_str(),
        Shown::Rate(subject, _) => subject.as_str(),
    });
    let name = title.clone();
    let draw = move || {
        let (inside, shown) = (text::limits_remove_effect().into_any(), shown.clone());
        let confirmation =
            Confirmation { title: title.clone(), inside, phrase: None, action: text::remove() };
        controls::confirm(confirmation, move || shown.clone().remove(), move || page.close())
    };
    page.opener(text::remove(), name, Arc::new(draw))
}

/// The button that sets a quota, or edits the `current` one.
pub(super) fn quota_button(page: Dialogs, bucket: String, current: Option<u64>) -> AnyView {
    let (label, name) = match current {
        Some(_) => (text::change(), text::limits_edit(&bucket)),
        None => (text::limits_set_quota(), text::limits_set_quota()),
    };
    let title = name.clone();
    let draw = move || {
        let mut prompt = page.prompt(title.clone());
        let stored = BucketName::parse(&bucket).ok().filter(|_| current.is_some());
        let bucket = subject_field(&mut prompt, Input::new("name", text::bucket()), &bucket);
        let input = Input::new("quota", text::limits_quota()).help(text::limits_size_help());
        let quota = prompt.field(input, &current.map(exact_size).unwrap_or_default());
        if let Some(stored) = stored {
            prompt.add(parts::within("row", remove_button(page, Shown::Quota(stored, current))));
        }
        prompt.revision = Some(Box::new(move || {
            let bucket = bucket.read(BucketName::parse).expect("the request has the same name");
            Shown::Quota(bucket, current).revision().boxed_local()
        }));
        let request = move || {
            let bucket = bucket.read(BucketName::parse)?;
            Some(Question::of(&bucket, &SetBucketQuota { bytes: quota.read(size)? }))
        };
        prompt.validated(text::save(), Box::new(request))
    };
    page.opener(label, name, Arc::new(draw))
}

fn rate_button(page: Dialogs, current: Option<RateLimit>) -> AnyView {
    let (label, name) = match &current {
        Some(rate) => (text::change(), text::limits_edit(&rate.subject)),
        None => (text::limits_set_rate(), text::limits_set_rate()),
    };
    let rate = current.clone().unwrap_or(RateLimit {
        subject: String::new(),
        requests_per_second: 0,
        bytes_per_second: 0,
    });
    let title = name.clone();
    let draw = move || {
        let mut prompt = page.prompt(title.clone());
        let input = Input::new("name", text::limits_subject()).help(text::limits_subject_help());
        let subject = subject_field(&mut prompt, input, &rate.subject);
        let input = Input::new("requests", text::limits_requests()).help(text::limits_zero_help());
        let requests = prompt.field(input, &rate.requests_per_second.to_string());
        let input =
            Input::new("bandwidth", text::limits_bytes()).help(text::limits_bandwidth_help());
        let bandwidth = prompt.field(input, &exact_size(rate.bytes_per_second));
        let shown = current.clone();
        prompt.revision = Some(Box::new(move || {
            Shown::Rate(subject.trimmed(), shown.clone()).revision().boxed_local()
        }));
        let request = move || {
            let limit = SetRateLimit {
                subject: subject.trimmed(),
                requests_per_second: requests.read(count)?,
                bytes_per_second: bandwidth.read(size)?,
            };
            Some(Question::of(&(), &limit))
        };
        prompt.validated(text::save(), Box::new(request))
    };
    page.opener(label, name, Arc::new(draw))
}

/// Asks what a limit applies to, unless that is `known`: another name would be another limit.
fn subject_field(prompt: &mut Prompt, input: Input, known: &str) -> Field {
    if known.is_empty() { prompt.field(input, "") } else { Field::with(known) }
}

/// A size for a field. Saving a rounded one would change the limit.
pub(super) fn exact_size(bytes: u64) -> String {
    let rounded = format::bytes(bytes);
    if size_input::parse(&rounded) == Some(bytes) { rounded } else { bytes.to_string() }
}

fn size(typed: &str) -> Result<u64, String> {
    size_input::parse(typed).ok_or_else(text::limits_size_help)
}

fn count(typed: &str) -> Result<u64, String> {
    typed.parse().map_err(|_| text::limits_count_help())
}
