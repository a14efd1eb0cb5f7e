//! Homework: tasks that a teacher writes, and the grading of solutions.
//!
//! A [`Task`] is a file with a starting state, goals, the permitted actions, and questions. Goals
//! are [`Condition`](crate::lesson::Condition)s:
//!
//! ```
//! # raft_play_files::teaching::homework::Task::parse(r#"
//! (
//!     title: "A lost entry",
//!     notes: ["A leader appends x=lost, but in the end no server has it. How is that possible?"],
//!     start: (nodes: 5, seed: 7),
//!     permit: ["propose", "partition", "heal"],
//!     most: 8,
//!     time: 20,
//!     goals: [
//!         (text: "S1 has x=lost in its log", reach: "entry x=lost at S1"),
//!         (text: "In the end no server has it", end: "entry x=lost nowhere and a leader"),
//!         (text: "No guarantee is violated", keep: "no violation"),
//!     ],
//!     questions: [
//!         "Why is it safe to lose x=lost?",
//!         (text: "How many of five servers must have an entry before it is committed?", right: "3"),
//!     ],
//! )
//! # "#, "doc")?;
//! # Ok::<(), raft_play_files::save::DocumentError>(())
//! ```
//!
//! - `start` is an inline save, the name of a built-in scene, or a file next to the task.
//! - A goal must be met at some moment (`reach`), at every moment (`keep`) or at the end (`end`). A
//!   goal that is only a text has the aim `reach`.
//! - `permit` lists the allowed [kinds of commands](crate::lesson::CommandKind). Without it, all but
//!   `wipe`, `local-read` and `server-timeout` are allowed. `rules` lists the
//!   [rules](raft_consensus::Rule) of Raft that may be broken.
//! - `most` limits the number of commands, and `time` the virtual seconds.
//! - `variants` contains values for placeholders: with `variants: {"n": ["1", "2"]}`, the text `S{n}`
//!   becomes `S1` for some students, and `S2` for the others. Each student also has another seed.
//!
//! A solution is a [`Script`](crate::save::script::Script). It can come from anyone, so [`grade()`]
//! starts from the *task's* state, ignores commands that the task does not permit, and checks the
//! goals after every event. Apart from its commands and answers, nothing in the script can improve
//! the grade.

pub mod answer;
pub mod goal;
mod goal_needs;
pub mod grade;
mod handout;
mod own_start;
pub mod permit;
pub mod question;
pub mod referee;
pub mod score;
mod shipped;
pub mod solution;
pub mod task;
mod variant;
pub mod words;

pub use self::goal::{Aim, Goal};
pub use self::grade::{EVENTS_MOST, GoalGrade, Grade, QuestionGrade, grade, grade_while};
pub use self::question::Question;
#[cfg(test)]
pub(crate) use self::shipped::TASKS;
pub use self::shipped::{TaskText, named, shipped_names};
pub use self::solution::Solution;
pub use self::task::{Task, file_name, is_task};
pub use self::variant::{Variant, plain_name};
pub use self::words::{COMBINED, COMMANDS, CONDITIONS, words};

/// Maximum size of a solution, in bytes. People write it by hand or record it on the screen.
pub const SUBMISSION_BYTES_MAX: u64 = 1 << 20;
