//! The SMTP relay through which the registries send mail.

use std::net::IpAddr;
use std::path::PathBuf;

use coffer_connectors::mail::{Relay, Security, Sender};

use super::error::ValueError;
use super::layers::Layers;
use super::value;

/// The section `mail`.
#[derive(Clone, Debug)]
pub(crate) struct MailSettings {
    pub(crate) relay: Relay,
    pub(crate) login: Option<MailLogin>,
}

/// Only a server reads the file, so other commands need no access to it.
#[derive(Clone, Debug)]
pub(crate) struct MailLogin {
    pub(crate) user: String,
    pub(crate) password_file: PathBuf,
}

impl MailSettings {
    /// `None` if no relay is configured.
    pub(super) fn parse(layers: &mut Layers) -> Option<Self> {
        for key in ["mail.from", "mail.port", "mail.user"] {
            require_with(layers, key, "mail.host");
        }
        require_with(layers, "mail.host", "mail.from");
        require_with(layers, "mail.user", "mail.password_file");
        require_with(layers, "mail.password_file", "mail.user");

        let host = layers.optional("mail.host", host);
        let port = layers.optional("mail.port", port);
        let from = layers.optional("mail.from", sender);
        let security = layers.value("mail.security", security);
        let user = layers.optional("mail.user", |text| Ok(text.to_owned()));
        if user.is_some() && security == Security::None {
            let text =
                "the password would be sent unencrypted: set mail.security to starttls or tls";
            layers.problem(layers.origin("mail.security"), text);
        }
        let login = user
            .zip(layers.path("mail.password_file"))
            .map(|(user, password_file)| MailLogin { user, password_file });
        Some(Self { relay: Relay { host: host?, port, security, from: from? }, login })
    }
}

pub(super) fn require_with(layers: &mut Layers, key: &str, needed: &str) {
    let is_set = |key| {
        layers.written(key).is_some_and(|entry| entry.texts.iter().any(|text| !text.is_empty()))
    };
    if is_set(key) && !is_set(needed) {
        layers.problem(layers.origin(key), format!("{key} needs {needed}"));
    }
}

fn host(text: &str) -> Result<String, ValueError> {
    if value::is_host_name(text) || text.parse::<IpAddr>().is_ok() {
        return Ok(text.to_owned());
    }
    Err(ValueError::unexpected(text, "a host name without a port, such as smtp.example.com"))
}

fn port(text: &str) -> Result<u16, ValueError> {
    let port = text.parse().ok().filter(|port| *port != 0);
    port.ok_or_else(|| ValueError::unexpected(text, "a port from 1 to 65535"))
}

fn sender(text: &str) -> Result<Sender, ValueError> {
    Sender::parse(text).ok_or_else(|| {
        ValueError::unexpected(text, "a sender such as Packages <packages@example.com>")
    })
}

fn security(text: &str) -> Result<Security, ValueError> {
    match text {
        "starttls" => Ok(Security::StartTls),
        "tls" => Ok(Security::Tls),
        "none" => Ok(Security::None),
        _ => Err(ValueError::unexpected(text, "starttls, tls or none")),
    }
}
