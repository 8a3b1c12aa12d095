//! Two-factor authentication with time-based one-time passwords.

use serde::{Deserialize, Serialize};

use crate::hidden::Hidden;

/// The kind of problem when the password is right, and the request has to be repeated with a code.
pub const CODE_REQUIRED: &str = "code-required";

/// Generates a TOTP secret for the caller. It has no effect until it is confirmed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct EnrollTotp {
    /// The caller's password.
    pub password: Hidden,
}

/// What an authenticator app needs. It is never shown again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TotpEnrollment {
    /// The secret in base 32.
    pub secret: Hidden,
    /// The `otpauth:` URI, for a QR code.
    pub uri: Hidden,
}

/// Turns two-factor authentication on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ConfirmTotp {
    /// The current code for the new secret.
    pub code: Hidden,
}

/// Turns the caller's two-factor authentication off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DisableTotp {
    /// The caller's password.
    pub password: Hidden,
    /// The current code.
    pub code: Hidden,
}

/// Removes the second factor of the user in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ResetTotp {}
