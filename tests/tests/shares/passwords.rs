//! Shares with a password: basic authentication, the form and its cookie, and throttling.

use coffer_tests::{Response, audit, base64};
use serde_json::json;

use super::{BROWSER, Fixture, Link, REPORT, assert_rejected, report};

const SHARE_PASSWORD: &str = "open: sésame & more";

fn protected(fixture: &Fixture) -> Link {
    fixture.share(&report(&json!({"password": SHARE_PASSWORD})))
}

fn attempt(fixture: &Fixture, link: &Link, password: &str, address: &str) -> Response {
    let basic = format!("Basic {}", base64(format!(":{password}").as_bytes()));
    fixture.get(&link.path, &[("authorization", &basic), ("x-forwarded-for", address)])
}

#[test]
fn a_password_comes_by_basic_authentication_or_by_form_and_cookie() {
    let mut fixture = Fixture::start();
    let (link, other) = (protected(&fixture), protected(&fixture));
    let bare = fixture.get(&link.path, &[]);
    assert_rejected(&bare, 401, "requires a password");
    assert!(bare.header("www-authenticate").expect("a challenge").starts_with("Basic"));
    assert_eq!(fixture.send("HEAD", &link.path, &[], b"").status, 401);
    assert_rejected(&attempt(&fixture, &link, "wrong", "192.0.2.1"), 401, "incorrect");
    assert_eq!(attempt(&fixture, &link, SHARE_PASSWORD, "192.0.2.1").text(), REPORT);

    let form = fixture.get(&link.path, &[BROWSER]);
    assert!(form.text().contains("type=\"password\"") && !form.text().contains("report"));
    let post = |body: &[u8]| fixture.send("POST", &link.path, &[BROWSER], body);
    assert_rejected(&post(b"password=wrong"), 401, "incorrect");
    assert_eq!(post(&[b'x'; 5_000]).status, 400);
    let unlocked = post(b"password=open%3A+s%C3%A9same+%26+more");
    assert_eq!((unlocked.status, unlocked.header("location")), (303, Some(link.path.as_str())));
    let set_cookie = unlocked.header("set-cookie").expect("a cookie");
    assert!(
        set_cookie.contains(&format!("Path={};", link.path)) && set_cookie.contains("HttpOnly")
    );
    let cookie = [("cookie", set_cookie.split(';').next().expect("a value"))];
    assert_eq!(fixture.get(&other.path, &cookie).status, 401, "it opens only its own share");
    assert!(!fixture.server.log().contains("same & more"));

    fixture.crash_and_restart();
    assert_eq!(fixture.get(&link.path, &cookie).text(), REPORT);
}

#[test]
fn wrong_passwords_are_throttled_per_address_and_per_share() {
    let mut fixture = Fixture::start();
    let (link, other) = (protected(&fixture), protected(&fixture));
    let guess_ten_times = |address| {
        for _ in 0..10 {
            assert_eq!(attempt(&fixture, &link, "guess", address).status, 401);
        }
    };
    guess_ten_times("192.0.2.1");
    let throttled = attempt(&fixture, &other, SHARE_PASSWORD, "192.0.2.1");
    assert_rejected(&throttled, 429, "Too many");
    assert!(throttled.header("retry-after").is_some());
    assert_eq!(attempt(&fixture, &link, SHARE_PASSWORD, "192.0.2.9").status, 200);

    guess_ten_times("192.0.2.2");
    guess_ten_times("192.0.2.3");
    assert_eq!(attempt(&fixture, &link, SHARE_PASSWORD, "192.0.2.9").status, 429);
    assert_eq!(attempt(&fixture, &other, SHARE_PASSWORD, "192.0.2.9").status, 200);

    // Failures are written to the audit log in batches, at the latest on shutdown.
    fixture.server.stop();
    fixture.server = fixture.launch.start();
    let target = format!("share/{}", link.id);
    assert!(audit(&fixture.server, &[]).iter().any(|entry| entry["target"] == target));
}
