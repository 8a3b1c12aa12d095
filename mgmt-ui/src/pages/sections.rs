//! The pages that the side bar, the palette and the keyboard lead to.

use coffer_mgmt_api::{
    Endpoint, GetBackupState, GetMe, GetOverview, GetPackage, GetSiteStatus, ListAccessKeys,
    ListAlerts, ListAuditEntries, ListDeliveries, ListImports, ListKmsKeys, ListLimits,
    ListMetrics, ListNodes, ListPolicies, ListRoles, ListSessions, ListSettings, ListTargets,
    ListTiers, ListTokens, ListUnreadableObjects, ListUsers, Needs, RunSpeedTest, TraceRequests,
};

use super::{
    alerts, audit, backups, buckets, connect, deliveries, diagnostics, encryption, imports, jobs,
    keys, limits, live_requests, metrics, packages, people, policies, settings, shares, site,
    storage, targets, tiers, unreadable,
};
use crate::session::Session;
use crate::{icon, manual, text};

/// One of those pages.
pub(crate) struct Section {
    pub(crate) path: &'static str,
    pub(crate) icon: &'static str,
    pub(crate) name: fn() -> String,
    /// The key that leads there after `g`, unless it is empty.
    pub(crate) key: &'static str,
    needs: Needs,
    /// Whether the side bar folds it under the last page before it that is not nested.
    pub(crate) is_nested: bool,
}

/// A page that is offered to whoever may call `E`.
const fn of<E: Endpoint>(
    path: &'static str,
    icon: &'static str,
    name: fn() -> String,
    key: &'static str,
) -> Section {
    Section { path, icon, name, key, needs: E::LINE.needs, is_nested: false }
}

pub(crate) const MAIN: &[Section] = &[
    of::<GetOverview>("/", icon::HOME, text::overview, "o"),
    of::<GetMe>(buckets::PATH, icon::BUCKET, text::buckets, "b"),
    of::<GetMe>(shares::PATH, icon::LINK, text::shared_links, "l").nested(),
    of::<GetMe>(jobs::PATH, icon::JOBS, text::jobs, "j").nested(),
    of::<ListImports>(imports::PATH, icon::DOWNLOAD, text::imports, "f").nested(),
    of::<ListKmsKeys>(encryption::PATH, icon::LOCK, text::kms_keys, "n").nested(),
    of::<GetPackage>(packages::PATH, icon::PACKAGE, text::packages, "g"),
    of::<GetMe>(connect::PATH, icon::CONNECT, text::connect, "c"),
];
pub(crate) const ACCESS: &[Section] = &[
    of::<ListUsers>(people::PATH, icon::PEOPLE, text::users, "u"),
    of::<ListSessions>("/sessions", icon::SESSIONS, text::sessions, "e").nested(),
    of::<ListAccessKeys>(keys::PATH, icon::KEY, text::access_keys, "k"),
    of::<ListPolicies>(policies::PATH, icon::POLICY, text::policies, "p"),
    of::<ListAuditEntries>(audit::PATH, icon::CLOCK, text::audit, "a"),
];
pub(crate) const SERVER: &[Section] = &[
    of::<ListAlerts>(alerts::PATH, icon::WARNING, text::what_needs_you, "z"),
    of::<ListMetrics>(metrics::PATH, icon::CHART, text::metrics, "m"),
    of::<TraceRequests>(live_requests::PATH, icon::PULSE, text::live_requests, "t").nested(),
    of::<RunSpeedTest>(diagnostics::PATH, icon::GOOD, text::diagnostics, "i").nested(),
    of::<ListNodes>(storage::PATH, icon::NODES, text::nodes_and_drives, "d"),
    of::<ListUnreadableObjects>(unreadable::PATH, icon::FILE, text::unreadable_objects, "x")
        .nested(),
    of::<GetBackupState>(backups::PATH, icon::COPY, text::backups, "r"),
    of::<GetSiteStatus>(site::PATH, icon::NODES, text::site, "y").nested(),
    of::<ListSettings>(settings::PATH, icon::SLIDERS, text::settings, "s"),
    of::<ListLimits>(limits::PATH, icon::PAUSE, text::limits, "q").nested(),
    of::<ListTargets>(targets::PATH, icon::CONNECT, text::targets, "w").nested(),
    of::<ListTiers>(tiers::PATH, icon::ARCHIVE, text::tiers, "").nested(),
    of::<ListDeliveries>(deliveries::PATH, icon::SHARE, text::deliveries, "v").nested(),
];
pub(crate) const HELP: &[Section] = &[of::<GetMe>(manual::PATH, icon::BOOK, text::manual, "h")];
/// Parts of those pages that only the palette offers.
pub(crate) const PARTS: &[Section] = &[
    of::<ListRoles>("/users?tab=roles", icon::PEOPLE, text::iam_roles, ""),
    of::<ListTokens>("/keys?tab=tokens", icon::KEY, text::bearer_tokens, ""),
    of::<ListLimits>(limits::PATH, icon::PAUSE, text::limits_quotas, ""),
];

/// The permission that a page requires, if the user lacks it and no part of the page needs less.
pub(crate) fn missing_permission(path: &str, session: Session) -> Option<&'static str> {
    let is_whole =
        [audit::PATH, imports::PATH].contains(&path) || SERVER.iter().any(|it| it.path == path);
    let section = all().find(|section| is_whole && section.path == path)?;
    let Needs::Action(action) = section.needs else { return None };
    (!section.is_for(session)).then_some(action)
}

/// All pages.
pub(crate) fn all() -> impl Iterator<Item = &'static Section> {
    [MAIN, ACCESS, SERVER, HELP].into_iter().flatten()
}

impl Section {
    const fn nested(self) -> Self {
        Self { is_nested: true, ..self }
    }

    /// Whether it is worth offering.
    pub(crate) fn is_for(&self, session: Session) -> bool {
        session.meets(self.needs)
    }
}
