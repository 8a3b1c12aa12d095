//! The requests behind the diagnostics.

use coffer_mgmt_api::{
    Check, CheckConnection, ListBuckets, ListNodes, PROBE_SIZES, RunSpeedTest, S3_PATH, Speed,
    TEST_BUCKET_PREFIX, bundle_parts, bundle_value,
};
use gloo_net::http::Method;
use js_sys::Uint8Array;
use leptos::prelude::*;
use serde_json::json;

use crate::api::{self, Failed, Question};
use crate::{browser, s3, text};

const OBJECT_SIZE: u32 = 4 << 20;
const TRANSFERS_MAX: u64 = 16;
const PHASE_MILLIS: u64 = 2_000;
/// Tells the console's test buckets from those of the command line. A tab also keeps the name of its
/// bucket under this key.
const TEST_MARK: &str = "console-";
/// An older test bucket is abandoned, whichever tab has created it.
const ABANDONED_MILLIS: u64 = 5 * 60_000;

pub(super) async fn check_proxy() -> Result<Vec<Check>, Failed> {
    let url = location().origin().unwrap_or_default();
    let mut checks = api::call(&(), &CheckConnection::of_size(&url, 0)).await?.checks;
    let mut accepted = None;
    for size in PROBE_SIZES {
        match api::call(&(), &CheckConnection::of_size(&url, size)).await {
            // A proxy has responded in the server's place, or has closed the connection.
            Err(Failed::Away) => {}
            Err(problem) => return Err(problem),
            Ok(_) => {
                accepted = Some(size);
                break;
            }
        }
    }
    checks.push(Check::of_body_limit(&text::check_uploads(), accepted));
    Ok(checks)
}

/// Measures one node after the other, and then S3. Results appear as they arrive.
pub(super) async fn measure(speeds: RwSignal<Vec<Speed>>) -> Result<(), Failed> {
    let failed = |error: Failed| {
        Speed::failed(if error.status() == 413 {
            text::too_large_for_proxy()
        } else {
            error.words().0
        })
    };
    speeds.set(Vec::new());
    for node in api::call(&(), &ListNodes::default()).await?.nodes {
        let results = match api::call(&(), &RunSpeedTest { node: node.address.clone() }).await {
            Ok(test) => test.results,
            Err(error) => {
                vec![Speed { node: node.address, target: text::drives(), ..failed(error) }]
            }
        };
        if speeds.try_update(|speeds| speeds.extend(results)).is_none() {
            // The user has left the page.
            return Ok(());
        }
    }
    let speed = Speed { target: text::speed_s3(), ..measure_s3().await.unwrap_or_else(failed) };
    speeds.try_update(|speeds| speeds.push(speed));
    Ok(())
}

/// Uses a bucket that exists only during the test.
async fn measure_s3() -> Result<Speed, Failed> {
    let bucket = format!("{TEST_BUCKET_PREFIX}{TEST_MARK}{:08x}", browser::random());
    let object = object_in(&bucket);
    browser::replace_in_tab(TEST_MARK, &bucket);
    s3::call(Method::PUT, &format!("{S3_PATH}{bucket}"), &[], "").await?;
    let body = Uint8Array::new_with_length(OBJECT_SIZE);
    let write = throughput(async || s3::put(&object, &[], &body, drop).await.map(drop)).await;
    let read = throughput(async || {
        // The browser does not use its cache for a conditional request.
        let uncached = [("if-none-match".to_owned(), "\"none\"".to_owned())];
        let response = s3::call(Method::GET, &object, &uncached, "").await?;
        response.binary().await.map(drop).map_err(|_| Failed::Away)
    })
    .await;
    delete_bucket(&bucket).await?;
    Ok(Speed { write: Some(write?), read: Some(read?), ..Speed::default() })
}

fn object_in(bucket: &str) -> String {
    format!("{S3_PATH}{bucket}/test")
}

async fn delete_bucket(bucket: &str) -> Result<(), Failed> {
    s3::call(Method::DELETE, &object_in(bucket), &[], "").await?;
    s3::call(Method::DELETE, &format!("{S3_PATH}{bucket}"), &[], "").await.map(drop)
}

/// Deletes the buckets of interrupted tests. A bucket that fails is tried again on a later visit.
pub(super) async fn delete_leftovers() {
    let own = browser::replace_in_tab(TEST_MARK, "");
    let prefix = format!("{TEST_BUCKET_PREFIX}{TEST_MARK}");
    let listed = api::call(&(), &ListBuckets { prefix, ..ListBuckets::default() }).await;
    for bucket in listed.map(|it| it.buckets).unwrap_or_default() {
        let age = browser::now().as_millis().saturating_sub(bucket.created.as_millis());
        if own.as_deref() == Some(bucket.name.as_str()) || age > ABANDONED_MILLIS {
            let _ = delete_bucket(bucket.name.as_str()).await;
        }
    }
}

/// Repeats the transfer of one object, and returns bytes per second.
async fn throughput(transfer: impl AsyncFn() -> Result<(), Failed>) -> Result<u64, Failed> {
    let started = browser::now().as_millis();
    let elapsed = || browser::now().as_millis().saturating_sub(started).max(1);
    let mut transfers = 0;
    while transfers < TRANSFERS_MAX && elapsed() < PHASE_MILLIS {
        transfer().await?;
        transfers += 1;
    }
    Ok(transfers * u64::from(OBJECT_SIZE) * 1_000 / elapsed())
}

pub(super) async fn save_bundle(checks: Vec<Check>, speeds: Vec<Speed>) -> Result<(), Failed> {
    let mut bundle = json!({ "checks": checks, "speeds": speeds });
    for part in bundle_parts() {
        let body = api::text_of(Question::get(part.target)).await;
        bundle[part.name] = bundle_value(body.map(Vec::from).map_err(|error| error.words().0));
    }
    let saved = browser::save_text("coffer-support.json", &format!("{bundle:#}\n"));
    saved.map_err(|_| Failed::told(text::bundle_not_saved()))
}
