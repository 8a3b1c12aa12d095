//! Decides which members of a group serve a name. Pure.
//!
//! The first rule that applies decides:
//!
//! 1. Hosted members that have or had the name, unless it is merged with its upstream versions.
//! 2. A claim, or an assignment to a hosted member: nothing is requested upstream.
//! 3. The registry that the client names, or an assignment to a cache.
//! 4. The cache that has served the name before.
//! 5. The first cache that has it, which the caller finds out.

use std::borrow::Cow;
use std::sync::Arc;

use coffer_access::Repository;
use coffer_package_types::Sources;

use crate::cache::is_like;

/// What a hosted member has under a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holding {
    Nothing,
    /// Only signatures and the like, for somebody else's image.
    Attachments,
    Published,
    Deleted,
}

/// What the decision needs to know about a member.
#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) name: String,
    /// Empty for a hosted one.
    pub(crate) upstream: String,
}

/// The members of a group in their order, and its settings.
#[derive(Clone)]
pub(crate) struct Layout<'a> {
    pub(crate) sources: Cow<'a, Sources>,
    pub(crate) hosted: Vec<Member>,
    pub(crate) caches: Vec<Member>,
}

/// What is known about one name.
#[derive(Clone, Copy)]
pub(crate) struct Facts<'a> {
    pub(crate) name: &'a str,
    /// For each hosted member. Those beyond the end have nothing.
    pub(crate) holdings: &'a [Holding],
    /// The cache that has served it through this group.
    pub(crate) served_by: Option<usize>,
    /// The host that an image client means, from containerd's `ns`.
    pub(crate) registry: Option<&'a str>,
}

/// The members that may serve a name, by their positions. Hosted ones come first for each version.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Resolution {
    pub(crate) hosted: Vec<usize>,
    /// The candidates, of which only one serves.
    pub(crate) caches: Vec<usize>,
    pub(crate) reason: Reason,
    /// Whether the hosted members have only attachments, without which the name still works.
    pub(crate) has_only_attachments: bool,
}

/// Why these caches, or none, are the candidates.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Published { members: String },
    Deleted { member: String },
    Claimed { prefix: String },
    Assigned { member: String },
    Registry { cache: String },
    UnknownRegistry { host: String },
    ServedBefore { cache: String },
    FirstThatHasIt,
}

impl Member {
    pub(crate) fn of(repository: &Arc<Repository>) -> Self {
        Self {
            name: repository.name.to_string(),
            upstream: repository.terms.sources.upstream.clone(),
        }
    }

    /// Whether its upstream is the whole of this image registry.
    fn mirrors(&self, host: &str) -> bool {
        let url = self.upstream.split_once("://").map_or("", |(_, rest)| rest);
        let own = url.trim_end_matches("/v2");
        own.eq_ignore_ascii_case(host)
            || (host == "docker.io" && ["registry-1.docker.io", "index.docker.io"].contains(&own))
    }
}

impl Layout<'_> {
    pub(crate) fn into_owned(self) -> Layout<'static> {
        Layout {
            sources: Cow::Owned(self.sources.into_owned()),
            hosted: self.hosted,
            caches: self.caches,
        }
    }

    pub(crate) fn resolve(&self, facts: Facts<'_>) -> Resolution {
        let holders = |wanted: &[Holding]| -> Vec<usize> {
            (0..facts.holdings.len()).filter(|it| wanted.contains(&facts.holdings[*it])).collect()
        };
        let mut owners = holders(&[Holding::Published, Holding::Deleted]);
        let assigned = self.assigned(facts.name, "").and_then(|it| position(&self.hosted, it));
        if let Some(assigned) = assigned.filter(|it| owners.contains(it)) {
            owners = vec![assigned];
        }
        if !self.sources.merge_hosted {
            owners.truncate(1);
        }
        let published: Vec<_> =
            owners.iter().copied().filter(|it| facts.holdings[*it] == Holding::Published).collect();
        let is_merged = self.sources.merge_upstream.iter().any(|it| it == facts.name);
        if let Some(first) = owners.first().filter(|_| !is_merged) {
            let names: Vec<_> = published.iter().map(|it| &*self.hosted[*it].name).collect();
            let (hosted, reason) = if published.is_empty() {
                (vec![*first], Reason::Deleted { member: self.hosted[*first].name.clone() })
            } else {
                (published, Reason::Published { members: names.join(" and ") })
            };
            return Resolution { hosted, caches: Vec::new(), reason, has_only_attachments: false };
        }
        let (caches, reason) = self.choose_caches(facts, is_merged);
        let has_only_attachments = published.is_empty();
        let hosted = [published, holders(&[Holding::Attachments])].concat();
        Resolution { hosted, caches, reason, has_only_attachments }
    }

    fn choose_caches(&self, facts: Facts<'_>, is_merged: bool) -> (Vec<usize>, Reason) {
        let Facts { name, served_by, registry, .. } = facts;
        let name_of = |cache: usize| self.caches[cache].name.clone();
        let assign = |member: &str| {
            (
                Vec::from_iter(position(&self.caches, member)),
                Reason::Assigned { member: member.to_owned() },
            )
        };
        if let Some(prefix) = self.sources.claim_of(name).filter(|_| !is_merged) {
            return (Vec::new(), Reason::Claimed { prefix: prefix.to_owned() });
        }
        let assigned = self.assigned(name, "");
        if let Some(hosted) = assigned.filter(|it| position(&self.hosted, it).is_some()) {
            return assign(hosted);
        }
        // With one upstream there is nothing to mix up, and it may be a mirror under another name.
        if let Some(host) = registry.filter(|_| self.caches.len() > 1) {
            let prefix = format!("{host}/");
            if let Some(member) = self.assigned(&[&prefix, name].concat(), &prefix) {
                return assign(member);
            }
            return match self.caches.iter().position(|it| it.mirrors(host)) {
                Some(cache) => (vec![cache], Reason::Registry { cache: name_of(cache) }),
                None => (Vec::new(), Reason::UnknownRegistry { host: host.to_owned() }),
            };
        }
        match (assigned, served_by) {
            (Some(member), _) => assign(member),
            (None, Some(cache)) => (vec![cache], Reason::ServedBefore { cache: name_of(cache) }),
            (None, None) => ((0..self.caches.len()).collect(), Reason::FirstThatHasIt),
        }
    }

    /// The member of the most specific assignment that matches, among those that begin with `prefix`.
    fn assigned(&self, name: &str, prefix: &str) -> Option<&str> {
        let all = self.sources.assignments.iter().filter_map(|it| it.split_once('='));
        let matching =
            all.filter(|(pattern, _)| pattern.starts_with(prefix) && is_like(pattern, name));
        matching.max_by_key(|(pattern, _)| (*pattern == name, pattern.len())).map(|it| it.1)
    }
}

fn position(members: &[Member], name: &str) -> Option<usize> {
    members.iter().position(|it| it.name == name)
}

impl Resolution {
    /// `None` if the upstreams decide.
    pub(crate) fn explain(&self, package: &str) -> Option<String> {
        let why = match &self.reason {
            Reason::Published { members } => {
                format!("belongs to {members}, and is never requested upstream")
            }
            Reason::Deleted { member } => format!(
                "was deleted from {member}, and is not requested upstream until an administrator runs `coffer registry release-name`"
            ),
            Reason::Claimed { prefix } => format!(
                "is not published, and is never requested upstream because the group claims {prefix}"
            ),
            Reason::Assigned { member } => format!("is assigned to {member}"),
            Reason::Registry { cache } => {
                format!("comes from {cache}, the cache of the requested registry")
            }
            Reason::UnknownRegistry { host } => format!(
                "is requested from {}, which is not the upstream of any cache: assign HOST/* to its mirror",
                crate::failure::quoted(host)
            ),
            Reason::ServedBefore { cache } => {
                format!("stays with the cache {cache}, which served it first")
            }
            Reason::FirstThatHasIt if self.has_only_attachments => return None,
            Reason::FirstThatHasIt => "comes from the first cache that has it".to_owned(),
        };
        let is_merged = !self.has_only_attachments && !self.caches.is_empty();
        Some(format!(
            "{package} {why}{}",
            if is_merged { ", merged with its hosted versions" } else { "" }
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Settings, what the hosted members `h0` and `h1` have, further facts, and who may serve `a/b`.
    const CASES: [(&str, &str, &str, &str); 32] = [
        ("", "--", "", "c0 c1"),
        ("", "--", "served:1", "c1"),
        // A private name never comes from a cache, whatever else is set.
        ("", "-P", "served:0", "h1"),
        ("", "D-", "served:0 ns:quay.io", "h0"),
        ("a/*=c1", "P-", "", "h0"),
        ("claim:a/ a/b=c1", "--", "served:1 ns:quay.io", ""),
        ("claim:a/b-", "--", "", ""),
        ("claim:a/b/", "--", "", ""),
        ("claim:a/bc", "--", "", "c0 c1"),
        ("a/*=h1", "--", "served:1 ns:quay.io", ""),
        ("merge:a/c", "P-", "", "h0"),
        // Several hosted members.
        ("", "PP", "", "h0"),
        ("", "DP", "", "h0"),
        ("hosted", "PP", "", "h0 h1"),
        ("hosted", "DP", "", "h1"),
        ("hosted", "DD", "", "h0"),
        ("hosted a/b=h1", "PP", "", "h1"),
        ("a/b=h1", "P-", "", "h0"),
        // Attachments.
        ("", "A-", "", "h0 c0 c1"),
        ("", "AP", "", "h1"),
        ("claim:a", "A-", "", "h0"),
        // Merged with the upstream.
        ("merge:a/b", "PP", "", "h0 c0 c1"),
        ("merge:a/b hosted claim:a/", "PP", "served:1", "h0 h1 c1"),
        ("merge:a/b", "D-", "", "c0 c1"),
        // Assignments and registries.
        ("a/*=c0", "--", "served:1", "c0"),
        ("a*=c0 a/*=c1 b/*=c0", "--", "", "c1"),
        ("a/b*=c0 a/b=c1", "--", "", "c1"),
        ("", "--", "served:0 ns:quay.io", "c1"),
        ("*=c1", "--", "ns:docker.io", "c0"),
        ("", "--", "ns:other.io", ""),
        ("other.io/*=c1", "--", "ns:other.io", "c1"),
        ("other.io/*=c1", "--", "", "c0 c1"),
    ];

    fn layout(settings: &str) -> Layout<'static> {
        let words = || settings.split_whitespace();
        let with = |tag| words().filter_map(|it| it.strip_prefix(tag)).map(str::to_owned).collect();
        let member = |name: &str, upstream: &str| Member {
            name: name.to_owned(),
            upstream: upstream.to_owned(),
        };
        Layout {
            sources: Cow::Owned(Sources {
                claims: with("claim:"),
                merge_upstream: with("merge:"),
                merge_hosted: words().any(|it| it == "hosted"),
                assignments: words().filter(|it| it.contains('=')).map(str::to_owned).collect(),
                ..Sources::default()
            }),
            hosted: vec![member("h0", ""), member("h1", "")],
            caches: vec![
                member("c0", "https://registry-1.docker.io"),
                member("c1", "https://quay.io/v2"),
            ],
        }
    }

    #[test]
    fn each_case_has_its_members() {
        use Holding::{Attachments, Deleted, Nothing, Published};
        for case @ (settings, holdings, more, expected) in CASES {
            let holding =
                |letter| [Nothing, Attachments, Published, Deleted]["-APD".find(letter).unwrap()];
            let holdings: Vec<_> = holdings.chars().map(holding).collect();
            let fact = |tag| more.split(' ').find_map(|it| it.strip_prefix(tag));
            let served_by = fact("served:").map(|it| it.parse().unwrap());
            let facts =
                Facts { name: "a/b", holdings: &holdings, served_by, registry: fact("ns:") };
            let Resolution { hosted, caches, .. } = layout(settings).resolve(facts);
            let names = hosted.iter().map(|it| format!("h{it}"));
            let names: Vec<_> = names.chain(caches.iter().map(|it| format!("c{it}"))).collect();
            assert_eq!(names.join(" "), expected, "{case:?}");
        }
    }
}
