//! The settings on which both sites of a pair must agree, because clients would notice a difference
//! after a promotion.
//!
//! Sites of two releases compare these values during an upgrade, so their form must stay the same.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use coffer_cli_common::failure::Failure;
use coffer_cli_common::text_file::read_text;

use super::layers::Layers;
use super::settings::Settings;
use super::table::{BOOTSTRAP_ACCOUNT, SETTINGS};
use super::value;

/// What a setting means for a pair of sites.
#[derive(Clone, Copy, Debug)]
pub(super) enum Pairing {
    /// Each site has its own: paths, addresses, logs and tuning.
    Own,
    /// The sites must agree on it.
    Same(Form),
}

/// How a value is compared. The order of a list never counts.
#[derive(Clone, Copy, Debug)]
pub(super) enum Form {
    /// As it is written.
    Text,
    /// Without regard to case, or to a final dot or slash.
    Name,
    /// `GROUP=POLICY`, without regard to the case of the group.
    Rule,
    /// `true` or `false`.
    Switch,
    /// A duration.
    Span,
    /// A size or a rate.
    Bytes,
    /// Only by whether it is set.
    Presence,
    /// By the contents of the file.
    File,
    /// `NAME=PATH`, by the name and the contents of the file.
    NamedFile,
    /// By the keys in that file and in the environment.
    ProvisionedKeys,
}

/// The texts in effect for those settings. Their files are read later, because only a server needs
/// access to them.
#[derive(Clone)]
pub struct PairedTexts(Vec<(&'static str, Form, Vec<String>)>);

impl PairedTexts {
    /// Call it after `s3.compatibility` has changed the defaults.
    pub(super) fn of(layers: &Layers) -> Self {
        let mut all = Vec::new();
        for setting in SETTINGS {
            let Pairing::Same(form) = setting.pairing else { continue };
            let mut texts: Vec<String> = if matches!(form, Form::File) {
                layers.paths(setting.key).iter().map(|it| it.display().to_string()).collect()
            } else {
                layers.written(setting.key).map(|it| it.texts.clone()).unwrap_or_default()
            };
            texts.retain(|text| !text.is_empty());
            if texts.is_empty() && !setting.default.is_empty() {
                texts.push(setting.default.to_owned());
            }
            all.push((setting.key, form, texts));
        }
        Self(all)
    }
}

impl Settings {
    /// The normalized value of each setting on which the sites must agree. Some are secrets.
    pub fn paired_values(&self) -> Result<BTreeMap<String, String>, Failure> {
        let accounts = self.bootstrap_accounts.iter().map(|it| {
            let key = &it.credentials;
            format!("{} {} {}:{}", it.name, it.id, key.access_key, key.secret.expose())
        });
        let mut values = BTreeMap::from([(BOOTSTRAP_ACCOUNT.to_owned(), lines(accounts))]);
        for (key, form, texts) in &self.paired.0 {
            let value = if matches!(form, Form::ProvisionedKeys) {
                lines(self.provision.keys.iter().map(|it| {
                    let user = it.user.as_str().to_ascii_lowercase();
                    format!("{user}={}:{}", it.id, it.secret.expose())
                }))
            } else {
                let entries: Result<Vec<_>, _> = texts.iter().map(|it| form.apply(it)).collect();
                lines(entries.map_err(|error| Failure::usage(format!("{key}: {error}")))?)
            };
            values.insert((*key).to_owned(), value);
        }
        Ok(values)
    }
}

impl Form {
    fn apply(self, text: &str) -> Result<String, String> {
        let parsed = match self {
            Self::Text => Ok(text.trim().to_owned()),
            Self::Name => Ok(text.trim().trim_end_matches(['.', '/']).to_lowercase()),
            Self::Rule => {
                let (group, policy) = text.rsplit_once('=').unwrap_or((text, ""));
                Ok(format!("{}={}", group.trim().to_lowercase(), policy.trim()))
            }
            Self::Switch => value::switch(text).map(|it| it.to_string()),
            Self::Span => value::span(text).map(|it| it.as_millis().to_string()),
            Self::Bytes => value::rate(text).map(|it| it.to_string()),
            Self::Presence | Self::ProvisionedKeys => Ok("set".to_owned()),
            Self::File => Ok(contents(text)?),
            Self::NamedFile => {
                let (name, path) = text.split_once('=').unwrap_or(("", text));
                Ok(format!("{name}={}", contents(path)?))
            }
        };
        parsed.map_err(|error| error.to_string())
    }
}

fn contents(path: &str) -> Result<String, String> {
    let path = Path::new(path);
    read_text(path).map(|text| text.trim_end().to_owned()).map_err(|error| error.describe(path))
}

/// The entries in order, each once.
fn lines(entries: impl IntoIterator<Item = String>) -> String {
    let sorted: BTreeSet<String> = entries.into_iter().collect();
    sorted.into_iter().collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::super::{Flags, load};
    use super::*;

    /// The values of a server with these settings, and with this secret in the file `secret`.
    fn values(toml: &str, secret: &str) -> BTreeMap<String, String> {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("coffer.toml");
        std::fs::write(&path, toml).expect("written");
        std::fs::write(folder.path().join("secret"), secret).expect("written");
        let loaded = load(&Flags { config: Some(path), values: Vec::new() }, []).expect("valid");
        let Ok(values) = loaded.settings.paired_values() else { panic!("a file is unreadable") };
        values
    }

    fn differing(one: &BTreeMap<String, String>, other: &BTreeMap<String, String>) -> Vec<String> {
        one.keys().filter(|key| one[*key] != other[*key]).cloned().collect()
    }

    #[test]
    fn spelling_order_and_explicit_defaults_do_not_count() {
        let one = "[s3]\ndomains = ['a.example', 'b.example']";
        let other = "[s3]\ndomains = ['B.example', 'a.example']\ncompatibility = 'AWS'\n\
            signature_v2 = true\nlisten = '127.0.0.1:1'\n\
            [limits]\nheader_bytes = '65536'\nidle_timeout = '30000 ms'\nconnections = 9";
        assert_eq!(values(one, ""), values(other, ""));
    }

    #[test]
    fn defaults_that_follow_from_another_setting_count() {
        assert_eq!(
            differing(&values("", ""), &values("[s3]\ncompatibility = 'minio'", "")),
            ["s3.block_public_access", "s3.compatibility", "s3.cors_origins"]
        );
    }

    #[test]
    fn files_are_compared_by_their_contents() {
        let toml = "[github]\nclient_id = 'a'\nclient_secret_file = 'secret'\n\
            policies = ['org=readonly']";
        let first = values(toml, "first");
        assert_eq!(first, values(toml, "first\n"));
        assert_eq!(differing(&first, &values(toml, "second")), ["github.client_secret_file"]);
    }
}
