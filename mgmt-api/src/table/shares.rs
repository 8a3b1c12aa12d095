//! The endpoints for share links.

use coffer_types::BucketName;

use crate::{
    CreateShare, ListShares, Needs, NewShare, PresignObject, PresignedUrl, RevokeShare, ShareId,
    Shares,
};

endpoints! {
    CreateShare: Post "/api/v1/buckets/{bucket}/shares", BucketName => 201 NewShare,
        Needs::Action("coffer:CreateShare"), "Creates a share link, and returns its URL once";
    ListShares: Get "/api/v1/shares", () => 200 Shares,
        Needs::Sender, "Lists your share links, or all of the account for administrators";
    RevokeShare: Delete "/api/v1/shares/{share}", ShareId => 204 (),
        Needs::Sender, "Revokes a share link";
    PresignObject: Post "/api/v1/buckets/{bucket}/presigned-urls", BucketName => 201 PresignedUrl,
        Needs::Action("coffer:CreateShare"), "Signs a download URL with one of your access keys";
}
