//! The pages that the side bar, the palette and the keyboard lead to.

use coffer_mgmt_api::{
    Endpoint, GetBackupState, GetMe, GetOverview, GetPackage, ListAccessKeys, ListAuditEntries,
    ListDrives, ListKmsKeys, ListLimits, ListMetrics, ListNodes, ListPolicies, ListRoles,
    ListSessions, ListSettings, ListTokens, ListUsers, Needs,
};

use super::{
    audit, backups, buckets, connect, drives, encryption, jobs, keys, limits, metrics, nodes,
    packages, people, policies, settings, shares,
};
use crate::session::Session;
use crate::{icon, manual, text};

/// One of those pages.
pub(crate) struct Section {
    pub(crate) path: &'static str,
    pub(crate) icon: &'static str,
    pub(crate) name: fn() -> String,
    /// The key that leads there after `g`.
    pub(crate) key: &'static str,
    needs: Needs,
}

/// A page that is offered to whoever may call `E`.
const fn of<E: Endpoint>(
    path: &'static str,
    icon: &'static str,
    name: fn() -> String,
    key: &'static str,
) -> Section {
    Section { path, icon, name, key, needs: E::LINE.needs }
}

pub(crate) const MAIN: &[Section] = &[
    of::<GetOverview>("/", icon::HOME, text::overview, "o"),
    of::<GetMe>(buckets::PATH, icon::BUCKET, text::buckets, "b"),
    of::<GetMe>(shares::PATH, icon::LINK, text::shared_links, "l"),
    of::<GetMe>(jobs::PATH, icon::JOBS, text::jobs, "j"),
    of::<GetPackage>(packages::PATH, icon::PACKAGE, text::packages, "g"),
    of::<GetMe>(connect::PATH, icon::CONNECT, text::connect, "c"),
];
pub(crate) const ACCESS: &[Section] = &[
    of::<ListUsers>(people::PATH, icon::PEOPLE, text::users, "u"),
    of::<ListAccessKeys>(keys::PATH, icon::KEY, text::access_keys, "k"),
    of::<ListPolicies>(policies::PATH, icon::POLICY, text::policies, "p"),
    of::<ListKmsKeys>(encryption::PATH, icon::LOCK, text::kms_keys, "n"),
    of::<ListSessions>("/sessions", icon::SESSIONS, text::sessions, "e"),
];
pub(crate) const SERVER: &[Section] = &[
    of::<ListMetrics>(metrics::PATH, icon::CHART, text::metrics, "m"),
    of::<ListAuditEntries>(audit::PATH, icon::CLOCK, text::audit, "a"),
    of::<ListNodes>(nodes::PATH, icon::NODES, text::nodes, "v"),
    of::<ListDrives>(drives::PATH, icon::DRIVE, text::drives, "d"),
    of::<GetBackupState>(backups::PATH, icon::COPY, text::backups, "r"),
    of::<ListLimits>(limits::PATH, icon::PAUSE, text::limits, "q"),
    of::<ListSettings>(settings::PATH, icon::SLIDERS, text::settings, "s"),
];
pub(crate) const HELP: &[Section] = &[of::<GetMe>(manual::PATH, icon::BOOK, text::manual, "h")];
/// Parts of those pages that only the palette offers.
pub(crate) const PARTS: &[Section] = &[
    of::<ListRoles>("/users?tab=roles", icon::PEOPLE, text::iam_roles, ""),
    of::<ListTokens>("/keys?tab=tokens", icon::KEY, text::bearer_tokens, ""),
    of::<ListLimits>(limits::PATH, icon::PAUSE, text::limits_quotas, ""),
];

/// All pages.
pub(crate) fn all() -> impl Iterator<Item = &'static Section> {
    [MAIN, ACCESS, SERVER, HELP].into_iter().flatten()
}

impl Section {
    /// Whether it is worth offering.
    pub(crate) fn is_for(&self, session: Session) -> bool {
        session.meets(self.needs)
    }
}
