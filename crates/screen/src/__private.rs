//! Items for the other crates of raft-play. They are not public API and can change in any release.

/// Functions that read Markdown lectures in the same way as the screen does. The tests of earlier
/// releases import the module by this name.
pub mod lesson {
    pub use crate::store::markdown::{
        compile_exported_lecture, compile_shared_lesson, describe_note_overflow, find_overflowing_slides,
        read_file, text_of, with_compile_host,
    };
}

#[cfg(feature = "terminal")]
use raft_play_files::recording::Observation;

pub use crate::app::handout::{handout, lecture_on};
pub use crate::app::host_calls::{
    NoteJump, format_search_notice, lay_out_by_host, open_result, results_for, show_note, show_place,
    slide_html, take_export, takes_text, visit,
};
pub use crate::app::line_runner::{LineError, run_startup_lines};
pub use crate::app::repl::{JsonReportFn, Repl, ReplReply};
#[cfg(feature = "terminal")]
pub use crate::app::start::new_observer_app;
pub use crate::app::start::{
    apply_view_commands, cluster_labels, mark_run_as_failed, mirror_to_temporary, showing,
    treat_as_typed_logs,
};
pub use crate::cluster::details::{drain_narrated_lines, label};
#[cfg(feature = "terminal")]
use crate::cluster::observed::ObservedWorld;
pub use crate::draw::plain::PlainPrintout;
pub use crate::draw::plain::status::format_cluster_status;
pub use crate::export::handout::LectureHandout;
#[cfg(feature = "terminal")]
pub use crate::hosts::repl::{ReplOptions, run_repl};
pub use crate::released::renamed::Dialogue;
pub use crate::store::begin::{ClusterDataFolder, blank_desk, cluster_at};

/// Creates a world that replays a recording, like [`ObservedWorld::recorded`], but uses the
/// notation that the `run` command prints.
#[cfg(feature = "terminal")]
pub fn observed_world_for_printing(observations: Vec<Observation>) -> ObservedWorld {
    ObservedWorld::from_recording(observations, true)
}

/// Returns `[syntax, example]` of a typed command for the manual, or `None` for an unknown command.
pub fn syntax_of(command_name: &str) -> Option<[&'static str; 2]> {
    crate::input::palette::find_syntax_and_example(command_name)
}
