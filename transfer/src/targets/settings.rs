//! Applies and validates changes to the settings of a target.
//!
//! Each protocol takes its fields out of the request. A field that is left over is an error.

use coffer_access::Secret;
use coffer_connectors::endpoint::Endpoint;
use coffer_connectors::guarded::InvalidRoute;
use coffer_connectors::publish::WebhookUrl;
use coffer_control_plane::targets::{
    AmqpSettings, KafkaSettings, Login, NatsSettings, Protocol, RegistrySettings, S3Settings,
    Target, TargetLimits, TargetSecret, WebhookSettings,
};
use coffer_mgmt_api::{Hidden, TargetKind, UpdateTarget};
use coffer_types::BucketName;

use super::{
    HIDDEN_PATH, InvalidTarget, limits, outbound, publisher, registry, secrets, shown_url,
};

const DEFAULT_REGION: &str = "us-east-1";
const DEFAULT_SASL: &str = "plain";
const TEXT_MAX: usize = 512;
const TOKEN_MAX: usize = 4_096;

/// A target with the default settings of its kind, which is not valid yet.
pub fn blank(kind: TargetKind) -> Target {
    let protocol = match kind {
        TargetKind::S3 => Protocol::S3(S3Settings::default()),
        TargetKind::Webhook => Protocol::Webhook(WebhookSettings::default()),
        TargetKind::Kafka => Protocol::Kafka(KafkaSettings::default()),
        TargetKind::Nats => Protocol::Nats(NatsSettings::default()),
        TargetKind::Amqp => Protocol::Amqp(AmqpSettings::default()),
        TargetKind::Registry => Protocol::Registry(RegistrySettings::default()),
    };
    Target { url: String::new(), ca: None, proxy: None, protocol, limits: TargetLimits::default() }
}

/// The target with these changes, if it is valid then.
pub fn changed(old: &Target, change: &UpdateTarget) -> Result<Target, InvalidTarget> {
    let new = apply(old.clone(), change)?;
    secrets::check_not_redirected(old, &new, change)?;
    Ok(new)
}

fn apply(mut target: Target, change: &UpdateTarget) -> Result<Target, InvalidTarget> {
    let change = &mut change.clone();
    // A client that sends back the URL as it was shown keeps the hidden path.
    let url = change.url.take().filter(|url| *url != shown_url(&target));
    let has_new_url = url.is_some() || target.url.is_empty();
    target.url = url.map_or(target.url, |url| url.trim().to_owned());
    target.ca = optional(change.ca.take(), target.ca);
    limits::change(&mut target.limits, change)?;
    match &mut target.protocol {
        Protocol::S3(it) => {
            let endpoint = Endpoint::read(&target.url).filter(|_| target.url.len() <= TEXT_MAX);
            let endpoint = endpoint.ok_or(InvalidRoute::Url)?;
            target.url = endpoint.url();
            set_secret(&mut target.proxy, change.proxy.take());
            set_s3(it, change);
            check_s3(it, &endpoint)?;
        }
        Protocol::Webhook(it) => {
            if has_new_url {
                let is_whole = !target.url.contains(HIDDEN_PATH);
                require(is_whole, "url", "give the whole URL, including its hidden path")?;
                let WebhookUrl { origin, path } = WebhookUrl::parse(&target.url)?;
                (target.url, it.path) = (origin, secret(&path));
            }
            set_secret(&mut target.proxy, change.proxy.take());
            set_secret(&mut it.signing_secret, change.secret.take());
            set_authorization(&mut it.token, change)?;
        }
        Protocol::Kafka(it) => {
            set(&mut it.topic, change.topic.take());
            let sasl = change.sasl.take().map(|name| name.to_ascii_lowercase());
            it.sasl = optional(sasl, Some(it.sasl.clone())).unwrap_or(DEFAULT_SASL.to_owned());
            set_login(&mut it.login, change)?;
        }
        Protocol::Nats(it) => {
            set(&mut it.subject, change.topic.take());
            set(&mut it.jetstream, change.jetstream.take());
            set_login(&mut it.login, change)?;
            set_token(&mut it.token, change)?;
            let has_both = it.login.is_some() && it.token.is_some();
            require(!has_both, "token", "give either a token or a username, not both")?;
        }
        Protocol::Amqp(it) => {
            set(&mut it.routing_key, change.topic.take());
            set(&mut it.exchange, change.exchange.take());
            set_login(&mut it.login, change)?;
        }
        Protocol::Registry(it) => {
            target.url = registry::base_url(&target.url)?;
            set_secret(&mut target.proxy, change.proxy.take());
            set_registry(it, change)?;
        }
    }
    if let Some(field) = leftover(change) {
        let message = format!("a target of kind {} has no setting {field}", target.kind());
        return Err(InvalidTarget::new(field, message));
    }
    if target.receives_events() {
        publisher(&target)?;
    } else {
        outbound(&target)?;
    }
    Ok(target)
}

fn leftover(change: &UpdateTarget) -> Option<&'static str> {
    let fields = [
        ("region", change.region.is_some()),
        ("accessKey", change.access_key.is_some()),
        ("virtualHost", change.virtual_host.is_some()),
        ("bucket", change.bucket.is_some()),
        ("proxy", change.proxy.is_some()),
        ("username", change.username.is_some()),
        ("token", change.token.is_some()),
        ("topic", change.topic.is_some()),
        ("exchange", change.exchange.is_some()),
        ("sasl", change.sasl.is_some()),
        ("jetstream", change.jetstream.is_some()),
    ];
    fields.into_iter().find_map(|(name, is_given)| is_given.then_some(name))
}

fn set<T>(setting: &mut T, new: Option<T>) {
    if let Some(new) = new {
        *setting = new;
    }
}

fn optional(new: Option<String>, old: Option<String>) -> Option<String> {
    new.or(old).filter(|text| !text.is_empty())
}

fn secret(text: &str) -> TargetSecret {
    TargetSecret(Secret::new(text))
}

fn set_secret(setting: &mut Option<TargetSecret>, new: Option<Hidden>) {
    set(setting, new.map(|it| (!it.expose().is_empty()).then(|| secret(it.expose()))));
}

fn set_token(
    token: &mut Option<TargetSecret>,
    change: &mut UpdateTarget,
) -> Result<(), InvalidTarget> {
    set_secret(token, change.token.take());
    let text = token.as_ref().map_or("", |it| it.0.expose());
    let is_token = text.len() <= TOKEN_MAX && text.chars().all(|c| c.is_ascii_graphic());
    require(is_token, "token", "a token has up to 4,096 ASCII characters, without spaces")
}

fn set_authorization(
    token: &mut Option<TargetSecret>,
    change: &mut UpdateTarget,
) -> Result<(), InvalidTarget> {
    set_secret(token, change.token.take());
    let text = token.as_ref().map_or("", |it| it.0.expose());
    let is_valid = text.len() <= TOKEN_MAX
        && text.trim() == text
        && text.chars().all(|c| c.is_ascii_graphic() || c == ' ');
    require(is_valid, "token", "write TOKEN or SCHEME CREDENTIALS, in up to 4,096 ASCII characters")
}

/// Removing the user also removes the password.
fn set_login(login: &mut Option<Login>, change: &mut UpdateTarget) -> Result<(), InvalidTarget> {
    let (old_user, old_password) = login.take().map(|it| (it.user, it.password)).unzip();
    let user = optional(change.username.take(), old_user);
    let mut password = old_password.filter(|_| user.is_some());
    set_secret(&mut password, change.secret.take());
    if user.is_some() || password.is_some() {
        let (user, password) = (user.unwrap_or_default(), password.unwrap_or_default());
        let is_line = |text: &str| has_only(text, |c| !c.is_control());
        require(is_line(&user), "username", "a password needs a username of 1 to 512 characters")?;
        let is_password = is_line(password.0.expose());
        require(is_password, "secret", "a username needs a password of 1 to 512 characters")?;
        *login = Some(Login { user, password });
    }
    Ok(())
}

fn set_registry(
    settings: &mut RegistrySettings,
    change: &mut UpdateTarget,
) -> Result<(), InvalidTarget> {
    set_login(&mut settings.login, change)?;
    set_authorization(&mut settings.token, change)?;
    let Some(login) = &settings.login else { return Ok(()) };
    require(!login.user.contains(':'), "username", "a username has no colon")?;
    require(settings.token.is_none(), "token", "give either a token or a username, not both")
}

fn set_s3(settings: &mut S3Settings, change: &mut UpdateTarget) {
    let region = optional(change.region.take(), Some(settings.region.clone()));
    settings.region = region.unwrap_or(DEFAULT_REGION.to_owned());
    settings.bucket = optional(change.bucket.take(), settings.bucket.take());
    set(&mut settings.access_key, change.access_key.take());
    set(&mut settings.secret, change.secret.take().map(|it| secret(it.expose())));
    set(&mut settings.virtual_host, change.virtual_host.take());
}

fn require(holds: bool, field: &'static str, message: &str) -> Result<(), InvalidTarget> {
    if holds { Ok(()) } else { Err(InvalidTarget::new(field, message)) }
}

fn has_only(text: &str, is_allowed: fn(char) -> bool) -> bool {
    (1..=TEXT_MAX).contains(&text.len()) && text.chars().all(is_allowed)
}

fn check_s3(settings: &S3Settings, endpoint: &Endpoint) -> Result<(), InvalidTarget> {
    let S3Settings { region, access_key, secret, virtual_host, bucket } = settings;
    let is_region = has_only(region, |c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    require(is_region, "region", "a region consists of letters, digits and hyphens")?;
    let is_key = has_only(access_key, |c| c.is_ascii_graphic());
    require(is_key, "accessKey", "an access key has 1 to 512 ASCII characters, without spaces")?;
    let is_secret = has_only(secret.0.expose(), |c| !c.is_control());
    require(is_secret, "secret", "a secret is one line of 1 to 512 characters")?;
    let has_name = endpoint.host.parse::<std::net::IpAddr>().is_err();
    require(has_name || !virtual_host, "virtualHost", "virtual-host addressing needs a host name")?;
    let is_place = bucket.as_deref().is_none_or(|place| split_place(place).is_some());
    require(is_place, "bucket", "write BUCKET or BUCKET/PREFIX, with letters, digits and -_./")
}

/// The bucket of `BUCKET[/PREFIX]`, and a prefix that is empty or ends with a slash.
pub(crate) fn split_place(place: &str) -> Option<(BucketName, String)> {
    let is_valid = !format!("{place}/").contains("./")
        && has_only(place, |c| c.is_ascii_alphanumeric() || "-_./".contains(c));
    let names = place.split('/').skip(1).filter(|name| !name.is_empty());
    Some((bucket_of(place).filter(|_| is_valid)?, names.flat_map(|name| [name, "/"]).collect()))
}

pub(crate) fn bucket_of(place: &str) -> Option<BucketName> {
    BucketName::parse(place.split('/').next()?).ok()
}
