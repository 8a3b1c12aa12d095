//! The `coffer` binary. See [`cli`] for its commands and [`wire_up`] for what it is made of.

mod access_log;
mod announce;
mod answer;
mod backup;
mod body;
mod cli;
mod config;
mod console;
mod credentials;
mod drive_files;
mod endpoints;
mod failure;
mod health;
mod known_names;
mod listener;
mod management;
mod memory;
mod metrics;
mod new_store;
mod offline;
mod open_files;
mod outlet;
mod output;
mod overview;
mod owner;
mod packages;
mod page;
mod process;
mod remote;
mod s3_door;
mod seats;
mod senders;
mod serve;
mod shell;
mod shutdown;
mod supervisor;
mod telemetry;
mod timed_io;
mod tls;
mod traffic;
mod visit;
mod wire_up;

use coffer_connectors::endpoint;

/// A request makes a few dozen small allocations on one thread and frees them on another.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    cli::run()
}
