//! Uploads of packages. Their entries for the index are rendered once, and stored beside them, because
//! a list of files can be too long for a record.

use std::io;

use coffer_access::action::PublishPackage;
use coffer_types::ChecksumAlgorithm;
use maud::{Markup, html};
use rpm::{Dependency, DependencyFlags, PackageMetadata};
use serde::{Deserialize, Serialize};

use super::Rpm;
use crate::archive::{self, Source};
use crate::conventions::Conventions;
use crate::facts::{FileFacts, PackageFacts};
use crate::failure::Failure;
use crate::json;
use crate::package::Publication;
use crate::service::{self, Answer, Call, Inbound};
use crate::store::Wanted;
use crate::text::is_word;

/// The most bytes of the paths of a package's files, and of its entries.
const ENTRIES_MAX: usize = 24 << 20;

/// What is stored as `FILE.metadata`.
#[derive(Serialize, Deserialize)]
pub(super) struct Entries {
    pub(super) primary: String,
    pub(super) filelists: String,
}

struct Package {
    header: PackageMetadata,
    name: String,
    /// `VERSION-RELEASE`, as in the name of its file.
    version: String,
    architecture: String,
    path: String,
}

pub(super) async fn upload(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let staged = call.stage_file(&call.asker.staging()?, body, &[]).await?;
    let sha256 =
        crate::digest::checksum(staged.checksums(), ChecksumAlgorithm::Sha256).unwrap_or_default();
    let inspect = move |source: &Source<'_>| {
        let package = Package::of(super::header::read(source)?).ok_or_else(|| {
            io::Error::other("it has no valid name, version, release and architecture")
        })?;
        let entries = package
            .entries(&sha256, source.size)
            .map(|it| json::bytes(&it))
            .filter(|it| it.len() <= ENTRIES_MAX);
        Ok((
            package,
            entries
                .ok_or_else(|| io::Error::other("its list of files is not valid, or too long"))?,
        ))
    };
    let (staged, (package, entries)) = archive::read_staged(call.shared, staged, inspect).await?;
    let writer = call.asker.write(PublishPackage, Some(&package.name))?;
    let mut file = writer.new_file(package.path.clone(), "application/x-rpm", staged).await;
    file.details = Some(package.facts().stored());
    let Package { header, name, version, path, .. } = package;
    let entries = writer.stage_bytes(entries.into(), Wanted::artifact(None)).await?;
    let files =
        vec![file, writer.new_file(format!("{path}.metadata"), "application/json", entries).await];
    let description = header.get_summary().unwrap_or_default().to_owned();
    let details = Some(json::raw(&header.get_epoch().unwrap_or(0)));
    let edit = writer.edit(&name).await?;
    let published = edit
        .publish(Publication {
            name,
            version,
            description,
            details,
            files,
            ..Publication::default()
        })
        .await?;
    Ok(service::json(published.status(), &serde_json::json!({"path": path})))
}

/// Without the characters that XML forbids, one of which would break the index for all packages.
fn xml(markup: &Markup) -> String {
    markup.0.replace(
        |c: char| (c < ' ' && !"\t\n\r".contains(c)) || "\u{fffe}\u{ffff}".contains(c),
        " ",
    ) + "\n"
}

impl Package {
    fn of(header: PackageMetadata) -> Option<Self> {
        let name = Rpm.package(header.get_name().ok()?).ok()?;
        let parts = [header.get_version().ok()?, header.get_release().ok()?];
        let architecture =
            if header.is_source_package() { "src" } else { header.get_arch().ok()? }.to_owned();
        let is_valid = parts.iter().all(|it| is_word(it, "._+~^")) && is_word(&architecture, "_");
        let version = parts.join("-");
        let path = format!("packages/{name}-{version}.{architecture}.rpm");
        is_valid.then_some(Self { header, name, version, architecture, path })
    }

    fn facts(&self) -> FileFacts {
        let [license, homepage] =
            [self.header.get_license(), self.header.get_url()].map(|it| it.ok().map(str::to_owned));
        let required = self
            .header
            .get_requires()
            .unwrap_or_default()
            .into_iter()
            .filter(|it| Rpm.package(&it.name).is_ok());
        FileFacts {
            package: PackageFacts { license, homepage, ..PackageFacts::default() },
            dependencies: required.map(|it| (it.name, it.version)).collect(),
            entry: String::new(),
        }
    }

    fn entries(&self, sha256: &str, size: u64) -> Option<Entries> {
        let Self { header, name, architecture, .. } = self;
        let split = header.get_file_paths_split().ok().filter(|all| {
            all.iter().map(|(directory, file)| directory.len() + file.len()).sum::<usize>()
                <= ENTRIES_MAX
        })?;
        let paths: Vec<_> =
            split.into_iter().map(|(directory, file)| [directory, file].concat()).collect();
        let (version, release) = self.version.split_once('-')?;
        let version = html! { version epoch=(header.get_epoch().unwrap_or(0)) ver=(version) rel=(release) {} };
        let (built, offsets) =
            (header.get_build_time().unwrap_or(0), header.get_package_segment_offsets());
        // Dependencies on these files must resolve without the full lists.
        let is_primary = |path: &&String| {
            path.starts_with("/etc/") || path.contains("bin/") || *path == "/usr/lib/sendmail"
        };
        let primary = html! {
            package type="rpm" {
                name { (name) }
                arch { (architecture) }
                (version)
                checksum type="sha256" pkgid="YES" { (sha256) }
                summary { (header.get_summary().unwrap_or_default()) }
                description { (header.get_description().unwrap_or_default()) }
                packager { (header.get_packager().unwrap_or_default()) }
                url { (header.get_url().unwrap_or_default()) }
                time file=(built) build=(built) {}
                size package=(size) installed=(header.get_installed_size().unwrap_or(0)) {}
                location href=(self.path) {}
                format {
                    rpm:license { (header.get_license().unwrap_or_default()) }
                    rpm:vendor { (header.get_vendor().unwrap_or_default()) }
                    rpm:group { (header.get_group().unwrap_or_default()) }
                    rpm:sourcerpm { (header.get_source_rpm().unwrap_or_default()) }
                    rpm:header-range start=(offsets.header) end=(offsets.payload) {}
                    rpm:provides { (relations(header.get_provides())) }
                    rpm:requires { (relations(header.get_requires())) }
                    rpm:conflicts { (relations(header.get_conflicts())) }
                    rpm:obsoletes { (relations(header.get_obsoletes())) }
                    rpm:recommends { (relations(header.get_recommends())) }
                    rpm:suggests { (relations(header.get_suggests())) }
                    rpm:supplements { (relations(header.get_supplements())) }
                    rpm:enhances { (relations(header.get_enhances())) }
                    @for path in paths.iter().filter(is_primary) { file { (path) } }
                }
            }
        };
        let filelists = html! {
            package pkgid=(sha256) name=(name) arch=(architecture) {
                (version)
                @for path in &paths { file { (path) } }
            }
        };
        Some(Entries { primary: xml(&primary), filelists: xml(&filelists) })
    }
}

fn relations(all: Result<Vec<Dependency>, rpm::Error>) -> Markup {
    // rpm itself provides the features named `rpmlib(…)`.
    let all = all.unwrap_or_default().into_iter().filter(|it| !it.name.starts_with("rpmlib("));
    html! { @for dependency in all { (relation(&dependency)) } }
}

fn relation(Dependency { name, flags, version }: &Dependency) -> Markup {
    let comparison = match [DependencyFlags::LESS, DependencyFlags::EQUAL, DependencyFlags::GREATER]
        .map(|it| flags.contains(it))
    {
        [true, false, _] => Some("LT"),
        [true, true, _] => Some("LE"),
        [_, true, false] => Some("EQ"),
        [_, true, true] => Some("GE"),
        [_, false, true] => Some("GT"),
        _ => None,
    };
    let (epoch, rest) = version.split_once(':').unwrap_or(("0", version));
    let (version, release) =
        rest.rsplit_once('-').map_or((rest, None), |(version, release)| (version, Some(release)));
    let is_early = flags.intersects(
        DependencyFlags::PREREQ | DependencyFlags::SCRIPT_PRE | DependencyFlags::SCRIPT_POST,
    );
    html! {
        rpm:entry name=(name) flags=[comparison] epoch=[comparison.and(Some(epoch))]
            ver=[comparison.and(Some(version))] rel=[release] pre=[is_early.then_some(1)] {}
    }
}
