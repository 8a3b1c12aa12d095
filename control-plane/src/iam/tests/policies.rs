//! What users, groups and keys may do, and how that is changed.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::Action;
use coffer_access::policy::WrittenPolicy;
use coffer_access::record::{ACCESS_KEY, GROUP, SESSION, USER};
use coffer_access::{
    Denied, GroupOf, KeyTerms, NewKey, PolicyOf, Principal, Secret, SessionOf, Subject, User,
    UserOf, action,
};
use coffer_storage_engine::bucket::{BucketInfo, BucketRef, Versioning};
use coffer_storage_engine::object::WriteCondition;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_types::{
    AccountId, BucketId, BucketName, GroupId, GroupName, ObjectKey, PolicyName, Timestamp,
    UserName, WriterEpoch,
};

use super::world::{House, PASSWORD, ROOT, SECRET, allowed, attached, people_of, sent, visit};
use crate::SignInError;
use crate::iam::{BucketAccess, IamError, Missing, UserChange, UserInfo};

/// Everything below `home/NAME/` in the bucket `shared`, and nothing else.
const HOME: &str = r#"{"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "s3:*Object", "Resource": "arn:aws:s3:::shared/home/${aws:username}/*"},
    {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::shared",
     "Condition": {"StringLike": {"s3:prefix": "home/${aws:username}/*"}}}]}"#;

fn user_change(active: bool, policies: &[&str], seen: Option<Timestamp>) -> UserChange {
    UserChange {
        active,
        attached: attached(policies, &[]),
        bucket_access: BucketAccess::Keep,
        seen,
    }
}

impl House {
    pub(super) async fn write_policy(&self, name: &str, text: &str) -> Result<(), IamError> {
        let name = PolicyName::parse(name).expect("valid");
        let policy = PolicyOf { account: people_of(&self.root()).0, name };
        let create = allowed(&self.root(), action::CreatePolicy, policy);
        self.people.create_policy(create, text).await.map(drop)
    }

    async fn make_group(&self, name: &str, policies: &[&str]) -> Result<(), IamError> {
        let create = allowed(&self.root(), action::CreateGroup, self.group(name));
        self.people.create_group(create, attached(policies, &[]).policies).await.map(drop)
    }

    fn group(&self, name: &str) -> GroupOf {
        let name = GroupName::parse(name).expect("valid");
        GroupOf { account: people_of(&self.root()).0, name }
    }

    fn named(&self, name: &str) -> UserOf {
        let name = UserName::parse(name).expect("valid");
        UserOf { account: people_of(&self.root()).0, name }
    }

    /// Root changes a user.
    async fn change(
        &self,
        name: &str,
        active: bool,
        policies: &[&str],
        seen: Option<Timestamp>,
    ) -> Result<UserInfo, IamError> {
        let change = allowed(&self.root(), action::UpdateUser, self.named(name));
        self.people.change_user(change, user_change(active, policies, seen)).await
    }

    async fn delete(&self, name: &str) -> Result<(), IamError> {
        let delete = allowed(&self.root(), action::DeleteUser, self.named(name));
        self.people.delete_user(delete).await
    }

    fn may<A: Action, T: Subject<Of = A::Of>>(
        &self,
        who: &Principal,
        action: A,
        input: T,
    ) -> Result<(), Denied> {
        self.access.authorize(who, (&sent(), &()), action, input).map(drop)
    }

    /// Whether somebody may delete this object of the root account's bucket `shared`.
    fn may_delete(&self, who: &Principal, key: &str) -> Result<(), Denied> {
        let key = ObjectKey::parse(key).expect("valid");
        let bucket = shared(people_of(&self.root()).0);
        let delete = DeleteObject {
            bucket,
            key,
            version: None,
            condition: WriteCondition::default(),
            bypass_governance: false,
        };
        self.may(who, action::DeleteObject, delete)
    }
}

pub(super) fn shared(owner: AccountId) -> BucketRef {
    let info = BucketInfo {
        name: BucketName::parse("shared").expect("valid"),
        id: BucketId { epoch: WriterEpoch(1), counter: 1 },
        group: GroupId(1),
        owner,
        created: Timestamp::default(),
        versioning: Versioning::Off,
        location: None,
        lock: None,
        encryption: None,
    };
    BucketRef::from(&info)
}

fn principal(user: Arc<User>) -> Principal {
    Principal::User(user)
}

#[tokio::test]
async fn a_user_may_do_what_the_policies_allow_and_nothing_without_any() {
    let house = House::build().await;
    house.write_policy("home", HOME).await.expect("valid");
    let nobody = principal(house.add_with("nobody", &[], &[]).await.expect("created"));
    assert_eq!(house.may_delete(&nobody, "home/nobody/a"), Err(Denied::NotAllowed));
    assert!(!house.access.could(&nobody, "s3:GetObject"));

    let anna = principal(house.add_with("anna", &["home"], &[]).await.expect("created"));
    let house = house.restart(SECRET, vec![]).await;
    assert_eq!(house.may_delete(&anna, "home/anna/a"), Ok(()));
    assert_eq!(house.may_delete(&anna, "home/eve/a"), Err(Denied::NotAllowed));
    let may = |action| house.access.could(&anna, action);
    assert!(may("s3:GetObject") && may("s3:ListBucket") && !may("s3:CreateBucket"));
    assert!(!may("coffer:GetOverview") && !may("iam:CreateUser"));
    let bucket = shared(people_of(&anna).0);
    let admitted =
        house.access.admit(&anna, (&sent(), &()), coffer_access::Resource::Bucket(&bucket));
    assert_eq!(admitted, Ok(()), "the console shows the bucket");
    // A key of the user is worth what the user is.
    let key = house.make_key(&anna).await.expect("created");
    let key = house.access.principal(&key.access_key, Timestamp::default()).expect("works");
    assert_eq!(house.may_delete(&key, "home/anna/a"), Ok(()));
    assert_eq!(house.may_delete(&key, "home/eve/a"), Err(Denied::NotAllowed));
}

#[tokio::test]
async fn a_key_can_be_limited_locked_and_can_expire() {
    let house = House::build().await;
    let only_there = HOME.replace("${aws:username}", "ci");
    let policy = Arc::new(WrittenPolicy::parse(&only_there).expect("valid"));
    let ends = Some(Timestamp::from_millis(1_793_664_000_000 + 60_000));
    let terms = KeyTerms { active: true, about: "CI".into(), ends, policy: Some(policy) };
    let account = people_of(&house.root()).0;
    let key = NewKey { account, user: None, terms: terms.clone(), replaces: Vec::new() };
    let create = allowed(&house.root(), action::CreateAccessKey, key);
    let made = house.people.create_access_key(create).await.expect("created");
    let holder = |house: &House, now| house.access.principal(&made.access_key, now);
    let now = Timestamp::from_millis(1_793_664_000_000);
    let ci = holder(&house, now).expect("works");
    assert_eq!(house.may_delete(&ci, "home/ci/a"), Ok(()));
    assert_eq!(house.may_delete(&ci, "home/anna/a"), Err(Denied::NotAllowed));
    assert!(holder(&house, now.plus(Duration::from_mins(1))).is_none(), "it has expired");
    house.sign_in(&made.access_key, made.secret.expose()).await.expect("it works for a minute");

    let found = house.people.find_key(account, *ci.access_key().expect("a key"));
    let change = allowed(&house.root(), action::UpdateAccessKey, found.clone());
    let locked = KeyTerms { active: false, ..terms };
    house.people.change_access_key(change, locked, None).await.expect("changed");
    assert!(holder(&house, now).is_none());
    let refused = house.sign_in(&made.access_key, made.secret.expose()).await;
    assert!(matches!(refused, Err(SignInError::Wrong)));

    let delete = allowed(&house.root(), action::DeleteAccessKey, found);
    house.people.delete_access_key(delete).await.expect("deleted");
    assert_eq!(house.memory.names(ACCESS_KEY), [ROOT]);
    let root = house.people.find_key(account, *house.root().access_key().expect("a key"));
    let delete = allowed(&house.root(), action::DeleteAccessKey, root);
    let refused = house.people.delete_access_key(delete).await;
    assert!(matches!(refused, Err(IamError::Fixed(_))), "the settings name it");
}

#[tokio::test]
async fn the_policies_of_a_group_count_for_its_members() {
    let house = House::build().await;
    house.make_group("devs", &["readwrite"]).await.expect("created");
    let anna = principal(house.add_with("anna", &[], &["devs"]).await.expect("created"));
    assert_eq!(house.may_delete(&anna, "a"), Ok(()));

    let update = allowed(&house.root(), action::UpdateGroup, house.group("devs"));
    let readonly = attached(&["readonly"], &[]).policies;
    let (group, members) =
        house.people.change_group(update, readonly, None).await.expect("changed");
    assert_eq!((group.policies.len(), members), (1, 1));
    assert_eq!(house.may_delete(&anna, "a"), Err(Denied::NotAllowed));

    let delete = allowed(&house.root(), action::DeleteGroup, house.group("devs"));
    house.people.delete_group(delete).await.expect("deleted");
    assert!(house.memory.names(GROUP).is_empty());
    // A later group of this name does not have the old members.
    house.make_group("devs", &["administrator"]).await.expect("created");
    let house = house.restart(SECRET, vec![]).await;
    assert_eq!(house.may_delete(&anna, "a"), Err(Denied::NotAllowed));
}

#[tokio::test]
async fn a_user_goes_with_everything_or_stays_whole() {
    let house = House::build().await;
    let anna = principal(house.add_with("anna", &["readwrite"], &[]).await.expect("created"));
    let key = house.make_key(&anna).await.expect("created");
    let session = house.sign_in("anna", PASSWORD).await.expect("right");
    house.memory.fail_after(Some(0));
    assert!(matches!(house.delete("anna").await, Err(IamError::Store(_))));
    assert!(house.resume(&session).is_some());
    house.memory.fail_after(None);
    house.delete("anna").await.expect("deleted");
    assert!(house.resume(&session).is_none());
    assert!(house.access.key(&key.access_key).is_none());
    let left = [USER, SESSION].map(|kind| house.memory.names(kind).len());
    assert_eq!((left, house.memory.names(ACCESS_KEY).len()), ([0, 0], 1));
    let again = house.delete("anna").await;
    assert!(matches!(again, Err(IamError::Missing(Missing::User))));
}

#[tokio::test]
async fn the_last_administrator_stays() {
    let house = House::build().await;
    house.add("anna").await.expect("created");
    let last = |done: Result<_, IamError>| matches!(done, Err(IamError::LastAdministrator));
    assert!(last(house.delete("anna").await.map(drop)));
    assert!(last(house.change("anna", false, &["administrator"], None).await.map(drop)));
    assert!(last(house.change("anna", true, &["readwrite"], None).await.map(drop)));
    // Two who delete each other: one of them stays.
    house.add("eve").await.expect("created");
    let (one, other) = futures::join!(house.delete("anna"), house.delete("eve"));
    assert!(one.is_ok() && last(other));
}

#[tokio::test]
async fn the_second_of_two_editors_is_told() {
    let house = House::build().await;
    house.add("root-of-it-all").await.expect("created");
    let seen = house.add_with("anna", &[], &[]).await.expect("created").changed;
    house.change("anna", true, &["readonly"], Some(seen)).await.expect("the first");
    let second = house.change("anna", true, &["readwrite"], Some(seen)).await;
    assert!(matches!(second, Err(IamError::Changed)));
    let locked = house.change("anna", false, &["readonly"], None).await.expect("changed");
    assert_eq!(locked.grants.len(), 1);
    assert!(matches!(house.sign_in("anna", PASSWORD).await, Err(SignInError::Wrong)));
}

#[tokio::test]
async fn whoever_may_change_users_cannot_make_administrators() {
    let house = House::build().await;
    house
        .write_policy(
            "lock",
            r#"{"Statement": {"Effect": "Allow", "Resource": "*",
        "Action": ["iam:UpdateUser", "iam:CreateUser"]}}"#,
        )
        .await
        .expect("valid");
    house.add_with("anna", &[], &[]).await.expect("created");
    let help = principal(house.add_with("help", &["lock"], &[]).await.expect("created"));
    let change = |policies: &[&str], active| {
        let change =
            house.access.authorize(&help, (&sent(), &()), action::UpdateUser, house.named("anna"));
        house.people.change_user(change.expect("may"), user_change(active, policies, None))
    };
    let made = change(&["administrator"], true).await;
    assert!(matches!(made, Err(IamError::Denied(it)) if it.cause == Denied::NotAllowed));
    change(&[], false).await.expect("locked out");
}

#[tokio::test]
async fn a_new_password_ends_the_other_sessions() {
    let house = House::build().await;
    house.add_with("anna", &[], &[]).await.expect("created");
    let one = house.sign_in("anna", PASSWORD).await.expect("right");
    let other = house.sign_in("anna", PASSWORD).await.expect("right");
    let change = |old: &str| {
        let own = house.access.authorize(
            &one.principal,
            (&sent(), &()),
            action::ChangePassword,
            house.named("anna"),
        );
        let (session, old) = (Some(one.session.clone()), Secret::new(old));
        let new = Secret::new("another horse battery");
        let (people, own) = (house.people.clone(), own.expect("everybody may"));
        async move { people.change_password(own, session, old.into(), &new).await }
    };
    let wrong = change("not the old one").await;
    assert!(matches!(wrong, Err(IamError::OldPassword(SignInError::Wrong))));
    change(PASSWORD).await.expect("changed");
    assert!(house.resume(&one).is_some() && house.resume(&other).is_none());
    assert!(house.sign_in("anna", PASSWORD).await.is_err());
    house.sign_in("anna", "another horse battery").await.expect("the new one");
}

#[tokio::test]
async fn a_name_counts_as_it_is_written() {
    let house = House::build().await;
    house.add("root-of-it-all").await.expect("created");
    house.add_with("boss", &[], &[]).await.expect("created");
    // A policy about `user/boss` says nothing about `user/BOSS`, so there must be no such user.
    assert!(matches!(house.delete("BOSS").await, Err(IamError::Missing(Missing::User))));
    house.sign_in("BOSS", PASSWORD).await.expect("people may write it as they like");
    house.make_group("Devs", &[]).await.expect("created");
    assert!(matches!(house.make_group("devs", &[]).await, Err(IamError::NameTaken(..))));
}

#[tokio::test]
async fn who_was_locked_out_has_to_sign_in_again() {
    let house = House::build().await;
    house.add("root-of-it-all").await.expect("created");
    let anna = principal(house.add_with("anna", &[], &[]).await.expect("created"));
    let key = house.make_key(&anna).await.expect("created");
    let by_name = house.sign_in("anna", PASSWORD).await.expect("right");
    let by_key = house.sign_in(&key.access_key, key.secret.expose()).await.expect("right");
    for active in [false, true] {
        house.change("anna", active, &[], None).await.expect("changed");
        assert!(house.resume(&by_name).is_none() && house.resume(&by_key).is_none(), "{active}");
    }
}

#[tokio::test]
async fn nobody_comes_back_with_what_was_prepared() {
    let house = House::build().await;
    let anna = house.add("anna").await.expect("created");
    let thief = house.sign_in("anna", PASSWORD).await.expect("right");
    let anna = principal(anna);
    let create = allowed(&anna, action::CreateSignInLink, people_of(&anna));
    let link = house.people.create_link(create).await.expect("created");
    let session =
        SessionOf { account: people_of(&anna).0, id: thief.session.clone(), own_user: None };
    let revoke = allowed(&house.root(), action::RevokeSession, session);
    house.people.revoke_session(revoke).await.expect("ended");
    let back = house.people.sign_in_by_link(link.secret.expose(), visit("")).await;
    assert!(matches!(back, Err(SignInError::LinkOver)));

    // The password was looked at before it was changed, and the session is stored after that.
    let set = allowed(&house.root(), action::UpdateLoginProfile, house.named("anna"));
    let new = Secret::new("another horse battery");
    house.people.set_password(set, &new).await.expect("changed");
    let late = house.people.0.begin(thief.principal, false, visit("")).await;
    assert!(matches!(late, Err(SignInError::Wrong)));
}

#[tokio::test]
async fn a_denial_cannot_be_deleted_with_its_group_nor_shut_the_last_administrator_out() {
    let house = House::build().await;
    let deny = r#"{"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}}"#;
    let delete = r#"{"Statement": {"Effect": "Allow", "Action": ["iam:DeleteGroup", "s3:*"],
        "Resource": "*"}}"#;
    house.write_policy("no", deny).await.expect("valid");
    house
        .write_policy("no-buckets", &deny.replace(r#""*", "R"#, r#""s3:*", "R"#))
        .await
        .expect("valid");
    house.write_policy("delete", delete).await.expect("valid");
    house.make_group("limited", &["no-buckets"]).await.expect("created");
    let eve = principal(house.add_with("eve", &["delete"], &["limited"]).await.expect("created"));
    let limited = house.group("limited");
    let delete = house.access.authorize(&eve, (&sent(), &()), action::DeleteGroup, limited);
    let deleted = house.people.delete_group(delete.expect("may")).await;
    assert!(matches!(deleted, Err(IamError::Denied(it)) if it.cause == Denied::NotAllowed));

    house.add("boss").await.expect("created");
    let blind = deny.replace(r#""*", "R"#, r#""iam:List*", "R"#);
    house.write_policy("blind", &blind).await.expect("valid");
    let blinded = house.change("boss", true, &["administrator", "blind"], None).await;
    assert!(matches!(blinded, Err(IamError::LastAdministrator)));
    let shut_out = house.change("boss", true, &["administrator", "no"], None).await;
    assert!(matches!(shut_out, Err(IamError::LastAdministrator)));
}

#[tokio::test]
async fn a_key_does_not_end_before_it_begins() {
    let house = House::build().await;
    let ends = Some(Timestamp::from_millis(1_793_664_100));
    let terms = KeyTerms { ends, ..KeyTerms::default() };
    let key =
        NewKey { account: people_of(&house.root()).0, user: None, terms, replaces: Vec::new() };
    let create = allowed(&house.root(), action::CreateAccessKey, key);
    let made = house.people.create_access_key(create).await;
    assert!(matches!(made, Err(IamError::End)), "seconds instead of milliseconds");
}

#[tokio::test]
async fn policies_that_are_attached_stay() {
    let house = House::build().await;
    house.write_policy("home", HOME).await.expect("valid");
    assert!(matches!(house.write_policy("home", HOME).await, Err(IamError::NameTaken(..))));
    assert!(matches!(house.write_policy("readonly", HOME).await, Err(IamError::NameTaken(..))));
    assert!(matches!(house.write_policy("bad", "{}").await, Err(IamError::Policy(_))));
    let anna = house.add_with("anna", &["home"], &[]).await.expect("created");
    let unknown = house.add_with("eve", &["hom"], &[]).await;
    assert!(matches!(unknown, Err(IamError::Missing(Missing::Policy))));
    let name = PolicyName::parse("home").expect("valid");
    let home = PolicyOf { account: anna.account.id, name };
    let delete = || {
        let delete = allowed(&house.root(), action::DeletePolicy, home.clone());
        house.people.delete_policy(delete)
    };
    assert!(matches!(delete().await, Err(IamError::InUse)));
    house.delete("anna").await.expect("deleted");
    delete().await.expect("nobody has it");
}
