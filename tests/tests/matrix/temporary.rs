//! Roles, temporary keys and bearer tokens: as callers, and as the subjects of endpoints.

use coffer_tests::{Connection, Keys, Request, Response, Server, Signer, Visitor, manage};
use serde_json::{Value, json};

use crate::matrix::callers::Caller;
use crate::matrix::{Line, make, query, web_identity};

pub(crate) const TOKEN_HEADER: &str = "x-amz-security-token";

#[derive(Clone)]
pub(crate) struct Session {
    pub(crate) keys: Keys,
    pub(crate) token: String,
}

impl Session {
    /// The credentials in a response of STS.
    pub(super) fn in_response(response: &Response) -> Self {
        assert_eq!(response.status, 200, "{}", response.text());
        let text = |name| response.element(name).expect(name);
        let keys = Keys { access: text("AccessKeyId"), secret: text("SecretAccessKey") };
        Self { keys, token: text("SessionToken") }
    }
}

/// The temporary credentials among the callers.
pub(crate) struct Temporary {
    full: Session,
    limited: Session,
    revoked: Session,
    of_key: Session,
    web: Session,
    bearer: String,
    limited_bearer: String,
    revoked_bearer: String,
}

impl Temporary {
    /// `limit` is a policy that allows nothing of use.
    pub(crate) fn create(server: &Server, limit: &str) -> Self {
        let role = create_role(server, "caller");
        let assume = |policy: Option<&str>| {
            let body = json!({"role": role, "sessionName": "matrix", "policy": policy}).to_string();
            let response = manage(server, &server.keys, "POST", "/api/v1/role-sessions", &body);
            assert_eq!(response.status, 201, "{}", response.text());
            let token = response.json()["sessionToken"].as_str().expect("a token").to_owned();
            Session { keys: Keys::in_answer(&response), token }
        };
        let revoked = assume(None);
        let response = manage(server, &server.keys, "DELETE", "/api/v1/roles/caller/sessions", "");
        assert_eq!(response.status, 204);
        let bearer = make(server, "/api/v1/tokens", "token", &json!({"scope": "admin"}));
        let root = query::Credentials::Key(&server.keys);
        Self {
            full: assume(None),
            limited: assume(Some(limit)),
            revoked,
            of_key: Session::in_response(&query::send(
                server,
                &root,
                "sts",
                "Action=GetSessionToken",
            )),
            web: web_identity::session(server),
            bearer,
            limited_bearer: make(server, "/api/v1/tokens", "token", &json!({"policy": limit})),
            revoked_bearer: revoked_token(server),
        }
    }

    pub(crate) fn token(&self, caller: Caller) -> Option<&str> {
        match caller {
            Caller::BearerToken => Some(&self.bearer),
            Caller::LimitedToken => Some(&self.limited_bearer),
            Caller::RevokedToken => Some(&self.revoked_bearer),
            _ => None,
        }
    }

    pub(crate) fn session(&self, caller: Caller) -> Option<&Session> {
        match caller {
            Caller::RoleSession => Some(&self.full),
            Caller::LimitedSession => Some(&self.limited),
            Caller::RevokedSession => Some(&self.revoked),
            Caller::KeySession => Some(&self.of_key),
            Caller::WebSession => Some(&self.web),
            _ => None,
        }
    }

    /// Calls the management API; `None` for other callers.
    pub(crate) fn call(
        &self,
        server: &Server,
        caller: Caller,
        method: &str,
        path: &str,
        body: &str,
    ) -> Option<Response> {
        if let Some(token) = self.token(caller) {
            let bearer = format!("Bearer {token}");
            return Some(
                Visitor::stranger(server).with("authorization", &bearer).ask(method, path, body),
            );
        }
        let Session { keys, token } = self.session(caller)?;
        let (path, query) = path.split_once('?').unwrap_or((path, ""));
        let request = Request::new(method, path).query(query).header(TOKEN_HEADER, token);
        let signer = Signer::new(keys, &server.management.to_string()).service("coffer");
        let mut connection = Connection::open(server.management).expect("connected");
        connection.send(&signer.head(&request.signed_body(body.as_bytes()))).expect("sent");
        // The server may reject the request before it has read the body.
        let _ = connection.send(body.as_bytes());
        Some(connection.receive_for(method).expect("a response"))
    }
}

fn revoked_token(server: &Server) -> String {
    let created =
        manage(server, &server.keys, "POST", "/api/v1/tokens", r#"{"scope": "admin"}"#).json();
    let path = format!("/api/v1/tokens/{}", created["id"].as_str().expect("an ID"));
    assert_eq!(manage(server, &server.keys, "DELETE", &path, "").status, 204);
    created["token"].as_str().expect("a token").to_owned()
}

/// The permanent caller who must get the same status from this endpoint.
pub(crate) fn equivalent(line: &Line, caller: Caller) -> Caller {
    let action = line.needs["action"].as_str().unwrap_or_default();
    let reads = ["iam:Get", "iam:List", "iam:Simulate"].iter().any(|it| action.starts_with(it));
    let outlives = (action.starts_with("iam:") && !reads)
        || matches!(
            action,
            "coffer:CreateShare"
                | "coffer:RotateStoreKey"
                | "coffer:RotateRootKey"
                | "coffer:ManageSite"
                | "coffer:ManageTiers"
        )
        || matches!(&*line.name, "SetLogging" | "SetInventory")
        || ["CreateSignInLink", "CreateBackup", "SetBackupRemote", "RotateSigningKey"]
            .contains(&&*line.name);
    match caller {
        Caller::WebSession => equivalent(line, Caller::RoleSession),
        Caller::LimitedSession | Caller::LimitedToken => Caller::LimitedKey,
        Caller::RevokedSession | Caller::RevokedToken | Caller::SuspendedKey => Caller::DeletedKey,
        Caller::RoleSession | Caller::BearerToken | Caller::KeySession if outlives => {
            Caller::Denied
        }
        // The account wrote the comment, and its roles and users are not the account.
        Caller::RoleSession | Caller::ProviderSession | Caller::ProviderKey
            if line.name == "EditComment" =>
        {
            Caller::Denied
        }
        Caller::BearerToken | Caller::OtherAccount if line.name == "AssumeRole" => Caller::Denied,
        Caller::OtherAccount if line.name.contains("SigningKey") => Caller::Denied,
        Caller::OtherAccount if line.name.contains("StoreKey") => Caller::Denied,
        Caller::OtherAccount if line.name == "RotateRootKey" => Caller::Denied,
        Caller::RoleSession | Caller::BearerToken | Caller::KeySession | Caller::ProviderKey => {
            Caller::RootKey
        }
        other => other,
    }
}

/// What [`crate::matrix::valid`] gives; `None` for other endpoints.
pub(crate) fn valid(server: &Server, line: &Line, number: usize) -> Option<(String, String)> {
    let name = format!("role-{number}");
    let body = |body: Value| (String::new(), body.to_string());
    Some(match line.name.as_str() {
        "ListRoles" | "ListTokens" | "ListSigningKeys" => (String::new(), String::new()),
        "CreateRole" => body(new_role(server, &name)),
        "GetRole" | "ChangeRole" | "DeleteRole" | "RevokeRoleSessions" => {
            create_role(server, &name);
            (name, if line.method == "PUT" { "{}" } else { "" }.to_owned())
        }
        "AssumeRole" => body(json!({"role": create_role(server, &name), "sessionName": "matrix"})),
        "CreateToken" => body(json!({"scope": "read"})),
        "RevokeToken" => {
            (make(server, "/api/v1/tokens", "id", &json!({"scope": "read"})), String::new())
        }
        "RotateSigningKey" => body(json!({"overlapSeconds": 3600})),
        _ => return None,
    })
}

/// An administrator role that trusts the root account.
fn new_role(server: &Server, name: &str) -> Value {
    let me = manage(server, &server.keys, "GET", "/api/v1/me", "").json();
    let principal = json!({"AWS": me["accountNumber"]});
    let statement = json!({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": principal});
    let trust = json!({"Statement": statement}).to_string();
    json!({"name": name, "trustPolicy": trust, "policies": ["administrator"]})
}

/// Returns its ARN.
pub(super) fn create_role(server: &Server, name: &str) -> String {
    make(server, "/api/v1/roles", "arn", &new_role(server, name))
}
