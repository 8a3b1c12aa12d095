//! The location that is reported for buckets.
//!
//! All buckets are in this store, so the location that a client requests for a bucket is only a
//! name. It is stored and returned, because clients that manage resources compare it with what they
//! requested. Other clients sign with the region that is reported to them. So if a region is
//! configured, it is reported for every bucket, and signatures must name it. If none is configured,
//! the stored names are reported.

use coffer_storage_engine::bucket::BucketInfo;
use s3s::dto::{BucketLocationConstraint, CreateBucketConfiguration};

use crate::asked::Api;
use crate::config::{DEFAULT_REGION, Region};
use crate::error::{Code, Failure};

/// The region that a constraint names. `EU` is an old name of one (`CreateBucket`).
fn region_of(constraint: &str) -> &str {
    match constraint {
        "" => DEFAULT_REGION,
        "EU" => "eu-west-1",
        region => region,
    }
}

/// The location constraint that a client requests for a bucket. If a region is configured, the
/// constraint must name that region.
pub(crate) fn asked(
    configuration: Option<&CreateBucketConfiguration>,
    ours: Option<&Region>,
) -> Result<Option<String>, Failure> {
    let asked = configuration.and_then(|configuration| configuration.location_constraint.as_ref());
    let Some(asked) = asked.map(BucketLocationConstraint::as_str).filter(|asked| !asked.is_empty())
    else {
        return Ok(None);
    };
    match ours {
        Some(ours) if region_of(asked) != ours.as_str() => Err(Failure::new(
            Code::IllegalLocationConstraint,
            format!(
                "The {asked} location constraint is incompatible for the region specific endpoint \
                 this request was sent to: the region is {}.",
                ours.as_str()
            ),
        )),
        None if !is_region_name(asked) => Err(Failure::new(
            Code::InvalidLocationConstraint,
            "The specified location-constraint is not valid",
        )
        .element("LocationConstraint", asked)),
        Some(_) | None => Ok(Some(asked.to_owned())),
    }
}

/// Whether a constraint can be stored as a region. Other stores have regions such as `RegionOne` or
/// `eu_west`, and their clients send them. The name is later written unescaped into headers and
/// documents.
fn is_region_name(constraint: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.:".contains(&byte);
    constraint.len() <= 64 && constraint.bytes().all(is_allowed)
}

/// Whether a constraint means the region `us-east-1`, for which no constraint is returned.
pub(crate) fn is_default(constraint: Option<&str>) -> bool {
    region_of(constraint.unwrap_or_default()) == DEFAULT_REGION
}

impl Api {
    /// The region that is reported for a bucket.
    pub(crate) fn region_of<'a>(&'a self, bucket: &'a BucketInfo) -> &'a str {
        told_region(self.region.as_ref(), bucket.location.as_deref())
    }

    /// The location constraint that is reported for a bucket; empty for `us-east-1`.
    pub(crate) fn constraint_of<'a>(&'a self, bucket: &'a BucketInfo) -> &'a str {
        told_constraint(self.region.as_ref(), bucket.location.as_deref())
    }
}

fn told_region<'a>(ours: Option<&'a Region>, kept: Option<&'a str>) -> &'a str {
    ours.map_or_else(|| region_of(kept.unwrap_or_default()), Region::as_str)
}

fn told_constraint<'a>(ours: Option<&'a Region>, kept: Option<&'a str>) -> &'a str {
    match (told_region(ours, kept), kept) {
        (DEFAULT_REGION, _) => "",
        (region, Some(kept)) if region_of(kept) == region => kept,
        (region, _) => region,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn region(name: &str) -> Option<Region> {
        (!name.is_empty()).then(|| name.parse().expect("valid"))
    }

    #[test]
    fn a_location_must_be_ours_once_we_have_one() {
        let ask = |location: &str, ours: &str| {
            let configuration = CreateBucketConfiguration {
                location_constraint: Some(BucketLocationConstraint::from(location.to_owned())),
                ..CreateBucketConfiguration::default()
            };
            asked(Some(&configuration), region(ours).as_ref()).map_err(|failure| failure.code)
        };
        let kept = |location: &str| Ok(Some(location.to_owned()));
        assert_eq!(ask("eu-west-2", ""), kept("eu-west-2"));
        assert_eq!(ask("EU", ""), kept("EU"));
        assert_eq!(ask("Region_One", ""), kept("Region_One"));
        assert_eq!(ask("", ""), Ok(None));
        assert_eq!(ask("a location", ""), Err(Code::InvalidLocationConstraint));
        assert_eq!(ask(&"a".repeat(65), ""), Err(Code::InvalidLocationConstraint));
        assert_eq!(ask("", "eu-west-1"), Ok(None));
        assert_eq!(ask("eu-west-1", "eu-west-1"), kept("eu-west-1"));
        assert_eq!(ask("EU", "eu-west-1"), kept("EU"));
        assert_eq!(ask("eu-west-2", "eu-west-1"), Err(Code::IllegalLocationConstraint));
    }

    #[test]
    fn a_bucket_tells_what_was_asked_for_until_the_store_has_a_region() {
        // The requested constraint, the configured region, then the constraint and the region that
        // are returned.
        let cases = [
            (None, "", "", "us-east-1"),
            (Some("us-east-1"), "", "", "us-east-1"),
            (Some("eu-west-2"), "", "eu-west-2", "eu-west-2"),
            (Some("EU"), "", "EU", "eu-west-1"),
            (None, "eu-west-1", "eu-west-1", "eu-west-1"),
            (Some("EU"), "eu-west-1", "EU", "eu-west-1"),
            (Some("eu-west-2"), "eu-west-1", "eu-west-1", "eu-west-1"),
            (Some("eu-west-2"), "us-east-1", "", "us-east-1"),
        ];
        for (kept, ours, constraint, told) in cases {
            let ours = region(ours);
            let found = (told_constraint(ours.as_ref(), kept), told_region(ours.as_ref(), kept));
            assert_eq!(found, (constraint, told), "{kept:?} in {ours:?}");
        }
    }
}
