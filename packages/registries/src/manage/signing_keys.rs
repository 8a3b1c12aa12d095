//! Sets, generates and changes the keys that sign the indexes of a repository.

use coffer_access::{BoundSecret, ConnectionChange, Secret};
use coffer_package_types::{RepositoryKind, SourcesChange, WriteOnly};

use crate::failure::Failure;
use crate::openpgp::{self, Key, NEXT_SIGNING_SECRET, SIGNING_SECRET};
use crate::store::RepositoryCaller;

/// The changes to the repository's secrets.
pub(super) fn changes(
    caller: &RepositoryCaller,
    change: &SourcesChange,
) -> Result<Vec<ConnectionChange>, Failure> {
    let RepositoryCaller { shared, repository, .. } = caller;
    let SourcesChange { signing_key, next_signing_key, finish_key_change, .. } = change;
    let given = [signing_key.is_some(), next_signing_key.is_some(), *finish_key_change];
    if !caller.capabilities().has_signed_indexes || repository.kind() == RepositoryKind::Cache {
        let message = "only hosted Debian and RPM repositories and their groups have a signing key";
        return if given.contains(&true) { Err(Failure::invalid(message)) } else { Ok(Vec::new()) };
    }
    let connections = shared.access.connections(repository);
    let remove_next = ConnectionChange::RemoveSecret(NEXT_SIGNING_SECRET.to_owned());
    if *finish_key_change {
        let next =
            connections.secrets.get(NEXT_SIGNING_SECRET).filter(|_| given == [false, false, true]);
        let next = next.ok_or_else(|| Failure::invalid("a change of the signing key begins with --next-signing-key, and is finished in a later step"))?;
        return Ok(vec![set(SIGNING_SECRET, next.value.clone()), remove_next]);
    }
    let mut changes = Vec::new();
    match signing_key {
        Some(key) => changes.push(set(SIGNING_SECRET, checked(key)?)),
        None if connections.secrets.contains_key(SIGNING_SECRET) => {}
        None => changes.push(set(SIGNING_SECRET, openpgp::generate(shared, repository)?)),
    }
    let Some(next) = next_signing_key else { return Ok(changes) };
    changes.push(match next.0.trim() {
        "" => remove_next,
        SourcesChange::GENERATE => set(NEXT_SIGNING_SECRET, openpgp::generate(shared, repository)?),
        _ => set(NEXT_SIGNING_SECRET, checked(next)?),
    });
    Ok(changes)
}

fn checked(key: &WriteOnly) -> Result<Secret, Failure> {
    let armored = Secret::new(key.0.trim());
    Key::parse(&armored)?;
    Ok(armored)
}

fn set(name: &str, value: Secret) -> ConnectionChange {
    let secret = BoundSecret { origin: "its indexes".to_owned(), value };
    ConnectionChange::SetSecret { name: name.to_owned(), secret }
}
