//! The reason for a move of a hint: what that move does in the win that the search has found.

use raft_consensus::types::NodeId;
use raft_play_files::__private::RaftGuarantee;
use raft_simulator::__private::explain::{ElectionAttempt, VoteExchange, VoterDecision};
use raft_simulator::playground::{ClusterView, NodeView};

use super::game::{LevelMove, LevelTurn};
use super::harm;
use super::tools::has_rare_heartbeats;
use super::turn_events::{EntryArrivalKind, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome};
use super::wording::{self, CourseLogEntry, list, with_verb};
use crate::describe::request;
use crate::state::course::Tool;

/// A move in a win.
struct WinningMoveContext<'a> {
    guarantee: RaftGuarantee,
    /// The server of the move.
    id: NodeId,
    before: &'a ClusterView,
    /// The turn of the move.
    turn: &'a LevelTurn,
    /// The turns after it, up to the win.
    later: &'a [LevelTurn],
}

/// Explains a move. `turns` begins with the turn before it, and ends with the win.
pub(super) fn of(guarantee: RaftGuarantee, LevelMove { tool, id }: LevelMove, turns: &[LevelTurn]) -> String {
    let [before, turn, later @ ..] = turns else {
        unreachable!("a win has a turn for each move, and one before them")
    };
    let step = WinningMoveContext {
        guarantee,
        id,
        before: &before.seen,
        turn,
        later,
    };

    match tool {
        Tool::Write => step.write(),
        Tool::Read => format!("{id} answers from its own copy of x, without asking whether it still leads."),
        Tool::Crash | Tool::CutPower | Tool::CutOff => step.removal(tool),
        Tool::Restart => step.restart(),
        Tool::Timer => step.election(),
        Tool::Repair | Tool::Deliver => step.delivery(tool),
    }
}

impl<'a> WinningMoveContext<'a> {
    fn find<T>(&self, pick: impl FnMut(&'a TurnEvent) -> Option<T>) -> Option<T> {
        self.turn.journal.latest().iter().find_map(pick)
    }

    fn end(&self) -> &'a LevelTurn {
        self.later.last().unwrap_or(self.turn)
    }

    /// Returns the news of the later moves, until the server is the subject of a move of these kinds.
    fn until(&self, tools: &'a [Tool]) -> impl Iterator<Item = &'a TurnEvent> + use<'a> {
        let id = self.id;
        let goes_on = move |turn: &&LevelTurn| {
            let ends =
                |made: LevelMove| tools.contains(&made.tool) && (made.id == id || !made.tool.needs_server());
            !turn.made.is_some_and(ends)
        };
        self.later
            .iter()
            .take_while(goes_on)
            .flat_map(|turn| turn.journal.latest())
    }

    fn leads(&self, seen: &ClusterView) -> bool {
        seen.leaders().iter().any(|leader| leader.id == self.id)
    }

    /// Returns the write that the win loses or misses, if it has got its answer by now.
    fn promised(&self) -> Option<&'a CourseLogEntry> {
        let mut confirmed = harm::confirmed_entries(&self.turn.journal);
        confirmed.rfind(|entry| {
            self.end()
                .harm
                .as_ref()
                .is_some_and(|harm| harm.entry.as_ref() == Some(entry))
        })
    }

    fn write(&self) -> String {
        let (id, seen) = (self.id, &self.turn.seen);
        let Some(node) = seen.node(id).filter(|_| self.leads(self.before)) else {
            return "No server of the majority can become its leader, so the write fails.".to_owned();
        };
        let Some(entry) = CourseLogEntry::all_of(node)
            .filter(|entry| entry.has_effect)
            .last()
        else {
            return format!("{id} takes it into its log.");
        };
        if CourseLogEntry::all_of(node)
            .filter(|own| own.is_like(&entry))
            .count()
            > 1
        {
            return format!(
                "The client has no answer, so it sends {entry} again. {id} has it already, and adds it once more."
            );
        }

        let ids = |fits: &dyn Fn(&NodeView) -> bool| -> Vec<NodeId> {
            seen.nodes
                .iter()
                .filter(|node| fits(node))
                .map(|node| node.id)
                .collect()
        };
        let lacking = ids(&|node| !entry.is_in(node));
        let saving = ids(&|node| entry.is_in(node) && node.durable < entry.position.index);
        let missed = self.find(|event| match event {
            TurnEvent::Missed { servers, .. } => Some(list(wording::absences(servers))),
            _ => None,
        });

        match (node.commit >= entry.position.index, missed) {
            (true, _) if !saving.is_empty() => {
                format!(
                    "{entry} gets “ok” while {} saving it.",
                    with_verb(&saving, "is still", "are still")
                )
            }
            (true, _) if Tool::Deliver.obstacle(id, seen).is_none() => {
                format!("{entry} gets “ok”, and the stuck message is older than that write.")
            }
            (true, _) if !lacking.is_empty() => {
                format!(
                    "The write {entry} will get “ok”, although {} it.",
                    with_verb(&lacking, "lacks", "lack")
                )
            }
            (true, _) => format!("{entry} gets “ok”, and makes the logs longer."),
            (false, _) if self.turn.is_paused => {
                format!("{entry} reaches another log, and time stops before the client gets an answer.")
            }
            (false, Some(reasons)) => format!("{entry} enters {id}'s log, but gets no “ok”: {reasons}."),
            (false, None) => format!("{entry} enters {id}'s log, but no majority confirms it."),
        }
    }

    /// Explains a crash, a power failure or a cut.
    fn removal(&self, tool: Tool) -> String {
        let id = self.id;
        let at_once = self.find(|event| match event {
            TurnEvent::Stopped {
                data,
                effect: UnsavedDataOutcome::Erased,
                ..
            } => Some(format!(
                "{id} has not saved {} yet, so the power failure erases it.",
                data.words("its")
            )),
            TurnEvent::Lost {
                to,
                data: MessageOrDiskPayload::Entries(entries),
                ..
            } => Some(format!(
                "That stops {} on its way. Otherwise, {to}'s log would be too new to vote for a rival.",
                wording::entries(entries)
            )),
            TurnEvent::Ended { request, .. } if self.guarantee == RaftGuarantee::Once => Some(format!(
                "The client then gets no answer to {}, and must send it again.",
                request::sent(request)
            )),
            _ => None,
        });
        let rejoined = self.find(|event| match event {
            TurnEvent::Rejoined { server } => Some(format!(
                " Only one server can be cut off, so this reconnects {server}."
            )),
            _ => None,
        });

        let is_down = self.before.node(id).is_some_and(|node| !node.is_up());
        let of_restart =
            is_down.then(|| format!("{id} is down now, but must not reach the others after its restart."));
        let reason = of_restart.or(at_once).or_else(|| self.absence(tool));
        reason.unwrap_or_else(|| format!("{id} then gets no messages, and sends none."))
            + &rejoined.unwrap_or_default()
    }

    /// Says what the absence of the server allows.
    fn absence(&self, tool: Tool) -> Option<String> {
        let id = self.id;
        let returns: &[Tool] = if tool == Tool::CutOff {
            &[Tool::Repair]
        } else {
            &[Tool::Restart]
        };
        let node = self.turn.seen.node(id)?;
        let led = self.leads(self.before);

        if let Some(write) = self
            .promised()
            .filter(|write| self.guarantee == RaftGuarantee::KeepsWrites && write.is_in(node))
        {
            return Some(match (tool, led) {
                (Tool::Crash | Tool::CutPower, _) if self.later.is_empty() => {
                    format!("{id} is the last running server that has {write}.")
                }
                (_, true) if !has_rare_heartbeats(self.before) => {
                    format!("{id} has {write}, and would send it to a follower that lacks it.")
                }
                (Tool::CutOff, _) => format!("{id} has {write}, and must not pass it on."),
                _ => format!("{id} has {write}, which no running server may have."),
            });
        }

        match self.guarantee {
            RaftGuarantee::Elects if led => {
                return Some(format!(
                    "Without {id}'s heartbeats, the timers that they started together run out together."
                ));
            }
            RaftGuarantee::FreshReads if led && self.leads(&self.end().seen) => {
                return Some(format!(
                    "If another server is elected, {id} won't know, and will still act as the leader."
                ));
            }
            RaftGuarantee::Answers if led => {
                return Some("The others must then elect a leader of their own.".to_owned());
            }
            RaftGuarantee::Answers | RaftGuarantee::HasRoom => {
                return Some(format!("Without {id}, a majority needs both other servers."));
            }
            _ => {}
        }

        let missed = self.until(returns).find_map(|event| match event {
            TurnEvent::Missed { servers, entry } if servers.iter().any(|(own, _)| *own == id) => {
                Some(format!("{id} then misses a later write, {entry}."))
            }
            TurnEvent::Missed { servers, .. } if servers.len() + 1 == self.before.nodes.len() => {
                Some(format!("After that, a write at {id} won't reach any follower."))
            }
            _ => None,
        });
        missed.or_else(|| {
            self.until(returns).find_map(|event| match event {
                TurnEvent::Election(own)
                    if own.is_won && own.exchanges.get(&id).and_then(VoteExchange::absence).is_some() =>
                {
                    Some(format!(
                        "{id} then takes no part in the election that {} wins.",
                        own.candidate
                    ))
                }
                _ => None,
            })
        })
    }

    fn restart(&self) -> String {
        let id = self.id;
        let seen = &self.turn.seen;
        if self
            .find(|event| matches!(event, TurnEvent::DiskFull { .. }).then_some(()))
            .is_some()
        {
            return format!("The leader sends {id} every write ever made, until its disk is full.");
        }
        if self.guarantee == RaftGuarantee::Elects && self.before.current_leader().is_some() {
            return format!(
                "Each heartbeat will then reset the timers of {id} and the other followers together."
            );
        }

        let commit = self.find(|event| match event {
            TurnEvent::Confirmed {
                leader,
                entry,
                by: Some(by),
            } if by.contains(&id) => Some(format!(
                "{leader} then sends {entry} to {id}, and says “ok” because a majority has it."
            )),
            _ => None,
        });
        let lacked = self
            .promised()
            .filter(|write| seen.node(id).is_some_and(|node| !write.is_in(node)));
        let lacks = lacked.map(|write| format!("{id} lacks {write}, and "));
        let part = self
            .until(&[Tool::Crash, Tool::CutPower])
            .find_map(|event| match event {
                TurnEvent::Election(own) if own.is_won && own.candidate == id => {
                    Some("can become a candidate only if it is running.".to_owned())
                }
                TurnEvent::Election(own) if own.is_won && own.supporters().contains(&id) => {
                    Some(format!("must be up to vote for {}.", own.candidate))
                }
                _ => None,
            });
        let part = part.unwrap_or_else(|| "counts for a majority only while it runs.".to_owned());
        commit.unwrap_or_else(|| lacks.unwrap_or_else(|| format!("{id} ")) + &part)
    }

    fn election(&self) -> String {
        let id = self.id;
        let own = self.find(|event| match event {
            TurnEvent::Election(own) if own.candidate == id => Some(own),
            _ => None,
        });
        let Some(election) = own else {
            return format!("{id} then asks for votes.");
        };
        let term = election.term;
        if election.is_won {
            return format!("{id} wins term {term}{}", self.victory(election));
        }

        let deposed = self.find(|event| match event {
            TurnEvent::GaveWay { leader, .. } => Some(leader),
            _ => None,
        });
        if election
            .exchanges
            .values()
            .any(|exchange| exchange.reply == Some(VoterDecision::Ignored))
        {
            format!("{id} will move on to term {term}. The others ignore that, and stay in their old term.")
        } else if let Some(leader) = deposed {
            format!("{id} does not win, but its term {term} makes {leader} give way.")
        } else {
            format!("{id} does not win, but it moves on to term {term}, and leaves older terms behind.")
        }
    }

    /// Ends the sentence about a won election with what it brings the attack.
    fn victory(&self, election: &ElectionAttempt) -> String {
        let (id, seen) = (self.id, &self.turn.seen);
        let supporters = list(election.supporters());
        let votes = if election.supporters().len() == 1 {
            "vote"
        } else {
            "votes"
        };
        let rival = self
            .turn
            .journal
            .elections()
            .map(|(_, own)| own)
            .find(|own| own.is_won && own.term == election.term && own.candidate != id);
        let lacked = self.turn.harm.as_ref().and_then(|harm| harm.entry.as_ref());
        let unaware = seen.leaders().into_iter().find(|leader| leader.id != id);

        match (self.guarantee, rival, lacked, unaware) {
            (RaftGuarantee::OneLeader, Some(rival), ..) => {
                format!(
                    " too, because {supporters} votes again after its vote for {}.",
                    rival.candidate
                )
            }
            (RaftGuarantee::OneLeader, None, ..)
                if self
                    .end()
                    .journal
                    .elections()
                    .all(|(_, own)| own.term <= election.term)
                    && self.turn.is_paused =>
            {
                format!(" with the {votes} of {supporters}, and time stops before its no-op arrives.")
            }
            (RaftGuarantee::OneLeader, ..) => {
                ", and its messages bring other servers into that term.".to_owned()
            }
            (RaftGuarantee::KeepsWrites | RaftGuarantee::CompleteLeader, _, Some(entry), _) => {
                format!(" with the {votes} of {supporters}, although it lacks {entry}.")
            }
            (RaftGuarantee::SameEntries, ..) => {
                ". It assumes that all logs are like its own, and sends only its no-op.".to_owned()
            }
            (RaftGuarantee::Once, ..) => ", so there is a leader that can take the write again.".to_owned(),
            (.., Some(old)) => format!(", and {} does not hear of it.", old.id),
            _ => ", so it can take writes and repair logs.".to_owned(),
        }
    }

    /// Explains a move that lets messages arrive.
    fn delivery(&self, tool: Tool) -> String {
        match self.guarantee {
            RaftGuarantee::SameEntries if self.later.is_empty() => {
                return "The leader then reaches a server with a different entry, which marks it as committed without a check.".to_owned();
            }
            RaftGuarantee::Once if self.later.is_empty() => {
                return "Both entries of the write then reach a majority, and are committed.".to_owned();
            }
            _ => {}
        }

        let deletion = self.find(|event| match event {
            TurnEvent::Deleted {
                follower,
                entries,
                replacement: None,
                ..
            } => Some(format!(
                "The old message ends before {}, so {follower} deletes that.",
                wording::entries(entries)
            )),
            _ => None,
        });
        let copy = self.find(|event| match event {
            TurnEvent::Copied {
                leader,
                followers,
                entries,
                how: EntryArrivalKind::Ordinary | EntryArrivalKind::Again,
            } => Some(format!(
                "{leader} can then send {} to {}.",
                wording::entries(entries),
                list(followers)
            )),
            _ => None,
        });

        deletion.or(copy).unwrap_or_else(|| match tool {
            Tool::Deliver => "The old message then arrives after newer ones.".to_owned(),
            _ => "All running servers can then reach each other.".to_owned(),
        })
    }
}
