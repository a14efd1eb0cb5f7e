//! Items for the other crates of raft-play. This is not a public API: any release can change it.

/// Functions that read lessons in the same way as the screen does.
pub mod lesson {
    pub use crate::store::lesson::{
        around_file, overflow, overflows, read_file, read_shared, read_written, text_of,
    };
}

#[cfg(feature = "terminal")]
use raft_play_files::recording::Observation;

pub use crate::app::exports::take_export;
pub use crate::app::handout::{handout, lecture_on};
pub use crate::app::line_runner::{LineError, give_first};
pub use crate::app::repl::{JsonReportFn, Repl, ReplReply};
pub use crate::app::search::{notice_for, open_result, results_for, takes_text};
pub use crate::app::slides::{lay_out_by_host, show_place, slide_html};
#[cfg(feature = "terminal")]
pub use crate::app::start::observing;
pub use crate::app::start::{
    arrange_view, labels_on, mirror_to_temporary, show_as_failed, show_as_typed, showing,
};
pub use crate::app::travel::visit;
pub use crate::cluster::details::{drain_told, label};
#[cfg(feature = "terminal")]
use crate::cluster::observed::ObservedWorld;
pub use crate::draw::plain::PlainPrintout;
pub use crate::draw::plain::status::status_of;
pub use crate::export::handout::LectureHandout;
#[cfg(feature = "terminal")]
pub use crate::hosts::repl::{ReplOptions, converse};
pub use crate::released::renamed::Dialogue;
pub use crate::store::begin::{ClusterDataFolder, blank_desk, cluster_at};

/// Creates a world that replays a recording, like [`ObservedWorld::recorded`], but uses the
/// notation that the `run` command prints.
#[cfg(feature = "terminal")]
pub fn printed_recording(observations: Vec<Observation>) -> ObservedWorld {
    ObservedWorld::of(observations, true)
}

/// Returns `[syntax, example]` of a typed command for the manual, or `None` for an unknown command.
pub fn syntax_of(command_name: &str) -> Option<[&'static str; 2]> {
    crate::input::palette::syntax_of(command_name)
}
