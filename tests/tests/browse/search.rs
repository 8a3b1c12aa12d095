//! Search, sorting, paging, rewind and counts.

use coffer_tests::assert_problem;
use serde_json::json;

use super::fixture::{Client, Fixture, allow, checkpoint, names};

/// The names on all pages of a search.
fn all_pages(client: &Client<'_>, query: &str) -> Vec<String> {
    let mut page = client.search(query);
    let mut all = names(&page);
    while let Some(next) = page["next"].as_str() {
        page = client.search(&format!("{query}&cursor={next}"));
        all.extend(names(&page));
    }
    all
}

#[test]
fn filters_and_orders_apply_to_a_folder_or_everything_below_it() {
    let mut fixture = Fixture::new();
    fixture.put("docs/Report.PDF", "123");
    fixture.put("docs/reports/%C3.txt", "12345");
    let time = checkpoint();
    fixture.put("docs/Ärger.txt", "1");
    fixture.put("other", "");
    let root = fixture.root();
    let (report, folder) = ("docs/Report.PDF", "docs/reports/");
    let (nested, umlaut) = ("docs/reports/%C3.txt", "docs/Ärger.txt");
    for (query, expected) in [
        ("contains=REPORT".to_owned(), vec![report, folder]),
        ("contains=REPORT&recursive=true".to_owned(), vec![report, nested]),
        ("contains=%C3%A4r".to_owned(), vec![umlaut]),
        ("contains=docs".to_owned(), vec![]),
        ("suffix=.pdf".to_owned(), vec![report]),
        ("minSize=3&maxSize=5&recursive=true".to_owned(), vec![report, nested]),
        (format!("modifiedAfter={}", time + 1), vec![umlaut]),
        (format!("modifiedBefore={}", time + 1), vec![report]),
        ("descending=true".to_owned(), vec![umlaut, folder, report]),
        ("sort=size".to_owned(), vec![folder, umlaut, report]),
        ("sort=size&descending=true".to_owned(), vec![folder, report, umlaut]),
        ("sort=modified&descending=true".to_owned(), vec![folder, umlaut, report]),
    ] {
        let page = root.search(&format!("prefix=docs%2F&{query}"));
        assert_eq!(names(&page), expected, "{query}");
        assert_eq!((&page["complete"], &page["next"]), (&json!(true), &json!(null)), "{query}");
    }
    assert_eq!(root.search("recursive=true&contains=nothing")["scanned"], 4);
    assert_problem(&root.try_get("buckets/files/search?cursor=x"), 400, "invalid-cursor");
    let long = format!("buckets/files/search?prefix={}", "a".repeat(1_025));
    assert_problem(&root.try_get(&long), 400, "prefix-too-long");
    fixture.server.stop();
}

#[test]
fn pages_return_every_key_once_in_any_order() {
    let mut fixture = Fixture::versioned();
    fixture.fill("", 9);
    let (root, time) = (fixture.root(), checkpoint());
    let mut keys = all_pages(&root, "recursive=true");
    assert!(keys.len() == 512 && keys.is_sorted_by(|a, b| a < b));
    assert_eq!(all_pages(&root, "recursive=true&sort=size"), keys);
    let job = root.run(&json!({ "kind": "delete", "selection": { "prefixes": [""] } }));
    assert_eq!(job["done"], 512);
    assert_eq!(all_pages(&root, &format!("recursive=true&asOf={time}")), keys);
    keys.reverse();
    assert_eq!(all_pages(&root, "recursive=true&deleted=true&descending=true"), keys);
    fixture.server.stop();
}

#[test]
fn rewind_shows_only_what_existed_at_the_time() {
    let mut fixture = Fixture::versioned();
    for key in ["changed", "deleted-later/a", "deleted-before/a", "deleted-before/b/c"] {
        fixture.put(key, "1");
    }
    fixture.delete("deleted-before/a");
    fixture.delete("deleted-before/b/c");
    let time = checkpoint();
    // More versions than the first pages of a scan hold.
    (0..25).for_each(|_| fixture.put("changed", "22"));
    fixture.put("created-later/a", "1");
    fixture.delete("deleted-later/a");

    let root = fixture.root();
    let page = root.search(&format!("asOf={time}"));
    assert_eq!(names(&page), ["changed", "deleted-later/"]);
    let version = page["entries"][0]["object"]["versionId"].as_str().expect("a version ID");
    assert_eq!(
        root.get(&format!("buckets/files/object?key=changed&versionId={version}"))["size"],
        1
    );
    let deleted = root.search("deleted=true");
    assert_eq!(deleted["deletedFolders"], json!(["deleted-before/", "deleted-later/"]));

    let selection = json!({ "keys": ["changed", "missing"], "prefixes": ["d", "deleted-later/"] });
    for (request, expected) in [
        (json!({ "selection": selection }), [1, 1, 0, 2]),
        (json!({ "selection": selection, "asOf": time }), [2, 2, 0, 2]),
        (json!({ "selection": selection, "allVersions": true }), [1, 29, 3, 54]),
    ] {
        let count = root.count(&request);
        let fields = ["objects", "versions", "deleteMarkers", "bytes"];
        assert_eq!(fields.map(|field| count[field].clone()), expected, "{request}");
    }
    let lister = fixture.restricted(&[allow(&["s3:ListBucket"], "files")]);
    assert_eq!(names(&lister.search("contains=a")), ["changed", "created-later/"]);
    assert_eq!(lister.try_get(&format!("buckets/files/search?asOf={time}")).status, 403);
    fixture.server.stop();
}
