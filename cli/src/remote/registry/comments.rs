//! `coffer registry comment` and `star`.

use clap::Subcommand;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{DeleteComment, EditComment, GetStars, ListComments, PostComment, SetStar};

use super::{PackageArgs, RegistryArgs, one_line};
use crate::table::{details, optional, table, yes_or_no};

#[derive(Subcommand)]
pub(super) enum CommentCommand {
    /// List the comments on a package
    List(PackageArgs),
    /// Post a comment
    Add {
        #[command(flatten)]
        target: PackageArgs,
        /// Plain text of up to 2,000 characters
        text: String,
        /// Comment to reply to
        #[arg(long, value_name = "ID")]
        reply_to: Option<u64>,
    },
    /// Edit one of your comments
    Set {
        #[command(flatten)]
        target: PackageArgs,
        /// Comment number
        id: u64,
        /// New text
        text: String,
    },
    /// Delete a comment
    Delete {
        #[command(flatten)]
        target: PackageArgs,
        /// Comment number
        id: u64,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Subcommand)]
pub(super) enum StarCommand {
    /// Show the stars of a package
    Show(PackageArgs),
    /// Star a package
    Add(PackageArgs),
    /// Remove your star
    Remove {
        #[command(flatten)]
        target: PackageArgs,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
}

impl RegistryArgs {
    pub(super) fn comment(&self, command: &CommentCommand) -> Result<(), Failure> {
        match command {
            CommentCommand::List(PackageArgs { name, package }) => {
                let all = self.call(name, &ListComments { name: package.clone() })?;
                let rows = all.comments.iter().map(|comment| {
                    [
                        comment.id.to_string(),
                        optional(comment.parent),
                        date_time(comment.created),
                        one_line(&comment.author),
                        one_line(&comment.text),
                    ]
                });
                self.print(&all, || table(["ID", "REPLY TO", "POSTED", "AUTHOR", "TEXT"], rows))
            }
            CommentCommand::Add { target: PackageArgs { name, package }, text, reply_to } => {
                let request =
                    PostComment { name: package.clone(), text: text.clone(), parent: *reply_to };
                let comment = self.call(name, &request)?;
                self.print(&comment, || format!("Posted comment {}.\n", comment.id))
            }
            CommentCommand::Set { target: PackageArgs { name, package }, id, text } => {
                let request = EditComment { name: package.clone(), id: *id, text: text.clone() };
                self.print(&self.call(name, &request)?, || format!("Edited comment {id}.\n"))
            }
            CommentCommand::Delete { target: PackageArgs { name, package }, id, dry_run } => {
                self.call(
                    name,
                    &DeleteComment { name: package.clone(), id: *id, dry_run: *dry_run },
                )?;
                if *dry_run {
                    return self.would_delete(format!("comment {id} on {package}"));
                }
                self.done(&format!("Deleted comment {id}."))
            }
        }
    }

    pub(super) fn star(&self, command: &StarCommand) -> Result<(), Failure> {
        let set = |PackageArgs { name, package }: &PackageArgs, starred| {
            self.call(name, &SetStar { name: package.clone(), starred })
        };
        let stars = match command {
            StarCommand::Show(PackageArgs { name, package }) => {
                self.call(name, &GetStars { name: package.clone() })?
            }
            StarCommand::Add(package) => set(package, true)?,
            StarCommand::Remove { target: PackageArgs { name, package }, dry_run: true } => {
                let is_starred = self.call(name, &GetStars { name: package.clone() })?.starred;
                let what = format!("your star of {package}");
                return self.would_delete_items(what, Vec::new(), is_starred.into(), &());
            }
            StarCommand::Remove { target, .. } => set(target, false)?,
        };
        let fields = [("Stars", stars.count.to_string()), ("Starred", yes_or_no(stars.starred))];
        self.print(&stars, || details(fields))
    }
}
