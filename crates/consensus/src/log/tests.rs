//! Tests of the log in memory.

use super::*;

fn log(terms: &[u64]) -> Log {
    let mut log = Log::default();
    for &term in terms {
        log.push(Entry::noop(Term::new(term)));
    }
    log
}

fn terms(entries: &Entries) -> Vec<u64> {
    entries
        .as_slice()
        .iter()
        .map(|entry| entry.term.number())
        .collect()
}

#[test]
fn equality_ignores_the_division_into_runs() {
    let whole = log(&[1, 1, 2]);
    let mut pieces = log(&[1]);
    pieces.seal();
    pieces.push(Entry::noop(Term::new(1)));
    pieces.seal();
    pieces.push(Entry::noop(Term::new(2)));
    assert_eq!(whole, pieces);
}

#[test]
fn a_log_that_grows_entry_by_entry_has_few_runs() {
    let mut log = Log::default();
    let count: u64 = 100 * 64 + 63;
    for _ in 0..count {
        log.push(Entry::noop(Term::new(1)));
        log.seal();
    }
    assert_eq!(log.len(), count);
    assert!(log.runs.count() < 100 + 64, "{} runs", log.runs.count());
    let runs: Vec<_> = log.runs.iter().collect();
    assert!(runs.is_sorted_by(|earlier, later| earlier.last_index().next() == later.first_index()));
}

/// The number of entries is at least 32 times the number of runs, except for the last few runs.
#[test]
fn a_log_has_few_runs_however_it_grows() {
    for pieces in [&[1, 64][..], &[1, 1, 1, 70], &[63], &[64, 2], &[5, 63, 64]] {
        let mut log = Log::default();
        for &piece in pieces.iter().cycle().take(2_000) {
            (0..piece).for_each(|_| log.push(Entry::noop(Term::new(1))));
            log.seal();
        }
        let most = usize::try_from(log.len()).unwrap() / 32 + 64;
        assert!(
            log.runs.count() <= most,
            "{} runs of {pieces:?}",
            log.runs.count()
        );
    }
}

#[test]
fn truncation_cuts_inside_a_run_at_its_edge_and_in_the_tail() {
    for cut in 1..=5 {
        let mut log = log(&[1, 1]);
        log.seal();
        log.push(Entry::noop(Term::new(2)));
        log.push(Entry::noop(Term::new(2)));
        log.truncate_from(LogIndex::new(cut));
        assert_eq!(log.last_index().number(), cut - 1);
        log.push(Entry::noop(Term::new(3)));
        assert_eq!(log.term_at(LogIndex::new(cut)), Some(Term::new(3)));
    }
}

#[test]
fn slices_span_runs_and_respect_limits() {
    let mut log = Log::default();
    for term in 1..=6 {
        log.push(Entry::noop(Term::new(term)));
        if term % 2 == 0 {
            log.seal();
        }
    }
    let slice = |from, count, weight| terms(&log.slice(LogIndex::new(from), count, weight));
    assert_eq!(slice(2, 100, u64::MAX), [2, 3, 4, 5, 6]);
    assert_eq!(slice(2, 3, u64::MAX), [2, 3, 4]);
    assert_eq!(slice(3, 1, u64::MAX), [3]);
    assert_eq!(
        slice(1, 100, 0),
        [1],
        "at least one entry, regardless of its weight"
    );
    assert_eq!(slice(1, 100, 3 * 16), [1, 2, 3]);
    assert_eq!(slice(7, 100, u64::MAX), [0; 0]);
}

#[test]
fn weights_equal_the_sum_over_the_entries() {
    let command = |bytes: usize| Entry::command(Term::new(1), vec![b'x'; bytes].into());
    let mut log = Log::default();
    let mut number = 0;
    for round in 1..=40_usize {
        for bytes in 0..round % 7 {
            log.push(command(bytes));
        }
        match round % 5 {
            0 => log.truncate_from(LogIndex::new(log.last_index().number() - 2)),
            1 => log.seal(),
            2 => log.compact(
                LogPosition::new(LogIndex::new(number), Term::new(1)),
                Arc::default(),
            ),
            3 => log.extend(Entries::new(
                log.last_index().next(),
                vec![command(round), command(1)],
            )),
            _ => number = log.first_index().number() + 2,
        }
        let first = log.base().index.number();
        for (after, through) in [(first, u64::MAX), (first + 1, u64::MAX), (first + 1, first + 3)] {
            let (after, through) = (LogIndex::new(after), LogIndex::new(through).min(log.last_index()));
            let within = log
                .iter()
                .filter(|(index, _)| *index > after && *index <= through);
            let summed: u64 = within.map(|(_, entry)| entry.weight()).sum();
            assert_eq!(log.weight_between(after, through), summed, "round {round}");
        }
    }
}

fn of_voters(voters: &[u64]) -> Arc<Configuration> {
    Arc::new(Configuration::of_voters(
        voters.iter().copied().map(crate::types::NodeId::new),
    ))
}

#[test]
fn truncation_restores_the_previous_configuration() {
    let mut log = Log::after(LogPosition::GENESIS, of_voters(&[1]));
    log.push(Entry::noop(Term::new(1)));
    log.push(Entry::configuration(Term::new(1), of_voters(&[1, 2])));
    log.push(Entry::configuration(Term::new(1), of_voters(&[1, 2, 3])));
    assert_eq!(log.configuration(), &of_voters(&[1, 2, 3]));
    assert_eq!(log.configuration_at(LogIndex::new(2)), &of_voters(&[1, 2]));
    log.truncate_from(LogIndex::new(3));
    assert_eq!(
        log.latest_configuration(),
        &(LogIndex::new(2), of_voters(&[1, 2]))
    );
    log.truncate_from(LogIndex::new(1));
    assert_eq!(log.configuration(), &of_voters(&[1]));
}

#[test]
fn compaction_keeps_later_entries_only_if_the_log_matches() {
    let position = |index, term| LogPosition::new(LogIndex::new(index), Term::new(term));
    let mut kept = log(&[1, 1, 2, 3]);
    kept.compact(position(3, 2), of_voters(&[1]));
    assert_eq!((kept.first_index(), kept.len()), (LogIndex::new(4), 1));
    assert_eq!(
        kept.term_at(LogIndex::new(3)),
        Some(Term::new(2)),
        "the term at the base is known"
    );
    assert_eq!(kept.term_at(LogIndex::new(2)), None);
    let mut differing = log(&[1, 1, 1, 1]);
    differing.compact(position(3, 2), of_voters(&[1]));
    assert_eq!((differing.last_position(), differing.len()), (position(3, 2), 0));
    let mut short = log(&[1]);
    short.compact(position(3, 2), of_voters(&[1]));
    short.push(Entry::noop(Term::new(2)));
    assert_eq!(short.last_index(), LogIndex::new(4));
}

#[test]
fn a_hint_before_the_base_returns_a_compacted_index() {
    let position = |index, term| LogPosition::new(LogIndex::new(index), Term::new(term));
    let mut log = log(&[1, 1, 2, 3, 3]);
    log.compact(position(3, 2), of_voters(&[1]));
    let next = |index, term| log.next_after_hint(position(index, term)).number();
    assert_eq!(next(0, 0), 1);
    assert_eq!(next(2, 1), 3);
    assert_eq!(next(4, 1), 3, "the logs differ at the base");
    assert_eq!(next(3, 2), 4, "the logs match at the base");
    assert_eq!(next(5, 2), 4);
    assert_eq!(next(5, 3), 6);
}

#[test]
fn hints_skip_whole_terms() {
    let log = log(&[1, 1, 4, 4, 5]);
    let hint = |index, term| {
        log.last_not_after(LogIndex::new(index), Term::new(term))
            .index
            .number()
    };
    assert_eq!(hint(5, 4), 4);
    assert_eq!(hint(9, 3), 2);
    assert_eq!(hint(5, 0), 0);
}

/// The oracle is a log that evicts nothing.
#[test]
fn eviction_hides_nothing_but_the_entries() {
    let command = |term, bytes| Entry::command(Term::new(term), bytes::Bytes::from(vec![0; bytes]));
    let entries: Vec<_> = [1, 1, 1, 1, 1, 2, 4, 4]
        .map(|term| command(term, 400 << 10))
        .into();
    let index = LogIndex::new;

    for (evicted, compacted, cut) in (0..=8).flat_map(|evicted| {
        (0..=8).flat_map(move |compacted| (compacted + 1..=9).map(move |cut| (evicted, compacted, cut)))
    }) {
        let mut whole = Log::default();
        for entry in &entries {
            whole.push(entry.clone());
            whole.seal();
        }
        let mut log = whole.clone();
        log.evict_through(index(evicted));
        for log in [&mut whole, &mut log] {
            log.compact(log.position_at(index(compacted)).unwrap(), Arc::default());
            log.truncate_from(index(cut));
            log.push(command(5, 400 << 10));
            log.seal();
        }

        let case = format!("evicted {evicted}, compacted {compacted}, cut {cut}");
        assert_eq!(log.weight(), whole.weight(), "{case}");
        for at in (0..=10).map(index) {
            assert_eq!(log.term_at(at), whole.term_at(at), "{case}");
            assert_eq!(
                log.weight_between(at, index(7)),
                whole.weight_between(at, index(7)),
                "{case}"
            );

            let is_evicted = at > index(compacted) && at <= index(evicted.min(cut - 1));
            assert_eq!(log.entry(at), whole.entry(at).filter(|_| !is_evicted), "{case}");
            assert_eq!(log.has_in_memory(at), log.entry(at).is_some(), "{case}");

            let stored = whole.slice(at, 2, u64::MAX);
            assert_eq!(log.load_evicted_entries(&stored), is_evicted, "{case}");
            assert_eq!(log.slice(at, 1, u64::MAX), whole.slice(at, 1, u64::MAX), "{case}");
            log.retain_loaded_runs(&[]);
        }
    }
}

#[test]
fn the_last_cluster_time_is_found_whatever_is_evicted() {
    const TIME_ENTRIES: [u64; 3] = [2, 3, 5];
    let index = LogIndex::new;

    for (evicted, compacted, cut) in (0..=6).flat_map(|evicted| {
        (0..=6).flat_map(move |compacted| (compacted + 1..=7).map(move |cut| (evicted, compacted, cut)))
    }) {
        let mut log = Log::default();
        for at in 1..=6 {
            let mut entry = Entry::noop(Term::new(1));
            if TIME_ENTRIES.contains(&at) {
                entry.payload = Payload::ClusterTime(ClusterTime::from_nanos(at));
            }
            log.push(entry);
            log.seal();
        }
        log.evict_through(index(evicted));
        log.compact(log.position_at(index(compacted)).unwrap(), Arc::default());
        log.truncate_from(index(cut));

        for after in 0..=7 {
            let is_searched = |at: &u64| *at > after.max(compacted) && *at < cut;
            let expected = TIME_ENTRIES.into_iter().rfind(is_searched);
            assert_eq!(
                log.last_cluster_time_after(index(after)),
                expected.map(ClusterTime::from_nanos),
                "evicted {evicted}, compacted {compacted}, cut {cut}, after {after}"
            );
        }
    }
}

#[test]
fn entries_of_another_log_are_not_loaded() {
    let mut own = log(&[1, 2]);
    own.evict_through(LogIndex::new(2));
    let mut other = log(&[1, 1]);
    other.seal();
    assert!(!own.load_evicted_entries(&other.run_from(LogIndex::new(1))));
    assert_eq!(own.entry(LogIndex::new(1)), None);
}
