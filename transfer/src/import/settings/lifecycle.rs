//! Keeps what of the source's lifecycle rules means the same here. Leaving out an action can only
//! remove less, but a condition of a filter is never left out.

use coffer_mgmt_api::TierClass;
use coffer_s3_gateway::foreign::{self, Unsupported};
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::tier::TierStatus;

use super::remote::has_text;
use super::value::Value;
use crate::import::context::Bucket;
use crate::import::error::Result;
use crate::source::xml::Element;

/// The elements that are known to be actions. Any other could be a condition.
const ACTIONS: [&str; 6] = [
    "Expiration",
    "Transition",
    "NoncurrentVersionExpiration",
    "NoncurrentVersionTransition",
    "AbortIncompleteMultipartUpload",
    "DelMarkerExpiration",
];
/// MinIO's extension that makes an expiry remove the older versions too.
const ALL_VERSIONS: &str = "ExpiredObjectAllVersions";

pub(super) fn parse(bucket: &Bucket, mut root: Element) -> Result<Option<Value>> {
    let tiers = bucket.run.services.tiers.statuses().map_err(ObjectError::from)?;
    // MinIO adds `ExpiryUpdatedAt` beside the rules, and allows a rule without a filter.
    root.children.retain(|child| child.name == "Rule");
    root.children.retain_mut(|rule| {
        rule.children.retain(has_text);
        add_empty_tag_values(rule);
        rename_tiers(rule, &tiers);
        add_zero_days(rule);
        if rule.child("Filter").or(rule.child("Prefix")).is_none() {
            rule.children.push(Element::named("Filter"));
        }
        check(rule).is_ok() || reduce(bucket, rule)
    });
    if root.children.is_empty() {
        return Ok(None);
    }
    Ok(Some(Value::Lifecycle(foreign::lifecycle(&root.to_string())?)))
}

/// MinIO names a tier where S3 has a storage class.
fn rename_tiers(rule: &mut Element, tiers: &[TierStatus]) {
    let fields = rule.children.iter_mut().flat_map(|action| &mut action.children);
    for class in fields.filter(|field| field.name == "StorageClass") {
        let mut tiers = tiers.iter().map(|status| &status.tier);
        if let Some(tier) = tiers.find(|tier| tier.alias.as_ref() == Some(&class.text)) {
            class.text.clone_from(&tier.name);
        }
    }
}

/// MinIO leaves out the days of a transition if they are 0.
fn add_zero_days(rule: &mut Element) {
    for action in &mut rule.children {
        let field = match action.name.as_str() {
            "Transition" if action.text("Date").is_empty() => "Days",
            "NoncurrentVersionTransition" => "NoncurrentDays",
            _ => continue,
        };
        if action.text(field).is_empty() {
            action.children.retain(|it| it.name != field);
            action.children.push(Element { text: "0".to_owned(), ..Element::named(field) });
        }
    }
}

fn check(rule: &Element) -> Result<(), Unsupported> {
    foreign::lifecycle(&format!("<LifecycleConfiguration>{rule}</LifecycleConfiguration>"))
        .map(drop)
}

/// Keeps the actions of a rule that are valid here, and returns whether there are any.
fn reduce(bucket: &Bucket, rule: &mut Element) -> bool {
    let name = format!("its lifecycle rule {:?}", rule.text("ID"));
    let is_action = |it: &mut Element| ACTIONS.contains(&it.name.as_str());
    let actions: Vec<_> = rule.children.extract_if(.., is_action).collect();
    let (frame, mut losses) = (rule.children.len(), Vec::new());
    for mut action in actions {
        if action.text(ALL_VERSIONS) == "true" {
            losses.push(format!("{ALL_VERSIONS}: add an expiry of noncurrent versions"));
        }
        action.children.retain(|it| it.name != ALL_VERSIONS);
        if action.name == "NoncurrentVersionExpiration"
            && matches!(action.text("NoncurrentDays"), "" | "0")
        {
            action.children.retain(|it| it.name != "NoncurrentDays");
            action
                .children
                .push(Element { text: "1".to_owned(), ..Element::named("NoncurrentDays") });
            bucket.note(
                None,
                &format!("{name} removes noncurrent versions after a day, not at once"),
            );
        }
        let (kind, class) = (action.name.clone(), action.text("StorageClass").to_owned());
        rule.children.push(action);
        if let Err(error) = check(rule) {
            rule.children.pop();
            losses.push(if class.is_empty() || class.parse::<TierClass>().is_ok() {
                format!("{kind}: {error}")
            } else {
                format!(
                    "{kind}: no tier here stands for {class:.64?}, which `coffer tier set CLASS \
                     --minio-tier NAME` changes"
                )
            });
        }
    }
    let is_kept = rule.children.len() > frame;
    if !losses.is_empty() || !is_kept {
        let what = if is_kept { "is imported without" } else { "is not imported, because of" };
        bucket.warn(None, &format!("{name} {what} {}", losses.join("; ")));
    }
    is_kept
}

/// MinIO leaves out the value of a tag if it is empty.
fn add_empty_tag_values(element: &mut Element) {
    if element.name == "Tag" && element.child("Value").is_none() {
        element.children.push(Element::named("Value"));
    }
    element.children.iter_mut().for_each(add_empty_tag_values);
}
