//! Which changes of a trust policy end the sessions of its role.

use crate::policy::TrustPolicy;

fn statement(effect: &str, action: &str, principal: &str, condition: &str) -> String {
    let condition =
        if condition.is_empty() { String::new() } else { format!(r#","Condition":{condition}"#) };
    format!(r#"{{"Effect":"{effect}","Action":"sts:{action}","Principal":{principal}{condition}}}"#)
}

fn web(effect: &str, operator: &str, subjects: &str) -> String {
    let issuer = r#"{"Federated":"arn:aws:iam::123456789012:oidc-provider/ci.test"}"#;
    let condition = format!(r#"{{"{operator}":{{"ci.test:sub":[{subjects}]}}}}"#);
    statement(effect, "AssumeRoleWithWebIdentity", issuer, &condition)
}

fn caller(name: &str, condition: &str) -> String {
    let principal = format!(r#"{{"AWS":"arn:aws:iam::123456789012:{name}"}}"#);
    statement("Allow", "AssumeRole", &principal, condition)
}

fn is_stricter(old: &[&String], new: &[&String]) -> bool {
    let [old, new] = [old, new].map(|statements| {
        let statements: Vec<_> = statements.iter().map(|it| it.as_str()).collect();
        TrustPolicy::parse(&format!(r#"{{"Statement":[{}]}}"#, statements.join(",")))
            .expect("valid")
    });
    new.is_stricter_than(&old)
}

#[test]
fn only_a_policy_that_may_admit_fewer_web_identities_is_stricter() {
    let [one, two, both] = [r#""repo:a/x""#, r#""repo:b/x""#, r#""repo:b/x","repo:a/x""#];
    let allow = |subjects| web("Allow", "StringLike", subjects);
    let deny_others = |subjects| web("Deny", "StringNotLike", subjects);
    let (first, second, all) = (allow(one), allow(two), allow(both));
    let (only_first, only_both) = (deny_others(one), deny_others(both));
    let user = caller("user/anna", "");
    for (narrow, wide) in [
        (vec![&first], vec![&all]),
        (vec![&first], vec![&second, &first]),
        (vec![&user], vec![&user, &first]),
        (vec![&all, &only_first], vec![&all]),
        (vec![&all, &only_first], vec![&all, &only_both]),
    ] {
        assert!(is_stricter(&wide, &narrow), "{narrow:?}");
        assert!(!is_stricter(&narrow, &wide), "{wide:?}");
        assert!(!is_stricter(&narrow, &narrow), "{narrow:?}");
    }
}

#[test]
fn removing_a_principal_is_stricter_only_if_its_sessions_could_go_on() {
    let agreed = r#"{"StringEquals":{"sts:ExternalId":"agreed"}}"#;
    let [anna, bert, account] = ["user/anna", "user/bert", "root"].map(|it| caller(it, ""));
    let [anna_if, bert_if, account_if] =
        ["user/anna", "user/bert", "root"].map(|it| caller(it, agreed));
    assert!(!is_stricter(&[&anna, &bert], &[&bert]));
    assert!(!is_stricter(&[&anna, &bert_if], &[&bert_if]));
    assert!(!is_stricter(&[&account], &[&anna]));
    assert!(!is_stricter(&[&anna_if], &[&anna]));
    assert!(is_stricter(&[&anna], &[&anna_if]));
    assert!(is_stricter(&[&account], &[&anna_if]));
    assert!(is_stricter(&[&anna, &account_if], &[&account_if]));
}
