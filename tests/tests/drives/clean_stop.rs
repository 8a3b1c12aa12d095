//! Starts after a clean stop: they reuse its state only if the drives are unchanged.

use std::fs;
use std::os::unix::fs::MetadataExt;

use coffer_tests::{SegmentUse, pattern, segments};

use super::Site;

const DRIVES: &str = "a b c";
const OBJECTS: u64 = 6;

fn content(number: u64) -> Vec<u8> {
    pattern(number, if number.is_multiple_of(2) { 1_000 } else { 600_000 })
}

fn stopped_store() -> Site {
    let mut site = Site::on(DRIVES);
    for number in 0..OBJECTS {
        assert_eq!(site.ask("PUT", &number.to_string(), &content(number)).status, 200);
    }
    stop_healthy(&mut site);
    site
}

/// Returns whether the server had resumed from the stop before.
fn stop_healthy(site: &mut Site) -> bool {
    site.until_healthy(3);
    site.server.stop();
    site.server.log().contains("unchanged since a clean stop")
}

fn assert_survives_without(mut site: Site, drive: &str) {
    site.destroy(drive);
    site.serve(DRIVES);
    site.until_away(&[drive]);
    for number in 0..OBJECTS {
        assert!(site.ask("GET", &number.to_string(), b"").body == content(number), "{number}");
    }
}

#[test]
fn index_copies_are_kept_and_receive_later_writes() {
    let mut site = stopped_store();
    let copy = site.at("b/idx/group-1.redb");
    let before = fs::File::open(&copy).expect("the second copy");
    site.serve(DRIVES);
    assert_eq!(before.metadata().expect("open").nlink(), 1, "the copy was replaced");
    assert!(!site.at("a/idx/clean.stop").exists(), "a record is used once");
    let status = site.until(|_| true);
    assert_eq!(status["healthy"], true, "{status}");
    assert_eq!(status["redundancy"]["full"]["extents"], OBJECTS, "{status}");
    assert_eq!(site.ask("PUT", "later", b"later").status, 200);
    assert!(stop_healthy(&mut site));
    site.shell("for g in 0 1 2 3 4; do cmp a/idx/group-$g.redb b/idx/group-$g.redb || exit; done");
    assert_survives_without(site, "a");
}

#[test]
fn a_segment_that_was_deleted_or_truncated_is_rebuilt() {
    for command in ["rm", "truncate -s 16384"] {
        let mut site = stopped_store();
        let all = segments(&site.at("c"));
        let bulk = all.iter().find(|segment| segment.purpose == SegmentUse::Bulk).expect("shards");
        site.shell(&format!("{command} c/seg/{:08x}.seg", bulk.id));
        site.serve(DRIVES);
        site.server.announce("damaged");
        assert!(!stop_healthy(&mut site), "{command}");
        assert_survives_without(site, "a");
    }
}

#[test]
fn a_truncated_segment_is_reported_and_costs_only_one_full_start() {
    let mut site = Site::on(DRIVES);
    // Each of its shards nearly fills a segment, which compaction therefore leaves alone.
    let large = pattern(1, 7_200_000);
    assert_eq!(site.ask("PUT", "large", &large).status, 200);
    stop_healthy(&mut site);
    let all = segments(&site.at("c"));
    let bulk = all.iter().find(|segment| segment.purpose == SegmentUse::Bulk).expect("a shard");
    // The first cut takes only unused space, so the short file stays in use.
    for (len, is_damage) in [("3900K", false), ("1M", true)] {
        site.shell(&format!("truncate -s {len} c/seg/{:08x}.seg", bulk.id));
        site.serve(DRIVES);
        site.server.announce("damaged");
        assert!(!stop_healthy(&mut site), "{len}");
        assert_eq!(site.server.log().contains("segment files are truncated"), is_damage, "{len}");
        site.serve(DRIVES);
        // After a repair, the stop may have interrupted a compaction.
        assert!(stop_healthy(&mut site) || is_damage, "{len}");
    }
    site.destroy("a");
    site.serve(DRIVES);
    site.until_away(&["a"]);
    assert!(site.ask("GET", "large", b"").body == large, "the bytes differ");
}

#[test]
fn any_other_change_leads_to_a_full_start() {
    let mut site = stopped_store();
    site.shell("mkdir old && cp -a a b c old");
    for change in [
        "echo rot >> c/idx/clean.stop",
        "rm b/idx/group-1.redb",
        "truncate -s 8192 b/idx/group-1.redb",
        "echo rot | dd of=b/idx/group-1.redb bs=1 seek=8192 conv=notrunc",
        "cp old/a/idx/group-1.redb a/idx",
        "rm -r c && cp -a old/c c",
        // What a version leaves that does not know the records.
        "for d in a b c; do cp old/$d/idx/clean.stop $d/idx; done",
    ] {
        site.shell(&format!("test -f c/idx/clean.stop && {change}"));
        site.serve(DRIVES);
        assert!(!stop_healthy(&mut site), "{change}");
    }
    site.run("store rebuild-index a b c", 0, "");
    site.serve(DRIVES);
    assert!(!stop_healthy(&mut site), "after an offline command");
    site.settings.push_str("parity = 2\n");
    site.serve(DRIVES);
    assert!(!stop_healthy(&mut site), "with another parity");
    site.destroy("b");
    assert_survives_without(site, "a");
}
