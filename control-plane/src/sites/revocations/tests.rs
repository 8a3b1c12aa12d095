//! Merges of directories, and the decision for each kind of document.

use coffer_access::acl::{Acl, AclGrant, Grantee, Ownership, Permission};
use coffer_access::model::account::LastUse;
use coffer_access::model::identity::NamedPolicy;
use coffer_access::policy::{TrustPolicy, WrittenPolicy};
use coffer_access::{Account, Group, KeyLineage, KeyTerms, PublicAccessBlock, Role, Secret, User};
use coffer_storage_engine::documents::kinds::{self, DocumentKind, Standby};
use coffer_types::{
    AccessKeyId, AccountId, AccountName, BucketName, GroupName, PolicyName, Timestamp, UserId,
    UserName,
};

use super::*;
use crate::iam::draft::Draft;

const ACCOUNT: AccountId = AccountId::from_bytes([7; 32]);
const ALLOW: &str = r#"{"Effect":"Allow","Action":"s3:*","Resource":"*"}"#;
const DENY: &str = r#"{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"}"#;

#[test]
fn every_kind_that_a_standby_gets_is_decided() {
    use kinds::{
        ACCOUNT, AUDITED_BUCKETS, BEARER_TOKEN, CONNECTIONS, ENTITY_DETAILS, GROUP, IMPORT_STATE,
        KEY_DOCUMENTS, POLICY, POLICY_HISTORY, RATE_LIMITS, REPOSITORY, REPOSITORY_NAME,
        RETIRED_ROOT_KEY, ROLE, SETTINGS, SIGNING_KEY, TARGET, USER,
    };
    let of_users = [USER, GROUP, ROLE, POLICY, ENTITY_DETAILS];
    let of_credentials = [ACCESS_KEY, SIGNING_KEY, BEARER_TOKEN, SHARE];
    let of_data = [BUCKET_RULES, REPOSITORY, KEY_DOCUMENTS];
    let let_nobody_in = [ACCOUNT, POLICY_HISTORY, RATE_LIMITS, AUDITED_BUCKETS, REPOSITORY_NAME];
    let reach_other_servers = [TARGET, CONNECTIONS, IMPORT_STATE];
    let concern_starts = [RETIRED_ROOT_KEY, SETTINGS];
    let merged = [&of_users[..], &of_credentials, &of_data].concat();
    let ignored = [&let_nobody_in[..], &reach_other_servers, &concern_starts].concat();
    for kind in DocumentKind::ALL.iter().filter(|kind| kind.standby() != Standby::Local) {
        assert_ne!(merged.contains(kind), ignored.contains(kind), "can {kind} grant access?");
    }
}

fn account() -> Arc<Account> {
    Arc::new(Account { id: ACCOUNT, name: AccountName::parse("root").unwrap(), root: true })
}

fn name(text: &str) -> PolicyName {
    PolicyName::parse(text).unwrap()
}

fn policy(called: &str, statements: &[&str]) -> NamedPolicy {
    let text = format!(r#"{{"Statement":[{}]}}"#, statements.join(","));
    let written = Arc::new(WrittenPolicy::parse(&text).unwrap());
    NamedPolicy { account: ACCOUNT, name: name(called), changed: Timestamp::default(), written }
}

fn anna(policies: &[&str]) -> User {
    User {
        id: UserId::parse("CU0123456789ABCDEFGH").unwrap(),
        name: UserName::parse("anna").unwrap(),
        account: account(),
        created: Timestamp::default(),
        changed: Timestamp::default(),
        active: true,
        policies: policies.iter().copied().map(name).collect(),
        groups: Vec::new(),
        password: Some(Secret::new("hash")),
        used: LastUse::default(),
        registration: None,
        external: None,
        totp: None,
    }
}

fn key(id: &str, origin: KeyOrigin) -> AccessKey {
    AccessKey::new(AccessKeyId::parse(id).unwrap(), Secret::new("secret"), account(), origin)
}

/// Has anna, whose key `parent` has created `child`.
fn base() -> Draft {
    let mut draft = Draft::new(Directory::default());
    draft.put_policy(policy("mixed", &[ALLOW, DENY]));
    draft.put_policy(policy("guard", &[DENY]));
    let user = Some(draft.put_user(anna(&["mixed"])).id.clone());
    let parent = draft.put_key(AccessKey { user: user.clone(), ..key("parent", KeyOrigin::Made) });
    let lineage = KeyLineage { creator: Some(parent.id), ends_with: Some(parent.id) };
    draft.put_key(AccessKey { user, lineage, ..key("child", KeyOrigin::Made) });
    draft.put_key(key("root", KeyOrigin::Root));
    draft
}

/// The directory after merging what `change` has done to a copy of it.
fn merged(own: &Draft, successor: Option<Successor>, change: impl FnOnce(&mut Draft)) -> Directory {
    let mut other = Draft::new(own.directory.clone());
    change(&mut other);
    let [before, after] = [&own.directory, &other.directory].map(items::of_directory);
    let all: std::collections::BTreeSet<&Item> = before.keys().chain(after.keys()).collect();
    let mut merge = Merge::new(own.directory.clone(), successor, Timestamp::from_millis(1));
    for item in all.into_iter().filter(|item| before.get(*item) != after.get(*item)) {
        merge.apply(item, after.get(item));
    }
    merge.draft.directory
}

/// Whether anna has a policy with an Allow, and one with a Deny.
fn effects(directory: &Directory) -> [bool; 2] {
    let grants = directory.grants_of(&directory.users[&anna(&[]).id]);
    ["Allow", "Deny"].map(|effect| grants.iter().any(|it| it.text().contains(effect)))
}

#[test]
fn nothing_is_created_or_widened() {
    let mut own = base();
    own.put_user(User { active: false, password: None, ..anna(&["mixed"]) });
    let result = merged(&own, None, |other| {
        other.put_user(anna(&["mixed", "readwrite"]));
        other.put_policy(policy("mixed", &[ALLOW]));
        other.put_policy(policy("new", &[ALLOW]));
        other.put_key(key("new", KeyOrigin::Made));
    });
    assert_eq!(items::of_directory(&result), items::of_directory(&own.directory));
}

#[test]
fn denials_outlast_their_policy_and_arrive_without_it() {
    let detached = merged(&base(), None, |other| {
        other.put_user(anna(&[]));
        other.remove_policy(&policy("mixed", &[ALLOW]));
    });
    assert_eq!(effects(&detached), [false, true]);
    assert!(!detached.policies.contains_key(&(ACCOUNT, name("mixed"))));

    let mut own = base();
    own.put_user(anna(&["readonly"]));
    let guarded = merged(&own, None, |other| _ = other.put_user(anna(&["readonly", "guard"])));
    assert_eq!(effects(&guarded), [true, true]);
}

#[test]
fn a_deleted_group_loses_the_members_that_only_this_site_has() {
    let (mut own, devs) = (base(), GroupName::parse("devs").unwrap());
    let (changed, policies) = (Timestamp::default(), vec![name("readonly")]);
    let group = own.put_group(Group { account: ACCOUNT, name: devs.clone(), changed, policies });
    own.put_user(User { groups: vec![devs], ..anna(&[]) });
    let result = merged(&own, None, |other| other.remove_group(&group));
    assert_eq!((result.groups.len(), result.users[&anna(&[]).id].groups.len()), (0, 0));
}

#[test]
fn a_replaced_secret_ends_with_what_depends_on_it() {
    let result = merged(&base(), None, |other| {
        let old = AccessKey::clone(&other.directory.keys["parent"]);
        other.put_key(AccessKey { secret: Secret::new("another"), ..old });
        other.put_user(User { password: Some(Secret::new("another")), ..anna(&["mixed"]) });
    });
    assert_eq!(result.keys.keys().map(ToString::to_string).collect::<Vec<_>>(), ["root"]);
    assert_eq!(result.users[&anna(&[]).id].password, None);
}

#[test]
fn limits_reach_dependent_keys() {
    let ends = Some(Timestamp::from_millis(99));
    let result = merged(&base(), None, |other| {
        let old = AccessKey::clone(&other.directory.keys["parent"]);
        let policy = Some(policy("limit", &[ALLOW]).written);
        other.put_key(AccessKey { terms: KeyTerms { ends, policy, ..KeyTerms::default() }, ..old });
    });
    let terms = &result.keys["child"].terms;
    assert_eq!((terms.ends, terms.policy.is_some()), (ends, true));
}

#[test]
fn the_root_key_ends_only_with_a_successor() {
    let revoke = |other: &mut Draft| other.remove_key(&key("root", KeyOrigin::Root));
    assert!(merged(&base(), None, revoke).keys.contains_key("root"));
    let retirement = documents::remove(kinds::RETIRED_ROOT_KEY, "root");
    let successor = Successor { key: key("next", KeyOrigin::Root), retirement };
    let keys = merged(&base(), Some(successor), revoke).keys;
    assert_eq!((keys.contains_key("root"), keys["next"].origin), (false, KeyOrigin::Root));
}

#[test]
fn a_role_that_trusts_fewer_ends_its_sessions() {
    let trusting = |accounts: &str| {
        let text = format!(
            r#"{{"Statement":{{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{{"AWS":[{accounts}]}}}}}}"#
        );
        Role {
            id: anna(&[]).id,
            account: ACCOUNT,
            name: anna(&[]).name,
            created: Timestamp::default(),
            changed: Timestamp::default(),
            description: String::new(),
            max_session_seconds: 3600,
            trust: Arc::new(TrustPolicy::parse(&text).unwrap()),
            policies: Vec::new(),
            trusted_ids: Vec::new(),
            generation: 0,
        }
    };
    let (one, both) = (trusting(r#""111122223333""#), trusting(r#""111122223333","444455556666""#));
    assert_eq!(narrow::role(&one, &State::of_role(&both)), one);
    let narrowed = narrow::role(&both, &State::of_role(&one));
    assert_eq!((narrowed.trust.trusted().count(), narrowed.generation), (1, 1));
}

#[test]
fn a_bucket_keeps_the_stricter_of_each_setting() {
    let bucket = BucketRef::from(BucketName::parse("photos").unwrap());
    let open = |permission| {
        let mut acl = Acl::private(ACCOUNT);
        acl.grants.push(AclGrant { grantee: Grantee::AllUsers, permission });
        let ownership = Some(Ownership::ObjectWriter);
        BucketRules { block: None, ownership, acl: Some(acl), ..BucketRules::NEW }
    };
    let both = |own: BucketRules, theirs: &BucketRules| common_rules(own, theirs, &bucket);
    let (full, read) = (open(Permission::FullControl), open(Permission::Read));
    assert_eq!(both(full.clone(), &read), read);
    assert_eq!(both(read.clone(), &full), read);
    assert_eq!(both(BucketRules::NEW, &full), BucketRules::NEW);
    let closed = both(full, &BucketRules::NEW);
    assert_eq!((closed.has_acls(), closed.block), (false, Some(PublicAccessBlock::ALL)));
}
