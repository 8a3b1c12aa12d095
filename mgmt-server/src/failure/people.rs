//! Errors of signing in, of changing people and keys, and of permissions.

use std::time::Duration;

use coffer_access::policy::PolicyError;
use coffer_access::{ActionDenied, Denied, RulesError, TokenError};
use coffer_control_plane::{IamError, Missing, RefusedPassword, SignInError};
use coffer_mgmt_api::CODE_REQUIRED;
use coffer_mgmt_api::signature::Refused;
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};

use super::Failure;

/// The way back in for somebody who has lost the password, or has an old link.
const NEW_LINK: &str = "run `coffer signin` on the server to get a new sign-in link";
const LOST_PASSWORD: &str = "check Caps Lock; if the password is lost, run `coffer signin` on the \
                             server to get a sign-in link";

impl Failure {
    /// Nobody was signed in.
    fn not_signed_in(kind: &'static str, error: &SignInError) -> Self {
        Self::unauthorized(kind, "Not signed in", error.to_string())
    }

    fn too_many_attempts(error: &SignInError, retry_after: Duration) -> Self {
        let begun = u64::from(retry_after.subsec_nanos() > 0);
        let seconds = retry_after.as_secs().saturating_add(begun).max(1);
        let scope = if matches!(error, SignInError::TooMany { .. }) {
            "this name from this address"
        } else {
            "this user"
        };
        let detail = format!("{error} for {scope}: try again in {seconds} s");
        let title = "Too many attempts";
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too-many-attempts", title, detail)
            .with(header::RETRY_AFTER, HeaderValue::from(seconds))
    }

    /// The session is still valid, so the status is not 401.
    fn not_reauthenticated(error: SignInError) -> Self {
        let kind = match error {
            SignInError::Wrong => {
                let detail = "the current password is wrong: check Caps Lock";
                return Self::new(
                    StatusCode::FORBIDDEN,
                    "wrong-password",
                    "Incorrect password",
                    detail,
                )
                .at(Some("old".to_owned()));
            }
            SignInError::CodeRequired => CODE_REQUIRED,
            SignInError::WrongCode => "wrong-code",
            _ => return error.into(),
        };
        Self::new(StatusCode::FORBIDDEN, kind, "Incorrect code", error.to_string())
            .at(Some("code".to_owned()))
    }

    fn busy() -> Self {
        Self::unavailable("too many sign-ins are in progress: try again in a moment")
    }
}

impl From<SignInError> for Failure {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::Wrong => {
                Self::not_signed_in("wrong-password", &error).hinting(LOST_PASSWORD)
            }
            SignInError::LinkOver => {
                Self::not_signed_in("link-over", &error).code("SignInLinkExpired").hinting(NEW_LINK)
            }
            SignInError::TooMany { retry_after } | SignInError::TooManyCodes { retry_after } => {
                Self::too_many_attempts(&error, retry_after)
            }
            SignInError::CodeRequired => Self::not_signed_in(CODE_REQUIRED, &error),
            SignInError::WrongCode => Self::not_signed_in("wrong-code", &error),
            SignInError::NotMapped | SignInError::GroupsUnknown | SignInError::NotCreated(_) => {
                Self::new(StatusCode::FORBIDDEN, "not-admitted", "No access", error.to_string())
            }
            SignInError::ProviderDown => Self::unavailable(error.to_string())
                .specifically("ProviderUnavailable", "Identity provider unavailable"),
            SignInError::Busy => Self::busy(),
            SignInError::Store(error) => error.into(),
        }
    }
}

impl From<IamError> for Failure {
    fn from(error: IamError) -> Self {
        let conflict =
            |kind, title| Self::new(StatusCode::CONFLICT, kind, title, error.to_string());
        match error {
            IamError::Dots => Self::bad_request("bad-name", "Invalid name", error.to_string())
                .at(Some("name".to_owned())),
            IamError::NameTaken(..) | IamError::NameGranted(_) => {
                Self::name_taken(&error.to_string()).at(Some("name".to_owned()))
            }
            IamError::Invalid(detail) => {
                Self::bad_request("invalid-value", "Invalid value", detail)
            }
            IamError::UnknownPrincipal(_) => {
                Self::bad_request("refused-policy", "Invalid policy", error.to_string())
                    .code("MalformedPolicy")
            }
            IamError::Missing(what) => missing(what, &error),
            IamError::Changed => conflict("changed-meanwhile", "Modified by another user")
                .code("ConcurrentModification")
                .hinting("review the current version and try again"),
            IamError::LastAdministrator => conflict("last-administrator", "Last administrator"),
            IamError::LockedOut => {
                conflict("locked-out", "User or access key disabled").code("PrincipalDisabled")
            }
            IamError::InUse | IamError::SharedBucketAccess(_) => {
                conflict("policy-in-use", "Policy in use")
            }
            IamError::Fixed(_) => {
                conflict("fixed", "Cannot be modified").code("UnmodifiableEntity")
            }
            IamError::Wider(_) => {
                conflict("wider-key", "Access key too permissive").code("KeyTooPermissive")
            }
            IamError::NeedsAllow(detail) => {
                Self { detail: detail.into(), ..Self::from(Denied::NotAllowed) }
            }
            IamError::TooMany(..) | IamError::TooManyForGrants(_) => {
                conflict("too-many", "Limit exceeded").code("LimitExceeded")
            }
            IamError::End => Self::bad_request("bad-end", "Invalid expiry", error.to_string())
                .code("InvalidExpiry")
                .at(Some("ends".to_owned())),
            IamError::Overlap => {
                Self::bad_request("invalid-overlap", "Invalid overlap", error.to_string())
                    .in_field("overlapSeconds")
            }
            IamError::Expired => conflict("access-key-expired", "Access key expired"),
            IamError::History(cause) => {
                tracing::error!(%cause, "the history of a policy cannot be read");
                Self::internal("the history of the policy cannot be read")
            }
            IamError::Policy(refused) => refused.into(),
            IamError::Denied(denied) => denied.into(),
            IamError::Password(refused) => refused.into(),
            IamError::OldPassword(error) => Self::not_reauthenticated(error),
            IamError::Busy => Self::busy(),
            IamError::Store(error) => error.into(),
        }
    }
}

fn missing(what: Missing, error: &IamError) -> Failure {
    let (kind, title) = match what {
        Missing::User => ("no-such-user", "User not found"),
        Missing::Group => ("no-such-group", "Group not found"),
        Missing::Policy => ("no-such-policy", "Policy not found"),
        Missing::AccessKey => ("no-such-access-key", "Access key not found"),
        Missing::Session => ("no-such-session", "Session not found"),
        Missing::Role => ("no-such-role", "Role not found"),
        Missing::Token => ("no-such-token", "Token not found"),
    };
    let detail = format!("{error}: it may have been deleted");
    Failure::new(StatusCode::NOT_FOUND, kind, title, detail)
}

impl From<TokenError> for Failure {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::UnknownKey => Self::wrong_key(),
            TokenError::Expired => {
                Self::unauthorized("expired-token", "Token expired", error.to_string())
            }
            TokenError::Missing | TokenError::Invalid | TokenError::Revoked => {
                Self::unauthorized("invalid-token", "Invalid token", error.to_string())
            }
        }
    }
}

impl From<PolicyError> for Failure {
    fn from(refused: PolicyError) -> Self {
        Self::bad_request("refused-policy", "Invalid policy", refused.to_string())
            .code("MalformedPolicy")
    }
}

impl From<RulesError> for Failure {
    fn from(error: RulesError) -> Self {
        match error {
            RulesError::Policy(_) | RulesError::Public => {
                Self::bad_request("refused-policy", "Invalid policy", error.to_string())
                    .code("MalformedPolicy")
            }
            RulesError::Changed => IamError::Changed.into(),
            RulesError::TooManyInventories => {
                Self::bad_request("too-many-inventories", "Too many inventories", error.to_string())
            }
            RulesError::Acl(error) => error.into(),
            RulesError::Bucket(error) => error.into(),
            RulesError::Repository(_) => {
                let title = "Bucket holds a repository";
                Self::new(StatusCode::CONFLICT, "bucket-has-repository", title, error.to_string())
            }
            RulesError::OldPath(_) | RulesError::KeptName => {
                let title = "Name is reserved";
                Self::new(StatusCode::CONFLICT, "bucket-name-reserved", title, error.to_string())
            }
            RulesError::Store(error) => error.into(),
        }
    }
}

impl From<RefusedPassword> for Failure {
    fn from(refused: RefusedPassword) -> Self {
        let detail = format!("{refused}: choose another one");
        Self::bad_request("weak-password", "Password rejected", detail)
            .hinting("a passphrase of four unrelated words is strong and easy to remember")
            .at(Some("password".to_owned()))
    }
}

impl From<ActionDenied> for Failure {
    fn from(ActionDenied { action, cause }: ActionDenied) -> Self {
        let is_untrusted = action == "sts:AssumeRole" && matches!(cause, Denied::NotAllowed);
        let mut failure = Self::from(cause);
        if is_untrusted {
            // One text for all causes, so that it does not reveal which roles exist.
            failure.detail =
                "the role does not exist, or its trust policy or your policies do not allow this"
                    .into();
        }
        failure.for_action(action)
    }
}

impl From<Denied> for Failure {
    fn from(denied: Denied) -> Self {
        let (kind, title) = match denied {
            Denied::Anonymous => return Self::unauthenticated(Refused::Anonymous),
            Denied::NotOwner => ("not-owner", "Access denied"),
            Denied::ByPolicy => {
                let detail = "a policy denies this; an administrator can say which one";
                let title = "Access denied by a policy";
                return Self::new(StatusCode::FORBIDDEN, "denied-by-policy", title, detail);
            }
            Denied::NotAllowed => {
                let detail = "none of your policies allows this; ask an administrator for access";
                return Self::new(StatusCode::FORBIDDEN, "not-allowed", "Access denied", detail);
            }
            Denied::Repository => {
                let title = "These objects belong to a repository";
                return Self::new(StatusCode::FORBIDDEN, "repository", title, denied.to_string());
            }
            Denied::Temporary => {
                let kind = "temporary-credentials";
                return Self::new(StatusCode::FORBIDDEN, kind, "Access denied", denied.to_string());
            }
            Denied::NotRoot => ("not-root", "Root account required"),
        };
        let detail = format!("{denied}; use an access key of that account");
        Self::new(StatusCode::FORBIDDEN, kind, title, detail)
    }
}
