//! Tests the S3 port as a client would, in a bucket that exists only during the test. A site
//! that is not the primary is only read.

use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use coffer_cli_common::speed::{LATENCY_SAMPLES, median_micros, rate};
use coffer_mgmt_api::CheckStatus::{Failed, Passed, Warning};
use coffer_mgmt_api::{Check, Speed, TEST_BUCKET_PREFIX};
use coffer_types::{BucketName, ObjectKey};
use hyper::Method;

use super::{HOST_CHANGED, Report, body_limit};
use crate::remote::s3::{S3Client, S3Error, S3Request};

const KEY: &str = "test";
/// Proxies that normalize paths change this key, which breaks its signature.
const UNUSUAL_KEY: &str = "a//b c+%2F";
const SPEED_TARGET: &str = "S3 from this machine";
const OBJECT_SIZE: usize = 4 << 20;
const CONNECTIONS: usize = 4;
const TRANSFERS_PER_CONNECTION: usize = 16;
const PHASE: Duration = Duration::from_secs(2);

struct TestBucket<'a> {
    client: &'a S3Client,
    name: BucketName,
}

pub(super) fn examine(client: &S3Client, measures: bool, report: &mut Report) {
    let bucket = TestBucket::new(client);
    if let Err(error) = client.fetch(&S3Request::bucket(Method::PUT, &bucket.name)) {
        report.checks.push(rejection(&error, "the S3 permissions on `coffer-doctor-*`"));
        return;
    }
    if let Err(error) = bucket.check(report) {
        report.checks.push(Failed.of("S3", error.to_string()));
    } else if measures {
        let speed = bucket.measure().unwrap_or_else(|error| Speed::failed(error.to_string()));
        report.speeds.push(Speed { target: SPEED_TARGET.to_owned(), ..speed });
    }
    if let Err(error) = bucket.delete() {
        let name = &bucket.name;
        report.checks.push(Warning.of("S3", format!("the bucket {name} was left behind: {error}")));
    }
}

/// The tests that write nothing.
pub(super) fn examine_reads(client: &S3Client, measures: bool, report: &mut Report) {
    const REASON: &str = "this site is not the primary";
    if let Err(error) = client.fetch(&S3Request::buckets()) {
        report.checks.push(rejection(&error, "`s3:ListAllMyBuckets`"));
        return;
    }
    let detail = format!("the buckets were listed; writes were not tested, because {REASON}");
    report.checks.push(Passed.of("S3", detail));
    let paths = TestBucket::new(client).check_paths("NoSuchBucket");
    report.checks.push(paths.unwrap_or_else(|error| Failed.of("S3", error.to_string())));
    if measures {
        report.speeds.push(Speed { target: SPEED_TARGET.to_owned(), ..Speed::skipped(REASON) });
    }
}

/// Explains why the first request failed, which needs these permissions.
fn rejection(error: &S3Error, permissions: &str) -> Check {
    if error.has_code("AccessDenied") {
        let detail = format!(
            "access was denied: either you lack {permissions}, or a proxy removes the header \
             `Authorization`"
        );
        Failed.of("S3", detail)
    } else if error.has_code("SignatureDoesNotMatch") {
        Failed.of("S3", HOST_CHANGED)
    } else {
        Failed.of("S3", error.to_string())
    }
}

impl<'a> TestBucket<'a> {
    /// Chooses a name, and creates nothing.
    fn new(client: &'a S3Client) -> Self {
        let number = u64::from_le_bytes(crate::values::random());
        let name = format!("{TEST_BUCKET_PREFIX}{number:016x}");
        Self { client, name: BucketName::parse(&name).expect("a valid name") }
    }

    fn request(&self, method: Method, key: &str) -> S3Request {
        S3Request::object(method, &self.name, &ObjectKey::parse(key).expect("a valid key"))
    }

    fn put(&self, body: &Bytes) -> Result<(), S3Error> {
        self.client.send(&self.request(Method::PUT, KEY), body).map(drop)
    }

    fn get(&self, expected: &Bytes) -> Result<(), S3Error> {
        let body = self.client.fetch(&self.request(Method::GET, KEY))?.bytes()?;
        if body == expected {
            Ok(())
        } else {
            Err(S3Error::Malformed("not what was uploaded; a proxy may serve it from a cache"))
        }
    }

    fn check(&self, report: &mut Report) -> Result<(), S3Error> {
        // The second round finds a cache that serves the first.
        for body in [random(1_024), random(1_024)] {
            self.put(&body)?;
            self.get(&body)?;
        }
        report.checks.push(match self.client.fetch(&self.request(Method::HEAD, KEY)) {
            Ok(_) => Passed.of("S3", "an object was written, replaced and read back"),
            Err(_) => Failed.of("S3", "HEAD fails although GET works: turn off the proxy's cache"),
        });
        report.checks.push(self.check_paths("NoSuchKey")?);
        report.checks.push(body_limit("S3 uploads", |size| match self.put(&random(size)) {
            Err(S3Error::Status(_) | S3Error::Connection { .. }) => Ok(false),
            result => result.map(|()| true),
        })?);
        Ok(())
    }

    /// `missing` is the error code of a request whose signature has survived.
    fn check_paths(&self, missing: &str) -> Result<Check, S3Error> {
        match self.client.fetch(&self.request(Method::GET, UNUSUAL_KEY)) {
            Err(error) if error.has_code(missing) => {
                Ok(Passed.of("S3 paths", "they arrive unchanged"))
            }
            Err(error) if !error.has_code("SignatureDoesNotMatch") => Err(error),
            _ => Ok(Failed.of(
                "S3 paths",
                "a proxy rewrites them; in nginx, `proxy_pass` must not end in a slash",
            )),
        }
    }

    fn measure(&self) -> Result<Speed, S3Error> {
        let large = random(OBJECT_SIZE);
        let small_puts = (0..LATENCY_SAMPLES).map(|_| {
            let started = Instant::now();
            self.put(&large.slice(..4_096)).map(|()| started.elapsed())
        });
        Ok(Speed {
            latency_micros: median_micros(small_puts.collect::<Result<_, _>>()?),
            write: Some(throughput(&|| self.put(&large))?),
            read: Some(throughput(&|| self.get(&large))?),
            ..Speed::default()
        })
    }

    fn delete(&self) -> Result<(), S3Error> {
        self.client.fetch(&self.request(Method::DELETE, KEY))?;
        self.client.fetch(&S3Request::bucket(Method::DELETE, &self.name)).map(drop)
    }
}

/// Repeats the transfer of one object on several connections, and returns bytes per second.
fn throughput(transfer: &(dyn Fn() -> Result<(), S3Error> + Sync)) -> Result<u64, S3Error> {
    let started = Instant::now();
    let repeat = || {
        let rounds = (0..TRANSFERS_PER_CONNECTION).take_while(|_| started.elapsed() < PHASE);
        rounds.map(|_| transfer().map(|()| OBJECT_SIZE as u64)).sum::<Result<u64, _>>()
    };
    let bytes: Result<u64, _> = thread::scope(|scope| {
        let workers = [(); CONNECTIONS].map(|()| scope.spawn(repeat));
        workers.into_iter().map(|worker| worker.join().expect("a transfer does not panic")).sum()
    });
    Ok(rate(bytes?, started))
}

fn random(size: usize) -> Bytes {
    let mut bytes = vec![0; size];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system has random bytes");
    bytes.into()
}
