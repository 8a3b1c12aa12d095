//! Publishes the built-in samples through the routes of the schema. What exists is left as it is.

use std::sync::Arc;

use coffer_access::action::PublishPackage;
use coffer_repo_schema::builtin::{SAMPLE_TAGS, SAMPLES, Sample, SampleTag};
use coffer_repo_schema::{DocumentId, Value};
use futures::future::BoxFuture;

use super::artifacts::ArtifactRef;
use super::handle::{DeclarativeRepository, Opened};
use super::package::{Package, layout};
use super::routes::{outcome, path_fields, route};
use crate::declarative::data::View;
use crate::declarative::data::packages::counts_as_prerelease;
use crate::declarative::loaded::Loaded;
use crate::declarative::run::{RequestBody, RouteRequest, call_route};
use crate::failure::Failure;

/// What became of a sample artifact or tag.
pub struct SampleOutcome {
    /// The artifact, or the tag's intended target.
    pub sample: Sample,
    /// The tag, if it is one.
    pub tag: Option<&'static str>,
    /// The digest of the stored artifact.
    pub digest: String,
    /// Whether it is new.
    pub is_created: bool,
}

impl DeclarativeRepository {
    /// Publishes the missing samples, then sets the missing tags.
    pub fn load_samples(&self) -> BoxFuture<'_, Result<Vec<SampleOutcome>, Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.enter().await?;
            self.admit_samples(&loaded)?;
            let mut outcomes = Vec::new();
            for sample in SAMPLES {
                let loading = Box::pin(self.load_sample(&loaded, sample));
                outcomes.push(loading.await.map_err(|failure| about(&sample, failure))?);
            }
            for tag in SAMPLE_TAGS {
                let loading = Box::pin(self.load_sample_tag(&loaded, tag));
                outcomes.push(loading.await.map_err(|failure| about(&tag.target, failure))?);
            }
            Ok(outcomes)
        })
    }

    /// Finds the predictable failures before anything is published.
    fn admit_samples(&self, loaded: &Arc<Loaded>) -> Result<(), Failure> {
        let (schema, layout) = (&loaded.schema, layout(&loaded.schema)?);
        let publish = route(schema, layout.publish_route, "publish")?;
        route(schema, layout.tag_route, "tag")?;
        for sample in SAMPLES {
            let fits = Package::new(loaded, &sample.package()).and_then(|package| {
                path_fields(publish, &package.version_fields(sample.version, sample.variant)?)?;
                if !schema.versioning.allow_prerelease
                    && counts_as_prerelease(schema, sample.version)
                {
                    return Err(Failure::invalid("the schema sets allow_prerelease to false"));
                }
                Ok(package)
            });
            let package = fits.map_err(|failure| about(&sample, failure))?;
            let _ = self.asker.authorize(PublishPackage, Some(&package.name))?;
        }
        Ok(())
    }

    async fn load_sample(
        &self,
        loaded: &Arc<Loaded>,
        sample: Sample,
    ) -> Result<SampleOutcome, Failure> {
        let package = Package::new(loaded, &sample.package())?;
        if let Some(digest) = self.sample_digest(&package, sample).await? {
            return Ok(SampleOutcome { sample, tag: None, digest, is_created: false });
        }
        let route = route(&loaded.schema, package.layout.publish_route, "publish")?;
        let labels = sample.labels.iter().map(|it| (format!("label.{}", it.key), it.value.into()));
        let request = RouteRequest {
            route,
            fields: path_fields(route, &package.version_fields(sample.version, sample.variant)?)?,
            query: labels.chain([("description".into(), sample.description.into())]).collect(),
            body: RequestBody::bytes(sample.content().into()),
        };
        outcome(call_route(&self.asker, loaded, request).await?).await?;
        let digest = self.sample_digest(&package, sample).await?.unwrap_or_default();
        Ok(SampleOutcome { sample, tag: None, digest, is_created: true })
    }

    async fn load_sample_tag(
        &self,
        loaded: &Arc<Loaded>,
        SampleTag { tag, target: sample }: SampleTag,
    ) -> Result<SampleOutcome, Failure> {
        let package = Package::new(loaded, &sample.package())?;
        let document = package.tag_layout()?.document;
        let key = package.key(document, &package.tag_fields(tag)?)?;
        let is_created = self.document(&package, document, &key).await?.is_none();
        if is_created {
            let (version, variant) = (sample.version, sample.variant);
            self.set_tag(ArtifactRef { package: &package.name, version, variant }, tag).await?;
        }
        let digest = self.sample_digest(&package, sample).await?.unwrap_or_default();
        Ok(SampleOutcome { sample, tag: Some(tag), digest, is_created })
    }

    /// `None` if the sample is not published.
    async fn sample_digest(
        &self,
        package: &Package<'_>,
        sample: Sample,
    ) -> Result<Option<String>, Failure> {
        let versions = &package.layout.versions;
        let fields = package.version_fields(sample.version, sample.variant)?;
        let key = package.key(versions.document, &fields)?;
        Ok(self.document(package, versions.document, &key).await?.map(|stored| {
            let digest = stored.get(&versions.digest_field).and_then(Value::as_str);
            digest.unwrap_or_default().to_owned()
        }))
    }

    async fn document(
        &self,
        package: &Package<'_>,
        document: DocumentId,
        key: &str,
    ) -> Result<Option<Value>, Failure> {
        let reader = self.asker.read(Some(&package.name))?;
        View::new(&reader, package.loaded).get(&package.loaded.schema[document], key).await
    }
}

fn about(sample: &Sample, mut failure: Failure) -> Failure {
    let (package, version) = (sample.package(), sample.version);
    failure.message = format!("cannot load the sample {package} {version}: {failure}").into();
    failure
}
