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
    Configuration, Entries, Envelope, LogPosition, NodeId, Payload, ProposalId, Term,
};
use raft_server::machine::{Inspect, readable};

use super::cause::{EventReason, StoryLineCause, StoryLineId};
use super::causes::{CauseTracker, TraceRecordStoryLine};
use super::decision::ServerDecision;
use super::faults::{FaultHistory, FaultKind};
use super::line_facts::{LifelineServerState, LineFacts, StoryEvent};
use super::memory::NarratorMemory;
use super::outlook::TraceFacts;
use super::story::StoryLine;
#[cfg(doc)]
use super::story::Weight;
use super::story::history::NarratedLine;
use super::story_events::StoryEventTranslator;
use super::vanishing::VanishingEntries;
use super::words::content::{format_entry_content, format_membership_change};
use super::words::line_draft::LineDraft;
use super::words::{
    self, client, commands, election, event, fault, gossip, loss, manual_delivery, replication, snapshots,
    tutor,
};
use super::{decision, story_events};
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::world::strip_operator_advice;
use crate::playground::{
    AnswerVerdict, ClusterView, Command, Record, Settings, Stop, Switch, Timer, TraceEvent,
};

/// The settings for formatting servers, entries and answers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wording<'a> {
    pub(super) names: &'a ServerNames,
    pub(super) machine_vtable: &'static MachineVtable,
    /// Describes a command in a few characters.
    pub(super) describe_command: fn(&[u8]) -> String,
    /// Knows which configuration each membership change has replaced.
    memory: &'a NarratorMemory,
}

impl<'a> Wording<'a> {
    /// Describes a command that a user has typed, e.g. `x=4` for `set x 4`.
    pub(super) fn describe_typed_command(self, typed_command: &str) -> String {
        let command = self.machine_vtable.encode_command(typed_command);
        self.describe_payload(&Payload::Command(command))
    }

    /// Describes the content of an entry as a part of a sentence, e.g. `x=4` or `new session`.
    pub(super) fn describe_payload(self, payload: &Payload) -> String {
        let format_command =
            |command: &[u8]| self.machine_vtable.abbreviated((self.describe_command)(command));
        let description = format_entry_content(payload, self.names, format_command);
        self.shorten_to_label(&description)
    }

    /// Describes a membership change, e.g. `add S3`.
    pub(super) fn describe_membership_change(
        self,
        before: Option<&Configuration>,
        after: &Configuration,
    ) -> String {
        format_membership_change(before, after, self.names)
    }

    /// Like [`describe_membership_change`](Self::describe_membership_change), for the log entry at
    /// `position`. Looks up the configuration that the entry has replaced.
    pub(super) fn describe_membership_change_at(
        self,
        position: LogPosition,
        after: &Configuration,
    ) -> String {
        self.describe_membership_change(self.memory.configuration_before_change(position), after)
    }

    /// Shortens a command or an answer to fit into a sentence. A custom machine gets more room.
    pub(super) fn shorten_to_label(self, text: &str) -> String {
        if self.machine_vtable.is_custom_machine() {
            words::format_wide_label(text)
        } else {
            words::format_label(text)
        }
    }

    /// Returns the names of a message's sender and receiver.
    pub(super) fn sender_and_receiver_names(self, envelope: &Envelope) -> (ServerName<'a>, ServerName<'a>) {
        (self.names.of(envelope.from), self.names.of(envelope.to))
    }
}

/// A line with the facts that follow from its record alone, before its causes are known.
struct InterpretedLine {
    line: StoryLine,
    event: StoryEvent,
    decision: Option<ServerDecision>,
    unseen_values: Vec<String>,
}

/// Tells the story of one cluster.
#[derive(Clone, Debug)]
pub struct Narrator {
    describe: fn(&[u8]) -> String,
    machine_vtable: &'static MachineVtable,
    /// Shared with the facts of all lines.
    names: Arc<ServerNames>,
    memory: NarratorMemory,
    /// Only the Story needs causes, so [`tell`](Self::tell) does not keep them up to date.
    causes: CauseTracker,
    /// Like `causes`, this is only for the Story.
    vanishing: VanishingEntries,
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
            causes: CauseTracker::default(),
            vanishing: VanishingEntries::default(),
            lifelines: Arc::default(),
        }
    }

    /// Creates a narrator for a cluster that is already running. `M` is the type of the state
    /// machine.
    ///
    /// Its lines are the same as if it had seen all earlier records, with one exception: it can
    /// repeat that a link delivers nothing.
    pub fn from_here<M: Inspect>(cluster: &ClusterView) -> Self {
        Self::for_running_cluster(M::describe, cluster)
    }

    /// Like [`from_here`](Self::from_here), with the function that describes a command.
    #[doc(hidden)]
    pub fn for_running_cluster(describe: fn(&[u8]) -> String, cluster: &ClusterView) -> Self {
        Self {
            memory: NarratorMemory::from_cluster(cluster),
            causes: CauseTracker::from_cluster(cluster),
            vanishing: VanishingEntries::from_cluster(cluster),
            ..Self::new(describe)
        }
    }

    /// Sets the state machine whose commands and answers the narrator describes.
    pub(crate) fn with_machine_vtable(self, vtable: &'static MachineVtable) -> Self {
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
    pub(crate) fn with_initial_settings(
        mut self,
        settings: &Settings,
        hidden_faults: impl Iterator<Item = FaultKind>,
    ) -> Self {
        if !self.causes.has_seen_command() {
            self.memory.add_initial_faults(settings, hidden_faults);
        }
        self
    }

    /// Sets whether the trace says when servers save. The log of another implementation does not.
    pub(crate) fn with_disks_known(mut self, are_disks_known: bool) -> Self {
        self.memory.are_disks_unknown = !are_disks_known;
        self
    }

    /// Tells the narrator what no record contains, because a real server was observed: its term, and
    /// new entries of its log. Must be called before the records that are about them.
    pub fn learn(&mut self, node: NodeId, term: Term, entries: &Entries) {
        self.memory.remember_term_and_entries(node, term, entries);
    }

    /// Converts a record into a line of the story, or returns `None` if the record is not
    /// important. Must be called for every record in order, because later lines depend on earlier
    /// records.
    pub fn tell(&mut self, record: &Record) -> Option<StoryLine> {
        let draft = self.draft_line(record, self.wording());
        self.memory.update_from_record(record);
        draft.map(|draft| draft.into_story_line(record))
    }

    /// Describes a command that was given to real servers, and does not expect its effect: they can
    /// refuse the command, and other clients give commands, too.
    pub fn tell_command(&self, record: &Record) -> Option<StoryLine> {
        let draft = self.draft_line(record, self.wording())?;
        Some(draft.into_story_line(record))
    }

    fn wording(&self) -> Wording<'_> {
        Wording {
            names: &self.names,
            machine_vtable: self.machine_vtable,
            describe_command: self.describe,
            memory: &self.memory,
        }
    }

    fn event_translator(&self) -> StoryEventTranslator<'_> {
        StoryEventTranslator {
            memory: &self.memory,
            wording: self.wording(),
        }
    }

    /// Returns the current state of all servers. Reuses the last allocation if nothing has changed.
    fn refresh_lifelines(&mut self) -> Arc<[LifelineServerState]> {
        let is_up_to_date = self.memory.lifeline_states().eq(self.lifelines.iter().copied());
        if !is_up_to_date {
            self.lifelines = self.memory.lifeline_states().collect();
        }
        Arc::clone(&self.lifelines)
    }

    /// Converts a record into a Story line with its facts, and updates the narrator's memory.
    /// Returns `None` if the Story leaves the record out.
    fn narrate_record(&mut self, record: &Record, request_ids: &[(u64, ProposalId)]) -> Option<NarratedLine> {
        let mut draft = self.draft_line_unless_routine(record);

        // The rows track every answer, so an answer always gets a line.
        let mut request_answer = None;
        let mut answer_verdict = AnswerVerdict::Right;
        if let TraceEvent::Answered {
            node,
            proposal,
            answer,
            verdict,
        } = &record.what
        {
            if draft.is_none() {
                draft = Some(client::describe_refusal_or_transfer_answer(
                    self.names.of(*node),
                    answer,
                ));
            }
            let answer = story_events::translate_client_answer(&self.memory, self.wording(), *node, answer);
            request_answer = Some((*proposal, answer));
            answer_verdict = *verdict;
        }

        let rule = draft.as_ref().and_then(LineDraft::quoted_rule);
        let interpreted = draft.map(|draft| self.complete_draft_and_derive_event(draft, record, request_ids));

        // The cause tracker sees every record, including those without a line.
        let line_for_causes = interpreted.as_ref().map(|interpreted| TraceRecordStoryLine {
            words: &interpreted.line,
            event: &interpreted.event,
            rule,
        });
        let mut cause = self
            .causes
            .track_and_find_cause(record, line_for_causes, &self.memory, &self.names);

        // The cause tracker has no wording for commands.
        if let TraceEvent::Violated(violation) = &record.what
            && let Some(EventReason::Violation(explained)) = cause.reason.as_deref_mut()
        {
            explained.loss = loss::describe_client_loss(&self.memory, self.wording(), violation);
        }

        // No outcome depends on a detail of manual mode, so the cause tracker doesn't get its line.
        let interpreted = interpreted.or_else(|| self.narrate_manual_step(record));

        // Everything above reads the memory before the record, and everything below after it.
        self.memory.update_from_record(record);
        self.vanishing.track_record(record, &self.memory);

        let InterpretedLine {
            mut line,
            event,
            decision,
            unseen_values,
        } = interpreted?;
        append_command_side_effects(&mut line, &event, &self.memory.faults, &self.names);
        let facts = LineFacts {
            event,
            decision,
            cause,
            unseen_values,
            vanished_entries: self.vanishing.take_vanished_entries(),
            answer: request_answer,
            verdict: answer_verdict,
            ..self.standalone_line_facts()
        };
        Some((line, facts))
    }

    /// Completes the draft for a record, and derives the record's event and the server's decision.
    fn complete_draft_and_derive_event(
        &self,
        draft: LineDraft,
        record: &Record,
        request_ids: &[(u64, ProposalId)],
    ) -> InterpretedLine {
        let request_id = find_request_id(request_ids, record.ordinal);
        let unseen_values = draft.unseen_facts().to_vec();
        let mut line = draft.into_story_line(record);
        if let Some(summary) = summarize_server_failure(record, &self.names) {
            line.short = summary;
        }

        InterpretedLine {
            line,
            event: self
                .event_translator()
                .translate_trace_event(&record.what, request_id),
            decision: decision::extract_decision(&self.memory, &record.what),
            unseen_values,
        }
    }

    /// Drafts the Story's line for a record, or returns `None` if the record is routine.
    fn draft_line_unless_routine(&self, record: &Record) -> Option<LineDraft> {
        let draft = self.draft_line(record, self.wording())?;
        let draft = draft.adjust_for_disabled_rules(self.memory.rules());

        if let TraceEvent::Delivered { envelope, .. } = &record.what
            && decision::extract_late_append_decision(&self.memory, envelope).is_some()
        {
            return Some(replication::describe_late_append(self.wording(), envelope));
        }

        if let TraceEvent::Lost { message, .. } = &record.what
            && self.vanishing.carries_last_copy(*message)
        {
            return Some(draft.promote_to_step());
        }

        if let TraceEvent::Node { node, event } = &record.what {
            let server = self.memory.node(*node);
            match event {
                // A log repair reports each failed check once, and also the check that succeeds.
                Event::CheckFailed { previous, .. } if server.is_repeated_heartbeat_refusal(*previous) => {
                    return None;
                }
                Event::Stored { .. } if server.is_last_repair_step_refusal() => {
                    return Some(draft.promote_to_step());
                }
                _ if server.is_first_stale_heartbeat_of_term(event) => return Some(draft.promote_to_step()),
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

        let draft = self.draft_line(record, self.wording())?;
        let draft = draft.adjust_for_disabled_rules(self.memory.rules());
        Some(InterpretedLine {
            unseen_values: draft.unseen_facts().to_vec(),
            line: draft.promote_to_step().into_story_line(record),
            event: StoryEvent::Detail,
            decision: decision::extract_decision(&self.memory, &record.what),
        })
    }

    /// Dispatches a record to the function in `words` that drafts its line. Returns `None` if the
    /// record has no line, not even a routine one.
    fn draft_line(&self, record: &Record, wording: Wording<'_>) -> Option<LineDraft> {
        let memory = &self.memory;
        let name = |id: &NodeId| wording.names.of(*id);
        match &record.what {
            TraceEvent::Commanded(command) => commands::describe_command(memory, wording, command),
            TraceEvent::ClientAsked(command) => commands::describe_simulated_client_request(wording, command),
            TraceEvent::Started {
                node,
                term,
                last,
                snapshot,
                torn_bytes,
            } => Some(fault::describe_server_start(
                memory,
                name(node),
                *term,
                *last,
                *snapshot,
                *torn_bytes,
            )),
            TraceEvent::Stopped { node, how } => {
                fault::describe_server_stop(memory, wording, name(node), how)
            }
            TraceEvent::Node { node, event } => {
                event::describe_consensus_event(memory, wording, name(node), event)
            }
            TraceEvent::Routes { node, event } => Some(gossip::describe_route_event(name(node), event)),
            TraceEvent::JoinSentOn { seed, leader } => {
                Some(gossip::describe_join_redirect(name(seed), name(leader)))
            }
            TraceEvent::TimerFired { node, timer, .. } => match timer {
                // The line about the start of the election reports this timeout.
                Timer::Election => None,
                Timer::Heartbeat => Some(replication::describe_heartbeats_sent(name(node))),
            },
            TraceEvent::Sent { envelope, .. } => {
                election::describe_vote_requests(memory, wording.names, envelope)
            }
            TraceEvent::Delivered { envelope, .. } => {
                replication::describe_delivered_message(memory, wording, envelope)
            }
            TraceEvent::Handled { envelope, how, .. } => Some(
                manual_delivery::describe_manual_message_handling(wording, record.at, envelope, *how),
            ),
            TraceEvent::Lost { envelope, reason, .. } => {
                Some(fault::describe_lost_message(memory, wording, envelope, *reason))
            }
            TraceEvent::SnapshotBegun { node, index, .. } => {
                Some(snapshots::describe_snapshot_begun(name(node), *index))
            }
            TraceEvent::SnapshotFailed { node, reason } => {
                Some(snapshots::describe_snapshot_failure(name(node), reason))
            }
            // The write is reported when it is on disk.
            TraceEvent::WriteBegun { .. } => None,
            // Another implementation's log only reports commits. Our replay does the applying.
            TraceEvent::Applied { .. } if memory.are_disks_unknown => None,
            TraceEvent::Applied {
                node,
                position,
                payload,
                execution,
            } => Some(client::describe_applied_entry(
                memory,
                wording,
                name(node),
                *position,
                payload,
                execution,
            )),
            TraceEvent::Answered { node, answer, .. } => {
                client::describe_client_answer(memory, wording, name(node), answer)
            }
            TraceEvent::Violated(violation) => Some(fault::describe_violation(memory, wording, violation)),
            TraceEvent::Compared { node, difference } => {
                Some(tutor::describe_step_difference(name(node), difference))
            }
            TraceEvent::Printed { node, text } => Some(fault::describe_program_output(name(node), text)),
        }
    }

    /// Like [`Narrator::tell_command`], but also returns the facts of the line.
    #[doc(hidden)]
    pub fn narrate_command(&mut self, record: &Record) -> Option<NarratedLine> {
        let facts = LineFacts {
            event: self.event_translator().translate_trace_event(&record.what, None),
            ..self.standalone_line_facts()
        };
        let line = self.tell_command(record)?;
        Some((line, facts))
    }

    /// Converts records into lines of the Story with their facts, and leaves out routine ones.
    ///
    /// `request_ids` pairs the ordinal of each request's record with the request's ID. It must be
    /// sorted by ordinal.
    #[doc(hidden)]
    pub fn narrate_records(
        &mut self,
        records: &[Record],
        request_ids: &[(u64, ProposalId)],
    ) -> Vec<NarratedLine> {
        let mut lines: Vec<NarratedLine> = Vec::new();
        for record in records {
            if let Some(line) = self.narrate_record(record, request_ids) {
                lines.push(line);
            }

            // A server with an empty disk starts without a line, so show it in the last line of the
            // same moment.
            if let TraceEvent::Started { .. } = record.what
                && let Some((last_line, facts)) = lines.last_mut()
                && last_line.at == record.at
            {
                facts.lifelines = self.refresh_lifelines();
            }
        }

        // The commands in the log of another implementation come from its tester, not from the user.
        if self.memory.are_disks_unknown {
            attribute_commands_to_script(&mut lines);
        }
        lines
    }

    /// Returns the facts for a line that is not part of a larger outcome. They contain only the current
    /// servers, faults and names.
    #[doc(hidden)]
    pub fn standalone_line_facts(&mut self) -> LineFacts {
        LineFacts {
            lifelines: self.refresh_lifelines(),
            event: StoryEvent::default(),
            decision: None,
            cause: StoryLineCause::default(),
            unseen_values: Vec::new(),
            vanished_entries: Vec::new(),
            faults: Arc::clone(&self.memory.faults),
            answer: None,
            verdict: AnswerVerdict::Right,
            names: Arc::clone(&self.names),
            is_scripted: false,
        }
    }

    /// Returns what the narrator knows about the present beyond a [`ClusterView`]. Returns `None` for the
    /// log of another implementation.
    #[doc(hidden)]
    pub fn trace_facts(&self) -> Option<TraceFacts> {
        if self.memory.are_disks_unknown {
            return None;
        }
        Some(TraceFacts::from_memory(&self.memory))
    }

    /// Sets the names of the servers.
    #[doc(hidden)]
    #[must_use]
    pub fn with_server_names(self, names: ServerNames) -> Self {
        let names = Arc::new(names);
        Self { names, ..self }
    }
}

/// Looks up the ID of the request that the record at `ordinal` sent, in a list sorted by ordinal.
fn find_request_id(request_ids: &[(u64, ProposalId)], ordinal: u64) -> Option<ProposalId> {
    let index = request_ids
        .binary_search_by_key(&ordinal, |(ordinal, _)| *ordinal)
        .ok()?;
    let (_, id) = request_ids[index];
    Some(id)
}

/// Returns the Story's short text for a server that has failed, e.g. `S1 fails: disk full`.
/// Returns `None` for all other records.
fn summarize_server_failure(record: &Record, names: &ServerNames) -> Option<String> {
    let TraceEvent::Stopped {
        node,
        how: Stop::Failed { reason },
    } = &record.what
    else {
        return None;
    };

    let cause = readable(strip_log_file_name(strip_operator_advice(reason)).as_bytes());
    Some(format!("{} fails: {cause}", names.of(*node)))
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
    if let Some(remaining_fault) = faults.describe_remaining_fault(command) {
        line.short = format!("{}; {remaining_fault}", line.short);
        line.long = format!("{}, but {remaining_fault}", line.long);
    }

    // Mention the other settings that the command replaces or switches on.
    let line_id = StoryLineId(line.ordinal);
    let servers_with_replaced_setting = faults.servers_with_replaced_disk_latency(line_id);
    let side_effect = match command {
        Command::Disk { node: None, .. } if !servers_with_replaced_setting.is_empty() => {
            let servers = names.format_list(&servers_with_replaced_setting);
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
pub fn strip_log_file_name(error: &str) -> &str {
    match error.split_once(".log: ") {
        Some((_, cause)) => cause,
        None => error,
    }
}

/// Marks the commands among `lines` as those of a script, e.g. `script: heal the network` instead
/// of `you heal the network`. The Story says "you" only for what the user did.
pub fn attribute_commands_to_script(lines: &mut [NarratedLine]) {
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

#[cfg(test)]
mod tests;
