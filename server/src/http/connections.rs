//! Who is connected to a port: a bounded number of connections, and which of them are idle.
//!
//! A connection is idle before its first request is complete, and from the end of an answer to the
//! next request. On the management port, where bodies are short, a request is complete with its
//! body: whoever sends one slowly gives way. When all seats are taken, a new connection gets the
//! seat of the one that was idle longest. Connections with a running request or an answer that is
//! still being written keep their seats; if all are like that, the new one waits.
//!
//! One seat in eight is reserved for short requests, so that slow transfers cannot take them all.
//! If a new connection waits while more than the other seven eighths are held by requests that have
//! been running for [`LONG`], the youngest of these requests is cut. The older ones can finish, and
//! the client that was cut can try again.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::task::AtomicWaker;
use hyper::body::{Body, Bytes, Frame, SizeHint};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::http::connection_metrics::{Connected, Connections};

/// How often a connection that waits for a seat looks again for an idle one.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// How long a request runs before it counts as long.
const LONG: Duration = Duration::from_secs(10);
/// One seat in this many is reserved for requests that are not long.
const SHORT_SHARE: usize = 8;
/// The least time between two lines that say that all seats are taken.
const TELL_EVERY: Duration = Duration::from_secs(60);
/// How many bytes all connections together read at once, and the bounds for a single one. The more
/// connections there are, the smaller the pieces that each reads, so the memory for received data
/// stays bounded.
const READ_ALL: usize = 32 << 20;
const READ_ONE: RangeInclusive<usize> = 8 << 10..=256 << 10;
/// From this many connections on, each response has only one piece in memory: the next one is read
/// after the system has accepted it for sending. With fewer connections, the HTTP library collects
/// several pieces, which needs fewer wake-ups.
const MANY: usize = 256;
/// The value of `silent_since` while a request is running.
const BUSY: u64 = u64::MAX;

/// The seats of one port.
pub(crate) struct Seats {
    number: usize,
    free: Arc<Semaphore>,
    taken: Mutex<BTreeMap<u64, Arc<Seat>>>,
    /// Numbers the idle periods in order, so that the connection with the lowest number has been
    /// idle longest.
    silences: AtomicU64,
    connections: Connections,
    opened: Instant,
    told: Mutex<Option<Instant>>,
}

/// What is known of one connection.
#[derive(Debug, Default)]
struct Seat {
    silent_since: AtomicU64,
    /// When its latest request began, or the connection if there was none yet, in milliseconds
    /// since the port was opened.
    asked_at: AtomicU64,
    is_writing: AtomicBool,
    /// Whether it should close if it is idle.
    is_asked_to_leave: AtomicBool,
    /// Whether it should close even in the middle of a request.
    is_cut: AtomicBool,
    /// Whether a piece of its answer was not handed to the system yet.
    has_unsent: AtomicBool,
    /// Whether its answer waits until that piece was handed over.
    waits_for_sent: AtomicBool,
    /// Whether its next answer begins with `100 Continue`.
    owes_continue: AtomicBool,
    waker: AtomicWaker,
}

/// A taken seat; free again when dropped.
pub(crate) struct Taken {
    seats: Arc<Seats>,
    key: u64,
    seat: Arc<Seat>,
    _permit: OwnedSemaphorePermit,
    _connected: Connected,
}

impl Seats {
    /// Creates this number of seats, all free.
    pub(crate) fn new(number: usize, connections: Connections) -> Arc<Self> {
        Arc::new(Self {
            number,
            free: Arc::new(Semaphore::new(number)),
            taken: Mutex::default(),
            silences: AtomicU64::new(0),
            connections,
            opened: Instant::now(),
            told: Mutex::default(),
        })
    }

    /// Takes a seat, if need be that of the connection that was silent longest.
    pub(crate) async fn take(self: &Arc<Self>) -> Taken {
        loop {
            if self.free.available_permits() == 0 {
                self.ask_one_to_leave();
            }
            let free = Arc::clone(&self.free).acquire_owned();
            if let Ok(permit) = tokio::time::timeout(LOOK_EVERY, free).await {
                return self.seat(permit.expect("the seats are never closed"));
            }
        }
    }

    /// Waits until all connections have ended.
    pub(crate) async fn all_free(&self) {
        let all = u32::try_from(self.number).expect("the configuration bounds connections");
        let _ = self.free.acquire_many(all).await;
    }

    fn seat(self: &Arc<Self>, permit: OwnedSemaphorePermit) -> Taken {
        let key = self.next_silence();
        let seat = Arc::new(Seat::silent(key, self.now()));
        lock(&self.taken).insert(key, Arc::clone(&seat));
        let connected = self.connections.connect();
        Taken { seats: Arc::clone(self), key, seat, _permit: permit, _connected: connected }
    }

    fn next_silence(&self) -> u64 {
        self.silences.fetch_add(1, Ordering::Relaxed)
    }

    fn now(&self) -> u64 {
        u64::try_from(self.opened.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn ask_one_to_leave(&self) {
        let taken = lock(&self.taken);
        let silent = taken.values().filter(|seat| seat.is_silent());
        let longest = silent.min_by_key(|seat| seat.silent_since.load(Ordering::Relaxed));
        if let Some(seat) = longest {
            seat.is_asked_to_leave.store(true, Ordering::Release);
            seat.waker.wake();
            return;
        }
        if let Some(seat) = self.one_too_long(&taken) {
            seat.is_cut.store(true, Ordering::Release);
            seat.waker.wake();
        }
        drop(taken);
        self.tell_full();
    }

    /// The youngest of the long requests, if they hold more than their share.
    fn one_too_long<'t>(&self, taken: &'t BTreeMap<u64, Arc<Seat>>) -> Option<&'t Arc<Seat>> {
        let begun_by = self.now().checked_sub(u64::try_from(LONG.as_millis()).ok()?)?;
        let asked_at = |seat: &&Arc<Seat>| seat.asked_at.load(Ordering::Relaxed);
        let stays = |seat: &&Arc<Seat>| !seat.is_cut.load(Ordering::Relaxed);
        let long = taken.values().filter(stays).filter(|seat| asked_at(seat) <= begun_by);
        let share = self.number - (self.number / SHORT_SHARE).max(1);
        (long.clone().count() > share).then(|| long.max_by_key(asked_at))?
    }

    fn tell_full(&self) {
        let mut told = lock(&self.told);
        if told.is_none_or(|at| at.elapsed() >= TELL_EVERY) {
            *told = Some(Instant::now());
            let connections = self.number;
            tracing::warn!(
                connections,
                "all connections are in use: new ones wait, and while long requests hold more than \
                 seven eighths of them, the newest of these are aborted; raise limits.connections \
                 to allow more"
            );
        }
    }
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    // Every critical section makes a single change, so a panic leaves the data consistent.
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Seat {
    fn silent(since: u64, now: u64) -> Self {
        let (silent_since, asked_at) = (AtomicU64::new(since), AtomicU64::new(now));
        Self { silent_since, asked_at, ..Self::default() }
    }

    fn is_silent(&self) -> bool {
        self.silent_since.load(Ordering::Relaxed) != BUSY
            && !self.is_writing.load(Ordering::Relaxed)
    }
}

impl Taken {
    /// Records whether bytes are being sent to the client.
    pub(crate) fn set_writing(&self, is_writing: bool) {
        self.seat.is_writing.store(is_writing, Ordering::Relaxed);
        if !is_writing {
            self.seat.has_unsent.store(false, Ordering::Relaxed);
            if self.seat.waits_for_sent.swap(false, Ordering::Relaxed) {
                self.seat.waker.wake();
            }
        }
    }

    /// Whether the next piece of an answer may be read. If not, the connection's task is woken once
    /// the one before it was sent.
    fn may_read_on(&self) -> bool {
        let waits = self.taken() >= MANY && self.seat.has_unsent.load(Ordering::Relaxed);
        self.seat.waits_for_sent.store(waits, Ordering::Relaxed);
        !waits
    }

    /// Whether a request is running, or a part of its answer is still to be sent.
    pub(crate) fn is_serving(&self) -> bool {
        self.seat.silent_since.load(Ordering::Relaxed) == BUSY
            || self.seat.has_unsent.load(Ordering::Relaxed)
    }

    /// How many connections there are.
    fn taken(&self) -> usize {
        self.seats.number.saturating_sub(self.seats.free.available_permits())
    }

    /// Makes the next answer begin with `100 Continue`, unless an earlier answer is still being
    /// sent.
    pub(crate) fn owe_continue(&self) {
        let owes = !self.seat.is_writing.load(Ordering::Relaxed);
        self.seat.owes_continue.store(owes, Ordering::Relaxed);
    }

    /// Whether `100 Continue` is to be sent now. Returns true only once.
    pub(crate) fn take_owed_continue(&self) -> bool {
        self.seat.owes_continue.load(Ordering::Relaxed)
            && self.seat.owes_continue.swap(false, Ordering::Relaxed)
    }

    /// The maximum number of bytes to read at once, which depends on the number of connections.
    pub(crate) fn read_max(&self) -> usize {
        (READ_ALL / self.taken().max(1)).clamp(*READ_ONE.start(), *READ_ONE.end())
    }

    /// Registers the task of the connection, which is being polled, as the one to wake.
    pub(crate) fn attend(&self, cx: &Context<'_>) {
        self.seat.waker.register(cx.waker());
    }

    /// A request that begins now and ends when this is dropped.
    pub(crate) fn request(self: &Arc<Self>) -> Running {
        self.seat.asked_at.store(self.seats.now(), Ordering::Relaxed);
        self.end_silence();
        Running(Arc::clone(self))
    }

    fn begin_silence(&self) {
        self.seat.silent_since.store(self.seats.next_silence(), Ordering::Relaxed);
    }

    fn end_silence(&self) {
        self.seat.silent_since.store(BUSY, Ordering::Relaxed);
        self.seat.is_asked_to_leave.store(false, Ordering::Relaxed);
    }

    /// Ready when another connection needs the seat, and this one is idle or its request was cut.
    /// Poll it after the connection, in the same task, so that a request that has just arrived is
    /// noticed first.
    pub(crate) fn poll_leave(&self) -> Poll<()> {
        let seat = &self.seat;
        let is_silent = seat.is_silent() && seat.is_asked_to_leave.load(Ordering::Acquire);
        if !is_silent && !seat.is_cut.load(Ordering::Acquire) {
            return Poll::Pending;
        }
        self.seats.connections.give_way();
        Poll::Ready(())
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        lock(&self.seats.taken).remove(&self.key);
    }
}

/// A request that is running, until its answer was read to the end or dropped.
pub(crate) struct Running(Arc<Taken>);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.begin_silence();
    }
}

/// The body of a request that counts as complete once all of it is there. Until then its
/// connection is idle.
pub(crate) struct Awaited<B> {
    inner: B,
    seat: Arc<Taken>,
}

impl<B: Body> Awaited<B> {
    /// Wraps the body of this request.
    pub(crate) fn new(inner: B, Running(seat): &Running) -> Self {
        if !inner.is_end_stream() {
            seat.begin_silence();
        }
        Self { inner, seat: Arc::clone(seat) }
    }
}

/// The handler drops a body when it has read it, long before the request ends.
impl<B> Drop for Awaited<B> {
    fn drop(&mut self) {
        self.seat.end_silence();
    }
}

impl<B: Body + Unpin> Body for Awaited<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        Pin::new(&mut self.inner).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

/// The body of an answer. Its request counts as running until the body is dropped.
pub(crate) struct Answer<B> {
    inner: B,
    running: Running,
}

impl<B> Answer<B> {
    /// Wraps the body of the answer to a running request.
    pub(crate) fn new(inner: B, running: Running) -> Self {
        Self { inner, running }
    }
}

impl<B: Body<Data = Bytes> + Unpin> Body for Answer<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        if !self.running.0.may_read_on() {
            return Poll::Pending;
        }
        let polled = Pin::new(&mut self.inner).poll_frame(cx);
        let has_piece = matches!(polled, Poll::Ready(Some(Ok(_))));
        self.running.0.seat.has_unsent.store(has_piece, Ordering::Relaxed);
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    async fn sit(seats: &Arc<Seats>) -> Arc<Taken> {
        Arc::new(seats.take().await)
    }

    /// Whether the connection would leave now.
    fn leaves(taken: &Taken) -> bool {
        taken.poll_leave().is_ready()
    }

    #[tokio::test(start_paused = true)]
    async fn the_connection_that_was_silent_longest_gives_way() {
        let connections = Connections::default();
        let seats = Seats::new(3, connections.clone());
        let (first, second, third) = (sit(&seats).await, sit(&seats).await, sit(&seats).await);
        assert!(!leaves(&first), "nobody wants a seat");
        // The first one handles a request, so the second one has been idle longest.
        drop(first.request());
        let busy = third.request();
        assert!(seats.take().now_or_never().is_none());
        assert_eq!([&first, &second, &third].map(|taken| leaves(taken)), [false, true, false]);
        drop(second);
        let _fourth = seats.take().now_or_never().expect("a seat is free");
        drop(busy);
        assert_eq!(connections.gave_way(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn whoever_is_busy_stays_and_the_new_one_waits() {
        let seats = Seats::new(2, Connections::default());
        let (asks, reads) = (sit(&seats).await, sit(&seats).await);
        let request = asks.request();
        reads.set_writing(true);
        let waits = tokio::spawn({
            let seats = Arc::clone(&seats);
            async move { seats.take().await }
        });
        tokio::time::sleep(LOOK_EVERY * 10).await;
        assert!(!waits.is_finished() && !leaves(&asks) && !leaves(&reads));
        // Its answer is over: now it is idle, and is asked to leave at the next look.
        drop(request);
        tokio::time::sleep(LOOK_EVERY * 2).await;
        assert!(leaves(&asks) && !leaves(&reads));
        drop(asks);
        waits.await.expect("seated");
    }

    #[tokio::test(start_paused = true)]
    async fn long_requests_leave_one_seat_in_eight_to_others() {
        let seats = Seats::new(8, Connections::default());
        let mut requests = Vec::new();
        let mut taken = Vec::new();
        for _ in 0..8 {
            taken.push(sit(&seats).await);
            requests.push(taken.last().expect("pushed").request());
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let waits = tokio::spawn({
            let seats = Arc::clone(&seats);
            async move { seats.take().await }
        });
        tokio::time::sleep(LONG * 9 / 10).await;
        assert!(!taken.iter().any(|taken| leaves(taken)), "none has been running for long");
        tokio::time::sleep(LONG).await;
        let cut: Vec<_> = taken.iter().map(|taken| leaves(taken)).collect();
        let youngest = [false, false, false, false, false, false, false, true];
        assert_eq!(cut, youngest, "the others come to their end");
        drop((requests.pop(), taken.pop()));
        let _short = waits.await.expect("seated");
    }

    #[tokio::test]
    async fn many_connections_read_in_smaller_pieces() {
        let seats = Seats::new(10_000, Connections::default());
        let mut taken = Vec::new();
        for (number, read_max) in [(128, 256 << 10), (1_024, 32 << 10), (8_192, 8 << 10)] {
            while taken.len() < number {
                taken.push(seats.take().await);
            }
            assert_eq!(taken[0].read_max(), read_max);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_that_comes_first_is_answered() {
        let seats = Seats::new(1, Connections::default());
        let only = sit(&seats).await;
        assert!(seats.take().now_or_never().is_none());
        let request = only.request();
        assert!(!leaves(&only));
        drop(request);
        assert!(!leaves(&only), "nobody waits any more");
    }
}
