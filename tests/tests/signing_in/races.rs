//! Several at once: of two that want the same thing one gets it, many that sign in delay nobody on
//! the S3 port, and a client that leaves early leaves nothing by halves.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Keys, Request, Server, Signer, Visitor};

use crate::signing_in::{PASSWORD, anna, create_user, follow, link, with_anna};

/// Passwords are checked two at a time, and 32 more may wait. Everybody else is refused.
const SERVED_MIN: usize = 34;
const CROWD: usize = 100;

#[test]
fn of_two_at_once_one_wins() {
    let (_folder, _, mut server) = with_anna();
    let both = |act: &(dyn Fn() -> u16 + Sync)| {
        let mut statuses = thread::scope(|scope| {
            let other = scope.spawn(act);
            [act(), other.join().expect("a status")]
        });
        statuses.sort_unstable();
        statuses
    };
    for round in 0..10 {
        let name = format!("bert-{round}");
        assert_eq!(both(&|| create_user(&server, &name).status), [201, 409]);
        let secret = link(&server);
        assert_eq!(both(&|| follow(&server, &secret).status), [200, 401]);
    }
    server.stop();
}

#[test]
fn a_crowd_that_signs_in_delays_nobody_else() {
    let (_folder, _, mut server) = with_anna();
    server.create_bucket("data");
    let answered = AtomicUsize::new(0);
    let (place, count) = (&server, &answered);
    // Each has a name of its own, because one name may not be tried that often.
    let one = |number: usize| {
        move || {
            let name = format!("nobody-{number}");
            let status = Visitor::console(place).signs_in(&name, PASSWORD).status;
            count.fetch_add(1, Ordering::Relaxed);
            status
        }
    };
    let statuses: Vec<u16> = thread::scope(|scope| {
        let crowd: Vec<_> = (0..CROWD).map(|number| scope.spawn(one(number))).collect();
        let begun = Instant::now();
        for _ in 0..20 {
            assert_eq!(server.call(&Request::new("GET", "/data"), b"").status, 200);
        }
        println!(
            "20 listings took {} ms while {} of {CROWD} had their answer",
            begun.elapsed().as_millis(),
            answered.load(Ordering::Relaxed)
        );
        assert!(answered.load(Ordering::Relaxed) < CROWD, "S3 waited for those who sign in");
        crowd.into_iter().map(|one| one.join().expect("a status")).collect()
    });
    let served = statuses.iter().filter(|status| **status == 401).count();
    let refused = statuses.iter().filter(|status| **status == 503).count();
    assert_eq!(served + refused, CROWD, "{statuses:?}");
    assert!(served >= SERVED_MIN && refused > 0, "{served} served, {refused} refused");
    assert_eq!(anna(&server).ask("GET", "/api/v1/me", "").status, 200, "it is over");
    server.stop();
}

#[test]
fn a_key_whose_client_left_exists_everywhere_or_nowhere() {
    let (_folder, launch, mut server) = with_anna();
    let visitor = anna(&server);
    for pause in 0..20 {
        let connection = visitor.begins("POST", "/api/v1/access-keys", "");
        thread::sleep(Duration::from_micros(pause * 200));
        drop(connection);
    }
    // One that was waited for, so that all before it are done.
    let waited = visitor.ask("POST", "/api/v1/access-keys", "");
    assert_eq!(waited.status, 201, "{}", waited.text());
    let kept = waited.json()["accessKey"].as_str().expect("an id").to_owned();
    server.until_said(&kept);
    let told = keys_in(&server.log());
    let known =
        |server: &Server| -> Vec<bool> { told.iter().map(|id| knows(server, id)).collect() };
    let before = known(&server);
    assert!(before.iter().all(|known| *known), "a key that is in the log is in use: {told:?}");
    server.kill();
    let mut server = launch.start();
    assert_eq!(known(&server), before);
    server.stop();
}

/// The ids of access keys that the log names.
fn keys_in(log: &str) -> BTreeSet<String> {
    let words = log.split(|letter: char| !letter.is_ascii_alphanumeric());
    let is_id = |word: &&str| word.len() == 20 && word.starts_with("CF");
    words.filter(is_id).map(str::to_owned).collect()
}

/// Whether the server knows an access key: it says something else about a wrong secret.
fn knows(server: &Server, id: &str) -> bool {
    let keys = Keys { access: id.to_owned(), secret: "not-the-secret-0123".to_owned() };
    let head = Signer::new(&keys, &server.s3.to_string()).head(&Request::new("GET", "/"));
    let mut connection = server.connect();
    connection.send(&head).expect("sent");
    let code = connection.receive().expect("an answer").element("Code");
    match code.as_deref() {
        Some("SignatureDoesNotMatch") => true,
        Some("InvalidAccessKeyId") => false,
        other => panic!("{other:?}"),
    }
}
