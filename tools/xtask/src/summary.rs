//! `cargo xtask summary`: copies the output of `make test`, and ends it with the slowest tests,
//! what failed, what was skipped, and one line of totals.
//!
//! It reads the result lines of nextest and of Rust's test harness, whose output nextest shows for
//! a test that failed, and these markers:
//!
//! - `SKIPPED: TEST: REASON`, from a test that returned early. The harness counts it as passed.
//! - `PASSED: STEP` and `FAILED: STEP`, from a step of the Makefile without a harness.
//! - `BROKEN: STEP`, when a harness exited with an error. It counts only if no test failed.
//! - `NOT RUN: WHAT`, for suites that belong to another make target.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, BufRead, Write};

#[derive(Debug, Default)]
struct Totals {
    passed: usize,
    failed: usize,
    ignored: usize,
    failures: BTreeSet<String>,
    /// The first panic of each thread. The harness names a test's thread after the test.
    panics: BTreeMap<String, Panic>,
    /// The thread whose panic message is being read.
    panicking: Option<String>,
    /// The reason for each skipped test.
    skipped: BTreeMap<String, String>,
    not_run: Vec<String>,
    /// The seconds that each test of nextest took.
    durations: BTreeMap<String, f64>,
}

const SLOWEST_SHOWN: usize = 30;

/// Panic messages can hold a whole server log.
const MAX_LINE_CHARS: usize = 400;
const MAX_LAST_LINES: usize = 30;

/// The parts of a panic that explain it, for CI systems that keep only the end of the output.
#[derive(Debug, Default)]
struct Panic {
    location: String,
    first_line: Option<String>,
    /// If a client script has failed, its traceback is here.
    last_lines: VecDeque<String>,
}

impl Panic {
    fn add_line(&mut self, line: &str) {
        let line: String = line.chars().take(MAX_LINE_CHARS).collect();
        if self.first_line.is_none() {
            self.first_line = Some(line);
        } else if !line.is_empty() {
            if self.last_lines.len() == MAX_LAST_LINES {
                self.last_lines.pop_front();
            }
            self.last_lines.push_back(line);
        }
    }

    fn write(&self, output: &mut impl Write) -> io::Result<()> {
        let first_line = self.first_line.as_deref().unwrap_or_default();
        writeln!(output, "  {} {first_line}", self.location)?;
        self.last_lines.iter().try_for_each(|line| writeln!(output, "    {line}"))
    }
}

/// Whether the harness or the panic handler wrote this line, so that a panic message has ended.
fn ends_panic_message(line: &str) -> bool {
    line == "failures:"
        || (line.starts_with("---- ") && line.ends_with(" stdout ----"))
        || ["test ", "note: run with", "stack backtrace:"]
            .iter()
            .any(|start| line.starts_with(start))
}

/// Returns whether tests ran and none failed.
pub(crate) fn run(input: impl BufRead, mut output: impl Write) -> io::Result<bool> {
    let mut totals = Totals::default();
    for line in input.split(b'\n') {
        let line = line?;
        let line = String::from_utf8_lossy(&line);
        if line.starts_with("NOT RUN: ") {
            totals.not_run.push(line.into_owned());
        } else {
            writeln!(output, "{line}")?;
            totals.count(&line);
        }
    }
    totals.write(&mut output)?;
    Ok(totals.failed == 0 && totals.passed > 0)
}

impl Totals {
    fn record_panic(&mut self, line: &str) {
        if let Some((name, rest)) =
            line.strip_prefix("thread '").and_then(|rest| rest.split_once('\''))
            && let Some((_, location)) = rest.split_once(" panicked at ")
        {
            self.panicking = (!self.panics.contains_key(name)).then(|| name.to_owned());
            let panic = Panic { location: location.to_owned(), ..Panic::default() };
            self.panics.entry(name.to_owned()).or_insert(panic);
        } else if ends_panic_message(line) {
            self.panicking = None;
        } else if let Some(panic) =
            self.panicking.as_ref().and_then(|name| self.panics.get_mut(name))
        {
            panic.add_line(line);
        }
    }

    fn count(&mut self, line: &str) {
        self.record_panic(line);
        self.durations.extend(timed_test(line));
        // A test writes this itself, so it may land in the middle of a line of the harness.
        if let Some((_, skip)) = line.split_once("SKIPPED: ") {
            let (test, reason) = skip.split_once(": ").unwrap_or((skip, ""));
            self.skipped.insert(test.to_owned(), reason.to_owned());
        } else if let Some(result) = line.strip_prefix("test result: ") {
            self.passed += number_before(result, " passed");
            self.failed += number_before(result, " failed");
            self.ignored += number_before(result, " ignored");
        } else if let Some(result) = line.trim_start().strip_prefix("Summary [") {
            // Failures are counted from their output above. The tests that nextest calls skipped
            // belong to another make target.
            self.passed += number_before(result, " passed");
        } else if let Some(test) = line.strip_suffix(" ... FAILED") {
            self.failures.insert(test.trim_start_matches("test ").to_owned());
        } else if line.starts_with("PASSED: ") {
            self.passed += 1;
        } else if let Some(step) = line.strip_prefix("FAILED: ") {
            self.failed += 1;
            self.failures.insert(step.to_owned());
        } else if let Some(step) = line.strip_prefix("BROKEN: ") {
            self.failed = self.failed.max(1);
            self.failures.insert(step.to_owned());
        }
    }

    fn write_slowest(&self, output: &mut impl Write) -> io::Result<()> {
        let mut slowest: Vec<_> = self.durations.iter().collect();
        slowest.sort_by(|a, b| b.1.total_cmp(a.1));
        if !slowest.is_empty() {
            writeln!(output, "\nThe slowest tests:")?;
        }
        for (test, seconds) in slowest.iter().take(SLOWEST_SHOWN) {
            writeln!(output, "{seconds:8.1} s  {test}")?;
        }
        Ok(())
    }

    fn write(&self, output: &mut impl Write) -> io::Result<()> {
        self.write_slowest(output)?;
        writeln!(output)?;
        for line in &self.not_run {
            writeln!(output, "{line}")?;
        }
        for (test, reason) in &self.skipped {
            writeln!(output, "SKIPPED: {test}: {reason}")?;
        }
        for failure in &self.failures {
            writeln!(output, "FAILED: {failure}")?;
            if let Some(panic) = self.panics.get(failure) {
                panic.write(output)?;
            }
        }
        let passed = self.passed.saturating_sub(self.skipped.len());
        let skipped = self.skipped.len() + self.ignored;
        writeln!(output, "total: {passed} passed, {} failed, {skipped} skipped", self.failed)
    }
}

/// The test and its seconds in a line of nextest such as `PASS [ 1.204s] (2/3) crate a::b`.
fn timed_test(line: &str) -> Option<(String, f64)> {
    let (seconds, rest) = line.split_once(" [")?.1.split_once("s] (")?;
    Some((rest.split_once(") ")?.1.to_owned(), seconds.trim().parse().ok()?))
}

fn number_before(text: &str, word: &str) -> usize {
    let number = text.split_once(word).and_then(|(before, _)| before.rsplit(' ').next());
    number.and_then(|number| number.parse().ok()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summarize(input: &str) -> (bool, String) {
        let mut output = Vec::new();
        let passed = run(input.as_bytes(), &mut output).expect("in memory");
        let output = String::from_utf8(output).expect("text");
        (passed, output.rsplit("\n\n").next().expect("a summary").to_owned())
    }

    #[test]
    fn skipped_tests_are_named_and_not_counted_as_passed() {
        let (passed, summary) = summarize(
            "NOT RUN: the soak\n\
             test a ... SKIPPED: clients::mc: no mc\n\
             SKIPPED: clients::mc: no mc\n\
             test result: ok. 3 passed; 0 failed; 0 ignored; 0 measured\n\
             test result: ok. 10 passed; 0 failed; 1 ignored; 0 measured\n\
             PASSED: simulator\n",
        );
        assert!(passed);
        assert_eq!(
            summary,
            "NOT RUN: the soak\nSKIPPED: clients::mc: no mc\ntotal: 13 passed, 0 failed, 2 skipped\n"
        );
    }

    #[test]
    fn a_failure_is_listed_with_its_first_panic() {
        let (_, summary) = summarize(
            "test a::b ... FAILED\n\
             thread 'a::b' (7) panicked at a.rs:1:2:\n\
             wrong status\n\
             thread 'a::b' (7) panicked at drop.rs:3:4:\n\
             a later panic\n\
             test result: FAILED. 0 passed; 1 failed; 0 ignored\n",
        );
        assert!(summary.starts_with("FAILED: a::b\n  a.rs:1:2: wrong status\ntotal"), "{summary}");
    }

    #[test]
    fn a_long_panic_message_is_listed_with_its_end() {
        let (_, summary) = summarize(&format!(
            "test a ... FAILED\n\
             thread 'a' (7) panicked at a.rs:1:2:\n\
             the client failed:\n\
             an early line\n\
             {}\n\
             AssertionError: the port is in use\n\
             \n\
             ---- b stdout ----\n\
             what another test printed\n\
             test result: FAILED. 0 passed; 1 failed; 0 ignored\n",
            "a log line\n".repeat(MAX_LAST_LINES)
        ));
        let expected = format!(
            "FAILED: a\n  a.rs:1:2: the client failed:\n{}    AssertionError: the port is in use\ntotal",
            "    a log line\n".repeat(MAX_LAST_LINES - 1)
        );
        assert!(summary.starts_with(&expected), "{summary}");
    }

    #[test]
    fn a_broken_harness_fails_the_run_without_counting_a_test_twice() {
        for failed in [0, 1] {
            let result = format!("test result: . 2 passed; {failed} failed; 0 ignored");
            let (passed, summary) = summarize(&format!("{result}\nBROKEN: cargo test\n"));
            assert!(!passed);
            assert_eq!(summary, "FAILED: cargo test\ntotal: 2 passed, 1 failed, 0 skipped\n");
        }
    }

    #[test]
    fn failed_tests_and_steps_are_named() {
        let (passed, summary) = summarize(
            "test a::b ... FAILED\n\
             test result: FAILED. 2 passed; 1 failed; 0 ignored\n\
             FAILED: simulator\n",
        );
        assert!(!passed);
        assert_eq!(
            summary,
            "FAILED: a::b\nFAILED: simulator\ntotal: 2 passed, 2 failed, 0 skipped\n"
        );
    }

    #[test]
    fn a_run_of_nextest_is_counted_once() {
        let (passed, summary) = summarize(
            "        FAIL [   0.012s] (3/3) coffer-types a::b\n\
             test a::b ... FAILED\n\
             test result: FAILED. 0 passed; 1 failed; 0 ignored; 0 measured; 70 filtered out\n\
             \x20    Summary [   1.204s] 3 tests run: 2 passed (1 slow), 1 failed, 19 skipped\n\
             BROKEN: nextest\n",
        );
        assert!(!passed);
        assert_eq!(
            summary,
            "FAILED: a::b\nFAILED: nextest\ntotal: 2 passed, 1 failed, 0 skipped\n"
        );
    }

    #[test]
    fn the_slowest_tests_are_listed_once_each() {
        let lines = (1..=40).map(|n| format!("  PASS [{n:4}.000s] ({n:2}/41) engine t{n}\n"));
        let failure = "  FAIL [  99.010s] (41/41) engine a::b\n".repeat(2);
        let running = "  SLOW [>300.000s] (─────) engine t1\n";
        let input = lines.collect::<String>() + running + &failure;
        let mut output = Vec::new();
        run(input.as_bytes(), &mut output).expect("in memory");
        let output = String::from_utf8(output).expect("text");
        let list = output.split_once("The slowest tests:\n").expect("a list").1;
        let list: Vec<_> = list.lines().take_while(|line| !line.is_empty()).collect();
        assert_eq!(list.len(), SLOWEST_SHOWN);
        assert_eq!(list[..2], ["    99.0 s  engine a::b", "    40.0 s  engine t40"]);
    }

    #[test]
    fn a_run_without_tests_fails() {
        assert!(!summarize("error: could not compile\n").0);
    }
}
