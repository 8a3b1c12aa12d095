//! Converts CORS rules between the JSON types of the API and the validated model.

use coffer_access::cors::{Cors, CorsRule};
use coffer_mgmt_api as api;

use crate::failure::Failure;

pub(crate) fn parse(rules: &[api::CorsRule]) -> Result<Cors, Failure> {
    let rules = rules.iter().cloned().map(|rule| CorsRule {
        id: rule.id,
        origins: rule.allowed_origins,
        methods: rule.allowed_methods,
        headers: rule.allowed_headers,
        expose_headers: rule.expose_headers,
        max_age_seconds: rule.max_age_seconds,
    });
    Ok(Cors::new(rules.collect())?)
}

pub(crate) fn shown(cors: &Cors) -> Vec<api::CorsRule> {
    let rules = cors.rules().iter().cloned().map(|rule| api::CorsRule {
        id: rule.id,
        allowed_origins: rule.origins,
        allowed_methods: rule.methods,
        allowed_headers: rule.headers,
        expose_headers: rule.expose_headers,
        max_age_seconds: rule.max_age_seconds,
    });
    rules.collect()
}
