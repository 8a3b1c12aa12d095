//! From a parsed `LifecycleConfiguration` to validated rules, with the error codes of S3.

use coffer_http_common::metadata::{self, TRANSITION_CLASSES};
use coffer_storage_engine::lifecycle::{
    Expiry, Filter, FilterForm, InvalidRules, LifecycleRules, NoncurrentExpiry, Rule, RuleField,
    RuleProblem, Transition, TransitionTime,
};
use coffer_types::Timestamp;
use s3s::dto;

use crate::error::{Code, Failure};
use crate::{convert, tagging};

const MILLIS_PER_DAY: u64 = 86_400_000;

/// Validates the rules of a document.
pub(crate) fn parse(
    document: Option<dto::BucketLifecycleConfiguration>,
) -> Result<LifecycleRules, Failure> {
    let rules = document.ok_or_else(|| Failure::of(Code::MalformedXml))?.rules;
    Ok(LifecycleRules::new(rules.into_iter().map(rule).collect::<Result<_, _>>()?)?)
}

pub(crate) fn malformed(why: &str) -> Failure {
    let message = format!("The XML you provided did not validate against the schema: {why}.");
    Failure::new(Code::MalformedXml, message)
}

fn rule(rule: dto::LifecycleRule) -> Result<Rule, Failure> {
    let transitions = transitions(&rule)?;
    let is_enabled = match rule.status.as_str() {
        dto::ExpirationStatus::ENABLED => true,
        dto::ExpirationStatus::DISABLED => false,
        _ => return Err(malformed("Status must be Enabled or Disabled")),
    };
    let filter = match (rule.filter, rule.prefix) {
        (Some(written), None) => filter(written)?,
        (None, prefix @ Some(_)) => {
            Filter { form: FilterForm::Legacy, prefix, ..Filter::default() }
        }
        _ => return Err(malformed("a rule must have either a Filter or a Prefix")),
    };
    let abort_days = rule
        .abort_incomplete_multipart_upload
        .map(|abort| required_days(abort.days_after_initiation, "DaysAfterInitiation"));
    Ok(Rule {
        id: rule.id.unwrap_or_default(),
        is_enabled,
        filter,
        expiry: rule.expiration.as_ref().map(expiry).transpose()?.flatten(),
        removes_markers: rule.expiration.and_then(|it| it.expired_object_delete_marker),
        noncurrent: rule.noncurrent_version_expiration.as_ref().map(noncurrent).transpose()?,
        abort_upload_days: abort_days.transpose()?,
        transitions,
    })
}

fn transitions(rule: &dto::LifecycleRule) -> Result<Vec<Transition>, Failure> {
    let current = rule.transitions.iter().flatten().map(|written| {
        let time = match (written.days, written.date.as_ref().map(date)) {
            (Some(days), None) => Expiry::Days(count(days)),
            // Before the class, so that a document that S3 rejects too gets its error.
            (None, Some(date)) if !date.as_millis().is_multiple_of(MILLIS_PER_DAY) => {
                let message = format!("Invalid Date of a Transition: {}.", RuleProblem::Date);
                let failure = Failure::new(Code::InvalidArgument, message);
                return Err(failure.element("ArgumentName", "Date"));
            }
            (None, Some(date)) => Expiry::Date(date),
            _ => return Err(malformed("Transition takes one of Days and Date")),
        };
        transition(written.storage_class.as_ref(), TransitionTime::Current(time))
    });
    let noncurrent = rule.noncurrent_version_transitions.iter().flatten().map(|written| {
        let days = required_days(written.noncurrent_days, "NoncurrentDays")?;
        let period = NoncurrentExpiry { days, keep: written.newer_noncurrent_versions.map(count) };
        transition(written.storage_class.as_ref(), TransitionTime::Noncurrent(period))
    });
    current.chain(noncurrent).collect()
}

fn transition(
    class: Option<&dto::TransitionStorageClass>,
    time: TransitionTime,
) -> Result<Transition, Failure> {
    let name = class.map_or("", dto::TransitionStorageClass::as_str);
    metadata::transition(name, time).ok_or_else(|| {
        let accepted = TRANSITION_CLASSES.join(", ");
        if matches!(name, "GLACIER" | "DEEP_ARCHIVE") {
            let message =
                format!("A transition to {name} is not supported: use one of {accepted}.");
            Failure::new(Code::NotImplemented, message)
        } else {
            malformed(&format!("the StorageClass of a transition must be one of {accepted}"))
        }
    })
}

pub(crate) fn filter(written: dto::LifecycleRuleFilter) -> Result<Filter, Failure> {
    let single = Filter {
        form: FilterForm::Single,
        prefix: written.prefix,
        tags: written.tag.into_iter().map(tagging::from_dto).collect::<Result<_, _>>()?,
        larger_than: written.object_size_greater_than.map(size),
        smaller_than: written.object_size_less_than.map(size),
    };
    let Some(and) = written.and else { return Ok(single) };
    if single != Filter::default() {
        return Err(malformed("a Filter with And must not have other conditions"));
    }
    Ok(Filter {
        form: FilterForm::And,
        prefix: and.prefix,
        tags: and.tags.into_iter().flatten().map(tagging::from_dto).collect::<Result<_, _>>()?,
        larger_than: and.object_size_greater_than.map(size),
        smaller_than: and.object_size_less_than.map(size),
    })
}

fn expiry(written: &dto::LifecycleExpiration) -> Result<Option<Expiry>, Failure> {
    match (written.days, &written.date) {
        (Some(days), None) => Ok(Some(Expiry::Days(count(days)))),
        (None, Some(written)) => Ok(Some(Expiry::Date(date(written)))),
        (None, None) if written.expired_object_delete_marker.is_some() => Ok(None),
        _ => Err(malformed("Expiration takes one of Days, Date and ExpiredObjectDeleteMarker")),
    }
}

fn noncurrent(written: &dto::NoncurrentVersionExpiration) -> Result<NoncurrentExpiry, Failure> {
    Ok(NoncurrentExpiry {
        days: required_days(written.noncurrent_days, "NoncurrentDays")?,
        keep: written.newer_noncurrent_versions.map(count),
    })
}

fn required_days(days: Option<i32>, element: &str) -> Result<u32, Failure> {
    days.map(count).ok_or_else(|| malformed(&format!("{element} is required")))
}

// A value that the model cannot hold becomes one that its validation rejects, so that the error
// names the rule and the allowed range.

fn count(written: i32) -> u32 {
    u32::try_from(written).unwrap_or(u32::MAX)
}

fn size(written: i64) -> u64 {
    u64::try_from(written).unwrap_or(u64::MAX)
}

fn date(written: &dto::Timestamp) -> Timestamp {
    let date = convert::timestamp(written).filter(|date| convert::is_printable(*date));
    date.unwrap_or(Timestamp::from_millis(u64::MAX))
}

impl From<InvalidRules> for Failure {
    fn from(error: InvalidRules) -> Self {
        let InvalidRules::Rule { index, field, problem } = error else {
            let code = match error {
                InvalidRules::TooLarge => Code::InvalidRequest,
                _ => Code::MalformedXml,
            };
            return Self::new(code, format!("Invalid lifecycle configuration: {error}."));
        };
        let element = element_of(field);
        let message = format!("Invalid {element} in lifecycle rule {}: {problem}.", index + 1);
        let is_size = matches!(field, RuleField::LargerThan | RuleField::SmallerThan);
        match problem {
            RuleProblem::Form => {
                malformed(&format!("the conditions of rule {} must be inside And", index + 1))
            }
            RuleProblem::MarkersWithExpiry => Self::new(Code::MalformedXml, message),
            RuleProblem::OutOfRange { .. } if is_size => Self::new(Code::InvalidRequest, message),
            RuleProblem::TooLong(_)
            | RuleProblem::ControlCharacter
            | RuleProblem::DuplicateId
            | RuleProblem::OutOfRange { .. }
            | RuleProblem::Date => {
                Self::new(Code::InvalidArgument, message).element("ArgumentName", element)
            }
            RuleProblem::Tags(_)
            | RuleProblem::EmptySizeRange
            | RuleProblem::MixedForms
            | RuleProblem::NeedsFilter
            | RuleProblem::Overlaps { .. }
            | RuleProblem::NoAction
            | RuleProblem::DuplicateClass
            | RuleProblem::NeedsKeyFilter => Self::new(Code::InvalidRequest, message),
        }
    }
}

fn element_of(field: RuleField) -> &'static str {
    match field {
        RuleField::Id => "ID",
        RuleField::Filter => "Filter",
        RuleField::Prefix => "Prefix",
        RuleField::Tags => "Tag",
        RuleField::LargerThan => "ObjectSizeGreaterThan",
        RuleField::SmallerThan => "ObjectSizeLessThan",
        RuleField::Actions => "Rule",
        RuleField::ExpiryDays => "Days",
        RuleField::ExpiryDate => "Date",
        RuleField::RemovesMarkers => "ExpiredObjectDeleteMarker",
        RuleField::NoncurrentDays => "NoncurrentDays",
        RuleField::NoncurrentKeep => "NewerNoncurrentVersions",
        RuleField::AbortUploadDays => "AbortIncompleteMultipartUpload",
        RuleField::Transitions => "Transition",
    }
}
