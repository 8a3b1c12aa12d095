//! Errors of signing in, of changing people and keys, and of permissions.

use std::time::Duration;

use coffer_access::policy::PolicyError;
use coffer_access::{Denied, Missing, PeopleError, RefusedPassword, RulesError, SignInError};
use coffer_mgmt_api::signature::Refused;
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};

use super::Failure;

/// The way back in for somebody who has lost the password, or has an old link.
const NEW_LINK: &str = "run `coffer signin` on the server: it prints a link that signs you in";
const LOST_PASSWORD: &str = "check Caps Lock; if the password is lost, run `coffer signin` on the \
                             server: it prints a link that signs you in";

impl Failure {
    /// Nobody was signed in.
    fn not_signed_in(kind: &'static str, error: &SignInError) -> Self {
        Self::unauthorized(kind, "Not signed in", error.to_string())
    }

    fn too_many_attempts(error: &SignInError, retry_after: Duration) -> Self {
        let begun = u64::from(retry_after.subsec_nanos() > 0);
        let seconds = retry_after.as_secs().saturating_add(begun).max(1);
        let detail = format!("{error} for this name from this address: try again in {seconds} s");
        let title = "Too many attempts";
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too-many-attempts", title, detail)
            .with(header::RETRY_AFTER, HeaderValue::from(seconds))
    }

    fn busy() -> Self {
        Self::unavailable("too many people are signing in: try again in a moment")
    }
}

impl From<SignInError> for Failure {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::Wrong => {
                Self::not_signed_in("wrong-password", &error).hinting(LOST_PASSWORD)
            }
            SignInError::LinkOver => Self::not_signed_in("link-over", &error).hinting(NEW_LINK),
            SignInError::TooMany { retry_after } => Self::too_many_attempts(&error, retry_after),
            SignInError::Busy => Self::busy(),
            SignInError::Store(error) => error.into(),
        }
    }
}

impl From<PeopleError> for Failure {
    fn from(error: PeopleError) -> Self {
        let conflict =
            |kind, title| Self::new(StatusCode::CONFLICT, kind, title, error.to_string());
        match error {
            PeopleError::Dots => {
                Self::bad_request("bad-name", "The name is refused", error.to_string())
                    .at(Some("name".to_owned()))
            }
            PeopleError::NameTaken(..) | PeopleError::NameGranted(_) => {
                Self::name_taken(&error.to_string()).at(Some("name".to_owned()))
            }
            PeopleError::Missing(what) => missing(what, &error),
            PeopleError::Changed => conflict("changed-meanwhile", "Somebody else has changed it")
                .hinting("read it again, and decide what to keep"),
            PeopleError::LastAdministrator => {
                conflict("last-administrator", "This is the last administrator")
            }
            PeopleError::LockedOut => conflict("locked-out", "Nothing is allowed"),
            PeopleError::InUse => conflict("policy-in-use", "The policy is in use"),
            PeopleError::Fixed(_) => conflict("fixed", "It cannot be changed here"),
            PeopleError::Wider(_) => conflict("wider-key", "The key would have fewer limits"),
            PeopleError::TooMany(..) => conflict("too-many", "There are too many"),
            PeopleError::End => {
                Self::bad_request("bad-end", "The end is out of range", error.to_string())
                    .at(Some("ends".to_owned()))
            }
            PeopleError::Policy(refused) => refused.into(),
            PeopleError::Denied(denied) => denied.into(),
            PeopleError::Password(refused) => refused.into(),
            PeopleError::OldPassword(SignInError::Wrong) => {
                let detail = "the current password is wrong: check Caps Lock";
                Self::new(StatusCode::FORBIDDEN, "wrong-password", "Not changed", detail)
                    .at(Some("old".to_owned()))
            }
            PeopleError::OldPassword(error) => error.into(),
            PeopleError::Busy => Self::busy(),
            PeopleError::Store(error) => error.into(),
        }
    }
}

fn missing(what: Missing, error: &PeopleError) -> Failure {
    let (kind, title) = match what {
        Missing::User => ("no-such-user", "There is no such user"),
        Missing::Group => ("no-such-group", "There is no such group"),
        Missing::Policy => ("no-such-policy", "There is no such policy"),
        Missing::AccessKey => ("no-such-access-key", "There is no such access key"),
        Missing::Session => ("no-such-session", "There is no such session"),
    };
    let detail = format!("{error}: it may be gone in the meantime");
    Failure::new(StatusCode::NOT_FOUND, kind, title, detail)
}

impl From<PolicyError> for Failure {
    fn from(refused: PolicyError) -> Self {
        Self::bad_request("refused-policy", "The policy is refused", refused.to_string())
    }
}

impl From<RulesError> for Failure {
    fn from(error: RulesError) -> Self {
        match error {
            RulesError::Policy(_) | RulesError::Public => {
                Self::bad_request("refused-policy", "The policy is refused", error.to_string())
            }
            RulesError::Changed => PeopleError::Changed.into(),
            RulesError::Store(error) => error.into(),
        }
    }
}

impl From<RefusedPassword> for Failure {
    fn from(refused: RefusedPassword) -> Self {
        let detail = format!("{refused}: choose another one");
        Self::bad_request("weak-password", "The password is refused", detail)
            .hinting("four words that do not belong together are long and easy to remember")
            .at(Some("password".to_owned()))
    }
}

impl From<Denied> for Failure {
    fn from(denied: Denied) -> Self {
        let (kind, title) = match denied {
            Denied::Anonymous => return Self::unauthenticated(Refused::Anonymous),
            Denied::NotOwner => ("not-owner", "The bucket is not yours"),
            Denied::ByPolicy => {
                let detail = "a policy denies this: an administrator can say which one";
                let title = "A policy denies this";
                return Self::new(StatusCode::FORBIDDEN, "denied-by-policy", title, detail);
            }
            Denied::NotAllowed => {
                let detail = "none of your policies allows this: ask an administrator for one";
                return Self::new(StatusCode::FORBIDDEN, "not-allowed", "Not allowed", detail);
            }
            Denied::Repository => {
                let title = "These objects belong to a repository";
                return Self::new(StatusCode::FORBIDDEN, "repository", title, denied.to_string());
            }
            Denied::NotRoot => ("not-root", "Only the root account may do this"),
        };
        let detail = format!("{denied}: use an access key of that account");
        Self::new(StatusCode::FORBIDDEN, kind, title, detail)
    }
}
