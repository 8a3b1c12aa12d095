//! What policies cost: PUT and GET of 4 KiB by a user with ten policies, in a bucket that has one
//! too, compared with the same requests of an account itself, in a store without any.

use std::time::Duration;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::object_section::{clean_run_at, cpu_us, plan};
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Credentials, Endpoint, Kind, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] = &["policies-put", "policies-get"];

/// Objects that are read.
const OBJECTS: u64 = 20_000;
/// How many policies the user has.
const POLICIES: usize = 10;
const BUCKET: &str = "policies";

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let scale = bench.scale()?;
    // Each on a drive of its own, so that both indexes look the same.
    let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
    let [without, with] = [drives[0].start(&bench.binary)?, drives[1].start(&bench.binary)?];
    for server in [&without, &with] {
        let objects = plan(bench, server, Kind::Get, BUCKET);
        prepare(server.endpoint(), &Plan { objects: OBJECTS, ..objects })?;
    }
    let user = Endpoint { credentials: Some(user(&with)?), ..with.endpoint().clone() };
    let senders = [(&without, without.endpoint()), (&with, &user)];
    let rounds = if bench.quick { 3 } else { 7 };
    for (name, kind, scale) in [
        ("policies-put", Kind::Put, scale.put_scale()),
        ("policies-get", Kind::Get, scale.get_scale()),
    ] {
        if !bench.wants(name) {
            continue;
        }
        let mut costs: [Vec<f64>; 2] = Default::default();
        for round in 0..rounds {
            for turn in if round % 2 == 0 { [0, 1] } else { [1, 0] } {
                let (server, endpoint) = senders[turn];
                let mut requests = plan(bench, server, kind, BUCKET);
                if kind == Kind::Put {
                    requests.keys.prefix = format!("{round}/");
                }
                requests.objects = OBJECTS;
                requests.warmup = Duration::from_millis(500);
                requests.duration = Some(Duration::from_secs(if bench.quick { 1 } else { 3 }));
                costs[turn].push(cpu_us(&clean_run_at(endpoint, &requests)?));
            }
        }
        let [root, user] = &costs;
        let more: Vec<f64> = user.iter().zip(root).map(|(user, root)| user - root).collect();
        let detail = format!(
            "{rounds} rounds in turn, {} us more; {} us with policies, {} us without",
            spread(&more, 1),
            spread(user, 1),
            spread(root, 1)
        );
        report.add(Reading { name, value: median(&more), scale, detail });
    }
    without.stop()?;
    with.stop()
}

/// Gives the bucket a policy, and creates a user with ten. Returns the user's key.
fn user(server: &Server) -> anyhow::Result<Credentials> {
    let statement = |resource: String| {
        let actions = ["s3:GetObject", "s3:PutObject"];
        json!({ "Effect": "Allow", "Action": actions, "Resource": resource })
    };
    let mut of_bucket = statement(format!("arn:aws:s3:::{BUCKET}/shared/*"));
    of_bucket["Principal"] = json!("*");
    of_bucket["Condition"] = json!({ "IpAddress": { "aws:SourceIp": "192.0.2.0/24" } });
    let text = json!({ "Version": "2012-10-17", "Statement": of_bucket }).to_string();
    let client = Client::new(server.endpoint(), PayloadSigning::Signed);
    let path = format!("/{BUCKET}");
    let put = Request { method: "PUT", path: &path, query: "policy=", ..Request::default() };
    call(&client, Request { body: text.as_bytes(), ..put })?;

    // The last one allows it.
    let places = (1..POLICIES).map(|number| format!("other-{number}")).chain([BUCKET.to_owned()]);
    let statements: Vec<_> = places.map(|it| statement(format!("arn:aws:s3:::{it}/*"))).collect();
    user_with(server, &statements)
}

/// Creates a user with a policy for each statement. Returns the user's key.
pub(super) fn user_with(server: &Server, statements: &[Value]) -> anyhow::Result<Credentials> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let post = |path: &str, body: &Value| {
        let body = body.to_string();
        let post = Request { method: "POST", path, body: body.as_bytes(), ..Request::default() };
        call(&client, post)
    };
    let names: Vec<String> =
        (0..statements.len()).map(|number| format!("policy-{number}")).collect();
    for (name, statement) in names.iter().zip(statements) {
        let text = json!({ "Version": "2012-10-17", "Statement": statement }).to_string();
        post("/api/v1/policies", &json!({ "name": name, "text": text }))?;
    }
    post("/api/v1/users", &json!({ "name": "measured", "policies": names }))?;
    let made = post("/api/v1/access-keys", &json!({ "user": "measured" }))?;
    let text = |name: &str| made[name].as_str().map(str::to_owned).context("no key was made");
    Ok(Credentials {
        access_key: text("accessKey")?,
        secret_key: text("secretKey")?,
        session_token: None,
    })
}

/// Makes one request. What is not JSON is an empty answer.
pub(super) fn call(client: &Client, request: Request<'_>) -> anyhow::Result<Value> {
    let answer = block(async { Ok(client.call(request, Duration::from_secs(30)).await?) })?;
    Ok(serde_json::from_slice(&answer).unwrap_or_default())
}
