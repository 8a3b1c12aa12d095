//! What an administrator has to set or do so that this server can take MinIO's place. Pure.

use coffer_mgmt_api::Setting;

use crate::minio::admin::ServerInfo;
use crate::minio::config::Section;

/// A subsystem, the key that shows that it is in use, and what to do about it.
const BY_HAND: [(&str, &str, &str); 4] = [
    (
        "audit_webhook",
        "endpoint",
        "Replace the source's audit webhook with the audit file or access logs.",
    ),
    (
        "audit_kafka",
        "brokers",
        "Replace the source's audit topic with the audit file or access logs.",
    ),
    (
        "logger_webhook",
        "endpoint",
        "Collect this server's log, which the source sends to a webhook.",
    ),
    ("lambda_webhook", "endpoint", "Replace the source's object lambda, which has no equivalent."),
];

/// The subsystems that decide about access, and what to do about them.
const PLUGINS: [(&str, &str); 2] = [
    ("identity_plugin", "the source's identity plugin is not imported: give keys to its users"),
    (
        "policy_plugin",
        "the source's access management plugin is not imported, so the imported policies decide \
         here: review them",
    ),
];

/// A subsystem, the key that shows that it is in use, the setting that replaces it, and its name.
const SIGN_IN: [(&str, &str, &str, &str); 2] = [
    ("identity_openid", "config_url", "oidc.issuer", "OpenID"),
    ("identity_ldap", "server_addr", "ldap.url", "LDAP"),
];

/// The settings that differ from what the source's clients expect.
pub(super) fn settings(own: &[Setting], info: &ServerInfo, config: &[Section]) -> Vec<String> {
    let value = |key: &str| own.iter().find(|it| it.key == key).map_or("", |it| &it.value);
    let theirs = |subsystem: &str, key: &str| {
        config.iter().find(|it| it.subsystem == subsystem).map_or("", |it| it.get(key))
    };
    let origins = theirs("api", "cors_allow_origin").split(',').map(str::trim);
    let encrypts = info.variable("MINIO_KMS_AUTO_ENCRYPTION") == "on";
    let compresses = config.iter().any(|it| it.subsystem == "compression" && it.is_on("enable"));
    let wanted: [(_, Vec<&str>, _); 6] = [
        ("s3.compatibility", vec!["minio"], "applications that were written for MinIO rely on it"),
        (
            "s3.domains",
            info.domain.iter().map(String::as_str).collect(),
            "clients name buckets in the host",
        ),
        (
            "s3.region",
            Vec::from_iter(Some(&*info.region).filter(|it| !matches!(*it, "" | "us-east-1"))),
            "clients expect this region",
        ),
        (
            "s3.cors_origins",
            origins.filter(|it| !matches!(*it, "" | "*")).collect(),
            "the source allows only these origins",
        ),
        (
            "encryption.by_default",
            Vec::from_iter(encrypts.then_some("true")),
            "the source encrypts every object",
        ),
        (
            "compression.default",
            Vec::from_iter(
                (compresses && value("compression.default") != "all").then_some("unencrypted"),
            ),
            "the source compresses objects, and the setting must be on before they are imported",
        ),
    ];
    let has = |key: &str, item: &str| value(key).split([',', ' ']).any(|it| it == item);
    let lacking = wanted.iter().filter(|(key, all, _)| !all.iter().all(|it| has(key, it)));
    let sign_in = SIGN_IN
        .iter()
        .filter(|(subsystem, key, own, _)| is_used(config, subsystem, key) && value(own).is_empty())
        .map(|(.., own, name)| format!("{own}: the source's users sign in with {name}"));
    lacking
        .map(|(key, all, why)| format!("{key} = {}: {why}", all.join(",")))
        .chain(sign_in)
        .collect()
}

fn is_used(config: &[Section], subsystem: &str, key: &str) -> bool {
    config.iter().any(|it| it.subsystem == subsystem && it.is_enabled() && !it.get(key).is_empty())
}

/// Why users would have other rights here than at the source.
pub(super) fn plugins(config: &[Section]) -> impl Iterator<Item = &'static str> {
    PLUGINS.into_iter().filter(move |it| is_used(config, it.0, "url")).map(|it| it.1)
}

pub(super) fn to_do(config: &[Section]) -> Vec<String> {
    let used =
        BY_HAND.iter().filter(|(subsystem, key, _)| is_used(config, subsystem, key)).map(|it| it.2);
    let always = "If applications use MinIO's root key, give it to a user with `coffer key create --access-key`.";
    used.chain([always]).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::minio::config;

    #[test]
    fn only_a_plugin_that_is_set_up_is_an_obstacle() {
        let config = config::parse("identity_plugin url=\npolicy_plugin url=https://opa.example\n");
        assert_eq!(plugins(&config).collect::<Vec<_>>(), [PLUGINS[1].1]);
    }
}
