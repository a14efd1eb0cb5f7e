//! The contents of the panes, and their layout.

mod clients;
mod deciding;
mod disk;
mod elections;
mod faults;
mod knowledge;
mod one_meaning;
mod presenter;
mod room;
