//! Items for the other crates of raft-play. This module is no API: it can change in any release.

pub use crate::fuzz::brink::brink_under;
pub use crate::fuzz::coverage::examined_in;
pub use crate::fuzz::plan::unusual_start;
pub use crate::playground::caught::{Panic, caught, note_if_caught};
pub use crate::playground::data_dir::{has_figure_2, stored_nodes_of};
pub use crate::playground::history::history_in;
pub use crate::playground::names::frozen::{configuration_with_names, detail_with_names, error_with_names};
pub use crate::playground::names::{Name, Names, is_name};
pub use crate::playground::narrate::decision::{Check, Checked, Decision};
pub use crate::playground::narrate::meaning::{
    Answer, Ask, Fact, Lifeline, Meaning, NamedEntry, Purpose, Standing, Stretch,
};
pub use crate::playground::narrate::{
    by_position, credit_to_script, list_of, plain_meaning, tell_command_with_meaning, tell_with_meanings,
    with_names, without_log_file,
};
pub use crate::playground::played::{NoCommand, OtherMachine, Played};
pub use crate::playground::recording::{Fault, with_network};
pub use crate::playground::spacetime::diagram_of;
pub use crate::playground::world::{
    Change, Contents, Examined, Finding, Side, begin_world, earlier_and_latest_violations, finding_in,
    last_change_in, narrator_for, own_disks, played_in, request_ids, restore_world,
};

/// The causes of the lines of the Story.
pub mod cause {
    pub use crate::playground::cause::{
        Cause, Failure, FailureKind, Fault, FaultKind, Faults, Misstep, Reach, Reason, Silence, Timeout,
        Violation, harm_of, is_delayed,
    };
}

/// The rows of the Story, and their words.
pub mod story {
    pub use crate::playground::spacetime::note_in_diagram;
    pub use crate::playground::story::chronicle::{Chronicle, Told};
    pub use crate::playground::story::outcome::{
        Election, EventKind, Outcome, Repair, Request, RequestLines, Status, Winner, verb_and_server,
    };
    pub use crate::playground::story::row::Row;
    pub use crate::playground::story::rows::Rows;
    pub use crate::playground::story::sentence::{Piece, Sentence, Tone, of_event, piece, plain, text_of};
}
