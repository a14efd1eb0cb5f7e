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
//! [`ClusterView`] that it starts with. It leaves out what it doesn't know.
//!
//! A function that mentions a server takes a `ServerName`, and never a bare ID. So custom server
//! names need no second pass over the finished text, which could not tell names from values.

use std::sync::Arc;

use raft_consensus::Event;
use raft_consensus::types::{
    Configuration, Entries, Envelope, LogPosition, NodeId, Payload, ProposalId, SessionId, Term,
};
use raft_server::machine::{Inspect, readable};

use super::cause::{StoryLineCause, StoryLineId};
use super::causes::{CauseTracker, TraceRecordStoryLine};
use super::decision::ServerDecision;
use super::faults::{FaultHistory, FaultKind};
use super::line_facts::{LifelineServerState, LineFacts, StoryEvent};
use super::memory::NarratorMemory;
use super::outlook::TraceFacts;
#[cfg(doc)]
use super::story::Weight;
use super::story::history::NarratedLine;
use super::story::{Mark, StoryLine};
use super::story_events::StoryEventTranslator;
use super::words::content::{change_of_members, content_of};
use super::words::line_draft::LineDraft;
use super::words::{
    self, client, commands, election, event, fault, gossip, manual_delivery, replication, snapshots, tutor,
};
use super::{decision, story_events};
use crate::check::Property;
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::names::released_texts::configuration_with_names;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::{ClusterView, Command, Record, Settings, Stop, Switch, Timer, TraceEvent};

/// The settings for formatting servers, entries and answers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wording<'a> {
    pub(super) names: &'a ServerNames,
    pub(super) machine_vtable: &'static MachineVtable,
    /// Describes a command in a few characters.
    pub(super) command: fn(&[u8]) -> String,
    /// Knows which configuration each membership change has replaced.
    memory: &'a NarratorMemory,
    /// True if an entry without a command is named by its index and term. The released output of
    /// `run` calls it a no-op.
    pub(super) names_terms: bool,
    /// True if members, sessions and reads are described in words. The released output of `run`
    /// uses a compact notation instead, such as `{1 2}` and `s4#1`.
    pub(super) has_words: bool,
}

impl<'a> Wording<'a> {
    /// Describes a command that a user has typed, e.g. `x=4` for `set x 4`.
    pub(super) fn typed(self, typed_command: &str) -> String {
        let command = self.machine_vtable.encode_command(typed_command);
        self.entry(&Payload::Command(command))
    }

    /// Describes the content of an entry as a part of a sentence, e.g. `x=4` or `new session`.
    pub(super) fn entry(self, payload: &Payload) -> String {
        let format_command = |command: &[u8]| self.machine_vtable.abbreviated((self.command)(command));
        let description = if self.has_words {
            content_of(payload, self.names, format_command)
        } else {
            payload.brief(format_command)
        };
        self.label(&description)
    }

    /// Describes a membership change, e.g. `add S3`. The compact notation lists the new members.
    pub(super) fn change(self, before: Option<&Configuration>, after: &Configuration) -> String {
        if self.has_words {
            change_of_members(before, after, self.names)
        } else {
            configuration_with_names(after, self.names)
        }
    }

    /// Like [`change`](Self::change), for the log entry at `position`. Looks up the configuration
    /// that the entry has replaced.
    pub(super) fn change_at(self, position: LogPosition, after: &Configuration) -> String {
        self.change(self.memory.replaced_by(position), after)
    }

    /// Formats a session's ID to follow the word "session": `4`, or `s4` in the compact notation.
    /// In a sentence, `s4` would look like a server.
    pub(super) fn session(self, id: SessionId) -> String {
        if self.has_words {
            id.number().to_string()
        } else {
            id.to_string()
        }
    }

    /// Shortens a command or an answer to fit into a sentence. A custom machine gets more room.
    pub(super) fn label(self, text: &str) -> String {
        if self.machine_vtable.is_custom_machine() {
            words::wide_label(text)
        } else {
            words::label(text)
        }
    }

    /// Returns the names of a message's sender and receiver.
    pub(super) fn ends(self, envelope: &Envelope) -> (ServerName<'a>, ServerName<'a>) {
        (self.names.of(envelope.from), self.names.of(envelope.to))
    }
}

/// A line with the facts that follow from its record alone, before its causes are known.
struct InterpretedLine {
    line: StoryLine,
    event: StoryEvent,
    decision: Option<ServerDecision>,
}

/// Tells the story of one cluster.
#[derive(Clone, Debug)]
pub struct Narrator {
    describe: fn(&[u8]) -> String,
    machine_vtable: &'static MachineVtable,
    /// Shared with the facts of all lines.
    names: Arc<ServerNames>,
    memory: NarratorMemory,
    /// See [`keep_notation`].
    keeps_notation: bool,
    /// Only the Story needs causes, so [`tell`](Self::tell) does not keep them up to date.
    causes: CauseTracker,
    /// The server states of the last line. Lines share them until a server changes.
    lifelines: Arc<[LifelineServerState]>,
}

impl Narrator {
    /// Creates a narrator for a new cluster.
    ///
    /// `describe` describes a command in a few characters. The result can contain any character,
    /// because the narrator removes control characters.
    pub fn new(describe: fn(&[u8]) -> String) -> Self {
        Self {
            describe,
            machine_vtable: MachineVtable::key_value(),
            names: Arc::default(),
            memory: NarratorMemory::default(),
            keeps_notation: false,
            causes: CauseTracker::default(),
            lifelines: Arc::default(),
        }
    }

    /// Creates a narrator for a cluster that is already running. `M` is the type of the state
    /// machine.
    ///
    /// Its lines are the same as if it had seen all earlier records, with one exception: it can
    /// repeat that a link delivers nothing.
    pub fn from_here<M: Inspect>(cluster: &ClusterView) -> Self {
        Self {
            memory: NarratorMemory::of(cluster),
            causes: CauseTracker::of(cluster),
            ..Self::new(M::describe)
        }
    }

    /// Sets the state machine whose commands and answers the narrator describes.
    pub(crate) fn playing(self, vtable: &'static MachineVtable) -> Self {
        Self {
            machine_vtable: vtable,
            ..self
        }
    }

    pub(crate) fn names(&self) -> &ServerNames {
        &self.names
    }

    /// Adopts a run's settings, and the faults that a `ClusterView` doesn't show. Does nothing if
    /// the run has already had a command.
    pub(crate) fn knowing_settings(
        mut self,
        settings: &Settings,
        hidden_faults: impl Iterator<Item = FaultKind>,
    ) -> Self {
        if !self.causes.has_begun() {
            self.memory.assume(settings, hidden_faults);
        }
        self
    }

    /// Sets whether the trace says when servers save. The log of another implementation does not.
    pub(crate) fn knowing_disks(mut self, are_disks_known: bool) -> Self {
        self.memory.are_disks_unknown = !are_disks_known;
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
        let draft = self.draft_line(record, self.released_wording());
        self.memory.note(record);
        draft.map(|draft| draft.of(record))
    }

    /// Describes a command that was given to real servers, and does not expect its effect: they can
    /// refuse the command, and other clients give commands, too.
    pub fn tell_command(&self, record: &Record) -> Option<StoryLine> {
        let draft = self.draft_line(record, self.released_wording())?;
        Some(draft.of(record))
    }

    /// Returns the wording of [`tell`](Self::tell), which the released output of `run` must keep.
    fn released_wording(&self) -> Wording<'_> {
        Wording {
            names: &self.names,
            machine_vtable: self.machine_vtable,
            command: self.describe,
            memory: &self.memory,
            names_terms: false,
            has_words: false,
        }
    }

    /// Returns the wording of the Story, which prefers words to the compact notation.
    fn story_wording(&self) -> Wording<'_> {
        Wording {
            names_terms: true,
            has_words: !self.keeps_notation,
            ..self.released_wording()
        }
    }

    fn event_translator(&self) -> StoryEventTranslator<'_> {
        StoryEventTranslator {
            memory: &self.memory,
            wording: self.story_wording(),
        }
    }

    /// Returns the current state of all servers. Reuses the last allocation if nothing has changed.
    fn refresh_lifelines(&mut self) -> Arc<[LifelineServerState]> {
        let is_up_to_date = self.memory.lifelines().eq(self.lifelines.iter().copied());
        if !is_up_to_date {
            self.lifelines = self.memory.lifelines().collect();
        }
        Arc::clone(&self.lifelines)
    }

    /// Converts a record into a Story line with its facts, and updates the narrator's memory.
    /// Returns `None` if the Story leaves the record out.
    fn narrate_record(&mut self, record: &Record, request_ids: &[(u64, ProposalId)]) -> Option<NarratedLine> {
        let mut draft = self.draft_story_line(record);

        // The rows track every answer, so an answer always gets a line.
        let mut request_answer = None;
        if let TraceEvent::Answered {
            node,
            proposal,
            answer,
        } = &record.what
        {
            if draft.is_none() {
                draft = Some(client::decision_sent(self.names.of(*node), answer));
            }
            let answer =
                story_events::translate_client_answer(&self.memory, self.story_wording(), *node, answer);
            request_answer = Some((*proposal, answer));
        }

        let rule = draft.as_ref().and_then(LineDraft::quoted_rule);
        let interpreted = draft.map(|draft| self.interpret_draft(draft, record, request_ids));

        // The cause tracker sees every record, including those without a line.
        let line_for_causes = interpreted.as_ref().map(|interpreted| TraceRecordStoryLine {
            words: &interpreted.line,
            event: &interpreted.event,
            rule,
        });
        let cause = self
            .causes
            .note(record, line_for_causes, &self.memory, &self.names);

        // No outcome depends on a detail of manual mode, so the cause tracker doesn't get its line.
        let interpreted = interpreted.or_else(|| self.narrate_manual_step(record));

        // Everything above reads the memory before the record, and everything below after it.
        self.memory.note(record);

        let InterpretedLine {
            mut line,
            event,
            decision,
        } = interpreted?;
        append_command_side_effects(&mut line, &event, &self.memory.faults, &self.names);
        let facts = LineFacts {
            event,
            decision,
            cause,
            answer: request_answer,
            ..plain_meaning(self)
        };
        Some((line, facts))
    }

    /// Completes the draft for a record, and derives the record's event and the server's decision.
    fn interpret_draft(
        &self,
        draft: LineDraft,
        record: &Record,
        request_ids: &[(u64, ProposalId)],
    ) -> InterpretedLine {
        let request_id = find_request_id(request_ids, record.ordinal);
        InterpretedLine {
            line: reword_for_story(draft.of(record), record, &self.names),
            event: self
                .event_translator()
                .translate_trace_event(&record.what, request_id),
            decision: decision::of(&self.memory, &record.what),
        }
    }

    /// Drafts the Story's line for a record, or returns `None` if the record is routine.
    fn draft_story_line(&self, record: &Record) -> Option<LineDraft> {
        let draft = self.draft_line(record, self.story_wording())?;
        let draft = draft.under_rules(|rule| self.memory.keeps(rule));

        if let TraceEvent::Delivered { envelope, .. } = &record.what
            && decision::of_late_request(&self.memory, envelope).is_some()
        {
            return Some(replication::late_request(self.story_wording(), envelope));
        }

        if let TraceEvent::Node { node, event } = &record.what {
            let server = self.memory.node(*node);
            match event {
                // A log repair reports each failed check once, and also the check that succeeds.
                Event::CheckFailed { previous, .. } if server.repeats_refusal(*previous) => return None,
                Event::Stored { .. } if server.ends_repair() => return Some(draft.shown()),
                _ if server.refuses_new_stale_leader(event) => return Some(draft.shown()),
                _ => {}
            }
        }

        if draft.is_routine() { None } else { Some(draft) }
    }

    /// Returns the line for a routine step in manual mode, or `None` in any other case. The user
    /// has chosen that step, and wants to see its effect.
    fn narrate_manual_step(&self, record: &Record) -> Option<InterpretedLine> {
        let is_step = matches!(
            record.what,
            TraceEvent::Node { .. }
                | TraceEvent::Delivered { .. }
                | TraceEvent::Lost { .. }
                | TraceEvent::Applied { .. }
        );
        if !self.memory.is_manual || !is_step {
            return None;
        }

        let draft = self.draft_line(record, self.story_wording())?;
        let draft = draft.under_rules(|rule| self.memory.keeps(rule));
        Some(InterpretedLine {
            line: draft.shown().of(record),
            event: StoryEvent::Detail,
            decision: decision::of(&self.memory, &record.what),
        })
    }

    /// Dispatches a record to the function in `words` that drafts its line. Returns `None` if the
    /// record has no line, not even a routine one.
    fn draft_line(&self, record: &Record, wording: Wording<'_>) -> Option<LineDraft> {
        let memory = &self.memory;
        let name = |id: &NodeId| wording.names.of(*id);
        match &record.what {
            TraceEvent::Commanded(command) => commands::commanded(memory, wording, command),
            TraceEvent::ClientAsked(command) => commands::client_asked(wording, command),
            TraceEvent::Started {
                node,
                term,
                last,
                snapshot,
                torn_bytes,
            } => Some(fault::started(name(node), *term, *last, *snapshot, *torn_bytes)),
            TraceEvent::Stopped { node, how } => fault::stopped(memory, wording, name(node), how),
            TraceEvent::Node { node, event } => event::line(memory, wording, name(node), event),
            TraceEvent::Routes { node, event } => Some(gossip::event(name(node), event)),
            TraceEvent::JoinSentOn { seed, leader } => Some(gossip::join_sent_on(name(seed), name(leader))),
            TraceEvent::TimerFired { node, timer, .. } => match timer {
                // The line about the start of the election reports this timeout.
                Timer::Election => None,
                Timer::Heartbeat => Some(replication::heartbeat_due(name(node))),
            },
            TraceEvent::Sent { envelope, .. } => election::asks(memory, wording.names, envelope),
            TraceEvent::Delivered { envelope, .. } => replication::delivered(memory, wording, envelope),
            TraceEvent::Handled { envelope, how, .. } => {
                Some(manual_delivery::handled(wording, record.at, envelope, *how))
            }
            TraceEvent::Lost { envelope, reason, .. } => {
                Some(fault::message_lost(memory, wording, envelope, *reason))
            }
            TraceEvent::SnapshotBegun { node, index, .. } => Some(snapshots::begun(name(node), *index)),
            TraceEvent::SnapshotFailed { node, reason } => Some(snapshots::failed(name(node), reason)),
            // The write is reported when it is on disk.
            TraceEvent::WriteBegun { .. } => None,
            // Another implementation's log only reports commits. Our replay does the applying.
            TraceEvent::Applied { .. } if memory.are_disks_unknown => None,
            TraceEvent::Applied {
                node,
                position,
                payload,
                execution,
            } => Some(client::applied(
                memory,
                wording,
                name(node),
                *position,
                payload,
                execution,
            )),
            TraceEvent::Answered { node, answer, .. } => {
                client::answered(memory, wording, name(node), answer)
            }
            TraceEvent::Violated { property, detail } => Some(fault::violated(wording, property, detail)),
            TraceEvent::Compared { node, difference } => Some(tutor::compared(name(node), difference)),
            TraceEvent::Printed { node, text } => Some(fault::printed(name(node), text)),
        }
    }
}

/// Returns what a narrator knows about the present beyond a [`ClusterView`]. Returns `None` for the
/// log of another implementation.
pub fn trace_facts_of(narrator: &Narrator) -> Option<TraceFacts> {
    if narrator.memory.are_disks_unknown {
        return None;
    }
    Some(TraceFacts::of(&narrator.memory))
}

/// Makes a narrator use these names for the servers.
pub fn with_names(narrator: Narrator, names: ServerNames) -> Narrator {
    let names = Arc::new(names);
    Narrator { names, ..narrator }
}

/// Makes the Story write members and sessions in the compact notation that `run` prints for a
/// recording, such as `{1 2}` and `s4#1`.
pub const fn keep_notation(narrator: &mut Narrator) {
    narrator.keeps_notation = true;
}

/// Converts records into lines of the Story with their facts, and leaves out routine ones.
///
/// `request_ids` pairs the ordinal of each request's record with the request's ID. It must be
/// sorted by ordinal.
pub fn tell_with_meanings(
    narrator: &mut Narrator,
    records: &[Record],
    request_ids: &[(u64, ProposalId)],
) -> Vec<NarratedLine> {
    let mut lines: Vec<NarratedLine> = Vec::new();
    for record in records {
        if let Some(line) = narrator.narrate_record(record, request_ids) {
            lines.push(line);
        }

        // A server with an empty disk starts without a line, so show it in the last line of the
        // same moment.
        if let TraceEvent::Started { .. } = record.what
            && let Some((last_line, facts)) = lines.last_mut()
            && last_line.at == record.at
        {
            facts.lifelines = narrator.refresh_lifelines();
        }
    }

    // The commands in the log of another implementation come from its tester, not from the user.
    if narrator.memory.are_disks_unknown {
        credit_to_script(&mut lines);
    }
    lines
}

/// Looks up the ID of the request that the record at `ordinal` sent, in a list sorted by ordinal.
fn find_request_id(request_ids: &[(u64, ProposalId)], ordinal: u64) -> Option<ProposalId> {
    let index = request_ids
        .binary_search_by_key(&ordinal, |(ordinal, _)| *ordinal)
        .ok()?;
    let (_, id) = request_ids[index];
    Some(id)
}

/// Improves a few wordings for the Story, e.g. `S1 | S2` instead of `S1 ▒ S2`. The drafts can't
/// change, because the released output of `run` and the hash of a trace depend on them.
fn reword_for_story(mut line: StoryLine, record: &Record, names: &ServerNames) -> StoryLine {
    match &record.what {
        // Separate the groups of a partition as the user types them.
        _ if line.mark == Some(Mark::Cut) => replace_in_line(&mut line, "▒", "|"),
        // That leader can have stopped since.
        TraceEvent::Node {
            event: Event::Stayed { .. },
            ..
        } => replace_in_line(&mut line, "it hears a leader", "it just heard a leader"),
        // The request's row adds the result to this sentence.
        TraceEvent::Commanded(Command::Join) => replace_in_line(&mut line, ". It joins", ""),
        // The usual short form would end before it says what happens to the messages.
        TraceEvent::Commanded(Command::Link { .. }) => {
            line.short = words::fit(line.long.replace("of messages ", ""), words::SHORT_WIDTH);
        }
        // The check counts one vote per voter and term, but the leader has counted all that it got.
        TraceEvent::Violated { property, .. } if property == Property::ElectedByMajority.name() => {
            replace_in_line(&mut line, " votes", " votes, not counting second votes");
        }
        TraceEvent::Stopped {
            node,
            how: Stop::Failed { reason },
        } => {
            let cause = readable(without_log_file(reason).as_bytes());
            line.short = format!("{} fails: {cause}", names.of(*node));
        }
        _ => {}
    }
    line
}

/// Replaces `old` by `new` in a line's short text, its long text and the values that explain it.
fn replace_in_line(line: &mut StoryLine, old: &str, new: &str) {
    line.short = line.short.replace(old, new);
    line.long = line.long.replace(old, new);
    for value in &mut line.why.values {
        *value = value.replace(old, new);
    }
}

/// Extends the line of a command by what the command leaves unrepaired, or changes in addition,
/// e.g. `, but the partition stays` or `, which includes CheckQuorum`.
fn append_command_side_effects(
    line: &mut StoryLine,
    event: &StoryEvent,
    faults: &FaultHistory,
    names: &ServerNames,
) {
    let StoryEvent::Action(command) = event else {
        return;
    };

    // Keep the line of a repair from promising too much.
    if let Some(remaining_fault) = faults.left_by(command) {
        line.short = format!("{}; {remaining_fault}", line.short);
        line.long = format!("{}, but {remaining_fault}", line.long);
    }

    // Mention the other settings that the command replaces or switches on.
    let line_id = StoryLineId(line.ordinal);
    let servers_with_replaced_setting = faults.replaced_disks(line_id);
    let side_effect = match command {
        Command::Disk { node: None, .. } if !servers_with_replaced_setting.is_empty() => {
            let servers = words::list_of(names, &servers_with_replaced_setting);
            format!("replaces the setting of {servers}")
        }
        Command::Link {
            from: None, to: None, ..
        } if faults.has_replaced_links(line_id) => "replaces the settings of single links".to_owned(),
        Command::Lease(Switch::On) => "includes CheckQuorum".to_owned(),
        _ => return,
    };
    line.long = format!("{}, which {side_effect}", line.long);
}

/// Strips the log file's name from a disk error, e.g. `wal/1.log: disk full` becomes `disk full`.
/// In a narrow place, the name would hide the cause.
pub fn without_log_file(error: &str) -> &str {
    match error.split_once(".log: ") {
        Some((_, cause)) => cause,
        None => error,
    }
}

/// Marks the commands among `lines` as those of a script, e.g. `script: heal the network` instead
/// of `you heal the network`. The Story says "you" only for what the user did.
pub fn credit_to_script(lines: &mut [NarratedLine]) {
    for (line, facts) in lines {
        let is_command = matches!(facts.event, StoryEvent::Action(_) | StoryEvent::Request { .. });
        if !is_command {
            continue;
        }

        facts.is_scripted = true;
        for text in [&mut line.short, &mut line.long] {
            if let Some(command) = text.strip_prefix("you ") {
                *text = format!("script: {command}");
            }
        }
    }
}

/// Like [`Narrator::tell_command`], but also returns the facts of the line.
pub fn tell_command_with_meaning(narrator: &mut Narrator, record: &Record) -> Option<NarratedLine> {
    let facts = LineFacts {
        event: narrator
            .event_translator()
            .translate_trace_event(&record.what, None),
        ..plain_meaning(narrator)
    };
    let line = narrator.tell_command(record)?;
    Some((line, facts))
}

/// Returns the facts for a line that is not part of a larger outcome. They contain only the current
/// servers, faults and names.
pub fn plain_meaning(narrator: &mut Narrator) -> LineFacts {
    LineFacts {
        lifelines: narrator.refresh_lifelines(),
        event: StoryEvent::default(),
        decision: None,
        cause: StoryLineCause::default(),
        faults: Arc::clone(&narrator.memory.faults),
        answer: None,
        names: Arc::clone(&narrator.names),
        is_scripted: false,
    }
}

#[cfg(test)]
mod tests;
