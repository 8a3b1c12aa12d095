//! Log lines: where they go, how they look, which are written.
//!
//! Lines go to standard error; standard output is for the results of commands. No code logs a
//! secret or a signature, and a running server never waits for a log that is not read.

use std::io::{self, IsTerminal};
use std::panic;
use std::time::Duration;

use coffer_environment::config::{LogFormat, Settings};
use coffer_environment::host::stdio::StreamWriter;
use coffer_types::telemetry::STORE_SPANS;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt;
use tracing_subscriber::prelude::*;
use tracing_subscriber::util::TryInitError;

use crate::observability::traces::StoreSpans;

/// How long a panic waits until it is written: the process may end with it.
const PANIC_FLUSH_TIMEOUT: Duration = Duration::from_millis(100);

/// Begins logging. The level was checked by the configuration.
pub fn begin(settings: &Settings, log: &StreamWriter) -> Result<(), TryInitError> {
    let level = &settings.log_level;
    let spans = settings.traces.as_ref().map(|_| StoreSpans);
    let span_level = if spans.is_some() { "trace" } else { "off" };
    // The protocol library logs every rejected request as an error, and the access log has them
    // already. Its signature module logs strings to sign, which can contain a customer key.
    // The QUIC library warns of single packets, which anyone can send. The LDAP library warns of
    // broken connections, which its caller reports. So do the broker libraries, whose debug output
    // may also contain credentials.
    let filter = EnvFilter::new(format!(
        "s3s=off,quinn_proto=off,quinn_udp=off,ldap3=off,{level},s3s::ops::signature=off,\
         async_nats=off,rskafka=off,{STORE_SPANS}={span_level}"
    ));
    let registry = tracing_subscriber::registry().with(filter).with(spans);
    let lines = log.clone();
    let lines = fmt::layer().with_writer(move || lines.clone());
    match settings.log_format {
        LogFormat::Text => {
            let colours = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
            registry.with(lines.with_ansi(colours)).try_init()?;
        }
        LogFormat::Json => {
            let lines = lines.json().flatten_event(true).with_span_list(false);
            registry.with(lines).try_init()?;
        }
    }
    log_panics(log.clone());
    Ok(())
}

/// A panic is a defect: it is logged like everything else, instead of being printed directly.
fn log_panics(log: StreamWriter) {
    panic::set_hook(Box::new(move |panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        let text = panic.payload_as_str().unwrap_or("no message");
        let thread = std::thread::current().name().unwrap_or("unnamed").to_owned();
        tracing::error!(place, thread, "panicked: {text}");
        log.flush(PANIC_FLUSH_TIMEOUT);
    }));
}
