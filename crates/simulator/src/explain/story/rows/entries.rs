//! The rows of requests and entries.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::types::{Configuration, NodeId, ProposalId};

use super::requests::fate_after;
use super::{Now, Rows, key};
use crate::explain::cause::{LineId, Reason};
use crate::explain::meaning::{Answer, Ask, Fact, Lifeline, NamedEntry, Purpose, Standing, Stretch};
use crate::explain::story::outcome::{Entries, Fate, Outcome, Request, RequestLines, Workload};
use crate::playground::{Command, Mark};

/// Maximum number of entries whose later lines find their row. It is more than the narrator remembers.
const ENTRIES_MAX: usize = 4096;

impl Rows {
    pub(super) fn request(&mut self, now: Now<'_>, id: ProposalId, ask: &Ask) -> usize {
        let is_frozen = |own: &Lifeline| Some(own.id) == now.line.node && own.is_frozen;
        let leaders = now
            .meaning
            .lifelines
            .iter()
            .filter(|own| own.standing == Standing::Leader);
        let leader = leaders.max_by_key(|own| own.term).map(|own| own.id);

        // The line of a change of the members names the server that it is about.
        let receiver = match ask {
            Ask::Members(_) | Ask::Transfer(_) | Ask::Other(_) => None,
            _ => now.line.node.or(leader),
        };
        let request = Request {
            server: receiver,
            id,
            at: now.line.at,
            node: now.line.node,
            ask: ask.clone(),
            answer: None,
            entry: None,
            holders: BTreeSet::new(),
            members: self.requests.newest_members(),
            refusal: None,
            lines: RequestLines {
                sent: LineId(now.line.ordinal),
                ..RequestLines::default()
            },
            committer: None,
            fate: Fate::Open,
            is_repeated: false,
            saving: None,
            taken_at: (!now.meaning.lifelines.iter().any(is_frozen)).then_some(now.line.at),
        };
        let row = self.begin(now, Outcome::Request(request.clone()));
        self.requests.insert(request, row);
        *self.latest_request.insert(row)
    }

    pub(super) fn request_of_workload(&mut self, now: Now<'_>, id: ProposalId) -> usize {
        let row = self.change_workload(now, |workload| workload.waiting += 1);
        self.of_workload.insert(id, row);
        *self.latest_request.insert(row)
    }

    fn change_workload(&mut self, now: Now<'_>, change: impl FnOnce(&mut Workload)) -> usize {
        let row = self.if_open(self.joinable.workload);
        let row = row.unwrap_or_else(|| self.begin(now, Outcome::Workload(Workload::default())));

        let waiting = self.of_workload.len();
        self.change(row, |outcome| {
            if let Outcome::Workload(workload) = outcome {
                workload.waiting = waiting;
                change(workload);
            }
        });
        *self.joinable.workload.insert(row)
    }

    pub(super) fn row_of_request(&self, id: ProposalId) -> Option<usize> {
        let own = self.requests.get(id).map(|(_, row)| row);
        own.or(self.of_workload.get(&id)).copied()
    }

    pub(super) fn note_answer(&mut self, now: Now<'_>) {
        let Some((id, answer)) = &now.meaning.answer else {
            return;
        };
        if self.of_workload.remove(id).is_none() {
            let refusal = match now.meaning.cause.reason.as_deref() {
                Some(Reason::Refusal(words)) => Some(words.as_str()),
                _ => None,
            };
            return self.requests.answer(*id, answer, refusal);
        }

        self.change_workload(now, |workload| match answer {
            Answer::Done(_) => workload.done += 1,
            Answer::Refused => workload.refused += 1,
            Answer::Unknown => workload.unknown += 1,
        });
    }

    /// Tells what this line has done to requests: in their own rows, or else in new ones.
    pub(super) fn tell_requests(&mut self, now: Now<'_>) {
        if self.has_changed_servers(now) {
            self.requests.note_stops(&now.meaning.lifelines);
        }
        match (&now.meaning.fact, now.line.node) {
            (Fact::Action(Command::Thaw(node)), _) => self.requests.thaw(*node, now.line.at),
            (Fact::Failed, Some(node)) => self.requests.drop_untaken(node, Some(now.line.at)),
            (Fact::Action(Command::Crash(node) | Command::CutPower(node) | Command::Tear(node)), _) => {
                self.requests.drop_untaken(*node, None);
            }
            _ => {}
        }

        let touched = self.requests.take_touched(LineId(now.line.ordinal));
        if !touched.is_empty() && !self.forgets {
            self.request_lines.push(self.passed);
        }

        let mut results = Vec::new();
        for before in touched {
            let (request, row) = self
                .requests
                .get(before.id)
                .cloned()
                .expect("no request is removed");
            let is_withheld = request.fate == Fate::Withheld && before.fate != Fate::Withheld;
            if row >= self.closed {
                self.change(row, |outcome| *outcome = Outcome::Request(request));
            } else if request.status() != before.status() || is_withheld {
                results.push(request);
            }
        }

        let is_plain = |request: &Request| matches!(request.ask, Ask::Write(_)) && !request.is_repeated;
        let are_alike = |one: &Request, other: &Request| {
            is_plain(one) && is_plain(other) && one.status() == other.status()
        };
        for alike in results.chunk_by(are_alike) {
            self.begin(now, Outcome::Results(alike.to_vec()));
        }
    }

    pub(super) fn append(
        &mut self,
        now: Now<'_>,
        leader: NodeId,
        entry: &NamedEntry,
        purpose: Purpose,
        members: Option<&Arc<Configuration>>,
    ) -> usize {
        self.requests.set_members(entry.position.term, members);
        let row = match purpose {
            Purpose::Election => self.of_candidate.get(&leader).copied(),
            Purpose::Request(id) | Purpose::Members(Some(id)) => {
                self.requests.append(id, leader, entry, members);
                self.row_of_request(id)
            }
            Purpose::Read => self.latest_request,
            Purpose::Members(None) => None,
        };

        // A forwarded change of the members can have closed its own row, and all others.
        let is_untold = matches!(purpose, Purpose::Members(_)) && self.last_open().is_none();
        let row = match row {
            Some(_) if is_untold => self.event(now),
            Some(row) => row,
            None => {
                let row = self.list_entry(now, Some(leader), entry);
                self.unasked.insert(key(entry.position), (row, entry.clone()));
                row
            }
        };

        self.of_entry.insert(key(entry.position), row);
        if self.of_entry.len() > ENTRIES_MAX {
            self.of_entry.pop_first();
        }
        row
    }

    /// Adds an entry without a request to a row.
    fn list_entry(&mut self, now: Now<'_>, leader: Option<NodeId>, entry: &NamedEntry) -> usize {
        let row = self.if_open(self.joinable.entries.get(&leader).copied());
        let row = row.unwrap_or_else(|| {
            let entries = Entries {
                leader,
                first: entry.clone(),
                last: entry.clone(),
                count: 0,
                committed: 0,
                lost: 0,
            };
            self.begin(now, Outcome::Entries(entries))
        });

        self.joinable.entries.insert(leader, row);
        self.change(row, |outcome| {
            if let Outcome::Entries(entries) = outcome {
                entries.count += 1;
                entries.last = entry.clone();
            }
        });
        row
    }

    pub(super) fn commit(&mut self, now: Now<'_>, committed: &Stretch) -> Option<usize> {
        let leader = now.line.node.filter(|_| now.line.mark == Some(Mark::Commit));
        self.requests.commit(committed, leader);

        let decided = self
            .unasked
            .keys()
            .filter_map(|own| Some((*own, fate_after(committed, *own)?)));
        for (own, fate) in decided.collect::<Vec<_>>() {
            let (row, entry) = self.unasked.remove(&own)?;
            let row = self.if_open(Some(row));
            let row = row.unwrap_or_else(|| self.list_entry(now, None, &entry));
            self.change(row, |outcome| match (outcome, fate) {
                (Outcome::Entries(entries), Fate::Committed) => entries.committed += 1,
                (Outcome::Entries(entries), _) => entries.lost += 1,
                _ => {}
            });
        }

        // A follower that catches up learns about old entries.
        self.row_of_copy(now.line.node.filter(|_| leader.is_none()), committed)
    }

    /// Returns the row of the last entry, or the follower's restart or repair if that is later.
    pub(super) fn row_of_copy(&self, follower: Option<NodeId>, entries: &Stretch) -> Option<usize> {
        let of_entry = entries.last().and_then(|last| self.of_entry.get(&key(last)));
        let of_follower = follower.and_then(|id| self.of_follower.get(&id));
        of_entry.max(of_follower).copied()
    }
}
