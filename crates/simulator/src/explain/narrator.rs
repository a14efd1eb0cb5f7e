//! The narrator: converts trace records into the story.
//!
//! Each record results in at most one line, and each fact is reported once. A message is reported
//! when its receiver reacts to it, a write when it is on disk, and a vote by its voter.
//! Consequences of heartbeats have the weight [`Weight::Routine`] and are hidden by default. Each
//! line explains itself: it contains the rule, the values that decided, the section of the paper,
//! and what would have changed the result.
//!
//! The story depends only on the trace. Some records refer to earlier ones, for example to a log
//! index or a timer. The narrator remembers the earlier records, or takes the values from the
//! [`Snapshot`] that it starts with. It leaves out what it doesn't know.
//!
//! A function that puts a server into words takes a `Name`, and never a bare ID. So a user's own names
//! for the servers need no second pass over the finished text, which could not tell them from values.

use std::sync::Arc;

use raft_consensus::Event;
use raft_consensus::types::{
    Configuration, Entries, Envelope, LogPosition, NodeId, Payload, ProposalId, SessionId, Term,
};
use raft_server::machine::{Inspect, readable};

use super::cause::{Cause, LineId};
use super::causes::{Causes, Line};
use super::facts::Facts;
use super::faults::{FaultKind, Faults};
use super::meaning::{Fact, Lifeline, Meaning};
use super::memory::Memory;
use super::outlook::Account;
#[cfg(doc)]
use super::story::Weight;
use super::story::chronicle::Told;
use super::story::{Mark, StoryLine};
use super::words::content::{change_of_members, content_of};
use super::words::telling::Telling;
use super::words::{self, act, client, election, event, fault, gossip, hand, replication, snapshots, tutor};
use super::{decision, facts};
use crate::check::Property;
use crate::playground::names::frozen::configuration_with_names;
use crate::playground::names::{Name, Names};
use crate::playground::played::Played;
use crate::playground::{Command, Record, Settings, Snapshot, Stop, Switch, Timer, TraceEvent};

/// How servers, entries and answers are put into words.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Describe<'a> {
    pub(super) names: &'a Names,
    pub(super) played: &'static Played,
    /// Describes a command in a few characters.
    pub(super) command: fn(&[u8]) -> String,
    /// It knows what each change of the members has replaced.
    memory: &'a Memory,
    /// True if an entry without a command is named by its index and term. The released output of `run`
    /// calls it a no-op.
    pub(super) names_terms: bool,
    /// True if members, sessions and reads are told in words. That output has a notation for them.
    pub(super) has_words: bool,
}

impl<'a> Describe<'a> {
    /// Describes the command that a typed line means, as a part of a sentence.
    pub(super) fn typed(self, line: &str) -> String {
        self.entry(&Payload::Command(self.played.command(line)))
    }

    /// Describes the content of an entry, as a part of a sentence.
    pub(super) fn entry(self, payload: &Payload) -> String {
        let command = |command: &[u8]| self.played.abbreviated((self.command)(command));
        if self.has_words {
            self.label(&content_of(payload, self.names, command))
        } else {
            self.label(&payload.brief(command))
        }
    }

    /// Names a change of the members.
    pub(super) fn change(self, before: Option<&Configuration>, after: &Configuration) -> String {
        if self.has_words {
            change_of_members(before, after, self.names)
        } else {
            configuration_with_names(after, self.names)
        }
    }

    /// Like [`change`](Self::change), for an entry of a log.
    pub(super) fn change_at(self, position: LogPosition, after: &Configuration) -> String {
        self.change(self.memory.replaced_by(position), after)
    }

    /// Returns the ID of a session, as it stands after that word. `s4` would look like a server.
    pub(super) fn session(self, id: SessionId) -> String {
        if self.has_words {
            id.number().to_string()
        } else {
            id.to_string()
        }
    }

    /// Makes a command or an answer short enough for a part of a sentence.
    pub(super) fn label(self, text: &str) -> String {
        if self.played.is_own() {
            words::wide_label(text)
        } else {
            words::label(text)
        }
    }

    /// Returns the sender and the receiver of a message.
    pub(super) fn ends(self, envelope: &Envelope) -> (Name<'a>, Name<'a>) {
        (self.names.of(envelope.from), self.names.of(envelope.to))
    }
}

/// Tells the story of one cluster.
#[derive(Clone, Debug)]
pub struct Narrator {
    describe: fn(&[u8]) -> String,
    played: &'static Played,
    /// The meanings of all lines share them.
    names: Arc<Names>,
    memory: Memory,
    /// See [`keep_notation`].
    keeps_notation: bool,
    /// Only the Story needs them, so [`tell`](Self::tell) does not keep them up to date.
    causes: Causes,
    /// Those of the last line. Lines share them until a server changes.
    lifelines: Arc<[Lifeline]>,
}

impl Narrator {
    /// Creates a narrator for a new cluster.
    ///
    /// `describe` describes a command in a few characters. The result can contain any character,
    /// because the narrator removes control characters.
    pub fn new(describe: fn(&[u8]) -> String) -> Self {
        Self {
            describe,
            played: Played::key_value(),
            names: Arc::default(),
            memory: Memory::default(),
            keeps_notation: false,
            causes: Causes::default(),
            lifelines: Arc::default(),
        }
    }

    /// Creates a narrator for a cluster that is already running. `M` is the type of the state
    /// machine.
    ///
    /// Its lines are the same as if it had seen all earlier records, with one exception: it can
    /// repeat that a link delivers nothing.
    pub fn from_here<M: Inspect>(snapshot: &Snapshot) -> Self {
        Self {
            memory: Memory::of(snapshot),
            causes: Causes::of(snapshot),
            ..Self::new(M::describe)
        }
    }

    pub(crate) fn playing(self, played: &'static Played) -> Self {
        Self { played, ..self }
    }

    pub(crate) fn names(&self) -> &Names {
        &self.names
    }

    /// Takes over the settings of a run that has had no command yet, and the faults that no snapshot shows.
    pub(crate) fn knowing_settings(
        mut self,
        settings: &Settings,
        hidden: impl Iterator<Item = FaultKind>,
    ) -> Self {
        if !self.causes.has_begun() {
            self.memory.assume(settings, hidden);
        }
        self
    }

    pub(crate) fn knowing_disks(mut self, knows: bool) -> Self {
        self.memory.are_disks_unknown = !knows;
        self
    }

    /// Tells the narrator what no record contains, because a real server was observed: its term, and
    /// new entries of its log. Must be called before the records that are about them.
    pub fn learn(&mut self, node: NodeId, term: Term, entries: &Entries) {
        self.memory.learn(node, term, entries);
    }

    /// Converts a record into a line of the story, or returns `None` if the record is not
    /// important. Must be called for every record in order, because later lines depend on earlier
    /// records.
    pub fn tell(&mut self, record: &Record) -> Option<StoryLine> {
        let telling = self.line(record, self.released_words());
        self.memory.note(record);
        telling.map(|telling| telling.of(record))
    }

    /// Describes a command that was given to real servers, and does not expect its effect: they can
    /// refuse the command, and other clients give commands, too.
    pub fn tell_command(&self, record: &Record) -> Option<StoryLine> {
        self.line(record, self.released_words())
            .map(|telling| telling.of(record))
    }

    fn released_words(&self) -> Describe<'_> {
        Describe {
            names: &self.names,
            played: self.played,
            command: self.describe,
            memory: &self.memory,
            names_terms: false,
            has_words: false,
        }
    }

    fn story_words(&self) -> Describe<'_> {
        Describe {
            names_terms: true,
            has_words: !self.keeps_notation,
            ..self.released_words()
        }
    }

    fn facts(&self) -> Facts<'_> {
        Facts {
            memory: &self.memory,
            describe: self.story_words(),
        }
    }

    fn lifelines(&mut self) -> Arc<[Lifeline]> {
        if !self.memory.lifelines().eq(self.lifelines.iter().copied()) {
            self.lifelines = self.memory.lifelines().collect();
        }
        Arc::clone(&self.lifelines)
    }

    /// Returns the line of a record in the Story, or `None` if it is routine.
    fn story_line(&self, record: &Record) -> Option<Telling> {
        let line = self.line(record, self.story_words())?;
        if let TraceEvent::Delivered { envelope, .. } = &record.what
            && decision::of_late_request(&self.memory, envelope).is_some()
        {
            return Some(replication::late_request(self.story_words(), envelope));
        }
        let TraceEvent::Node { node, event } = &record.what else {
            return (!line.is_routine()).then_some(line);
        };

        // A repair tells each check once, and also the one that succeeds.
        let node = self.memory.node(*node);
        match event {
            Event::CheckFailed { previous, .. } if node.repeats_refusal(*previous) => None,
            Event::Stored { .. } if node.ends_repair() => Some(line.shown()),
            _ if node.refuses_new_stale_leader(event) => Some(line.shown()),
            _ => (!line.is_routine()).then_some(line),
        }
    }

    fn line(&self, record: &Record, describe: Describe<'_>) -> Option<Telling> {
        let (memory, at) = (&self.memory, record.at);
        let name = |id: &NodeId| describe.names.of(*id);
        match &record.what {
            TraceEvent::Commanded(command) => act::commanded(memory, describe, command),
            TraceEvent::ClientAsked(command) => act::client_asked(describe, command),
            TraceEvent::Started {
                node,
                term,
                last,
                snapshot,
                torn_bytes,
            } => Some(fault::started(name(node), *term, *last, *snapshot, *torn_bytes)),
            TraceEvent::Stopped { node, how } => fault::stopped(memory, describe, name(node), how),
            TraceEvent::Node { node, event } => event::line(memory, describe, name(node), event),
            TraceEvent::Routes { node, event } => Some(gossip::event(name(node), event)),
            TraceEvent::JoinSentOn { seed, leader } => Some(gossip::join_sent_on(name(seed), name(leader))),
            TraceEvent::TimerFired { node, timer, .. } => match timer {
                // The event of the election reports this.
                Timer::Election => None,
                Timer::Heartbeat => Some(replication::heartbeat_due(name(node))),
            },
            TraceEvent::Sent { envelope, .. } => election::asks(memory, describe.names, envelope),
            TraceEvent::Delivered { envelope, .. } => replication::delivered(memory, describe, envelope),
            TraceEvent::Handled { envelope, how, .. } => Some(hand::handled(describe, at, envelope, *how)),
            TraceEvent::Lost { envelope, reason, .. } => {
                Some(fault::message_lost(memory, describe, envelope, *reason))
            }
            TraceEvent::SnapshotBegun { node, index, .. } => Some(snapshots::begun(name(node), *index)),
            TraceEvent::SnapshotFailed { node, reason } => Some(snapshots::failed(name(node), reason)),
            // The write is reported when it is on disk.
            TraceEvent::WriteBegun { .. } => None,
            TraceEvent::Applied {
                node,
                position,
                payload,
                execution,
            } => Some(client::applied(
                memory,
                describe,
                name(node),
                *position,
                payload,
                execution,
            )),
            TraceEvent::Answered { node, answer, .. } => {
                client::answered(memory, describe, name(node), answer)
            }
            TraceEvent::Violated { property, detail } => Some(fault::violated(describe, property, detail)),
            TraceEvent::Compared { node, difference } => Some(tutor::compared(name(node), difference)),
            TraceEvent::Printed { node, text } => Some(fault::printed(name(node), text)),
        }
    }
}

/// Returns what a narrator knows about the present beyond a [`Snapshot`]. `None` for a foreign log.
pub fn account_of(narrator: &Narrator) -> Option<Account> {
    (!narrator.memory.are_disks_unknown).then(|| Account::of(&narrator.memory))
}

/// Makes a narrator use these names for the servers.
pub fn with_names(narrator: Narrator, names: Names) -> Narrator {
    let names = Arc::new(names);
    Narrator { names, ..narrator }
}

/// Makes the Story write members and sessions as `{1 2}` and `s4#1`, as `run` prints them for a recording.
pub const fn keep_notation(narrator: &mut Narrator) {
    narrator.keeps_notation = true;
}

/// Converts records into lines with their meanings, and leaves out routine ones.
///
/// `requests` has the ID of each request, by the ordinal of its record.
pub fn tell_with_meanings(
    narrator: &mut Narrator,
    records: &[Record],
    requests: &[(u64, ProposalId)],
) -> Vec<Told> {
    let mut told: Vec<Told> = Vec::new();
    for record in records {
        let mut line = narrator.story_line(record);
        let mut told_answer = None;
        if let TraceEvent::Answered {
            node,
            proposal,
            answer,
        } = &record.what
        {
            line = line.or_else(|| Some(client::decision_sent(narrator.names.of(*node), answer)));
            let told = facts::answer(&narrator.memory, narrator.story_words(), *node, answer);
            told_answer = Some((*proposal, told));
        }

        let rule = line.as_ref().and_then(Telling::quoted_rule);
        let line = line.map(|line| {
            let request = requests.binary_search_by_key(&record.ordinal, |(ordinal, _)| *ordinal);
            let request = request.ok().map(|place| requests[place].1);
            (
                for_story(line.of(record), record, &narrator.names),
                narrator.facts().of(&record.what, request),
                decision::of(&narrator.memory, &record.what),
            )
        });
        let own = line.as_ref().map(|(words, fact, _)| Line { words, fact, rule });
        let cause = narrator
            .causes
            .note(record, own, &narrator.memory, &narrator.names);
        narrator.memory.note(record);

        if let Some((mut line, fact, decision)) = line {
            tell_side_effects(&mut line, &fact, &narrator.memory.faults, &narrator.names);
            let meaning = Meaning {
                fact,
                decision,
                cause,
                answer: told_answer,
                ..plain_meaning(narrator)
            };
            told.push((line, meaning));
        }

        // A server with an empty disk starts without a line.
        if let TraceEvent::Started { .. } = record.what
            && let Some((_, meaning)) = told.last_mut().filter(|(line, _)| line.at == record.at)
        {
            meaning.lifelines = narrator.lifelines();
        }
    }

    // The commands in the log of another implementation are those of its tester.
    if narrator.memory.are_disks_unknown {
        credit_to_script(&mut told);
    }
    told
}

/// Corrects the words that the released output of `run`, and the hash of a trace, must keep.
fn for_story(mut line: StoryLine, record: &Record, names: &Names) -> StoryLine {
    let (old, new) = match &record.what {
        // The groups of a partition are separated as the user types them.
        _ if line.mark == Some(Mark::Cut) => ("▒", "|"),
        // That leader can have stopped since.
        TraceEvent::Node {
            event: Event::Stayed { .. },
            ..
        } => ("it hears a leader", "it just heard a leader"),
        // Its row adds the result to this sentence.
        TraceEvent::Commanded(Command::Join) => (". It joins", ""),
        // The short form would end before it says what happens to the messages.
        TraceEvent::Commanded(Command::Link { .. }) => {
            line.short = words::fit(line.long.replace("of messages ", ""), words::SHORT_WIDTH);
            return line;
        }
        // The check counts one vote of each voter in a term. The leader has counted all that it got.
        TraceEvent::Violated { property, .. } if property == Property::ElectedByMajority.name() => {
            (" votes", " votes, not counting second votes")
        }
        TraceEvent::Stopped {
            node,
            how: Stop::Failed { reason },
        } => {
            let node = names.of(*node);
            line.short = format!("{node} fails: {}", readable(without_log_file(reason).as_bytes()));
            return line;
        }
        _ => return line,
    };
    for text in [&mut line.short, &mut line.long]
        .into_iter()
        .chain(&mut line.why.values)
    {
        *text = text.replace(old, new);
    }
    line
}

/// Adds what a command does besides, and keeps the line of a repair from promising too much.
fn tell_side_effects(line: &mut StoryLine, fact: &Fact, faults: &Faults, names: &Names) {
    let Fact::Action(command) = fact else {
        return;
    };
    if let Some(left) = faults.left_by(command) {
        line.short = format!("{}; {left}", line.short);
        line.long = format!("{}, but {left}", line.long);
    }

    let id = LineId(line.ordinal);
    let disks = faults.replaced_disks(id);
    let effect = match command {
        Command::Disk { node: None, .. } if !disks.is_empty() => {
            format!("replaces the setting of {}", words::list_of(names, &disks))
        }
        Command::Link {
            from: None, to: None, ..
        } if faults.has_replaced_links(id) => "replaces the settings of single links".to_owned(),
        Command::Lease(Switch::On) => "includes CheckQuorum".to_owned(),
        _ => return,
    };
    line.long = format!("{}, which {effect}", line.long);
}

/// Shortens the error of a disk for a narrow place, where the name of the file would hide the cause.
pub fn without_log_file(error: &str) -> &str {
    error.split_once(".log: ").map_or(error, |(_, cause)| cause)
}

/// Marks the commands among these lines as those of a script. "You" are only the user's own actions.
pub fn credit_to_script(told: &mut [Told]) {
    let is_command =
        |(_, meaning): &&mut Told| matches!(meaning.fact, Fact::Action(_) | Fact::Request { .. });
    for (line, meaning) in told.iter_mut().filter(is_command) {
        meaning.is_scripted = true;
        for text in [&mut line.short, &mut line.long] {
            if let Some(command) = text.strip_prefix("you ") {
                *text = format!("script: {command}");
            }
        }
    }
}

/// Like [`Narrator::tell_command`], with the meaning of the line.
pub fn tell_command_with_meaning(narrator: &mut Narrator, record: &Record) -> Option<Told> {
    let meaning = Meaning {
        fact: narrator.facts().of(&record.what, None),
        ..plain_meaning(narrator)
    };
    Some((narrator.tell_command(record)?, meaning))
}

/// Returns the meaning of a line that is no part of anything larger.
pub fn plain_meaning(narrator: &mut Narrator) -> Meaning {
    Meaning {
        lifelines: narrator.lifelines(),
        fact: Fact::default(),
        decision: None,
        cause: Cause::default(),
        faults: Arc::clone(&narrator.memory.faults),
        answer: None,
        names: Arc::clone(&narrator.names),
        is_scripted: false,
    }
}

#[cfg(test)]
mod tests;
