//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use crate::language::typed_logs::LogTableLabels;
pub use crate::notation::typed_time::{
    DefaultTimeUnit, RunStretch, RunStretchError, parse_time, parse_time_range,
};
pub use crate::renamed::{AnyRule, lessons};
pub use crate::save::edit::EditedServer;
pub use crate::save::export::{ExportKind, WrongExtensionError};
pub use crate::save::joined::{JoinedCommandPositions, joined_commands_of_pose, with_joined_commands};
pub use crate::save::output::{OutputKind, is_stream};
pub use crate::save::overview::description_of;
pub use crate::save::run::{
    labelled, labels_in, machine_of_run, machine_of_shelf, parse_run, playing, run_with_machine,
};
pub use crate::save::shelf::named::{check_save_name_is_known, parse_piped_save, read_piped_save_text};
pub use crate::save::shelf::speaker::{own_speaker_notes_file, with_own_speaker_notes_file};
pub use crate::save::start::start_after;
pub use crate::save::start_labels::{ConditionWithServerNames, StartStateLabels};
pub use crate::save::wrong_kind::{RonFileKind, WrongFileKind};
pub use crate::teaching::course::lesson::{CourseLesson, LogFocus, should_highlight_decision};
pub use crate::teaching::course::level::{CourseLevel, RaftGuarantee, TurnEndTrigger};
pub use crate::teaching::homework::answer::is_unambiguous_answer;
pub use crate::teaching::homework::goal::describe_goal;
pub use crate::teaching::homework::permit::AttemptedCommands;
pub use crate::teaching::homework::question::{
    asks_for_number, find_choice_by_hidden_letter, has_lettered_choices,
};
pub use crate::teaching::homework::referee::TaskLimitEnforcer;
pub use crate::teaching::homework::score::{PointScore, PointScoreParseError, TaskPointAllocation};
pub use crate::teaching::homework::solution::fit::{SolutionTaskFit, rate_task_fit};
pub use crate::teaching::homework::task::labels_of_task;
pub use crate::teaching::quiz::plan::{plan_with_latest_generator, to_drill_plan, usual_count};
pub use crate::teaching::sharing::{SharedMaterial, encode_for_students};
pub use crate::teaching::without::any::{all_stories, identify_story_rule, rule_of, story_of};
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
    pub use crate::lesson::guide::{awaited_condition, check_step_finished, restart_step, watch_step};
    pub use crate::player::*;
    pub use crate::rehearsal::{
        CommandPrerequisite, create_player_for_current_step, default_effect_duration,
        effect_includes_elections, explain_unmet_condition, must_finish_before_next,
        refers_to_missing_leader, run_ahead_to_find_last_change,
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
        answer_to_scene, apply_custom_names, can_occur_in_larger_cluster, describe_fill_ins_for_unknown_logs,
        fill_unknown_logs, is_text_of_typed_logs, list_parser_remarks, parse_question_about, table_labels_of,
        with_figure_2, with_labels, without_custom_names,
    };
    pub use crate::teaching::possible::votes::{
        describe_implied_votes, edit_with_implied_votes, warn_about_missing_votes, with_implied_votes,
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
    pub use crate::teaching::quiz::item::{drill_exercise_of_item, drill_exercise_of_step};
}

/// Search across all teaching material.
pub mod search {
    pub use crate::teaching::search::*;
}
