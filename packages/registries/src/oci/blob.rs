//! Layers and other blobs: reading, mounting, deleting, and collecting those that nothing holds.

use coffer_access::action;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::PackageFormat;
use hyper::{Method, StatusCode};

use super::Image;
use crate::digest::Digest;
use crate::failure::Failure;
use crate::service::{self, Answer, Call, Lifetime};
use crate::store::{Commit, Due, Reader, Stored, Twin, Writer};

pub(super) const BYTES: &str = "application/octet-stream";

fn unknown(image: Image<'_>, digest: &Digest) -> Failure {
    Failure::not_found(format!("{} has no blob {digest}", image.0)).coded("BLOB_UNKNOWN")
}

pub(super) async fn get(
    call: &Call<'_>,
    image: Image<'_>,
    digest: &Digest,
) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(image.0))?;
    // Clients push only the layers that are not there. A push is what mends a damaged one; one that
    // they leave out must stay until their manifest comes.
    if call.head.method == Method::HEAD {
        if reader.0.is_damaged(&image.blob(digest)) {
            return Err(unknown(image, digest));
        }
        // If that fails, the manifest may be refused, and says why.
        let _ = Box::pin(renew(call, &reader, image, digest)).await;
    }
    let found = call.artifact(&reader, &image.blob(digest), Lifetime::Permanent).await?;
    let (mut answer, _) = found.ok_or_else(|| unknown(image, digest))?;
    service::set(&mut answer, "docker-content-digest", digest.to_string());
    Ok(answer)
}

/// Lets a blob that nothing holds count as just pushed, if the sender could push it.
async fn renew(
    call: &Call<'_>,
    reader: &Reader,
    image: Image<'_>,
    digest: &Digest,
) -> Result<(), Failure> {
    let (asker, path) = (&call.asker, image.blob(digest));
    let is_old = |info: &VersionInfo| {
        // By the clock too: downtime on probation may count before the push is finished.
        let (clock, period) = (asker.shared.clock_history(), asker.shared.config.keep_unused / 10);
        clock.has_elapsed(info.modified, period) || info.modified.plus(period) < clock.now()
    };
    if asker.may(action::PublishPackage, Some(image.0))
        && let Some(twin) = reader.head(&path).await?.filter(is_old).and_then(Twin::of)
        && reader.first(&image.hold(digest, ""), 1).await?.is_empty()
        && !reader.0.is_replica()?
    {
        let writer = asker.write(action::PublishPackage, Some(image.0))?;
        let mut commit = writer.begin();
        commit.share(Stored::at(&path, BYTES), twin)?;
        image.finish_blob(commit, digest).await?;
    }
    Ok(())
}

pub(super) async fn delete(
    call: &Call<'_>,
    image: Image<'_>,
    digest: &Digest,
) -> Result<Answer, Failure> {
    let (writer, path) =
        (call.asker.write(action::DeletePackage, Some(image.0))?, image.blob(digest));
    let _turn = writer.shared.turn(writer.repository(), image.0).await;
    if !writer.has(&path).await? {
        return Err(unknown(image, digest));
    }
    image.check_unused(&writer, digest).await?;
    let mut commit = writer.begin();
    commit.delete_hint(digest, &path).await?;
    commit.delete(&path)?;
    commit.finish(&[("deleted", &path)]).await?;
    Ok(service::empty(StatusCode::ACCEPTED))
}

/// Gives an image a blob that the sender may read in another one, by reference. Returns whether there
/// is one: if not, the client uploads it, and has learned nothing.
pub(super) async fn mount(
    call: &Call<'_>,
    (writer, image): (&Writer, Image<'_>),
    digest: &Digest,
) -> Result<bool, Failure> {
    let from = call.parameter("from");
    for (at, reader) in writer.neighbours().enumerate() {
        let Some(source) =
            source(&reader, digest, from.as_deref(), at == 0 && call.has_own_host).await
        else {
            continue;
        };
        let asker = call.asker.at(reader.0.repository().clone());
        if asker.may(action::ReadPackage, Some(&source))
            && let Some(info) = reader.intact(&Image(&source).blob(digest), digest).await
            && writer.admit(info.size).is_ok()
            && let Some(twin) = Twin::of(info)
        {
            let mut commit = writer.begin();
            commit.share(Stored::at(&image.blob(digest), BYTES), twin)?;
            return image.finish_blob(commit, digest).await.map(|()| true);
        }
    }
    Ok(false)
}

/// The image of a repository that a mount means. On a host of its own, `from` has no repository.
async fn source(
    reader: &Reader,
    digest: &Digest,
    from: Option<&str>,
    is_bare: bool,
) -> Option<String> {
    let repository = Some(reader.0.repository()).filter(|it| it.format == PackageFormat::Oci)?;
    let name = match from {
        Some(from) if is_bare => from.to_owned(),
        Some(from) => from.strip_prefix(repository.name.as_str())?.strip_prefix('/')?.to_owned(),
        None => Image::of_path(&reader.hint(digest).await?)?.0.0.to_owned(),
    };
    Image::parse(&name).is_ok().then_some(name)
}

impl Image<'_> {
    /// Finishes a commit that stores a blob.
    pub(super) async fn finish_blob(
        self,
        mut commit: Commit<'_>,
        digest: &Digest,
    ) -> Result<(), Failure> {
        // Collection decides during the turn whether a blob was pushed lately.
        let _turn = commit.writer.shared.turn(commit.writer.repository(), self.0).await;
        commit.put_hint(digest, &self.blob(digest)).await?;
        self.collect_later(&mut commit, digest).await?;
        commit.finish(&[]).await
    }

    pub(super) async fn collect_later(
        self,
        commit: &mut Commit<'_>,
        digest: &Digest,
    ) -> Result<(), Failure> {
        let shared = &commit.writer.shared;
        let due = Due::Blob { image: self.0.to_owned(), digest: digest.to_string() };
        commit.put_due(shared.now().plus(shared.config.keep_unused), &due).await
    }

    /// Removes a blob, unless something holds it or it was pushed lately, and the note that it is due.
    pub(crate) async fn collect(
        self,
        writer: &Writer,
        named: &str,
        note: &str,
    ) -> Result<(), Failure> {
        let (digest, shared) = (super::digest(named)?, &writer.shared);
        let _turn = shared.turn(writer.repository(), self.0).await;
        let mut commit = writer.begin();
        let pushed = writer.head(&self.blob(&digest)).await?.map(|info| info.modified);
        let clock = shared.clock_history();
        if pushed.is_some_and(|pushed| !clock.has_elapsed(pushed, shared.config.keep_unused)) {
            self.collect_later(&mut commit, &digest).await?;
        } else {
            self.drop_unless_held(&mut commit, &digest).await?;
        }
        commit.delete(note)?;
        commit.finish(&[]).await
    }

    pub(super) async fn drop_unless_held(
        self,
        commit: &mut Commit<'_>,
        digest: &Digest,
    ) -> Result<(), Failure> {
        let (path, holds) = (self.blob(digest), self.hold(digest, ""));
        if commit.writer.first(&holds, 1).await?.is_empty() {
            commit.require_empty(&holds);
            commit.delete_hint(digest, &path).await?;
            commit.delete(&path)?;
        }
        Ok(())
    }
}
