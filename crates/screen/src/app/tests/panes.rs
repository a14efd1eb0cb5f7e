//! What the panes show, and how they share the screen.

mod clients;
mod deciding;
mod disk;
mod elections;
mod faults;
mod knowledge;
mod one_meaning;
mod presenter;
mod room;
