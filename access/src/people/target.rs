//! What a change of people is about, and how the audit describes it before and after.

use coffer_types::{AccessKeyId, AccountId, GroupName, PolicyName, Timestamp, UserName};

use super::generated_name;
use crate::directory::Directory;
use crate::entry::{Properties, REPLACES, properties};

/// The target of a change.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    User(&'a UserName),
    Group(&'a GroupName),
    Policy(&'a PolicyName),
    /// An access key, and those that it replaces.
    Key(AccessKeyId, &'a [AccessKeyId]),
    /// An access key, and the one that it was rotated from.
    Rotation {
        new: &'a AccessKeyId,
        old: &'a AccessKeyId,
    },
    /// A group, and the users whose membership changes.
    Members(&'a GroupName, &'a [UserName]),
}

impl Target<'_> {
    /// Its state, without any secret; `None` if it does not exist.
    pub(super) fn state(self, directory: &Directory, account: AccountId) -> Option<Properties> {
        Some(match self {
            Self::User(name) => {
                let user = directory.user_in(account, name)?;
                let keys =
                    directory.keys.values().filter(|key| key.user.as_ref() == Some(&user.id));
                let generated =
                    directory.policies.get(&(account, generated_name::policy_name(name)));
                let generated = generated.filter(|policy| user.policies.contains(&policy.name));
                properties([
                    ("active", user.active.to_string()),
                    ("hasPassword", user.has_password().to_string()),
                    ("policies", listed(&user.policies)),
                    ("groups", listed(&user.groups)),
                    ("keys", listed(keys.map(|key| key.id))),
                    ("registeredAt", listed(user.registration.iter().map(|it| &it.repository))),
                    (
                        "email",
                        listed(
                            user.registration
                                .iter()
                                .map(|it| format!("{} ({:?})", it.email, it.status)),
                        ),
                    ),
                    ("bucketAccess", listed(generated.map(|policy| policy.written.text()))),
                ])
            }
            Self::Group(name) => {
                let group = directory.groups.get(&(account, name.clone()))?;
                let users = directory.users.values().filter(|user| user.account.id == account);
                let members = users.filter(|user| user.groups.contains(name)).count();
                properties([
                    ("policies", listed(&group.policies)),
                    ("members", members.to_string()),
                ])
            }
            Self::Members(group, users) => {
                let users = users.iter().filter_map(|name| directory.user_in(account, name));
                let members = users.filter(|user| user.groups.contains(group));
                let mut state = Self::Group(group).state(directory, account)?;
                state.extend(properties([("users", listed(members.map(|user| &user.name)))]));
                state
            }
            Self::Rotation { new, old } => {
                let mut state = Target::Key(*new, &[*old]).state(directory, account)?;
                let old_ends = directory.keys.get(old.as_str())?.terms.ends;
                state.extend(properties([("oldKeyExpiresAt", listed(old_ends.map(date)))]));
                state
            }
            Self::Policy(name) => {
                let policy = directory.policies.get(&(account, name.clone()))?;
                properties([("policy", policy.written.text().to_owned())])
            }
            Self::Key(id, replaces) => {
                let key = directory.keys.get(id.as_str())?;
                let user = key.user.as_ref().and_then(|id| directory.users.get(id));
                properties([
                    ("user", listed(user.map(|user| &user.name))),
                    ("active", key.terms.active.to_string()),
                    ("about", key.terms.about.to_string()),
                    ("ends", listed(key.terms.ends.map(date))),
                    ("policy", listed(key.terms.policy.as_ref().map(|policy| policy.text()))),
                    (REPLACES, listed(replaces)),
                ])
            }
        })
    }
}

fn listed(all: impl IntoIterator<Item = impl ToString>) -> String {
    let mut names: Vec<_> = all.into_iter().map(|one| one.to_string()).collect();
    names.sort_unstable();
    names.join(" ")
}

fn date(time: Timestamp) -> jiff::Timestamp {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX)
}
