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
    /// The name and the content of each file.
    files: &'static [(&'static str, &'static str)],
    /// Empty if the language needs no build step.
    build_command: &'static str,
    run_command: &'static str,
}

/// Embeds files from a folder of `assets/lab`, as pairs of name and content. With
/// `"Cargo.toml" + ".in"`, the content of `Cargo.toml` comes from `Cargo.toml.in`.
macro_rules! files {
    ($folder:literal: $($name:literal $(+ $suffix:literal)?),+) => {
        &[$(($name, include_str!(concat!("../../../assets/lab/", $folder, $name $(, $suffix)?)))),+]
    };
}

impl Language {
    const fn starter_kit(self) -> StarterKit {
        match self {
            Self::Python => StarterKit {
                files: files!("": "raft.py"),
                build_command: "",
                run_command: "python3 raft.py",
            },
            Self::Javascript => StarterKit {
                files: files!("": "raft.js"),
                build_command: "",
                run_command: "node raft.js",
            },
            Self::Go => StarterKit {
                files: files!("go/": "raft.go", "protocol.go", "go.mod"),
                build_command: if cfg!(windows) {
                    "go build -o raft.exe ."
                } else {
                    "go build -o raft ."
                },
                run_command: "./raft",
            },
            Self::Java => StarterKit {
                files: files!("java/": "Raft.java", "Protocol.java", "Json.java"),
                build_command: "javac *.java",
                run_command: "java Raft",
            },
            Self::Rust => StarterKit {
                // `cargo package` leaves out folders with a `Cargo.toml`.
                files: files!("rust/": "Cargo.toml" + ".in", "src/main.rs", "src/protocol.rs", "src/server.rs"),
                build_command: "cargo build",
                run_command: "target/debug/raft",
            },
            Self::Cpp => StarterKit {
                files: files!("": "raft.cpp"),
                build_command: "g++ -std=c++17 raft.cpp -o raft",
                run_command: "./raft",
            },
        }
    }
}

/// Writes a starter to the current folder, and prints how to test it. Never overwrites a file.
pub(super) fn write_starter(language: Language, out: &mut impl Write) -> Result<(), CliError> {
    let kit = language.starter_kit();
    if let Some((name, _)) = kit.files.iter().find(|(name, _)| Path::new(name).exists()) {
        let message = format!("{name} already exists. Go to an empty folder, or delete it");
        return Err(CliError::Usage(message));
    }

    for (name, content) in kit.files {
        create_new_file(Path::new(name), content)?;
        writeln!(out, "wrote {name}")?;
    }

    writeln!(
        out,
        "\nFill in the places marked TODO. Then test the first stage:\n"
    )?;
    if !kit.build_command.is_empty() {
        writeln!(out, "    {}", kit.build_command)?;
    }
    writeln!(out, "    raft-play lab 1 -- {}", with_python(kit.run_command))?;
    Ok(())
}

/// Creates a file and its parent folders. Fails if the file exists.
fn create_new_file(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    File::create_new(path)?.write_all(text.as_bytes())
}
