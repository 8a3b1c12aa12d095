//! RPM packages, in the repository format that dnf and zypper read. The details of a version are its epoch.

pub(crate) mod addresses;
pub(crate) mod cached;
mod entries;
pub(crate) mod header;
mod import;
mod index;
mod repodata;
mod upload;

use coffer_package_types::{RepositoryKind, Setup};
use coffer_storage_engine::object::StoredHeader;
use futures::future::BoxFuture;

use crate::conventions::{self, Conventions, KEY, Place, SECRET};
use crate::facts::parse_details;
use crate::failure::{Failure, quoted};
use crate::format::{
    Caching, ErrorReport, Format, Importing, Management, Route, download, plain_text,
};
use crate::openpgp;
use crate::profile::Profile;
use crate::record::{Record, Version};
use crate::service::{self, Answer, Call, Inbound};
use crate::text::is_word;

pub(crate) struct Rpm;

impl Format for Rpm {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        service::with_reason(plain_text(error.status, error.message), error.message)
    }
}

impl Management for Rpm {}

impl Conventions for Rpm {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "RPM packages",
            has_capitals: true,
            has_index: true,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        crate::text::extension(path) == "metadata"
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        is_word(name, "._+-").then(|| name.to_owned()).ok_or_else(|| {
            Failure::invalid(format!(
                "the name of a package has A-Z a-z 0-9 . _ + -, not {}",
                quoted(name)
            ))
        })
    }

    fn canonical_version(&self, version: &str) -> String {
        version.to_owned()
    }

    fn built_from(&self, version: &str) -> Option<String> {
        Some(version.rsplit_once('-')?.0.to_owned())
    }

    fn is_prerelease(&self, version: &str) -> bool {
        version.split('-').next().is_some_and(|it| it.contains('~'))
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        record.versions.iter().max_by_key(|it| {
            (
                it.yanked.is_none(),
                parse_details::<u32>(it.details.as_deref()),
                rpm_version::Evr::parse(&it.version),
            )
        })
    }

    fn install(&self, _: &Place<'_>, name: &str, latest: &str) -> String {
        format!("dnf install {name}-{latest}")
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let (name, url) = (place.name(), place.url());
        let checks = match place.repository.kind() {
            RepositoryKind::Cache => "gpgcheck=1".to_owned(),
            _ => format!("repo_gpgcheck=1\ngpgcheck=0\ngpgkey={url}/key.asc"),
        };
        let mut lines = vec![
            format!("# As root:\n(umask 077; cat > /etc/yum.repos.d/{name}.repo) <<EOF"),
            format!(
                "[{name}]\nname={name}\nbaseurl={url}\nusername={KEY}\npassword={SECRET}\n{checks}\nEOF"
            ),
            place.upload_hint("PACKAGE.rpm", "upload/"),
        ];
        let hint = "# If the upstream has repodata in a subdirectory, append that to baseurl.";
        lines.extend((!place.is_hosted()).then(|| hint.to_owned()));
        vec![conventions::setup("dnf", &lines)]
    }
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    match (call.method(), &segments[..], Rpm.route(&segments)) {
        ("GET", ["key.asc"] | [.., "repodata", "repomd.xml.key"], _) => openpgp::serve_key(call),
        // A group lists hosted packages in each directory of its upstreams.
        ("GET", [.., "packages", name], Some(Route::File(item))) => {
            download(call.is("RpmDownload"), &item, &format!("packages/{name}")).await
        }
        ("GET", [directory @ .., "repodata", _], Some(Route::Index)) => {
            Box::pin(index::serve(call.is("RpmIndex"), &[directory, &[""]].concat().join("/")))
                .await
        }
        ("PUT" | "POST", ["upload"] | ["upload", _], _) => {
            Box::pin(upload::upload(call.is("RpmUpload"), body)).await
        }
        ("PUT" | "POST", ..) => Err(Failure::invalid("upload a package to upload/")),
        _ => Err(Failure::no_path()),
    }
}
