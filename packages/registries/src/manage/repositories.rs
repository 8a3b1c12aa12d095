//! Creating, changing and listing repositories.

use std::net::IpAddr;
use std::sync::Arc;

use coffer_access::action::{self, AdministerRepository};
use coffer_access::{
    Denied, NewBucket, Repository, RepositorySettings, RepositoryTerms, Resource, RulesError,
};
use coffer_package_types::layout::{self, DEFAULT_BUCKET};
use coffer_package_types::{
    Capabilities, ChangeRepository, CleanupRules, RepositoryKind, Setup, Sources, SourcesChange,
};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ReadCondition, ReadOptions};
use coffer_types::{BucketName, ObjectKey, PackageFormat, RepositoryName};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::advisories::exception_warnings;
use super::list_edits::resolve_edits;
use super::source_settings::{self, check_private, require_upstreams};
use super::{Caller, old_paths, pattern_warnings};
use crate::conventions::{Place, add_session_token};
use crate::declarative::upstream::settings;
use crate::failure::{Failure, Kind, if_readable, quoted};
use crate::format::Initializer;
use crate::package::policy;
use crate::package::reservation::RESERVATIONS;
use crate::registries::{Registries, format_of};
use crate::store::{MARKER, Reader, RepositoryCaller, SUMMARIES, Stored, Writer};
use crate::{group, json, usage};

const HOSTS_MAX: usize = 16;

/// A repository to create.
#[derive(Debug)]
pub struct NewRepository {
    /// Its name.
    pub name: RepositoryName,
    /// Which clients it serves.
    pub format: PackageFormat,
    /// By default `packages`.
    pub bucket: Option<BucketName>,
    /// By default its name.
    pub prefix: Option<String>,
    /// Whether to serve the packages that lie there already.
    pub take_over: bool,
    /// What differs from the defaults.
    pub terms: ChangeRepository,
    /// The schema of a declarative repository; by default the built-in one.
    pub schema: Option<String>,
}

/// A repository that was created or changed.
pub struct Saved {
    /// The repository.
    pub repository: Arc<Repository>,
    /// New entries of lists that may not match what they seem to.
    pub warnings: Vec<String>,
}

/// What is at [`MARKER`].
#[derive(PartialEq, Serialize, Deserialize)]
struct Marker {
    format: PackageFormat,
    layout: u32,
    /// Keeps a hosted repository from taking over the objects of a cache, and the reverse.
    #[serde(default, skip_serializing_if = "json::is_default")]
    kind: RepositoryKind,
}

impl Marker {
    fn of(repository: &Repository) -> Self {
        Self { format: repository.format, layout: 1, kind: repository.kind() }
    }
}

/// Whether any of the [`RepositoryTerms`] is given.
fn has_terms(change: &ChangeRepository) -> bool {
    *change
        != ChangeRepository {
            allow_private_upstream: change.allow_private_upstream,
            ..ChangeRepository::default()
        }
}

/// Writes the marker, and in the same commit what the format stores in a new repository.
pub(super) async fn put_marker(
    writer: &Writer,
    creation: Option<&dyn Initializer>,
) -> Result<(), Failure> {
    let (mut commit, marker) = (writer.begin_anew(), Marker::of(writer.repository()));
    commit.put_bytes(Stored::json(MARKER), json::bytes(&marker)).await?;
    if let Some(creation) = creation {
        creation.put_initial(&mut commit).await?;
    }
    commit.finish(&[]).await
}

impl Registries {
    /// The repositories of the caller's account in which they may do anything.
    pub fn repositories<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Vec<Arc<Repository>>> {
        Box::pin(async move {
            let account = caller.principal.account().map(|account| account.id);
            let mut all = self.shared.access.repositories();
            all.retain(|it| Some(it.owner) == account);
            let mut usable = Vec::new();
            for repository in all {
                let client = RepositoryCaller::new(&self.shared, repository, caller.sender());
                if client.may(action::ReadPackage, None) && !client.is_outside_guest() {
                    usable.push(client.repository);
                }
                coffer_http_common::yield_now().await;
            }
            usable
        })
    }

    /// The URL of a repository on the port at `origin`, and how its clients are set up.
    pub fn setup(caller: &Caller, repository: &Repository, origin: &str) -> (String, Vec<Setup>) {
        let place = Place { repository, origin };
        let mut setups = format_of(repository.format).setup(&place);
        for setup in &mut setups {
            add_session_token(&mut setup.lines, &caller.principal);
        }
        (place.url(), setups)
    }

    /// The policy that narrows an access key to reading all packages of a repository.
    pub fn read_policy(repository: &Repository) -> String {
        policy::read_all(repository)
    }

    /// The policy that narrows an access key to reading and publishing one package.
    pub fn publish_policy(repository: &RepositoryName, package: &str) -> String {
        policy::publish(repository, package)
    }

    /// Creates a repository, and its bucket if that is missing.
    pub fn create<'a>(
        &'a self,
        caller: &'a Caller,
        new: NewRepository,
    ) -> BoxFuture<'a, Result<Saved, Failure>> {
        Box::pin(self.create_repository(caller, new))
    }

    async fn create_repository(
        &self,
        caller: &Caller,
        new: NewRepository,
    ) -> Result<Saved, Failure> {
        let NewRepository { name, format, bucket, prefix, take_over, mut terms, schema } = new;
        let empty = initial_terms(format, &terms.sources);
        let typed = resolve_edits(&mut terms, format, &empty)?;
        let lacks_signatures =
            Capabilities::of(format).has_signatures && terms.settings.signatures.is_none();
        let allows_private = terms.allow_private_upstream;
        require_schema(format, schema.is_some(), "a schema")?;
        let owner = caller.principal.account().ok_or(Denied::Anonymous)?.id;
        let bucket =
            bucket.unwrap_or_else(|| BucketName::parse(DEFAULT_BUCKET).expect("a valid name"));
        let prefix = check_prefix(prefix.as_deref().unwrap_or(name.as_str()))?;
        let (usual, sources) = (initial_terms(format, &terms.sources), terms.sources.clone());
        let (terms, created) = (self.terms(caller, format, &usual, terms)?, self.shared.now());
        let repository =
            Arc::new(Repository { name, owner, format, bucket, prefix, created, terms });
        let asker = RepositoryCaller::new(&self.shared, Arc::clone(&repository), caller.sender());
        let create = asker.authorize(AdministerRepository, None)?;
        super::settings::check(&asker, &usual.settings, &repository.terms)?;
        check_private(&asker, &repository.terms, allows_private)?;
        let secrets = source_settings::prepare(&asker, &usual, &repository.terms, sources).await?;
        let mut creation =
            format_of(format).begin_creation(&asker, schema, allows_private == Some(true)).await?;
        self.shared.repositories.check_new_repository(&create)?;
        let bucket = asker.claim_keys().await?;
        if let Some(message) = asker.exposure(&repository.terms) {
            return Err(Failure::new(Kind::Conflict, message));
        }
        let writer = asker.write(AdministerRepository, None)?;
        if mark(&writer, creation.as_deref()).await? {
            let is_replica = writer.objects.is_replica()?;
            let take_over = take_over || is_replica;
            if is_replica || !is_empty(&writer).await? {
                asker.admit_takeover(&bucket, take_over)?;
                // The default could silently be weaker than what the old repository enforced.
                if lacks_signatures {
                    return Err(Failure::invalid(
                        "the settings of the old repository are not stored with its packages: set \
                         --signatures to off, optional, required or trusted",
                    ));
                }
            }
            if let Some(creation) = &mut creation {
                creation.adopt(&asker, &writer, take_over).await?;
            }
        }
        self.shared.repositories.create_repository(create, secrets).await?;
        if repository.kind() == RepositoryKind::Cache && allows_private == Some(true) {
            settings::set_private(&asker, true).await?;
        }
        self.shared.names.forget(&repository);
        if let Some(creation) = creation {
            creation.finish(&asker).await?;
        }
        Ok(self.saved(repository, &typed))
    }

    fn saved(&self, repository: Arc<Repository>, typed: &[pattern_warnings::Typed]) -> Saved {
        let mut warnings = pattern_warnings::of_entries(&repository, typed);
        warnings.extend(old_paths::warnings(&self.shared, &repository));
        Saved { repository, warnings }
    }

    /// Whether another store writes the repository, so that it is read-only here.
    pub fn is_replica(&self, repository: &Arc<Repository>) -> bool {
        self.shared.is_replica(repository)
    }

    /// Demotes a repository to a replica, or promotes one.
    pub fn set_replica<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        is_replica: bool,
    ) -> BoxFuture<'a, Result<Arc<Repository>, Failure>> {
        Box::pin(async move {
            let asker = self.asker(caller, name)?;
            let (writer, format) =
                (asker.write(AdministerRepository, None)?, asker.repository.format);
            if writer.objects.is_replica()? != is_replica {
                writer
                    .set_replica(is_replica, json::bytes(&Marker::of(&asker.repository)).into())
                    .await?;
            }
            self.shared.names.forget(&asker.repository);
            format_of(format).forget(&asker);
            Ok(asker.repository)
        })
    }

    /// Gives a repository other terms.
    pub fn change<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        mut new: ChangeRepository,
    ) -> BoxFuture<'a, Result<Saved, Failure>> {
        Box::pin(async move {
            let asker = self.caller_of_any_account(caller, name)?;
            let (format, private) = (asker.repository.format, new.allow_private_upstream);
            // An administrator of the store decides this alone, also for another account's repository.
            if let Some(is_allowed) = private.filter(|_| !has_terms(&new)) {
                require_upstreams(&asker.repository)?;
                settings::set_private(&asker, is_allowed).await?;
                return Ok(Saved { repository: asker.repository, warnings: Vec::new() });
            }
            let change = asker.authorize(AdministerRepository, None)?;
            let typed = resolve_edits(&mut new, format, &asker.repository.terms)?;
            let (old, sources) = (&asker.repository.terms, new.sources.clone());
            let terms = self.terms(caller, format, old, new)?;
            let servers = |it: &Sources| {
                [&it.upstream, &it.checksum_database, &it.advisory_feed].map(String::clone)
            };
            if private.is_some() || servers(&terms.sources) != servers(&old.sources) {
                check_private(&asker, &terms, private)?;
            }
            let secrets = source_settings::prepare(&asker, old, &terms, sources).await?;
            super::settings::check(&asker, &asker.repository.terms.settings, &terms)?;
            group::require_names_stay_private(&self.shared, &asker.repository, &terms).await?;
            if let Some(is_allowed) = private {
                settings::set_private(&asker, is_allowed).await?;
            }
            if terms.settings.statistics
                && !old.settings.statistics
                && !self.is_replica(&asker.repository)
            {
                // Clean-up rules count unread days from the marker's date.
                put_marker(&asker.write_urgently(AdministerRepository, None)?, None).await?;
            }
            let warning = self.upstream_warning(&asker.repository, &terms).await?;
            let unmatched = exception_warnings(&self.shared, &asker.repository, &terms.sources);
            let unmatched = unmatched.await?;
            let repository =
                self.shared.repositories.change_repository(change, terms, secrets).await?;
            let mut saved = self.saved(repository, &typed);
            saved.warnings.extend(warning.into_iter().chain(unmatched));
            // Closing a repository must not fail, even if its bucket stays open.
            saved.warnings.extend(asker.exposure(&saved.repository.terms));
            Ok(saved)
        })
    }

    /// Stored files are never requested again, so they can contradict the lists of a new upstream.
    async fn upstream_warning(
        &self,
        old: &Arc<Repository>,
        new: &RepositoryTerms,
    ) -> Result<Option<String>, Failure> {
        if new.sources.upstream == old.terms.sources.upstream {
            return Ok(None);
        }
        let objects = self.shared.store.maintain_repository(old)?;
        let reader = Reader::new(&self.shared, (*objects).clone());
        let held = if_readable(reader.first(SUMMARIES, 1).await)?.unwrap_or_default();
        Ok((!held.is_empty()).then(|| {
            "the cache keeps serving the files of its previous upstream: unless the new one has \
             the same files, create a new cache"
                .to_owned()
        }))
    }

    fn terms(
        &self,
        caller: &Caller,
        format: PackageFormat,
        old: &RepositoryTerms,
        new: ChangeRepository,
    ) -> Result<RepositoryTerms, Failure> {
        let hosts = new.hosts.map(|all| all.iter().map(|host| self.check_host(host)).collect());
        let hosts: Vec<_> = hosts.unwrap_or_else(|| Ok(old.hosts.clone()))?;
        if hosts.len() > HOSTS_MAX {
            return Err(Failure::invalid(format!(
                "a repository has at most {HOSTS_MAX} host names"
            )));
        }
        let sources =
            source_settings::apply(format, &old.sources, &new.sources, self.shared.now())?;
        // A host name or a path takes all requests that come by it, also those of other accounts.
        let has_new_address = hosts != old.hosts || sources.old_paths != old.sources.old_paths;
        let account = caller.principal.account().map(|account| account.id);
        if has_new_address && account != self.shared.access.root().map(|root| root.id) {
            return Err(Denied::NotRoot.into());
        }
        Ok(RepositoryTerms {
            is_public: new.public.unwrap_or(old.is_public),
            may_replace: new.replace.unwrap_or(old.may_replace),
            largest_file: new.largest_file.unwrap_or(old.largest_file),
            hosts,
            settings: super::settings::apply(old.settings.clone(), new.settings),
            sources,
            cleanup: new.cleanup.unwrap_or(old.cleanup),
        })
    }

    fn check_host(&self, host: &str) -> Result<String, Failure> {
        let (config, name) = (&self.shared.config, host.trim_end_matches('.').to_ascii_lowercase());
        let is_label = |it: &str| {
            (1..64).contains(&it.len())
                && it.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'-')
        };
        let is_below = |domain: &String| name == *domain || name.ends_with(&format!(".{domain}"));
        let of_url =
            config.url.as_deref().and_then(|url| url.split("://").nth(1)?.split(':').next());
        let why = if name.len() > 253 || !name.split('.').all(is_label) {
            "is not a host name such as npm.example.com"
        } else if config.domains.iter().any(is_below) {
            "would also name a bucket (s3.domains): choose a name in another domain"
        } else if name == "localhost"
            || name.parse::<IpAddr>().is_ok()
            || config.names.contains(&name)
            || of_url == Some(&name)
        {
            "is an address of the whole store: choose a name for this repository alone"
        } else {
            return Ok(name);
        };
        Err(Failure::invalid(format!("{} {why}", quoted(host))))
    }
}

fn initial_terms(format: PackageFormat, sources: &SourcesChange) -> RepositoryTerms {
    let (profile, mut settings) =
        (format_of(format).profile(), RepositorySettings::initial(format));
    if sources.members.as_ref().is_some_and(|it| !it.is_empty()) {
        (settings.website, settings.statistics) = (false, false);
    }
    RepositoryTerms {
        is_public: false,
        may_replace: profile.may_replace,
        largest_file: profile.largest_file,
        hosts: Vec::new(),
        settings,
        sources: Sources::default(),
        cleanup: CleanupRules::default(),
    }
}

/// Rejects a setting that the format would ignore.
fn require_schema(format: PackageFormat, is_given: bool, what: &str) -> Result<(), Failure> {
    if is_given && !Capabilities::of(format).has_schema {
        let message =
            format!("only a declarative repository has {what}, not one of the format {format}");
        return Err(Failure::invalid(message));
    }
    Ok(())
}

/// Whether a repository's keys hold nothing that was published.
pub(super) async fn is_empty(writer: &Writer) -> Result<bool, Failure> {
    if has_only_bookkeeping(writer).await? {
        return Ok(true);
    }
    format_of(writer.repository().format).is_unused(writer).await
}

/// Whether there is nothing but the marker, statistics, which a mere search leaves behind, and the
/// digests of purged versions.
async fn has_only_bookkeeping(writer: &Writer) -> Result<bool, Failure> {
    let is_bookkeeping = |path: &String| {
        path == MARKER || path.starts_with(usage::PREFIX) || path.starts_with(RESERVATIONS)
    };
    let mut after = None;
    loop {
        let page = writer.list(("", ""), after.as_deref(), 100).await?;
        if !page.paths.iter().all(is_bookkeeping) {
            return Ok(false);
        }
        after = page.next;
        if after.is_none() {
            return Ok(true);
        }
    }
}

fn check_prefix(prefix: &str) -> Result<String, Failure> {
    layout::check_prefix(prefix)
        .map_err(|error| Failure::invalid(format!("{error}, not {}", quoted(prefix))))
}

impl RepositoryCaller {
    /// Makes the bucket of a new repository if it is missing. A repository opens its keys, so whoever
    /// makes it has to be allowed to read and write them through S3.
    async fn claim_keys(&self) -> Result<BucketRef, Failure> {
        let (Repository { owner, bucket: name, .. }, store) =
            (&*self.repository, &self.shared.store);
        if let Err(BucketError::NotFound(_)) = store.bucket(name) {
            let create = CreateBucket {
                name: name.clone(),
                owner: *owner,
                location: None,
                object_lock: false,
            };
            let create = self.authorize_in_s3(action::CreateBucket, NewBucket::from(create))?;
            match self
                .shared
                .bucket_settings
                .create_bucket(&self.shared.store, create, &self.headers)
                .await
            {
                Ok(_) | Err(RulesError::Bucket(BucketError::Exists { .. })) => {}
                Err(error) => return Err(error.into()),
            }
        }
        let bucket = store.bucket(name)?;
        if bucket.owner != *owner {
            let message =
                format!("the bucket {name} belongs to another account: name one with --bucket");
            return Err(Failure::new(Kind::Conflict, message));
        }
        let marker = self.marker_in(BucketRef::from(&bucket));
        let _ = self.authorize_in_s3(action::GetObject, &marker)?;
        let _ = self.authorize_in_s3(action::PutObject, &marker)?;
        Ok(marker.bucket)
    }

    /// A request for the marker, which stands for all keys of the repository.
    fn marker_in(&self, bucket: BucketRef) -> GetObject {
        let key = [self.repository.prefix.as_str(), MARKER].concat();
        GetObject {
            bucket,
            key: ObjectKey::parse(key).expect("a prefix leaves room for it"),
            version: None,
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        }
    }

    /// Why the repository is not private although these terms say so.
    fn exposure(&self, terms: &RepositoryTerms) -> Option<String> {
        let Repository { bucket, prefix, .. } = &*self.repository;
        let marker = self.marker_in(BucketRef::from(&self.shared.store.bucket(bucket).ok()?));
        let object = Resource::Object(&marker.bucket, &marker.key, None);
        let is_open = self.shared.access.is_public_by_policy(&self.sent, object);
        (is_open && !terms.is_public).then(|| {
            format!(
                "anyone can read {bucket}/{prefix} through S3, so a repository there is not private: \
                 change the bucket's policy, use another bucket, or pass --public true"
            )
        })
    }

    /// Whoever could write to the bucket may have put those packages there, and a policy may be
    /// keeping them from the sender.
    fn admit_takeover(&self, bucket: &BucketRef, is_wanted: bool) -> Result<(), Failure> {
        let place = format!("{}/{} has packages", self.repository.bucket, self.repository.prefix);
        if !is_wanted {
            let advice =
                "choose another --prefix, or, if you know where they are from, use --take-over";
            return Err(Failure::new(Kind::Conflict, format!("{place}: {advice}")));
        }
        if self.shared.access.may_withhold(&self.principal, bucket) {
            let why = "a policy denies access to some objects: use the key of the account";
            return Err(Failure::new(Kind::Denied, format!("{place}, and {why}")));
        }
        Ok(())
    }
}

/// Marks the keys of a new repository, unless one of the same format has left them. Returns whether
/// one has.
async fn mark(writer: &Writer, creation: Option<&dyn Initializer>) -> Result<bool, Failure> {
    let Repository { format, bucket, prefix, .. } = writer.repository();
    let what = match writer.json::<Marker>(MARKER).await? {
        Some((found, _)) if found == Marker::of(writer.repository()) => return Ok(true),
        Some((found, _)) if found.format == *format => {
            format!("the objects of a {} repository", found.kind.as_str())
        }
        Some((found, _)) => format!("the objects of a repository of the format {}", found.format),
        None if writer.first("", 1).await?.is_empty() => {
            return put_marker(writer, creation).await.map(|()| false);
        }
        None => "other objects".to_owned(),
    };
    Err(Failure::new(
        Kind::Conflict,
        format!("{bucket}/{prefix} has {what}: choose another prefix"),
    ))
}
