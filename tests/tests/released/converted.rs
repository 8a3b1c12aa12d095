//! Released stores get sorted runs, and packs on several drives, while they are written to and killed.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Request, Server, pattern};

use super::Sample;

const CONVERTED: &str = "an index was converted to sorted runs";
/// Enough for several checkpoints, which merge runs.
const OBJECTS_MIN: usize = 21_000;
const PACKED_MIN: u64 = 10_000;
const CLIENTS: usize = 16;

fn path(number: usize) -> String {
    format!("/grown/{:04x}-{number}", number.wrapping_mul(40_503) % 65_536)
}

fn body(number: usize) -> Vec<u8> {
    [number.to_string().into_bytes(), pattern(1, number % 600)].concat()
}

/// The objects that were begun, and those that were acknowledged.
#[derive(Default)]
struct Ledger {
    next: AtomicUsize,
    acknowledged: Mutex<Vec<usize>>,
}

impl Ledger {
    fn count(&self) -> usize {
        self.acknowledged.lock().expect("no client panics").len()
    }

    /// Writes until the condition holds, and kills the server in the middle of that.
    fn write_until(&self, mut server: Server, is_done: impl Fn(&Server) -> bool) {
        thread::scope(|scope| {
            for _ in 0..CLIENTS {
                let (mut connection, signer) = (server.connect(), server.signer());
                scope.spawn(move || {
                    loop {
                        let number = self.next.fetch_add(1, Ordering::Relaxed);
                        let body = body(number);
                        let head =
                            signer.head(&Request::new("PUT", &path(number)).length(body.len()));
                        let sent = connection.send(&[head, body].concat());
                        let Ok(response) = sent.and_then(|()| connection.receive()) else { return };
                        assert_eq!(response.status, 200, "{}", response.text());
                        self.acknowledged.lock().expect("no client panics").push(number);
                    }
                });
            }
            let deadline = Instant::now() + Duration::from_mins(10);
            while !is_done(&server) && Instant::now() < deadline {
                thread::sleep(Duration::from_millis(20));
            }
            server.kill();
            assert!(Instant::now() < deadline, "the store is not converted:\n{}", server.log());
        });
    }

    fn verify(&self, server: &Server) {
        let (mut connection, signer) = (server.connect(), server.signer());
        for &number in &*self.acknowledged.lock().expect("no client panics") {
            connection.send(&signer.head(&Request::new("GET", &path(number)))).expect("sent");
            assert!(connection.receive().expect("a response").body == body(number), "{number}");
        }
    }
}

fn grows_and_converts(name: &str) {
    let (sample, ledger) = (Sample::unpack(name), Ledger::default());
    let has_packs = sample.drives.len() > 2;
    let server = sample.serve();
    server.create_bucket("grown");
    // The first kill comes between the conversions of two indexes, or during one.
    ledger.write_until(server, |server| ledger.count() > 0 && server.log().contains(CONVERTED));
    ledger.write_until(sample.serve(), |server| {
        ledger.count() >= OBJECTS_MIN
            && (!has_packs || server.figure("coffer_packed_objects_total") > PACKED_MIN)
    });
    let mut server = sample.serve();
    ledger.verify(&server);
    server.stop();
    sample.offline(&["store", "check"]);
    sample.offline(&["store", "rebuild-index"]);
    let mut server = sample.serve();
    sample.expected.complete_uploads(&server);
    sample.expected.verify_objects(&server);
    ledger.verify(&server);
    server.stop();
}

#[test]
fn one_drive_of_aa1d71d() {
    grows_and_converts("aa1d71d-one-drive");
}

#[test]
fn erasure_coded_drives_of_16bd9b5() {
    grows_and_converts("16bd9b5-erasure-coded");
}

#[test]
fn one_drive_of_76b60295() {
    grows_and_converts("76b60295-one-drive");
}

#[test]
fn one_drive_of_be12eb54() {
    grows_and_converts("be12eb54-one-drive");
}
