//! `coffer bucket ownership`, `acl` and `public-access`.

use clap::{Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{
    Acl, AclPermission, BucketSettingName, DeleteBucketAcl, DeleteOwnership, ObjectOwnership,
    PublicAccessBlock, SetBucketAcl, SetOwnership, SetPublicAccessBlock,
};
use coffer_types::BucketName;
use serde_json::json;

use super::{BucketArg, settings};
use crate::prompt::Confirmation;
use crate::remote::acl::{self, AclGrants, NewAcl};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session};
use crate::table::{details, yes_or_no};

#[derive(Subcommand)]
pub(crate) enum OwnershipCommand {
    /// Show who owns new objects, and whether ACLs are enabled
    Show(BucketArg),
    /// Set object ownership; all values but bucket-owner-enforced enable ACLs
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// Object ownership
        ownership: Ownership,
    },
    /// Delete the ownership controls; as on AWS, this enables ACLs
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

/// The aliases are S3's names.
#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Ownership {
    #[value(alias = "BucketOwnerEnforced")]
    BucketOwnerEnforced,
    #[value(alias = "BucketOwnerPreferred")]
    BucketOwnerPreferred,
    #[value(alias = "ObjectWriter")]
    ObjectWriter,
}

impl Run for OwnershipCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => {
                let settings = settings::read(session, &name, BucketSettingName::Ownership)?;
                report_ownership(session, &name, settings.ownership)
            }
            Self::Set { bucket: BucketArg { name }, ownership } => {
                let ownership = match ownership {
                    Ownership::BucketOwnerEnforced => ObjectOwnership::BucketOwnerEnforced,
                    Ownership::BucketOwnerPreferred => ObjectOwnership::BucketOwnerPreferred,
                    Ownership::ObjectWriter => ObjectOwnership::ObjectWriter,
                };
                session.call(&name, &SetOwnership { ownership })?;
                report_ownership(session, &name, Some(ownership))
            }
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let settings = settings::read(session, &name, BucketSettingName::Ownership)?;
                let items = settings.ownership.map(|it| describe_ownership(Some(it)).to_owned());
                let what = format!("the ownership controls of bucket {name}");
                session.would_delete_items(what, items.into_iter().collect())
            }
            Self::Delete { bucket: BucketArg { name }, confirmation } => {
                let question = "and so enable ACLs?";
                confirmation
                    .ask(&format!("Delete the ownership controls of {name}, {question}"))?;
                session.call(&name, &DeleteOwnership {})?;
                session.report_deleted("the ownership controls of bucket", name.as_str())
            }
        }
    }
}

fn report_ownership(
    session: &Session,
    name: &BucketName,
    ownership: Option<ObjectOwnership>,
) -> Result<(), Failure> {
    let sentence =
        format!("Object ownership of bucket {name} is {}.", describe_ownership(ownership));
    session.report(&json!({ "ownership": ownership }), &sentence)
}

fn describe_ownership(ownership: Option<ObjectOwnership>) -> &'static str {
    match ownership {
        Some(ObjectOwnership::BucketOwnerEnforced) => "bucket-owner-enforced: ACLs are disabled",
        Some(ObjectOwnership::BucketOwnerPreferred) => "bucket-owner-preferred: ACLs are enabled",
        Some(ObjectOwnership::ObjectWriter) => "object-writer: ACLs are enabled",
        None => "not set: ACLs are enabled",
    }
}

#[derive(Subcommand)]
pub(crate) enum AclCommand {
    /// List the grants of the bucket's ACL
    Show(BucketArg),
    /// Replace the ACL; on a bucket, read allows listing, and not reading objects
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        acl: NewAcl,
    },
    /// Add grants, and keep the others
    Add {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        grants: AclGrants,
    },
    /// Reset the ACL to private
    #[command(arg = dry_run::flag())]
    Delete(BucketArg),
}

impl Run for AclCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => acl::print(session, &current_acl(session, &name)?),
            Self::Set { bucket: BucketArg { name }, acl: NewAcl { canned, grants } } => {
                let request = SetBucketAcl { canned, grants: grants.read()? };
                let old = current_acl(session, &name).ok();
                session.call(&name, &request)?;
                acl::report_dropped(
                    old,
                    current_acl(session, &name).ok(),
                    "`coffer bucket acl add`",
                );
                session.report(&request, &format!("Set the ACL of bucket {name}."))
            }
            Self::Add { bucket: BucketArg { name }, grants } => {
                let new = grants.required()?;
                session.edit(|| {
                    let grants = Some(acl::merged(current_acl(session, &name)?, &new));
                    let request = SetBucketAcl { canned: None, grants };
                    session.call(&name, &request)?;
                    session.report(&request, &format!("Set the ACL of bucket {name}."))
                })
            }
            Self::Delete(BucketArg { name }) if session.is_dry_run() => {
                let Acl { owner, mut grants, .. } = current_acl(session, &name)?;
                grants.retain(|it| {
                    it.grantee != owner || it.permission != AclPermission::FullControl
                });
                let grants = grants.iter().map(acl::text).collect();
                session.would_delete_items(format!("the grants of bucket {name}"), grants)
            }
            Self::Delete(BucketArg { name }) => {
                session.call(&name, &DeleteBucketAcl {})?;
                session.report_deleted("the grants of bucket", name.as_str())
            }
        }
    }
}

fn current_acl(session: &Session, name: &BucketName) -> Result<Acl, Failure> {
    Ok(settings::read(session, name, BucketSettingName::Acl)?.acl.unwrap_or_default())
}

#[derive(Subcommand)]
pub(crate) enum PublicAccessCommand {
    /// Show the four switches of Block Public Access
    Show(BucketArg),
    /// Turn all four on: public policies and ACLs are rejected, and existing ones stop working
    Block(BucketArg),
    /// Turn all four off, so that a policy or an ACL can make objects public
    Allow(BucketArg),
}

impl Run for PublicAccessCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => {
                let settings = settings::read(session, &name, BucketSettingName::PublicAccessBlock);
                let block = settings?.public_access_block.unwrap_or_default();
                session.print(&SetPublicAccessBlock { block }, || {
                    details([
                        ("Block public ACLs", yes_or_no(block.block_public_acls)),
                        ("Ignore public ACLs", yes_or_no(block.ignore_public_acls)),
                        ("Block public policy", yes_or_no(block.block_public_policy)),
                        ("Restrict public buckets", yes_or_no(block.restrict_public_buckets)),
                    ])
                })
            }
            Self::Block(BucketArg { name }) => set_block(session, &name, true),
            Self::Allow(BucketArg { name }) => set_block(session, &name, false),
        }
    }
}

fn set_block(session: &Session, name: &BucketName, on: bool) -> Result<(), Failure> {
    let request = SetPublicAccessBlock {
        block: PublicAccessBlock {
            block_public_acls: on,
            ignore_public_acls: on,
            block_public_policy: on,
            restrict_public_buckets: on,
        },
    };
    session.call(name, &request)?;
    // The setting is applied first, because it still closes the bucket's policy and ACLs.
    if on && has_public_repository(session, name)? {
        return Err(Failure::failed(format!(
            "Block Public Access is on, but bucket {name} still has a public repository: find it \
             with `coffer registry list`, and run `coffer registry set NAME --public false`"
        )));
    }
    let state = if on { "on" } else { "off" };
    session.report(&request, &format!("Turned Block Public Access {state} for bucket {name}."))
}

fn has_public_repository(session: &Session, name: &BucketName) -> Result<bool, Failure> {
    let cause = match session.bucket(name).map(|bucket| bucket.access) {
        Ok(Some(access)) => return Ok(access.public_repository),
        Ok(None) => "that needs s3:GetBucketPolicyStatus".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(Failure::failed(format!(
        "Block Public Access is on, but cannot check whether bucket {name} still has a public \
         repository: {cause}"
    )))
}
