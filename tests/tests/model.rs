//! boto3 sends the same requests to the server and to a model of S3, while the server is stopped
//! and killed. Every answer has to be that of the model, and so has everything that is stored after
//! each restart.
//!
//! The requests depend on `MODEL_SEED`; see `tests/clients/model.py`.

use std::thread;
use std::time::Duration;

use coffer_tests::{Launch, client_script, offline};

/// The script restarts the server after each round.
const ROUNDS: usize = 8;
/// How many times the script has to request a kill.
const KILLS: u64 = 4;

#[test]
fn every_answer_is_the_models_across_restarts() {
    compare(200);
}

#[test]
fn long_histories() {
    compare(700);
}

fn compare(requests_per_round: usize) {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    let mut server = launch.start();
    let script = client_script("model.py", &server);
    let mut talk = script.text("MODEL_REQUESTS", &requests_per_round.to_string()).talk();
    let mut kills = 0;
    let mut requests = 0;
    while let Some(line) = talk.line() {
        match line.as_str() {
            "clean" => server.stop(),
            "kill" => {
                // Kill at a different moment each time, while the script continues to change
                // things.
                kills += 1;
                thread::sleep(Duration::from_millis(150 + kills * 37));
                server.kill();
            }
            "done" => break,
            other => {
                println!("{other}");
                if let Some((count, _)) = other.split_once(" requests agreed") {
                    requests = count.parse().expect("a number");
                }
                continue;
            }
        }
        server = launch.start();
        talk.say(&server.endpoint());
    }
    talk.ends();
    let is_complete = requests > ROUNDS * requests_per_round && kills == KILLS;
    assert!(is_complete, "{requests} requests, {kills} kills");
    server.stop();
    let check = offline("check", &launch.drive);
    assert_eq!(check.code, Some(0), "coffer store check:\n{}", check.text);
}
