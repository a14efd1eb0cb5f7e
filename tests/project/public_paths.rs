//! The public paths of `raft-play` in 0.1.1. This file must always compile, and never loses a line.
//!
//! `cargo-semver-checks` can't check them, because it does not follow re-exports to other crates.

#![expect(unused_imports, reason = "compiling is the test")]
#![cfg_attr(feature = "screen", expect(deprecated, reason = "released names stay"))]

#[cfg(feature = "cli")]
use raft_play::bench::{
    BenchError as _, Client as _, Digest as _, IdleReport as _, LatencyReport as _, Report as _,
    SimulatedReport as _, SnapshotReport as _, SnapshotWork as _, Storage as _, Wire as _, Workload as _,
    idle as _, inline as _, latency as _, simulated as _, snapshots as _, threads as _,
};
#[cfg(all(feature = "cli", feature = "web"))]
use raft_play::cli::WebArgs as _;
#[cfg(feature = "cli")]
#[expect(deprecated, reason = "`Cli`, `Task` and `perform` keep their paths")]
use raft_play::cli::{
    BenchArgs as _, CheckHistoryArgs as _, Cli as _, CliError as _, ClientKind as _, Expectation as _,
    ExperimentArgs as _, Format as _, FuzzArgs as _, GradeArgs as _, GradeFormat as _, HistoryFormat as _,
    Host as _, LabArgs as _, Mode as _, Motion as _, ReplayArgs as _, RunArgs as _, ScreenArgs as _,
    Seeds as _, StorageKind as _, Task as _, Theme as _, WireKind as _, perform as _,
};
#[cfg(feature = "tui")]
use raft_play::cli::{ConfigArgs as _, NotesArgs as _};
#[cfg(feature = "cli")]
use raft_play::experiment::{
    Case as _, CaseResult as _, Experiment as _, Measure as _, Options as _, Results as _, RunError as _,
    Sample as _, TrialError as _, named as _, shipped as _,
};
use raft_play::homework::{
    Aim as _, COMBINED as _, COMMANDS as _, CONDITIONS as _, EVENTS_MOST as _, Goal as _, GoalGrade as _,
    Grade as _, Question as _, QuestionGrade as _, SUBMISSION_BYTES_MAX as _, Task as _, TaskText as _,
    Variant as _, file_name as _, grade as _, grade_while as _, is_task as _, named as _, read_solution as _,
    shipped_names as _, words as _,
};
#[cfg(feature = "screen")]
use raft_play::lecture::{
    Lecture as _, LectureScene as _, SpeakerNotes as _, notes_of as _, shipped_names as _,
};
use raft_play::lesson::{
    Claim as _, CommandKind as _, Condition as _, ConditionError as _, EntryPlace as _, Fact as _,
    Guide as _, LectureNote as _, Step as _, Watch as _,
};
#[cfg(feature = "cli")]
use raft_play::programs::{NamedProgram as _, Programs as _, TimeTravel as _, interrupt_on_signals as _};
#[cfg(feature = "cli")]
use raft_play::recording::{
    CONNECTION_REFUSED as _, CallAction as _, CallEnd as _, ClientCall as _, Observation as _, Observed as _,
    Recorder as _, RecordingError as _, Report as _, is_recording as _, read as _,
};
#[cfg(feature = "cli")]
use raft_play::replay::{Mapping as _, ReplayError as _, parse as _, read as _};
use raft_play::save::place::{Folder as _, RealFolder as _, put as _};
use raft_play::save::script::{
    FormatError as _, SCRIPT_ANSWER_MAX as _, SCRIPT_ANSWERS_MAX as _, SCRIPT_BYTES_MAX as _,
    SCRIPT_COMMANDS_MAX as _, SCRIPT_STUDENT_MAX as _, SCRIPT_VERSION as _, Script as _, ScriptError as _,
    check_student as _,
};
#[cfg(any(feature = "cli", feature = "screen"))]
use raft_play::save::share::{
    Begun as _, SHARE_CODE_MAX as _, SHARE_PREFIX as _, SHARE_TEXT_MAX as _, ShareError as _, Shared as _,
};
use raft_play::save::{
    BYTES_MAX as _, DocumentError as _, Listed as _, Origin as _, Overwrite as _, SAVE_VERSION as _,
    Save as _, SaveError as _, Shelf as _, SyntaxError as _, Template as _, TextError as _, UNFINISHED as _,
    last_path as _, list as _, load as _, parse as _, render as _, resolve_target as _, text_of as _,
    write as _, write_last as _, write_text as _,
};
#[cfg(feature = "serve")]
use raft_play::service::{
    Change as _, Condition as _, Metrics as _, Outcome as _, Service as _, ServiceOptions as _, Store as _,
    Value as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::action::{
    Action as _, Direction as _, Exit as _, LinkVerb as _, MessageVerb as _, Place as _, Question as _,
    Reach as _, Size as _, Step as _, Verb as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::app::{App as _, AppRequest as _, NextTurn as _, Repeat as _, Start as _};
#[cfg(feature = "screen")]
use raft_play::ui::because::{
    AskedIn as _, Because as _, Cause as _, Explainable as _, find as _, thing_of as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::clock::Clock as _;
#[cfg(feature = "screen")]
use raft_play::ui::compare::{Comparison as _, Side as _};
#[cfg(feature = "screen")]
use raft_play::ui::desk::{Desk as _, Homework as _, Store as _, headless as _};
#[cfg(feature = "screen")]
use raft_play::ui::draw::{
    Hit as _, KeyGroup as _, KeyHint as _, draw as _, help_pages as _, hit as _, indices_in_view as _,
    key_at as _, lines_in_view as _, writes_in_view as _,
};
#[cfg(feature = "tui")]
use raft_play::ui::event_loop::{ScreenError as _, ScreenOptions as _, play as _};
#[cfg(feature = "screen")]
use raft_play::ui::film::{Format as _, Shot as _, record as _};
#[cfg(feature = "screen")]
use raft_play::ui::filter::Filter as _;
#[cfg(feature = "screen")]
use raft_play::ui::journey::{BranchRow as _, Journey as _, PRESENT as _, Past as _};
#[cfg(feature = "screen")]
use raft_play::ui::key::{KeyCode as _, KeyPress as _, edit as _};
#[cfg(feature = "screen")]
use raft_play::ui::keymap::{
    Bar as _, Binding as _, Effect as _, Key as _, Mode as _, Row as _, UserKeys as _, UserLine as _,
    action as _, action_for as _, bar as _, check_own as _, help as _, help_for as _, install as _,
    key_for as _, knows as _, parse_key as _, words_and_keys as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::layout::{Layout as _, SMALLEST as _};
#[cfg(feature = "screen")]
use raft_play::ui::library::{
    Library as _, Opened as _, Overwrite as _, ProgressRow as _, Recording as _, Refusal as _, Repeat as _,
    TaskProgress as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::message_list::{MessageList as _, message_of as _};
#[cfg(feature = "screen")]
use raft_play::ui::narrated::{LostMessage as _, NarratedCheckpoint as _, NarratedWorld as _};
#[cfg(feature = "screen")]
use raft_play::ui::notes::FirstSteps as _;
#[cfg(feature = "tui")]
use raft_play::ui::observed::{LiveCluster as _, ObservedDesk as _, ObservedView as _, ObservedWorld as _};
#[cfg(feature = "screen")]
use raft_play::ui::outlook::{
    CommitOutlook as _, Count as _, Counted as _, ElectionOutlook as _, Missing as _, ReadOutlook as _,
    Round as _, acknowledged as _, commit as _, counted as _, first_uncommitted as _, reads as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::overlay::{Mode as _, Overlay as _};
#[cfg(feature = "screen")]
use raft_play::ui::pace::{Rate as _, faster as _, parse_speed as _, rate as _, slower as _};
#[cfg(feature = "screen")]
use raft_play::ui::palette::{
    Context as _, Entered as _, complete as _, enter as _, knows as _, parse as _, refresh as _, select as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::parcel::{
    SIGNS as _, find as _, kind as _, label as _, letters as _, millis as _, says as _, state as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::picture::{Film as _, Ink as _, film as _, svg as _, text as _};
#[cfg(feature = "screen")]
use raft_play::ui::prompt::{
    History as _, choose as _, filter as _, link as _, move_node as _, new_group as _, no_such_node as _,
    partition as _, partition_draft as _, paste as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::servers::Servers as _;
#[cfg(feature = "screen")]
use raft_play::ui::session::{Playable as _, REPLAY_MOST as _, Session as _, Ticked as _, Undone as _};
#[cfg(feature = "screen")]
use raft_play::ui::sliders::{Slider as _, instability as _};
#[cfg(feature = "screen")]
use raft_play::ui::stage::{
    Branch as _, Branches as _, Cell as _, Dialog as _, Kind as _, LostParcel as _, Millis as _, Note as _,
    Open as _, Parcel as _, Pending as _, Reason as _, Role as _, Sentence as _, Server as _, Stage as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::story::Story as _;
#[cfg(feature = "tui")]
use raft_play::ui::terminal::{
    Missing as _, Mouse as _, Screen as _, columns as _, give_back as _, guard_panics as _, is_gone as _,
    missing as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::theme::glyph::{
    AGAIN as _, CANDIDATE as _, CHECK as _, COMMIT as _, CONFLICT as _, CUT as _, DOT as _, DOWN as _,
    ELLIPSIS as _, FOLLOWER as _, FROZEN as _, FULL as _, HEARTBEAT as _, HEARTBEAT_ANSWER as _, HERE as _,
    LEADER as _, LEARNER as _, LINE as _, MORE_LEFT as _, MORE_RIGHT as _, PENDING as _, PRE_CANDIDATE as _,
    SNAPSHOT as _, SPENT as _, STRIP as _, UNKNOWN as _, WALL as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::theme::{Theme as _, ascii as _, to_ascii as _};
#[cfg(feature = "screen")]
use raft_play::ui::view::{
    Banner as _, Host as _, LinkChoice as _, Motion as _, Notes as _, OpenDialog as _, OpenRow as _,
    Overlay as _, Pace as _, Palette as _, PaletteRow as _, Pane as _, PaneInput as _, PartitionDraft as _,
    SaveDialog as _, Selection as _, Speed as _, Tab as _, ThemeName as _, Toast as _, View as _,
    is_routine as _,
};
#[cfg(feature = "screen")]
use raft_play::ui::work::{Progress as _, Watcher as _, Work as _};
use raft_play::{
    check as _, consensus as _, fuzz as _, linear as _, machine as _, nearest as _, node as _,
    playground as _, server as _, storage as _, syntax as _, types as _, wire as _,
};
