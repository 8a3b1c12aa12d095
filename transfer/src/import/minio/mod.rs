//! What an import takes from a MinIO server besides its buckets, and the end of the move.

mod advice;
mod leftovers;
mod listings;
mod notifications;
mod users;

use coffer_control_plane::targets::Target;
use coffer_types::BucketName;

pub(super) use self::listings::check as check_listings;
use super::context::Run;
use super::earlier::{self, Earlier};
use super::error::Result;
use super::report::Severity;
use crate::minio::admin;
use crate::minio::config::Section;
use crate::source::explained;

/// The source of an import.
pub(super) struct Minio {
    deployment: String,
    /// Empty if the target's key may not read it.
    config: Vec<Section>,
}

impl Minio {
    /// Names the settings that the source needs, and imports its users.
    pub(super) async fn begin(run: &Run, target: &Target, earlier: &mut Earlier) -> Result<Self> {
        let info = admin::info(&run.source).await?;
        earlier.check_source(run, Some(&info.deployment))?;
        // Earlier runs may have reached this server under another address.
        run.deployment.get_or_init(|| info.deployment.clone());
        *earlier = Earlier::read(run)?;
        earlier.check_server(run)?;
        let began = leftovers::began(run, &info.deployment, earlier).await?;
        run.move_began.get_or_init(|| began);
        let config = admin::config(&run.source, target, &run.services.world).await;
        let config = config.unwrap_or_else(|error| {
            let message =
                format!("the source's configuration cannot be read: {}", explained(&error));
            run.report.find(run.obstacle(), "", None, &message);
            Vec::new()
        });
        let needed = advice::settings(&run.services.settings, &info, &config);
        if run.request.options.finish && !needed.is_empty() {
            let message = "this server lacks settings that the source needs: set them, and restart";
            run.report.find(Severity::Warning, "", None, message);
        }
        for message in advice::plugins(&config) {
            run.report.find(run.obstacle(), "", None, message);
        }
        run.report.with(|report| {
            report.needed_settings = needed;
            report.to_do = advice::to_do(&config);
        });
        let minio = Self { deployment: info.deployment, config };
        users::import(run, &minio.deployment).await?;
        Ok(minio)
    }

    /// Checks the notifications. A run that finishes then starts them, unless anything differs.
    pub(super) async fn end(
        &self,
        run: &Run,
        names: &[BucketName],
        mut is_settled: bool,
    ) -> Result<()> {
        let options = &run.request.options;
        if run.request.verify && !run.request.dry_run {
            is_settled &= users::are_current(run, &self.deployment).await?;
        }
        if options.finish && !run.request.buckets.is_empty() {
            for other in run.source.buckets().await? {
                if names.iter().all(|it| it.as_str() != other) {
                    let message =
                        "it is not part of this move; `coffer import s3` can copy it later";
                    run.report.find(Severity::Note, &other, None, message);
                }
            }
        }
        if let Some(began) = run.move_began.get().filter(|_| options.finish) {
            leftovers::report(run, *began, names).await?;
        }
        let plan = notifications::Plan::new(run, &self.config, names).await?;
        let agrees = || options.accept_differences || run.report.with(|it| it.missing == 0);
        if !options.finish || run.request.dry_run || !is_settled || !agrees() {
            return Ok(());
        }
        plan.start(run).await?;
        if agrees() {
            earlier::finish(run, &self.deployment, names).await?;
            run.report.with(|report| report.finished = true);
        }
        Ok(())
    }
}
