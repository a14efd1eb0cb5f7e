//! The words in a page's picture. They leave out what the course has not introduced, and what would
//! answer the question of a note.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{LogIndex, NodeId, Payload, Term};
use raft_simulator::__private::story::{Sentence, Status, Tone, piece, plain};
use raft_simulator::playground::{BarEnd, ClientBar, MessageId, NodeView, RoleView};
use serde::Serialize;

use crate::describe::deciding::Deciding;
use crate::describe::election::{self, Vote};
use crate::describe::faults::Fault;
use crate::describe::prediction::{self, Count};
use crate::describe::server::{self, Standing};
use crate::describe::verdict::Verdict;
use crate::describe::{content, request, situation};
use crate::state::view::Scene;

#[expect(clippy::struct_excessive_bools, reason = "independent facts for the page")]
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Picture {
    headline: Sentence,
    /// In the order of their IDs.
    servers: Vec<Figure>,
    islands: Vec<Island>,
    /// What each message of the stage carries. Empty for a heartbeat and its answer.
    labels: Vec<String>,
    /// The messages that get no label, because of an election.
    yielding: BTreeSet<MessageId>,
    /// The votes for the servers that campaign.
    votes: Vec<Vote>,
    /// The requests of the stage. `None` if the picture has no client.
    client: Option<Vec<Card>>,
    faults: Vec<Fault>,
    has_logs: bool,
    has_commits: bool,
    /// False if a guarantee has been violated in this run.
    is_safe: bool,
    /// The server that the user has selected. Following the leader does not count.
    inspected: Option<NodeId>,
    /// The marks, while time stands at a decision.
    deciding: Option<Deciding>,
    /// False while the client has nothing to show yet.
    shows_client: bool,
    /// True if an entry without a command shows only its term.
    is_board: bool,
    /// True if all entries are filled as in the paper, and a check marks the committed ones.
    is_figure: bool,
    /// The words for the visible entries about members and sessions, by `index-term`.
    entries: BTreeMap<String, String>,
    /// The number of entries before the first column that the user has typed.
    unwritten: u64,
    /// The last index that an author has typed, or 0.
    typed: u64,
    /// True until time first runs or the user first acts.
    is_untouched: bool,
    /// The lecturer's names for the servers, by their usual ones.
    names: BTreeMap<String, String>,
}

/// A server.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Figure {
    id: NodeId,
    standing: Standing,
    /// The word for it in several lengths, longest first.
    words: Vec<&'static str>,
    /// The same two as the server itself knows them. The page draws these.
    role: Role,
    /// A fact about its role that the server does not know.
    role_verdict: Option<Verdict>,
    /// All that the server does not know.
    verdicts: Vec<Verdict>,
    has_term: bool,
    has_timer: bool,
    /// `None` if it has none, or if it is hidden.
    commit: Option<LogIndex>,
    is_saving: bool,
    /// What it waits for or has decided, in several lengths.
    remark: Vec<String>,
    tally: Option<Tally>,
    /// What it has applied, if that matters.
    values: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Role {
    /// True if the server is not simply a voter.
    is_changing: bool,
    standing: Standing,
    words: Vec<&'static str>,
}

/// The votes or the copies that a server counts.
struct Counting {
    /// In several lengths.
    remark: Vec<String>,
    tally: Option<Tally>,
    /// The real number, if the server knows another one.
    verdict: Option<Verdict>,
}

/// The votes or copies that a server counts.
#[derive(Serialize)]
struct Tally {
    has: usize,
    of: usize,
    /// `None` if the picture must not tell.
    needs: Option<usize>,
}

#[derive(Serialize)]
struct Island {
    servers: Vec<NodeId>,
    /// Longest first.
    titles: Vec<String>,
}

/// The facts about a request that the stage lacks.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Card {
    /// The term of its entry.
    term: Option<Term>,
    is_committed: bool,
    is_lost: bool,
    /// Its fate in several lengths, if its answer does not say that.
    fate: Vec<String>,
    /// Why its answer is wrong.
    mistake: Option<String>,
    /// The fate or the mistake, as the page writes it outside the card.
    verdict: Option<Verdict>,
}

impl Picture {
    /// Leaves out the copies that the leaders count.
    pub(super) fn hide_counts(&mut self, scene: &Scene<'_>) {
        let leaders = scene.snapshot.leaders();
        let leads = |figure: &&mut Figure| leaders.iter().any(|leader| leader.id == figure.id);
        for figure in self.servers.iter_mut().filter(leads) {
            figure.remark.clear();
            figure.tally = None;
        }
    }

    pub(super) fn of(scene: &Scene<'_>, faults: Vec<Fault>, first: u64) -> Self {
        let snapshot = scene.snapshot;
        let knows = scene.view.vocabulary();
        let is_quiz = knows.is_some_and(|knows| knows.has_only_terms);

        let groups = scene.groups();
        let yielding = groups
            .iter()
            .flat_map(|group| scene.yielding(&group.servers))
            .collect();
        let islands = groups.into_iter().map(|group| Island {
            titles: group.titles(),
            servers: group.servers.into_iter().collect(),
        });
        let messages = snapshot.messages.iter();
        let shown = messages.filter(|message| knows.is_none_or(|knows| knows.shows(message, snapshot)));
        let labels = shown.map(|message| {
            if scene.is_dot(message) {
                String::new()
            } else {
                scene.carried(message)
            }
        });
        let names = scene.story.names();
        let cards = scene.view.shown_requests().iter().map(|bar| Card::of(bar, scene));

        Self {
            headline: headline(scene),
            servers: snapshot
                .nodes
                .iter()
                .map(|node| Figure::of(node, scene))
                .collect(),
            islands: islands.collect(),
            labels: labels.collect(),
            yielding,
            votes: election::votes(snapshot),
            client: (scene.has_client() && !is_quiz).then(|| cards.collect()),
            // The course tells its faults in its own words.
            faults: if knows.is_some() { Vec::new() } else { faults },
            has_logs: scene.has_logs(),
            has_commits: knows.map_or(!scene.view.notes.hide_answer(), |knows| knows.has("committed")),
            is_safe: snapshot.broken.is_empty(),
            inspected: scene.inspected().map(|node| node.id),
            deciding: scene.deciding(),
            shows_client: knows.is_some() || !scene.view.requests.is_empty(),
            is_board: scene.is_board(),
            is_figure: scene.is_figure(),
            entries: entries(scene, first),
            unwritten: scene.unwritten(),
            typed: scene.typed(),
            is_untouched: scene.is_untouched(),
            names: snapshot
                .nodes
                .iter()
                .map(|node| (node.id.to_string(), names.of(node.id).to_string()))
                .chain(names.own().map(|(id, name)| (id.to_string(), name.to_owned())))
                .filter(|(usual, own)| usual != own)
                .collect(),
        }
    }
}

/// The stage has the released notation for these entries, except in the course.
fn entries(scene: &Scene<'_>, first: u64) -> BTreeMap<String, String> {
    let mut words = BTreeMap::new();
    if scene.view.course.is_some() {
        return words;
    }

    for log in scene.snapshot.nodes.iter().map(|node| &node.log) {
        for index in (first..=super::last_column(first)).map(LogIndex::new) {
            if let Some(entry) = log.entry(index)
                && !matches!(entry.payload, Payload::Noop | Payload::Command(_))
            {
                words.insert(
                    format!("{index}-{}", entry.term),
                    content::in_log(log, index, entry, scene.story),
                );
            }
        }
    }
    words
}

fn headline(scene: &Scene<'_>) -> Sentence {
    let snapshot = scene.snapshot;
    let harm = match &scene.view.course {
        Some(panel) => panel.harm().map(str::to_owned),
        None => scene.violation().map(|banner| match scene.harm() {
            Some(harm) => format!("{harm}."),
            None => format!("Violated: {}.", banner.property),
        }),
    };
    if let Some(harm) = harm {
        return vec![piece(harm, Tone::Bad)];
    }

    let names = scene.story.names();
    let text = match scene.view.vocabulary() {
        Some(knows) if knows.has("leader") && snapshot.nodes.len() > 1 => {
            situation::leadership(snapshot, names, knows.has("term"))
        }
        Some(_) => format!("{}.", situation::servers(snapshot.nodes.len())),
        None if scene.view.notes.ask() => situation::leadership(snapshot, names, true),
        None => return scene.headlines().swap_remove(0),
    };
    vec![plain(text)]
}

impl Figure {
    fn of(node: &NodeView, scene: &Scene<'_>) -> Self {
        let face = scene.face(node);
        let view = scene.view;
        let counting = count(node, scene).unwrap_or_else(|| Counting {
            remark: remark(node, scene),
            tally: None,
            verdict: None,
        });
        let mut verdicts = scene.verdicts(node);
        verdicts.extend(counting.verdict);
        let (standing, words) = match Standing::of(node, scene.snapshot) {
            _ if view.course.is_some() => (face.standing, face.words.clone()),
            standing => (standing, standing.words().to_vec()),
        };

        // In the playground, the logs say enough until the user reads.
        let has_workload = scene.snapshot.settings.load.is_some();
        let is_read = !has_workload && view.requests.iter().any(|bar| bar.way.is_some());
        let values = match view.vocabulary() {
            Some(knows) => knows.values(node),
            None if view.shows_values() && (is_read || view.title.is_some()) => content::values(node),
            None => String::new(),
        };

        Self {
            id: node.id,
            standing,
            words,
            role: Role {
                is_changing: face.is_changing,
                standing: face.standing,
                words: face.words,
            },
            role_verdict: scene.verdict_on_role(node),
            verdicts,
            has_term: face.term.is_some(),
            has_timer: face.time_left.is_some(),
            commit: scene.commit(node),
            is_saving: server::is_saving(node, scene.snapshot),
            remark: counting.remark,
            tally: counting.tally,
            values,
        }
    }
}

/// Describes the votes or the copies that a server waits for.
fn count(node: &NodeView, scene: &Scene<'_>) -> Option<Counting> {
    let (view, snapshot) = (scene.view, scene.snapshot);
    let tells_majority = match &view.course {
        Some(panel) => panel.knows.has("majority") && panel.choices.is_empty(),
        None => !view.notes.ask(),
    };
    let forms = |count: Count, subjects: [String; 2], objection: Option<String>| {
        let needed = (!count.is_joint()).then(|| count.goal());
        let end = objection.or(needed).filter(|_| tells_majority);
        let end = end.map(|end| format!(", {end}")).unwrap_or_default();

        let [long, short] = subjects;
        let mut texts = vec![format!("{long}{end}"), format!("{short}{end}"), short];
        // A bare `1/3` tells a beginner nothing.
        texts.extend(view.course.is_none().then(|| count.brief()));

        let tally = (!count.is_joint() && view.course.is_none()).then(|| Tally {
            has: count.has(),
            of: count.voters(),
            needs: tells_majority.then(|| count.needs()),
        });
        Counting {
            remark: texts,
            tally,
            verdict: None,
        }
    };

    match &node.role {
        _ if !node.is_up() => None,
        // Among many candidates, the ones with another server's vote must stand out.
        RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. }
            if granted.len() <= 1 && view.course.is_none() && election::has_many_candidates(snapshot) =>
        {
            Some(Counting {
                remark: Vec::new(),
                tally: None,
                verdict: None,
            })
        }
        RoleView::Candidate { granted, .. } if view.course.is_none() && granted.is_empty() => {
            Some(Counting {
                remark: vec!["saves its own vote".to_owned(), "saving…".to_owned()],
                tally: None,
                verdict: None,
            })
        }
        RoleView::Candidate { .. } | RoleView::PreCandidate { .. } if view.course.is_none() => {
            let tally = election::Tally::of(node, snapshot)?;
            let votes = tally.count.with_noun("vote", "votes");
            let subjects = match tally.names(scene.story.names()) {
                Some(names) => [format!("{votes}: {names}"), format!("✓ {names}")],
                None => [votes.clone(), votes],
            };
            Some(forms(tally.count, subjects, None))
        }
        RoleView::Leader { .. } if !view.notes.hide_answer() && scene.deciding().is_none() => {
            let knows = view.vocabulary();
            let is_early = knows.is_some_and(|knows| !knows.has("majority") || knows.has_only_terms);
            // In the course, copies matter only for a write that waits.
            let waits_here =
                |bar: &ClientBar| bar.end == BarEnd::Waiting && request::receiver(bar) == Some(node.id);
            let matters = knows.is_none() || view.requests.iter().any(waits_here);
            let counted = prediction::counted(node, snapshot)
                .filter(|own| matters && !is_early && own.index.number() > scene.unwritten())?;
            let entry = node.log.entry(counted.index)?;
            let name = knows.map_or_else(
                || counted.name(node, entry, scene.story),
                |knows| knows.entry(&entry.payload),
            );

            // A beginner counts the copies in the picture, not those that the leader has heard of.
            let has_copy = |other: &&NodeView| other.log.iter().any(|(_, own)| own.payload == entry.payload);
            if knows.is_some() && snapshot.nodes.iter().filter(has_copy).count() != counted.known.has() {
                return None;
            }

            // "0 copies" would contradict the entry in the leader's log.
            let copies = match counted.known.has() {
                0 if knows.is_some() => "no saved copy".to_owned(),
                0 => "no copy is confirmed yet".to_owned(),
                _ if knows.is_some() => counted.known.with_noun("copy", "copies"),
                // More disks can have the entry than the leader has heard of.
                _ => format!("knows of {}", counted.known.with_noun("copy", "copies")),
            };
            let long = if counted.known.is_joint() {
                format!("{name}: {copies}")
            } else {
                format!("{copies} of {name}")
            };
            let objection = counted
                .is_of_earlier_term
                .then(|| format!("but of term {}", entry.term));
            let real = prediction::copies(node, counted.index, snapshot);
            let differs = scene.shows_verdicts() && real != counted.known;
            Some(Counting {
                verdict: differs.then(|| Verdict::of_copies(&name, &real.with_noun("copy", "copies"))),
                ..forms(counted.known, [long, copies], objection)
            })
        }
        _ => None,
    }
}

/// Describes anything else that a server does, in several lengths.
fn remark(node: &NodeView, scene: &Scene<'_>) -> Vec<String> {
    let snapshot = scene.snapshot;
    if let Some(knows) = scene.view.vocabulary() {
        let activity = scene.activity(node, knows);
        return if activity.is_empty() {
            Vec::new()
        } else {
            let short = activity
                .split(':')
                .next()
                .unwrap_or_default()
                .replace("voted ", "");
            vec![activity, short]
        };
    }

    if let Some(forms) = scene.electors(node) {
        return forms;
    }

    let is_saving = node.is_up() && server::is_saving(node, snapshot);
    let has_lease = matches!(node.role, RoleView::Leader { lease_end: Some(end), .. } if end > snapshot.now);
    let is_silent = Standing::of(node, snapshot) == Standing::Down && node.failure.is_none();
    let names = scene.story.names();
    let activity = server::activity(node, snapshot, names);
    match server::deciding_vote(node, snapshot).map(|id| names.of(id)) {
        Some(vote) if is_saving => vec![format!("voted for {vote}, saving…"), "saving vote…".to_owned()],
        Some(vote) => vec![format!("voted for {vote}"), format!("for {vote}")],
        None if is_silent => Vec::new(),
        None if !activity.is_empty() => activity,
        None if is_saving => vec!["saving…".to_owned()],
        None if has_lease => vec!["has a lease".to_owned(), "lease".to_owned()],
        None => Vec::new(),
    }
}

impl Card {
    fn of(bar: &ClientBar, scene: &Scene<'_>) -> Self {
        let entry = scene.write_of(bar).and_then(|write| write.entry.as_ref());
        let status = scene.status_of(bar);
        Self {
            term: entry.map(|entry| entry.position.term),
            is_committed: status == Some(Status::Committed),
            is_lost: matches!(status, Some(Status::Doomed | Status::Lost)),
            fate: fate(bar, status),
            mistake: scene.mistake(bar).map(str::to_owned),
            verdict: scene.verdict_on_request(bar),
        }
    }
}

/// Describes the result of a request together with its answer, in several lengths.
fn fate(bar: &ClientBar, status: Option<Status>) -> Vec<String> {
    let Some(status) = status else {
        return Vec::new();
    };
    let word = status.word().text;
    match (&bar.end, status) {
        (BarEnd::Answered { .. }, Status::Lost) => {
            vec![format!("{}, but {word}", request::outcome(bar)), word]
        }
        // Alone, this word would look like an answer.
        (BarEnd::Waiting | BarEnd::Unknown(_), Status::Committed) => {
            vec![format!("{word}, no answer"), "no answer".to_owned()]
        }
        (BarEnd::Waiting | BarEnd::Unknown(_), Status::Doomed | Status::Lost)
        | (BarEnd::Unknown(_), Status::Waits) => vec![format!("{word}, no answer"), word],
        (BarEnd::Refused(_), Status::Doomed | Status::Lost) => vec![word],
        _ => Vec::new(),
    }
}
