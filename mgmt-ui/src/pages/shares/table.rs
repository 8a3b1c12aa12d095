//! The table of share links.

use coffer_mgmt_api::{Share, ShareKind, ShareStatus, Shares};
use leptos::prelude::*;

use super::PATH;
use crate::pages::buckets;
use crate::pages::controls::disabled_button;
use crate::parts::{self, Mood};
use crate::{address, browser, format, text};

/// The table. A row's button puts its share into `revoking`.
pub(super) fn table(page: Shares, revoking: RwSignal<Option<Share>>) -> AnyView {
    if page.shares.is_empty() {
        return view! {
            <div class="empty">
                <p>{text::shared_links_empty()}</p>
                <a class="btn" href=buckets::PATH>{text::shared_links_open_buckets()}</a>
            </div>
        }
        .into_any();
    }
    let columns = vec![
        ("", text::share_column_item()),
        ("wide", text::share_column_type()),
        ("wider", text::share_column_creator()),
        ("wide", text::share_column_usage()),
        ("wide", text::share_column_expires()),
        ("wide", text::share_column_status()),
        ("unseen", text::share_revoke()),
    ];
    let rows = page.shares.into_iter().map(|share| row(share, revoking)).collect();
    let next = page.next.map(|next| parts::next_page(address::to(PATH, &[("after", &next)])));
    (parts::table(columns, rows), next).into_any()
}

/// The bucket and key, safe to display.
pub(super) fn location(share: &Share) -> String {
    format::name(&format!("{}/{}", share.bucket, share.key))
}

fn row(share: Share, revoking: RwSignal<Option<Share>>) -> AnyView {
    let (name, kind, usage) = (location(&share), kind(&share), usage(&share));
    let expires = browser::local(share.expires_at);
    let (mood, status) = match share.status {
        ShareStatus::Active => (Mood::Good, text::share_active()),
        ShareStatus::LimitReached => (Mood::Plain, text::share_limit_reached()),
        ShareStatus::FileDeleted => (Mood::Plain, text::share_file_deleted()),
        ShareStatus::Denied => (Mood::Warning, text::share_creator_denied()),
        ShareStatus::Standby => (Mood::Plain, text::share_only_at_primary()),
        ShareStatus::Unavailable => (Mood::Warning, text::share_unavailable()),
    };
    let expiry = text::share_expires_on(&expires);
    let summary = parts::narrow(format!("{status} · {kind} · {usage} · {expiry}"));
    let creator = share.created_by.clone();
    let revoke = if share.can_revoke {
        parts::act(text::share_revoke(), text::share_revoke_named(&name), true, move || {
            revoking.set(Some(share.clone()));
        })
    } else {
        disabled_button("link", text::share_revoke(), text::share_revoke_denied())
    };
    parts::row(vec![
        parts::cell(
            "wrap",
            parts::data("", vec![parts::within("clamped", name.into_any()), summary].into_any()),
        ),
        parts::cell("dim wide", kind.into_any()),
        parts::datum("wrap dim wider", creator),
        parts::cell("dim wide", usage.into_any()),
        parts::datum("dim wide", expires),
        parts::cell("wide", parts::badge(mood, status)),
        parts::cell("acts", revoke),
    ])
}

fn kind(share: &Share) -> String {
    let kind = match share.kind {
        ShareKind::File if share.version.is_some() => text::share_kind_version(),
        ShareKind::File => text::share_kind_file(),
        ShareKind::Folder => text::share_kind_folder(),
        ShareKind::Upload => text::share_kind_upload(),
    };
    if share.has_password { text::share_with_password(kind) } else { kind }
}

fn usage(share: &Share) -> String {
    let amount = |used, limit: Option<u64>, show: fn(u64) -> String| match limit {
        Some(limit) => text::share_of(show(used), show(limit)),
        None => show(used),
    };
    if share.kind == ShareKind::Upload {
        return text::share_uploads(
            amount(share.uploaded_files.into(), share.max_files.map(u64::from), format::count),
            amount(share.uploaded_bytes, share.max_bytes, format::bytes),
        );
    }
    match share.max_downloads {
        Some(limit) => text::share_downloads(text::share_of(share.downloads, limit)),
        None => text::share_no_limit(),
    }
}
