//! A request to open something, from a command line, a link or the palette.

use raft_consensus::Rule;
use raft_play_files::save::SavedRun;
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::lookup::TASK_NAME_PREFIX;
use raft_play_files::teaching::possible::{Question, State};
use raft_play_files::teaching::quiz::Plan;

/// Something that replaces the cluster on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opening {
    /// A new cluster, with a number of servers and a seed. The default number of servers comes from
    /// the data folder, or is five. The default seed is random.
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
    /// A lecture by its name, starting at a scene and a note. Both are numbered from 1.
    Lecture(String, (usize, usize)),
    /// The course, at a chapter or a step. `None` continues from the stored progress.
    Course(Option<String>),
    /// A quiz with a seed and a number of questions. The default seed is the current cluster's.
    Quiz(Option<Plan>, usize),
    /// The story of what goes wrong without a rule.
    Without(Rule),
    /// Typed logs, and a question about them.
    Logs(State, Option<Question>),
}

/// The names and values in a page's URL after `#`.
pub(crate) type UrlFragmentParams = Vec<(&'static str, String)>;

impl Opening {
    /// Returns a quiz with its usual number of questions.
    pub(crate) fn quiz_with_default_length(plan: Plan) -> Self {
        Self::Quiz(Some(plan), plan.usual_count())
    }

    /// Returns the URL parameters that open the same thing again, e.g. `[("nodes", "3")]`. Empty if
    /// no URL can open it.
    pub(crate) fn to_url_params(&self) -> UrlFragmentParams {
        let mut params = Vec::new();
        match self {
            Self::New(node_count, seed) => {
                if let Some(node_count) = node_count {
                    params.push(("nodes", node_count.to_string()));
                }
                if let Some(seed) = seed {
                    params.push(("seed", seed.to_string()));
                }
            }
            Self::Name(name) => match name.strip_prefix(TASK_NAME_PREFIX) {
                Some(task_name) => params.push(("task", task_name.to_owned())),
                None => params.push(("scene", name.clone())),
            },
            Self::Run(_) | Self::Student(_) => {}
            Self::Code(code) => params.push(("share", code.clone())),
            Self::Task(task) => params.push(("task", task.name().to_owned())),
            Self::Lecture(name, (scene, note)) => {
                params.push(("lecture", name.clone()));
                let is_first_slide = *scene == 1 && *note == 1;
                if !is_first_slide {
                    params.push(("from", format!("{scene}.{note}")));
                }
            }
            Self::Course(position) => params.push(("learn", position.clone().unwrap_or_default())),
            Self::Quiz(Some(plan), _) => params.push(("quiz", plan.to_string())),
            Self::Quiz(None, _) => params.push(("quiz", String::new())),
            Self::Without(rule) => params.push(("without", rule.to_string())),
            Self::Logs(state, question) => {
                params.push(("logs", format!("{state:#}")));
                if let Some(question) = question {
                    params.push(("possible", state.named(&question.to_string())));
                }
            }
        }
        params
    }

    /// Returns the command that resumes the course, a story or a quiz, e.g. `raft-play learn`.
    /// Returns `None` for a cluster, which resumes from its save.
    pub(crate) fn command_line_to_resume(&self) -> Option<String> {
        match self {
            Self::Course(_) => Some("raft-play learn".to_owned()),
            Self::Without(rule) => Some(format!("raft-play without {rule}")),
            Self::Quiz(Some(plan), count) if *count == plan.usual_count() => {
                Some(format!("raft-play quiz --seed {plan}"))
            }
            Self::Quiz(Some(plan), count) => {
                Some(format!("raft-play quiz --seed {plan} --questions {count}"))
            }
            _ => None,
        }
    }
}
