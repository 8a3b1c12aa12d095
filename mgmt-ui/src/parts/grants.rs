//! The form for bucket access: rows of bucket, prefix, and read, write, list and share.

use coffer_mgmt_api::{
    BucketGrant, GRANTS_MAX, ListBuckets, grants_from_policy, policy_from_grants,
};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Draft, Field, anew, button};
use crate::location::{Expected, Location};
use crate::{api, format, text};

/// The id of the list of suggested buckets.
const BUCKET_LIST: &str = "grant-buckets";

/// One grant as typed.
#[derive(Clone, Default)]
struct Row {
    bucket: String,
    prefix: String,
    /// The prefix as it is stored. That one is literal, while any other names a folder.
    stored_prefix: String,
    read: bool,
    write: bool,
    list: bool,
    /// Follows `write` until the user chooses.
    share: Option<bool>,
}

impl Row {
    fn blank() -> Self {
        Self { read: true, list: true, ..Self::default() }
    }

    fn of(grant: BucketGrant) -> Self {
        let BucketGrant { bucket, prefix, read, write, list, share } = grant;
        let (bucket, share) = (bucket.to_string(), Some(share));
        Self { bucket, stored_prefix: prefix.clone(), prefix, read, write, list, share }
    }

    fn shares(&self) -> bool {
        self.share.unwrap_or(self.write)
    }

    /// Whether it asks for nothing. Read and List are ticked in a new row, but Write is a choice.
    fn is_blank(&self) -> bool {
        self.bucket.trim().is_empty() && self.prefix.is_empty() && !self.write
    }

    /// The place that the two fields name, or the message for the user. Either may hold all of it.
    fn location(&self) -> Result<Location, String> {
        let parse = |typed: &str, within: Option<&BucketName>| {
            let parsed = Location::parse(typed, within, Expected::Folder);
            parsed.map_err(|error| format::sentence(&error))
        };
        if self.bucket.trim().is_empty() {
            // A bare folder name must not be mistaken for a whole bucket.
            let pasted = parse(&self.prefix, None).ok().filter(|_| self.prefix.contains("://"));
            return pasted.ok_or_else(text::grant_bucket_required);
        }
        let outer = parse(&self.bucket, None)?;
        if self.prefix.is_empty() {
            return Ok(outer);
        }
        if !outer.path.is_empty() {
            return Err(text::grant_bucket_is_path());
        }
        if self.prefix == self.stored_prefix {
            return Ok(Location { path: self.prefix.clone(), ..outer });
        }
        let inner = parse(&self.prefix, Some(&outer.bucket))?;
        if inner.bucket != outer.bucket {
            return Err(text::location_is_elsewhere(&outer.bucket));
        }
        Ok(inner)
    }

    /// The grant, or the message for the user.
    fn grant(&self) -> Result<BucketGrant, String> {
        let Location { bucket, path: prefix } = self.location()?;
        let Self { read, write, list, .. } = *self;
        let grant = BucketGrant { bucket, prefix, read, write, list, share: self.shares() };
        if grant.is_empty() { Err(text::grant_empty(&grant.bucket)) } else { Ok(grant) }
    }
}

/// The state of the form.
#[derive(Clone, Copy)]
pub(crate) struct GrantsForm {
    rows: RwSignal<Vec<Row>>,
    /// Redraws the rows. Typing does not trigger it, so the focus stays.
    layout: Trigger,
    /// A policy whose text follows every valid edit.
    policy: Option<Draft>,
    /// Holds the error, also one that the server reports for the field `grants`.
    pub(crate) field: Field,
}

impl GrantsForm {
    /// Starts with these grants, or with one blank row.
    pub(crate) fn new(grants: Vec<BucketGrant>) -> Self {
        let (rows, layout) = (RwSignal::new(rows_of(grants)), Trigger::new());
        Self { rows, layout, policy: None, field: Field::new() }
    }

    /// The grants, without blank rows. `None` if a row is invalid; the form then shows why.
    pub(crate) fn read(self) -> Option<Vec<BucketGrant>> {
        let grants = self.grants();
        self.field.wrong.set(grants.as_ref().err().cloned());
        grants.ok()
    }

    /// Whether no row is filled in. Reactive.
    pub(crate) fn is_blank(self) -> bool {
        self.rows.with(|rows| rows.iter().all(Row::is_blank))
    }

    fn grants(self) -> Result<Vec<BucketGrant>, String> {
        let filled =
            |rows: &Vec<Row>| rows.iter().filter(|it| !it.is_blank()).map(Row::grant).collect();
        self.rows.with_untracked(filled)
    }

    fn edit(self, change: impl FnOnce(&mut Vec<Row>)) {
        self.rows.update(change);
        self.field.wrong.set(None);
        let Some(draft) = self.policy else { return };
        let policy = self.policy_text(draft);
        // After an invalid edit the text is out of date, and may allow more than the form shows.
        draft.form_is_invalid.set(policy.is_err());
        match policy {
            Ok(policy) => draft.text.set(policy),
            Err(error) => self.field.wrong.set(Some(error)),
        }
    }

    /// The policy that the rows stand for, or the message for the user.
    fn policy_text(self, draft: Draft) -> Result<String, String> {
        let grants = self.grants()?;
        if !grants.is_empty() {
            return Ok(policy_from_grants(&grants));
        }
        // No policy means no restriction, so an empty form must not remove an existing one.
        let had_none = draft.saved.with_untracked(String::is_empty);
        if had_none { Ok(String::new()) } else { Err(text::grant_required()) }
    }

    /// The fields.
    pub(crate) fn view(self) -> AnyView {
        let buckets = BucketNames::load();
        let options = move || {
            let option = |name: String| view! { <option value=name></option> }.into_any();
            buckets.names.get().into_iter().map(option).collect::<Vec<_>>()
        };
        let rows = move || {
            self.layout.track();
            let rows = self.rows.get_untracked().into_iter().enumerate();
            rows.map(|(index, row)| self.row(index, row, buckets)).collect::<Vec<_>>()
        };
        let add = move |_| {
            self.rows.update(|rows| rows.push(Row::blank()));
            self.layout.notify();
        };
        let is_full = move || self.rows.with(Vec::len) >= GRANTS_MAX;
        view! {
            <fieldset class="grants">
                <legend>{text::bucket_access()}</legend>
                <p class="sub">{text::grants_help()}</p>
                {anew(rows)}
                <datalist id=BUCKET_LIST>{anew(options)}</datalist>
                <p class="wrong" aria-live="polite" data-server="">
                    {anew(move || self.field.wrong.get())}
                </p>
                <button class="link" type="button" disabled=is_full on:click=add>
                    {text::grant_add()}
                </button>
            </fieldset>
        }
        .into_any()
    }

    fn row(self, index: usize, row: Row, buckets: BucketNames) -> AnyView {
        let input = |label: String,
                     value: String,
                     list: Option<&'static str>,
                     set: fn(&mut Row, String)| {
            let typed =
                move |event| self.edit(|rows| set(&mut rows[index], event_target_value(&event)));
            view! {
                <label class="field"><span>{label}</span>
                    <input type="text" list=list prop:value=value autocomplete="off" autocapitalize="off"
                        spellcheck="false" on:input=typed />
                </label>
            }
            .into_any()
        };
        let checkbox = |label: String, get: fn(&Row) -> bool, set: fn(&mut Row, bool)| {
            let checked = move || self.rows.with(|rows| rows.get(index).is_some_and(get));
            let ticked =
                move |event| self.edit(|rows| set(&mut rows[index], event_target_checked(&event)));
            view! {
                <label class="check">
                    <input type="checkbox" prop:checked=checked on:change=ticked />{label}
                </label>
            }
            .into_any()
        };
        let remove = move || {
            self.edit(|rows| drop(rows.remove(index)));
            self.layout.notify();
        };
        view! {
            <div class="grant" role="group" aria-label=text::grant_number(index + 1)>
                {input(text::bucket(), row.bucket, Some(BUCKET_LIST), |row, it| row.bucket = it)}
                {input(text::grant_prefix(), row.prefix, None, |row, it| row.prefix = it)}
                <div class="row">
                    {checkbox(text::grant_read(), |row| row.read, |row, it| row.read = it)}
                    {checkbox(text::grant_write(), |row| row.write, |row, it| row.write = it)}
                    {checkbox(text::grant_list(), |row| row.list, |row, it| row.list = it)}
                    {checkbox(text::grant_share(), Row::shares, |row, it| row.share = Some(it))}
                    {button("link bad spacer", text::grant_remove(), remove)}
                </div>
                {anew(move || self.rows.with(|rows| reading(rows.get(index)?, buckets)))}
            </div>
        }
        .into_any()
    }

    /// A form that stays in step with the text of a draft, in both directions, as long as the policy
    /// can be expressed as grants.
    pub(crate) fn for_policy(draft: Draft) -> AnyView {
        let form = Self { policy: Some(draft), ..Self::new(Vec::new()) };
        let grants = Memo::new(move |_| {
            let parse = |text: &String| {
                if text.trim().is_empty() { Some(Vec::new()) } else { grants_from_policy(text) }
            };
            draft.text.with(parse)
        });
        Effect::new(move |_| {
            // Any new text is either the form's own, or replaces what the form shows, errors too.
            draft.text.track();
            draft.form_is_invalid.set(false);
            form.field.wrong.set(None);
            let Some(grants) = grants.get() else { return };
            // After an edit in the form the rows are right already, and keep their order.
            let shown = form.grants().map(|shown| policy_from_grants(&shown));
            if shown != Ok(policy_from_grants(&grants)) {
                form.rows.set(rows_of(grants));
                form.layout.notify();
            }
        });
        let misfits = move || grants.with(Option::is_none);
        // Once shown, the form is only disabled: hiding it would move the text under the cursor.
        let never_fitted =
            Memo::new(move |never: Option<&bool>| misfits() && never != Some(&false));
        view! {
            <div class="grants-in-step">
                <fieldset hidden=move || never_fitted.get() disabled=misfits>{form.view()}</fieldset>
                <p class="sub">{anew(move || misfits().then(text::policy_beyond_form))}</p>
            </div>
        }
        .into_any()
    }
}

/// How a row was read, and what is doubtful about it. Reactive.
fn reading(row: &Row, buckets: BucketNames) -> Option<AnyView> {
    let location = row.location().ok()?;
    let Location { bucket, path } = &location;
    let unknown = buckets.lacks(bucket).then(|| text::grant_bucket_unknown(bucket));
    let mistake = row.grant().ok().and_then(|grant| grant.prefix_error());
    let mistake = mistake.map(|error| super::words(&error));
    let partial = (!path.is_empty() && !path.ends_with('/')).then(text::grant_not_a_folder);
    let shown = format::name(&location.to_string());
    let lines = view! {
        <p class="sub location">{text::location_is()}" "<code data-server="">{shown}</code></p>
        <p class="sub caution">{unknown}</p>
        <p class="sub caution">{mistake}</p>
        <p class="sub">{partial}</p>
    };
    Some(lines.into_any())
}

fn rows_of(grants: Vec<BucketGrant>) -> Vec<Row> {
    if grants.is_empty() { vec![Row::blank()] } else { grants.into_iter().map(Row::of).collect() }
}

/// The first page of bucket names, for suggestions. Any other name can be typed.
#[derive(Clone, Copy)]
pub(crate) struct BucketNames {
    pub(crate) names: RwSignal<Vec<String>>,
    /// Whether the page has arrived, and is the only one.
    is_complete: RwSignal<bool>,
}

impl BucketNames {
    pub(crate) fn load() -> Self {
        let (names, is_complete) = (RwSignal::new(Vec::new()), RwSignal::new(false));
        spawn_local(async move {
            if let Ok(page) = api::call(&(), &ListBuckets::default()).await {
                names.set(page.buckets.iter().map(|bucket| bucket.name.to_string()).collect());
                is_complete.set(page.next.is_none());
            }
        });
        Self { names, is_complete }
    }

    /// Whether the user is known to have no such bucket. Reactive.
    fn lacks(self, bucket: &BucketName) -> bool {
        let is_listed = self.names.with(|names| names.iter().any(|name| name == bucket.as_str()));
        self.is_complete.get() && !is_listed
    }
}
