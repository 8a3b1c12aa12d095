//! Everybody who calls.

use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use coffer_tests::{Keys, Response, Server, Visitor, manage};
use serde_json::{Value, json};

use crate::matrix::sso;
use crate::matrix::temporary::Temporary;

/// Somebody who calls an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// The console before signing in.
    Nobody,
    /// The console with the cookie of a session that is over.
    SignedOut,
    /// The key of another account.
    OtherAccount,
    /// The key of the root account.
    RootKey,
    /// The console, signed in with that key.
    RootSession,
    /// A page of another site, in the browser of somebody who is signed in.
    ForeignPage,
    /// The console, signed in with the name and password of an administrator.
    Administrator,
    /// The key of a user without policies.
    WithoutPolicy,
    /// The console, signed in with that key.
    SessionWithoutPolicy,
    /// The key of an administrator whom another policy denies everything.
    Denied,
    /// The key of an administrator who is locked out.
    LockedOut,
    /// An administrator's key that was deleted.
    DeletedKey,
    /// An administrator's key that has expired.
    ExpiredKey,
    /// An administrator's key that is limited to a bucket that does not exist.
    LimitedKey,
    /// A session of a role that has the administrator policy.
    RoleSession,
    /// The same with a session policy for a bucket that does not exist.
    LimitedSession,
    /// A session of that role that was revoked.
    RevokedSession,
    /// The root account's bearer token with the widest scope.
    BearerToken,
    /// The same with a policy for a bucket that does not exist.
    LimitedToken,
    /// A bearer token that was revoked.
    RevokedToken,
    /// What `GetSessionToken` returns for the root key.
    KeySession,
    /// A web identity's session of a role that has the administrator policy.
    WebSession,
    /// The console, after an administrator has signed in at an identity provider.
    ProviderSession,
    /// The key of that user.
    ProviderKey,
    /// The key of an administrator whom the provider has removed.
    SuspendedKey,
}

pub(crate) const CALLERS: [Caller; 18] = [
    Caller::Nobody,
    Caller::SignedOut,
    Caller::OtherAccount,
    Caller::RootKey,
    Caller::RootSession,
    Caller::ForeignPage,
    Caller::Administrator,
    Caller::WithoutPolicy,
    Caller::SessionWithoutPolicy,
    Caller::Denied,
    Caller::LockedOut,
    Caller::DeletedKey,
    Caller::ExpiredKey,
    Caller::LimitedKey,
    Caller::RoleSession,
    Caller::LimitedSession,
    Caller::RevokedSession,
    Caller::BearerToken,
];

/// Callers that only the slow tests run against S3 and the whole management API.
pub(crate) const MORE_CALLERS: [Caller; 7] = [
    Caller::LimitedToken,
    Caller::RevokedToken,
    Caller::KeySession,
    Caller::WebSession,
    Caller::ProviderSession,
    Caller::ProviderKey,
    Caller::SuspendedKey,
];

pub(crate) const PASSWORD: &str = "correct horse battery";
/// The administrator who signs in with a password.
pub(crate) const ANNA: &str = "anna";

/// The keys of everybody who is not the root account.
pub(crate) struct Others {
    other_account: Keys,
    without_policy: Keys,
    denied: Keys,
    locked_out: Keys,
    deleted: Keys,
    expired: Keys,
    limited: Keys,
    of_provider: Keys,
    suspended: Keys,
    pub(crate) temporary: Temporary,
}

impl Others {
    /// Creates them.
    pub(crate) fn of(server: &Server, other_account: Keys) -> Self {
        let post = |path: &str, body: Value| {
            let made = manage(server, &server.keys, "POST", path, &body.to_string());
            assert_eq!(made.status, 201, "{}", made.text());
            made.json()
        };
        let statement = |effect: &str, resource: &str| {
            let all = json!({ "Effect": effect, "Action": "*", "Resource": resource });
            json!({ "Statement": all }).to_string()
        };
        let nothing = json!({ "name": "nothing", "text": statement("Deny", "*") });
        post("/api/v1/policies", nothing);
        let anna = json!({ "name": ANNA, "password": PASSWORD, "policies": ["administrator"] });
        post("/api/v1/users", anna);
        for (name, policies) in [
            ("without-policy", json!([])),
            ("denied", json!(["administrator", "nothing"])),
            ("locked-out", json!(["administrator"])),
        ] {
            post("/api/v1/users", json!({ "name": name, "policies": policies }));
        }
        let key = |body: Value| Keys::made(server, &body);
        let limit = statement("Allow", "arn:aws:s3:::elsewhere");
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
        let soon = (now + Duration::from_secs(3)).as_millis().to_string().parse::<u64>().ok();
        let others = Self {
            other_account,
            without_policy: key(json!({ "user": "without-policy" })),
            denied: key(json!({ "user": "denied" })),
            locked_out: key(json!({ "user": "locked-out" })),
            deleted: key(json!({ "user": ANNA })),
            expired: key(json!({ "user": ANNA, "ends": soon })),
            limited: key(json!({ "user": ANNA, "policy": limit })),
            of_provider: sso::key(server, sso::ADMINISTRATOR),
            suspended: sso::suspended_key(server),
            temporary: Temporary::create(server, &limit),
        };
        let lock = json!({ "active": false, "groups": [], "policies": ["administrator"] });
        let locked = ("PUT", "/api/v1/users/locked-out", lock.to_string());
        let gone = format!("/api/v1/access-keys/{}", others.deleted.access);
        for (method, path, body) in [locked, ("DELETE", &gone, String::new())] {
            let done = manage(server, &server.keys, method, path, &body);
            assert!(done.status < 300, "{}", done.text());
        }
        while manage(server, &others.expired, "GET", "/api/v1/me", "").status == 200 {
            thread::sleep(Duration::from_millis(50));
        }
        others
    }

    /// The key of a caller who signs with a permanent one.
    pub(crate) fn key<'a>(&'a self, server: &'a Server, caller: Caller) -> Option<&'a Keys> {
        Some(match caller {
            Caller::RootKey => &server.keys,
            Caller::OtherAccount => &self.other_account,
            Caller::WithoutPolicy => &self.without_policy,
            Caller::Denied => &self.denied,
            Caller::LockedOut => &self.locked_out,
            Caller::DeletedKey => &self.deleted,
            Caller::ExpiredKey => &self.expired,
            Caller::LimitedKey => &self.limited,
            Caller::ProviderKey => &self.of_provider,
            Caller::SuspendedKey => &self.suspended,
            _ => return None,
        })
    }

    /// The browser of a caller who uses one, with a new session.
    pub(crate) fn browser(&self, server: &Server, caller: Caller) -> Visitor {
        let with_key = |key: &Keys| Visitor::signed_in(server, &key.access, &key.secret);
        match caller {
            Caller::Nobody => Visitor::console(server),
            Caller::SignedOut => {
                let visitor = with_key(&server.keys);
                assert_eq!(visitor.ask("DELETE", "/api/v1/session", "").status, 204);
                visitor
            }
            Caller::RootSession => with_key(&server.keys),
            Caller::ForeignPage => {
                with_key(&server.keys).on_a_foreign_page("https://evil.example.com")
            }
            Caller::Administrator => Visitor::signed_in(server, ANNA, PASSWORD),
            Caller::SessionWithoutPolicy => with_key(&self.without_policy),
            Caller::ProviderSession => sso::signed_in(server, sso::ADMINISTRATOR),
            other => panic!("{other:?} has no browser"),
        }
    }

    /// Calls the management API.
    pub(crate) fn call(
        &self,
        server: &Server,
        caller: Caller,
        method: &str,
        path: &str,
        body: &str,
    ) -> Response {
        if let Some(key) = self.key(server, caller) {
            return manage(server, key, method, path, body);
        }
        let response = self.temporary.call(server, caller, method, path, body);
        response.unwrap_or_else(|| self.browser(server, caller).ask(method, path, body))
    }
}
