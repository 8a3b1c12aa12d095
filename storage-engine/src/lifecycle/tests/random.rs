//! Random changes of keys and rules. Whatever they were, the hints lead the job to all that is due.

use proptest::prelude::*;

use super::*;
use crate::bucket::empty;
use crate::model::VersionId;

const KEYS: [&str; 3] = ["a/1", "a/2", "b"];

/// An operation and the number that selects its arguments.
#[derive(Clone, Copy, Debug)]
struct Action {
    operation: u8,
    choice: usize,
}

struct Written {
    name: &'static str,
    version: Option<VersionId>,
}

/// The rules that the bits of `choice` select; at least one.
fn some_rules(choice: usize) -> Vec<Rule> {
    let all = [
        expire("a/", 2),
        tagged("t", expire("", 1)),
        noncurrent(1, Some(2)),
        tagged("t", noncurrent(2, None)),
        noncurrent(3, None),
        remove_markers(),
    ];
    let chosen = all.into_iter().enumerate().filter(|(bit, _)| (choice >> bit) & 1 == 1);
    chosen.map(|(_, rule)| rule).chain([abort(1)]).collect()
}

fn make(it: &Fixture, action: Action, written: &mut Vec<Written>) {
    let Action { operation, choice } = action;
    let name = KEYS[choice % KEYS.len()];
    match operation {
        0..=6 => {
            let attributes = Attributes { tags: tags("t"), ..Attributes::default() };
            let attributes = (operation < 2).then(|| Box::new(attributes));
            let put = it.try_put(name, 1, WriteOptions { attributes, encryption: None });
            written.push(Written { name, version: put.expect("written").version });
        }
        7 | 8 => it.delete(name, None),
        9 | 10 if !written.is_empty() => {
            let Written { name, version } = written.swap_remove(choice % written.len());
            it.delete(name, version);
        }
        11 => it.begin_upload(name),
        12 => it.set_versioning([Versioning::Enabled, Versioning::Suspended][choice % 2]),
        13 => it.set_rules(&some_rules(choice)),
        14 => {
            let moment = empty::moment(&it.store, &it.target()).expect("read");
            it.put(name, 1);
            it.run(empty::drop_prefix(&it.store, &it.target(), "a/", moment)).expect("dropped");
            it.pass(HOUR);
        }
        _ => it.pass(DAY),
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn nothing_that_is_due_is_forgotten(
        first_rules in 0..64_usize,
        actions in proptest::collection::vec(
            (0..18_u8, 0..64_usize).prop_map(|(operation, choice)| Action { operation, choice }),
            20..80,
        ),
    ) {
        let (it, mut written) = (Fixture::new(Versioning::Off), Vec::new());
        it.set_rules(&some_rules(first_rules));
        for action in actions {
            make(&it, action, &mut written);
        }
        for _ in 0..6 {
            it.pass(4 * DAY);
        }
        let rules = rules::get(&it.store, &it.target()).expect("read").expect("it has rules");
        let request = PreviewRequest { rules, at: Some(it.now().plus(100 * DAY)), after: None };
        let left = preview::preview(&it.store, &it.target(), &request).expect("read");
        prop_assert_eq!(left.removals.total(), 0, "{}", it.contents());
        prop_assert_eq!(it.rows(b"h"), 0);
    }
}
