//! Bucket quotas with their usage, rate limits, and who is throttled.

use coffer_mgmt_api::{
    DeleteBucketQuota, DeleteRateLimit, Limits, ListLimits, SetBucketQuota, SetRateLimit,
};
use coffer_types::BucketName;
use leptos::prelude::*;

use crate::api::Question;
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{browser, format, live, size_input, text};

/// Its address.
pub(crate) const PATH: &str = "/limits";

#[derive(Clone, Copy)]
enum Form {
    Quota,
    Rate,
}

impl Form {
    fn title(self) -> String {
        match self {
            Self::Quota => text::limits_set_quota(),
            Self::Rate => text::limits_set_rate(),
        }
    }
}

type Page = parts::Page<Form>;

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Page::new();
    let live = live::watch::<ListLimits>();
    vec![
        parts::head(text::limits(), text::limits_why(), parts::age(live)),
        parts::alert(page.sending.failed),
        parts::loaded(live, move |limits: Limits| {
            let cards = vec![quotas(&limits, page), rates(&limits, page), throttled(&limits)];
            parts::within("grid", cards.into_any())
        }),
        parts::anew(move || page.form.get().map(|form| sheet(form, page))),
    ]
    .into_any()
}

fn quotas(limits: &Limits, page: Page) -> AnyView {
    let editor = page.session.may::<SetBucketQuota>().then_some(page);
    let mut rows = Vec::new();
    for quota in &limits.quotas {
        let remove = Question::of(&quota.bucket, &DeleteBucketQuota {});
        let values = [quota.used_bytes, quota.bytes.unwrap_or_default()].map(format::bytes);
        rows.push(row(
            quota.bucket.as_str(),
            values,
            remover(editor, quota.bucket.as_str(), remove),
        ));
    }
    let columns = [text::bucket(), text::limits_used(), text::limits_quota(), text::remove()];
    parts::card("c12", text::limits_quotas(), opener(editor, Form::Quota), table(columns, rows))
}

fn rates(limits: &Limits, page: Page) -> AnyView {
    let editor = page.session.may::<SetRateLimit>().then_some(page);
    let shown = |value, show: fn(u64) -> String| {
        if value == 0 { text::limits_unlimited() } else { show(value) }
    };
    let mut rows = Vec::new();
    for rate in &limits.rates {
        let remove = Question::of(&(), &DeleteRateLimit { subject: rate.subject.clone() });
        let values = [
            shown(rate.requests_per_second, format::count),
            shown(rate.bytes_per_second, format::bytes),
        ];
        rows.push(row(&rate.subject, values, remover(editor, &rate.subject, remove)));
    }
    let columns =
        [text::limits_subject(), text::limits_requests(), text::limits_bytes(), text::remove()];
    parts::card("c12", text::limits_rates(), opener(editor, Form::Rate), table(columns, rows))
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
        parts::cell("r", last),
    ])
}

/// `editor` is `None` for a user who may change nothing.
fn opener(editor: Option<Page>, form: Form) -> AnyView {
    editor.map(|page| page.opener(form.title(), form.title(), form)).into_any()
}

fn remover(editor: Option<Page>, name: &str, request: Question) -> AnyView {
    editor.map(|page| page.sender(text::remove(), text::limits_remove(name), request)).into_any()
}

fn sheet(form: Form, page: Page) -> AnyView {
    let page = Page { sending: Sending::new(), ..page };
    let [name, quota, requests, bandwidth] = ["", "", "0", "0"].map(Field::with);
    let first = |label| Input { first: true, ..Input::new("name", label) };
    let mut inside = vec![parts::alert(page.sending.failed)];
    let mut add = |field, input| inside.push(parts::field(field, input));
    match form {
        Form::Quota => {
            add(name, first(text::bucket()));
            add(quota, Input::new("quota", text::limits_quota()).help(text::limits_size_help()));
        }
        Form::Rate => {
            add(name, first(text::limits_subject()).help(text::limits_subject_help()));
            add(
                requests,
                Input::new("requests", text::limits_requests()).help(text::limits_zero_help()),
            );
            add(
                bandwidth,
                Input::new("bandwidth", text::limits_bytes()).help(text::limits_size_help()),
            );
        }
    }
    let request = move || {
        Some(match form {
            Form::Quota => Question::of(
                &name.read(BucketName::parse)?,
                &SetBucketQuota { bytes: quota.read(size)? },
            ),
            Form::Rate => {
                let limit = SetRateLimit {
                    subject: name.trimmed(),
                    requests_per_second: requests.read(count)?,
                    bytes_per_second: bandwidth.read(size)?,
                };
                Question::of(&(), &limit)
            }
        })
    };
    let submit = move || {
        if let Some(request) = request() {
            page.send(request);
        }
    };
    let sheet = Sheet { title: form.title(), inside: inside.into_any(), does: text::save() };
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}

fn size(typed: &str) -> Result<u64, String> {
    size_input::parse(typed).ok_or_else(text::limits_size_help)
}

fn count(typed: &str) -> Result<u64, String> {
    typed.parse().map_err(|_| text::limits_count_help())
}
