//! The `coffer` binary. See [`cli`] for its commands and [`wiring`] for how the crates are
//! connected.
//!
//! Modules import downward only, which `cargo xtask tidy` checks:
//!
//! ```text
//! cli ─► wiring ─► routes, backup ─► observability ─► http ─► host ─► config
//!     ─► failure, text_file, units
//! ```

mod acme;
mod audit_file;
mod backup;
mod cli;
mod config;
mod failure;
mod host;
mod http;
mod ldap;
mod nodes;
mod oauth;
mod observability;
#[cfg(test)]
mod reference;
mod routes;
mod text_file;
mod units;
mod wiring;

/// A request makes a few dozen small allocations on one thread and frees them on another.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    cli::run()
}
