//! Users, keys and sessions as they are changed: in one order, to the end, and not by others.

use std::time::Duration;

use coffer_access::policy::WrittenPolicy;
use coffer_access::record::{ACCESS_KEY, POLICY, USER};
use coffer_access::{Attached, NewUser, Principal, Secret, SessionOf, action};
use coffer_types::{Timestamp, UserName};
use futures::FutureExt;

use super::world::{House, PASSWORD, ROOT, SECRET, allowed, attached, people_of};
use crate::RefusedPassword;
use crate::iam::ensure::tests::bootstrap;
use crate::iam::{IamError, Inner, Missing, SignInError};

#[tokio::test]
async fn a_name_belongs_to_one_user() {
    let house = House::build().await;
    let root = people_of(&house.root()).0;
    assert!(!house.people.has_users(root));
    let (one, other) = futures::join!(house.add("anna"), house.add("ANNA"));
    assert!(one.is_ok() != other.is_ok(), "two at once");
    assert!(house.people.has_users(root));
    assert!(matches!(house.add("Anna").await, Err(IamError::NameTaken(..))));
    assert_eq!(house.memory.names(USER).len(), 1);

    let house = house.restart(SECRET, vec![]).await;
    assert!(matches!(house.add("Anna").await, Err(IamError::NameTaken(..))));
    house.sign_in("anna", PASSWORD).await.expect("still there");
}

#[tokio::test]
async fn a_weak_password_creates_nobody() {
    let house = House::build().await;
    let create = NewUser {
        account: people_of(&house.root()).0,
        name: UserName::parse("anna").expect("valid"),
        password: Some(Secret::new("password1234")),
        attached: Attached::default(),
        bucket_access: None,
        with_key: false,
    };
    let created =
        house.people.create_user(allowed(&house.root(), action::CreateUser, create)).await;
    assert!(matches!(created, Err(IamError::Password(RefusedPassword::WellKnown))));
    assert!(house.memory.names(USER).is_empty());
}

#[tokio::test]
async fn a_change_whose_client_left_is_made_whole() {
    let house = House::build().await;
    let root = house.root();
    // The change has begun, and nobody waits for its end.
    assert!(house.make_key(&root).now_or_never().is_none());
    let other = house.make_key(&root).await.expect("stored");
    let keys = house.memory.names(ACCESS_KEY);
    assert_eq!(keys.len(), 3, "root's, the abandoned one, and the other");
    assert!(keys.iter().all(|id| house.access.key(id).is_some()));
    house.sign_in(&other.access_key, other.secret.expose()).await.expect("it works");
}

#[tokio::test]
async fn what_was_not_stored_is_not_in_memory() {
    let house = House::build().await;
    house.memory.fail_after(Some(0));
    assert!(matches!(house.add("anna").await, Err(IamError::Store(_))));
    let created = house.make_key(&house.root()).await;
    assert!(matches!(created, Err(IamError::Store(_))));
    assert!(matches!(house.sign_in("anna", PASSWORD).await, Err(SignInError::Wrong)));
    assert_eq!(house.access.snapshot().keys.len(), 1);
}

#[tokio::test]
async fn a_session_is_ended_by_its_own_account() {
    let house = House::build().await;
    let house = house.restart(SECRET, vec![bootstrap("eve", 9, "eve-key", "secret-of-eve")]).await;
    let signed_in = house.sign_in(ROOT, SECRET).await.expect("right");
    let eve = house.sign_in("eve-key", "secret-of-eve").await.expect("right").principal;
    assert_eq!(house.sessions(&eve).len(), 1);

    let revoke = |principal: &Principal| {
        let session = SessionOf {
            account: people_of(principal).0,
            id: signed_in.session.clone(),
            own_user: None,
        };
        house.people.revoke_session(allowed(principal, action::RevokeSession, session))
    };
    assert!(matches!(revoke(&eve).await, Err(IamError::Missing(Missing::Session))));
    assert!(house.resume(&signed_in).is_some());
    revoke(&house.root()).await.expect("its own");
    assert!(house.resume(&signed_in).is_none());
    assert!(matches!(revoke(&house.root()).await, Err(IamError::Missing(Missing::Session))));
}

#[tokio::test]
async fn an_account_that_is_no_longer_configured_is_closed() {
    let eve = || vec![bootstrap("eve", 9, "eve-key", "secret-of-eve")];
    let house = House::build().await.restart(SECRET, eve()).await;
    let holder = house.access.principal("eve-key", Timestamp::default()).expect("configured");
    let name = UserName::parse("adam").expect("valid");
    let account = people_of(&holder).0;
    let attached = attached(&["administrator"], &[]);
    let create = NewUser {
        account,
        name,
        password: Some(Secret::new(PASSWORD)),
        attached,
        bucket_access: None,
        with_key: false,
    };
    let create = allowed(&holder, action::CreateUser, create);
    let adam = Principal::User(house.people.create_user(create).await.expect("created").info.user);
    let key = house.make_key(&adam).await.expect("created");
    let session = house.sign_in("adam", PASSWORD).await.expect("right");

    let closed = house.restart(SECRET, vec![]).await;
    assert!(closed.access.key(&key.access_key).is_none());
    assert!(closed.resume(&session).is_none());
    assert!(matches!(closed.sign_in("adam", PASSWORD).await, Err(SignInError::Wrong)));

    let open = closed.restart(SECRET, eve()).await;
    assert!(open.access.key(&key.access_key).is_some());
    open.sign_in("adam", PASSWORD).await.expect("open again");
}

#[tokio::test]
async fn keys_that_nobody_uses_are_reported() {
    let house = House::build().await;
    let account = people_of(&house.root()).0;
    let made = house.make_key(&house.root()).await.expect("stored");
    house.wait(Duration::from_hours(89 * 24));
    assert!(house.people.unused_keys(account).is_empty());

    house.access.set_today(house.people.0.today());
    house.access.principal(ROOT, Timestamp::default()).expect("used");
    house.people.0.in_order(Inner::save_days).await;
    house.wait(Duration::from_hours(24));
    let unused = |house: &House| {
        let ids = house.people.unused_keys(account);
        ids.iter().map(ToString::to_string).collect::<Vec<_>>()
    };
    assert_eq!(unused(&house), [made.access_key.as_str()]);
    let house = house.restart(SECRET, vec![]).await;
    assert_eq!(unused(&house), [made.access_key.as_str()], "the days were stored");
}

#[tokio::test]
async fn a_user_with_policy_and_key_is_one_commit() {
    let house = House::build().await;
    let text = r#"{"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}}"#;
    let create = || {
        let user = NewUser {
            account: people_of(&house.root()).0,
            name: UserName::parse("reader").expect("valid"),
            password: None,
            attached: Attached::default(),
            bucket_access: Some(WrittenPolicy::parse(text).expect("valid").into()),
            with_key: true,
        };
        house.people.create_user(allowed(&house.root(), action::CreateUser, user))
    };
    let stored = || [USER, POLICY, ACCESS_KEY].map(|kind| house.memory.names(kind).len());
    house.memory.fail_after(Some(0));
    assert!(matches!(create().await, Err(IamError::Store(_))));
    assert_eq!(stored(), [0, 0, 1]);
    house.memory.fail_after(Some(1));
    create().await.expect("one write is enough");
    assert_eq!(stored(), [1, 1, 2]);
}

#[tokio::test]
async fn the_last_use_of_a_user_is_stored() {
    let house = House::build().await;
    let id = house.add("admin").await.expect("created").id.clone();
    let used = |house: &House| house.access.snapshot().users[&id].used.time();
    assert_eq!(used(&house), None);
    house.sign_in("admin", PASSWORD).await.expect("right");
    house.people.0.in_order(Inner::save_days).await;
    assert!(used(&house.restart(SECRET, vec![]).await).is_some());
}
