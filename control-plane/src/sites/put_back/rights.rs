//! A setting returns only if all that it names is the same at the primary as at the site that had it.
//! Otherwise a user could get rights that neither site has given.

use coffer_access::directory::Directory;
use coffer_access::record::{
    self, ACCESS_KEY, BEARER_TOKEN, ENTITY_DETAILS, GROUP, POLICY, POLICY_HISTORY, REPOSITORY,
    ROLE, USER,
};
use coffer_access::{Entity, EntityOf};
use coffer_storage_engine::documents::DocumentKind;
use coffer_types::{AccountId, PolicyName, UserId};
use serde_json::Value;

use crate::sites::keep::names::{Names, of_bucket, of_details, of_entity, of_repository};

/// The error says why a setting is left out.
type Checked = Result<(), String>;

/// What names stood for at the site that has saved a setting, and what they stand for at the primary.
pub(super) struct Meanings<'a> {
    pub(super) then: &'a Names,
    pub(super) now: Names,
}

/// The strings of a JSON value, at any depth.
fn strings(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text.as_str()],
        Value::Array(items) => items.iter().flat_map(strings).collect(),
        Value::Object(fields) => fields.values().flat_map(strings).collect(),
        _ => Vec::new(),
    }
}

fn unreadable<E>(_: E) -> String {
    "it cannot be read".to_owned()
}

impl Meanings<'_> {
    fn same(&self, key: &str) -> Checked {
        let is_same = match (self.then.get(key), self.now.get(key)) {
            (Some(then), Some(now)) => {
                then.split(' ').any(|it| now.split(' ').any(|word| word == it))
            }
            (then, now) => then == now,
        };
        if is_same {
            return Ok(());
        }
        let name = key.trim_start_matches("details/").rsplit_once('/').map_or(key, |it| it.0);
        let state = if self.now.contains_key(key) { "is different" } else { "is missing" };
        let part = if key.starts_with("details/") { "an inline policy or a tag of " } else { "" };
        Err(format!("it depends on {part}{}, which {state} at the primary", name.replace('/', " ")))
    }

    /// The keys of the primary that begin with a prefix.
    fn below(&self, prefix: &str) -> Vec<&String> {
        let following = self.now.range(prefix.to_owned()..).map(|(key, _)| key);
        following.take_while(|key| key.starts_with(prefix)).collect()
    }

    fn arn(&self, arn: &str) -> Checked {
        let parts: Vec<_> = arn.splitn(6, ':').collect();
        let ["arn", _, service, _, _, path] = parts[..] else { return Ok(()) };
        let segments: Vec<_> = path.split('/').collect();
        let (kinds, name): (&[&str], &str) = match (service, &segments[..]) {
            ("sts", &["assumed-role", name, ..]) => return self.identity("role", name),
            ("iam", &[kind, .., name]) => return self.identity(kind, name),
            ("iam" | "sts" | "kms", _) => return Ok(()),
            ("s3", _) => (&["bucket"], segments[0]),
            ("coffer", _) => (&["repository"], segments[0]),
            _ => (&["bucket", "repository"], segments[0]),
        };
        for kind in kinds {
            match name.split_once(['*', '?', '$']) {
                None => self.same(&format!("{kind}/{name}/"))?,
                // It is meant for all that there will ever be.
                Some(_) if name == "*" => {}
                Some((start, _)) => {
                    let keys = self.below(&format!("{kind}/{start}")).into_iter();
                    keys.filter(|key| self.then.contains_key(*key))
                        .try_for_each(|key| self.same(key))?;
                }
            }
        }
        Ok(())
    }

    /// It may be missing, because users and buckets can name each other, and one has to return first.
    fn identity(&self, kind: &str, name: &str) -> Checked {
        self.below(&format!("{kind}/{name}/")).into_iter().try_for_each(|key| self.same(key))
    }

    /// Checks what one `element` names in the statements that allow something.
    pub(super) fn statements(&self, policy: &str, element: &str) -> Checked {
        let policy: Value = serde_json::from_str(policy).map_err(unreadable)?;
        let statements = match &policy["Statement"] {
            Value::Array(all) => all.as_slice(),
            one => std::slice::from_ref(one),
        };
        let allowing = statements.iter().filter(|it| it["Effect"] != "Deny");
        allowing.flat_map(|it| strings(&it[element])).try_for_each(|arn| self.arn(arn))
    }

    fn resources(&self, policy: &str) -> Checked {
        self.statements(policy, "Resource")
    }

    fn managed(&self, after: &Directory, account: AccountId, name: &PolicyName) -> Checked {
        self.same(&of_entity(account, &Entity::Policy(name.clone())))?;
        let own = after.policies.get(&(account, name.clone()));
        own.map_or(Ok(()), |it| self.resources(it.written.text()))
    }

    /// Checks an entity with its inline policies.
    fn entity(&self, after: &Directory, account: AccountId, entity: Entity) -> Checked {
        self.same(&of_entity(account, &entity))?;
        self.same(&of_details(account, &entity))?;
        let details = after.details_of(&entity.of(account));
        details.inline.values().try_for_each(|it| self.resources(it.text()))
    }

    fn user(&self, after: &Directory, id: &str) -> Checked {
        let id = UserId::parse(id).map_err(unreadable)?;
        let Some(user) = after.users.get(&id) else { return Ok(()) };
        let account = user.account.id;
        self.entity(after, account, Entity::User(user.name.clone()))?;
        user.own_policies().try_for_each(|it| self.managed(after, account, it))?;
        for name in &user.groups {
            self.entity(after, account, Entity::Group(name.clone()))?;
            let group = after.groups.get(&(account, name.clone()));
            for policy in group.into_iter().flat_map(|it| &it.policies) {
                self.managed(after, account, policy)?;
            }
        }
        Ok(())
    }

    /// Checks a document that is part of the directory `after`.
    pub(super) fn document(
        &self,
        after: &Directory,
        kind: DocumentKind,
        name: &str,
        bytes: &[u8],
    ) -> Checked {
        if kind == USER {
            self.user(after, name)
        } else if kind == GROUP {
            let group = record::decode_group(bytes).map_err(unreadable)?;
            self.entity(after, group.account, Entity::Group(group.name.clone()))?;
            group.policies.iter().try_for_each(|it| self.managed(after, group.account, it))
        } else if kind == ROLE {
            let role = record::decode_role(bytes).map_err(unreadable)?;
            self.entity(after, role.account, Entity::Role(role.name.clone()))?;
            self.statements(role.trust.text(), "Principal")?;
            role.policies.iter().try_for_each(|it| self.managed(after, role.account, it))
        } else if kind == POLICY {
            self.resources(record::decode_policy(bytes).map_err(unreadable)?.written.text())
        } else if kind == POLICY_HISTORY {
            let (account, policy) = name.split_once('/').unwrap_or_default();
            self.same(&format!("policy/{policy}/{account}"))
        } else if kind == ENTITY_DETAILS {
            let (EntityOf { account, entity }, details) =
                record::decode_details(bytes).map_err(unreadable)?;
            // Those of a group that returns are written together with it.
            if matches!(entity, Entity::Group(_)) && !details.inline.is_empty() {
                return Err(
                    "its group was not put back: repeat the change if you need it".to_owned()
                );
            }
            self.entity(after, account, entity)
        } else if kind == ACCESS_KEY {
            let limit = after.keys.get(name).and_then(|it| it.terms.policy.as_ref());
            limit.map_or(Ok(()), |it| self.resources(it.text()))
        } else if kind == BEARER_TOKEN {
            let token = record::decode_token(bytes).map_err(unreadable)?;
            if token.user.as_ref().is_some_and(|id| !after.users.contains_key(id)) {
                return Err("its user does not exist".to_owned());
            }
            self.resources(token.policy.text())
        } else if kind == REPOSITORY {
            let repository = record::decode_repository(bytes).map_err(unreadable)?;
            let members = &repository.terms.sources.members;
            members.iter().try_for_each(|it| self.same(&of_repository(it.as_str())))
        } else {
            Ok(())
        }
    }

    /// Counts a bucket as put back, which a preview has not created.
    pub(super) fn assume_bucket(&mut self, name: &str) {
        if let Some((key, tokens)) = self.then.get_key_value(&of_bucket(name)) {
            self.now.entry(key.clone()).or_insert_with(|| tokens.clone());
        }
    }
}
