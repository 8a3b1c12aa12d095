//! Line differences between two texts, for policies and object versions.
//!
//! The work is bounded by size rather than by a deadline, because `Instant` panics in the browser.

use similar::algorithms::{Capture, Compact, Replace, myers};
use similar::{DiffOp, DiffTag};

/// Unchanged lines shown around a change.
const CONTEXT: usize = 3;
/// Lines of both texts, from the first change to the last, that are compared. A larger range is
/// shown as removed and added as a whole.
const COMPARED_MAX: usize = 20_000;
/// Lines in a result.
pub(crate) const LINES_MAX: usize = 2_000;
/// Characters shown of one line.
const WIDTH_MAX: usize = 2_000;

/// What happened to a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Unchanged,
    Removed,
    Added,
    /// Stands for unchanged lines between two changes.
    Gap,
}

/// One line of a diff.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) change: Change,
    /// Its number in the old text, from 1.
    pub(crate) old: Option<usize>,
    /// Its number in the new text, from 1.
    pub(crate) new: Option<usize>,
    /// Without the line ending; ends with `…` if it was cut.
    pub(crate) text: String,
}

/// The changed lines with their context. Equal texts have no lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Diff {
    pub(crate) lines: Vec<Line>,
    pub(crate) added: usize,
    pub(crate) removed: usize,
    /// Whether lines after the first [`LINES_MAX`] are missing.
    pub(crate) truncated: bool,
    /// Whether the texts were too large to find the unchanged lines between changes.
    pub(crate) approximate: bool,
}

impl Diff {
    /// Compares two texts. Line endings count.
    pub(crate) fn between(old: &str, new: &str) -> Self {
        let old: Vec<_> = old.split_inclusive('\n').collect();
        let new: Vec<_> = new.split_inclusive('\n').collect();
        let mut diff = Self::default();
        let operations = diff.compare(&old, &new);
        for (index, hunk) in similar::group_diff_ops(operations, CONTEXT).iter().enumerate() {
            if index > 0 {
                diff.push(Change::Gap, None, None, "");
            }
            for operation in hunk {
                let (tag, in_old, in_new) = operation.as_tag_tuple();
                if tag == DiffTag::Equal {
                    for (from, to) in in_old.zip(in_new) {
                        diff.push(Change::Unchanged, Some(from + 1), Some(to + 1), old[from]);
                    }
                    continue;
                }
                diff.removed += in_old.len();
                diff.added += in_new.len();
                in_old.for_each(|at| diff.push(Change::Removed, Some(at + 1), None, old[at]));
                in_new.for_each(|at| diff.push(Change::Added, None, Some(at + 1), new[at]));
            }
        }
        diff
    }

    fn compare(&mut self, old: &[&str], new: &[&str]) -> Vec<DiffOp> {
        let head = old.iter().zip(new).take_while(|(a, b)| a == b).count();
        let ends = old[head..].iter().rev().zip(new[head..].iter().rev());
        let tail = ends.take_while(|(a, b)| a == b).count();
        let (old_len, new_len) = (old.len() - head - tail, new.len() - head - tail);
        if old_len + new_len <= COMPARED_MAX {
            // `capture_diff_slices` would link the library's other algorithms too.
            let mut hook = Compact::new(Replace::new(Capture::new()), old, new);
            let Ok(()) = myers::diff(&mut hook, old, 0..old.len(), new, 0..new.len());
            return hook.into_inner().into_inner().into_ops();
        }
        self.approximate = old_len > 0 && new_len > 0;
        vec![
            DiffOp::Equal { old_index: 0, new_index: 0, len: head },
            DiffOp::Replace { old_index: head, old_len, new_index: head, new_len },
            DiffOp::Equal { old_index: head + old_len, new_index: head + new_len, len: tail },
        ]
    }

    fn push(&mut self, change: Change, old: Option<usize>, new: Option<usize>, line: &str) {
        if self.lines.len() == LINES_MAX {
            self.truncated = true;
            return;
        }
        let line = line.trim_end_matches(['\r', '\n']);
        let text = match line.char_indices().nth(WIDTH_MAX) {
            Some((end, _)) => format!("{}…", &line[..end]),
            None => line.to_owned(),
        };
        self.lines.push(Line { change, old, new, text });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn numbered(count: usize, suffix: &str) -> String {
        (1..=count).map(|number| number.to_string() + suffix + "\n").collect()
    }

    #[test]
    fn changes_come_with_context_and_line_numbers() {
        let old = numbered(30, "");
        assert_eq!(Diff::between(&old, &old), Diff::default());
        let diff = Diff::between(&old, &old.replace("\n5\n", "\nfive\n").replace("\n25\n", "\n"));
        assert_eq!((diff.added, diff.removed), (1, 2));
        let texts: Vec<_> = diff.lines.iter().map(|line| line.text.as_str()).collect();
        assert_eq!(texts.join(" "), "2 3 4 5 five 6 7 8  22 23 24 25 26 27 28");
        let five = Line { change: Change::Added, old: None, new: Some(5), text: "five".into() };
        assert_eq!(diff.lines[4], five);
    }

    #[test]
    fn large_texts_are_bounded_and_say_so() {
        let old = numbered(COMPARED_MAX, "");
        let all = Diff::between(&old, &numbered(COMPARED_MAX, "!"));
        assert!(all.truncated && all.approximate);
        assert_eq!((all.lines.len(), all.added), (LINES_MAX, COMPARED_MAX));
        let one = Diff::between(&old, &old.replace("\n777\n", "\n"));
        assert_eq!((one.removed, one.truncated, one.approximate), (1, false, false));
        let wide = Diff::between("", &"é".repeat(WIDTH_MAX + 5));
        assert_eq!(wide.lines[0].text.chars().count(), WIDTH_MAX + 1);
    }
}
