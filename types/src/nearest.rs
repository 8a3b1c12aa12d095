//! The known word nearest to a mistyped one.

// Counts a swap of two neighbouring characters as one edit.
use strsim::osa_distance as distance;

/// The candidate with the fewest edits to `word`, if it is similar enough to be what was meant: at
/// most two edits, or a third of the longer word's length if that is more.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let lower = word.to_lowercase();
    candidates
        .into_iter()
        .map(|candidate| (distance(&lower, &candidate.to_lowercase()), candidate))
        .filter(|(edits, candidate)| *edits <= (word.len().max(candidate.len()) / 3).max(2))
        .min_by_key(|(edits, _)| *edits)
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: [&str; 5] = ["s3.listen", "s3.region", "management.listen", "tls.cert", "drives"];

    #[test]
    fn edits_are_counted() {
        for (a, b, edits) in [
            ("", "", 0),
            ("", "abc", 3),
            ("listen", "listen", 0),
            ("lisen", "listen", 1),
            ("lsiten", "listen", 1),
            ("kitten", "sitting", 3),
            ("überall", "uberall", 1),
        ] {
            assert_eq!(distance(a, b), edits, "{a} {b}");
            assert_eq!(distance(b, a), edits, "{b} {a}");
        }
    }

    #[test]
    fn typos_find_their_key_and_nonsense_finds_none() {
        for (typo, key) in [
            ("s3.lisen", Some("s3.listen")),
            ("S3.Listen", Some("s3.listen")),
            ("managment.listen", Some("management.listen")),
            ("tls.crt", Some("tls.cert")),
            ("drive", Some("drives")),
            ("colour.of.the.sky", None),
            ("", None),
        ] {
            assert_eq!(nearest(typo, KEYS), key, "{typo}");
        }
    }
}
