//! Translates a notification target of MinIO's configuration.

use coffer_control_plane::targets::Target;
use coffer_mgmt_api::{Hidden, TargetKind, UpdateTarget};
use percent_encoding::percent_decode_str;

use super::config::Section;
use crate::targets::{InvalidTarget, blank, changed};

/// Why a target has no equivalent. The messages repeat no value, since that could be a secret.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Untranslatable {
    #[error("events can go only to webhooks, Kafka, NATS and AMQP")]
    Kind,
    #[error("its setting {0} has no equivalent")]
    Setting(&'static str),
    #[error(transparent)]
    Invalid(#[from] InvalidTarget),
}

/// The kind of a section that is an enabled notification target, as its ARN has it.
pub(crate) fn kind_of(section: &Section) -> Option<&str> {
    let kind = section.subsystem.strip_prefix("notify_").filter(|_| section.is_enabled())?;
    Some(if kind == "postgres" { "postgresql" } else { kind })
}

pub(crate) fn translate(section: &Section) -> Result<Target, Untranslatable> {
    let kind = TargetKind::ALL.into_iter().find(|it| kind_of(section) == Some(it.as_str()));
    let kind = kind.ok_or(Untranslatable::Kind)?;
    let text = |key| Some(section.get(key).to_owned()).filter(|it| !it.is_empty());
    let switches = ["tls_skip_verify", "streaming"].into_iter().filter(|it| section.is_on(it));
    let files =
        ["client_cert", "client_tls_cert", "cert_authority", "user_credentials", "nkey_seed"];
    if let Some(key) = switches.chain(files.into_iter().filter(|it| text(it).is_some())).next() {
        return Err(Untranslatable::Setting(key));
    }
    let hidden = |key| text(key).map(Hidden::new);
    let url = |schemes: [&str; 2], key| {
        Some(format!("{}://{}", schemes[usize::from(section.is_on("tls"))], section.get(key)))
    };
    let mut new = UpdateTarget::default();
    match kind {
        TargetKind::S3 | TargetKind::Registry => return Err(Untranslatable::Kind),
        TargetKind::Webhook => (new.url, new.token) = (text("endpoint"), hidden("auth_token")),
        TargetKind::Kafka => {
            (new.url, new.topic) = (url(["kafka", "kafkas"], "brokers"), text("topic"));
            if section.is_on("sasl") {
                (new.username, new.secret) = (text("sasl_username"), hidden("sasl_password"));
                new.sasl = text("sasl_mechanism").map(|it| it.replace("sha", "scram-sha-"));
            }
        }
        TargetKind::Nats => {
            (new.url, new.topic) = (url(["nats", "tls"], "address"), text("subject"));
            (new.username, new.secret) = (text("username"), hidden("password"));
            (new.token, new.jetstream) = (hidden("token"), Some(section.is_on("jetstream")));
        }
        TargetKind::Amqp => {
            (new.exchange, new.topic) = (text("exchange"), text("routing_key"));
            let (scheme, rest) = section.get("url").split_once("://").unwrap_or_default();
            let (login, host) = rest.rsplit_once('@').unwrap_or(("guest:guest", rest));
            let (user, password) = login.split_once(':').unwrap_or((login, ""));
            let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
            (new.username, new.secret) =
                (Some(decoded(user)), Some(Hidden::new(decoded(password))));
            new.url = Some(format!("{scheme}://{host}"));
        }
    }
    Ok(changed(&blank(kind), &new)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_keeps_its_address_and_login() {
        let text = "notify_kafka:k brokers=a:9093,b:9093 topic=t tls=on sasl=on sasl_username=u sasl_password=p sasl_mechanism=sha256\n\
                    notify_nats address=n:4222 subject=t username=u password=p\n\
                    notify_amqp url=amqp://u:p%40@r:5672/v exchange=e routing_key=t\n\
                    notify_mqtt broker=m\n\
                    notify_webhook endpoint=https://h client_cert=/a.pem";
        let sections = crate::minio::config::parse(text);
        let urls = ["kafkas://a:9093,b:9093", "nats://n:4222", "amqp://r:5672/v"];
        for (section, url) in sections.iter().zip(urls) {
            let target = translate(section).unwrap();
            assert_eq!(
                (&*target.url, target.topic(), &*target.login().unwrap().user),
                (url, Some("t"), "u")
            );
        }
        assert!(matches!(translate(&sections[3]), Err(Untranslatable::Kind)));
        assert!(matches!(translate(&sections[4]), Err(Untranslatable::Setting("client_cert"))));
    }
}
