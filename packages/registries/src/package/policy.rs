//! The policies that narrow an access key to a repository or to one package.

use coffer_access::Repository;
use coffer_types::RepositoryName;
use serde_json::Value;

pub(crate) fn read_all(repository: &Repository) -> String {
    policy(&["coffer:ReadPackage"], &all_packages(repository))
}

pub(crate) fn publish(repository: &RepositoryName, package: &str) -> String {
    policy(
        &["coffer:ReadPackage", "coffer:PublishPackage"],
        &resource(repository, &literal(package)),
    )
}

/// The resources of all that a repository serves, which for a group includes its members.
pub(crate) fn all_packages(repository: &Repository) -> Value {
    match &repository.terms.sources.members[..] {
        [] => resource(&repository.name, "*"),
        members => members.iter().chain([&repository.name]).map(|it| resource(it, "*")).collect(),
    }
}

fn resource(repository: &RepositoryName, package: &str) -> Value {
    format!("arn:aws:coffer:::{repository}/{package}").into()
}

fn policy(actions: &[&str], resource: &Value) -> String {
    let statement = serde_json::json!({
        "Effect": "Allow",
        "Action": actions,
        "Resource": resource,
    });
    format!("{:#}", serde_json::json!({"Version": "2012-10-17", "Statement": [statement]}))
}

/// A name as a policy resource that matches only itself. A schema may allow any character in a name.
fn literal(name: &str) -> String {
    name.replace('$', "${$}").replace('*', "${*}").replace('?', "${?}")
}
