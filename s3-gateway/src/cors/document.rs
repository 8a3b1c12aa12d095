//! The `CORSConfiguration` document.

use bytes::Bytes;
use coffer_access::cors::{Cors, CorsError, CorsField, CorsProblem, CorsRule, SIZE_MAX};
use s3s::dto::{CORSConfiguration, CORSRule};

use crate::error::{Code, Failure};
use crate::xml::Document;

const ROOT: &str = "CORSConfiguration";

/// Validates a parsed document.
pub(crate) fn parse(document: CORSConfiguration) -> Result<Cors, Failure> {
    let rules = document.cors_rules.into_iter().map(parse_rule).collect::<Result<_, _>>()?;
    Ok(Cors::new(rules)?)
}

fn parse_rule(rule: CORSRule) -> Result<CorsRule, Failure> {
    let max_age = rule.max_age_seconds.map(u32::try_from).transpose();
    let negative = |_| Failure::new(Code::MalformedXml, "MaxAgeSeconds must not be negative.");
    Ok(CorsRule {
        id: rule.id,
        origins: rule.allowed_origins,
        methods: rule.allowed_methods,
        headers: rule.allowed_headers.unwrap_or_default(),
        expose_headers: rule.expose_headers.unwrap_or_default(),
        max_age_seconds: max_age.map_err(negative)?,
    })
}

/// Writes the document.
pub(crate) fn write(cors: &Cors) -> Bytes {
    let mut document = Document::new(ROOT, 512);
    for rule in cors.rules() {
        document.open("CORSRule");
        let lists = [
            ("ID", rule.id.as_slice()),
            ("AllowedOrigin", &rule.origins),
            ("AllowedMethod", &rule.methods),
            ("AllowedHeader", &rule.headers),
            ("ExposeHeader", &rule.expose_headers),
        ];
        for (name, values) in lists {
            for value in values {
                document.text(name, value);
            }
        }
        if let Some(seconds) = rule.max_age_seconds {
            document.plain("MaxAgeSeconds", seconds);
        }
        document.close("CORSRule");
    }
    document.finish(ROOT)
}

impl From<CorsError> for Failure {
    fn from(error: CorsError) -> Self {
        let code = match &error {
            CorsError::TooLarge => {
                let failure = Self::of(Code::RequestTooLarge);
                return failure.element("MaxMessageLengthBytes", SIZE_MAX.to_string());
            }
            CorsError::RuleCount(_) | CorsError::Rule { problem: CorsProblem::Missing, .. } => {
                Code::MalformedXml
            }
            CorsError::Rule { field: CorsField::Id, .. } => Code::InvalidArgument,
            CorsError::Rule { .. } => Code::InvalidRequest,
        };
        Self::new(code, format!("Invalid CORS configuration: {error}."))
    }
}
