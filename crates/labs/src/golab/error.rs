//! Errors of the Go lab.

use std::io;
use std::path::PathBuf;

/// Why a solution can't be built or run. Each text is a sentence for the student.
#[derive(Debug, thiserror::Error)]
pub enum GoLabError {
    #[error("Go has no virtual time on Windows. Run raft-play and Go in WSL")]
    Windows,

    // Files.
    #[error("can't create a temporary folder: {0}")]
    Temporary(#[source] io::Error),
    #[error("can't read {}: {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("can't write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error("{}: {source}", path.display())]
    Path { path: PathBuf, source: io::Error },

    // The search for the solution.
    #[error("{0}. Name the folder of your lab")]
    NoFolder(#[source] Box<Self>),
    #[error(
        "there is no Go file with `func Make(peers []*labrpc.ClientEnd, …)` in or below {}. Name the folder \
         of your lab, or that of a package with tests",
        .0.display()
    )]
    NoSolution(PathBuf),
    #[error("there are several Rafts. Name one of them: {}", .0.join(", "))]
    SeveralSolutions(Vec<String>),
    #[error("{} names no module", .0.display())]
    NoModule(PathBuf),
    #[error("the package imports no `labrpc` from its own module")]
    NoLabrpc,
    #[error(
        "the package `{package}` is not that of the labs of 2020 to 2026: nothing in it matches {pattern}"
    )]
    UnknownPackage { package: String, pattern: String },

    // The student's Go.
    #[error("{problem}. {supported}")]
    UnusableGo {
        #[source]
        problem: Box<Self>,
        /// Says which versions work, and how to get one.
        supported: String,
    },
    #[error("can't start `go`: {0}")]
    NoGo(#[source] io::Error),
    #[error("your Go is `{0}`")]
    OldGo(String),
    #[error("your {0} is newer than raft-play, and does not work with it")]
    NewGo(String),
    #[error(
        "{file} of your {version} differs from the releases that we know, so a patch does not fit \
         (\"{reason}\")"
    )]
    Patch {
        file: String,
        version: String,
        reason: String,
    },
    #[error("can't link to {root}: {source}")]
    Link { root: String, source: io::Error },
    /// Go has failed, and has printed this.
    #[error("Go says:\n{0}")]
    Go(String),
    /// Go has failed because it would have to download a module, and has printed this.
    #[error("Go says:\n{0}\nraft-play downloads nothing. Run `go mod download` in your folder")]
    MissingModule(String),

    // Runs of the solution.
    #[error("can't run the tests in a temporary folder: {0}")]
    Run(#[source] io::Error),
    #[error("the tests can't be listed: {0}")]
    List(String),
    #[error("this package is not a Raft implementation. Name the folder of your Raft package")]
    NoRaft,
    #[error("three servers fail without any fault of the network: {0}")]
    Probe(String),
    /// The student must answer this question about the fields first.
    #[error("{0}")]
    Question(String),
    /// No program can be built, for this reason.
    #[error("{0}. `golab test` and `golab show` work with your solution")]
    Unfit(String),
}
