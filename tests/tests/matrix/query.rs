//! The callers against the IAM and STS APIs. The IAM actions are those of
//! `docs/identity/iam-api.md`.

use coffer_tests::{Keys, Request, Response, Server, Signer};

use super::callers::{Caller, Others};
use super::temporary::{self, Session, TOKEN_HEADER};
use super::{POLICY, Results, web_identity};

const MANUAL: &str = include_str!("../../../docs/identity/iam-api.md");
const STS_ACTIONS: [&str; 5] = [
    "GetCallerIdentity",
    "GetSessionToken",
    "GetFederationToken",
    "AssumeRole",
    "AssumeRoleWithWebIdentity",
];

pub(super) enum Credentials<'a> {
    None,
    Key(&'a Keys),
    Session(&'a Session),
}

pub(super) fn send(
    server: &Server,
    credentials: &Credentials<'_>,
    service: &str,
    form: &str,
) -> Response {
    let request = Request::new("POST", "/").signed_body(form.as_bytes());
    let request = request.header("content-type", "application/x-www-form-urlencoded");
    let signer = |keys| Signer::new(keys, &server.s3.to_string()).service(service);
    let head = match credentials {
        Credentials::None => server.signer().unsigned_head(&request),
        Credentials::Key(keys) => signer(keys).head(&request),
        Credentials::Session(Session { keys, token }) => {
            signer(keys).head(&request.header(TOKEN_HEADER, token))
        }
    };
    let mut connection = server.connect();
    connection.send(&[&head, form.as_bytes()].concat()).expect("sent");
    connection.receive().expect("a response")
}

pub(super) fn check(server: &Server, others: &Others, callers: &[Caller], results: &mut Results) {
    let role = temporary::create_role(server, "assumed");
    let sts = format!(
        "RoleArn={role}&RoleSessionName=job&Name=job&WebIdentityToken={}",
        web_identity::token()
    );
    let iam = iam_parameters(&role);
    for &caller in callers {
        let credentials = match (others.temporary.session(caller), others.key(server, caller)) {
            (Some(session), _) => Credentials::Session(session),
            (None, Some(keys)) => Credentials::Key(keys),
            _ if caller == Caller::Nobody => Credentials::None,
            // These APIs take neither cookies nor bearer tokens.
            _ => continue,
        };
        for action in STS_ACTIONS {
            let response = send(server, &credentials, "sts", &format!("Action={action}&{sts}"));
            let expected = if may_call_sts(caller, action) { 200 } else { 403 };
            results.expect(&format!("{action} as {caller:?}"), &response, &[expected]);
        }
        for action in iam_actions() {
            let response = send(server, &credentials, "iam", &format!("Action={action}&{iam}"));
            // All actions get the same parameters, so an allowed one can fail for another reason.
            let expected: &[u16] =
                if may_call_iam(caller, action) { &[200, 400, 404, 409] } else { &[403] };
            results.expect(&format!("{action} as {caller:?}"), &response, expected);
        }
    }
}

fn iam_actions() -> Vec<&'static str> {
    let section = MANUAL.split("\n## ").find(|section| section.starts_with("Actions"));
    let rows = section.expect("the section").lines().filter(|line| line.starts_with('|'));
    let actions: Vec<_> = rows.flat_map(|row| row.split('`').skip(1).step_by(2)).collect();
    assert!(actions.len() >= 77, "{actions:?}");
    actions
}

fn iam_parameters(role_arn: &str) -> String {
    let (account, _) = role_arn.rsplit_once(':').expect("an ARN");
    let trust =
        r#"{"Statement": {"Effect": "Deny", "Action": "sts:AssumeRole", "Principal": "*"}}"#;
    format!(
        "UserName=target&GroupName=target&RoleName=target&PolicyName=target&\
         PolicyArn={account}:policy/target&PolicyDocument={POLICY}&\
         AssumeRolePolicyDocument={trust}&AccessKeyId=TARGET&OpenIDConnectProviderArn=target&\
         Status=Active&VersionId=v1&Password=short&Description="
    )
}

fn may_call_iam(caller: Caller, action: &str) -> bool {
    match caller {
        // Another account acts on its own users; `tests/clients/iam/rejections.py` checks that.
        Caller::RootKey | Caller::OtherAccount | Caller::ProviderKey => true,
        Caller::RoleSession | Caller::WebSession | Caller::KeySession => {
            action.starts_with("Get") || action.starts_with("List")
        }
        _ => false,
    }
}

fn may_call_sts(caller: Caller, action: &str) -> bool {
    // The role trusts the account, but not the web identity, and no signature makes up for that.
    let allowed: &[&str] = match caller {
        Caller::RootKey | Caller::ProviderKey => {
            &["GetCallerIdentity", "GetSessionToken", "GetFederationToken", "AssumeRole"]
        }
        Caller::RoleSession | Caller::WebSession | Caller::KeySession => {
            &["GetCallerIdentity", "AssumeRole"]
        }
        Caller::OtherAccount => &["GetCallerIdentity", "GetSessionToken", "GetFederationToken"],
        Caller::WithoutPolicy | Caller::Denied | Caller::LimitedKey => {
            &["GetCallerIdentity", "GetSessionToken"]
        }
        Caller::LimitedSession => &["GetCallerIdentity"],
        _ => &[],
    };
    allowed.contains(&action)
}
