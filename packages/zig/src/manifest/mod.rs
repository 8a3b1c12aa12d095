//! `build.zig.zon`, validated by the rules of Zig 0.14 and later.

#[cfg(test)]
mod tests;

use crc_fast::CrcAlgorithm;
use semver::Version;

use crate::paths::{self, Paths};
use crate::zon::{self, Fields, Node, Problem, Value};
use crate::{HASH_MAX, MANIFEST_FILE, MANIFEST_MAX, NAME_MAX, VERSION_MAX};

/// A valid manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// A bare Zig identifier.
    pub name: String,
    /// The version of the package.
    pub version: Version,
    /// The CRC-32 of the name in the high half, and the package's id in the low half.
    pub fingerprint: u64,
    /// The oldest Zig that builds the package.
    pub minimum_zig_version: Option<Version>,
    /// Sorted by name.
    pub dependencies: Vec<Dependency>,
    /// The files that belong to the package.
    pub paths: Paths,
}

/// An entry of `.dependencies`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// Its key, which can be any text.
    pub name: String,
    /// Where it comes from.
    pub location: Location,
    /// Its package hash.
    pub hash: Option<String>,
    /// Whether Zig fetches it only when it is used.
    pub lazy: bool,
}

/// Where a dependency comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Location {
    /// An archive or a Git repository.
    Url(String),
    /// A directory inside the package.
    Path(String),
}

/// Why a manifest is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// It exceeds [`MANIFEST_MAX`].
    #[error("{MANIFEST_FILE} is larger than {MANIFEST_MAX} bytes")]
    TooLarge,
    /// Its syntax or one of its fields is wrong.
    #[error("{MANIFEST_FILE}:{line}:{column}: {message}")]
    Invalid {
        /// Counted from 1.
        line: usize,
        /// In characters, counted from 1.
        column: usize,
        /// What is wrong.
        message: String,
    },
    /// It is in UTF-16, which some Windows editors write.
    #[error("{MANIFEST_FILE} is in UTF-16, which Zig cannot read: save it as UTF-8")]
    Utf16,
}

impl Manifest {
    /// Parses and validates a manifest.
    pub fn parse(bytes: &[u8]) -> Result<Self, ManifestError> {
        if bytes.len() > MANIFEST_MAX {
            return Err(ManifestError::TooLarge);
        }
        if matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
            return Err(ManifestError::Utf16);
        }
        // Zig accepts comments in legacy encodings.
        let text = String::from_utf8_lossy(bytes);
        let text = text.strip_prefix('\u{feff}').unwrap_or(&text);
        zon::parse(text).and_then(|root| Self::from_root(&root)).map_err(|problem| {
            let before = &text[..problem.offset];
            ManifestError::Invalid {
                line: before.matches('\n').count() + 1,
                column: before.chars().rev().take_while(|c| *c != '\n').count() + 1,
                message: problem.message,
            }
        })
    }

    fn from_root(root: &Node) -> Result<Self, Problem> {
        let all = fields(root, "the manifest")?;
        let required = |field: &str| {
            all.get(field).ok_or_else(|| problem(root, format!("the field .{field} is missing")))
        };
        let name = name(required("name")?)?;
        let minimum = all.get("minimum_zig_version");
        Ok(Self {
            version: version(required("version")?, ".version")?,
            fingerprint: fingerprint(required("fingerprint")?, &name)?,
            minimum_zig_version: minimum
                .map(|node| version(node, ".minimum_zig_version"))
                .transpose()?,
            dependencies: all.get("dependencies").map_or(Ok(Vec::new()), dependencies)?,
            paths: included_paths(required("paths")?)?,
            name,
        })
    }
}

fn problem(node: &Node, message: impl Into<String>) -> Problem {
    Problem { offset: node.offset, message: message.into() }
}

fn fields<'n>(node: &'n Node, what: &str) -> Result<&'n Fields, Problem> {
    match &node.value {
        Value::Struct(fields) => Ok(fields),
        _ => Err(problem(node, format!("{what} must be a struct"))),
    }
}

fn string<'n>(node: &'n Node, what: &str) -> Result<&'n str, Problem> {
    match &node.value {
        Value::String(text) => Ok(text),
        _ => Err(problem(node, format!("{what} must be a string"))),
    }
}

fn name(node: &Node) -> Result<String, Problem> {
    match &node.value {
        Value::Enum(name) if name.len() <= NAME_MAX => Ok(name.clone()),
        Value::Enum(_) => Err(problem(node, format!(".name is longer than {NAME_MAX} bytes"))),
        _ => Err(problem(node, ".name must be an enum literal without quotes, such as .my_lib")),
    }
}

fn version(node: &Node, what: &str) -> Result<Version, Problem> {
    let text = string(node, what)?;
    if text.len() > VERSION_MAX {
        return Err(problem(node, format!("{what} is longer than {VERSION_MAX} bytes")));
    }
    let version = Version::parse(text).map_err(|_| {
        problem(node, format!("{what} must be a semantic version such as \"1.2.3\", not {text:?}"))
    })?;
    let overflows = |part: &str| {
        !part.is_empty()
            && part.bytes().all(|it| it.is_ascii_digit())
            && part.parse::<u64>().is_err()
    };
    if version.pre.as_str().split('.').any(overflows) {
        return Err(problem(node, format!("{what} has a number that is too large for Zig")));
    }
    Ok(version)
}

fn fingerprint(node: &Node, name: &str) -> Result<u64, Problem> {
    const ID_MASK: u64 = 0xffff_ffff;
    let Value::Integer(fingerprint) = node.value else {
        return Err(problem(node, ".fingerprint must be a 64-bit integer"));
    };
    let checksum = crc_fast::checksum(CrcAlgorithm::Crc32IsoHdlc, name.as_bytes());
    // Zig reserves the lowest and the highest id.
    if fingerprint >> 32 == checksum && !matches!(fingerprint & ID_MASK, 0 | ID_MASK) {
        return Ok(fingerprint);
    }
    let message = format!(
        "the fingerprint {fingerprint:#x} is not valid for the name {name}: `zig build` prints a \
         valid one"
    );
    Err(problem(node, message))
}

fn inner_path(node: &Node) -> Result<String, Problem> {
    let path = paths::normalize(string(node, "a path")?);
    path.ok_or_else(|| problem(node, "this path leads out of the package"))
}

fn included_paths(node: &Node) -> Result<Paths, Problem> {
    let Value::List(items) = &node.value else {
        return Err(problem(node, ".paths must list at least one path; \"\" includes every file"));
    };
    items.iter().map(inner_path).collect::<Result<_, _>>().map(Paths)
}

fn dependencies(node: &Node) -> Result<Vec<Dependency>, Problem> {
    fields(node, ".dependencies")?.iter().map(|(name, node)| dependency(name, node)).collect()
}

fn dependency(name: &str, node: &Node) -> Result<Dependency, Problem> {
    let all = fields(node, "a dependency")?;
    let location = match (all.get("url"), all.get("path")) {
        (Some(url), None) => Location::Url(string(url, ".url")?.to_owned()),
        (None, Some(path)) => Location::Path(inner_path(path)?),
        _ => return Err(problem(node, "a dependency needs either .url or .path")),
    };
    // Which forms of a hash are valid depends on the version of Zig, but none is longer.
    let hash = all.get("hash").map(|hash| string(hash, ".hash")).transpose()?;
    if hash.is_some_and(|hash| hash.len() > HASH_MAX) {
        return Err(problem(node, format!(".hash is longer than {HASH_MAX} bytes")));
    }
    let lazy = match all.get("lazy") {
        None => false,
        Some(Node { value: Value::Bool(lazy), .. }) => *lazy,
        Some(other) => return Err(problem(other, ".lazy must be true or false")),
    };
    Ok(Dependency { name: name.to_owned(), location, hash: hash.map(str::to_owned), lazy })
}
