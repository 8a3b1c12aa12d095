//! `docs/reference/settings.md`, from the table of settings.

use coffer_environment::config::{
    BOOTSTRAP_ACCOUNT, BOOTSTRAP_KEYS, OTHER_VARIABLES, REMOTE_VARIABLES, SETTINGS,
};

use super::{check_page, code, row, table_head};

const INTRODUCTION: &str = "\
# Settings reference

Each setting is a key of `coffer.toml` and an environment variable; some are also flags of
`coffer serve`. Flags override variables, and variables override the file. In a variable, a list is
separated by commas. The [configuration guide](../operations/settings.md) explains the syntax of sizes and
durations. A primary and its [standby](../operations/standby.md) compare the settings that are marked
**Same at both sites**, and their accounts.";

#[test]
fn the_settings_reference_is_current() {
    let mut lines = vec![INTRODUCTION.to_owned()];
    let mut current_section = None;
    // The settings of a section need not be neighbours in the table.
    let first_of = |section| SETTINGS.iter().position(|it| section_of(it.key) == section);
    let mut settings: Vec<_> = SETTINGS.iter().collect();
    settings.sort_by_key(|it| first_of(section_of(it.key)));
    for setting in settings {
        let section = section_of(setting.key);
        if current_section.replace(section) != Some(section) {
            lines.push(format!("\n## {section}"));
            lines.push(table_head(&["key", "variable", "flag", "default", "description"]));
        }
        assert!(!setting.about.is_empty() && !setting.details.is_empty(), "{}", setting.key);
        let list = if setting.list { " (a list)" } else { "" };
        let paired = if setting.must_agree() { " **Same at both sites.**" } else { "" };
        lines.push(row(&[
            &code(setting.key),
            &code(&setting.variable()),
            &code(setting.flag.unwrap_or_default()),
            &code(setting.default),
            &format!("{}{list}. {}{paired}", setting.about, setting.details),
        ]));
    }
    let accounts = format!(
        "Accounts\n\nEach `[[{BOOTSTRAP_ACCOUNT}]]` table in the file defines an additional \
         account, and needs all of these keys."
    );
    for (heading, column, names) in [
        ("Environment only", "variable", OTHER_VARIABLES),
        ("Client variables", "variable", REMOTE_VARIABLES),
        (&accounts, "key", BOOTSTRAP_KEYS),
    ] {
        lines.extend([format!("\n## {heading}"), table_head(&[column, "description"])]);
        lines.extend(names.iter().map(|name| row(&[&code(name), describe(name)])));
    }
    check_page("settings.md", &lines);
}

fn section_of(key: &str) -> &'static str {
    match key.split('.').next().unwrap_or(key) {
        "s3" | "management" | "trusted_proxies" | "tls" => "Network",
        "compression" | "encryption" | "lifecycle" => "Buckets",
        "provision" => "Provisioning",
        "cluster" => "Cluster",
        "key_service" => "Key service",
        "log" => "Logging",
        "acme" => "Certificates by ACME",
        "traces" => "Traces",
        "audit" => "Audit log",
        "backup" => "Backup",
        "scrub" => "Scrub",
        "packages" => "Package registries",
        "oidc" | "github" => "OpenID Connect and GitHub",
        "web_identity" => "Web identity",
        "sso" => "Single sign-on",
        "ldap" => "LDAP",
        "mail" => "Mail",
        "limits" => "Limits and timeouts",
        _ if key.contains('.') => panic!("{key} is in no section"),
        _ => "Store",
    }
}

/// Describes a name that is not in the table of settings.
fn describe(name: &str) -> &'static str {
    match name {
        "COFFER_CONFIG" => "The configuration file, like `--config`.",
        "COFFER_STORE_KEY" => {
            "The store key as 64 hexadecimal digits, instead of `store_key_file`."
        }
        "COFFER_ROOT_ACCESS_KEY" => {
            "The root access key ID, instead of `root_key_file`. It replaces the previous root \
             key, and no `credentials` file is kept on the drive. Other keys and users stay."
        }
        "COFFER_ROOT_SECRET_KEY" => {
            "The root secret key, 8 to 128 characters. Well-known ones such as `minioadmin` are \
             rejected."
        }
        "COFFER_PROVISION_KEYS" => {
            "Access keys to create once, like the lines of `provision.keys_file`, separated by commas."
        }
        "COFFER_TRUSTED_PROXY_SECRET" => {
            "If set, an address in `trusted_proxies` is trusted only for requests that have this \
             value in the header `Coffer-Proxy-Secret`."
        }
        "COFFER_ENDPOINT" => {
            "URL of the management port for commands that call a running server, like \
             `--endpoint`. The server ignores all variables in this table."
        }
        "COFFER_PROFILE" => {
            "The saved profile to use, like `--profile`. It overrides `COFFER_ENDPOINT` and the \
             access keys in the environment."
        }
        "COFFER_ACCESS_KEY" => {
            "The access key ID that signs requests. `--credentials` takes precedence. The \
             fallbacks are `AWS_ACCESS_KEY_ID`, then the root key that a server's variables lead \
             to, then the one in `./data`."
        }
        "COFFER_SECRET_KEY" => {
            "Its secret key. There is no flag, because command lines are public."
        }
        "COFFER_CA" => "PEM file with trusted CA or server certificates, like `--ca`.",
        "name" => "The account name: 1 to 64 of `A-Z a-z 0-9 + = , . @ _ -`.",
        "canonical_id" => {
            "64 lowercase hexadecimal digits (`openssl rand -hex 32`). Never change it: buckets \
             belong to this ID."
        }
        "access_key" => "The access key ID.",
        "secret_key" => "The secret key.",
        _ => panic!("{name} has no description"),
    }
}
