//! Downloads the failures of a job.

use coffer_mgmt_api::{JobId, ListJobFailures};

use crate::api::{self, Failed, Question};
use crate::browser;

/// Saves the server's report as JSON. Unlike CSV, it holds any key safely and says whether the list
/// is complete.
pub(super) async fn download(id: JobId) -> Result<(), Failed> {
    let report = api::text_of(Question::of(&id, &ListJobFailures {})).await?;
    let _ = browser::save(&format!("job-{id}-failures.json"), &js_sys::Array::of1(&report.into()));
    Ok(())
}
