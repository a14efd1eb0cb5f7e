//! "Can this state occur?"

use raft_consensus::types::LogIndex;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::log::{Entry, Log};
use super::play::WitnessRunRecorder;
use super::repair::StateSyntax;
use super::state::{Server, State, TermTransition};
use super::{
    Answer, SearchBudget, Verdict, leaders, obstacle, past, plain_state, present, refutation, shown, world_of,
};

/// Answers for typed logs. If their terms were not given, the answer that exams expect comes first.
pub(super) fn typed(state: &State, budget: &mut SearchBudget<'_>) -> Answer {
    let differing = state
        .save()
        .ok()
        .and_then(|save| present::differing(&world_of(&save).ok()?.snapshot()));
    if let Some(reason) = differing {
        return Answer::without_run(Verdict::Never, reason);
    }

    let answer = search(state, StateSyntax::Typed, budget);
    match state
        .usual()
        .and_then(|usual| Some((usual.term(), obstacle::obstacle(&usual)?)))
    {
        Some((last, objection)) if answer.answer == Verdict::Yes => Answer::without_run(
            Verdict::Never,
            format!(
                "This assumes that no server is past term {last}. {objection} The exception: it can occur if a leader of a later term has left no entry, as in `{state:#}`."
            ),
        ),
        Some(_) | None => answer,
    }
}

/// Says why the state is impossible as exams mean it, if only later terms make it possible.
pub(super) fn usual_objection(state: &State) -> Option<String> {
    let usual = state.usual()?;
    let objection = obstacle::obstacle(&usual)?;
    Some(format!(
        "If no server is past term {}, Raft can't reach this state. {objection}",
        usual.term()
    ))
}

/// Answers for a moment of a cluster.
pub(super) fn saved(seen: &ClusterView, budget: &mut SearchBudget<'_>) -> Answer {
    let state = match (plain_state(seen), present::differing(seen)) {
        (Ok(state), None) => state,
        (Ok(state), Some(reason)) => {
            return Answer::without_run(
                Verdict::Never,
                refutation(&state, StateSyntax::Save).unwrap_or(reason),
            );
        }
        (Err(reason), _) => return Answer::without_run(Verdict::Unknown, reason),
    };
    let mut answer = search(&state, StateSyntax::Save, budget);
    if answer.answer == Verdict::Yes && !seen.messages.is_empty() {
        answer.reason += " The messages in flight are not part of the question.";
    }
    answer
}

fn search(state: &State, syntax: StateSyntax, budget: &mut SearchBudget<'_>) -> Answer {
    if let Some(reason) = refutation(state, syntax) {
        return Answer::without_run(Verdict::Never, reason);
    }
    let Some(rounds) = past::history(state, budget) else {
        let how_far = if budget.steps == 0 {
            "The search stopped before its end."
        } else {
            "No run with only the entries that still exist leads here. Other runs were not searched."
        };
        return Answer::without_run(
            Verdict::Unknown,
            format!("The state breaks no known condition. {how_far}"),
        );
    };
    let commands = state.commands();

    // A no-op is the first entry of its term. If the logs have no room for it, the run does without.
    let has_no_op = |round: &TermTransition| {
        let first = Entry {
            term: round.term,
            index: round.log.before(round.term).last().index + 1,
        };
        round.log.has(first) && !commands.contains_key(&first)
    };
    let start = State {
        is_figure_2: state.is_figure_2 || !rounds.iter().all(has_no_op),
        ..State::of_logs(vec![Log::default(); state.servers.len()])
    };
    let start = start.save().ok();

    let mut commits = Vec::new();
    let run = start.and_then(|start| {
        let mut recorder = WitnessRunRecorder::new(world_of(&start).ok()?, state, &[], &[])?;
        recorder.commands = commands;
        recorder.history(&rounds)?;
        let run = recorder.finish(|seen| {
            commits = seen.nodes.iter().map(|node| node.commit.number()).collect();
            state
                .servers
                .iter()
                .zip(&seen.nodes)
                .all(|(server, node)| is_reached(server, node, seen))
        })?;
        Some((Box::new(start), run))
    });
    let mut sentences = vec![if rounds.is_empty() {
        "No election is needed.".to_owned()
    } else {
        leaders(state, &rounds)
    }];
    let last = state.leaders_logs().into_keys().next_back().unwrap_or(0);
    let mut earlier = state.clone();
    for server in earlier.servers.iter_mut().filter(|server| server.term > last) {
        (server.term, server.vote) = (last, None);
    }
    if obstacle::obstacle(&earlier).is_some() {
        sentences.push(format!(
            "If no server is in a term after {last}, the state can't occur."
        ));
    }
    let loses = |round: &TermTransition| {
        round.log.last().term == round.term && round.after[round.leader] != round.log
    };
    if rounds.iter().any(loses) {
        sentences.push(
            "A leader loses entries that it has sent before its own disk had them (thesis §10.2.1)."
                .to_owned(),
        );
    }
    let given = state.servers.iter().map(|server| server.commit);
    if run.is_some() && given.clone().any(|commit| commit > 0) && !given.eq(commits.iter().copied()) {
        sentences.push(format!(
            "The run commits the same, but other servers hear of it: its commit indices are {commits:?}."
        ));
    }
    shown(&rounds, sentences.join(" "), run)
}

/// True if a server of the run is as the question has it.
fn is_reached(server: &Server, node: &NodeView, seen: &ClusterView) -> bool {
    let terms = node.log.iter().map(|(_, entry)| entry.term.number());
    server.log.terms().eq(terms)
        && (server.term, server.is_down) == (node.term.number(), !node.is_up())
        && server.vote.is_none_or(|vote| node.vote == Some(vote))
        && server.campaigns == matches!(node.role, RoleView::Candidate { .. })
        && server.leads == matches!(node.role, RoleView::Leader { .. })
        && (server.commit == 0 || seen.is_committed(node, LogIndex::new(server.commit)))
}
