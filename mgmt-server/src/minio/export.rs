//! Reads the zip file of `mc admin cluster iam export`: one JSON object per file, keyed by name.
//!
//! The files contain secret keys, so errors never quote them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use coffer_mgmt_api::{Hidden, MINIO_EXPORT_MAX};
use coffer_types::text_file;
use flate2::bufread::DeflateDecoder;
use rawzip::{CompressionMethod, ZipArchive};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::body::count_values;

/// The most bytes of one file after decompression.
const FILE_MAX: u64 = 16 << 20;
/// The most JSON values of one file, whose size alone does not bound memory.
const VALUES_MAX: usize = 250_000;

#[derive(Debug, thiserror::Error)]
pub(crate) enum ExportError {
    #[error("the file is not valid base64")]
    Base64,
    #[error("the file is larger than {} MiB", MINIO_EXPORT_MAX >> 20)]
    TooLarge,
    #[error("the file is damaged, encrypted or not a zip file")]
    Damaged,
    #[error("the zip file has no {0}: create it with `mc admin cluster iam export`")]
    Missing(&'static str),
    #[error("the zip file has more than one {0}")]
    Duplicate(&'static str),
    #[error("{0} has more than {max} MiB or {VALUES_MAX} values", max = FILE_MAX >> 20)]
    FileTooLarge(&'static str),
    #[error("{0} is not UTF-8 or UTF-16 text")]
    Encoding(&'static str),
    #[error("{file} has {problem} at line {line}, column {column}")]
    Json { file: &'static str, problem: &'static str, line: usize, column: usize },
}

impl From<rawzip::Error> for ExportError {
    fn from(_: rawzip::Error) -> Self {
        Self::Damaged
    }
}

pub(crate) struct Export {
    pub(super) policies: BTreeMap<String, Document>,
    pub(super) users: BTreeMap<String, User>,
    pub(super) groups: BTreeMap<String, Group>,
    pub(super) service_accounts: BTreeMap<String, ServiceAccount>,
    pub(super) user_mappings: BTreeMap<String, Mapping>,
    pub(super) group_mappings: BTreeMap<String, Mapping>,
    /// Of the users and groups of identity providers.
    pub(super) external_mappings: BTreeMap<String, Mapping>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Status {
    #[serde(alias = "on", alias = "")]
    Enabled,
    #[serde(alias = "off")]
    Disabled,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct User {
    pub(super) secret_key: Hidden,
    pub(super) status: Status,
}

#[derive(Deserialize)]
pub(super) struct Group {
    pub(super) status: Status,
    pub(super) members: Strings,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ServiceAccount {
    pub(super) parent: String,
    pub(super) secret_key: Hidden,
    pub(super) status: Status,
    #[serde(default)]
    pub(super) groups: Strings,
    pub(super) claims: Option<BTreeMap<String, Value>>,
    pub(super) session_policy: Option<Document>,
    pub(super) name: Option<String>,
    pub(super) description: Option<String>,
    pub(super) expiration: Option<String>,
}

impl ServiceAccount {
    pub(super) fn has_claim(&self, name: &str) -> bool {
        self.claims.as_ref().is_some_and(|claims| claims.contains_key(name))
    }
}

#[derive(Deserialize)]
pub(super) struct Mapping {
    /// Names, separated by commas.
    pub(super) policy: String,
}

impl Mapping {
    pub(super) fn policies(&self) -> impl Iterator<Item = &str> {
        self.policy.split(',').map(str::trim).filter(|name| !name.is_empty())
    }
}

/// A policy. Unknown elements are rejected, because they might restrict it.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct Document {
    #[serde(rename = "ID", alias = "Id")]
    id: String,
    version: String,
    pub(super) statement: Option<Vec<Statement>>,
}

impl Document {
    /// Whether it stands for "no policy". One that only lacks statements allows nothing.
    pub(super) fn is_blank(&self) -> bool {
        self.id.is_empty() && self.version.is_empty() && self.statement.is_none()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
enum Effect {
    Allow,
    Deny,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct Statement {
    #[serde(default)]
    pub(super) sid: String,
    effect: Effect,
    #[serde(default)]
    pub(super) action: Strings,
    #[serde(default)]
    pub(super) not_action: Strings,
    #[serde(default)]
    pub(super) resource: Strings,
    #[serde(default)]
    pub(super) not_resource: Strings,
    #[serde(default)]
    pub(super) condition: BTreeMap<String, BTreeMap<String, Strings>>,
}

impl Statement {
    pub(super) fn denies(&self) -> bool {
        self.effect == Effect::Deny
    }
}

/// One value or a list. It is sorted, because the order differs from one export to the next.
#[derive(Default)]
pub(super) struct Strings(pub(super) BTreeSet<String>);

impl<'de> Deserialize<'de> for Strings {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let values = match Value::deserialize(deserializer)? {
            Value::Null => Vec::new(),
            Value::Array(values) => values,
            value => vec![value],
        };
        let texts = values.into_iter().map(|value| match value {
            Value::String(text) => Ok(text),
            Value::Bool(_) | Value::Number(_) => Ok(value.to_string()),
            _ => Err(serde::de::Error::custom("expected a string")),
        });
        texts.collect::<Result<_, _>>().map(Self)
    }
}

impl Export {
    pub(crate) fn from_base64(zip: &str) -> Result<Self, ExportError> {
        let zip = base64_simd::forgiving_decode_to_vec(zip.as_bytes())
            .map_err(|_| ExportError::Base64)?;
        if zip.len() > MINIO_EXPORT_MAX {
            return Err(ExportError::TooLarge);
        }
        // Only these files are optional: without another one, a Deny could get lost.
        let mut external_mappings = BTreeMap::new();
        for file in ["stsuser_mappings.json", "stsgroup_mappings.json"] {
            match parse(&zip, file) {
                Err(ExportError::Missing(_)) => {}
                mappings => external_mappings.append(&mut mappings?),
            }
        }
        Ok(Self {
            policies: parse(&zip, "policies.json")?,
            users: parse(&zip, "users.json")?,
            groups: parse(&zip, "groups.json")?,
            service_accounts: parse(&zip, "svcaccts.json")?,
            user_mappings: parse(&zip, "user_mappings.json")?,
            group_mappings: parse(&zip, "group_mappings.json")?,
            external_mappings,
        })
    }
}

fn parse<T: DeserializeOwned>(
    zip: &[u8],
    file: &'static str,
) -> Result<BTreeMap<String, T>, ExportError> {
    let text = text_file::decode(&extract(zip, file)?).map_err(|_| ExportError::Encoding(file))?;
    if count_values(&text) > VALUES_MAX {
        return Err(ExportError::FileTooLarge(file));
    }
    serde_json::from_str(&text).map_err(|error| ExportError::Json {
        file,
        problem: if error.is_data() {
            "a missing or unexpected field or value"
        } else {
            "invalid JSON"
        },
        line: error.line(),
        column: error.column(),
    })
}

/// Finds a file in any directory, since the export may have been edited and zipped again.
fn extract(zip: &[u8], file: &'static str) -> Result<Vec<u8>, ExportError> {
    let archive = ZipArchive::from_slice(zip)?;
    let (mut entries, mut found) = (archive.entries(), None);
    while let Some(header) = entries.next_entry()? {
        let path = header.file_path();
        if path.as_bytes().rsplit(|byte| b"/\\".contains(byte)).next() != Some(file.as_bytes()) {
            continue;
        }
        let entry = archive.get_entry(header.wayfinder())?;
        let reader: Box<dyn Read> = match header.compression_method() {
            CompressionMethod::STORE => Box::new(entry.data()),
            CompressionMethod::DEFLATE => Box::new(DeflateDecoder::new(entry.data())),
            _ => return Err(ExportError::Damaged),
        };
        let mut bytes = Vec::new();
        let read = entry.verifying_reader(reader).take(FILE_MAX + 1).read_to_end(&mut bytes);
        if read.map_err(|_| ExportError::Damaged)? as u64 > FILE_MAX {
            return Err(ExportError::FileTooLarge(file));
        }
        if found.replace(bytes).is_some() {
            return Err(ExportError::Duplicate(file));
        }
    }
    found.ok_or(ExportError::Missing(file))
}
