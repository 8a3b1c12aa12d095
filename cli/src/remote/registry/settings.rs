//! The flags for a repository's settings, and how `coffer registry show` prints them.

use clap::Args;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::Repository;
use coffer_package_types::{RepositorySettings, SettingsChange, SignaturePolicy};

use super::sources;
use crate::terminal::one_line;

#[derive(Args)]
pub(super) struct SettingsOptions {
    /// Display name on the web pages; "" shows the repository name
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// One line about the repository
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Serve the web pages [initially: true, but false for declarative]
    #[arg(long)]
    website: Option<bool>,
    /// Count downloads and search queries [initially: true]
    #[arg(long)]
    statistics: Option<bool>,
    /// Zig: off, optional, required or trusted [initially: optional]
    #[arg(long, value_name = "POLICY")]
    signatures: Option<SignaturePolicy>,
    /// Zig: accept uploads without a token; needs --public true [initially: false]
    #[arg(long)]
    anonymous_publish: Option<bool>,
    /// Zig: let anybody create a user who can read and publish here [initially: false]
    #[arg(long)]
    registration: Option<bool>,
    /// Zig: packages per user; 0 for no limit [initially: 100]
    #[arg(long, value_name = "N")]
    package_limit: Option<u32>,
    /// API calls per address without a token; 0 for no limit [initially: 0]
    #[arg(long, value_name = "N")]
    anonymous_per_hour: Option<u32>,
    /// API calls per user; 0 for no limit [initially: 0]
    #[arg(long, value_name = "N")]
    user_per_hour: Option<u32>,
    /// Uploads per user; 0 for no limit [initially: 100 for zig, else 0]
    #[arg(long, value_name = "N")]
    uploads_per_day: Option<u32>,
    /// Searches per user or address; 0 for no limit [initially: 0]
    #[arg(long, value_name = "N")]
    searches_per_minute: Option<u32>,
    /// Total download rate, such as 10MB/s; 0 for no limit [initially: 0]
    #[arg(long, value_name = "RATE", value_parser = crate::values::rate)]
    bandwidth: Option<u64>,
    /// Mail this address about each new version; repeatable; "" clears the list
    #[arg(long, value_name = "ADDRESS")]
    notify: Option<Vec<String>>,
}

impl SettingsOptions {
    pub(super) fn change(&self) -> SettingsChange {
        let non_empty =
            |all: &Vec<String>| all.iter().filter(|it| !it.is_empty()).cloned().collect();
        SettingsChange {
            title: self.title.clone(),
            description: self.description.clone(),
            website: self.website,
            statistics: self.statistics,
            signatures: self.signatures,
            anonymous_publish: self.anonymous_publish,
            registration: self.registration,
            package_limit: self.package_limit,
            anonymous_per_hour: self.anonymous_per_hour,
            user_per_hour: self.user_per_hour,
            uploads_per_day: self.uploads_per_day,
            searches_per_minute: self.searches_per_minute,
            bandwidth: self.bandwidth,
            notify: self.notify.as_ref().map(non_empty),
        }
    }
}

/// The settings that are in effect, as shell comments.
pub(super) fn comments(repository: &Repository) -> String {
    let settings = &repository.settings;
    let mut text = String::new();
    let mut line = |label: &str, value: &str| {
        if !value.is_empty() {
            text.extend(["# ", label, ": ", &one_line(value), "\n"]);
        }
    };
    let switch = |is_on| if is_on { "on" } else { "off" };
    line("title", &settings.title);
    line("description", &settings.description);
    line("website", repository.website_url.as_deref().unwrap_or("off"));
    line("statistics", switch(settings.statistics));
    if RepositorySettings::applies_to(repository.format, "signatures") {
        line("signatures", settings.signatures.as_str());
        line("anonymous publishing", switch(settings.anonymous_publish));
        line("registration", switch(settings.registration));
    }
    line("limits", &limits(settings).join(", "));
    line("notify", &settings.notify.join(", "));
    for (label, value) in sources::fields(repository) {
        line(label, &value);
    }
    text
}

fn limits(settings: &RepositorySettings) -> Vec<String> {
    let limit = |count: u32, unit| (count > 0).then(|| format!("{count} {unit}"));
    let all = [
        limit(settings.anonymous_per_hour, "anonymous calls/h"),
        limit(settings.user_per_hour, "user calls/h"),
        limit(settings.uploads_per_day, "uploads/day"),
        limit(settings.searches_per_minute, "searches/min"),
        limit(settings.package_limit, "packages/user"),
        (settings.bandwidth > 0).then(|| format!("{}/s", bytes(settings.bandwidth))),
    ];
    all.into_iter().flatten().collect()
}
