//! The prototype of decision 54: random keys in one redb table, against sorted runs that are a table each.
//!
//! `cargo run --release -p coffer-benches --example sorted_runs -- DIRECTORY`
#![expect(clippy::print_stdout, reason = "the table is the result")]

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use coffer_benches::process::Usage;
use redb::{
    Database, ReadableDatabase as _, ReadableTable as _, TableDefinition, WriteTransaction,
};

/// As in the engine: the rows of a checkpoint, and the cache of an index.
const BATCH: u32 = 20_000;
const CACHE_BYTES: usize = 32 << 20;
/// The checkpoints after which a line is printed.
const REPORTS: [u32; 3] = [12, 60, 120];
/// So many runs of one size are merged.
const FANOUT: usize = 4;
/// With its key, about the mean of an object's two rows that are in the client's order.
const VALUE: [u8; 80] = [7; 80];

fn main() -> anyhow::Result<()> {
    let directory = tempfile::tempdir_in(std::env::args().nth(1).context("name a directory")?)?;
    let mut indexes = [
        Index::create(directory.path(), Design::OneTree)?,
        Index::create(directory.path(), Design::Runs)?,
    ];
    println!(
        "design\trows\ttables\tCPU per row\ttime per row\tbytes written per row\tCPU per lookup"
    );
    for checkpoint in 1..=REPORTS[2] {
        for index in &mut indexes {
            index.add_batch()?;
            if REPORTS.contains(&checkpoint) {
                index.report()?;
            }
        }
    }
    Ok(())
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Design {
    OneTree,
    Runs,
}

struct Index {
    design: Design,
    database: Database,
    /// The oldest first.
    runs: Vec<Run>,
    rows: u32,
    /// Since the last report.
    cost: Cost,
}

#[derive(Default)]
struct Cost {
    rows: u32,
    cpu: Duration,
    time: Duration,
    written: u64,
}

impl Index {
    fn create(directory: &Path, design: Design) -> anyhow::Result<Self> {
        let database = Database::builder()
            .set_cache_size(CACHE_BYTES)
            .create(directory.join(format!("{design:?}")))?;
        Ok(Self { design, database, runs: Vec::new(), rows: 0, cost: Cost::default() })
    }

    /// Looks up each new key, as a PUT does, and commits them together.
    fn add_batch(&mut self) -> anyhow::Result<()> {
        let mut keys: Vec<_> = (self.rows..self.rows + BATCH).map(key).collect();
        let (before, began) = (Usage::of_self()?, Instant::now());
        ensure!(self.count_present(&keys)? == 0, "a new key exists");
        keys.sort_unstable();
        let transaction = self.database.begin_write()?;
        match self.design {
            Design::Runs => self.runs.push(Run::new(self.rows, BATCH)),
            Design::OneTree if self.runs.is_empty() => self.runs.push(Run::new(0, 0)),
            Design::OneTree => {}
        }
        let run = self.runs.last_mut().expect("one was added");
        let mut table = transaction.open_table(run.table())?;
        for key in &keys {
            table.insert(key.as_bytes(), &VALUE[..])?;
            run.add_to_filter(key.as_bytes());
        }
        drop(table);
        while self
            .runs
            .last_chunk::<FANOUT>()
            .is_some_and(|last| last[0].rows == last[FANOUT - 1].rows)
        {
            let sources = self.runs.split_off(self.runs.len() - FANOUT);
            let merged = Run::new(self.rows, sources.iter().map(|run| run.rows).sum());
            self.runs.push(merged.fill_from(&transaction, &sources)?);
            sources.iter().try_for_each(|run| transaction.delete_table(run.table()).map(drop))?;
        }
        transaction.commit()?;
        let after = Usage::of_self()?;
        self.rows += BATCH;
        self.cost.rows += BATCH;
        self.cost.cpu += after.cpu.saturating_sub(before.cpu);
        self.cost.time += began.elapsed();
        self.cost.written += after.written - before.written;
        Ok(())
    }

    fn count_present(&self, keys: &[String]) -> anyhow::Result<usize> {
        let (transaction, mut found) = (self.database.begin_read()?, 0);
        for run in &self.runs {
            let table = transaction.open_table(run.table())?;
            for key in keys.iter().map(String::as_bytes).filter(|key| run.may_contain(key)) {
                found += usize::from(table.get(key)?.is_some());
            }
        }
        Ok(found)
    }

    fn report(&mut self) -> anyhow::Result<()> {
        const LOOKUPS: u32 = 120_000;
        let keys: Vec<_> = (0..LOOKUPS).map(|number| key(number * (self.rows / LOOKUPS))).collect();
        let before = Usage::of_self()?.cpu;
        ensure!(self.count_present(&keys)? == keys.len(), "a key was lost");
        let lookup = Usage::of_self()?.cpu.saturating_sub(before) / LOOKUPS;
        let Cost { rows, cpu, time, written } = std::mem::take(&mut self.cost);
        let (cpu, time, written) = (cpu / rows, time / rows, written / u64::from(rows));
        println!(
            "{:?}\t{}\t{}\t{cpu:.1?}\t{time:.1?}\t{written}\t{lookup:.1?}",
            self.design,
            self.rows,
            self.runs.len()
        );
        Ok(())
    }
}

struct Run {
    name: String,
    rows: u32,
    /// A Bloom filter with 16 bits per row, and all bits of a key in one word. The single tree has none.
    filter: Vec<u64>,
}

impl Run {
    fn new(number: u32, rows: u32) -> Self {
        Self { name: format!("{number}-{rows}"), rows, filter: vec![0; rows as usize / 4] }
    }

    fn table(&self) -> TableDefinition<'_, &'static [u8], &'static [u8]> {
        TableDefinition::new(&self.name)
    }

    fn fill_from(
        mut self,
        transaction: &WriteTransaction,
        sources: &[Self],
    ) -> anyhow::Result<Self> {
        let tables: Vec<_> = sources
            .iter()
            .map(|run| transaction.open_table(run.table()))
            .collect::<Result<_, _>>()?;
        let mut heads = Vec::new();
        for table in &tables {
            let mut rest = table.iter()?;
            heads.push((rest.next().context("an empty run")??, rest));
        }
        let mut target = transaction.open_table(self.table())?;
        while let Some(lowest) = (0..heads.len()).min_by_key(|at| heads[*at].0.0.value()) {
            let (row, rest) = &mut heads[lowest];
            target.insert(row.0.value(), row.1.value())?;
            self.add_to_filter(row.0.value());
            match rest.next() {
                Some(next) => *row = next?,
                None => drop(heads.swap_remove(lowest)),
            }
        }
        Ok(self)
    }

    /// The word of a key in the filter, and its bits there.
    fn place(&self, key: &[u8]) -> Option<(usize, u64)> {
        let hash = hash(key);
        let bits = (0..5).fold(0, |bits, part| bits | 1 << ((hash >> (6 * part)) & 63));
        Some((((hash >> 32) as usize).checked_rem(self.filter.len())?, bits))
    }

    fn add_to_filter(&mut self, key: &[u8]) {
        if let Some((word, bits)) = self.place(key) {
            self.filter[word] |= bits;
        }
    }

    fn may_contain(&self, key: &[u8]) -> bool {
        self.place(key).is_none_or(|(word, bits)| self.filter[word] & bits == bits)
    }
}

fn hash(bytes: &[u8]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(bytes)
}

fn key(number: u32) -> String {
    format!("bucket/{:016x}/{number:012}", hash(&number.to_le_bytes()))
}
