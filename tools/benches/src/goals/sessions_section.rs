//! What a temporary key costs: GET of 4 KiB by a role session with a session policy, compared with
//! a user's key that has the same permissions.

use std::time::Duration;

use anyhow::Context as _;
use coffer_mgmt_api::trust_policy;
use serde_json::{Value, json};

use super::object_section::{clean_run_at, cpu_us, plan};
use super::policies_section::{call, user_with};
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report};
use crate::load::{Client, Credentials, Endpoint, Kind, PayloadSigning, Request, prepare};

pub(super) const NAMES: &[&str] = &["sessions-get"];

const BUCKET: &str = "sessions";

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let mut requests = plan(bench, &server, Kind::Get, BUCKET);
    requests.objects = 20_000;
    prepare(server.endpoint(), &requests)?;
    requests.warmup = Duration::from_millis(500);
    requests.duration = Some(Duration::from_secs(if bench.quick { 1 } else { 3 }));
    let resource = format!("arn:aws:s3:::{BUCKET}/*");
    let statements = [json!({"Effect": "Allow", "Action": "s3:GetObject", "Resource": resource})];
    let callers = [user_with(&server, &statements)?, session(&server, &statements)?]
        .map(|key| Endpoint { credentials: Some(key), ..server.endpoint().clone() });
    let mut costs: [Vec<f64>; 2] = Default::default();
    for round in 0..if bench.quick { 3 } else { 7 } {
        for turn in [round % 2, 1 - round % 2] {
            costs[turn].push(cpu_us(&clean_run_at(&callers[turn], &requests)?));
        }
    }
    let [user, role] = &costs;
    let ratios: Vec<f64> = role.iter().zip(user).map(|(role, user)| role / user).collect();
    let detail =
        format!("{} us with a temporary key, {} us without", spread(role, 1), spread(user, 1));
    report.add(Reading { name: NAMES[0], value: median(&ratios), scale: 1.0, detail });
    server.stop()
}

/// Assumes a new role that has the policy which [`user_with`] created.
fn session(server: &Server, statements: &[Value]) -> anyhow::Result<Credentials> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let post = |path: &str, body: &Value| {
        let body = body.to_string();
        call(&client, Request { method: "POST", path, body: body.as_bytes(), ..Request::default() })
    };
    let me = call(&client, Request { method: "GET", path: "/api/v1/me", ..Request::default() })?;
    let trust = trust_policy(me["accountNumber"].as_str().context("no account")?, &["root".into()]);
    post("/api/v1/roles", &json!({"name": "job", "trustPolicy": trust, "policies": ["policy-0"]}))?;
    let policy = json!({"Version": "2012-10-17", "Statement": statements}).to_string();
    let request = json!({"role": "job", "sessionName": "bench", "policy": policy});
    let key = post("/api/v1/role-sessions", &request)?;
    let text = |name: &str| key[name].as_str().map(str::to_owned).context("no key was issued");
    Ok(Credentials {
        access_key: text("accessKey")?,
        secret_key: text("secretKey")?,
        session_token: Some(text("sessionToken")?),
    })
}
