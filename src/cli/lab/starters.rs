//! Starters: programs that speak the protocol, and lack only the algorithm.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use clap::ValueEnum;
use raft_play_system::shell::with_python;

use crate::error::CliError;

/// A language with a starter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Language {
    /// Python 3
    Python,
    /// Node.js
    Javascript,
    /// Go
    Go,
    /// Java
    Java,
    /// Rust
    Rust,
    /// C++17
    Cpp,
}

/// The files of a starter, and how to test it.
struct StarterKit {
    files: &'static [(&'static str, &'static str)],
    /// Builds the program, if that is necessary.
    build: &'static str,
    run: &'static str,
}

macro_rules! files {
    ($folder:literal: $($name:literal $(+ $ending:literal)?),+) => {
        &[$(($name, include_str!(concat!("../../../assets/lab/", $folder, $name $(, $ending)?)))),+]
    };
}

impl Language {
    const fn starter(self) -> StarterKit {
        match self {
            Self::Python => StarterKit {
                files: files!("": "raft.py"),
                build: "",
                run: "python3 raft.py",
            },
            Self::Javascript => StarterKit {
                files: files!("": "raft.js"),
                build: "",
                run: "node raft.js",
            },
            Self::Go => StarterKit {
                files: files!("go/": "raft.go", "protocol.go", "go.mod"),
                build: if cfg!(windows) {
                    "go build -o raft.exe ."
                } else {
                    "go build -o raft ."
                },
                run: "./raft",
            },
            Self::Java => StarterKit {
                files: files!("java/": "Raft.java", "Protocol.java", "Json.java"),
                build: "javac *.java",
                run: "java Raft",
            },
            Self::Rust => StarterKit {
                // `cargo package` leaves out folders with a `Cargo.toml`.
                files: files!("rust/": "Cargo.toml" + ".in", "src/main.rs", "src/protocol.rs", "src/server.rs"),
                build: "cargo build",
                run: "target/debug/raft",
            },
            Self::Cpp => StarterKit {
                files: files!("": "raft.cpp"),
                build: "g++ -std=c++17 raft.cpp -o raft",
                run: "./raft",
            },
        }
    }
}

/// Writes a starter to the current folder, and says how to test it. Replaces no file.
pub(super) fn write(language: Language, out: &mut impl Write) -> Result<(), CliError> {
    let StarterKit { files, build, run } = language.starter();
    if let Some((name, _)) = files.iter().find(|(name, _)| Path::new(name).exists()) {
        let sentence = format!("{name} already exists. Go to an empty folder, or delete it");
        return Err(CliError::Usage(sentence));
    }
    for (name, text) in files {
        new_file(Path::new(name), text)?;
        writeln!(out, "wrote {name}")?;
    }
    writeln!(
        out,
        "\nFill in the places marked TODO. Then test the first stage:\n"
    )?;
    if !build.is_empty() {
        writeln!(out, "    {build}")?;
    }
    writeln!(out, "    raft-play lab 1 -- {}", with_python(run))?;
    Ok(())
}

fn new_file(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    File::create_new(path)?.write_all(text.as_bytes())
}
