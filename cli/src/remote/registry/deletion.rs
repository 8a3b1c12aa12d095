//! Commands that delete more than their arguments show say so with a count, and ask in a terminal.

use std::io::{self, IsTerminal};

use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::{
    DeleteRepository, Endpoint, GetRepositoryContents, LeftObjects, PreviewRetention,
    RepositoryContents, RetentionPreview, SweepRepository,
};
use coffer_types::RepositoryName;

use super::{RegistryArgs, STEP_TIMEOUT, one_line};
use crate::output;
use crate::prompt::Confirmation;
use crate::remote::call_error::CallError;
use crate::remote::runtime;

impl RegistryArgs {
    pub(super) fn delete(
        &self,
        name: &RepositoryName,
        objects: Option<&str>,
        confirmation: Confirmation,
    ) -> Result<(), Failure> {
        let objects = objects.map(left_objects);
        let mut allow_expiry = false;
        if let Some(left) = objects
            && let Some(contents) = self.preview(name, &GetRepositoryContents {}, confirmation)?
        {
            let RepositoryContents { packages, objects, bytes: size, expiring } = contents;
            let (packages, objects) = (count(packages, "package"), count(objects, "object"));
            if left == LeftObjects::Delete {
                let size = bytes(size);
                confirm(
                    confirmation,
                    &format!("this permanently deletes {packages}: {objects}, {size}"),
                )?;
                confirmation.recheck(|| {
                    let now = self.call_slow(name, &GetRepositoryContents {})?;
                    Ok(now.packages <= contents.packages && now.objects <= contents.objects)
                })?;
            } else if expiring > 0 && (!confirmation.is_needed() || io::stdin().is_terminal()) {
                // Otherwise the server rejects it: a script that says "keep" must lose nothing.
                let warning = format!(
                    "the lifecycle rules of the bucket will delete {expiring} of the {objects} that \
                     are kept, some perhaps at once"
                );
                confirm(confirmation, &warning)?;
                allow_expiry = true;
            }
        }
        self.call_slow(name, &DeleteRepository { objects, allow_expiry, dry_run: false })?;
        self.done(&format!("Deleted repository {name}."))
    }

    pub(super) fn preview_delete(
        &self,
        name: &RepositoryName,
        objects: Option<&str>,
    ) -> Result<(), Failure> {
        let left = objects.map(left_objects);
        self.call_slow(
            name,
            &DeleteRepository { objects: left, allow_expiry: true, dry_run: true },
        )?;
        let contents = self.call_slow(name, &GetRepositoryContents {})?;
        let held = format!(
            "{}: {}, {}",
            count(contents.packages, "package"),
            count(contents.objects, "object"),
            bytes(contents.bytes)
        );
        let keeps = left == Some(LeftObjects::Keep) || self.find(name)?.replica;
        if keeps && contents.expiring > 0 {
            output::warn(&format!(
                "the lifecycle rules of the bucket would then delete {}",
                count(contents.expiring, "object")
            ));
        }
        let fate = if keeps { "keep" } else { "permanently delete" };
        self.would_delete(format!("repository {name} (and {fate} {held})"))
    }

    /// Says what a change exposes to the sweeps of a declarative repository, if anything.
    pub(super) fn confirm_retention(
        &self,
        name: &RepositoryName,
        change: &PreviewRetention,
        confirmation: Confirmation,
    ) -> Result<(), Failure> {
        let found = self.preview(name, change, confirmation)?;
        let Some(RetentionPreview { versions, blobs, bytes: size }) =
            found.filter(|it| it.versions > 0 || it.blobs > 0)
        else {
            return Ok(());
        };
        let warning = format!(
            "after this change, sweeps permanently delete {} and {} ({}) that they keep today",
            count(versions, "version"),
            count(blobs, "blob"),
            bytes(size)
        );
        // Nothing in the arguments says that this deletes, so a script has to confirm it too.
        output::warn(&warning);
        confirmation.ask("Continue?")?;
        confirmation.recheck(|| {
            let now = self.call_slow(name, change)?;
            Ok(now.versions <= versions && now.blobs <= blobs)
        })
    }

    /// Objects that were taken over may have been restored to rescue them from retention.
    pub(super) fn warn_of_next_sweep(&self, name: &RepositoryName) {
        // It fails if the schema disables sweeps.
        let planned = self.call_slow(name, &SweepRepository { dry_run: true });
        if let Some(planned) = planned.ok().filter(|it| it.versions > 0) {
            output::warn(&format!(
                "the next sweep permanently deletes {}: to keep them, load a schema with a higher \
                 keep_last_n_versions",
                count(planned.versions, "version")
            ));
        }
    }

    /// Asks the server for counts. If it has none, the change must stay possible, because it may be
    /// the repair.
    fn preview<E: Endpoint<At = RepositoryName>>(
        &self,
        name: &RepositoryName,
        request: &E,
        confirmation: Confirmation,
    ) -> Result<Option<E::Answer>, Failure> {
        let client = self.server.client()?.with_timeout(STEP_TIMEOUT);
        match client.call(&runtime()?, name, request) {
            Ok(counts) => Ok(Some(counts)),
            // The change itself gets the same error.
            Err(CallError::Problem(problem)) if problem.status < 500 => Ok(None),
            Err(error @ CallError::Problem(_)) => {
                let warning = format!("cannot count what this deletes: {error}");
                confirm(confirmation, &one_line(&warning)).map(|()| None)
            }
            Err(error) => Err(error.into()),
        }
    }
}

fn left_objects(word: &str) -> LeftObjects {
    if word == "keep" { LeftObjects::Keep } else { LeftObjects::Delete }
}

fn confirm(confirmation: Confirmation, warning: &str) -> Result<(), Failure> {
    output::warn(warning);
    confirmation.ask_in_terminal("Continue?")
}
