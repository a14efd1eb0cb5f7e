use super::*;
use crate::client::batch::tests::unanswered_batch;

const START: LocalTime = LocalTime::from_nanos(0);
const LAST: LogIndex = LogIndex::new(7);
const UNCOMMITTED: Option<LogIndex> = Some(LogIndex::new(6));
const COMMITTED: Option<LogIndex> = Some(LAST);
const AT_FOLLOWER: Option<LogIndex> = None;

const SYNC: Duration = Duration::from_micros(200);
const COMMIT: Duration = Duration::from_micros(600);

fn propose(pacing: &mut BatchPacing, call_count: usize, sync_time: Option<Duration>) {
    pacing.take_held();
    let batch = ProposedBatch {
        call_count,
        last_index: LAST,
        sync_time,
    };
    pacing.record_proposed(batch, START);
}

fn pacing_after(call_count: usize, sync_time: Option<Duration>) -> BatchPacing {
    let mut pacing = BatchPacing::default();
    propose(&mut pacing, call_count, sync_time);
    pacing
}

/// Answers two calls, and proposes the calls of those that return. Returns true if the first of them has waited.
fn run_round(pacing: &mut BatchPacing, have_both_returned: bool) -> bool {
    let answered_at = START.after(COMMIT);
    pacing.record_all_answered(2, answered_at);
    pacing.hold(unanswered_batch(1), answered_at);
    let has_waited = pacing.time_left(COMMITTED, answered_at).is_some();
    propose(pacing, if have_both_returned { 2 } else { 1 }, Some(SYNC));
    has_waited
}

#[test]
fn without_a_disk_only_a_leader_waits_and_only_for_the_commit() {
    let mut pacing = pacing_after(8, None);
    assert_eq!(pacing.time_left(UNCOMMITTED, START), None);

    pacing.hold(unanswered_batch(1), START);

    let half = HOLD_MAX / 2;
    assert_eq!(pacing.time_left(UNCOMMITTED, START), Some(HOLD_MAX));
    assert_eq!(pacing.time_left(UNCOMMITTED, START.after(half)), Some(half));
    assert_eq!(pacing.time_left(UNCOMMITTED, START.after(HOLD_MAX)), None);
    assert_eq!(pacing.time_left(AT_FOLLOWER, START), None);

    assert!(!pacing.record_all_answered(8, START.after(half)));
    assert_eq!(pacing.time_left(COMMITTED, START.after(half)), None);
}

#[test]
fn lone_caller_never_waits() {
    let mut pacing = pacing_after(1, Some(SYNC));
    let answered_at = START.after(COMMIT);

    pacing.record_all_answered(1, answered_at);
    pacing.hold(unanswered_batch(1), answered_at);

    assert_eq!(pacing.time_left(COMMITTED, answered_at), None);
}

#[test]
fn batch_waits_until_each_answered_caller_has_returned() {
    let answered_at = START.after(COMMIT);
    for role in [COMMITTED, AT_FOLLOWER] {
        for (call_count, expected) in [(3, Some(COMMIT)), (7, Some(COMMIT)), (8, None), (9, None)] {
            let mut pacing = pacing_after(5, Some(SYNC));
            pacing.hold(unanswered_batch(3), START);
            assert!(pacing.time_left(role, answered_at).is_some());
            assert!(pacing.record_all_answered(5, answered_at));

            pacing.take_held();
            pacing.hold(unanswered_batch(call_count), START);

            assert_eq!(pacing.time_left(role, answered_at), expected);
            assert_eq!(pacing.time_left(role, answered_at.after(COMMIT)), None);
        }
    }
}

#[test]
fn slow_disk_extends_both_waits_and_a_slow_network_does_not() {
    let slow = Duration::from_millis(10);
    let stall = Duration::from_secs(5);
    for (sync_time, commit_time, longest_wait) in [
        (slow, 2 * slow, slow + HOLD_MAX),
        (SYNC, 2 * slow, SYNC + HOLD_MAX),
        (stall, stall, SYNC_TIME_MAX + HOLD_MAX),
    ] {
        let mut pacing = pacing_after(2, Some(sync_time));
        pacing.hold(unanswered_batch(1), START);
        assert_eq!(pacing.time_left(UNCOMMITTED, START), Some(longest_wait));

        let answered_at = START.after(commit_time);
        pacing.record_all_answered(2, answered_at);
        assert_eq!(pacing.time_left(COMMITTED, answered_at), Some(longest_wait));
    }
}

#[test]
fn fewer_than_a_hundredth_of_the_batches_wait_for_callers_that_return_only_by_chance() {
    let mut random = fastrand::Rng::with_seed(1);
    for chance in [0.0, 0.1, 0.3] {
        let mut pacing = pacing_after(2, Some(SYNC));

        let waits = (0..100_000).filter(|_| run_round(&mut pacing, random.f64() < chance));

        assert!(waits.count() < 1_000, "{chance}");
    }
}

#[test]
fn callers_that_stop_pausing_are_gathered_again_despite_rare_delays() {
    let mut pacing = pacing_after(2, Some(SYNC));
    for _ in 0..1_000 {
        run_round(&mut pacing, false);
    }

    let missed = (0..1_000).filter(|_| !run_round(&mut pacing, true));
    assert!(missed.count() <= PAUSE_MAX as usize);

    assert!((0..1_000).all(|round| run_round(&mut pacing, round % 20 != 0)));
}

#[test]
fn lone_callers_do_not_shorten_the_pause_after_a_failure() {
    let mut pacing = pacing_after(2, Some(SYNC));
    let mut wait_count = 0;

    for _ in 0..10_000 {
        wait_count += u32::from(run_round(&mut pacing, false));
        for _ in 0..9 {
            pacing.record_all_answered(1, START);
            propose(&mut pacing, 1, Some(SYNC));
        }
    }

    assert!(wait_count < 500, "{wait_count}");
}
