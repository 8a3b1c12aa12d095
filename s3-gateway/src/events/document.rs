//! `NotificationConfiguration`. Queues, topics and functions all name a target, and work alike.

use bytes::Bytes;
use coffer_storage_engine::feed::{FeedRules, NotificationRule};
use coffer_types::TargetName;
use s3s::dto;

use crate::error::{Code, Failure};
use crate::xml::Document;

/// The element of the ARN, by [`NotificationRule::form`].
const FORMS: [&str; 3] = ["Queue", "Topic", "CloudFunction"];
/// What `mc event add` sends if its user names no events. Reads leave no event, so the last is dropped.
const DEFAULT_OF_MC: [&str; 3] =
    ["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectAccessed:*"];

pub(crate) fn parse(document: dto::NotificationConfiguration) -> Result<FeedRules, Failure> {
    if document.event_bridge_configuration.is_some() {
        return Err(Failure::not_implemented("EventBridge"));
    }
    let queues = document.queue_configurations.into_iter().flatten();
    let topics = document.topic_configurations.into_iter().flatten();
    let functions = document.lambda_function_configurations.into_iter().flatten();
    let rules = queues
        .map(|it| rule(0, it.id, it.queue_arn, it.events, it.filter))
        .chain(topics.map(|it| rule(1, it.id, it.topic_arn, it.events, it.filter)))
        .chain(functions.map(|it| rule(2, it.id, it.lambda_function_arn, it.events, it.filter)));
    Ok(FeedRules { notifications: rules.collect::<Result<_, _>>()?, ..FeedRules::default() })
}

fn rule(
    form: u8,
    id: Option<String>,
    arn: String,
    events: dto::EventList,
    filter: Option<dto::NotificationConfigurationFilter>,
) -> Result<NotificationRule, Failure> {
    let target = target_of(&arn).ok_or_else(|| {
        Failure::argument(
            FORMS[usize::from(form)],
            &arn,
            "The ARN must be arn:coffer:sqs::TARGET:KIND: see `coffer target list`.",
        )
    })?;
    let (mut prefix, mut suffix) = (None, None);
    for rule in filter.and_then(|filter| filter.key?.filter_rules).into_iter().flatten() {
        let field = match rule.name.map(|name| name.as_str().to_ascii_lowercase()).as_deref() {
            Some("prefix") if prefix.is_none() => &mut prefix,
            Some("suffix") if suffix.is_none() => &mut suffix,
            _ => {
                return Err(Failure::new(
                    Code::InvalidArgument,
                    "A filter has at most one prefix and one suffix, and no other rule.",
                ));
            }
        };
        *field = Some(rule.value.unwrap_or_default());
    }
    let mut events: Vec<String> = events.into_iter().map(String::from).collect();
    if events == DEFAULT_OF_MC {
        events.pop();
    }
    let [id, prefix, suffix] = [id, prefix, suffix].map(Option::unwrap_or_default);
    Ok(NotificationRule { id, target, written_as: arn, form, events, prefix, suffix, author: None })
}

fn target_of(arn: &str) -> Option<TargetName> {
    match arn.splitn(7, ':').collect::<Vec<_>>()[..] {
        ["arn", "coffer" | "minio", "sqs" | "sns" | "lambda", _region, name, _kind] => {
            TargetName::parse(name).ok()
        }
        _ => None,
    }
}

pub(crate) fn write(rules: &FeedRules) -> Bytes {
    let mut document = Document::new("NotificationConfiguration", 256);
    for rule in &rules.notifications {
        let form = FORMS.get(usize::from(rule.form)).unwrap_or(&FORMS[0]);
        let element = format!("{form}Configuration");
        document.open(&element);
        document.text("Id", &rule.id);
        document.text(form, &rule.written_as);
        rule.events.iter().for_each(|event| document.text("Event", event));
        if !(rule.prefix.is_empty() && rule.suffix.is_empty()) {
            document.raw("<Filter><S3Key>");
            for (name, value) in [("prefix", &rule.prefix), ("suffix", &rule.suffix)] {
                if !value.is_empty() {
                    document.open("FilterRule");
                    document.fixed("Name", name);
                    document.text("Value", value);
                    document.close("FilterRule");
                }
            }
            document.raw("</S3Key></Filter>");
        }
        document.close(&element);
    }
    document.finish("NotificationConfiguration")
}
