//! What a change of people is about, and how the audit describes it before and after.

use coffer_access::directory::Directory;
use coffer_access::model::entry::{REPLACES, properties};
use coffer_access::{AccessKey, BearerToken, Entity, Properties, Role, RoleName};
use coffer_types::{AccessKeyId, AccountId, GroupName, PolicyName, Timestamp, UserName};

use super::generated_name;

/// The target of a change.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    User(&'a UserName),
    Group(&'a GroupName),
    Policy(&'a PolicyName),
    Role(&'a RoleName),
    Token(&'a AccessKeyId),
    SigningKeys,
    /// An entity with its labels and inline policies.
    Entity(&'a Entity),
    /// An access key, and those that it replaces.
    Key(AccessKeyId, &'a [AccessKeyId]),
    /// An access key, and the one that it was rotated from.
    Rotation {
        new: &'a AccessKeyId,
        old: &'a AccessKeyId,
    },
    /// A group, and the users whose membership changes.
    Members(&'a GroupName, &'a [UserName]),
    /// Many new entries, and their summary.
    Import(&'a Properties),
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
                    ("totp", listed(user.has_totp().then_some("true"))),
                    ("provider", listed(user.external.iter().map(|external| &external.provider))),
                    ("subject", listed(user.external.iter().map(|external| &external.subject))),
                    ("mappedPolicies", listed(user.mapped_policies())),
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
            Self::Group(name) => group_state(directory, account, name)?,
            Self::Entity(entity) => return entity_state(directory, account, entity),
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
            Self::Role(name) => role_state(directory.roles.get(&(account, name.clone()))?),
            Self::Token(id) => token_state(directory, directory.tokens.get(id.as_str())?),
            Self::Import(_) => return None,
            Self::SigningKeys => signing_keys_state(directory),
            Self::Policy(name) => {
                let policy = directory.policies.get(&(account, name.clone()))?;
                properties([("policy", policy.written.text().to_owned())])
            }
            Self::Key(id, replaces) => {
                let key = directory.keys.get(id.as_str())?;
                key_state(directory, key, replaces)
            }
        })
    }
}

fn key_state(directory: &Directory, key: &AccessKey, replaces: &[AccessKeyId]) -> Properties {
    let user = key.user.as_ref().and_then(|id| directory.users.get(id));
    let dependents = directory.keys.values().filter(|it| it.lineage.ends_with == Some(key.id));
    properties([
        ("user", listed(user.map(|user| &user.name))),
        ("active", key.terms.active.to_string()),
        ("about", key.terms.about.to_string()),
        ("ends", listed(key.terms.ends.map(date))),
        ("policy", listed(key.terms.policy.as_ref().map(|policy| policy.text()))),
        ("dependentKeys", listed(dependents.map(|it| it.id))),
        (REPLACES, listed(replaces)),
    ])
}

fn entity_state(directory: &Directory, account: AccountId, entity: &Entity) -> Option<Properties> {
    let own = match entity {
        Entity::User(name) => Target::User(name),
        Entity::Group(name) => Target::Group(name),
        Entity::Role(name) => Target::Role(name),
        Entity::Policy(name) => Target::Policy(name),
    };
    let mut state = own.state(directory, account)?;
    let details = directory.details_of(&entity.clone().of(account));
    let tags = details.labels.tags.iter().map(|(key, value)| format!("{key}={value}"));
    state.extend(properties([("path", details.labels.path.clone()), ("tags", listed(tags))]));
    let inline = details.inline.iter();
    state.extend(
        inline.map(|(name, policy)| (format!("inline policy {name}"), policy.text().to_owned())),
    );
    Some(state)
}

fn group_state(directory: &Directory, account: AccountId, name: &GroupName) -> Option<Properties> {
    let group = directory.groups.get(&(account, name.clone()))?;
    let users = directory.users.values().filter(|user| user.account.id == account);
    let members = users.filter(|user| user.groups.contains(name)).count();
    Some(properties([("policies", listed(&group.policies)), ("members", members.to_string())]))
}

fn role_state(role: &Role) -> Properties {
    properties([
        ("description", role.description.clone()),
        ("trustPolicy", role.trust.text().to_owned()),
        ("policies", listed(&role.policies)),
        ("maxSessionSeconds", role.max_session_seconds.to_string()),
        ("sessionRevocations", role.generation.to_string()),
    ])
}

fn token_state(directory: &Directory, token: &BearerToken) -> Properties {
    let user = token.user.as_ref().and_then(|id| directory.users.get(id));
    properties([
        ("user", listed(user.map(|user| &user.name))),
        ("description", token.description.clone()),
        ("expiresAt", date(token.expires).to_string()),
        ("policy", token.policy.text().to_owned()),
    ])
}

fn signing_keys_state(directory: &Directory) -> Properties {
    properties(directory.signing_keys.values().map(|key| {
        let until = key.retires.map(|time| format!("until {}", date(time)));
        (key.id.as_str(), until.unwrap_or_else(|| "current".to_owned()))
    }))
}

fn listed(all: impl IntoIterator<Item = impl ToString>) -> String {
    let mut names: Vec<_> = all.into_iter().map(|one| one.to_string()).collect();
    names.sort_unstable();
    names.join(" ")
}

pub(super) fn date(time: Timestamp) -> jiff::Timestamp {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX)
}
