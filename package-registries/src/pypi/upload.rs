//! An upload: a form with a distribution and fields about it. What counts is the metadata in the
//! distribution; the name of the file, and the fields, have to agree with it.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use blake2::Blake2b;
use blake2::digest::Digest;
use blake2::digest::consts::U32;
use bytes::Bytes;
use coffer_access::action;
use coffer_storage_engine::changes::Staged;
use coffer_types::ChecksumAlgorithm;
use futures::{Stream, TryStreamExt, stream};
use hyper::{StatusCode, header};
use pep440_rs::Version;
use s3s_multipart::{Boundary, Multipart, Part, parse_content_disposition};

use super::Pypi;
use super::pages::Details;
use crate::archive::{self, Contents, Packing, refused};
use crate::failure::{Failure, Kind, quoted};
use crate::format::Format;
use crate::json;
use crate::package::{Publication, exists};
use crate::service::{self, Answer, Call, Inbound};
use crate::store::{Wanted, Writer, checksum};
use crate::text::{cut, hex};

/// The fields that are kept, and the most bytes of each.
const FIELDS: [&str; 6] =
    [":action", "name", "version", "md5_digest", "sha256_digest", "blake2_256_digest"];
const FIELD_MAX: usize = 256;
/// The most bytes of all other fields, each with a little for its headers.
const OTHERS_MAX: usize = 8 << 20;

type Fields = BTreeMap<String, String>;

/// The distribution of a form.
struct Received {
    writer: Writer,
    file: FileName,
    staged: Staged,
    blake2: Option<String>,
}

/// The name of a distribution, and what it says.
struct FileName {
    text: String,
    package: String,
    version: Version,
    packing: Packing,
}

impl FileName {
    fn parse(text: &str) -> Option<Self> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-+!".contains(c);
        let (name, version, packing) = match text.strip_suffix(".whl") {
            Some(stem) => match stem.split('-').collect::<Vec<_>>()[..] {
                [name, version, _, _, _] | [name, version, _, _, _, _] => {
                    (name, version, Packing::Zip)
                }
                _ => return None,
            },
            None => {
                let (name, version) = text.strip_suffix(".tar.gz")?.rsplit_once('-')?;
                (name, version, Packing::Tarball)
            }
        };
        let (package, version) = (Pypi.package(name).ok()?, Version::from_str(version).ok()?);
        let is_valid = text.len() <= 240 && text.chars().all(is_allowed);
        is_valid.then(|| Self { text: text.to_owned(), package, version, packing })
    }

    /// Refuses a name or a version, which `place` has, that is another one.
    fn check(&self, name: Option<&str>, version: Option<&str>, place: &str) -> Result<(), Failure> {
        let same_name = |name| Pypi.package(name).is_ok_and(|it| it == self.package);
        let same_version = |version| Version::from_str(version).is_ok_and(|it| it == self.version);
        if name.is_none_or(same_name) && version.is_none_or(same_version) {
            return Ok(());
        }
        Err(Failure::invalid(format!("{place} has another name or version than {}", self.text)))
    }
}

fn malformed(error: s3s_multipart::Error) -> Failure {
    match error {
        s3s_multipart::Error::StreamReadFailed(cause) if cause.is::<Failure>() => {
            *cause.downcast().expect("it is one")
        }
        other => Failure::invalid(format!("the body is not a form: {other}")),
    }
}

pub(super) async fn upload(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    call.asker.admit_publisher()?;
    let content_type = call.header(header::CONTENT_TYPE).unwrap_or_default();
    let boundary = content_type.split(';').find_map(|it| it.trim().strip_prefix("boundary="));
    let boundary = boundary.and_then(|it| Boundary::new(it.trim_matches('"').as_bytes()).ok());
    let boundary = boundary.ok_or_else(|| Failure::invalid("an upload is multipart/form-data"))?;
    let pieces = (&mut *body).map_err(s3s_multipart::Error::stream_read_failed);
    let mut form = Multipart::new(pieces, &boundary, 8 << 10);
    let (mut fields, mut received, mut others) = (Fields::new(), None, 0);
    while let Some(mut part) = form.next_part().await.map_err(malformed)? {
        let (name, file) = disposition(&mut part).await?;
        if name == "content" && received.is_none() {
            let hashes = fields.contains_key("blake2_256_digest");
            received = Some(receive(call, part, &file, hashes).await?);
            continue;
        }
        if ["content", "attestations"].contains(&&*name) {
            return Err(Failure::invalid("an upload has one file, and no attestations"));
        }
        let (mut value, is_kept) = (Vec::new(), FIELDS.contains(&&*name));
        others += 100;
        while let Some(piece) = part.next_data().await.map_err(malformed)? {
            others += piece.len();
            value.extend(piece.iter().take((FIELD_MAX - value.len()) * usize::from(is_kept)));
            check_others(others)?;
        }
        check_others(others)?;
        if !value.is_empty() {
            fields.insert(name, String::from_utf8_lossy(&value).trim().to_owned());
        }
    }
    drop(form);
    // A signature is verified only at the very end.
    body.at_most(64 << 10).try_for_each(|_| std::future::ready(Ok(()))).await?;
    let received =
        received.ok_or_else(|| Failure::invalid("the form has no file named content"))?;
    if !body.is_over().await? {
        return Err(Failure::invalid("something follows the form"));
    }
    check_fields(&fields, &received)?;
    publish(received).await?;
    Ok(service::with_type(StatusCode::OK, "text/plain", "OK\n"))
}

fn check_others(bytes: usize) -> Result<(), Failure> {
    if bytes <= OTHERS_MAX {
        return Ok(());
    }
    Err(Failure::new(Kind::TooLarge, format!("the fields have at most {OTHERS_MAX} bytes")))
}

type Piece = Result<Bytes, s3s_multipart::Error>;

/// The name of a part, and that of its file.
async fn disposition(
    part: &mut Part<'_, impl Stream<Item = Piece> + Send + Unpin>,
) -> Result<(String, String), Failure> {
    let mut names = Default::default();
    while let Some(header) = part.next_header().await.map_err(malformed)? {
        let is_it = header.name.eq_ignore_ascii_case("content-disposition");
        if let Some(found) = parse_content_disposition(header.value).filter(|_| is_it) {
            let text =
                |it: Option<&[u8]>| String::from_utf8_lossy(it.unwrap_or_default()).into_owned();
            names = (text(found.name), text(found.file_name));
        }
    }
    Ok(names)
}

async fn receive(
    call: &Call<'_>,
    mut part: Part<'_, impl Stream<Item = Piece> + Send + Unpin>,
    file: &str,
    hashes: bool,
) -> Result<Received, Failure> {
    let file = FileName::parse(file).ok_or_else(|| {
        let wanted = "NAME-VERSION-PYTHON-ABI-PLATFORM.whl or NAME-VERSION.tar.gz";
        Failure::invalid(format!("a file is named {wanted}, not {}", quoted(file)))
    })?;
    let writer = call.asker.write(action::PublishPackage, Some(&file.package))?;
    let mut blake2 = hashes.then(Blake2b::<U32>::new);
    let pieces = stream::poll_fn(|cx| part.poll_next_data(cx).map(Result::transpose));
    let pieces = pieces.map_err(malformed).inspect_ok(|piece| {
        if let Some(blake2) = &mut blake2 {
            blake2.update(piece);
        }
    });
    let staged = writer.stage(pieces, Wanted::artifact(None)).await?;
    Ok(Received { writer, file, staged, blake2: blake2.map(|it| hex(&it.finalize())) })
}

fn check_fields(fields: &Fields, received: &Received) -> Result<(), Failure> {
    let field = |name| fields.get(name).map(String::as_str);
    if field(":action") != Some("file_upload") {
        return Err(Failure::invalid("the only :action is file_upload"));
    }
    received.file.check(field("name"), field("version"), "the form")?;
    let digests = [
        ("md5_digest", Some(received.staged.etag().to_string())),
        ("sha256_digest", checksum(received.staged.checksums(), ChecksumAlgorithm::Sha256)),
        ("blake2_256_digest", received.blake2.clone()),
    ];
    for (name, own) in digests {
        match (field(name), own) {
            (Some(claimed), Some(own)) if !claimed.eq_ignore_ascii_case(&own) => {
                return Err(Failure::invalid(format!(
                    "the file has another {name} than it claims"
                )));
            }
            (Some(_), None) => {
                return Err(Failure::invalid(format!("send {name} before the file")));
            }
            _ => {}
        }
    }
    Ok(())
}

/// The core metadata of a distribution.
fn metadata<'c>(file: &FileName, contents: &'c Contents) -> Result<(&'c str, &'c str), Failure> {
    let mut paths = contents.kept.keys();
    let (Some(path), None) = (paths.next(), paths.next()) else {
        return Err(refused("it has not exactly one PKG-INFO or NAME-VERSION.dist-info/METADATA"));
    };
    let folder = path.strip_suffix(".dist-info/METADATA").unwrap_or(&contents.folder);
    let (name, version) = folder.rsplit_once('-').unwrap_or_default();
    file.check(Some(name), Some(version), "the folder in the archive")?;
    Ok((path, contents.text(path)?))
}

/// What installers choose a file of a version by. Of two with the same, they would take the new one:
/// `Tool-1.0.0-1-py3-none-any.whl` instead of `tool-1.0-py3-none-any.whl`.
fn use_of(file: &str) -> Vec<BTreeSet<String>> {
    let tags = file.rsplit('-').take(if file.ends_with(".tar.gz") { 0 } else { 3 });
    tags.map(|tag| tag.split('.').map(str::to_ascii_lowercase).collect()).collect()
}

async fn publish(received: Received) -> Result<(), Failure> {
    let Received { writer, file, staged, .. } = received;
    let wanted: fn(&str) -> bool = match file.packing {
        Packing::Zip => {
            |path| path.strip_suffix(".dist-info/METADATA").is_some_and(|it| !it.contains('/'))
        }
        Packing::Tarball => |path| path == "PKG-INFO",
    };
    let (staged, contents) = archive::inspect(&writer.shared, staged, file.packing, wanted).await?;
    let (inside, text) = metadata(&file, &contents)?;
    let text = text.replace("\r\n", "\n");
    let (head, readme) = text.split_once("\n\n").unwrap_or((&text, ""));
    let field = |name: &str| {
        let mut fields = head.lines().filter_map(|line| line.split_once(':'));
        fields.find(|(have, _)| have.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
    };
    let name = field("Name").unwrap_or_default();
    file.check(Some(name), Some(field("Version").unwrap_or_default()), "its metadata")?;
    let path = format!("packages/{}/{}", file.package, file.text);
    let mut files = vec![writer.new_file(path.clone(), "application/octet-stream", staged).await];
    if file.packing == Packing::Zip {
        let bytes = contents.kept[inside].clone().into();
        let staged = writer.stage_bytes(bytes, Wanted::artifact(None)).await?;
        files.push(writer.new_file(format!("{path}.metadata"), "text/plain", staged).await);
    }
    let requires_python = field("Requires-Python").map(|it| cut(it, 500).to_owned());
    let metadata = files.get(1).map(|beside| beside.digest.hex.clone());
    files[0].details = Some(json::raw(&Details { requires_python, metadata }));
    let edit = writer.edit(&file.package).await?;
    // 1.0 and 1.0.0 are one version.
    let mut known = edit.record.versions.iter().map(|it| &it.version);
    let known = known.find(|it| Version::from_str(it).is_ok_and(|it| it == file.version));
    let version = known.cloned().unwrap_or_else(|| file.version.to_string());
    let others = edit.record.version(&version).into_iter().flat_map(|it| &it.files);
    let mut others = others.filter(|it| it.path != path && !writer.may_replace());
    if let Some(other) = others.find(|it| use_of(it.name()) == use_of(&file.text)) {
        return Err(exists(name, &version, other.name()));
    }
    let (name, readme) = (name.to_owned(), readme.to_owned());
    let description = field("Summary").unwrap_or_default().to_owned();
    let new = Publication { name, version, description, readme, details: None, files };
    edit.publish(new).await.map(drop)
}
