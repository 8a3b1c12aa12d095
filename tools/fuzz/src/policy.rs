//! Policies: see [`coffer_access::fuzzing`]. Few inputs are a policy by chance, so their pieces are also
//! put into the places of one.

use coffer_access::fuzzing::policies;

/// The input as a policy, then split at `|` into the fields of one.
pub fn documents(text: &str) {
    policies(text, "a");
    let mut pieces = text.split('|').map(|piece| Some(piece).filter(|it| !it.is_empty()));
    let [key, resource, value, operator, name, action, who] =
        ["a", "*", "1", "StringNotLike", "s3:prefix", "s3:*", "*"]
            .map(|usual| pieces.next().flatten().unwrap_or(usual));
    let policy = format!(
        r#"{{"Version": "2012-10-17", "Statement": {{"Effect": "Allow", "Action": "{action}",
        "Principal": {{"AWS": "{who}"}}, "Resource": "arn:aws:s3:::photos/{resource}",
        "Condition": {{"{operator}": {{"{name}": "{value}"}}}}}}}}"#
    );
    policies(&policy, key);
}
