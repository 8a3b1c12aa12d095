//! Validates changes to the settings of caches and groups, and derives the secrets that go with them.

use std::collections::BTreeSet;

use coffer_access::action::DeletePackage;
use coffer_access::{BoundSecret, ConnectionChange, Repository, RepositoryTerms, Secret};
use coffer_connectors::guarded::{GuardedClient, Reach, Target};
use coffer_package_types::{
    AdvisoryProfile, AdvisorySeverity, Capabilities, CleanupRules, RepositoryKind, Sources,
    SourcesChange,
};
use coffer_types::{PackageFormat, Timestamp};

use super::{old_paths, patterns, signing_keys};
use crate::advisories::Exception;
use crate::cache::{PROXY_SECRET, UPSTREAM_SECRET};
use crate::declarative::upstream::settings::{admit_private, authorize_approval, check_secret};
use crate::failure::{Failure, quoted};
use crate::group::Members;
use crate::json;
use crate::openpgp;
use crate::store::{RepositoryCaller, Writer};
use crate::text::is_word;

const MEMBERS_MAX: usize = 16;
pub(super) const PATTERNS_MAX: usize = 1_000;
/// The record of a repository must fit into one command.
const BYTES_MAX: usize = 192 << 10;

/// The settings after a change, in their canonical spelling.
pub(super) fn apply(
    format: PackageFormat,
    old: &Sources,
    change: &SourcesChange,
    now: Timestamp,
) -> Result<Sources, Failure> {
    let text = |new: Option<&String>, old: &String| new.unwrap_or(old).trim().to_owned();
    let url = |new: Option<&String>, old: &String| upstream_url(&text(new, old));
    let patterns = |new: Option<&Vec<String>>, old: &[String]| {
        for pair in new.into_iter().flat_map(|all| all.windows(2)) {
            if !old.contains(&pair[1]) {
                patterns::check_follows(pair[0].trim(), pair[1].trim())?;
            }
        }
        list(new, old, &|text| patterns::pattern(format, text))
    };
    let upstream = url(change.upstream.as_ref(), &old.upstream)?;
    let is_new_cache = old.upstream.is_empty() && !upstream.is_empty();
    let is_new_http_cache = is_new_cache && Capabilities::of(format).has_http_caching;
    let is_new_group = old.members.is_empty() && change.members.iter().flatten().next().is_some();
    Ok(Sources {
        upstream,
        upstream_user: text(change.upstream_user.as_ref(), &old.upstream_user),
        credential_origins: list(
            change.credential_origins.as_ref(),
            &old.credential_origins,
            &origin,
        )?,
        upstream_ca: text(change.upstream_ca.as_ref(), &old.upstream_ca),
        upstream_keys: text(change.upstream_keys.as_ref(), &old.upstream_keys),
        proxy: change
            .proxy
            .as_ref()
            .map_or_else(|| old.proxy.clone(), |it| without_user(it.0.trim())),
        checksum_database: url(change.checksum_database.as_ref(), &old.checksum_database)?,
        list_seconds: change.list_seconds.unwrap_or(if is_new_cache {
            Sources::LIST_SECONDS
        } else {
            old.list_seconds
        }),
        offline: change.offline.unwrap_or(old.offline),
        min_age_seconds: change.min_age_seconds.unwrap_or(old.min_age_seconds),
        min_age_exempt: patterns(change.min_age_exempt.as_ref(), &old.min_age_exempt)?,
        allow: patterns(change.allow.as_ref(), &old.allow)?,
        block: patterns(change.block.as_ref(), &old.block)?,
        members: change.members.as_ref().unwrap_or(&old.members).clone(),
        claims: list(change.claims.as_ref(), &old.claims, &|it| patterns::claim(format, it))?,
        architectures: list(change.architectures.as_ref(), &old.architectures, &architecture)?,
        merge_hosted: change.merge_hosted.unwrap_or(old.merge_hosted || is_new_group),
        merge_upstream: list(change.merge_upstream.as_ref(), &old.merge_upstream, &|it| {
            patterns::name(format, it)
        })?,
        assignments: list(change.assignments.as_ref(), &old.assignments, &|it| {
            patterns::assignment(format, it)
        })?,
        search_upstream: change.search_upstream.unwrap_or(old.search_upstream),
        trust_unsigned: change.trust_unsigned.unwrap_or(old.trust_unsigned),
        http_caching: change.http_caching.unwrap_or(old.http_caching || is_new_http_cache),
        immutable: list(change.immutable.as_ref(), &old.immutable, &patterns::path)?,
        protect: list(change.protect.as_ref(), &old.protect, &patterns::version)?,
        protect_read_days: change.protect_read_days.unwrap_or(old.protect_read_days),
        old_paths: list(change.old_paths.as_ref(), &old.old_paths, &old_paths::old_path)?,
        ..advisory_settings(format, old, change, now)?
    })
}

/// Only the settings that are about advisories.
fn advisory_settings(
    format: PackageFormat,
    old: &Sources,
    change: &SourcesChange,
    now: Timestamp,
) -> Result<Sources, Failure> {
    let feed = match change.advisory_feed.as_ref().unwrap_or(&old.advisory_feed).trim() {
        "" => String::new(),
        url => named_base("the advisory feed", url)?.to_string(),
    };
    let severity = change.block_severity.as_deref().map(AdvisorySeverity::parse_threshold);
    let mut exceptions =
        list(change.advisory_exceptions.as_ref(), &old.advisory_exceptions, &|it| {
            patterns::exception(format, it, now)
        })?;
    // A later entry renews or shortens an earlier one.
    let mut subjects = BTreeSet::new();
    exceptions.reverse();
    exceptions.retain(|it| subjects.insert(Exception::parse(it).map(|it| it.subject.to_owned())));
    exceptions.reverse();
    Ok(Sources {
        advisory_feed: feed,
        advisory_interval_seconds: change
            .advisory_interval_seconds
            .unwrap_or(old.advisory_interval_seconds),
        block_malware: change.block_malware.unwrap_or(old.block_malware),
        block_severity: severity.unwrap_or(Ok(old.block_severity)).map_err(Failure::invalid)?,
        advisory_exceptions: exceptions,
        ..Sources::default()
    })
}

fn upstream_url(text: &str) -> Result<String, Failure> {
    if text.is_empty() {
        return Ok(String::new());
    }
    Ok(base(text.trim_start_matches("sparse+"))?.to_string().trim_end_matches('/').to_owned())
}

fn architecture(text: &str) -> Result<String, Failure> {
    is_word(text, "-")
        .then(|| text.to_owned())
        .ok_or_else(|| Failure::invalid(format!("{} is not an architecture", quoted(text))))
}

/// A list after a change, without duplicates. Stored entries stay, even if today's rules reject them.
fn list(
    new: Option<&Vec<String>>,
    old: &[String],
    spell: &dyn Fn(&str) -> Result<String, Failure>,
) -> Result<Vec<String>, Failure> {
    let Some(new) = new else { return Ok(old.to_vec()) };
    if new.len() > PATTERNS_MAX {
        return Err(too_many_entries());
    }
    let mut entries = Vec::new();
    for text in new.iter().map(|it| it.trim()).filter(|it| !it.is_empty()) {
        let entry = if old.iter().any(|it| it == text) { text.to_owned() } else { spell(text)? };
        if !entries.contains(&entry) {
            entries.push(entry);
        }
    }
    Ok(entries)
}

pub(super) fn too_many_entries() -> Failure {
    Failure::invalid(format!("a list has at most {PATTERNS_MAX} entries"))
}

fn origin(url: &str) -> Result<String, Failure> {
    if url.contains('*') {
        return Err(Failure::invalid("a credential origin has no wildcards: name each server"));
    }
    Ok(base(url)?.origin())
}

fn base(url: &str) -> Result<Target, Failure> {
    named_base("a URL of the upstream", url)
}

fn named_base(what: &str, url: &str) -> Result<Target, Failure> {
    let invalid = |why: String| Failure::invalid(format!("{what} is not valid: {why}"));
    let target = Target::base(url).map_err(|error| invalid(error.to_string()))?;
    target.check_literal(Reach::Private).map_err(|error| invalid(error.to_string()))?;
    Ok(target)
}

fn without_user(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + 3));
    [scheme, rest.rsplit('@').next().unwrap_or_default()].concat()
}

/// Rejects what the repository would not obey.
pub(super) fn check(
    caller: &RepositoryCaller,
    old: &RepositoryTerms,
    new: &RepositoryTerms,
) -> Result<(), Failure> {
    let (sources, kind, capabilities) = (&new.sources, new.sources.kind(), caller.capabilities());
    let (is_cache, is_group) = (kind == RepositoryKind::Cache, kind == RepositoryKind::Group);
    let of_cache = Sources {
        members: Vec::new(),
        claims: Vec::new(),
        architectures: Vec::new(),
        merge_hosted: false,
        merge_upstream: Vec::new(),
        assignments: Vec::new(),
        search_upstream: false,
        protect: Vec::new(),
        protect_read_days: 0,
        old_paths: Vec::new(),
        ..sources.clone()
    };
    let distinct: BTreeSet<_> = sources.members.iter().collect();
    #[rustfmt::skip]
    let problems = [
        (kind != caller.repository.kind(),
            "a repository stays hosted, a cache or a group: create another one"),
        (kind != RepositoryKind::Hosted && !capabilities.has_caches,
            "this format has no caches or groups"),
        (is_cache && !sources.members.is_empty(),
            "a repository has either an upstream or members"),
        (!is_cache && of_cache != Sources::default(),
            "the settings of an upstream, and the rules for its releases, belong to a cache"),
        (sources.allow.iter().chain(&sources.min_age_exempt).any(|it| it.contains("@sha256:")),
            "only the block list can name a digest"),
        (sources.has_advisory_settings() && AdvisoryProfile::of(caller.repository.format).ecosystem.is_none(),
            super::advisories::ONLY_CACHES),
        (old.sources.kind() == RepositoryKind::Cache && !old.is_public && new.is_public && caller.format().profile().has_gated_packages,
            "this cache may hold private or gated models, which its pages would reveal: create a public one"),
        (!is_group && !sources.claims.is_empty(),
            "only a group has claims"),
        (distinct.contains(&caller.repository.name),
            "a group cannot contain itself"),
        (distinct.len() < sources.members.len() || distinct.len() > MEMBERS_MAX,
            "a group has at most 16 members, and each only once"),
        (!sources.architectures.is_empty() && (is_cache || !capabilities.has_architectures),
            "only hosted Debian repositories and their groups have architectures"),
        (!sources.checksum_database.is_empty() && !capabilities.has_checksum_database,
            "only a Go cache has a checksum database"),
        (!sources.upstream_keys.is_empty() && !capabilities.has_signed_indexes,
            "only Debian and RPM caches have upstream keys"),
        (json::bytes(sources).len() > BYTES_MAX,
            "certificates, keys and lists have at most 192 KiB together"),
        (sources.upstream_ca.contains("PRIVATE KEY"),
            "the CA must not contain a private key"),
        (sources.upstream_user.contains(|c: char| c == ':' || c.is_control()),
            "the user of an upstream is one line without a colon"),
        (kind != RepositoryKind::Hosted && (new.may_replace != old.may_replace || !new.settings.notify.is_empty()),
            "only a hosted repository replaces versions or sends mail"),
        (is_group && (new.settings.website || new.settings.statistics || new.largest_file != old.largest_file),
            "pages, statistics and size limits are those of a group's members"),
    ];
    reject_first(&problems)?;
    check_options(capabilities, new)?;
    old_paths::check(caller.repository.format, &sources.old_paths)?;
    check_assignments(caller, sources)
}

fn reject_first(problems: &[(bool, &'static str)]) -> Result<(), Failure> {
    let first = problems.iter().find(|(is_wrong, _)| *is_wrong);
    first.map_or(Ok(()), |(_, message)| Err(Failure::invalid(*message)))
}

fn check_options(capabilities: Capabilities, new: &RepositoryTerms) -> Result<(), Failure> {
    let (sources, kind) = (&new.sources, new.sources.kind());
    let chooses_members = sources.merge_hosted
        || sources.search_upstream
        || !(sources.merge_upstream.is_empty() && sources.assignments.is_empty());
    let protects = !sources.protect.is_empty() || sources.protect_read_days > 0;
    #[rustfmt::skip]
    let problems = [
        (chooses_members && kind != RepositoryKind::Group,
            "only a group merges versions, assigns names and passes searches on"),
        (sources.search_upstream && !capabilities.has_search,
            "only groups for npm, Cargo and NuGet can pass searches on"),
        (sources.trust_unsigned && !(capabilities.has_signed_indexes && sources.upstream_keys.is_empty()),
            "only a Debian or RPM cache without upstream keys can trust unsigned indexes"),
        (sources.http_caching && !capabilities.has_http_caching,
            "only a cache of plain files has HTTP caching"),
        (!sources.immutable.is_empty() && !sources.http_caching,
            "only a cache of plain files with --http-caching has immutable paths"),
        (protects && (kind != RepositoryKind::Hosted || capabilities.has_schema),
            "only a hosted repository with clean-up rules can protect versions from them"),
        (sources.protect_read_days > 0 && !new.settings.statistics,
            "protecting what was read needs statistics to be on"),
    ];
    reject_first(&problems)
}

fn check_assignments(caller: &RepositoryCaller, sources: &Sources) -> Result<(), Failure> {
    let mut patterns = BTreeSet::new();
    for (pattern, member) in sources.assignments.iter().filter_map(|it| it.split_once('=')) {
        let is_cache = caller
            .shared
            .access
            .repository(member)
            .is_some_and(|it| it.kind() == RepositoryKind::Cache);
        let why = if !sources.members.iter().any(|it| it.as_str() == member) {
            "which is not a member"
        } else if !patterns.insert(pattern) {
            "and also to another member"
        } else if is_cache && sources.claim_of(pattern).is_some() {
            "but the group claims that name, and so never requests it upstream"
        } else {
            continue;
        };
        return Err(Failure::invalid(format!("{pattern} is assigned to {member}, {why}")));
    }
    Ok(())
}

/// Why anonymous callers can read whatever the upstream's secret can, if they can.
pub(super) fn lent_secret(
    caller: &RepositoryCaller,
    terms: &RepositoryTerms,
    has_secret: bool,
) -> Option<&'static str> {
    // An upstream with gated packages says which are private, and a public cache withholds those.
    let is_filtered =
        !terms.sources.allow.is_empty() || caller.format().profile().has_gated_packages;
    let is_public_cache = terms.is_public && terms.sources.kind() == RepositoryKind::Cache;
    (has_secret && is_public_cache && !is_filtered).then_some(
        "a public cache serves anyone all that its upstream's secret can read: keep it private, or \
         name the packages with --allow, which may be '*' if the secret reads nothing private",
    )
}

/// A cache that an earlier release made public can still be changed, and can get a new secret.
fn check_audience(
    caller: &RepositoryCaller,
    old: &RepositoryTerms,
    new: &RepositoryTerms,
    change: &SourcesChange,
) -> Result<(), Failure> {
    let connections = caller.shared.access.connections(&caller.repository);
    let had_secret = connections.secrets.contains_key(UPSTREAM_SECRET);
    let has_secret =
        change.upstream_secret.as_ref().map_or(had_secret, |it| !it.0.trim().is_empty());
    let was_lent = old.sources.upstream == new.sources.upstream
        && lent_secret(caller, old, had_secret).is_some();
    let problem = lent_secret(caller, new, has_secret).filter(|_| !was_lent);
    problem.map_or(Ok(()), |message| Err(Failure::invalid(message)))
}

/// Checks what needs other repositories or permissions. Returns the changes to the secrets.
pub(super) async fn prepare(
    caller: &RepositoryCaller,
    old: &RepositoryTerms,
    new: &RepositoryTerms,
    change: SourcesChange,
) -> Result<Vec<ConnectionChange>, Failure> {
    check(caller, old, new)?;
    check_audience(caller, old, new, &change)?;
    super::cleanup::check(caller, new, new.cleanup)?;
    if new.cleanup != old.cleanup && new.cleanup != CleanupRules::default() {
        caller.require_on_all(DeletePackage)?;
    }
    let (old, new) = (&old.sources, &new.sources);
    if new.upstream_keys != old.upstream_keys
        && !new.upstream_keys.is_empty()
        && openpgp::Keyring::parse(&new.upstream_keys).is_none()
    {
        return Err(Failure::invalid(
            "the upstream keys must be public keys from `gpg --armor --export`",
        ));
    }
    let keys = signing_keys::changes(caller, &change)?;
    let [proxy, password] =
        [change.proxy, change.upstream_secret].map(|it| it.map(|it| Secret::new(it.0.trim())));
    let filled = |text| Some(text).filter(|it: &&str| !it.is_empty());
    let proxy_url = proxy.as_ref().and_then(|it| filled(it.expose()));
    if proxy_url.is_some() {
        authorize_approval(caller, "choose a proxy")?;
    }
    GuardedClient::new(filled(&new.upstream_ca), proxy_url)
        .map_err(|error| Failure::invalid(error.to_string()))?;
    let secrets = [
        proxy.map(|it| stored(PROXY_SECRET, new.proxy.clone(), it)),
        upstream_secret(caller, old, new, password)?,
    ];
    for name in &new.members {
        let member = caller.shared.access.repository(name.as_str());
        // The commit rejects other members.
        let Some(member) = member.filter(|it| {
            (it.owner, it.format) == (caller.repository.owner, caller.repository.format)
                && !old.members.contains(name)
        }) else {
            continue;
        };
        match member.kind() {
            RepositoryKind::Hosted => {
                crate::group::reserve_earlier_names(&Writer::new(
                    &caller.shared,
                    caller.shared.store.maintain_repository(&member)?,
                    None,
                ))
                .await?;
            }
            RepositoryKind::Cache
                if caller.capabilities().has_signed_indexes
                    && member.terms.sources.upstream_keys.is_empty()
                    && !member.terms.sources.trust_unsigned =>
            {
                return Err(Failure::invalid(format!(
                    "a group signs only what it has verified: give {name} its --upstream-keys first, or --trust-unsigned"
                )));
            }
            _ => {}
        }
    }
    if !old.members.is_empty() && new.members.iter().any(|it| !old.members.contains(it)) {
        Members::of(&caller.shared, &caller.repository)?.note_held_names().await?;
    }
    Ok(secrets.into_iter().flatten().chain(keys).collect())
}

pub(super) fn require_upstreams(repository: &Repository) -> Result<(), Failure> {
    if repository.kind() == RepositoryKind::Cache || Capabilities::of(repository.format).has_schema
    {
        return Ok(());
    }
    Err(Failure::invalid(
        "besides caches, only a declarative repository has the setting for private upstreams",
    ))
}

/// Checks a new upstream, or a change of the permission for private addresses.
pub(super) fn check_private(
    caller: &RepositoryCaller,
    new: &RepositoryTerms,
    given: Option<bool>,
) -> Result<(), Failure> {
    if given.is_some() {
        require_upstreams(&caller.repository)?;
    }
    let Ok(upstream) = Target::base(&new.sources.upstream) else { return Ok(()) };
    let was_allowed = caller.shared.access.connections(&caller.repository).allow_private;
    let has_moved = !Target::base(&caller.repository.terms.sources.upstream)
        .is_ok_and(|old| old.origin() == upstream.origin());
    let feed = Target::base(&new.sources.advisory_feed).ok();
    if !given.unwrap_or(was_allowed) {
        feed.iter().try_for_each(|it| it.check_literal(Reach::Public)).map_err(|blocked| {
            Failure::invalid(format!(
                "the advisory feed is not allowed: {blocked}; to allow it, use --allow-private-upstream"
            ))
        })?;
        return upstream.check_literal(Reach::Public).map_err(|blocked| {
            Failure::invalid(format!(
                "the upstream is not allowed: {blocked}; to allow it, use --allow-private-upstream"
            ))
        });
    }
    // The permission was given for one server, not for the whole network.
    let old_feed =
        Target::base(&caller.repository.terms.sources.advisory_feed).map(|it| it.origin());
    let has_moved = has_moved
        || feed.is_some_and(|it| old_feed.ok() != Some(it.origin()))
        || new.sources.checksum_database != caller.repository.terms.sources.checksum_database;
    if has_moved || !was_allowed { admit_private(caller) } else { Ok(()) }
}

fn stored(name: &str, origin: String, value: Secret) -> ConnectionChange {
    if value.expose().is_empty() {
        return ConnectionChange::RemoveSecret(name.to_owned());
    }
    ConnectionChange::SetSecret { name: name.to_owned(), secret: BoundSecret { origin, value } }
}

/// A caller who does not know the secret must not be able to redirect or intercept it.
fn upstream_secret(
    caller: &RepositoryCaller,
    old: &Sources,
    new: &Sources,
    given: Option<Secret>,
) -> Result<Option<ConnectionChange>, Failure> {
    if new.upstream.is_empty() {
        return given.map_or(Ok(None), |_| {
            Err(Failure::invalid("only a cache has a secret for its upstream"))
        });
    }
    let origins =
        [vec![base(&new.upstream)?.origin()], new.credential_origins.clone()].concat().join(" ");
    let connections = caller.shared.access.connections(&caller.repository);
    match (&given, connections.secrets.get(UPSTREAM_SECRET)) {
        (Some(secret), _) if !secret.expose().is_empty() => check_secret(secret)?,
        (None, Some(kept))
            if kept.origin != origins
                || (&old.proxy, &old.upstream_ca) != (&new.proxy, &new.upstream_ca) =>
        {
            return Err(Failure::invalid(
                "this changes where the upstream's secret goes: give the secret again, or an empty one",
            ));
        }
        (Some(_), _) | (None, None) if !new.upstream_user.is_empty() => {
            return Err(Failure::invalid("the user of an upstream needs a secret"));
        }
        _ => {}
    }
    Ok(given.map(|it| stored(UPSTREAM_SECRET, origins, it)))
}
