//! Explains the move that a hint suggests, by what that move does in the win that the search found.

use raft_consensus::types::NodeId;
use raft_play_files::teaching::course::level::RaftGuarantee;
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::explain::{ElectionAttempt, VoteExchange, VoterDecision};
use raft_simulator::playground::{ClusterView, NodeView};

use super::game::{LevelMove, LevelTurn, has_rare_heartbeats, has_stuck_message};
use super::harm::{self, is_leader};
use super::turn_events::{EntryArrivalKind, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome};
use super::wording::{
    CourseLogEntry, describe_unreachable_servers, join_with_verb, node_ids, summarize_entries,
};
use crate::describe::request;
use crate::state::course::Tool;

/// One move of a win, with the turns around it.
struct WinningMoveContext<'a> {
    guarantee: RaftGuarantee,
    /// The server that the move acts on.
    server: NodeId,
    cluster_before: &'a ClusterView,
    /// The turn of the move.
    turn: &'a LevelTurn,
    /// The following turns, up to the win. Empty if this move wins.
    later_turns: &'a [LevelTurn],
}

/// Says why a move leads to a win, e.g. `S1 is the last running server that has x=2.`
///
/// `turns` starts with the turn before the move, and ends with the winning turn.
pub(super) fn explain_hinted_move(
    guarantee: RaftGuarantee,
    hinted_move: LevelMove,
    turns: &[LevelTurn],
) -> String {
    let [previous_turn, turn, later_turns @ ..] = turns else {
        unreachable!("a win has a turn for each move, and one before them")
    };
    let LevelMove { tool, server } = hinted_move;
    let context = WinningMoveContext {
        guarantee,
        server,
        cluster_before: &previous_turn.cluster,
        turn,
        later_turns,
    };

    match tool {
        Tool::Write => context.explain_write(),
        Tool::Read => {
            format!("{server} answers from its own copy of x, without asking whether it still leads.")
        }
        Tool::Crash | Tool::CutPower | Tool::CutOff => context.explain_stop_or_cut(tool),
        Tool::Restart => context.explain_restart(),
        Tool::Timer => context.explain_timer_move(),
        Tool::Repair | Tool::Deliver => context.explain_heal_or_delivery(tool),
    }
}

impl<'a> WinningMoveContext<'a> {
    /// Returns the events of this move.
    fn move_events(&self) -> impl Iterator<Item = &'a TurnEvent> + use<'a> {
        self.turn.journal.last_move_events().iter()
    }

    fn winning_turn(&self) -> &'a LevelTurn {
        self.later_turns.last().unwrap_or(self.turn)
    }

    /// Returns the events of the later moves, up to the first move that uses one of `tools` on this
    /// server or on the network.
    fn later_events_until_tool_used(
        &self,
        tools: &'a [Tool],
    ) -> impl Iterator<Item = &'a TurnEvent> + use<'a> {
        let server = self.server;
        let is_ending_move = move |later_move: LevelMove| {
            let affects_server = later_move.server == server || !later_move.tool.needs_server();
            tools.contains(&later_move.tool) && affects_server
        };

        self.later_turns
            .iter()
            .take_while(move |turn| !turn.played_move.is_some_and(is_ending_move))
            .flat_map(|turn| turn.journal.last_move_events())
    }

    fn was_leader_before_move(&self) -> bool {
        is_leader(self.server, self.cluster_before)
    }

    /// Returns the write that the win loses or misses, if that write has got its answer by the end
    /// of this move.
    fn confirmed_target_write(&self) -> Option<&'a CourseLogEntry> {
        let target_entry = self.winning_turn().harm.as_ref()?.entry.as_ref()?;
        harm::confirmed_entries(&self.turn.journal).rfind(|entry| *entry == target_entry)
    }

    /// Returns e.g. `The write x=2 will get “ok”, although S3 lacks it.`
    fn explain_write(&self) -> String {
        let server = self.server;
        let leader = match self.turn.cluster.node(server) {
            Some(node) if self.was_leader_before_move() => node,
            _ => return "No server of the majority can become its leader, so the write fails.".to_owned(),
        };

        let last_write = CourseLogEntry::iter_log(leader)
            .filter(|entry| entry.has_effect)
            .last();
        let Some(entry) = last_write else {
            return format!("{server} takes it into its log.");
        };

        let copies = CourseLogEntry::iter_log(leader).filter(|other| other.has_same_command(&entry));
        if copies.count() > 1 {
            return format!(
                "The client has no answer, so it sends {entry} again. {server} has it already, and adds it once more."
            );
        }

        if leader.commit >= entry.position.index {
            self.explain_committed_write(&entry)
        } else {
            self.explain_uncommitted_write(&entry)
        }
    }

    /// Returns e.g. `x=2 gets “ok” while S2 is still saving it.`
    fn explain_committed_write(&self, entry: &CourseLogEntry) -> String {
        let cluster = &self.turn.cluster;

        let is_still_saving =
            |node: &&NodeView| entry.is_in_log_of(node) && node.durable < entry.position.index;
        let saving_servers = node_ids(cluster.nodes.iter().filter(is_still_saving));
        if !saving_servers.is_empty() {
            let servers_are_still = join_with_verb(&saving_servers, "is still", "are still");
            return format!("{entry} gets “ok” while {servers_are_still} saving it.");
        }

        if has_stuck_message(cluster) {
            return format!("{entry} gets “ok”, and the stuck message is older than that write.");
        }

        let lacking_servers = node_ids(cluster.nodes.iter().filter(|node| !entry.is_in_log_of(node)));
        if !lacking_servers.is_empty() {
            let servers_lack = join_with_verb(&lacking_servers, "lacks", "lack");
            return format!("The write {entry} will get “ok”, although {servers_lack} it.");
        }

        format!("{entry} gets “ok”, and makes the logs longer.")
    }

    /// Returns e.g. `x=2 enters S1's log, but gets no “ok”: S2 and S3 are down.`
    fn explain_uncommitted_write(&self, entry: &CourseLogEntry) -> String {
        if self.turn.is_paused {
            return format!("{entry} reaches another log, and time stops before the client gets an answer.");
        }

        let server = self.server;
        for event in self.move_events() {
            if let TurnEvent::Missed { servers, .. } = event {
                let reasons = join_with_and(describe_unreachable_servers(servers));
                return format!("{entry} enters {server}'s log, but gets no “ok”: {reasons}.");
            }
        }
        format!("{entry} enters {server}'s log, but no majority confirms it.")
    }

    /// Explains a crash, a power failure or a cut, e.g. `S1 then gets no messages, and sends none.`
    fn explain_stop_or_cut(&self, tool: Tool) -> String {
        let server = self.server;
        let was_down = self.cluster_before.node(server).is_some_and(|node| !node.is_up());

        let mut text = if was_down {
            format!("{server} is down now, but must not reach the others after its restart.")
        } else if let Some(immediate_loss) = self.explain_immediate_loss() {
            immediate_loss
        } else if let Some(later_benefit) = self.explain_benefit_of_absence(tool) {
            later_benefit
        } else {
            format!("{server} then gets no messages, and sends none.")
        };

        let side_effect = self.move_events().find_map(|event| match event {
            TurnEvent::Rejoined { server: rejoined } => Some(format!(
                " Only one server can be cut off, so this reconnects {rejoined}."
            )),
            _ => None,
        });
        if let Some(sentence) = side_effect {
            text.push_str(&sentence);
        }
        text
    }

    /// Names the unsaved data, the message or the answer that the move destroys at once, e.g.
    /// `S2 has not saved x=2 yet, so the power failure erases it.`
    fn explain_immediate_loss(&self) -> Option<String> {
        let server = self.server;
        self.move_events().find_map(|event| match event {
            TurnEvent::Stopped {
                data,
                outcome: UnsavedDataOutcome::Erased,
                ..
            } => Some(format!(
                "{server} has not saved {} yet, so the power failure erases it.",
                data.describe("its")
            )),
            TurnEvent::MessageLost {
                to,
                data: MessageOrDiskPayload::Entries(entries),
                ..
            } => Some(format!(
                "That stops {} on its way. Otherwise, {to}'s log would be too new to vote for a rival.",
                summarize_entries(entries)
            )),
            TurnEvent::RequestEnded { request, .. } if self.guarantee == RaftGuarantee::Once => {
                Some(format!(
                    "The client then gets no answer to {}, and must send it again.",
                    request::describe_request(request)
                ))
            }
            _ => None,
        })
    }

    /// Says how it helps the attack that the server is down or cut off, e.g.
    /// `Without S2, a majority needs both other servers.`
    fn explain_benefit_of_absence(&self, tool: Tool) -> Option<String> {
        let server = self.server;
        let node = self.turn.cluster.node(server)?;
        let was_leader = self.was_leader_before_move();

        match self.guarantee {
            RaftGuarantee::KeepsWrites => match self.confirmed_target_write() {
                Some(write) if write.is_in_log_of(node) => {
                    Some(self.explain_removing_server_with_write(tool, write))
                }
                _ => self.explain_missed_events(tool),
            },
            RaftGuarantee::Elects if was_leader => Some(format!(
                "Without {server}'s heartbeats, the timers that they started together run out together."
            )),
            RaftGuarantee::FreshReads if was_leader && is_leader(server, &self.winning_turn().cluster) => {
                Some(format!(
                    "If another server is elected, {server} won't know, and will still act as the leader."
                ))
            }
            RaftGuarantee::Answers if was_leader => {
                Some("The others must then elect a leader of their own.".to_owned())
            }
            RaftGuarantee::Answers | RaftGuarantee::HasRoom => {
                Some(format!("Without {server}, a majority needs both other servers."))
            }
            _ => self.explain_missed_events(tool),
        }
    }

    /// Says why a server that has the write to be lost must be stopped or cut off, e.g.
    /// `S1 has x=2, and would send it to a follower that lacks it.`
    fn explain_removing_server_with_write(&self, tool: Tool, write: &CourseLogEntry) -> String {
        let server = self.server;
        let is_winning_move = self.later_turns.is_empty();
        let would_repair_followers =
            self.was_leader_before_move() && !has_rare_heartbeats(self.cluster_before);

        if is_winning_move && matches!(tool, Tool::Crash | Tool::CutPower) {
            format!("{server} is the last running server that has {write}.")
        } else if would_repair_followers {
            format!("{server} has {write}, and would send it to a follower that lacks it.")
        } else if tool == Tool::CutOff {
            format!("{server} has {write}, and must not pass it on.")
        } else {
            format!("{server} has {write}, which no running server may have.")
        }
    }

    /// Names a write, or else an election, that the server's absence affects before the server
    /// returns. Returns e.g. `S3 then misses a later write, x=2.`
    fn explain_missed_events(&self, tool: Tool) -> Option<String> {
        let server = self.server;
        let undoing_tools: &[Tool] = if tool == Tool::CutOff {
            &[Tool::Repair]
        } else {
            &[Tool::Restart]
        };

        for event in self.later_events_until_tool_used(undoing_tools) {
            let TurnEvent::Missed { servers, entry } = event else {
                continue;
            };
            if servers.iter().any(|(unreached, _)| *unreached == server) {
                return Some(format!("{server} then misses a later write, {entry}."));
            }

            let misses_all_followers = servers.len() + 1 == self.cluster_before.nodes.len();
            if misses_all_followers {
                return Some(format!(
                    "After that, a write at {server} won't reach any follower."
                ));
            }
        }

        for event in self.later_events_until_tool_used(undoing_tools) {
            let TurnEvent::Election(election) = event else {
                continue;
            };
            let is_absent = election
                .exchanges
                .get(&server)
                .and_then(VoteExchange::unreachable_reason)
                .is_some();
            if election.is_won && is_absent {
                return Some(format!(
                    "{server} then takes no part in the election that {} wins.",
                    election.candidate
                ));
            }
        }
        None
    }

    /// Returns e.g. `S3 lacks x=2, and must be up to vote for S2.`
    fn explain_restart(&self) -> String {
        let server = self.server;
        let fills_disk = self
            .move_events()
            .any(|event| matches!(event, TurnEvent::DiskFull { .. }));
        if fills_disk {
            return format!("The leader sends {server} every write ever made, until its disk is full.");
        }

        if self.guarantee == RaftGuarantee::Elects && self.cluster_before.current_leader().is_some() {
            return format!(
                "Each heartbeat will then reset the timers of {server} and the other followers together."
            );
        }

        // The restarted server can complete the majority for a waiting write.
        for event in self.move_events() {
            if let TurnEvent::Confirmed {
                leader,
                entry,
                acknowledged_by: Some(followers),
            } = event
                && followers.contains(&server)
            {
                return format!(
                    "{leader} then sends {entry} to {server}, and says “ok” because a majority has it."
                );
            }
        }

        let purpose = self.describe_purpose_of_restart();
        if let Some(write) = self.confirmed_target_write()
            && let Some(node) = self.turn.cluster.node(server)
            && !write.is_in_log_of(node)
        {
            return format!("{server} lacks {write}, and {purpose}");
        }
        format!("{server} {purpose}")
    }

    /// Returns the end of a sentence about the server's role before it stops again, e.g.
    /// `must be up to vote for S2.`
    fn describe_purpose_of_restart(&self) -> String {
        for event in self.later_events_until_tool_used(&[Tool::Crash, Tool::CutPower]) {
            if let TurnEvent::Election(election) = event
                && election.is_won
            {
                if election.candidate == self.server {
                    return "can become a candidate only if it is running.".to_owned();
                }
                if election.supporters().contains(&self.server) {
                    return format!("must be up to vote for {}.", election.candidate);
                }
            }
        }
        "counts for a majority only while it runs.".to_owned()
    }

    /// Explains a use of “Timer”, e.g. `S2 does not win, but its term 3 makes S1 give way.`
    fn explain_timer_move(&self) -> String {
        let server = self.server;
        let mut elections = self.turn.journal.last_move_elections();
        let Some(election) = elections.find(|election| election.candidate == server) else {
            return format!("{server} then asks for votes.");
        };

        let term = election.term;
        if election.is_won {
            return format!(
                "{server} wins term {term}{}",
                self.describe_benefit_of_election_win(election)
            );
        }

        let is_ignored = election
            .exchanges
            .values()
            .any(|exchange| exchange.reply == Some(VoterDecision::Ignored));
        let deposed_leader = self.move_events().find_map(|event| match event {
            TurnEvent::SteppedDown { leader, .. } => Some(leader),
            _ => None,
        });

        if is_ignored {
            format!(
                "{server} will move on to term {term}. The others ignore that, and stay in their old term."
            )
        } else if let Some(leader) = deposed_leader {
            format!("{server} does not win, but its term {term} makes {leader} give way.")
        } else {
            format!("{server} does not win, but it moves on to term {term}, and leaves older terms behind.")
        }
    }

    /// Continues `S2 wins term 3` with what the win does for the attack, e.g.
    /// `, so it can take writes and repair logs.`
    fn describe_benefit_of_election_win(&self, election: &ElectionAttempt) -> String {
        let lacked_entry = self.turn.harm.as_ref().and_then(|harm| harm.entry.as_ref());
        match (self.guarantee, lacked_entry) {
            (RaftGuarantee::OneLeader, _) => self.describe_election_for_two_leaders(election),
            (RaftGuarantee::KeepsWrites | RaftGuarantee::CompleteLeader, Some(entry)) => {
                format!(" with the {}, although it lacks {entry}.", format_votes(election))
            }
            (RaftGuarantee::SameEntries, _) => {
                ". It assumes that all logs are like its own, and sends only its no-op.".to_owned()
            }
            (RaftGuarantee::Once, _) => ", so there is a leader that can take the write again.".to_owned(),
            _ => {
                let leaders = self.turn.cluster.leaders();
                match leaders.iter().find(|leader| leader.id != self.server) {
                    Some(old_leader) => format!(", and {} does not hear of it.", old_leader.id),
                    None => ", so it can take writes and repair logs.".to_owned(),
                }
            }
        }
    }

    /// Continues `S2 wins term 3` in a level whose goal is two leaders in one term, e.g. with
    /// ` too, because S3 votes again after its vote for S1.`
    fn describe_election_for_two_leaders(&self, election: &ElectionAttempt) -> String {
        let rival_win = self
            .turn
            .journal
            .elections()
            .find(|other| other.is_won && other.term == election.term && other.candidate != self.server);
        if let Some(rival_win) = rival_win {
            return format!(
                " too, because {} votes again after its vote for {}.",
                join_with_and(election.supporters()),
                rival_win.candidate
            );
        }

        // If the attack needs no higher term, this is the first of the two wins.
        let is_final_term = self
            .winning_turn()
            .journal
            .elections()
            .all(|other| other.term <= election.term);
        if is_final_term && self.turn.is_paused {
            return format!(
                " with the {}, and time stops before its no-op arrives.",
                format_votes(election)
            );
        }

        ", and its messages bring other servers into that term.".to_owned()
    }

    /// Explains a move that lets messages arrive, e.g. `S1 can then send x=2 to S3.`
    fn explain_heal_or_delivery(&self, tool: Tool) -> String {
        let is_winning_move = self.later_turns.is_empty();
        if is_winning_move && self.guarantee == RaftGuarantee::SameEntries {
            return "The leader then reaches a server with a different entry, \
                    which marks it as committed without a check."
                .to_owned();
        }
        if is_winning_move && self.guarantee == RaftGuarantee::Once {
            return "Both entries of the write then reach a majority, and are committed.".to_owned();
        }

        // Name a deletion if there is one, and otherwise the entries that arrive.
        for event in self.move_events() {
            if let TurnEvent::Deleted {
                follower,
                entries,
                replacement: None,
                ..
            } = event
            {
                let deleted = summarize_entries(entries);
                return format!("The old message ends before {deleted}, so {follower} deletes that.");
            }
        }
        for event in self.move_events() {
            if let TurnEvent::Copied {
                leader,
                followers,
                entries,
                arrival: EntryArrivalKind::Ordinary | EntryArrivalKind::Resent,
            } = event
            {
                let copied = summarize_entries(entries);
                return format!("{leader} can then send {copied} to {}.", join_with_and(followers));
            }
        }

        match tool {
            Tool::Deliver => "The old message then arrives after newer ones.".to_owned(),
            _ => "All running servers can then reach each other.".to_owned(),
        }
    }
}

/// Returns e.g. `vote of S2` or `votes of S2 and S3`.
fn format_votes(election: &ElectionAttempt) -> String {
    let supporters = election.supporters();
    let votes = choose_form(supporters.len(), "vote", "votes");
    format!("{votes} of {}", join_with_and(supporters))
}
