//! Items for the other crates of raft-play. This module is no API: it can change in any release.

pub use crate::fuzz::brink::brink_under;
pub use crate::fuzz::coverage::examined_in;
pub use crate::fuzz::plan::unusual_start;
pub use crate::playground::caught::{Panic, caught, note_if_caught};
pub use crate::playground::data_dir::{has_figure_2, stored_nodes_of};
pub use crate::playground::history::history_in;
pub use crate::playground::names::frozen::{configuration_with_names, detail_with_names, error_with_names};
pub use crate::playground::names::{Name, Names, is_name};
pub use crate::playground::played::{NoCommand, OtherMachine, Played};
pub use crate::playground::recording::{Fault, with_network};
pub use crate::playground::spacetime::diagram_of;
pub use crate::playground::timeline::send_past;
pub use crate::playground::world::{
    Change, Contents, Examined, Finding, Side, begin_world, earlier_and_latest_violations, finding_in,
    last_change_in, narrator_for, own_disks, played_in, request_ids, restore_world,
};

/// The account of a run: what has happened, why, and what is possible now.
pub mod explain {
    pub use crate::explain::cause::{
        Cause, Failure, FailureKind, LineId, Misstep, Reason, Silence, Timeout, Violation, harm_of,
    };
    pub use crate::explain::decision::{Check, Checked, Decision};
    pub use crate::explain::effects::{Effect, Effects};
    pub use crate::explain::election::{Ballot, Election, Reply};
    pub use crate::explain::faults::reach::{Reach, Way};
    pub use crate::explain::faults::{Fault, FaultKind, Faults, is_delayed};
    pub use crate::explain::meaning::{
        Answer, Ask, Fact, Lifeline, Meaning, NamedEntry, Purpose, Standing, Stretch,
    };
    pub use crate::explain::memory::traffic::Mishap;
    pub use crate::explain::narrator::{
        account_of, credit_to_script, keep_notation, plain_meaning, tell_command_with_meaning,
        tell_with_meanings, with_names, without_log_file,
    };
    pub use crate::explain::outlook::candidacy::{Bar, Candidacy, Chance, Doubt, Prospect};
    pub use crate::explain::outlook::commit::{Commit, Holdup, Stage, acknowledged};
    pub use crate::explain::outlook::situation::{Leaderless, Situation};
    pub use crate::explain::outlook::wait::{Wait, WaitKind};
    pub use crate::explain::outlook::{Absence, Account, Outlook};
    pub use crate::explain::words::content::{change_of_members, content_of};
    pub use crate::explain::words::list_of;
    pub use crate::explain::words::naming::by_position;
}

/// The rows of the Story, and their words.
pub mod story {
    pub use crate::explain::story::chronicle::summary::LINES_MAX;
    pub use crate::explain::story::chronicle::{Chronicle, Told};
    pub use crate::explain::story::outcome::{
        Election, EventKind, Outcome, Repair, Request, RequestLines, Status, Winner, verb_and_server,
    };
    pub use crate::explain::story::row::Row;
    pub use crate::explain::story::rows::Rows;
    pub use crate::explain::story::sentence::{Piece, Sentence, Tone, of_event, piece, plain, text_of};
    pub use crate::playground::spacetime::note_in_diagram;
}
