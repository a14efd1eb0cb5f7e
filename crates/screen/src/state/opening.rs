//! A request to open something, from a command line, a link or the palette.

use raft_consensus::__private::AnyRule;
use raft_consensus::Rule;
use raft_play_files::homework::TaskText;
use raft_play_files::possible::{Question, State};
use raft_play_files::quiz::Plan;
use raft_play_files::save::SavedRun;

/// Beginning of the name of an included task, in the list of saves.
pub(crate) const TASK: &str = "task ";

/// Something that replaces the cluster on the screen.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Opening {
    /// A new cluster, with a number of servers and a seed. Without a number, it has that of its data
    /// folder, or five servers. Without a seed, it gets a random one.
    New(Option<u64>, Option<u64>),
    /// A row of the list of saves, or a file with a save, a task or a lecture.
    Name(String),
    /// A run that has no file.
    Run(Box<SavedRun>),
    /// A share code.
    Code(String),
    /// A task, in the variant of the current student.
    Task(TaskText),
    /// The current task again, in the variant of this student.
    Student(String),
    /// A lecture by its name, at the numbers of a scene and a note.
    Lecture(String, (usize, usize)),
    /// The course, at a chapter or a step. `None` continues from the stored progress.
    Course(Option<String>),
    /// A quiz with a seed and a number of questions. Without a seed, it takes that of the current cluster.
    Quiz(Option<Plan>, usize),
    /// The story of what goes wrong without a rule.
    Without(Rule),
    /// Typed logs, and a question about them.
    Logs(State, Option<Question>),
    /// Like [`Without`](Self::Without), by the rule's name. Some stories have no [`Rule`] of their own.
    Story(String),
}

/// The parts of a page's address after `#`.
pub(crate) type UrlFragmentParams = Vec<(&'static str, String)>;

impl Opening {
    /// Returns a quiz with its usual number of questions.
    pub(crate) fn quiz(plan: Plan) -> Self {
        Self::Quiz(Some(plan), raft_play_files::__private::usual_count(plan))
    }

    /// Returns the rule, if this is its story.
    pub(crate) fn rule(&self) -> Option<AnyRule> {
        match self {
            Self::Without(rule) => Some(AnyRule::Whole(*rule)),
            Self::Story(name) => raft_play_files::__private::language::any_rule_named(name).ok(),
            _ => None,
        }
    }

    /// Returns the address that opens it again. It is empty if there is none.
    pub(crate) fn address(&self) -> UrlFragmentParams {
        let parts = match self {
            Self::New(nodes, seed) => {
                [("nodes", nodes), ("seed", seed)].map(|(name, number)| Some((name, (*number)?.to_string())))
            }
            Self::Name(name) => match name.strip_prefix(TASK) {
                Some(task) => [Some(("task", task.to_owned())), None],
                None => [Some(("scene", name.clone())), None],
            },
            Self::Run(_) | Self::Student(_) => [None, None],
            Self::Code(code) => [Some(("share", code.clone())), None],
            Self::Task(text) => [Some(("task", text.name().to_owned())), None],
            Self::Lecture(name, (scene, note)) => [
                Some(("lecture", name.clone())),
                ((*scene, *note) != (1, 1)).then(|| ("from", format!("{scene}.{note}"))),
            ],
            Self::Course(place) => [Some(("learn", place.clone().unwrap_or_default())), None],
            Self::Quiz(seed, _) => [
                Some(("quiz", seed.map(|plan| plan.to_string()).unwrap_or_default())),
                None,
            ],
            Self::Without(rule) => [Some(("without", rule.to_string())), None],
            Self::Story(name) => [Some(("without", name.clone())), None],
            Self::Logs(state, question) => [
                Some(("logs", format!("{state:#}"))),
                question.map(|question| ("possible", question.to_string())),
            ],
        };
        parts.into_iter().flatten().collect()
    }

    /// Returns the command that continues the course, a story or a quiz. `None` for a cluster, which
    /// continues from its save.
    pub(crate) fn command_line(&self) -> Option<String> {
        match self {
            Self::Course(_) => Some("raft-play learn".to_owned()),
            Self::Story(rule) => Some(format!("raft-play without {rule}")),
            Self::Quiz(Some(plan), count) if *count == raft_play_files::__private::usual_count(*plan) => {
                Some(format!("raft-play quiz --seed {plan}"))
            }
            Self::Quiz(seed, count) => {
                Some(format!("raft-play quiz --seed {} --questions {count}", (*seed)?))
            }
            _ => None,
        }
    }
}
