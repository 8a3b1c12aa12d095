//! An upgrade gives stored policies no right that the upgrade notes do not name.
//!
//! `released_rights.txt` has a line for each action of the last release, with the policies below
//! that allowed it. At a release, replace it with what `every_gain_is_in_the_upgrade_notes` prints
//! under `--nocapture`, and empty [`NOT_ROOT`].

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::internal::DirectoryWriter;
use coffer_access::policy::{ActionName, ROOT_BY_NAME, ROOT_BY_WILDCARD, ready};
use coffer_access::{
    Identity, Principal, Repository, RepositorySettings, RepositoryTerms, Resource, User, action,
};
use coffer_types::{ObjectKey, PackageFormat, RepositoryName, Timestamp};
use serde_json::json;

use super::policies::shared;
use super::world::{House, attached, people_of, sent};

const RELEASED: &str = include_str!("released_rights.txt");

/// The actions added since the last release that do not amount to root.
const NOT_ROOT: &[&str] = &[];

/// Stored policies whose wildcards grow with the table of actions: name, element and value.
const STORED: [(&str, &str, &str); 5] = [
    ("all", "Action", "*"),
    ("coffer", "Action", "coffer:*"),
    ("create", "Action", "*:Create*"),
    ("not-s3", "NotAction", "s3:*"),
    // This one shows what users may do without any Allow.
    ("none", "Action", "kms:Decrypt"),
];

fn released() -> BTreeMap<&'static str, Vec<&'static str>> {
    let lines = RELEASED.lines().map(|line| line.split(' '));
    lines.map(|mut words| (words.next().expect("an action"), words.collect())).collect()
}

/// For each action, the policies whose user may perform it.
async fn rights() -> BTreeMap<&'static str, Vec<&'static str>> {
    let house = House::build().await;
    for (name, element, value) in STORED {
        let text = json!({"Statement": {"Effect": "Allow", element: value, "Resource": "*"}});
        house.write_policy(name, &text.to_string()).await.expect("valid");
    }
    let user = house.add_with("anna", &[], &[]).await.expect("created");
    let (owner, key) = (people_of(&house.root()).0, ObjectKey::parse("a").expect("valid"));
    let bucket = shared(owner);
    let repository = Repository {
        name: RepositoryName::parse("tools").expect("valid"),
        owner,
        format: PackageFormat::Npm,
        bucket: bucket.name().clone(),
        prefix: "tools/".to_owned(),
        created: Timestamp::default(),
        terms: RepositoryTerms {
            sources: coffer_package_types::Sources::default(),
            cleanup: coffer_package_types::CleanupRules::default(),
            is_public: false,
            may_replace: false,
            largest_file: 1,
            hosts: Vec::new(),
            settings: RepositorySettings::default(),
        },
    };
    let resource = |action: &str| match action.split_once(':') {
        _ if action::ON_PACKAGES.contains(&action) => Resource::Package(&repository, Some("a")),
        Some(("s3", _) | (_, "CreateShare")) => Resource::Object(&bucket, &key, None),
        Some((_, "EmptyBucket" | "ListBucketSweeps" | "SetBucketCompression")) => {
            Resource::Bucket(&bucket)
        }
        Some(("iam", _)) => Resource::Identity(owner, Identity::User(&user.name)),
        _ => Resource::Server,
    };
    // The built-in administrator is meant to have every right.
    let built_in = ready::ALL.into_iter().chain(ready::OF_AWS);
    let built_in = built_in.filter(|it| it.text != ready::ADMINISTRATOR.text).map(|it| it.name);
    let mut rights: BTreeMap<_, _> =
        ActionName::all().map(|it| (it.as_str(), Vec::new())).collect();
    for policy in STORED.map(|(name, ..)| name).into_iter().chain(built_in) {
        let user = User { policies: attached(&[policy], &[]).policies, ..User::clone(&user) };
        house.access.change(|directory| {
            Arc::make_mut(&mut directory.users).insert(user.id.clone(), user.clone().into());
            directory.grant();
        });
        let user = Principal::User(user.into());
        for (action, policies) in &mut rights {
            if house.access.explain(&user, (&sent(), &()), action, resource(action)).allowed {
                policies.push(policy);
            }
        }
    }
    rights
}

#[tokio::test]
async fn every_gain_is_in_the_upgrade_notes() {
    let page = include_str!("../../../../docs/operations/upgrade.md");
    let (_, notes) = page.split_once("\n### From ").expect("upgrade notes");
    let newest_notes = notes.split("\n### ").next().expect("a section");
    let (before, mut unannounced) = (released(), Vec::new());
    for (action, mut policies) in rights().await {
        println!("{}", [&[action][..], &policies].concat().join(" "));
        policies.retain(|policy| before.get(action).is_none_or(|had| !had.contains(policy)));
        assert!(policies.is_empty() || !ROOT_BY_NAME.contains(&action), "{action} {policies:?}");
        if !policies.is_empty() && !newest_notes.contains(&format!("`{action}`")) {
            unannounced.push((action, policies));
        }
    }
    assert!(unannounced.is_empty(), "name these actions in the upgrade notes: {unannounced:?}");
}

#[test]
fn every_new_action_is_classified() {
    let before = released();
    for action in ActionName::all().map(ActionName::as_str).filter(|it| !before.contains_key(it)) {
        assert!(
            ROOT_BY_NAME.contains(&action) != NOT_ROOT.contains(&action),
            "add {action} to ROOT_BY_NAME if it amounts to root, and otherwise to NOT_ROOT"
        );
    }
    assert!(ROOT_BY_WILDCARD.iter().all(|action| before[action].contains(&"coffer")));
}
