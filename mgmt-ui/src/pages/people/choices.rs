//! Groups and policies to choose from. They are read before a form opens, so that nobody saves a
//! choice among things that could not be read.

use std::collections::BTreeSet;

use coffer_mgmt_api::{ListGroups, ListPolicies};
use coffer_types::{GroupName, PolicyName};
use leptos::prelude::*;

use crate::api::{self, Failed};
use crate::parts;
use crate::session::Session;
use crate::text;

/// What there is, each with what it is for if that is known.
#[derive(Clone, Default)]
pub(super) struct Choices {
    groups: Vec<(String, Option<String>)>,
    policies: Vec<(String, Option<String>)>,
}

impl Choices {
    /// Asks for what this person may see.
    pub(super) async fn read(session: Session) -> Result<Self, Failed> {
        let mut choices = Self::default();
        if session.may::<ListGroups>() {
            let groups = api::call(&(), &ListGroups {}).await?.groups.into_iter();
            choices.groups = groups.map(|group| (group.name.to_string(), None)).collect();
        }
        if session.may::<ListPolicies>() {
            let policies = api::call(&(), &ListPolicies {}).await?.policies.into_iter();
            // Generated policies belong to one user each, and would soon bury the others.
            let policies =
                policies.filter(|policy| !is_generated(&policy.name) || policy.users == 0);
            choices.policies =
                policies.map(|policy| (policy.name.to_string(), policy.about)).collect();
        }
        Ok(choices)
    }

    /// The groups.
    pub(super) fn group_names(&self) -> Vec<GroupName> {
        self.groups.iter().filter_map(|(name, _)| GroupName::parse(name).ok()).collect()
    }
}

fn is_generated(policy: &PolicyName) -> bool {
    policy.as_str().starts_with("bucket-access-")
}

/// What is chosen.
#[derive(Clone, Copy)]
pub(super) struct Chosen {
    groups: RwSignal<BTreeSet<String>>,
    policies: RwSignal<BTreeSet<String>>,
}

impl Chosen {
    /// Begins with these.
    pub(super) fn new(groups: &[GroupName], policies: &[PolicyName]) -> Self {
        // `collect` would add a copy of the sorting code to the console.
        let (mut group_names, mut policy_names) = (BTreeSet::new(), BTreeSet::new());
        group_names.extend(groups.iter().map(ToString::to_string));
        policy_names.extend(policies.iter().map(ToString::to_string));
        Self { groups: RwSignal::new(group_names), policies: RwSignal::new(policy_names) }
    }

    /// The boxes for groups.
    pub(super) fn of_groups(self, choices: &Choices) -> Option<AnyView> {
        boxes(text::groups(), &choices.groups, self.groups)
    }

    /// The boxes for policies.
    pub(super) fn of_policies(self, choices: &Choices) -> Option<AnyView> {
        boxes(text::policies(), &choices.policies, self.policies)
    }

    /// Whether nothing is ticked. Reactive.
    pub(super) fn is_empty(self) -> bool {
        self.groups.with(BTreeSet::is_empty) && self.policies.with(BTreeSet::is_empty)
    }

    /// The groups that are ticked.
    pub(super) fn groups(self) -> Vec<GroupName> {
        let names = self.groups.get_untracked();
        names.iter().filter_map(|name| GroupName::parse(name).ok()).collect()
    }

    /// The policies that are ticked.
    pub(super) fn policies(self) -> Vec<PolicyName> {
        let names = self.policies.get_untracked();
        names.iter().filter_map(|name| PolicyName::parse(name).ok()).collect()
    }
}

/// The boxes, also for what is ticked but not listed; nothing if there is nothing to tick.
fn boxes(
    label: String,
    names: &[(String, Option<String>)],
    picked: RwSignal<BTreeSet<String>>,
) -> Option<AnyView> {
    let mut all = names.to_vec();
    let listed = |name: &String| names.iter().any(|(listed, _)| listed == name);
    let others = picked.get_untracked().into_iter().filter(|name| !listed(name));
    all.extend(others.map(|name| (name, None)));
    (!all.is_empty()).then(|| parts::picks(label, all, picked))
}
