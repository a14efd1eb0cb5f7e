//! The user interface, under the paths of the releases. Its code is in [`raft_play_screen`].

pub use raft_play_screen::app;
pub use raft_play_screen::cluster::clock;
pub use raft_play_screen::cluster::compare;
pub use raft_play_screen::cluster::filter;
pub use raft_play_screen::cluster::position as journey;
pub use raft_play_screen::cluster::progress as work;
pub use raft_play_screen::cluster::session;
pub use raft_play_screen::cluster::simulated as narrated;
pub use raft_play_screen::cluster::speed as pace;
pub use raft_play_screen::cluster::story;
pub use raft_play_screen::describe::message as parcel;
pub use raft_play_screen::describe::prediction as outlook;
pub use raft_play_screen::draw::layout;
pub use raft_play_screen::draw::theme;
pub use raft_play_screen::export::animation as film;
pub use raft_play_screen::export::picture;
#[cfg(feature = "tui")]
pub use raft_play_screen::hosts::event_loop;
pub use raft_play_screen::hosts::page as stage;
#[cfg(feature = "tui")]
pub use raft_play_screen::hosts::terminal;
pub use raft_play_screen::input::key;
pub use raft_play_screen::input::keymap;
pub use raft_play_screen::input::palette;
pub use raft_play_screen::state::explanation as because;
pub use raft_play_screen::state::first_steps as notes;
pub use raft_play_screen::state::message_list;
pub use raft_play_screen::state::overlay;
pub use raft_play_screen::state::prompt;
pub use raft_play_screen::state::servers;
pub use raft_play_screen::state::sliders;
pub use raft_play_screen::store::simulated as desk;

/// The module [`raft_play_screen::state::action`], with the items that the releases had in it.
pub mod action {
    pub use raft_play_screen::cluster::story::Step;
    pub use raft_play_screen::state::action::*;
}

/// The module [`raft_play_screen::draw`], with the items that the releases had in it.
pub mod draw {
    pub use raft_play_screen::draw::*;
    pub use raft_play_screen::input::keymap::KeyGroup;
    pub use raft_play_screen::input::keymap::KeyHint;
}

/// The module [`raft_play_screen::store::library`], with the items that the releases had in it.
pub mod library {
    pub use raft_play_screen::cluster::session::Recording;
    pub use raft_play_screen::state::overlay::ProgressRow;
    pub use raft_play_screen::state::overlay::TaskProgress;
    pub use raft_play_screen::store::library::*;
}

/// The module [`raft_play_screen::cluster::observed`], with the items that the releases had in it.
#[cfg(feature = "tui")]
pub mod observed {
    pub use raft_play_screen::cluster::observed::*;
    pub use raft_play_screen::store::observed::ObservedDesk;
}

/// The module [`raft_play_screen::state::view`], with the items that the releases had in it.
pub mod view {
    pub use raft_play_screen::cluster::session::Banner;
    pub use raft_play_screen::cluster::speed::Speed;
    pub use raft_play_screen::cluster::speed::is_routine;
    pub use raft_play_screen::state::view::*;
}
