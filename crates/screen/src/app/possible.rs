//! "Can this happen?" on the screen: typed and edited logs, questions, and the runs that answer them.

use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_play_files::__private::{EditedServer, edited, labelled, typed};
use raft_play_files::possible;
use raft_play_files::possible::{Answer, Question, State, Verdict};
use raft_play_files::save::SavedRun;

use super::App;
use super::opening::NavigationKind;
use crate::activity::free::FreePlay;
use crate::activity::{UserActivity, context};
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::action::{LogEdit, Outcome};
use crate::state::explanation::{Because, Cause};
use crate::state::opening::Opening;
use crate::state::view::{Host, Overlay, Pace, Selection};
use crate::store::files::ClusterSource;
use crate::store::open::ResolvedOpenRequest;

/// Wall time for a search on a page, which hears no `Esc` meanwhile.
const PAGE_LIMIT: Duration = Duration::from_secs(3);

impl<W: Playable> App<W> {
    /// Says so if Raft can't reach the state that was opened.
    pub(super) fn warn_of_start(&mut self) {
        let reason = self
            .session
            .has_impossible_start()
            .then(|| possible::objection(self.session.snapshot()));
        if let Some(reason) = reason.flatten() {
            self.refute(&self.names().replace_usual_names(&reason));
        }
    }

    /// Opens logs that the user has typed.
    pub(super) fn type_logs(&mut self, state: State) {
        match self.open(Opening::Logs(state, None)) {
            Ok(()) => self.session.note_work(),
            Err(sentence) => self.complain(sentence),
        }
    }

    /// True if the cluster is nothing but typed logs.
    pub(super) fn is_editing_logs(&self) -> bool {
        let journey = self.session.journey();
        let is_bare = self.session.extent().2.commands == 0
            && journey.branches.is_empty()
            && journey.bookmarks.is_empty();
        is_bare && self.has_typed_logs()
    }

    /// True if the cluster began with logs that the user typed or edited.
    pub(super) fn has_typed_logs(&self) -> bool {
        matches!(&self.activity, UserActivity::Free(free) if free.has_typed_logs)
    }

    /// Gives a state the labels of the current run.
    fn labelled(&self, state: State) -> State {
        typed::with_labels(state, self.session.story().labels().cloned().unwrap_or_default())
    }

    /// Says at once whether typed logs are possible.
    pub(super) fn judge(&mut self, state: &State) {
        // The answer must have the names as the screen shows them, which are not always the typed ones.
        let unnamed = typed::without_names(state.clone());
        let Ok(answer) = possible::ask_of_logs(&unnamed, Question::Occurs, &mut || false) else {
            return;
        };

        let shown = self.names();
        let first = shown
            .custom_name(NodeId::new(1))
            .filter(|name| name.ends_with('0'));
        let remarks = typed::remarks_on(state)
            .into_iter()
            .chain(typed::screen_legend(state))
            .chain(first.map(|first| format!("The key 1 picks {first}.")));
        let reason = shown.replace_usual_names(&answer.reason);
        let remarks: String = remarks.flat_map(|remark| [" ".to_owned(), remark]).collect();

        match answer.answer {
            Verdict::Yes => {
                self.tell_keys(
                    format!("This state is possible.{remarks} :possible shows how, and e edits it"),
                    format!("This state is possible.{remarks}"),
                );
                self.give_verdict("This state is possible.", remarks.trim_start());
            }
            Verdict::Never if typed::is_part_of_a_cluster(&unnamed) => {
                const HEADLINE: &str = "These logs occur only in a larger cluster.";
                let advice = format!("`/ ?` adds a server.{remarks}");
                self.tell(format!("{HEADLINE} {advice}"));
                self.give_verdict(HEADLINE, &advice);
            }
            Verdict::Never => self.refute(&format!("{reason}{remarks}")),
            _ => {
                let text = "A short search found no run that leads to this state, and no reason against one";
                self.tell(text);
                self.give_verdict(text, "");
            }
        }
    }

    fn refute(&mut self, reason: &str) {
        const HEADLINE: &str = "Raft can't reach this state.";
        self.cx().doubt(format!("{HEADLINE} {reason}"));
        self.give_verdict(HEADLINE, reason);
    }

    /// Gives a page the parts of the toast.
    fn give_verdict(&mut self, headline: &str, reason: &str) {
        self.toast_state.verdict = self
            .view
            .toast
            .as_ref()
            .map(|toast| context::CanThisHappenVerdict {
                headline: headline.to_owned(),
                reason: reason.to_owned(),
                is_bad: toast.is_error,
            });
    }

    pub(super) fn edit_logs(&mut self, edit: LogEdit) {
        let (cursor, selection) = (
            self.view.finger().flatten(),
            self.view.selected(self.session.snapshot()),
        );
        let edited = self.activity.check_may_ask(&self.view).and_then(|()| {
            let mut state = possible::plain_state(self.session.snapshot()).map_err(
                |_| "Only logs without snapshots, changes of the members and broken rules can be edited",
            )?;
            let server = state
                .servers
                .iter_mut()
                .find(|server| Some(server.id) == selection)
                .ok_or("There is no server.")?;
            let cursor = apply(edit, cursor.map(LogIndex::number), server)?;
            possible::wrong_alone(server).map_or(Ok(()), Err)?;
            let server = EditedServer {
                id: server.id,
                term: Term::new(server.term),
                log: server.log.terms().map(Term::new).collect(),
                commit: LogIndex::new(server.commit),
            };

            // As text, the state has no votes, and its limits are checked.
            let state: State = format!("{:#}", self.labelled(state)).parse()?;
            self.open_edited(&server, state)?;
            Ok(cursor)
        });
        let cursor = match edited {
            Ok(cursor) => cursor,
            Err(sentence) => return self.complain(sentence),
        };

        self.session.note_work();
        self.view.selection = selection.map_or(Selection::Leader, Selection::Node);
        self.view.overlay = Some(Overlay::Point(cursor.map(LogIndex::new)));
    }

    /// Opens the cluster again with one server changed. `state` describes the result.
    fn open_edited(&mut self, server: &EditedServer, state: State) -> Result<(), String> {
        let before = self.files.get_mut().current_run(self.session.world_mut());
        let before = before.ok_or("The logs of your own programs can't be edited")?;
        let mut save =
            edited(&before.save, server, self.machine_vtable()).map_err(|error| error.to_string())?;
        save.title.get_or_insert_with(|| possible::TITLE.to_owned());

        // A series of edits is one piece of work, and one entry in the browser's history.
        let relation = self.is_editing_logs().then_some(NavigationKind::NextEdit);
        let notes = self.view.notes.clone();
        let is_board = self.session.story().labels().is_some();
        self.replace(
            |files| {
                let labels = is_board.then(|| typed::labels_of(&state));
                let opened = files.open(ClusterSource::state(save, labels))?;
                Ok(ResolvedOpenRequest::plain(opened, Opening::Logs(state, None)))
            },
            relation,
        )?;
        if self.view.notes.steps == notes.steps {
            self.view.notes = notes;
        }
        Ok(())
    }

    pub(super) fn ask_here(&mut self, outcome: Outcome) {
        let cluster = self.session.snapshot();
        let Some(node) = self.view.selected(cluster).and_then(|id| cluster.node(id)) else {
            return;
        };
        let position = self
            .view
            .finger()
            .flatten()
            .and_then(|index| node.log.position_at(index));
        let entry = position.map(|position| possible::Entry {
            term: position.term.number(),
            index: position.index.number(),
        });
        match (outcome, entry) {
            (Outcome::Leads, _) => self.ask_possible(Question::LeadsNext(node.id)),
            (Outcome::Lost, Some(entry)) => self.ask_possible(Question::Lost(entry)),
            (Outcome::Committed, Some(entry)) => self.ask_possible(Question::Committed(entry)),
            (Outcome::Lost | Outcome::Committed, None) => {
                self.complain("Select an entry with ← and → first");
                self.cx().reword_for_buttons("Click an entry first".to_owned());
            }
        }
    }

    /// Answers a question that the palette could not read.
    pub(super) fn ask_in_words(&mut self, text: &str) {
        match typed::asked_of(&self.labelled(State::default()), text) {
            Ok(parsed) => self.show_answer(parsed.question, parsed.remark()),
            Err(sentence) => self.complain(sentence),
        }
    }

    pub(super) fn ask_possible(&mut self, question: Question) {
        self.show_answer(question, None);
    }

    /// `remark` takes the place of the question.
    fn show_answer(&mut self, question: Question, remark: Option<&str>) {
        let names = self.names().clone();
        let asked = remark.map_or_else(|| names.replace_usual_names(&question.sentence()), str::to_owned);
        let shown = self.answer_of(question).and_then(|(answer, can_branch)| {
            self.show_run(&answer, question, can_branch)?;
            Ok(answer)
        });
        let answer = match shown {
            Ok(answer) => answer,
            Err(sentence) => return self.complain(sentence),
        };
        if answer.is_survey() && self.view.host == Host::Terminal {
            self.windows.why.clear_arrival();
            self.view.overlay = Some(Overlay::Because(Box::new(Because {
                thing: asked,
                cause: Cause::Untold(names.replace_usual_names(&answer.sentence())),
                asked_in: None,
            })));
            return;
        }
        let text = format!(
            "{asked} {}",
            names.replace_usual_names(&answer.sentence()).replace('\n', " ")
        );
        let button = if answer.run.is_some() {
            " ▶ plays the run."
        } else {
            ""
        };
        let key = if answer.run.is_some() {
            format!(" {} plays the run", self.toast_state.way_to("notes on"))
        } else {
            String::new()
        };
        self.tell_keys(format!("{text}{key}"), format!("{text}{button}"));
        self.cx().prolong();
        let (verdict, reason) = answer.headline();
        let headline = format!("{asked} {}", names.replace_usual_names(&verdict));
        let reason = names.replace_usual_names(&reason);
        self.give_verdict(headline.trim_end(), &format!("{reason}{button}"));
    }

    /// Returns the answer, and true if its run can continue this one.
    fn answer_of(&mut self, question: Question) -> Result<(Answer, bool), String> {
        self.activity.check_may_ask(&self.view)?;
        let run = self.files.get_mut().current_run(self.session.world_mut());
        let save = run.ok_or("This can't be asked about your own programs")?.save;
        let has_time = (self.view.host == Host::Page).then(|| self.session.time_limit(PAGE_LIMIT));
        let mut work = self.session.begin_work("searching");
        let mut goes_on = || {
            work.goes_on(raft_consensus::types::VirtualTime::default())
                && has_time.as_ref().is_none_or(|has_time| has_time())
        };
        let answer = possible::ask(&save, question, &mut goes_on)?;
        Ok((answer, question != Question::Occurs && save.then.is_empty()))
    }

    /// Opens the run of an answer at its beginning, with its notes.
    fn show_run(&mut self, answer: &Answer, question: Question, can_branch: bool) -> Result<(), String> {
        let Some(save) = typed::scene_of(answer, question, self.session.story().names()) else {
            return Ok(());
        };
        // A lecture goes on after the answer, as after a look at another cluster.
        if let (UserActivity::Lecture(lecture), true) = (&self.activity, can_branch) {
            let mut free = Box::<FreePlay>::default();
            free.lecture = Some(lecture.set_aside());
            self.activity = UserActivity::Free(free);
        }
        if can_branch && self.session.add_branch(&save.then) {
            (self.view.overlay, self.view.pace) = (None, Pace::Paused);
            if let (UserActivity::Free(free), mut cx) = self.parts() {
                free.explain_branch(&mut cx, save.notes);
            }
            return Ok(());
        }

        let asked = possible::plain_state(self.session.snapshot())
            .map(|state| Opening::Logs(self.labelled(state), Some(question)));
        let run = labelled(SavedRun::from(save), self.session.story().labels().cloned());
        self.open(Opening::Run(Box::new(run)))?;
        if let UserActivity::Free(free) = &mut self.activity {
            free.is_answer = true;
        }
        self.openings.address = asked.map(|opening| opening.address()).unwrap_or_default();
        if let Some(navigation) = &mut self.openings.navigation {
            navigation.address.clone_from(&self.openings.address);
        }
        Ok(())
    }
}

/// Changes a server, and returns the new cursor. Terms never decrease in a log, so neighbours follow.
fn apply(edit: LogEdit, cursor: Option<u64>, server: &mut possible::Server) -> Result<Option<u64>, String> {
    if server.log.last().index > possible::ENTRIES_MAX {
        return Err(format!(
            "Only logs of up to {} entries can be edited",
            possible::ENTRIES_MAX
        ));
    }
    let mut terms: Vec<u64> = server.log.terms().collect();
    let place = cursor
        .and_then(|index| usize::try_from(index - 1).ok())
        .filter(|place| *place < terms.len());
    let moved = |term: u64, step| {
        if step == Step::Forward {
            term + 1
        } else {
            term.saturating_sub(1)
        }
    };
    let mut cursor = cursor;
    match (edit, place) {
        (LogEdit::Append, _) => {
            terms.push(terms.last().copied().unwrap_or(1));
            cursor = Some(terms.len() as u64);
        }
        (LogEdit::Term(step), Some(place)) => {
            let new = moved(terms[place], step).max(1);
            for (other, term) in terms.iter_mut().enumerate() {
                *term = match other.cmp(&place) {
                    std::cmp::Ordering::Less => new.min(*term),
                    std::cmp::Ordering::Equal => new,
                    std::cmp::Ordering::Greater => new.max(*term),
                };
            }
        }
        (LogEdit::Delete, Some(place)) => {
            terms.truncate(place);
            cursor = Some(place as u64).filter(|index| *index > 0);
        }
        (LogEdit::Commit, Some(place)) => server.commit = place as u64 + 1,
        (_, None) if cursor.is_some() => return Err("This log has no entry here".to_owned()),
        (LogEdit::Term(step), None) => server.term = moved(server.term, step),
        (LogEdit::Delete, None) => terms.clear(),
        (LogEdit::Commit, None) => server.commit = 0,
    }
    server.log = terms.into_iter().collect();
    server.term = server.term.max(server.log.last().term);
    server.commit = server.commit.min(server.log.last().index);
    Ok(cursor)
}
