//! The pool's digests, its backlog, and uploads or stores that end early.

use futures::FutureExt;
use futures::future::join_all;
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::drive::testing::TestRuntime;

const BACKLOG: Backlog = Backlog { per_body: 1_000, total: 4_000, deferred: 2_000 };

fn pool() -> (Arc<TestRuntime>, Md5Pool) {
    let runtime = Arc::new(TestRuntime::default());
    (Arc::clone(&runtime), Md5Pool::new(runtime))
}

/// Queues `len` bytes, and returns whether the upload may continue at once.
fn offer(md5: &mut PooledMd5, len: usize) -> bool {
    md5.update(&[vec![1; len].into()]).now_or_never().is_some()
}

async fn upload(pool: &Md5Pool, seed: usize, lens: &[usize]) {
    let mut whole = b"begun".to_vec();
    let mut md5 = Md5::new();
    md5.update(&whole);
    let mut md5 = pool.resume(md5, BACKLOG);
    for len in lens {
        let byte = |at: usize| u8::try_from((at * 7 + seed * 131) % 251).expect("small");
        let piece: Bytes = (whole.len()..whole.len() + len).map(byte).collect();
        whole.extend_from_slice(&piece);
        md5.update(&[piece]).await.expect("the pool runs");
    }
    assert_eq!(md5.finish().await.expect("the pool runs"), md5_simd::digest(&whole));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]
    #[test]
    fn bodies_do_not_mix(
        bodies in vec(vec(prop_oneof![0..70_usize, 0..3_000_usize], 0..10), 1..2 * LANES + 3),
    ) {
        let (runtime, pool) = pool();
        let uploads = bodies.iter().enumerate().map(|(seed, lens)| upload(&pool, seed, lens));
        runtime.run(join_all(uploads));
        let queue = lock(&pool.queue);
        prop_assert_eq!((queue.bodies.len(), queue.waiting.len(), queue.unhashed), (0, 0, 0));
        prop_assert_eq!((queue.due, queue.arriving), (0, 0));
    }
}

#[test]
fn an_upload_waits_only_beyond_both_limits() {
    let (_runtime, pool) = pool();
    let mut first = pool.resume(Md5::new(), BACKLOG);
    assert!(offer(&mut first, BACKLOG.total));
    assert!(!offer(&mut first, 1));
    let mut second = pool.resume(Md5::new(), BACKLOG);
    assert!(offer(&mut second, BACKLOG.per_body));
    assert!(!offer(&mut second, 1));
}

#[test]
fn pieces_are_deferred_until_most_bodies_have_some_or_they_are_due() {
    let (runtime, pool) = pool();
    let unhashed = || {
        runtime.round();
        lock(&pool.queue).unhashed
    };
    let mut bodies = [(); 4].map(|()| pool.resume(Md5::new(), BACKLOG));
    assert!(bodies.iter_mut().all(|body| offer(body, 640)));
    assert_eq!(unhashed(), 0);
    let [mut first, mut second, mut third, _stalled] = bodies;

    assert!(offer(&mut first, 700) && offer(&mut second, 640));
    assert_eq!(unhashed(), 1_340);
    assert!(offer(&mut third, 900));
    assert_eq!(unhashed(), 260, "the rest of the longest piece");
    assert!(offer(&mut third, BACKLOG.deferred));
    assert_eq!(unhashed(), BACKLOG.deferred - 60, "less the bytes that complete a block");
    third.drain();
    assert_eq!(unhashed(), 0);

    assert!(offer(&mut third, 100));
    assert_eq!(unhashed(), 100);
    let digest = runtime.run(third.finish()).expect("the pool runs");
    assert_eq!(digest, md5_simd::digest(&[1; 3_640]));
}

#[test]
fn dropped_uploads_free_their_backlog() {
    let (runtime, pool) = pool();
    for _ in 0..40 {
        assert!(offer(&mut pool.resume(Md5::new(), BACKLOG), BACKLOG.total));
    }
    runtime.run(upload(&pool, 0, &[1 << 20]));
}

#[test]
fn a_closed_store_fails_its_uploads() {
    let (runtime, pool) = pool();
    let mut md5 = pool.resume(Md5::new(), BACKLOG);
    assert!(offer(&mut md5, 100));
    runtime.stop();
    assert!(runtime.run(md5.finish()).is_err());
}
