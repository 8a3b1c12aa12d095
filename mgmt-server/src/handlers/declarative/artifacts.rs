//! The artifacts and tags of packages, and the samples.

use coffer_mgmt_api::{
    Artifact, Artifacts, DeleteArtifact, DeleteArtifactTag, GetArtifacts, GetPublishForm,
    LoadSamples, LoadedSample, LoadedSamples, PublishForm, SetArtifactTag,
};
use coffer_package_registries::{
    ArtifactInfo, ArtifactRef, PackageContents, Registries, end_of_dry_run,
};
use hyper::StatusCode;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for GetArtifacts {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let repository = asked.declarative(api)?;
        let PackageContents { name, description, latest, artifacts, more, tags, more_tags, rights } =
            repository.contents(&asked.what.name).await?;
        if artifacts.is_empty() && tags.is_empty() {
            let detail = format!("there is no package {name} in this repository");
            return Err(Failure::new(StatusCode::NOT_FOUND, "not-found", "Not Found", detail));
        }
        let url = repository.url(&api.place.s3);
        Ok(Reply::new(Artifacts {
            policy: Registries::publish_policy(&asked.at, &name),
            name,
            description,
            latest,
            artifacts: artifacts.into_iter().map(|info| artifact(info, &url)).collect(),
            more,
            tags,
            more_tags,
            rights,
        }))
    }
}

impl Handled for DeleteArtifact {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name: package, version, variant } = &asked.what;
        asked.declarative(api)?.delete_artifact(ArtifactRef { package, version, variant }).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for GetPublishForm {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let schema = asked.declarative(api)?.schema().await?.schema;
        let Some(packages) = &schema.packages else {
            return Ok(Reply::new(PublishForm::default()));
        };
        let placeholders: Vec<_> =
            packages.name_fields.iter().map(|field| format!("{{{field}}}")).collect();
        let fields = packages.publish_route.map(|route| schema[route].path_fields.clone());
        Ok(Reply::new(PublishForm {
            can_publish: packages.publish_route.is_some(),
            can_tag: packages.tag_route.is_some(),
            fields: fields.unwrap_or_default(),
            package_name: placeholders.join("/"),
        }))
    }
}

impl Handled for SetArtifactTag {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name: package, tag, version, variant } = &asked.what;
        asked.declarative(api)?.set_tag(ArtifactRef { package, version, variant }, tag).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteArtifactTag {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, tag, dry_run } = &asked.what;
        let repository =
            api.registries.dry_run_if(*dry_run).declarative(&asked.caller(), &asked.at)?;
        end_of_dry_run(repository.delete_tag(name, tag).await)?;
        Ok(Reply::new(()))
    }
}

impl Handled for LoadSamples {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let mut loaded = LoadedSamples::default();
        for outcome in asked.declarative(api)?.load_samples().await? {
            let list = if outcome.tag.is_some() { &mut loaded.tags } else { &mut loaded.artifacts };
            list.push(LoadedSample {
                name: outcome.sample.package(),
                version: outcome.sample.version.to_owned(),
                variant: outcome.sample.variant.to_owned(),
                tag: outcome.tag.unwrap_or_default().to_owned(),
                digest: outcome.digest,
                created: outcome.is_created,
            });
        }
        Ok(Reply::new(loaded))
    }
}

fn artifact(info: ArtifactInfo, repository_url: &str) -> Artifact {
    let ArtifactInfo { version, variant, digest, size, published, by, description, labels, path } =
        info;
    let url = path.map(|path| [repository_url, &path].concat()).unwrap_or_default();
    Artifact { version, variant, digest, size, published, by, description, labels, url }
}
