//! The console: pages in the browser over the management API. Only modules that
//! need no browser are also compiled for the host, where their tests run.
#![cfg_attr(not(target_arch = "wasm32"), allow(dead_code))]
#![allow(clippy::needless_pass_by_value)] // views own what they show

#[cfg(target_arch = "wasm32")]
mod address;
mod agent;
#[cfg(target_arch = "wasm32")]
mod api;
#[cfg(target_arch = "wasm32")]
mod app;
#[cfg(target_arch = "wasm32")]
mod browser;
mod bucket_name;
mod diff;
mod document;
mod encoding;
mod format;
mod fuzzy;
#[cfg(target_arch = "wasm32")]
mod icon;
mod json_source;
mod kind;
#[cfg(target_arch = "wasm32")]
mod live;
mod location;
mod manual;
mod markdown;
mod package_name;
#[cfg(target_arch = "wasm32")]
mod pages;
#[cfg(target_arch = "wasm32")]
mod parts;
mod plan;
mod plot;
mod policy;
mod public_read;
#[cfg(target_arch = "wasm32")]
mod s3;
mod s3_error;
#[cfg(target_arch = "wasm32")]
mod scroll;
#[cfg(target_arch = "wasm32")]
mod session;
mod size_input;
mod snippet;
mod sort_key;
mod tabular;
mod text;
#[cfg(target_arch = "wasm32")]
mod unsaved;
#[cfg(target_arch = "wasm32")]
mod uploads;
mod way;
#[cfg(target_arch = "wasm32")]
mod xhr;

fn main() {
    #[cfg(target_arch = "wasm32")]
    app::start();
}
