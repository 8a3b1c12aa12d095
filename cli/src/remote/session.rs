//! What the commands for users, buckets and objects share: a connection to the server, and output
//! as text or JSON.

use std::fmt::Display;

use bytes::Bytes;
use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_http_client::endpoint::Endpoint as Url;
use coffer_http_client::http::HttpClient;
use coffer_mgmt_api::{Bucket, Endpoint, GetBucket, GetMe, ListBuckets, ListObjects, Me};
use coffer_types::BucketName;
use serde::Serialize;
use tokio::runtime::{Builder, Runtime};

use super::call_error::CallError;
use super::client::Client;
use super::dry_run::{Mode, Preview};
use super::interrupt::Interrupt;
use super::precedence::{S3_URL_VARIABLE, Sourced, sourced_text};
use super::s3::{S3Client, S3Error, S3Request};
use super::{RemoteArgs, trust};
use crate::output::{json, note, print, warn};
use crate::terminal::one_line;
use crate::values::ObjectPath;

/// A group of subcommands, with the flags that all of them accept.
#[derive(Args)]
pub(crate) struct CommandGroup<C: clap::Subcommand> {
    #[command(subcommand)]
    command: C,
    /// Print the result as JSON
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: RemoteArgs,
}

/// A subcommand that calls the server.
pub(crate) trait Run {
    fn run(self, session: &Session) -> Result<(), Failure>;
}

impl<C: clap::Subcommand + Run> CommandGroup<C> {
    /// Runs the command.
    pub(crate) fn run(self, mode: Mode) -> Result<(), Failure> {
        Session::run(self.server.with_mode(mode), self.json, |session| self.command.run(session))
    }
}

/// The flag of commands that use the S3 port.
#[derive(Args)]
pub(crate) struct S3Args {
    /// URL of the S3 port [default: the URL that the server reports]
    #[arg(long, value_name = "URL", env = S3_URL_VARIABLE, global = true)]
    #[arg(value_parser = sourced_text())]
    s3_endpoint: Option<Sourced<String>>,
}

impl S3Args {
    /// The variable belongs to the server of the environment, and to no other.
    pub(super) fn url(&self, session: &Session) -> Option<&str> {
        let given = self.s3_endpoint.as_ref()?;
        let url = if session.server.is_of_environment() { given.value() } else { given.flag()? };
        Some(url)
    }
}

/// The server and the output format of one command.
pub(crate) struct Session {
    client: Client,
    runtime: Runtime,
    interrupt: Interrupt,
    server: RemoteArgs,
    pub(super) json: bool,
}

impl Session {
    /// Connects, and runs a command.
    pub(super) fn run(
        server: RemoteArgs,
        json: bool,
        command: impl FnOnce(&Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let session = Self::connect(server, json)?;
        session.finish(command(&session))
    }

    fn connect(server: RemoteArgs, json: bool) -> Result<Self, Failure> {
        let client = server.client()?;
        // The worker transfers data while the command reads and writes files.
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.map_err(|error| Failure::from_error(&error))?;
        Ok(Self { client, runtime, interrupt: Interrupt::default(), server, json })
    }

    /// Exits with the code of the signal, if one has made the command fail.
    fn finish(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        if let (Err(failure), Some(code)) = (&result, self.interrupt.exit_code()) {
            note(&format!("coffer: {failure}"));
            std::process::exit(code);
        }
        result
    }

    pub(super) fn call<E: Endpoint>(
        &self,
        at: &E::At,
        request: &E,
    ) -> Result<E::Answer, CallError> {
        self.client.call(&self.runtime, at, request)
    }

    /// Runs a read and the write that depends on it, and repeats both after a concurrent change.
    pub(super) fn edit<T>(
        &self,
        mut attempt: impl FnMut() -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        super::edit::retry(|| self.client.revision.track(&mut attempt))
    }

    /// Collects a whole list. `split` returns a page's items, and the request for the next page.
    pub(super) fn all_pages<E: Endpoint, Item>(
        &self,
        at: &E::At,
        first: E,
        split: impl Fn(E, E::Answer) -> (Vec<Item>, Option<E>),
    ) -> Result<Vec<Item>, CallError> {
        let (mut all, mut next) = (Vec::new(), Some(first));
        while let Some(request) = next {
            let page = self.call(at, &request)?;
            let items;
            (items, next) = split(request, page);
            all.extend(items);
        }
        Ok(all)
    }

    /// Describes a bucket. Users who are limited to a folder of it find it only in the bucket list.
    pub(super) fn bucket(&self, name: &BucketName) -> Result<Bucket, CallError> {
        match self.call(name, &GetBucket {}) {
            Err(error) if error.is_denied() => {
                let list = ListBuckets { prefix: name.to_string(), ..ListBuckets::default() };
                let mut listed = self.call(&(), &list)?.buckets.into_iter();
                listed.find(|bucket| bucket.name == *name).ok_or(error)
            }
            described => described,
        }
    }

    /// The failure for a denied path. A grant for `team/` does not cover `team`, so it suggests the
    /// folder if the caller may list that.
    pub(super) fn denied(&self, path: &ObjectPath, error: &dyn Display) -> Failure {
        let folder = path.as_folder();
        let list = ListObjects { prefix: folder.key.clone(), ..ListObjects::default() };
        let may_list_folder = !path.is_folder()
            && self.call(&path.bucket, &list).is_ok()
            && self.call(&path.bucket, &ListObjects { prefix: path.key.clone(), ..list }).is_err();
        Failure::failed(if may_list_folder {
            format!("access denied for {path}; for the folder, write {folder}")
        } else {
            error.to_string()
        })
    }

    /// Prints a result as JSON, or else as `text`, which must already be escaped.
    pub(super) fn print(
        &self,
        result: &impl Serialize,
        text: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        print(&if self.json { json(result) } else { text() })
    }

    /// Prints the result of a change as JSON, or else one sentence about it.
    pub(super) fn report(&self, result: &impl Serialize, sentence: &str) -> Result<(), Failure> {
        self.print(result, || one_line(sentence) + "\n")
    }

    /// Reports a deletion, whose response has no body.
    pub(super) fn report_deleted(&self, kind: &str, name: &str) -> Result<(), Failure> {
        self.report(&serde_json::json!({ "deleted": name }), &format!("Deleted {kind} {name}."))
    }

    /// Whether `--dry-run` is given, in which case requests that change something fail.
    pub(super) fn is_dry_run(&self) -> bool {
        self.client.mode() == Mode::DryRun
    }

    /// Ends a dry run: says what would be deleted, and on which server.
    pub(super) fn would_delete(&self, what: String) -> Result<(), Failure> {
        self.preview(what).print(self.json)
    }

    /// As [`Self::would_delete`], for something that consists of `items`, and may have none.
    pub(super) fn would_delete_items(
        &self,
        what: String,
        items: Vec<String>,
    ) -> Result<(), Failure> {
        self.preview(what).with_items(items).print(self.json)
    }

    pub(super) fn preview(&self, what: String) -> Preview {
        Preview::new(what, &self.management_url().url())
    }

    /// Fails once Ctrl-C or SIGTERM has arrived, for work that makes no S3 requests.
    pub(super) fn check_not_interrupted(&self) -> Result<(), Failure> {
        self.interrupt.exit_code().map_or(Ok(()), |_| Err(Failure::failed("interrupted")))
    }

    pub(super) fn client(&self) -> &Client {
        &self.client
    }

    pub(super) fn runtime(&self) -> &Runtime {
        &self.runtime
    }

    pub(super) fn management_url(&self) -> &Url {
        self.client.http().endpoint()
    }

    /// Where clients on this machine reach the S3 port.
    pub(super) fn s3_location(&self, flag: Option<&str>) -> Result<S3Location, Failure> {
        let Me { server, account_number, .. } = self.call(&(), &GetMe {})?;
        let parse = |url: &str| {
            Url::read(url.trim()).ok_or_else(|| {
                Failure::usage(format!(
                    "invalid S3 endpoint {url:?}: expected a URL such as http://127.0.0.1:9000"
                ))
            })
        };
        let flag = flag.filter(|url| !url.is_empty());
        let (named, used) = (parse(flag.unwrap_or(&server.s3))?, self.management_url());
        let is_remapped = Url::read(&server.management).is_some_and(|own| own.port != used.port);
        let expected_account =
            (flag.is_none() && named.is_loopback() && is_remapped).then_some(account_number);
        let url = if flag.is_some() { named } else { on_same_host(named, used) };
        Ok(S3Location { url, region: server.region, expected_account })
    }

    pub(super) fn s3(&self, args: &S3Args) -> Result<S3Client, Failure> {
        let at = self.s3_location(args.url(self))?;
        if let Some(number) = &at.expected_account {
            self.check_same_store(&at, number)?;
        }
        self.s3_client(&at, "s3", self.client.mode())
    }

    /// Another store may have the same key and buckets, as the source of a move has.
    fn check_same_store(&self, at: &S3Location, account_number: &str) -> Result<(), Failure> {
        let sts = self.s3_client(at, "sts", Mode::Normal)?;
        let form = Bytes::from_static(b"Action=GetCallerIdentity&Version=2011-06-15");
        let own = format!("<Account>{account_number}</Account>");
        let response = match sts.send(&S3Request::form(), &form) {
            Err(S3Error::Rejected { .. } | S3Error::Status(_)) => Bytes::new(),
            sent => sent?.bytes()?,
        };
        if String::from_utf8_lossy(&response).contains(&own) {
            return Ok(());
        }
        Err(Failure::failed(format!(
            "the server's ports are remapped, and {} does not respond as the same store: set the URL \
             of its S3 port with --s3-endpoint",
            at.url.url()
        )))
    }

    fn s3_client(
        &self,
        at: &S3Location,
        service: &'static str,
        mode: Mode,
    ) -> Result<S3Client, Failure> {
        let url = at.url.clone();
        let known = self.client.trust().cloned();
        let trust = url.tls.then(|| known.map_or_else(|| trust(self.server.ca()?.as_deref()), Ok));
        let http = HttpClient::pooled(url, trust.transpose()?);
        let http = http.map_err(|error| Failure::from_error(&error))?;
        let signer = self.client.signer(&at.region, service);
        let (runtime, interrupt) = (self.runtime.handle().clone(), self.interrupt.clone());
        Ok(S3Client::new(http, signer, runtime, interrupt, mode))
    }

    /// From now on, Ctrl-C and SIGTERM fail S3 transfers instead of killing the process.
    pub(super) fn clean_up_on_interrupt(&self) -> Result<(), Failure> {
        let _entered = self.runtime.enter();
        let listening = self.interrupt.listen();
        listening
            .map_err(|error| Failure::failed(format!("cannot install signal handlers: {error}")))
    }
}

/// The S3 endpoint and its region.
pub(super) struct S3Location {
    pub(super) url: Url,
    pub(super) region: String,
    /// Set if the URL may lead to another store: the server's own, although its ports are remapped.
    expected_account: Option<String>,
}

/// A server without `s3.url` reports a loopback address, which is only right on its own machine.
fn on_same_host(s3: Url, management: &Url) -> Url {
    if !s3.is_loopback() || management.is_loopback() {
        return s3;
    }
    let host = management.host.clone();
    let authority = if host.contains(':') {
        format!("[{host}]:{}", s3.port)
    } else {
        format!("{host}:{}", s3.port)
    };
    Url { host, authority, ..s3 }
}

/// Repeats the server's warnings about a policy on standard error.
pub(super) fn warn_all(warnings: &[String]) {
    for warning in warnings {
        warn(warning);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loopback_s3_url_of_a_remote_server_gets_that_servers_host() {
        let url = |text| Url::read(text).expect(text);
        let resolved = |s3, management| on_same_host(url(s3), &url(management)).url();
        let local = "http://127.0.0.1:9000";
        assert_eq!(resolved(local, "http://store.example:9001"), "http://store.example:9000");
        assert_eq!(resolved(local, "http://[2001:db8::1]:9001"), "http://[2001:db8::1]:9000");
        assert_eq!(resolved(local, "http://localhost:9001"), local);
        assert_eq!(
            resolved("https://s3.example", "http://store.example:9001"),
            "https://s3.example"
        );
    }
}
