//! Website configurations.

use coffer_access::website::{Protocol, RedirectAll, RoutingRule, Website, WebsiteSettings};
use coffer_mgmt_api::{self as api, RedirectProtocol};

use crate::failure::Failure;

pub(crate) fn parse(website: api::Website) -> Result<Website, Failure> {
    let protocol = |protocol| match protocol {
        RedirectProtocol::Http => Protocol::Http,
        RedirectProtocol::Https => Protocol::Https,
    };
    let rules = website.routing_rules.into_iter().map(|rule| RoutingRule {
        key_prefix: rule.if_prefix,
        error_status: rule.if_status,
        host: rule.host,
        protocol: rule.protocol.map(protocol),
        replace_prefix_with: rule.replace_prefix,
        replace_key_with: rule.replace_key,
        redirect_status: rule.status,
    });
    let redirect_all = website.redirect_all;
    Ok(Website::new(WebsiteSettings {
        index_document: website.index_document,
        error_document: website.error_document,
        redirect_all: redirect_all
            .map(|to| RedirectAll { host: to.host, protocol: to.protocol.map(protocol) }),
        routing_rules: rules.collect(),
    })?)
}

pub(crate) fn shown(website: &Website) -> api::Website {
    let protocol = |protocol| match protocol {
        Protocol::Http => RedirectProtocol::Http,
        Protocol::Https => RedirectProtocol::Https,
    };
    let settings = website.settings().clone();
    let rules = settings.routing_rules.into_iter().map(|rule| api::RoutingRule {
        if_prefix: rule.key_prefix,
        if_status: rule.error_status,
        host: rule.host,
        protocol: rule.protocol.map(protocol),
        replace_prefix: rule.replace_prefix_with,
        replace_key: rule.replace_key_with,
        status: rule.redirect_status,
    });
    let redirect_all = settings.redirect_all;
    api::Website {
        index_document: settings.index_document,
        error_document: settings.error_document,
        redirect_all: redirect_all
            .map(|to| api::HostRedirect { host: to.host, protocol: to.protocol.map(protocol) }),
        routing_rules: rules.collect(),
    }
}
