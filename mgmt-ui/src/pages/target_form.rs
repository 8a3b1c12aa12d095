//! The form that creates or edits a target. Its fields depend on the kind.

use std::sync::Arc;

use coffer_mgmt_api::{CreateTarget, GetTarget, Hidden, TargetInfo, TargetKind, UpdateTarget};
use coffer_types::TargetName;
use leptos::prelude::*;

use super::dialogs::Dialogs;
use super::limits::exact_size;
use super::targets::{outcome, place_field, read_place, works};
use crate::api::{self, Failed, Question};
use crate::parts::{self, Field, Input, LocationField};
use crate::{size_input, text};

const MECHANISMS: [&str; 3] = ["plain", "scram-sha-256", "scram-sha-512"];

/// Creates a target, or edits the `old` one, and shows the result of its test.
pub(super) fn form(page: Dialogs, old: Option<&TargetInfo>) -> AnyView {
    form_then(page, old, None, show_test)
}

/// The same as a step of another task, which may need a certain `kind`. `saved` gets the response.
pub(super) fn form_then(
    page: Dialogs,
    old: Option<&TargetInfo>,
    kind: Option<TargetKind>,
    saved: fn(Dialogs, &str),
) -> AnyView {
    let mut prompt =
        page.prompt(old.map_or_else(text::targets_new, |it| text::targets_edit(&it.name)));
    let (fields, chosen, is_new) = (Fields::new(old), RwSignal::new(0), old.is_none());
    let fixed_kind = old.map(|it| it.kind).or(kind);
    let name = Field::with(old.map_or("", |it| it.name.as_str()));
    if let Some(old) = old.cloned() {
        prompt.add(old.test.clone().map(|test| outcome(test, &works)).into_any());
        prompt.revision = Some(Box::new(move || Box::pin(revision(old.clone()))));
    } else {
        prompt.add(parts::field(name, Input::new("name", text::name())));
    }
    if fixed_kind.is_none() {
        let kinds = TargetKind::ALL.map(|kind| kind.as_str().to_owned()).into();
        prompt.add(parts::data("", parts::choose("kind", text::targets_kind(), kinds, chosen)));
    }
    let kind = move || fixed_kind.unwrap_or(TargetKind::ALL[chosen.get()]);
    let old_proxy = fields.proxy.trimmed();
    // Each kind has its own slot, so that no input element is reused for another setting.
    for it in TargetKind::ALL {
        prompt.add(parts::anew(move || (kind() == it).then(|| untrack(|| fields.view(it)))));
    }
    let tests = RwSignal::new(true);
    prompt.add(parts::checkbox(text::delivery_test_on_save(), tests));
    let request = move || {
        let (name, kind) = (name.read(TargetName::parse)?, untrack(kind));
        let mut settings = fields.settings(kind, !tests.get_untracked())?;
        // The stored URL may have a password, which the field does not show.
        settings.proxy = settings.proxy.filter(|it| it.expose() != old_proxy);
        Some(if is_new {
            Question::of(&(), &CreateTarget { name, kind, settings })
        } else {
            Question::of(&name, &settings)
        })
    };
    prompt.result = Some(saved);
    prompt.validated(text::save(), Box::new(request))
}

/// The form replaces all settings, so they must still be those that it has shown.
async fn revision(shown: TargetInfo) -> Result<Option<String>, Failed> {
    let name = shown.name.clone();
    let is_unchanged = move |now: TargetInfo| {
        let TargetInfo { health, used_by, test, .. } = shown.clone();
        TargetInfo { health, used_by, test, ..now } == shown
    };
    api::revision_if(name, GetTarget {}, is_unchanged).await
}

/// Creating and editing have the same response. It has no test if none was asked for or allowed.
fn show_test(page: Dialogs, response: &str) {
    let Some(test) = api::read::<UpdateTarget>(response).ok().and_then(|it| it.test) else {
        return;
    };
    let draw = move || page.info(text::alerts_saved(), outcome(test.clone(), &works));
    page.form.set(Some(Arc::new(draw)));
}

/// An optional setting whose stored value the server does not return.
#[derive(Clone, Copy)]
struct WriteOnly {
    field: Field,
    keeps: RwSignal<bool>,
}

impl WriteOnly {
    fn new(is_stored: bool) -> Self {
        Self { field: Field::with(""), keeps: RwSignal::new(is_stored) }
    }

    fn checkbox(self, label: String) -> AnyView {
        self.keeps.get_untracked().then(|| parts::checkbox(label, self.keeps)).into_any()
    }

    /// `None` keeps the stored value, and an empty text removes it.
    fn change(self) -> Option<String> {
        Some(self.field.trimmed()).filter(|it| !it.is_empty() || !self.keeps.get_untracked())
    }
}

#[derive(Clone, Copy)]
struct Fields {
    url: Field,
    access_key: Field,
    region: Field,
    bucket: LocationField,
    proxy: Field,
    topic: Field,
    exchange: Field,
    username: Field,
    concurrency: Field,
    timeout: Field,
    bandwidth: Field,
    secret: WriteOnly,
    token: WriteOnly,
    ca: WriteOnly,
    sasl: RwSignal<usize>,
    jetstream: RwSignal<bool>,
    virtual_host: RwSignal<bool>,
}

impl Fields {
    fn new(old: Option<&TargetInfo>) -> Self {
        let mut events = old.and_then(|it| it.events.clone()).unwrap_or_default();
        if let Some(registry) = old.and_then(|it| it.registry.clone()) {
            (events.username, events.has_token) = (registry.username, Some(registry.has_token));
        }
        let field = |value: Option<&String>| Field::with(value.map_or("", String::as_str));
        let has_secret = old.is_some_and(|it| it.kind == TargetKind::S3)
            || events.username.is_some()
            || events.signed == Some(true);
        let sasl = MECHANISMS.iter().position(|it| Some(*it) == events.sasl.as_deref());
        let number = |value: Option<u32>| field(value.map(|it| it.to_string()).as_ref());
        Self {
            concurrency: number(old.and_then(|it| it.concurrency)),
            timeout: number(old.and_then(|it| it.timeout_seconds)),
            bandwidth: field(old.and_then(|it| it.bytes_per_second).map(exact_size).as_ref()),
            url: field(old.map(|it| &it.url)),
            access_key: field(old.map(|it| &it.access_key)),
            region: field(old.map(|it| &it.region)),
            bucket: place_field(old.and_then(|it| it.bucket.as_deref()).unwrap_or_default()),
            proxy: field(old.and_then(|it| it.proxy.as_ref())),
            topic: field(events.topic.as_ref()),
            exchange: field(events.exchange.as_ref()),
            username: field(events.username.as_ref()),
            secret: WriteOnly::new(has_secret),
            token: WriteOnly::new(events.has_token == Some(true)),
            ca: WriteOnly::new(old.is_some_and(|it| it.has_ca)),
            sasl: RwSignal::new(sasl.unwrap_or(0)),
            jetstream: RwSignal::new(events.jetstream == Some(true)),
            virtual_host: RwSignal::new(old.is_some_and(|it| it.virtual_host)),
        }
    }

    fn view(&self, kind: TargetKind) -> AnyView {
        let help = text::targets_url_help(match kind {
            TargetKind::S3 => "https://minio.example:9000",
            TargetKind::Webhook => "https://app.example/events",
            TargetKind::Kafka => "kafkas://a.example:9093,b.example:9093",
            TargetKind::Nats => "tls://nats.example:4222",
            TargetKind::Amqp => "amqps://rabbit.example:5671/vhost",
            TargetKind::Registry => "https://nexus.example",
        });
        let mut more = Vec::new();
        if kind == TargetKind::S3 {
            let bucket = Input::optional("bucket", text::targets_bucket());
            more.push(parts::field(self.region, Input::optional("region", text::region())));
            more.push(self.bucket.view(bucket.help(text::targets_bucket_help())));
            more.push(parts::checkbox(text::targets_virtual_host(), self.virtual_host));
        }
        if matches!(kind, TargetKind::S3 | TargetKind::Webhook | TargetKind::Registry) {
            more.push(parts::field(self.proxy, Input::optional("proxy", text::targets_proxy())));
        }
        let concurrency = Input::optional("concurrency", text::targets_concurrency());
        let timeout = Input::optional("timeout", text::targets_timeout());
        let bandwidth = Input::optional("bandwidth", text::imports_bandwidth());
        more.extend([
            parts::field(self.concurrency, concurrency.help(text::targets_concurrency_help())),
            parts::field(self.timeout, timeout.help(text::targets_timeout_help())),
            parts::field(self.bandwidth, bandwidth.help(text::imports_bandwidth_help())),
        ]);
        more.push(parts::text_area(self.ca.field, Input::optional("ca", text::targets_ca())));
        more.push(self.ca.checkbox(text::targets_keep_ca()));
        let url = parts::field(self.url, Input::new("url", text::targets_url()).help(help));
        let more = parts::folded(text::targets_more(), more.into_any());
        vec![url, self.controls(kind).into_any(), more].into_any()
    }

    fn controls(&self, kind: TargetKind) -> Vec<AnyView> {
        let masked = |id, label| Input { fill: "new-password", ..Input::optional(id, label) };
        let secret = |label, optional: bool| {
            let is_stored = self.secret.keeps.get_untracked();
            let help = is_stored.then(text::targets_secret_kept).unwrap_or_default();
            let input = Input { optional: optional || is_stored, help, ..masked("secret", label) };
            parts::field(self.secret.field, input)
        };
        let login = |optional| {
            let input = Input { optional, ..Input::new("username", text::user_name()) };
            vec![parts::field(self.username, input), secret(text::password(), optional)].into_any()
        };
        let token = || {
            let is_http = kind != TargetKind::Nats;
            let help = is_http.then(text::targets_authorization_help).unwrap_or_default();
            let input = masked("token", text::targets_token()).help(help);
            let field = parts::field(self.token.field, input);
            vec![field, self.token.checkbox(text::targets_keep_token())].into_any()
        };
        match kind {
            TargetKind::S3 => vec![
                parts::field(self.access_key, Input::new("key", text::access_key())),
                secret(text::targets_secret(), false),
            ],
            TargetKind::Webhook => {
                let input = masked("secret", text::targets_signing_secret());
                vec![
                    token(),
                    parts::field(self.secret.field, input.help(text::targets_signing_help())),
                    self.secret.checkbox(text::targets_keep_signing_secret()),
                ]
            }
            TargetKind::Kafka => {
                let names = MECHANISMS.map(str::to_uppercase).into();
                vec![
                    parts::field(self.topic, Input::new("topic", text::targets_topic())),
                    login(true),
                    parts::data("", parts::choose("sasl", text::targets_sasl(), names, self.sasl)),
                ]
            }
            TargetKind::Nats => vec![
                parts::field(self.topic, Input::new("topic", text::targets_subject())),
                parts::checkbox(text::targets_jetstream(), self.jetstream),
                login(true),
                token(),
            ],
            TargetKind::Registry => vec![login(true), token()],
            TargetKind::Amqp => {
                let input = Input::optional("exchange", text::targets_exchange());
                vec![
                    parts::field(self.exchange, input.help(text::targets_exchange_help())),
                    parts::field(self.topic, Input::optional("topic", text::targets_routing_key())),
                    login(false),
                ]
            }
        }
    }

    fn settings(&self, kind: TargetKind, no_test: bool) -> Option<UpdateTarget> {
        use TargetKind::{Amqp, Kafka, Nats, Registry, S3, Webhook};
        let is_broker = matches!(kind, Kafka | Nats | Amqp);
        // An empty field sends 0, which restores the default.
        let number: fn(&str) -> Result<u32, String> = |typed| match typed {
            "" => Ok(0),
            _ => typed.parse().map_err(|_| text::replicate_priority_invalid()),
        };
        let has_bucket = kind == S3 && !self.bucket.field.trimmed().is_empty();
        let bucket = if has_bucket { read_place(self.bucket)? } else { String::new() };
        Some(UpdateTarget {
            concurrency: Some(self.concurrency.read(number)?),
            timeout_seconds: Some(self.timeout.read(number)?),
            bytes_per_second: Some(self.bandwidth.read(|typed| match typed {
                "" => Ok(0),
                _ => size_input::parse(typed).ok_or_else(text::imports_bandwidth_help),
            })?),
            url: Some(self.url.trimmed()),
            secret: self.secret.change().map(Hidden::new),
            ca: self.ca.change(),
            region: (kind == S3).then(|| self.region.trimmed()),
            access_key: (kind == S3).then(|| self.access_key.trimmed()),
            virtual_host: (kind == S3).then(|| self.virtual_host.get_untracked()),
            bucket: (kind == S3).then_some(bucket),
            proxy: (!is_broker).then(|| Hidden::new(self.proxy.trimmed())),
            token: self
                .token
                .change()
                .filter(|_| matches!(kind, Webhook | Nats | Registry))
                .map(Hidden::new),
            topic: is_broker.then(|| self.topic.trimmed()),
            username: (is_broker || kind == Registry).then(|| self.username.trimmed()),
            sasl: (kind == Kafka).then(|| MECHANISMS[self.sasl.get_untracked()].to_owned()),
            jetstream: (kind == Nats).then(|| self.jetstream.get_untracked()),
            exchange: (kind == Amqp).then(|| self.exchange.trimmed()),
            no_test,
        })
    }
}
