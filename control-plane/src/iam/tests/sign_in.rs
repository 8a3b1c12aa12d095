//! Who gets in, for how long, and who does not.

use std::time::Duration;

use coffer_access::record::{LINK, SESSION};
use coffer_access::{Client, Principal, Secret, Sent, SessionOf, action};

use super::world::{House, PASSWORD, ROOT, SECRET, allowed, cookie, people_of, sent, visit};
use crate::iam::{IamError, Missing, SignInError};

#[tokio::test]
async fn an_access_key_signs_in_until_it_signs_out() {
    let house = House::build().await;
    let signed_in = house.sign_in(ROOT, SECRET).await.expect("right");
    assert_eq!(signed_in.principal, house.root());
    let (principal, session) = house.resume(&signed_in).expect("valid");
    assert_eq!((&principal, &session), (&signed_in.principal, &signed_in.session));

    let client = Client { tls: true, ..sent().client };
    let encrypted = Sent { client, ..sent() };
    let cookies = cookie(&signed_in);
    assert!(house.people.resume(&cookies, &encrypted, true).is_none(), "TLS has its own name");
    assert!(house.people.resume("", &sent(), true).is_none());
    let forged = format!("{}=k7", cookies.split_once('=').expect("a value").0);
    assert!(house.people.resume(&forged, &sent(), true).is_none());

    let removed = house.people.sign_out(&session, &sent()).await.expect("signed out");
    assert!(removed.ends_with("; Max-Age=0"), "{removed}");
    assert!(house.resume(&signed_in).is_none());
    assert!(house.memory.names(SESSION).is_empty());
}

#[tokio::test]
async fn a_user_signs_in_and_wrong_passwords_all_look_the_same() {
    let house = House::build().await;
    let anna = house.add("Anna").await.expect("created");
    let signed_in = house.sign_in(" anna ", PASSWORD).await.expect("right");
    assert_eq!(signed_in.principal, Principal::User(anna));
    for (name, password) in
        [("anna", "correct horse batterz"), ("bob", PASSWORD), (ROOT, PASSWORD), ("", "")]
    {
        let refused = house.sign_in(name, password).await;
        assert!(matches!(refused, Err(SignInError::Wrong)), "{name}");
    }
}

#[tokio::test]
async fn the_eleventh_wrong_password_waits_even_if_it_is_right() {
    let house = House::build().await;
    for _ in 0..10 {
        let refused = house.sign_in(ROOT, "a guess").await;
        assert!(matches!(refused, Err(SignInError::Wrong)));
    }
    let Err(SignInError::TooMany { retry_after }) = house.sign_in(ROOT, SECRET).await else {
        panic!("the eleventh attempt has to wait");
    };
    house.wait(retry_after);
    house.sign_in(ROOT, SECRET).await.expect("a minute later");
}

#[tokio::test]
async fn a_session_ends_after_12_hours_without_a_person() {
    let house = House::build().await;
    let signed_in = house.sign_in(ROOT, SECRET).await.expect("right");
    house.wait(Duration::from_hours(11));
    assert!(house.people.resume(&cookie(&signed_in), &sent(), false).is_some(), "an open tab");
    house.wait(Duration::from_hours(1));
    assert!(house.resume(&signed_in).is_none());
    assert!(house.sessions(&house.root()).is_empty());
    // The next one who signs in sweeps it away.
    house.sign_in(ROOT, SECRET).await.expect("right");
    assert_eq!(house.memory.names(SESSION).len(), 1);
}

#[tokio::test]
async fn a_restart_signs_nobody_out_but_another_root_key_does() {
    let house = House::build().await;
    let signed_in = house.sign_in(ROOT, SECRET).await.expect("right");
    let link = house.people.welcome_link().await.expect("stored");

    let house = house.restart(SECRET, vec![]).await;
    assert!(house.resume(&signed_in).is_some());
    let house = house.restart("another-secret", vec![]).await;
    assert!(house.resume(&signed_in).is_none());
    let used = house.people.sign_in_by_link(link.secret.expose(), visit("")).await;
    assert!(matches!(used, Err(SignInError::LinkOver)));
    let house = house.restart(SECRET, vec![]).await;
    assert!(house.resume(&signed_in).is_none(), "not even if the old secret returns");
}

#[tokio::test]
async fn a_browser_has_one_session_and_a_person_a_hundred() {
    let house = House::build().await;
    let first = house.sign_in(ROOT, SECRET).await.expect("right");
    let again =
        house.people.sign_in(ROOT, Secret::new(SECRET).into(), true, visit(&cookie(&first))).await;
    let again = again.expect("right");
    assert!(house.resume(&first).is_none());
    assert!(house.resume(&again).is_some());

    for _ in 0..99 {
        house.wait(Duration::from_secs(1));
        house.sign_in(ROOT, SECRET).await.expect("right");
    }
    assert_eq!(house.sessions(&house.root()).len(), 100);
    let last = house.sign_in(ROOT, SECRET).await.expect("right");
    assert_eq!(house.sessions(&house.root()).len(), 100);
    assert!(house.resume(&again).is_none(), "not used for the longest time");
    assert!(house.resume(&last).is_some());
}

#[tokio::test]
async fn a_full_drive_keeps_nobody_out() {
    let house = House::build().await;
    house.memory.fail_after(Some(0));
    let signed_in = house.sign_in(ROOT, SECRET).await.expect("right");
    assert!(house.resume(&signed_in).is_some());
    house.memory.fail_after(None);
    let house = house.restart(SECRET, vec![]).await;
    assert!(house.resume(&signed_in).is_none(), "it was not stored");
}

#[tokio::test]
async fn a_failed_drive_keeps_nobody_in() {
    let house = House::build().await;
    let (one, other) =
        (house.sign_in(ROOT, SECRET).await, house.sign_in(ROOT, SECRET).await.expect("right"));
    let one = one.expect("right");
    let revoke = || {
        let session = SessionOf {
            account: people_of(&house.root()).0,
            id: other.session.clone(),
            own_user: None,
        };
        house.people.revoke_session(allowed(&house.root(), action::RevokeSession, session))
    };
    house.memory.fail_after(Some(0));
    house.people.sign_out(&one.session, &sent()).await.expect("signed out");
    assert!(matches!(revoke().await, Err(IamError::Store(_))), "a restart would bring it back");
    assert!(house.resume(&one).is_none() && house.resume(&other).is_none());
    assert!(house.sessions(&house.root()).is_empty());
    assert_eq!(house.memory.names(SESSION).len(), 2);

    house.memory.fail_after(None);
    revoke().await.expect("stored");
    assert!(matches!(revoke().await, Err(IamError::Missing(Missing::Session))));
    // The next one who signs in removes the other.
    house.sign_in(ROOT, SECRET).await.expect("right");
    assert_eq!(house.memory.names(SESSION).len(), 1);
}

#[tokio::test]
async fn a_link_signs_in_whoever_made_it_once_and_for_15_minutes() {
    let house = House::build().await;
    let anna = Principal::User(house.add("anna").await.expect("created"));
    let make = || allowed(&anna, action::CreateSignInLink, people_of(&anna));
    let link = house.people.create_link(make()).await.expect("stored");
    let enter = || house.people.sign_in_by_link(link.secret.expose(), visit(""));
    // Both at once: one wins.
    let (one, other) = futures::join!(enter(), enter());
    let won: Vec<_> = [one, other].into_iter().filter_map(Result::ok).collect();
    assert_eq!(won.len(), 1);
    assert_eq!(won[0].principal, anna);
    assert!(matches!(enter().await, Err(SignInError::LinkOver)));

    let late = house.people.create_link(make()).await.expect("stored");
    house.wait(Duration::from_mins(15));
    let refused = house.people.sign_in_by_link(late.secret.expose(), visit("")).await;
    assert!(matches!(refused, Err(SignInError::LinkOver)));
    let refused = house.people.sign_in_by_link("no secret", visit("")).await;
    assert!(matches!(refused, Err(SignInError::LinkOver)));
}

#[tokio::test]
async fn links_of_one_person_are_few() {
    let house = House::build().await;
    for _ in 0..25 {
        house.people.welcome_link().await.expect("stored");
    }
    assert_eq!(house.memory.names(LINK).len(), 20);
}

#[tokio::test]
async fn a_link_whose_use_was_cut_short_signs_in_once_at_most() {
    for writes in 0..3 {
        let house = House::build().await;
        let link = house.people.welcome_link().await.expect("stored");
        house.memory.fail_after(Some(writes));
        let first = house.people.sign_in_by_link(link.secret.expose(), visit("")).await;
        house.memory.fail_after(None);
        let house = house.restart(SECRET, vec![]).await;
        let second = house.people.sign_in_by_link(link.secret.expose(), visit("")).await;
        assert_ne!(first.is_ok(), second.is_ok(), "writes: {writes}");
    }
}
