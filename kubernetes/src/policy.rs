//! The bucket policy: the statements of the spec, and those that let the bucket's user in.
//!
//! The user has no policy of its own. A bucket policy is deleted with its bucket, so keys never
//! reach a later bucket of the same name, even while the controller is down.

use coffer_mgmt_api::{BucketGrant, Me, policy_from_grants};
use serde_json::{Map, Value, json};

use crate::error::Error;
use crate::objects::Binding;
use crate::store::{Store, StoreError, StoredPolicy, unless};
use crate::user;

const PRINCIPAL_ARN: &str = "aws:PrincipalArn";

/// The policy that the bucket should have.
pub(crate) fn compose(
    spec: Option<&Map<String, Value>>,
    binding: &Binding,
    me: &Me,
) -> Result<Value, Error> {
    let mut policy = Value::Object(spec.cloned().unwrap_or_default());
    let mut statements = take_statements(&mut policy);
    for statement in &mut statements {
        if is_deny(statement) {
            exempt(statement, &administrators(me))?;
        } else if !binding.spec.allow_policy_grants {
            return Err(Error::PolicyNotAllowed);
        }
    }
    let grant = BucketGrant::read_write(binding.bucket.clone(), String::new());
    let mut own: Value = serde_json::from_str(&policy_from_grants(&[grant])).expect("it is JSON");
    for mut statement in take_statements(&mut own) {
        let sid = format!("Kubernetes{}", statement["Sid"].as_str().unwrap_or_default());
        statement["Sid"] = sid.into();
        statement["Principal"] = principal(binding, me);
        statements.push(statement);
    }
    policy["Version"] = own["Version"].take();
    policy["Statement"] = statements.into();
    Ok(policy)
}

/// Removes the statements that let the bucket's user in.
pub(crate) async fn remove_user(store: &Store, binding: &Binding) -> Result<(), StoreError> {
    let own = principal(binding, &store.session().await?.me);
    retain(store, binding, |statement| statement["Principal"] != own).await
}

/// Removes the statements that let anybody else in.
pub(crate) async fn remove_grants(store: &Store, binding: &Binding) -> Result<(), StoreError> {
    let own = principal(binding, &store.session().await?.me);
    retain(store, binding, |statement| is_deny(statement) || statement["Principal"] == own).await
}

async fn retain(
    store: &Store,
    binding: &Binding,
    keeps: impl Fn(&Value) -> bool,
) -> Result<(), StoreError> {
    // After a concurrent change, it starts again. The time limit of a reconciliation ends that.
    loop {
        let stored = unless("NoSuchBucket", store.policy(&binding.bucket).await)?;
        let Some(StoredPolicy { mut document, tag }) = stored.flatten() else { return Ok(()) };
        let mut statements = take_statements(&mut document);
        if statements.iter().all(&keeps) {
            return Ok(());
        }
        statements.retain(&keeps);
        let has_statements = !statements.is_empty();
        document["Statement"] = statements.into();
        let set = store.set_policy(&binding.bucket, has_statements.then_some(&document), tag).await;
        if unless("PreconditionFailed", set)?.is_some() {
            return Ok(());
        }
    }
}

fn take_statements(policy: &mut Value) -> Vec<Value> {
    policy.get_mut("Statement").map(Value::take).map_or_default(into_list)
}

/// The policy language takes a single value for a list of one.
fn into_list(value: Value) -> Vec<Value> {
    match value {
        Value::Array(values) => values,
        Value::Null => Vec::new(),
        single => vec![single],
    }
}

fn is_deny(statement: &Value) -> bool {
    statement["Effect"] == "Deny"
}

fn principal(binding: &Binding, me: &Me) -> Value {
    json!({ "AWS": format!("arn:aws:iam::{}:user/{}", me.account_number, user::name(binding)) })
}

/// Patterns for the account's own keys, and for the controller's user with or without a path.
fn administrators(me: &Me) -> Vec<Value> {
    let users = me.user.iter().flat_map(|name| [format!("user/{name}"), format!("user/*/{name}")]);
    let all = users.chain(["root".to_owned()]);
    all.map(|name| format!("arn:aws:iam::{}:{name}", me.account_number).into()).collect()
}

/// Keeps a `Deny` from locking these principals out.
fn exempt(statement: &mut Value, patterns: &[Value]) -> Result<(), Error> {
    let keys = child(statement, "Condition").and_then(|it| child(it, "ArnNotLike"));
    let keys = keys.and_then(Value::as_object_mut);
    let keys = keys.ok_or_else(|| Error::invalid_spec("a Condition of the policy is malformed"))?;
    // Condition keys ignore case. A negated condition holds if none of its values matches.
    let mut values = Vec::new();
    keys.retain(|key, value| {
        let is_same = key.eq_ignore_ascii_case(PRINCIPAL_ARN);
        if is_same {
            values.extend(into_list(value.take()));
        }
        !is_same
    });
    values.extend_from_slice(patterns);
    keys.insert(PRINCIPAL_ARN.to_owned(), values.into());
    Ok(())
}

/// A field of an object, which is added as an empty object if it is missing.
fn child<'a>(parent: &'a mut Value, name: &str) -> Option<&'a mut Value> {
    Some(parent.as_object_mut()?.entry(name).or_insert_with(|| json!({})))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exemption_joins_the_conditions_of_the_statement() {
        let tls = json!({"aws:SecureTransport": "false"});
        let mut statement =
            json!({"Condition": {"Bool": tls, "ArnNotLike": {"AWS:principalarn": "theirs"}}});
        exempt(&mut statement, &["ours".into()]).unwrap();
        let expected = json!({"Bool": tls, "ArnNotLike": {PRINCIPAL_ARN: ["theirs", "ours"]}});
        assert_eq!(statement["Condition"], expected);
    }

    #[test]
    fn a_malformed_condition_is_an_error() {
        for condition in [json!("text"), json!(null), json!({"ArnNotLike": []})] {
            assert!(exempt(&mut json!({ "Condition": condition }), &[]).is_err(), "{condition}");
        }
    }
}
