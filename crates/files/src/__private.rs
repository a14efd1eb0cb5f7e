//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use crate::language::typed_logs::LogTableLabels;
pub use crate::renamed::{AnyRule, lessons};
pub use crate::save::edit::{EditedServer, edited};
pub use crate::save::export::{ExportKind, WrongExtensionError};
pub use crate::save::joined::{JoinedCommandPositions, joined_in, with_joined};
pub use crate::save::overview::description_of;
pub use crate::save::run::{labelled, labels_in, machine_of, parse_run, played_by, playing, with_machine};
pub use crate::save::shelf::named::{check_known, parse_piped, read_piped};
pub use crate::save::start::start_after;
pub use crate::save::start_labels::{ConditionWithServerNames, StartStateLabels};
pub use crate::teaching::course::lesson::{CourseLesson, LogFocus, marks_decision};
pub use crate::teaching::course::level::{CourseLevel, RaftGuarantee, TurnEndTrigger};
pub use crate::teaching::homework::answer::is_exact;
pub use crate::teaching::homework::goal::goal_with_names;
pub use crate::teaching::homework::permit::AttemptedCommands;
pub use crate::teaching::homework::question::{
    asks_for_number, find_choice_by_hidden_letter, offers_letters,
};
pub use crate::teaching::homework::referee::TaskLimitEnforcer;
pub use crate::teaching::homework::score::{PointScore, PointScoreParseError, TaskPointAllocation};
pub use crate::teaching::homework::solution::fit::{SolutionTaskFit, compare_with_task};
pub use crate::teaching::homework::task::labels_of_task;
pub use crate::teaching::quiz::plan::{drill_plan, latest_plan, usual_count};
pub use crate::teaching::without::any::{all_stories, rule_of, story_in, story_of};
pub use crate::teaching::without::steps::story_as_course;

/// The commands that a user types, and the same commands in files.
pub mod language {
    pub use crate::language::*;
    pub use crate::rehearsal::{Rehearsal, RehearsalError, RunSegment};
    #[expect(deprecated, reason = "released names stay")]
    pub use crate::renamed::SIGNS;
    pub use crate::save::script::written::WrittenScript;
}

/// The loop that executes timed commands and advances time.
pub mod player {
    pub use crate::lesson::guide::{is_step_over, watches};
    pub use crate::player::*;
    pub use crate::rehearsal::{
        CommandPrerequisite, awaits_elections, comes_first, end_of_effect, misses_leader, usual_effect,
        why_unmet,
    };
}

/// Lecture notes in Markdown, and the slides of every lecture.
pub mod slides {
    pub use crate::teaching::slides::*;
}

/// Lookup by name, and its warnings.
pub mod lookup {
    pub use crate::teaching::lookup::*;
}

/// Typed logs: their labels, their setting, and questions about them.
pub mod typed {
    pub use crate::language::typed_logs::{has_clashing_names, has_numbered_rows};
    pub use crate::teaching::possible::question::ParsedPossibilityQuestion;
    pub use crate::teaching::possible::typed::{
        asked_of, for_screen, is_logs, is_part_of_a_cluster, labels_of, remarks_on, scene_of, screen_legend,
        with_figure_2, with_labels, with_names, without_names,
    };
}

/// One server and one message: the questions of the drill, and Figure 2 for a case.
pub mod drill {
    pub use crate::teaching::drill::card::{DrillCard, DrillCardField, DrillCardValue};
    pub use crate::teaching::drill::case::{DrillCase, DrillOutcome};
    pub use crate::teaching::drill::exercise::{AnswerChoice, DrillExercise};
    pub use crate::teaching::drill::figure::Figure2Step;
    pub use crate::teaching::drill::glossary::DrillGlossaryEntry;
    pub use crate::teaching::drill::kind::ExerciseKind;
    pub use crate::teaching::drill::parse::DrillCaseError;
    pub use crate::teaching::drill::request::DrillOutgoingRequest;
    pub use crate::teaching::quiz::item::{of_item, of_step};
}

/// Search across all teaching material.
pub mod search {
    pub use crate::teaching::search::*;
}
