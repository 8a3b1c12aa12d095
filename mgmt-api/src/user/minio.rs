//! Importing the users, groups, policies and access keys of a MinIO server.

use serde::{Deserialize, Serialize};

use crate::hidden::Hidden;

/// The largest export, in bytes before base64.
pub const MINIO_EXPORT_MAX: usize = 2 << 20;

/// Imports the zip file of `mc admin cluster iam export`, in one commit or not at all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ImportMinioIam {
    /// The file, of at most 2 MiB, in base64.
    pub zip: Hidden,
    /// Changes nothing, and reports errors as notes instead of failing.
    #[serde(default)]
    pub dry_run: bool,
    /// The name of the source's root user. Required if it has service accounts.
    #[serde(default)]
    pub root_user: Option<String>,
    /// Users, with their service accounts, and single service accounts to leave out.
    #[serde(default)]
    pub skip: Vec<String>,
    /// Also changes and deletes what an earlier import has created, so that it matches the export.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follow: bool,
}

/// What an import did, or would do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct IamImportReport {
    /// Whether this is only a preview.
    pub dry_run: bool,
    /// The new entries: `policy/NAME`, `group/NAME`, `user/NAME` and `key/ID`.
    pub created: Vec<String>,
    /// The entries of an earlier import that `follow` has changed.
    pub updated: Vec<String>,
    /// Those that it has deleted.
    pub removed: Vec<String>,
    /// Those that still exist here, although the export no longer has them.
    pub outdated: Vec<String>,
    /// How many entries already exist with the same contents.
    pub unchanged: usize,
    /// How many of the export's access keys are left out.
    pub keys_left_out: usize,
    /// How many of those work in MinIO, and were not skipped on request.
    #[serde(default)]
    pub keys_lost: usize,
    /// Everything that differs from the export, errors first.
    pub notes: Vec<IamImportNote>,
}

impl IamImportReport {
    /// The notes that prevent the import.
    pub fn errors(&self) -> impl Iterator<Item = &IamImportNote> {
        self.notes.iter().filter(|note| note.kind == IamImportNoteKind::Error)
    }

    /// How many entries of a kind, such as `user`, are new.
    pub fn count(&self, kind: &str) -> usize {
        self.created.iter().filter(|entry| entry.split('/').next() == Some(kind)).count()
    }
}

/// One difference from the export.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct IamImportNote {
    /// What kind of difference it is.
    pub kind: IamImportNoteKind,
    /// What it is about, such as `user/anna`.
    pub entry: String,
    /// The details.
    pub message: String,
}

/// The kinds of notes, most important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum IamImportNoteKind {
    /// It prevents the import.
    Error,
    /// It is not imported.
    LeftOut,
    /// It is imported, but needs attention.
    Warning,
    /// It has another name here.
    Renamed,
    /// It is expressed differently here.
    Translated,
}

impl IamImportNoteKind {
    /// The kind as reports show it.
    pub fn label(self) -> &'static str {
        match self {
            Self::Error => "Error",
            Self::LeftOut => "Left out",
            Self::Warning => "Warning",
            Self::Renamed => "Renamed",
            Self::Translated => "Translated",
        }
    }
}
