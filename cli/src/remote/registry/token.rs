//! `coffer registry token`: an access key narrowed to one package, or to reading a repository.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{CreateAccessKey, GetPackage, TryAccess};
use coffer_types::{RepositoryName, UserName};
use serde_json::{Value, json};

use super::{RegistryArgs, repository};
use crate::output;

const READ: &str = "coffer:ReadPackage";
const PUBLISH: &str = "coffer:PublishPackage";
/// How many characters the server keeps of a key's description.
const ABOUT_MAX: usize = 200;

#[derive(Args)]
pub(super) struct TokenArgs {
    /// Repository name
    #[arg(value_parser = repository)]
    name: RepositoryName,
    /// Package that the token may read and publish
    #[arg(required_unless_present = "read_only")]
    package: Option<String>,
    /// Allow only reading: the package if one is given, else the whole repository
    #[arg(long)]
    read_only: bool,
    /// Days until the token expires
    #[arg(long, default_value_t = 90, value_parser = clap::value_parser!(u16).range(1..))]
    days: u16,
    /// User who owns the token [default: the caller]
    #[arg(long, value_parser = |name: &str| UserName::parse(name))]
    user: Option<UserName>,
}

impl RegistryArgs {
    pub(super) fn token(&self, token: &TokenArgs) -> Result<(), Failure> {
        let TokenArgs { name, package, read_only, days, user } = token;
        let (subject, policy) = match package {
            Some(package) => {
                let package = self.call(name, &GetPackage { name: package.clone(), new: true })?;
                if package.name.contains(['*', '?']) {
                    output::warn(&format!(
                        "the token covers only a package that is named exactly {}: for several \
                         packages, use `coffer key create` with a policy",
                        package.name
                    ));
                }
                (format!("{name}/{}", package.name), package.policy)
            }
            None => (name.to_string(), self.find(name)?.read_policy),
        };
        // Indexing into anything else would panic.
        let mut policy = serde_json::from_str::<Value>(&policy)
            .ok()
            .filter(|it| it["Statement"][0].is_object())
            .ok_or_else(|| Failure::failed("the server sent a policy without a statement"))?;
        let (verb, action) = if *read_only { ("Reads", READ) } else { ("Publishes", PUBLISH) };
        if *read_only {
            policy["Statement"][0]["Action"] = json!([READ]);
        }
        let create = CreateAccessKey {
            user: user.clone(),
            about: format!("{verb} {subject}").chars().take(ABOUT_MAX).collect(),
            ends: Some(crate::values::now().plus(Duration::from_hours(24 * u64::from(*days)))),
            policy: Some(format!("{policy:#}")),
            ..CreateAccessKey::default()
        };
        let key = self.call(&(), &create)?;
        // A key is never allowed more than its user. Not everybody may ask, so this is only a hint.
        let resource = policy["Statement"][0]["Resource"].as_str().unwrap_or_default().to_owned();
        let trial = TryAccess { who: key.access_key.to_string(), action: action.into(), resource };
        if self.call(&(), &trial).is_ok_and(|tried| !tried.allowed) {
            let what = if *read_only { format!("read all of {subject}") } else { "publish".into() };
            let _ = writeln!(
                std::io::stderr(),
                "coffer: this token cannot {what} until its user has a policy that allows it"
            );
        }
        self.print(&key, || format!("{}:{}\n", key.access_key, key.secret_key.expose()))
    }
}
