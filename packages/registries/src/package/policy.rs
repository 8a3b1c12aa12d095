//! The policies that narrow an access key to a repository or to one package.

use coffer_types::RepositoryName;

pub(crate) fn read_all(repository: &RepositoryName) -> String {
    policy(&["coffer:ReadPackage"], repository, "*")
}

pub(crate) fn publish(repository: &RepositoryName, package: &str) -> String {
    policy(&["coffer:ReadPackage", "coffer:PublishPackage"], repository, &literal(package))
}

fn policy(actions: &[&str], repository: &RepositoryName, package: &str) -> String {
    let statement = serde_json::json!({
        "Effect": "Allow",
        "Action": actions,
        "Resource": format!("arn:aws:coffer:::{repository}/{package}"),
    });
    format!("{:#}", serde_json::json!({"Version": "2012-10-17", "Statement": [statement]}))
}

/// A name as a policy resource that matches only itself. A schema may allow any character in a name.
fn literal(name: &str) -> String {
    name.replace('$', "${$}").replace('*', "${*}").replace('?', "${?}")
}
