//! Generated Zig packages whose words follow Zipf's law, as those of real texts do: a few are in
//! every README, and most are rare. The same number always gives the same package.

use crc_fast::CrcAlgorithm;
use serde_json::json;

use super::bodies::pack;
use super::tools::Call;

pub(super) const API: &str = "/r/zig/api/v1";
/// There are 2^18 words.
const VOCABULARY_BITS: usize = 18;
/// Topics are among the 2^11 most frequent words.
const TOPIC_BITS: usize = 11;
const OWNERS: usize = 5_000;
const CONSONANTS: &[u8] = b"bcdfghklmnprtvwz";
const VOWELS: &[u8] = b"aeiou";

/// A reproducible stream of words.
pub(super) struct Words(u64);

impl Words {
    pub(super) fn new(seed: usize) -> Self {
        Self(seed as u64)
    }

    /// A number from the `SplitMix64` generator.
    pub(super) fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % limit as u64).expect("below the limit")
    }

    /// Each doubling of the rank is equally likely, so frequency falls with 1 / rank.
    fn pick(&mut self, bits: usize) -> String {
        let lowest = 1 << self.below(bits);
        word(lowest + self.below(lowest))
    }

    pub(super) fn topic(&mut self) -> String {
        self.pick(TOPIC_BITS)
    }

    pub(super) fn text(&mut self, count: usize, separator: &str) -> String {
        (0..count).map(|_| self.pick(VOCABULARY_BITS)).collect::<Vec<_>>().join(separator)
    }
}

/// The word of this rank, with 4 to 8 letters. Rank 1 is the most frequent.
pub(super) fn word(rank: usize) -> String {
    let syllables = CONSONANTS.len() * VOWELS.len();
    let mut rest = rank * 37 + syllables;
    let mut word = String::new();
    while rest > 0 {
        word.push(CONSONANTS[rest % CONSONANTS.len()].into());
        word.push(VOWELS[rest / CONSONANTS.len() % VOWELS.len()].into());
        rest /= syllables;
    }
    word
}

pub(super) fn owner(number: usize) -> String {
    word(OWNERS + number % OWNERS)
}

/// Unique among the packages of an owner.
pub(super) fn repo(number: usize) -> String {
    format!("{}_{}", Words::new(number).text(1, ""), word(100 + number / OWNERS))
}

pub(super) fn package_url(number: usize) -> String {
    format!("{API}/packages/{}/{}", owner(number), repo(number))
}

/// Publishes a version with a description, three topics and a README of 50 to 650 words.
pub(super) fn publish(number: usize, minor: usize) -> Call {
    let name = repo(number);
    let checksum = crc_fast::checksum(CrcAlgorithm::Crc32IsoHdlc, name.as_bytes());
    let manifest = format!(
        r#".{{ .name = .{name}, .version = "1.{minor}.0", .fingerprint = 0x{checksum:08x}00000001, .paths = .{{""}} }}"#
    );
    let mut words = Words::new(number);
    let metadata = json!({
        "name": format!("{}/{name}", owner(number)),
        "description": words.text(10, " "),
        "topics": [words.topic(), words.topic(), words.topic()],
        "license": "MIT",
    });
    let length = 50 + words.below(600);
    let readme = format!("# {name}\n\n{}\n", words.text(length, " "));
    let files = [
        ("build.zig.zon", manifest.as_bytes()),
        ("build.zig", b"pub fn build(_: *@import(\"std\").Build) void {}\n"),
        ("README.md", readme.as_bytes()),
    ];
    let part = "--boundary\r\nContent-Disposition: form-data; name=";
    let head = format!("{part}\"metadata\"\r\n\r\n{metadata}\r\n{part}\"package\"\r\n\r\n");
    let body = [head.as_bytes(), &pack(&name, &files), b"\r\n--boundary--\r\n"].concat();
    let mut call = Call::new("POST", format!("{API}/packages"), body);
    call.content_type = "multipart/form-data; boundary=boundary";
    call
}
