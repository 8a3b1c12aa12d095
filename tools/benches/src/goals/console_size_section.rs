//! What a browser downloads for the console, with Brotli.

use std::time::Duration;

use anyhow::Context as _;

use super::object_section::megabytes;
use super::server::Drive;
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Endpoint, PayloadSigning, Request};

pub(super) const NAMES: &[&str] = &["console-size-module", "console-size-visit"];

const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let unsigned = Endpoint { credentials: None, ..server.management().clone() };
    let client = Client::new(&unsigned, PayloadSigning::Unsigned);
    let download = |path: &str| {
        let headers = [("accept-encoding", "br")];
        let request = Request { method: "GET", path, headers: &headers, ..Request::default() };
        block(async { Ok(client.call(request, TIMEOUT).await?) })
    };
    let index = String::from_utf8(download("/")?)?;
    let (mut visit, mut module) = (index.len(), None);
    // The manual is loaded only when it is opened.
    let is_loaded = |path: &&str| path.starts_with("/assets/") && !path.contains("/manual-");
    for path in index.split('"').filter(is_loaded) {
        let size = download(path)?.len();
        visit += size;
        if path.rsplit('.').next() == Some("wasm") {
            module = Some(size);
        }
    }
    let module = module.context("the console's page names no module")?;
    for (name, bytes) in NAMES.iter().zip([module, visit]) {
        let (value, detail) = (megabytes(bytes as u64) * 1e3, format!("{bytes} bytes"));
        report.add(Reading { name, value, scale: 1.0, detail });
    }
    server.stop()
}
