//! Verifying the objects of images, and writing again what follows from manifests and from the
//! histories of tags. Both go object by object.

use coffer_package_types::Checked;

use super::manifest::Manifest;
use super::tag::History;
use super::{Image, digest};
use crate::failure::{Failure, Kind};
use crate::store::Writer;

fn wrong(message: String) -> Failure {
    Failure::new(Kind::Conflict, message)
}

impl Image<'_> {
    /// The name of the image that an object belongs to.
    pub(crate) fn owner_of(path: &str) -> Option<&str> {
        Image::of_path(path).map(|(image, ..)| image.0)
    }

    /// Fails with what is wrong about an object. One that is gone meanwhile is not wrong.
    pub(crate) async fn verify(
        writer: &Writer,
        path: &str,
        done: &mut Checked,
    ) -> Result<(), Failure> {
        let Some((image, folder, rest)) = Image::of_path(path) else { return Ok(()) };
        if !writer.has(path).await? {
            return Ok(());
        }
        match folder {
            "blobs" | "@deleted" => writer.verify(path, &digest(rest)?, done).await,
            "manifests" if rest.contains(':') => image.verify_manifest(writer, rest, done).await,
            "manifests" | "@tags" => {
                let (history, _) = History::read(writer, image, rest).await?;
                match (history.current(), folder) {
                    (Some(named), "@tags") => {
                        writer.verify(&image.manifest(rest), &digest(named)?, done).await?;
                        image.expect(writer, &image.manifest(named)).await
                    }
                    (None, "manifests") => Err(wrong(format!("{path} is a tag without a history"))),
                    _ => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }

    async fn expect(self, writer: &Writer, path: &str) -> Result<(), Failure> {
        let message = || format!("{} needs {path}, which is missing: push it again", self.0);
        writer.head(path).await?.map(drop).ok_or_else(|| wrong(message()))
    }

    async fn verify_manifest(
        self,
        writer: &Writer,
        named: &str,
        done: &mut Checked,
    ) -> Result<(), Failure> {
        let (path, digest) = (self.manifest(named), digest(named)?);
        writer.verify(&path, &digest, done).await?;
        let parts = Manifest::read(writer, &path, &digest).await?.map(|it| it.parts);
        for part in parts.iter().flatten().filter(|part| !part.is_foreign) {
            self.expect(writer, &part.path(writer, self).await?).await?;
            self.expect(writer, &self.hold(&part.digest, named)).await?;
        }
        Ok(())
    }

    /// Writes again what follows from an object.
    pub(crate) async fn reindex(
        writer: &Writer,
        path: &str,
        done: &mut Checked,
    ) -> Result<(), Failure> {
        let Some((image, folder, rest)) = Image::of_path(path) else { return Ok(()) };
        let _turn = writer.shared.turn(writer.repository(), image.0).await;
        let (named, tags) = match folder {
            "manifests" if rest.contains(':') => (digest(rest)?, Vec::new()),
            "@tags" => match History::read(writer, image, rest).await?.0.current() {
                Some(named) => (digest(named)?, vec![rest.to_owned()]),
                None => return Ok(()),
            },
            _ => return Ok(()),
        };
        if let Some(manifest) = Manifest::read(writer, &image.manifest(&named), &named).await? {
            image.put(writer, &manifest, &tags, "restored").await?;
            (done.objects, done.bytes) =
                (done.objects + 1, done.bytes + manifest.bytes.len() as u64);
        }
        Ok(())
    }
}
