//! Aliases: short names for Zig packages, and who may assign them.
//!
//! An alias belongs to the owners of its package, even after it is deleted, because clients still
//! ask for it. An alias of a package that the caller cannot read appears not to exist.

use coffer_access::action;
use coffer_package_types::{Alias, AliasHistory, Aliases};

use super::alias_record::{self, ALIASES, AliasRecord};
use super::checks::{Feature, Visible};
use crate::failure::{Failure, Kind, if_readable, quoted};
use crate::package::{is_administrator, is_among};
use crate::record::RECORDS;
use crate::store::{Commit, Expect, Reader, RepositoryCaller, Writer};

pub(super) const FEATURE: Feature =
    Feature { name: "aliases", is_supported: |format| format.has_aliases };
const PAGE_SIZE: usize = 200;
const SUGGESTIONS_MAX: usize = 3;

/// Why an alias was not set.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SetAliasError {
    /// The name belongs to another package. The suggestions are free names.
    #[error("{message}")]
    Taken { message: String, suggestions: Vec<String> },
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl From<SetAliasError> for Failure {
    fn from(error: SetAliasError) -> Self {
        match error {
            SetAliasError::Taken { message, .. } => Self::new(Kind::Conflict, message),
            SetAliasError::Failed(failure) => failure,
        }
    }
}

fn no_alias(name: &str) -> Failure {
    Failure::not_found(format!("this repository has no alias {}", quoted(name)))
}

fn readable(caller: &RepositoryCaller, record: &AliasRecord) -> Option<Alias> {
    record.current().filter(|alias| caller.may(action::ReadPackage, Some(&alias.package)))
}

pub(crate) async fn resolve(caller: &RepositoryCaller, name: &str) -> Result<Alias, Failure> {
    let record = AliasRecord::load(&FEATURE.require(caller)?, name).await?;
    readable(caller, &record).ok_or_else(|| no_alias(name))
}

pub(crate) async fn of_package(
    caller: &RepositoryCaller,
    name: &str,
) -> Result<Vec<Alias>, Failure> {
    FEATURE.require(caller)?;
    let package = caller.format().package(name)?;
    let reader = caller.read(Some(&package))?;
    let mut aliases = Vec::new();
    for key in alias_record::keys_of(&reader, &package).await?.data {
        let alias = AliasRecord::load(&reader, &key).await?.current();
        aliases.extend(alias.filter(|alias| alias.package == package));
    }
    Ok(aliases)
}

/// A page of all aliases, or of those of one package.
pub(crate) async fn list(
    caller: &RepositoryCaller,
    package: Option<&str>,
    after: Option<&str>,
) -> Result<Aliases, Failure> {
    let reader = FEATURE.require(caller)?;
    let mut after = after.map(alias_record::key);
    if let Some(package) = package {
        let mut aliases = of_package(caller, package).await?;
        aliases.retain(|alias| Some(alias_record::key(&alias.name)) > after);
        return Ok(Aliases { aliases, next: None });
    }
    let mut aliases = Vec::new();
    loop {
        let page = reader.list((ALIASES, ""), after.as_deref(), PAGE_SIZE).await?;
        for key in page.paths {
            aliases.extend(readable(caller, &AliasRecord::load(&reader, &key).await?));
            if aliases.len() == PAGE_SIZE {
                return Ok(Aliases { aliases, next: Some(key) });
            }
            coffer_http_common::yield_now().await;
        }
        after = page.next;
        if after.is_none() {
            return Ok(Aliases { aliases, next: None });
        }
    }
}

pub(crate) async fn history(
    caller: &RepositoryCaller,
    name: &str,
) -> Result<AliasHistory, Failure> {
    let mut history = AliasRecord::load(&FEATURE.require(caller)?, name).await?.into_history();
    let packages = history.changes.iter().map(|change| change.package.clone()).collect();
    let readable = caller.readable(packages, usize::MAX).await;
    history.changes.retain(|change| readable.contains(&change.package));
    if history.changes.is_empty() { Err(no_alias(name)) } else { Ok(history) }
}

/// Points an alias to a package. Only with `replace` is it moved from another one.
pub(crate) async fn set(
    caller: &RepositoryCaller,
    name: &str,
    package: &str,
    replace: bool,
) -> Result<Alias, SetAliasError> {
    FEATURE.require(caller)?;
    let package = caller.format().package(package)?;
    let writer = open_writer(caller, &package)?;
    // Administrators set up aliases before the packages arrive.
    if !is_administrator(caller) {
        Visible::open(caller, &package).await?;
    }
    let _turn = alias_record::turn(caller).await;
    let record = AliasRecord::load(&writer, name).await?;
    let mut commit = writer.begin();
    require_control(caller, &mut commit, &package).await?;
    if let Some(holder) = record.last_package().filter(|holder| *holder != package) {
        let may_move = controls(caller, &mut commit, holder).await?;
        if !may_move || record.current().is_some() && !replace {
            let suggestions = suggest(&writer, &record.name, &package).await?;
            return Err(taken(caller, &record, may_move, suggestions));
        }
    } else if let Some(unchanged) = record.current() {
        // After a failed write, what was read may not be durable yet.
        commit.finish(&[]).await?;
        return Ok(unchanged);
    }
    Ok(record.point(commit, &package, None).await?)
}

pub(crate) async fn delete(caller: &RepositoryCaller, name: &str) -> Result<(), Failure> {
    caller.require_owner_account()?;
    let reader = FEATURE.require(caller)?;
    let _turn = alias_record::turn(caller).await;
    let record = AliasRecord::load(&reader, name).await?;
    let alias = if is_administrator(caller) { record.current() } else { readable(caller, &record) };
    let package = alias.ok_or_else(|| no_alias(name))?.package;
    let writer = open_writer(caller, &package)?.urgent_if(true);
    let mut commit = writer.begin();
    require_control(caller, &mut commit, &package).await?;
    record.delete(commit, &package).await
}

fn open_writer(caller: &RepositoryCaller, package: &str) -> Result<Writer, Failure> {
    if is_administrator(caller) {
        caller.require_not_denied(action::PublishPackage, package)?;
        caller.write(action::AdministerRepository, None)
    } else {
        caller.write(action::PublishPackage, Some(package))
    }
}

/// Whether the caller may change the aliases of a package. The commit fails if its owners change.
async fn controls(
    caller: &RepositoryCaller,
    commit: &mut Commit<'_>,
    package: &str,
) -> Result<bool, Failure> {
    if is_administrator(caller) {
        return Ok(!caller.is_denied(action::PublishPackage, package));
    }
    let Some((record, etag)) = commit.writer.record(package).await? else { return Ok(false) };
    commit.require(&[RECORDS, package].concat(), Expect::Tag(etag))?;
    Ok(is_among(caller, &record.owners) && caller.may(action::PublishPackage, Some(package)))
}

/// Like [`controls`], to decide what is worth offering.
pub(crate) async fn may_change(caller: &RepositoryCaller, package: &str) -> Result<bool, Failure> {
    if caller.is_read_only() {
        return Ok(false);
    }
    if is_administrator(caller) {
        return Ok(!caller.is_denied(action::PublishPackage, package));
    }
    if !caller.may(action::PublishPackage, Some(package)) {
        return Ok(false);
    }
    let reader = caller.read(Some(package))?;
    let found = if_readable(reader.record(package).await)?.flatten();
    Ok(found.is_some_and(|(record, _)| is_among(caller, &record.owners)))
}

async fn require_control(
    caller: &RepositoryCaller,
    commit: &mut Commit<'_>,
    package: &str,
) -> Result<(), Failure> {
    if controls(caller, commit, package).await? {
        return Ok(());
    }
    let message = format!("only its owners may change the aliases of {package}: make a proposal");
    Err(Failure::new(Kind::Denied, message))
}

/// Free names that resemble the wanted one or the package's.
async fn suggest(reader: &Reader, wanted: &str, package: &str) -> Result<Vec<String>, Failure> {
    let (owner, repo) = package.split_once('/').unwrap_or_default();
    let named = [
        repo.to_owned(),
        format!("{owner}-{wanted}"),
        format!("{owner}-{repo}"),
        format!("{wanted}-{owner}"),
        format!("zig-{wanted}"),
    ];
    let mut candidates = named.to_vec();
    candidates.extend((2..10).map(|number| format!("{wanted}{number}")));
    let mut free = Vec::new();
    for name in candidates {
        if free.len() < SUGGESTIONS_MAX
            && alias_record::is_valid(&name)
            && !free.contains(&name)
            && AliasRecord::load(reader, &name).await?.last_package().is_none()
        {
            free.push(name);
        }
    }
    Ok(free)
}

fn taken(
    caller: &RepositoryCaller,
    record: &AliasRecord,
    may_move: bool,
    suggestions: Vec<String>,
) -> SetAliasError {
    let holder = record.last_package().filter(|it| caller.may(action::ReadPackage, Some(it)));
    let holder = holder.unwrap_or("another package");
    let state = if record.current().is_some() { "is taken by" } else { "is reserved for" };
    let remedy = if may_move { "move it with the replace option" } else { "make a proposal" };
    let mut message = format!("the alias {} {state} {holder}: {remedy}", record.name);
    if !suggestions.is_empty() {
        message = format!("{message}, or choose one of {}", suggestions.join(", "));
    }
    SetAliasError::Taken { message, suggestions }
}
