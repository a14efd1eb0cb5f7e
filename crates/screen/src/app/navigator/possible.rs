//! "Can this happen?" on the screen: typed and edited logs, questions, and the runs that answer
//! them.

use std::time::Duration;

use raft_consensus::types::{LogIndex, Term, VirtualTime};
use raft_play_files::save::SavedRun;
use raft_play_files::save::edit::EditedServer;
use raft_play_files::teaching::possible;
use raft_play_files::teaching::possible::{Answer, Question, State};
use raft_simulator::playground::ServerNames;

use super::Navigator;
use super::excursion::{self, AnswerOrigin};
use super::opening::NavigationKind;
use crate::activity::UserActivity;
use crate::activity::free::FreePlay;
use crate::app::handlers::reachability;
use crate::cluster::story::TimeDirection;
use crate::state::action::{LogEdit, Outcome};
use crate::state::explanation::{Because, Cause};
use crate::state::opening::Opening;
use crate::state::view::{Host, Overlay, Pace, Selection};
use crate::store::files::{ClusterSource, ScreenFiles};
use crate::store::open::ResolvedOpenRequest;
use crate::workspace::Workspace;

/// The wall time limit for a search on a web page, where `Esc` can't interrupt it.
const PAGE_SEARCH_LIMIT: Duration = Duration::from_secs(3);

/// The result of a search for the answer to a question.
struct SearchOutcome {
    answer: Answer,
    /// True if the run that demonstrates the answer can continue the current run as a branch.
    can_branch: bool,
}

/// Edits a server at `cursor`, and returns the new cursor. A cursor is a log index, or `None` for
/// the server itself.
fn apply_log_edit(
    edit: LogEdit,
    cursor: Option<u64>,
    server: &mut possible::Server,
) -> Result<Option<u64>, String> {
    if server.log.last().index > possible::ENTRIES_MAX {
        return Err(format!(
            "Only logs of up to {} entries can be edited",
            possible::ENTRIES_MAX
        ));
    }

    // Log indices begin at 1. The cursor can be beyond the end of this server's log.
    let mut terms: Vec<u64> = server.log.terms().collect();
    let entry_offset = cursor
        .and_then(|index| usize::try_from(index - 1).ok())
        .filter(|offset| *offset < terms.len());

    let mut new_cursor = cursor;
    match (edit, entry_offset) {
        (LogEdit::Append, _) => {
            terms.push(terms.last().copied().unwrap_or(1));
            new_cursor = Some(terms.len() as u64);
        }

        // The cursor is on an entry.
        (LogEdit::Term(step), Some(offset)) => {
            let new_term = step_term(terms[offset], step).max(1);
            set_entry_term(&mut terms, offset, new_term);
        }
        (LogEdit::Delete, Some(offset)) => {
            terms.truncate(offset);
            new_cursor = if terms.is_empty() {
                None
            } else {
                Some(terms.len() as u64)
            };
        }
        (LogEdit::Commit, Some(offset)) => server.commit = offset as u64 + 1,

        (_, None) if cursor.is_some() => return Err("This log has no entry here".to_owned()),

        // The cursor is on the server.
        (LogEdit::Term(step), None) => server.term = step_term(server.term, step),
        (LogEdit::Delete, None) => terms.clear(),
        (LogEdit::Commit, None) => server.commit = 0,
    }

    // Keep the server's term and commit index consistent with its new log.
    server.log = terms.into_iter().collect();
    server.term = server.term.max(server.log.last().term);
    server.commit = server.commit.min(server.log.last().index);
    Ok(new_cursor)
}

/// Returns the next or the previous term. Stops at 0.
fn step_term(term: u64, direction: TimeDirection) -> u64 {
    match direction {
        TimeDirection::Forward => term + 1,
        TimeDirection::Back => term.saturating_sub(1),
    }
}

/// Sets the term of one entry. Terms never decrease in a log, so earlier entries are lowered and
/// later entries are raised as far as needed.
fn set_entry_term(terms: &mut [u64], offset: usize, new_term: u64) {
    for earlier_term in &mut terms[..offset] {
        *earlier_term = new_term.min(*earlier_term);
    }
    terms[offset] = new_term;
    for later_term in &mut terms[offset + 1..] {
        *later_term = new_term.max(*later_term);
    }
}

fn find_typed_logs(activity: &UserActivity) -> Option<&State> {
    match activity {
        UserActivity::Free(free_play) => free_play.typed_logs.as_ref(),
        _ => None,
    }
}

/// Returns the typed logs if one of them is `?`, and the cluster has not moved since they were opened.
fn find_logs_with_unknowns<'a>(activity: &'a UserActivity, cx: &Workspace) -> Option<&'a State> {
    let is_at_start = cx.run.current_point().moment == cx.run.first_point().moment;
    find_typed_logs(activity).filter(|logs| is_at_start && logs.has_unknown_log())
}

impl Navigator {
    /// Opens a cluster with the logs that the user has typed.
    pub(crate) fn open_typed_logs(&mut self, cx: &mut Workspace, state: State) {
        match self.open(cx, Opening::Logs(state, None)) {
            Ok(()) => cx.run.count_user_action(),
            Err(error) => cx.show_error(error),
        }
    }

    /// Edits the selected server at the cursor in the logs, or shows why that is impossible.
    pub(crate) fn edit_logs(&mut self, cx: &mut Workspace, edit: LogEdit) {
        match self.try_edit_logs(cx, edit) {
            Ok(()) => cx.run.count_user_action(),
            Err(error) => cx.show_error(error),
        }
    }

    /// Edits the selected server, and opens a cluster with the result.
    fn try_edit_logs(&mut self, cx: &mut Workspace, edit: LogEdit) -> Result<(), String> {
        let cursor = cx.view.log_cursor().flatten();
        let selected = cx.view.selected(cx.run.cluster());
        self.activity.check_may_ask_possibility(&cx.view)?;
        let mut state = possible::plain_state(cx.run.cluster()).map_err(
            |_| "Only logs without snapshots, changes of the members and broken rules can be edited",
        )?;
        let server = state
            .servers
            .iter_mut()
            .find(|server| Some(server.id) == selected)
            .ok_or("There is no server.")?;

        let new_cursor = apply_log_edit(edit, cursor.map(LogIndex::number), server)?;
        if let Some(problem) = possible::wrong_alone(server) {
            return Err(problem);
        }
        let edited_server = EditedServer {
            id: server.id,
            term: Term::new(server.term),
            log: server.log.terms().map(Term::new).collect(),
            commit: LogIndex::new(server.commit),
        };

        // A round trip through text drops the state's votes, and checks its limits.
        if let Some(typed_logs) = find_logs_with_unknowns(&self.activity, cx) {
            state.restore_unknown_logs(typed_logs, edited_server.id);
        }
        let state_text = format!("{:#}", reachability::apply_current_labels(cx, state));
        let state: State = state_text.parse()?;

        self.reopen_with_edited_server(cx, &edited_server, state)?;

        // The edit has opened a new cluster, which has reset the selection and closed the cursor.
        cx.view.selection = Selection::Node(edited_server.id);
        cx.view.overlay = Some(Overlay::Point(new_cursor.map(LogIndex::new)));
        Ok(())
    }

    /// Opens the cluster again with one server changed. `state` describes the result.
    fn reopen_with_edited_server(
        &mut self,
        cx: &mut Workspace,
        server: &EditedServer,
        state: State,
    ) -> Result<(), String> {
        let current_run = cx.files.capture_run(cx.run.world_mut());
        let current_run = current_run.ok_or("The logs of your own programs can't be edited")?;
        let mut save = current_run
            .save
            .edit_with_implied_votes(server, cx.machine_vtable())
            .map_err(|error| error.to_string())?;
        save.title.get_or_insert_with(|| possible::TITLE.to_owned());

        // A series of edits is one piece of work, and one entry in the browser's history.
        let continues_edits = self.activity.is_editing_logs(&cx.run);
        let navigation_kind = continues_edits.then_some(NavigationKind::NextEdit);
        let previous_notes = cx.view.notes.clone();
        let has_labels = cx.run.story().labels().is_some();
        let resolve = |files: &mut ScreenFiles| {
            let labels = has_labels.then(|| state.table_labels());
            let cluster = files.open_cluster(ClusterSource::from_state(save, labels))?;
            Ok(ResolvedOpenRequest::for_play(cluster, Opening::Logs(state, None)))
        };
        self.replace_cluster(cx, resolve, navigation_kind)?;

        // If the notes are the same, stay at the current one.
        if cx.view.notes.steps == previous_notes.steps {
            cx.view.notes = previous_notes;
        }
        Ok(())
    }

    /// Answers whether the selected server can lead next, or whether the entry at the cursor can be
    /// lost or committed.
    pub(crate) fn answer_possibility_at_cursor(&mut self, cx: &mut Workspace, outcome: Outcome) {
        let cluster = cx.run.cluster();
        let Some(node) = cx.view.selected(cluster).and_then(|id| cluster.node(id)) else {
            return;
        };

        let cursor = cx.view.log_cursor().flatten();
        let position = cursor.and_then(|index| node.log.position_at(index));
        let entry = position.map(|position| possible::Entry {
            term: position.term.number(),
            index: position.index.number(),
        });

        let question = match (outcome, entry) {
            (Outcome::Leads, _) => Question::LeadsNext(node.id),
            (Outcome::Lost, Some(entry)) => Question::Lost(entry),
            (Outcome::Committed, Some(entry)) => Question::Committed(entry),
            (Outcome::Lost | Outcome::Committed, None) => {
                cx.show_error("Select an entry with ← and → first");
                return cx.set_toast_text_for_buttons("Click an entry first".to_owned());
            }
        };
        self.search_and_show_answer(cx, question, None);
    }

    /// Answers a question that the palette could not parse, e.g. because it uses custom server
    /// names.
    pub(crate) fn answer_typed_question(&mut self, cx: &mut Workspace, text: &str) {
        let labelled_state = reachability::apply_current_labels(cx, State::default());
        match labelled_state.parse_question_or_ask_all(text) {
            Ok(parsed) => self.search_and_show_answer(cx, parsed.question, parsed.fallback_notice()),
            Err(error) => cx.show_error(error),
        }
    }

    /// Searches for the answer, opens the run that demonstrates it, and shows the answer after the
    /// question. If there is a `remark`, it is shown in place of the question.
    pub(crate) fn search_and_show_answer(
        &mut self,
        cx: &mut Workspace,
        question: Question,
        remark: Option<&str>,
    ) {
        // Opening the run can replace the cluster, and its server names with it.
        let names = cx.server_names().clone();
        let has_replaced_unknown_logs = find_typed_logs(&self.activity).is_some_and(State::has_unknown_log)
            && find_logs_with_unknowns(&self.activity, cx).is_none();
        let heading = match remark {
            Some(remark) => remark.to_owned(),
            None if has_replaced_unknown_logs => {
                format!(
                    "With the logs shown in place of `?`: {}",
                    names.replace_usual_names(&question.sentence())
                )
            }
            None => names.replace_usual_names(&question.sentence()),
        };

        let SearchOutcome { answer, can_branch } = match self.search_for_possibility_answer(cx, question) {
            Ok(outcome) => outcome,
            Err(error) => return cx.show_error(error),
        };
        let result = self.open_answer_run(cx, &answer, question, can_branch);
        if let Err(error) = result {
            return cx.show_error(error);
        }

        // A survey has several lines, so a terminal shows it in a window.
        if answer.is_survey() && cx.view.host == Host::Terminal {
            cx.view.overlay = Some(Overlay::Because(Box::new(Because {
                thing: heading,
                cause: Cause::Untold(names.replace_usual_names(&answer.sentence())),
                present_state: None,
                asked_in: None,
                arrival: None,
            })));
        } else {
            show_answer_toast(cx, &heading, &answer, &names);
        }
    }

    /// Searches until the question is answered, the user stops the search, or a web page runs out
    /// of time.
    fn search_for_possibility_answer(
        &self,
        cx: &mut Workspace,
        question: Question,
    ) -> Result<SearchOutcome, String> {
        self.activity.check_may_ask_possibility(&cx.view)?;
        let run = cx.files.capture_run(cx.run.world_mut());
        let save = run.ok_or("This can't be asked about your own programs")?.save;

        let time_limit = match cx.view.host {
            Host::Page => Some(cx.run.start_wall_time_limit(PAGE_SEARCH_LIMIT)),
            Host::Terminal => None,
        };
        let mut work = cx.run.start_progress_tracker("searching");
        let mut may_continue = || {
            let is_still_wanted = work.goes_on(VirtualTime::default());
            is_still_wanted && time_limit.as_ref().is_none_or(|has_time_left| has_time_left())
        };

        // The cluster has only one of the possible logs for `?`, so its answer could be wrong.
        if let Some(typed_logs) = find_logs_with_unknowns(&self.activity, cx) {
            let unnamed_logs = typed_logs.clone().without_custom_names();
            return Ok(SearchOutcome {
                answer: possible::ask_of_logs(&unnamed_logs, question, &mut may_continue)?,
                can_branch: false,
            });
        }
        let answer = possible::ask(&save, question, &mut may_continue)?;

        // The run for `Occurs` leads up to the current state, so it can't continue from there.
        let can_branch = question != Question::Occurs && save.then.is_empty();
        Ok(SearchOutcome { answer, can_branch })
    }

    /// Opens the run that demonstrates an answer at its beginning, with its notes. It becomes a
    /// branch of the current run if possible, and a new cluster otherwise.
    fn open_answer_run(
        &mut self,
        cx: &mut Workspace,
        answer: &Answer,
        question: Question,
        can_branch: bool,
    ) -> Result<(), String> {
        let Some(save) = answer.to_scene(question, cx.run.story().names()) else {
            return Ok(());
        };

        if can_branch {
            // After several questions in a row, the way back leads to the first one.
            if excursion::find_origin_of_shown_answer(self).is_none() {
                self.answer_origin = AnswerOrigin::capture(self, cx).map(Box::new);
            }
            self.set_lecture_aside();
            let has_branched = cx.run.add_branch_with_commands(&save.then);
            if has_branched {
                cx.view.overlay = None;
                cx.view.pace = Pace::Paused;
                if let UserActivity::Free(free_play) = &mut self.activity {
                    free_play.attach_answer_notes_to_branch(cx, save.notes);
                }
                return Ok(());
            }
        }

        // The page's address holds the logs and the question. Read the logs before they are
        // replaced.
        let logs = match find_logs_with_unknowns(&self.activity, cx) {
            Some(typed_logs) => Ok(typed_logs.clone()),
            None => possible::plain_state(cx.run.cluster()),
        };
        let question_opening =
            logs.map(|state| Opening::Logs(reachability::apply_current_labels(cx, state), Some(question)));

        let run = SavedRun::from(save).with_labels(cx.run.story().labels().cloned());
        self.open(cx, Opening::Run(Box::new(run)))?;
        if let UserActivity::Free(free_play) = &mut self.activity {
            free_play.is_answer = true;
        }

        self.address = question_opening
            .map(|opening| opening.to_url_params())
            .unwrap_or_default();
        if let Some(navigation) = &mut self.pending_navigation {
            navigation.address.clone_from(&self.address);
        }
        Ok(())
    }

    /// Switches from a lecture to free play, from which the lecture can continue later.
    fn set_lecture_aside(&mut self) {
        if let UserActivity::Lecture(lecture) = &self.activity {
            let mut free_play = Box::<FreePlay>::default();
            free_play.lecture = Some(lecture.clone_for_resuming());
            self.activity = UserActivity::Free(free_play);
        }
    }
}

/// Shows an answer in a long-lasting toast. If it has a run, also says how to play that.
fn show_answer_toast(cx: &mut Workspace, heading: &str, answer: &Answer, names: &ServerNames) {
    let mut key_hint = String::new();
    let mut button_hint = "";
    if answer.run.is_some() {
        key_hint = format!(" {} plays the run", cx.toast_state.key_or_command_for("notes on"));
        button_hint = " ▶ plays the run.";
    }

    let answer_line = names.replace_usual_names(&answer.sentence()).replace('\n', " ");
    let text = format!("{heading} {answer_line}");
    cx.show_notice_with_keys(format!("{text}{key_hint}"), format!("{text}{button_hint}"));
    cx.prolong_toast();

    let (verdict, reason) = answer.headline();
    let headline = format!("{heading} {}", names.replace_usual_names(&verdict));
    let reason = names.replace_usual_names(&reason);
    reachability::store_verdict(cx, headline.trim_end(), &format!("{reason}{button_hint}"));
}
