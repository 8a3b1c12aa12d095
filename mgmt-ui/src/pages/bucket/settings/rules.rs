//! Reads and writes a bucket's policy and public access block through the S3 API.

use coffer_types::BucketName;
use gloo_net::http::Method;

use crate::api::Failed;
use crate::{s3, s3_error};

/// A bucket policy as it was read.
#[derive(Clone, Default)]
pub(super) struct StoredPolicy {
    pub(super) text: String,
    /// `None` if the bucket has no policy.
    etag: Option<String>,
}

/// The flags of a public access block.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools)] // as S3 defines them
struct Block {
    reject_acls: bool,
    ignore_acls: bool,
    reject_policy: bool,
    restrict: bool,
}

/// Reads the policy. Browsers log a 404 as an error, so a policy that is known to be missing is not
/// requested; if one was added since, the write's precondition fails.
pub(super) async fn read_policy(bucket: BucketName, exists: bool) -> Result<StoredPolicy, Failed> {
    if !exists {
        return Ok(StoredPolicy::default());
    }
    match s3::call(Method::GET, &s3::bucket_url(&bucket, "policy"), &[], "").await {
        Ok(response) => {
            let etag = response.headers().get("etag");
            Ok(StoredPolicy { text: response.text().await.map_err(|_| Failed::Away)?, etag })
        }
        Err(why) if why.is("NoSuchBucketPolicy") => Ok(StoredPolicy::default()),
        Err(why) => Err(why),
    }
}

/// Replaces the policy if it still is `before`. An empty text deletes it.
pub(super) async fn write_policy(
    bucket: &BucketName,
    before: &StoredPolicy,
    text: &str,
) -> Result<(), Failed> {
    if before.text.trim() == text.trim() {
        return Ok(());
    }
    let condition = match &before.etag {
        Some(etag) => ("if-match".to_owned(), etag.clone()),
        None => ("if-none-match".to_owned(), "*".to_owned()),
    };
    let (method, body) =
        if text.trim().is_empty() { (Method::DELETE, "") } else { (Method::PUT, text) };
    s3::call(method, &s3::bucket_url(bucket, "policy"), &[condition], body).await.map(drop)
}

/// Replaces the policy, and blocks or unblocks public access.
///
/// S3 has no request for both. While the policy is written, the bucket stays restricted if it is
/// restricted before or after, so an interruption never leaves it more public than either state.
pub(super) async fn write_policy_and_block(
    bucket: &BucketName,
    before: &StoredPolicy,
    text: &str,
    block: bool,
) -> Result<(), Failed> {
    let old = read_block(bucket).await?;
    // `reject_policy` would reject a policy with public statements, even ones that it had before.
    let interim = Block { reject_policy: false, restrict: old.restrict || block, ..old };
    let new = if block {
        Block { reject_acls: true, ignore_acls: true, reject_policy: true, restrict: true }
    } else {
        Block { restrict: false, ..interim }
    };
    change_block(bucket, old, interim).await?;
    if let Err(why) = write_policy(bucket, before, text).await {
        // The policy's error is the one to report; the page shows the resulting state.
        let _ = change_block(bucket, interim, old).await;
        return Err(why);
    }
    change_block(bucket, interim, new).await
}

async fn read_block(bucket: &BucketName) -> Result<Block, Failed> {
    let url = s3::bucket_url(bucket, "publicAccessBlock");
    let document = match s3::call(Method::GET, &url, &[], "").await {
        Ok(response) => response.text().await.map_err(|_| Failed::Away)?,
        Err(why) if why.is("NoSuchPublicAccessBlockConfiguration") => String::new(),
        Err(why) => return Err(why),
    };
    let is_set = |name| s3_error::element(&document, name).as_deref() == Some("true");
    Ok(Block {
        reject_acls: is_set("BlockPublicAcls"),
        ignore_acls: is_set("IgnorePublicAcls"),
        reject_policy: is_set("BlockPublicPolicy"),
        restrict: is_set("RestrictPublicBuckets"),
    })
}

async fn change_block(bucket: &BucketName, old: Block, new: Block) -> Result<(), Failed> {
    if old == new {
        return Ok(());
    }
    let Block { reject_acls, ignore_acls, reject_policy, restrict } = new;
    let document = format!(
        "<PublicAccessBlockConfiguration>\
         <BlockPublicAcls>{reject_acls}</BlockPublicAcls>\
         <IgnorePublicAcls>{ignore_acls}</IgnorePublicAcls>\
         <BlockPublicPolicy>{reject_policy}</BlockPublicPolicy>\
         <RestrictPublicBuckets>{restrict}</RestrictPublicBuckets>\
         </PublicAccessBlockConfiguration>"
    );
    let url = s3::bucket_url(bucket, "publicAccessBlock");
    s3::call(Method::PUT, &url, &[], &document).await.map(drop)
}
