//! The grants in `provision.users`: which are rejected, and what earlier releases made of those.

use std::sync::Arc;

use coffer_access::policy::{PolicyError, WrittenPolicy};
use coffer_control_plane::{BucketAccess, RejectedGrants};
use coffer_mgmt_api::{BucketGrant, PrefixMistake, grants_from_policy, policy_from_grants};
use coffer_types::{BucketName, InvalidObjectKey, ObjectKey};

/// Why a grant is rejected. No message quotes the entry.
#[derive(Debug, thiserror::Error)]
pub(super) enum GrantError {
    #[error("its bucket name is missing or invalid; wildcards and variables are not supported")]
    Bucket,
    #[error(
        "it names no folder after the slash, as if a variable were not set; for the whole bucket, \
         leave out the slash"
    )]
    NoFolder,
    #[error("its folder is invalid: {0}")]
    Folder(PrefixMistake),
    #[error("its folder is invalid: {0}")]
    TooLong(InvalidObjectKey),
}

/// A grant that is not created.
#[derive(Debug)]
pub(super) struct Rejection {
    pub(super) error: GrantError,
    /// What earlier releases created from the same entry.
    earlier: Option<BucketGrant>,
}

/// Parses `BUCKET[/FOLDER]`.
pub(super) fn parse(
    path: &str,
    make: fn(BucketName, String) -> BucketGrant,
) -> Result<BucketGrant, Rejection> {
    let (bucket, folder) = path.split_once('/').unwrap_or((path, ""));
    let Ok(bucket) = BucketName::parse(bucket) else {
        return Err(Rejection { error: GrantError::Bucket, earlier: None });
    };
    // `photos/2026` must not include `photos/2026-private/`.
    let slash = if folder.is_empty() || folder.ends_with('/') { "" } else { "/" };
    let grant = make(bucket, format!("{folder}{slash}"));
    let error = if folder.is_empty() {
        path.ends_with('/').then_some(GrantError::NoFolder)
    } else {
        let too_long = ObjectKey::parse(grant.prefix.as_str()).err().map(GrantError::TooLong);
        PrefixMistake::find(&grant.prefix).map(GrantError::Folder).or(too_long)
    };
    match error {
        None => Ok(grant),
        // A folder can really have a comma, and its grant is no wider than it seems.
        Some(error @ GrantError::Folder(PrefixMistake::List)) => {
            Err(Rejection { error, earlier: None })
        }
        // No release has accepted an asterisk.
        Some(error) => Err(Rejection { error, earlier: (!folder.contains('*')).then_some(grant) }),
    }
}

/// All declared grants of one user.
#[derive(Debug)]
pub(super) struct Grants(pub(super) Vec<Result<BucketGrant, Rejection>>);

impl Grants {
    /// The policy of the valid ones; `None` if there are none.
    pub(super) fn policy(&self) -> Result<Option<Arc<WrittenPolicy>>, PolicyError> {
        compile(&self.valid().cloned().collect::<Vec<_>>())
    }

    /// `None` if all are valid.
    pub(super) fn into_rejected(self) -> Option<Arc<dyn RejectedGrants>> {
        if self.0.iter().all(Result::is_ok) { None } else { Some(Arc::new(self)) }
    }

    fn valid(&self) -> impl Iterator<Item = &BucketGrant> {
        self.0.iter().flatten()
    }

    fn earlier(&self) -> impl Iterator<Item = &BucketGrant> {
        self.0.iter().filter_map(|grant| grant.as_ref().err()?.earlier.as_ref())
    }
}

impl RejectedGrants for Grants {
    fn withdraw_from(&self, policy: &str) -> Option<BucketAccess> {
        if self.earlier().next().is_none() {
            return Some(BucketAccess::Keep);
        }
        let held = grants_from_policy(policy)?;
        let mut kept = Vec::new();
        for grant in &held {
            // With other permissions, it is an operator's choice.
            let is_same =
                |it: &BucketGrant| BucketGrant { share: grant.share, ..it.clone() } == *grant;
            if !self.earlier().any(is_same) {
                kept.push(grant.clone());
                continue;
            }
            // Grants for one place are merged, so valid entries may have a part in it.
            let valid = self.valid().filter(|valid| valid.is_same_place(grant));
            kept.extend(
                valid.map(|it| BucketGrant { write: it.write && grant.write, ..grant.clone() }),
            );
        }
        if policy_from_grants(&kept) == policy_from_grants(&held) {
            return Some(BucketAccess::Keep);
        }
        Some(compile(&kept).ok()?.map_or(BucketAccess::Remove, BucketAccess::Set))
    }
}

fn compile(grants: &[BucketGrant]) -> Result<Option<Arc<WrittenPolicy>>, PolicyError> {
    let text = (!grants.is_empty()).then(|| policy_from_grants(grants));
    text.map(|text| WrittenPolicy::parse(&text).map(Arc::new)).transpose()
}
