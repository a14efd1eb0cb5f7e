//! Answers "Can this state occur?": looks for an obstacle, then searches and replays a history.

use std::collections::BTreeMap;

use raft_consensus::types::LogIndex;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::log::{Entry, Log};
use super::play::{Run, WitnessRunRecorder};
use super::repair::StateSyntax;
use super::state::{Server, State, TermTransition};
use super::{
    Answer, SearchBudget, Verdict, describe_leaders, describe_obstacle_and_repair, obstacle, past,
    plain_state, present, restore_world,
};
use crate::save::Save;

/// A run in which the simulator has reached the state in question.
struct ReplayedHistory {
    /// The cluster with empty logs from which the run starts.
    start: Save,
    run: Run,
    /// The commit index of each server at the end.
    commit_indices: Vec<u64>,
}

/// Answers whether typed logs can occur. If the user gave no terms, the verdict is the one that
/// exams expect: it assumes that no server is past the last term in the logs.
pub(super) fn answer_for_typed_logs(state: &State, budget: &mut SearchBudget<'_>) -> Answer {
    if let Ok(save) = state.save()
        && let Ok(mut world) = restore_world(&save)
        && let Some(reason) = present::find_log_contradiction(&world.snapshot())
    {
        return Answer::without_run(Verdict::Never, reason);
    }

    let answer = refute_or_find_history(state, StateSyntax::Typed, budget);
    if answer.answer == Verdict::Yes
        && let Some(exam_state) = state.usual()
        && let Some(objection) = obstacle::find_obstacle(&exam_state)
    {
        let last_term = exam_state.highest_term();
        return Answer::without_run(
            Verdict::Never,
            format!(
                "This assumes that no server is past term {last_term}. {objection} The exception: it can occur if a leader of a later term has left no entry, as in `{state:#}`."
            ),
        );
    }
    answer
}

/// Says why the state is impossible as exams mean it, if only later terms make it possible. The
/// text starts with e.g. `If no server is past term 3, Raft can't reach this state.`
pub(super) fn describe_obstacle_without_later_terms(state: &State) -> Option<String> {
    let exam_state = state.usual()?;
    let objection = obstacle::find_obstacle(&exam_state)?;
    Some(format!(
        "If no server is past term {}, Raft can't reach this state. {objection}",
        exam_state.highest_term()
    ))
}

/// Answers whether the current state of `cluster` can occur.
pub(super) fn answer_for_cluster(cluster: &ClusterView, budget: &mut SearchBudget<'_>) -> Answer {
    let state = match plain_state(cluster) {
        Ok(state) => state,
        Err(reason) => return Answer::without_run(Verdict::Unknown, reason),
    };
    if let Some(contradiction) = present::find_log_contradiction(cluster) {
        let reason = describe_obstacle_and_repair(&state, StateSyntax::Save).unwrap_or(contradiction);
        return Answer::without_run(Verdict::Never, reason);
    }

    let mut answer = refute_or_find_history(&state, StateSyntax::Save, budget);
    if answer.answer == Verdict::Yes && !cluster.messages.is_empty() {
        answer.reason += " The messages in flight are not part of the question.";
    }
    answer
}

/// Answers with an obstacle to `state`, or with a run that reaches it. `syntax` is the notation in
/// which a repair is suggested.
fn refute_or_find_history(state: &State, syntax: StateSyntax, budget: &mut SearchBudget<'_>) -> Answer {
    if let Some(reason) = describe_obstacle_and_repair(state, syntax) {
        return Answer::without_run(Verdict::Never, reason);
    }

    let Some(rounds) = past::find_history(state, budget) else {
        let search_extent = if budget.steps_left == 0 {
            "The search stopped before its end."
        } else {
            "No run with only the entries that still exist leads here. Other runs were not searched."
        };
        return Answer::without_run(
            Verdict::Unknown,
            format!("The state breaks no known condition. {search_extent}"),
        );
    };

    let replay = replay_history(state, &rounds);
    let reason = describe_history(state, &rounds, replay.as_ref());
    let run = replay.map(|replay| (Box::new(replay.start), replay.run));
    Answer::yes_if_replayed(&rounds, reason, run)
}

/// Plays `rounds` in the simulator, from empty logs. Returns `None` if they don't lead to `state`.
fn replay_history(state: &State, rounds: &[TermTransition]) -> Option<ReplayedHistory> {
    // If some leader has no room for its no-op, use plain Figure 2, which has no no-ops.
    let commands = state.collect_commands();
    let allows_no_ops = rounds.iter().all(|round| has_room_for_no_op(round, &commands));
    let empty_state = State {
        is_figure_2: state.is_figure_2 || !allows_no_ops,
        ..State::of_logs(vec![Log::default(); state.servers.len()])
    };
    let start = empty_state.save().ok()?;

    let world = restore_world(&start).ok()?;
    let mut recorder = WitnessRunRecorder::prepare_world_and_start(world, state, &[], &[])?;
    recorder.client_commands = commands;
    recorder.play_history(rounds)?;

    let mut commit_indices = Vec::new();
    let run = recorder.finish_run_if_successful(|cluster| {
        commit_indices = cluster.nodes.iter().map(|node| node.commit.number()).collect();
        let mut pairs = state.servers.iter().zip(&cluster.nodes);
        pairs.all(|(server, node)| node_matches_server(node, server, cluster))
    })?;
    Some(ReplayedHistory {
        start,
        run,
        commit_indices,
    })
}

/// True if the first entry of the round's term exists and has no command, so it can be the no-op.
fn has_room_for_no_op(round: &TermTransition, commands: &BTreeMap<Entry, String>) -> bool {
    let first_of_term = Entry {
        term: round.term,
        index: round.leader_log.prefix_before_term(round.term).last().index + 1,
    };
    round.leader_log.has(first_of_term) && !commands.contains_key(&first_of_term)
}

/// Describes how `rounds` lead to `state`, e.g. `S1 wins term 1 with the votes of S1 S2.`, and
/// points out anything unusual that the run relies on.
fn describe_history(state: &State, rounds: &[TermTransition], replay: Option<&ReplayedHistory>) -> String {
    let mut sentences = Vec::new();
    if rounds.is_empty() {
        sentences.push("No election is needed.".to_owned());
    } else {
        sentences.push(describe_leaders(state, rounds));
    }

    let last_leader_term = state.last_leader_term();
    if needs_terms_after(state, last_leader_term) {
        sentences.push(format!(
            "If no server is in a term after {last_leader_term}, the state can't occur."
        ));
    }

    let leader_loses_entries = |round: &TermTransition| {
        let has_appended = round.leader_log.last().term == round.term;
        has_appended && round.logs_after[round.leader] != round.leader_log
    };
    if rounds.iter().any(leader_loses_entries) {
        sentences.push(
            "A leader loses entries that it has sent before its own disk had them (thesis §10.2.1)."
                .to_owned(),
        );
    }

    let wanted_commit_indices: Vec<u64> = state.servers.iter().map(|server| server.commit).collect();
    let has_committed_entries = wanted_commit_indices.iter().any(|commit| *commit > 0);
    if let Some(ReplayedHistory { commit_indices, .. }) = replay
        && has_committed_entries
        && *commit_indices != wanted_commit_indices
    {
        sentences.push(format!(
            "The run commits the same, but other servers hear of it: its commit indices are {commit_indices:?}."
        ));
    }
    sentences.join(" ")
}

/// True if `state` becomes impossible when the current terms above `max_term` are lowered to it.
fn needs_terms_after(state: &State, max_term: u64) -> bool {
    let mut lowered = state.clone();
    for server in lowered.servers.iter_mut().filter(|server| server.term > max_term) {
        server.term = max_term;
        server.vote = None;
    }
    obstacle::find_obstacle(&lowered).is_some()
}

/// True if the simulated `node` has the log, term, vote and role of `server`. The entries up to the
/// server's commit index must be committed, but the node need not know that.
fn node_matches_server(node: &NodeView, server: &Server, cluster: &ClusterView) -> bool {
    let node_log_terms = node.log.iter().map(|(_, entry)| entry.term.number());
    let is_node_down = !node.is_up();
    server.log.terms().eq(node_log_terms)
        && server.term == node.term.number()
        && server.is_down == is_node_down
        && server.vote.is_none_or(|vote| node.vote == Some(vote))
        && server.campaigns == matches!(node.role, RoleView::Candidate { .. })
        && server.leads == matches!(node.role, RoleView::Leader { .. })
        && (server.commit == 0 || cluster.is_committed(node, LogIndex::new(server.commit)))
}
