//! The Details tab: an object's properties, addresses, tags, locks and metadata.

use coffer_mgmt_api::ObjectDetails;
use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::attributes::TAGS;
use super::retention::{LEGAL_HOLD, RETENTION};
use super::tier::TIER;
use super::{Panel, Target, metadata, note};
use crate::icon::{self, icon};
use crate::pages::bucket::permissions::WRITE;
use crate::pages::encryption;
use crate::session::Session;
use crate::{browser, format, parts, text};

pub(super) fn view(panel: Panel) -> AnyView {
    let editing = RwSignal::new(None::<ObjectDetails>);
    let properties = move || panel.details.get().map(|details| properties(&details));
    let metadata =
        move || panel.details.get().map(|details| metadata_list(panel, details, editing));
    let dialog = move || {
        let details = editing.get()?;
        Some(untrack(|| metadata::dialog(panel, details, move || _ = editing.try_set(None))))
    };
    view! {
        <div class="details">
            {parts::anew(properties)}
            {addresses(&panel.target.get_value())}
            {TIER.view(panel)}
            {RETENTION.view(panel)}
            {LEGAL_HOLD.view(panel)}
            {TAGS.view(panel)}
            {parts::anew(metadata)}
        </div>
        {parts::anew(dialog)}
    }
    .into_any()
}

fn fact(name: String, class: &'static str, value: String) -> AnyView {
    view! { <dt data-server="">{name}</dt><dd class=class data-server=""><bdi>{value}</bdi></dd> }
        .into_any()
}

fn properties(details: &ObjectDetails) -> AnyView {
    let size = match details.size {
        small @ ..1_024 => format::bytes(small),
        size => text::panel_exact_size(format::bytes(size), format::count(size)),
    };
    let mut facts = vec![
        fact(text::size(), "", size),
        fact(text::changed(), "", browser::local(details.modified_at)),
        fact(text::panel_etag(), "mono", details.etag.clone()),
    ];
    facts.extend(details.checksums.iter().map(|(algorithm, checksum)| {
        let name = if details.composite_checksums {
            text::panel_composite_checksum(algorithm)
        } else {
            algorithm.clone()
        };
        fact(name, "mono", checksum.clone())
    }));
    if details.parts > 0 {
        facts.push(fact(text::panel_parts(), "", format::count(details.parts.into())));
    }
    facts.push(fact(text::panel_storage_class(), "", details.storage_class.clone()));
    let encryption = details.encryption.as_ref().map_or_else(text::setting_none, encryption::label);
    facts.push(fact(text::encryption(), "", encryption));
    facts.extend(details.expiration.as_ref().map(|expiration| {
        let (date, rule) = (browser::local(expiration.date), format::name(&expiration.rule));
        fact(text::panel_expires(), "", text::panel_expires_by(date, rule))
    }));
    facts.push(fact(text::version_id(), "mono", details.version_id.clone()));
    view! { <dl class="facts">{facts}</dl> }.into_any()
}

fn addresses(Target { bucket, key, version }: &Target) -> AnyView {
    let key = key.as_str();
    let endpoint = Session::get().me.with_untracked(|me| Some(me.as_ref()?.server.s3.clone()));
    // Clients resolve `.` and `..` in a path, so such a key keeps its slashes encoded.
    let has_dots = key.split('/').any(|segment| matches!(segment, "." | ".."));
    let path = browser::encode(key);
    let path = if has_dots { path } else { path.replace("%2F", "/") };
    let query = version.as_ref().map(|id| format!("?versionId={}", browser::encode(id)));
    let url = format!(
        "{}/{bucket}/{path}{}",
        endpoint.unwrap_or_default().trim_end_matches('/'),
        query.unwrap_or_default()
    );
    view! {
        <dl class="facts">
            {copyable(text::panel_key(), key.to_owned())}
            {copyable(text::panel_s3_uri(), format!("s3://{bucket}/{key}"))}
            {copyable(text::panel_url(), url)}
        </dl>
    }
    .into_any()
}

fn copyable(name: String, value: String) -> AnyView {
    let element = NodeRef::<html::Code>::new();
    let copied = RwSignal::new(None::<bool>);
    let copy = move |_| {
        let Some(element) = element.get_untracked() else { return };
        spawn_local(async move { _ = copied.try_set(Some(browser::copy(&element).await)) });
    };
    let status =
        move || copied.get().map(|done| if done { text::copied() } else { text::not_copied() });
    let label = text::panel_copy(&name);
    // Invisible characters are shown escaped, but copied as they are.
    let escaped = Some(format::name(&value)).filter(|escaped| *escaped != value);
    let is_hidden = escaped.is_some();
    view! {
        <dt>{name}</dt>
        <dd class="copyable">
            {escaped.map(|escaped| view! { <code data-server="">{escaped}</code> })}
            <code class:sr=is_hidden aria-hidden=is_hidden.then_some("true") data-server=""
                node_ref=element>{value}</code>
            <button class="icon" type="button" aria-label=label on:click=copy
                on:blur=move |_| _ = copied.try_set(None)>{icon(icon::COPY)}</button>
            <span class="sub" aria-live="polite">{status}</span>
        </dd>
    }
    .into_any()
}

fn metadata_list(
    panel: Panel,
    details: ObjectDetails,
    editing: RwSignal<Option<ObjectDetails>>,
) -> AnyView {
    let headers = details.headers.iter().map(|(name, value)| (metadata::header_name(name), value));
    let custom = details.metadata.iter().map(|(name, value)| (format!("x-amz-meta-{name}"), value));
    let facts = headers
        .chain(custom)
        .map(|(name, value)| fact(format::name(&name), "", format::name(value)));
    let facts: Vec<_> = facts.collect();
    let list = if facts.is_empty() {
        note(text::panel_no_metadata())
    } else {
        view! { <dl class="facts">{facts}</dl> }.into_any()
    };
    let edit = panel.is_current().then(|| {
        let open = move || editing.set(Some(details.clone()));
        panel.reading_button("link", text::panel_edit_metadata(), &[WRITE], open)
    });
    view! {
        <section aria-label=text::panel_metadata()>
            <header><h3>{text::panel_metadata()}</h3>{edit}</header>
            {list}
        </section>
    }
    .into_any()
}
