//! Share codes: a whole run as one line of text, for a chat, a slide or an exercise sheet.
//!
//! A code is a [`SavedRun`] in its short form, compressed, in URL-safe Base64. `raft-play --share CODE`
//! opens the moment at which the code was made, and the run before it. Codes of earlier releases, and
//! those whose state is too large, contain only a starting point and a [`Script`].
//!
//! A code can come from anyone. So its length, its uncompressed size and its contents are limited
//! and checked.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::NODES_MAX;

pub use super::past::Begun;
use super::script::{FormatError, SCRIPT_BYTES_MAX, Script};
use super::{SCENES, SaveError, SavedRun, bare_text, parse, revision, shipped_text};

/// Beginning of every code. It contains the version of the format.
pub const SHARE_PREFIX: &str = "rp1.";
/// Maximum length of a code, in bytes. Terminals can copy this much to the clipboard.
pub const SHARE_CODE_MAX: usize = 64 << 10;
/// Maximum uncompressed size, in bytes.
pub const SHARE_TEXT_MAX: usize = 4 << 20;
/// Highest compression level, because a code should be short.
const LEVEL: u8 = 9;

/// A run: its starting point and its commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shared {
    /// Starting point.
    pub begun: Begun,
    /// Commands, and the end of the run.
    pub script: Script,
}

/// The content of a share code.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Code {
    /// A state with its past.
    Run(Box<SavedRun>),
    /// Commands without the state that they led to.
    Commands(Box<Shared>),
}

/// Reason why a code can't be created or opened.
#[derive(Debug, thiserror::Error)]
pub enum ShareError {
    /// The text is not a share code.
    #[error(
        "this is not a share code. A share code begins with {SHARE_PREFIX}, followed by letters, digits, - and _"
    )]
    NotACode,
    /// The code has a later version.
    #[error(
        "this share code has version {0}, but this program reads runs of version 1. Use a newer raft-play"
    )]
    Version(u32),
    /// The code is incomplete or was changed.
    #[error("this share code is damaged. Copy it again")]
    Damaged,
    /// The code or its uncompressed text exceeds its limit.
    #[error(
        "this share code is too large. The limit is {SHARE_CODE_MAX} letters, and {SHARE_TEXT_MAX} bytes unpacked"
    )]
    TooLarge,
    /// The run is too large for a code. Contains the length that it would have.
    #[error(
        "this run is too large for a share code ({0} letters, and the limit is {SHARE_CODE_MAX}). Save it with `s`, and share the file"
    )]
    NoRoom(usize),
    /// The starting point is invalid.
    #[error("this share code has an invalid starting point: {0}")]
    Begun(String),
    /// The save that the code contains is invalid.
    #[error("this share code's {0}")]
    Save(#[from] SaveError),
    /// The script that the code contains is invalid.
    #[error("this share code's script: {0}")]
    Script(#[from] FormatError),
}

impl SavedRun {
    /// Returns the share code.
    ///
    /// # Errors
    ///
    /// If the code would be too long.
    pub fn code(&self) -> Result<String, ShareError> {
        // Earlier programs read this far, and then name the version that they lack.
        let text = self.short_text(SHARE_TEXT_MAX as u64)?;
        pack(&format!("save {}\n{text}", text.len()))
    }
}

fn pack(text: &str) -> Result<String, ShareError> {
    pack_as(SHARE_PREFIX, text)
}

pub(crate) fn pack_as(prefix: &str, text: &str) -> Result<String, ShareError> {
    let packed = compress_to_vec_zlib(text.as_bytes(), LEVEL);
    let code = format!("{prefix}{}", URL_SAFE_NO_PAD.encode(packed));
    if code.len() > SHARE_CODE_MAX || text.len() > SHARE_TEXT_MAX {
        return Err(ShareError::NoRoom(code.len()));
    }
    Ok(code)
}

impl Shared {
    /// Returns the code.
    ///
    /// # Errors
    ///
    /// If the code would be too long.
    pub fn code(&self) -> Result<String, ShareError> {
        let begun = match &self.begun {
            Begun::Fresh { nodes, seed } => format!("fresh {nodes} {seed}\n"),
            Begun::Shipped(name) => format!("scene {}\n", SCENES.pinned(name)),
            Begun::Save(save) => {
                let text = bare_text(save, SHARE_TEXT_MAX as u64, MachineVtable::key_value())?;
                format!("save {}\n{text}", text.len())
            }
        };
        let script = self.script.text_up_to("", SCRIPT_BYTES_MAX)?;
        pack(&format!("{begun}{script}"))
    }

    /// Reads the way to the moment of a code. [`Code::parse`] also reads its state and its other branches.
    ///
    /// # Errors
    ///
    /// Those of [`Code::parse`].
    pub fn parse(code: &str) -> Result<Self, ShareError> {
        let SavedRun { save, past, .. } = match Code::parse(code)? {
            Code::Commands(shared) => return Ok(*shared),
            Code::Run(run) => *run,
        };
        let way = past.and_then(|past| Some((past.script(), past.start?)));
        let (script, begun) = way.unwrap_or_else(|| (Script::default(), Begun::Save(Box::new(save))));
        Ok(Self { begun, script })
    }
}

impl Code {
    /// Reads a code. Ignores spaces and line breaks in it, and text before it, such as
    /// `raft-play --share` or the address of a page.
    ///
    /// # Errors
    ///
    /// If the text is not a code, or describes an impossible run.
    pub fn parse(code: &str) -> Result<Self, ShareError> {
        let text = unpack(SHARE_PREFIX, code)?;
        let (head, rest) = text.split_once('\n').ok_or(ShareError::Damaged)?;
        if head == format!("save {}", rest.len()) {
            return Ok(Self::Run(Box::new(SavedRun::parse(rest, "save")?)));
        }
        let (mut begun, script) = begun(head, rest)?;
        let script = Script::parse(script)?;
        if let Begun::Shipped(name) = &mut begun {
            let (bare, stated) = SCENES.split(name);
            let implied = script.recorded_revision().unwrap_or(revision::SECOND);
            *name = SCENES.name_of(bare, if bare == name { implied } else { stated });
        }
        Ok(match begun {
            // A shared task is a save of it.
            Begun::Save(save) if save.solution.is_some() && script.commands.is_empty() => {
                Self::Run(Box::new(SavedRun::new(*save, None)))
            }
            begun => Self::Commands(Box::new(Shared { begun, script })),
        })
    }
}

/// Returns the text in a code.
pub(crate) fn unpack(prefix: &str, code: &str) -> Result<String, ShareError> {
    if code.len() > 2 * SHARE_CODE_MAX {
        return Err(ShareError::TooLarge);
    }
    let code: String = code.split_whitespace().collect();
    if code.len() > SHARE_CODE_MAX {
        return Err(ShareError::TooLarge);
    }
    let (_, packed) = code.split_once(prefix).ok_or_else(|| without_prefix(&code))?;
    // The address of a page can go on, as in `&note=3`.
    let packed = packed.split_once('&').map_or(packed, |(packed, _)| packed);
    let packed = URL_SAFE_NO_PAD.decode(packed).map_err(|_| ShareError::Damaged)?;
    let unpacked = decompress_to_vec_zlib_with_limit(&packed, SHARE_TEXT_MAX);
    let unpacked = unpacked.map_err(|error| match error.status {
        miniz_oxide::inflate::TINFLStatus::HasMoreOutput => ShareError::TooLarge,
        _ => ShareError::Damaged,
    })?;
    String::from_utf8(unpacked).map_err(|_| ShareError::Damaged)
}

/// Returns the error for a text without [`SHARE_PREFIX`]. It can have the prefix of a later version.
fn without_prefix(text: &str) -> ShareError {
    let mut versions = text
        .split("rp")
        .skip(1)
        .filter_map(|rest| rest.split_once('.')?.0.parse().ok());
    versions.next().map_or(ShareError::NotACode, ShareError::Version)
}

/// Reads the starting point. Also returns the rest of the text, which is the script.
fn begun<'a>(head: &str, rest: &'a str) -> Result<(Begun, &'a str), ShareError> {
    let words: Vec<&str> = head.split(' ').collect();
    match words[..] {
        ["fresh", nodes, seed] => {
            let nodes = nodes.parse().ok().filter(|nodes| (1..=NODES_MAX).contains(nodes));
            let nodes =
                nodes.ok_or_else(|| ShareError::Begun(format!("a cluster has 1 to {NODES_MAX} servers")))?;
            let seed = seed.parse().map_err(|_| ShareError::Damaged)?;
            Ok((Begun::Fresh { nodes, seed }, rest))
        }
        ["scene", name] if shipped_text(name).is_some() => Ok((Begun::Shipped(name.to_owned()), rest)),
        ["scene", _] => Err(ShareError::Begun(
            "a scene that this build does not have".to_owned(),
        )),
        ["save", length] => {
            let length = length.parse().map_err(|_| ShareError::Damaged)?;
            let (save, script) = rest.split_at_checked(length).ok_or(ShareError::Damaged)?;
            Ok((Begun::Save(Box::new(parse(save, "save")?)), script))
        }
        [] | [..] => Err(ShareError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use raft_consensus::types::VirtualTime;
    use raft_simulator::playground::any::any_command;
    use raft_simulator::playground::{TRACE_VERSION, TimedCommand};

    use super::*;
    use crate::save::shipped;

    fn script(commands: Vec<TimedCommand>) -> Script {
        Script {
            trace: Some(TRACE_VERSION),
            until: Some(VirtualTime::from_nanos(5_000_000_000)),
            commands,
            ..Script::default()
        }
    }

    fn packed(text: &str) -> String {
        let packed = compress_to_vec_zlib(text.as_bytes(), LEVEL);
        format!("{SHARE_PREFIX}{}", URL_SAFE_NO_PAD.encode(packed))
    }

    fn refused(code: &str) -> String {
        Shared::parse(code).unwrap_err().to_string()
    }

    #[test]
    fn codes_restore_every_starting_point() {
        let save = parse("(nodes: 3, now: 1, seed: 9)", "t").unwrap();
        for begun in [
            Begun::Fresh {
                nodes: 5,
                seed: u64::MAX,
            },
            Begun::Shipped("figure-8".to_owned()),
            Begun::Save(Box::new(save)),
        ] {
            let shared = Shared {
                begun,
                script: script(Vec::new()),
            };
            let code = shared.code().unwrap();
            let broken = format!("  {}\n{}  ", &code[..10], &code[10..]);
            assert_eq!(Shared::parse(&broken).unwrap(), shared);
            let command = format!("raft-play --share {code}\n");
            assert_eq!(Shared::parse(&command).unwrap(), shared);
            if let Begun::Fresh { .. } = shared.begun {
                assert!(code.len() < 160, "{code}");
            }
        }
        let figure = shipped("figure-8").unwrap().unwrap();
        assert_eq!(
            Begun::of("figure-8", &figure),
            Begun::Shipped("figure-8".to_owned())
        );
        assert!(
            matches!(Begun::of("figure-7", &figure), Begun::Save(_)),
            "another save that was loaded by this name"
        );
    }

    #[test]
    fn hostile_codes_are_refused() {
        let good = Shared {
            begun: Begun::Fresh { nodes: 5, seed: 42 },
            script: script(Vec::new()),
        };
        let code = good.code().unwrap();
        for (place, _) in code.char_indices() {
            let _ = Shared::parse(&code[..place]).unwrap_err();
            let mut other = code.clone().into_bytes();
            other[place] = if other[place] == b'A' { b'B' } else { b'A' };
            // The last letter contains unused bits. A change of any other letter must be detected.
            let other = String::from_utf8(other).unwrap();
            assert!(
                Shared::parse(&other).is_err() || place + 1 == code.len(),
                "{place}"
            );
        }
        assert!(refused("").contains("not a share code"));
        assert!(refused("rp1.@@").contains("damaged"));
        assert!(refused(&packed("fresh 500 1\n(commands: [])")).contains("1 to 25 servers"));
        assert!(refused(&packed("scene ../../etc/passwd\n(commands: [])")).contains("does not have"));
        assert!(refused(&packed("save 999\n(nodes: 3)")).contains("damaged"));
        assert!(refused(&packed("save 12\n(nodes: 300)(commands: [])")).contains("save: "));
        assert!(refused(&packed("fresh 5 1\n(commands: [(at: 1, do: Fly)])")).contains("line 1, column 25"));
        assert!(refused("rp2.abc").contains("version 2"));
        // A small code with a very large uncompressed size.
        assert!(refused(&packed(&" ".repeat(SHARE_TEXT_MAX + 1))).contains("too large"));
        assert!(refused(&"a".repeat(SHARE_CODE_MAX + 1)).contains("too large"));
    }

    #[test]
    fn a_run_that_is_too_large_is_rejected() {
        let mut seed = 1_u64;
        let mut noise = || {
            seed = seed
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            seed
        };
        let propose = |number: u64| TimedCommand {
            at: VirtualTime::from_nanos(number >> 30),
            after: 0,
            command: raft_simulator::playground::Command::Propose {
                to: None,
                command: number.to_string(),
            },
        };
        let commands = (0..6_000).map(|_| propose(noise())).collect();
        let shared = Shared {
            begun: Begun::Fresh { nodes: 5, seed: 1 },
            script: script(commands),
        };
        assert!(matches!(shared.code(), Err(ShareError::NoRoom(_))));
    }

    proptest! {
        #[test]
        fn codes_restore_all_commands(
            times in proptest::collection::vec((0..1u64 << 40, 0..3u32, any_command()), 0..20),
        ) {
            let timed = |(nanos, after, command)| TimedCommand { at: VirtualTime::from_nanos(nanos), after, command };
            let mut commands: Vec<TimedCommand> = times.into_iter().map(timed).collect();
            commands.sort_by_key(|timed| (timed.at, timed.after));
            let shared = Shared { begun: Begun::Fresh { nodes: 5, seed: 1 }, script: script(commands) };
            let code = shared.code().unwrap();
            prop_assert_eq!(Shared::parse(&code).unwrap(), shared);
        }
    }
}
