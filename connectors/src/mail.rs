//! Sends plain-text mail through an SMTP relay, with one connection for each message.

use std::time::Duration;

use futures::future::BoxFuture;
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::extension::ClientId;
use lettre::{Address, AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};

/// For a whole delivery: the library limits only the time to connect.
const TIMEOUT: Duration = Duration::from_secs(30);
/// RFC 5321, section 4.5.3.1.3, without the angle brackets.
const ADDRESS_MAX: usize = 254;

type Transport = AsyncSmtpTransport<Tokio1Executor>;

/// How the connection to the relay is protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Security {
    /// STARTTLS, which the relay must offer.
    StartTls,
    /// TLS from the first byte.
    Tls,
    /// No encryption.
    None,
}

/// An SMTP relay.
#[derive(Clone, Debug)]
pub struct Relay {
    /// Its host name or IP address.
    pub host: String,
    /// By default 587, 465 or 25, depending on the security.
    pub port: Option<u16>,
    /// How the connection is protected.
    pub security: Security,
    /// This server's name in `EHLO`.
    pub hello_name: String,
    /// The sender of all messages.
    pub from: Sender,
}

/// The credentials for a relay.
#[derive(Clone, Copy)]
pub struct Login<'a> {
    /// The username.
    pub user: &'a str,
    /// The password.
    pub password: &'a str,
}

/// An address with an optional display name.
#[derive(Clone, Debug)]
pub struct Sender(Mailbox);

impl Sender {
    /// Parses `name@example.com` or `Name <name@example.com>`.
    pub fn parse(text: &str) -> Option<Self> {
        text.parse().ok().map(Self)
    }

    /// What follows the `@`.
    pub fn domain(&self) -> &str {
        self.0.email.domain()
    }
}

/// A message to one recipient. Its text may hold a secret.
pub struct Mail {
    /// The recipient's address.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The body.
    pub text: String,
}

/// Why a message was not delivered to the relay.
#[derive(Debug, thiserror::Error)]
pub enum MailError {
    /// The recipient is not an address.
    #[error(transparent)]
    Recipient(#[from] lettre::address::AddressError),
    /// The message could not be encoded.
    #[error(transparent)]
    Message(#[from] lettre::error::Error),
    /// The connection failed, or the relay rejected the message.
    #[error(transparent)]
    Smtp(#[from] lettre::transport::smtp::Error),
    /// The relay took too long.
    #[error("the relay did not accept the message within {TIMEOUT:?}")]
    Timeout,
}

impl MailError {
    /// Whether another attempt may succeed.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Recipient(_) | Self::Message(_) => false,
            Self::Smtp(error) => !(error.is_permanent() || error.is_client()),
            Self::Timeout => true,
        }
    }

    /// Whether other messages would fail too, because the relay is unreachable, is closing down, or
    /// rejects the login. Any other reply may concern only this recipient.
    pub fn is_of_relay(&self) -> bool {
        match self {
            Self::Recipient(_) | Self::Message(_) => false,
            Self::Smtp(error) => error
                .status()
                .is_none_or(|code| matches!(u16::from(code), 421 | 454 | 530 | 534 | 535 | 538)),
            Self::Timeout => true,
        }
    }
}

/// Whether this is one ordinary ASCII address. Quoted names, IP literals and the `%` and `!` of
/// source routing are rejected, because strangers supply these addresses.
pub fn is_address(text: &str) -> bool {
    text.len() <= ADDRESS_MAX
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"@.+-_='".contains(&byte))
        && text.parse::<Address>().is_ok()
}

/// A client for one relay. It trusts the system's certificate authorities.
pub struct Mailer {
    transport: Transport,
    from: Mailbox,
}

impl Mailer {
    /// Prepares the client without connecting.
    pub fn new(relay: &Relay, login: Option<Login<'_>>) -> Result<Self, MailError> {
        let mut builder = match relay.security {
            Security::StartTls => Transport::starttls_relay(&relay.host)?,
            Security::Tls => Transport::relay(&relay.host)?,
            Security::None => Transport::builder_dangerous(&relay.host),
        };
        builder = builder.hello_name(ClientId::Domain(relay.hello_name.clone()));
        if let Some(port) = relay.port {
            builder = builder.port(port);
        }
        if let Some(Login { user, password }) = login {
            builder = builder.credentials(Credentials::new(user.to_owned(), password.to_owned()));
        }
        Ok(Self { transport: builder.build(), from: relay.from.0.clone() })
    }

    /// Hands a message to the relay. Retries use the same `id`, so that mailboxes drop duplicates.
    pub fn send<'a>(&'a self, mail: &'a Mail, id: &'a str) -> BoxFuture<'a, Result<(), MailError>> {
        Box::pin(async move {
            let message = Message::builder()
                .message_id(Some(format!("<{id}@{}>", self.from.email.domain())))
                .from(self.from.clone())
                .to(Mailbox::new(None, mail.to.parse()?))
                .subject(mail.subject.replace(char::is_control, " "))
                .singlepart(SinglePart::plain(mail.text.clone()))?;
            let sent = tokio::time::timeout(TIMEOUT, self.transport.send(message)).await;
            sent.map_err(|_| MailError::Timeout)??;
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_names_one_mailbox() {
        assert!(is_address("first.o'last+zig@mail.example.com"));
        for text in
            ["", "a", "a@", "a@b@c", "a@b,c@d", "a@b\r\nBcc: c@d", "A <a@b>", "a%b@c", "a@[::1]"]
        {
            assert!(!is_address(text), "{text:?}");
        }
    }
}
