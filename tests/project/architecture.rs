//! Which module may use which, and which modules must not use clocks, threads or files.
//!
//! Cargo only limits whole crates to their dependencies, so this test covers single modules. Test modules
//! are skipped. `clippy.toml` forbids more, but it can't distinguish modules.

mod app;
mod document;
mod source;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use crate::common::listing::list_visible;
use source::{Source, is_workspace_crate, sources_under};

/// A crate, and the rules for its modules.
struct Crate {
    folder: &'static str,
    /// Names that must not occur in the crate.
    never: &'static [&'static str],
    /// Modules that may not use everything in the crate.
    layers: &'static [Layer],
    /// The other modules, or `None` if there can be any others.
    top: Option<&'static [&'static str]>,
}

/// A module, and the paths that it may use: modules of its own crate, such as `storage`, and other
/// crates or their modules, such as `raft_consensus::durable`.
struct Layer {
    module: &'static str,
    may_use: &'static [&'static str],
    /// Names that must not occur in the module.
    never: &'static [&'static str],
}

/// Helpers for plurals and lists. They know nothing about the simulator, so every layer may use them.
const PHRASES: &str = "raft_simulator::explain::phrases";
const CLOCKS: &[&str] = &["Instant", "SystemTime"];
const THREADS: &[&str] = &[
    "thread",
    "crossbeam_channel",
    "Mutex",
    "RwLock",
    "Condvar",
    "mpsc",
];
const SCREENS: &[&str] = &["ratatui", "crossterm"];
const PURE: &[&str] = &[
    "Instant",
    "SystemTime",
    "thread",
    "crossbeam_channel",
    "Mutex",
    "RwLock",
    "Condvar",
    "mpsc",
    "fs",
    "File",
    "net",
    "HashMap",
    "HashSet",
    "RandomState",
    "ratatui",
    "crossterm",
];

const REPEATABLE: &[&str] = &["Instant", "SystemTime", "HashMap", "HashSet"];

const CRATES: &[Crate] = &[
    Crate {
        folder: "crates/consensus",
        never: PURE,
        layers: &[Layer {
            module: "types",
            may_use: &[],
            never: PURE,
        }],
        top: None,
    },
    Crate {
        folder: "crates/linearizability",
        never: PURE,
        layers: &[],
        top: None,
    },
    Crate {
        folder: "crates/syntax",
        never: PURE,
        layers: &[],
        top: None,
    },
    Crate {
        folder: "crates/server",
        never: &[],
        layers: &[
            Layer {
                module: "storage",
                may_use: &[
                    "raft_consensus::durable",
                    "raft_consensus::memory",
                    "raft_consensus::types",
                ],
                never: CLOCKS,
            },
            Layer {
                module: "machine",
                may_use: &[
                    "stderr_log",
                    "storage::real::create_private_file",
                    "raft_consensus::durable",
                    "raft_consensus::types",
                ],
                never: CLOCKS,
            },
            Layer {
                module: "wire",
                may_use: &["raft_consensus::durable", "raft_consensus::types"],
                never: PURE,
            },
            Layer {
                module: "node",
                may_use: &["machine", "storage", "wire", "raft_consensus"],
                never: PURE,
            },
        ],
        top: None,
    },
    Crate {
        folder: "crates/simulator",
        never: REPEATABLE,
        layers: &[
            Layer {
                module: "check",
                may_use: &["raft_consensus::types"],
                never: PURE,
            },
            Layer {
                module: "playground",
                may_use: &[
                    "check",
                    "explain",
                    "linearizability",
                    "raft_consensus",
                    "raft_server::machine",
                    "raft_server::node",
                    "raft_server::storage",
                ],
                never: REPEATABLE,
            },
            Layer {
                module: "explain",
                may_use: &[
                    "check",
                    "playground",
                    "raft_consensus",
                    "raft_server::machine",
                    "raft_server::node",
                ],
                never: PURE,
            },
        ],
        top: Some(&["lib", "compiled", "fuzz"]),
    },
    Crate {
        folder: "crates/system",
        never: SCREENS,
        layers: &[],
        top: None,
    },
    Crate {
        folder: "crates/files",
        never: SCREENS,
        layers: &[
            Layer {
                module: "save",
                may_use: &[
                    "digest",
                    "included",
                    "language",
                    "lesson",
                    "notation",
                    "rehearsal",
                    "teaching::possible::votes",
                    "raft_consensus",
                    "raft_play_syntax",
                    "raft_server::machine",
                    "raft_server::node",
                    "raft_server::storage",
                    "raft_simulator::check",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "recording",
                may_use: &[
                    "raft_consensus::types",
                    "raft_server",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::homework",
                may_use: &[
                    "digest",
                    "included",
                    "language",
                    "lesson",
                    "notation",
                    "player",
                    "rehearsal",
                    "save",
                    "teaching::possible",
                    "raft_consensus",
                    "raft_play_syntax",
                    "raft_server::machine",
                    "raft_simulator::check::Property",
                    "raft_simulator::playground",
                ],
                never: &[
                    "Instant",
                    "SystemTime",
                    "HashMap",
                    "HashSet",
                    "ratatui",
                    "crossterm",
                ],
            },
            Layer {
                module: "digest",
                may_use: &[],
                never: PURE,
            },
            Layer {
                module: "teaching::possible",
                may_use: &[
                    "language",
                    "lesson",
                    "player",
                    "save",
                    "raft_consensus",
                    "raft_server::machine",
                    "raft_simulator::playground",
                    "raft_simulator::playground::MachineVtable",
                    "raft_simulator::playground::ServerNames",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::quiz",
                may_use: &[
                    "save",
                    "teaching::course",
                    "teaching::drill",
                    "teaching::possible",
                    "teaching::without",
                    "raft_consensus",
                    "raft_simulator::fuzz::Random",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::without",
                may_use: &[
                    "included",
                    "language",
                    "lesson",
                    "player",
                    "rehearsal",
                    "save",
                    "teaching::course",
                    "raft_consensus",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::course",
                may_use: &[
                    "included",
                    "lesson",
                    "save",
                    "teaching::drill",
                    "raft_consensus::types",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::drill",
                may_use: &[
                    "language",
                    "save",
                    "raft_consensus",
                    "raft_simulator::fuzz::Random",
                    "raft_simulator::playground",
                    "raft_simulator::playground::ServerNames",
                    "raft_simulator::playground::is_name",
                ],
                never: SCREENS,
            },
            Layer {
                module: "teaching::lecture",
                may_use: &["included", "lesson", "save"],
                never: SCREENS,
            },
            Layer {
                module: "lesson",
                may_use: &[
                    "language",
                    "raft_consensus::types",
                    "raft_simulator::playground",
                    "notation",
                ],
                never: SCREENS,
            },
            Layer {
                module: "language",
                may_use: &[
                    "notation",
                    "raft_consensus",
                    "raft_play_syntax",
                    "raft_server::machine",
                    "raft_simulator::check",
                    "raft_simulator::explain::is_slower_than_usual",
                    "raft_simulator::playground",
                ],
                never: PURE,
            },
            Layer {
                module: "notation",
                may_use: &[
                    "raft_consensus::types",
                    "raft_server::machine",
                    "raft_simulator::playground",
                ],
                never: PURE,
            },
            Layer {
                module: "player",
                may_use: &[
                    "language",
                    "raft_consensus::types",
                    "raft_server::machine",
                    "raft_simulator::playground",
                ],
                never: PURE,
            },
            Layer {
                module: "rehearsal",
                may_use: &[
                    "language",
                    "lesson",
                    "player",
                    "raft_consensus",
                    "raft_server::machine",
                    "raft_simulator::playground",
                    "raft_server::node::ClientAnswer",
                ],
                never: PURE,
            },
        ],
        top: Some(&["lib", "teaching"]),
    },
    Crate {
        folder: "crates/screen",
        never: &[],
        layers: &[],
        top: None,
    },
    Crate {
        folder: "crates/labs",
        never: SCREENS,
        layers: &[
            Layer {
                module: "output",
                may_use: &["raft_play_files::save"],
                never: SCREENS,
            },
            Layer {
                module: "environment",
                may_use: &[],
                never: SCREENS,
            },
            Layer {
                module: "programs",
                may_use: &[
                    "environment",
                    "raft_consensus",
                    "raft_play_syntax::shell",
                    "raft_play_system",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "golab",
                may_use: &[
                    "environment",
                    "included",
                    "raft_consensus::types",
                    "raft_play_files::save",
                    "raft_play_system",
                    "raft_simulator::check",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "lab",
                may_use: &[
                    "programs",
                    "raft_consensus",
                    "raft_play_files::player",
                    "raft_play_files::lesson",
                    "raft_play_files::rehearsal",
                    "raft_play_files::save",
                    "raft_server::machine",
                    "raft_simulator::check",
                    "raft_simulator::fuzz",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
            Layer {
                module: "replay",
                may_use: &[
                    "output",
                    "programs",
                    "raft_consensus",
                    "raft_play_files::digest",
                    "raft_play_files::save",
                    "raft_play_syntax",
                    "raft_simulator::check",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
        ],
        top: Some(&["lib"]),
    },
    Crate {
        folder: "crates/grading",
        never: SCREENS,
        layers: &[Layer {
            module: "grade",
            may_use: &[
                "raft_play_files::digest",
                "raft_play_files::teaching::homework",
                "raft_play_files::save",
                "raft_simulator::playground",
            ],
            never: SCREENS,
        }],
        top: Some(&["lib"]),
    },
    Crate {
        folder: "crates/bench",
        never: SCREENS,
        layers: &[Layer {
            module: "bench",
            may_use: &["raft_consensus", "raft_server", "raft_simulator::playground"],
            never: SCREENS,
        }],
        top: Some(&["lib"]),
    },
    Crate {
        folder: "crates/service",
        never: SCREENS,
        layers: &[
            Layer {
                module: "network",
                may_use: &[],
                never: SCREENS,
            },
            Layer {
                module: "http_server",
                may_use: &["raft_play_system"],
                never: SCREENS,
            },
            Layer {
                module: "http_client",
                may_use: &["raft_play_files::recording"],
                never: SCREENS,
            },
            Layer {
                module: "service",
                may_use: &[
                    "http_server",
                    "raft_consensus",
                    "raft_play_files::recording",
                    "raft_play_files::save::text",
                    "raft_server",
                ],
                never: SCREENS,
            },
            Layer {
                module: "serve",
                may_use: &[
                    "http_client",
                    "http_server",
                    "network",
                    "service",
                    "raft_consensus::memory",
                    "raft_consensus::types",
                    "raft_play_files::save",
                    "raft_play_syntax::shell",
                    "raft_play_system",
                    "raft_server",
                ],
                never: SCREENS,
            },
        ],
        top: Some(&["lib"]),
    },
    Crate {
        folder: "",
        never: &[],
        layers: &[
            Layer {
                module: "experiment",
                may_use: &[
                    "raft_consensus",
                    "raft_play_files::digest",
                    "raft_play_files::language",
                    "raft_play_files::lesson",
                    "raft_play_files::player",
                    "raft_play_files::rehearsal",
                    "raft_play_files::save",
                    "raft_play_files::teaching::possible::votes",
                    "raft_server::machine",
                    "raft_simulator::playground",
                ],
                never: &[
                    "Instant",
                    "SystemTime",
                    "HashMap",
                    "HashSet",
                    "ratatui",
                    "crossterm",
                ],
            },
            Layer {
                module: "words",
                may_use: &["raft_play_syntax::shell", "raft_play_system"],
                never: SCREENS,
            },
            Layer {
                module: "watch",
                may_use: &[
                    "error",
                    "words",
                    "raft_consensus::ReadWay",
                    "raft_consensus::types",
                    "raft_play_files::recording",
                    "raft_play_screen::cluster::observed",
                    "raft_play_screen::state::servers",
                    "raft_play_service::http_client",
                    "raft_play_service::network",
                    "raft_play_service::serve",
                    "raft_play_system",
                    "raft_server",
                    "raft_simulator::playground",
                ],
                never: SCREENS,
            },
        ],
        top: Some(&["lib", "main", "cli", "error"]),
    },
];

/// The folders of the screen. Each uses only those after it.
const SCREEN: [&str; 12] = [
    "hosts",
    "app",
    "activity",
    "workspace",
    "levels",
    "store",
    "export",
    "draw",
    "input",
    "state",
    "describe",
    "cluster",
];

impl Crate {
    fn sources(&self) -> &'static [Source] {
        // Scanning takes seconds, so the tests share the result.
        static SOURCES: LazyLock<BTreeMap<&str, Vec<Source>>> = LazyLock::new(|| {
            let root = Path::new(env!("CARGO_MANIFEST_DIR"));
            let scan = |row: &Crate| (row.folder, sources_under(&root.join(row.folder).join("src")));
            CRATES.iter().map(scan).collect()
        });
        &SOURCES[self.folder]
    }

    /// Names a source file in a finding.
    fn name(&self, source: &Source) -> String {
        let file = Path::new(self.folder).join("src").join(&source.path);
        file.display().to_string()
    }

    fn layer_of(&self, source: &Source) -> Option<&Layer> {
        let path = source.module_path();
        self.layers.iter().find(|layer| is_within(&path, layer.module))
    }
}

fn screen_crate() -> &'static Crate {
    let screen = CRATES.iter().find(|row| row.folder == "crates/screen");
    screen.expect("the screen has its row")
}

/// Fails if there are findings, and prints each on its own line.
#[track_caller]
fn assert_none(findings: &[String]) {
    assert!(findings.is_empty(), "\n{}\n", findings.join("\n"));
}

/// A crate without a row would not be checked.
#[test]
fn every_crate_has_architecture_rules() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("crates");
    let crates = list_visible(folder);
    let names = crates
        .iter()
        .filter(|path| path.is_dir())
        .map(|path| format!("crates/{}", path.file_name().unwrap().display()));
    let unknown: Vec<_> = names
        .filter(|name| CRATES.iter().all(|row| row.folder != name))
        .collect();
    assert_none(&unknown);
}

/// Without the screen, they compile beside it. Cargo itself refuses a way through another crate, because
/// the screen depends on all of those.
#[test]
fn side_products_depend_neither_on_the_screen_nor_on_the_program() {
    let mut findings = Vec::new();
    for name in ["labs", "grading", "service"] {
        let file = format!("crates/{name}/Cargo.toml");
        let manifest = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(&file));
        let manifest = manifest.expect("the manifest can be read");

        let keys: Vec<&str> = manifest
            .lines()
            .filter_map(|line| line.split([' ', '.']).next())
            .collect();
        assert!(keys.contains(&"raft-play-files"), "{file} has another form");
        let forbidden = keys
            .iter()
            .filter(|key| ["raft-play", "raft-play-screen"].contains(key));
        findings.extend(forbidden.map(|key| format!("{file} depends on {key}")));
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn modules_import_only_what_their_layer_allows() {
    let mut findings = Vec::new();
    for row in CRATES {
        for source in row.sources() {
            let Some(layer) = row.layer_of(source) else {
                continue;
            };
            for used in source.used_modules() {
                let is_same_layer = is_within(&used, layer.module);
                let is_allowed = layer.may_use.iter().any(|allowed| is_within(&used, allowed));
                if !is_same_layer && !is_allowed && !is_within(&used, PHRASES) {
                    findings.push(format!("{} uses {}", row.name(source), used.join("::")));
                }
            }
        }
    }
    assert_none(&findings);
}

/// `crate::types::Term` would hide that `Term` comes from another crate.
#[test]
#[ignore = "slow; ./check runs it"]
fn other_crates_are_imported_by_their_names() {
    let mut findings = Vec::new();
    for row in CRATES {
        let root = row
            .sources()
            .iter()
            .find(|source| source.path == Path::new("lib.rs"));
        let foreign_names = root.expect("a crate has a root").names_from_other_crates();

        for source in row.sources() {
            for used in source.used_modules() {
                if !is_workspace_crate(&used[0]) && foreign_names.contains(&used[0].as_str()) {
                    findings.push(format!("{} uses crate::{}", row.name(source), used.join("::")));
                }
            }
        }
    }
    assert_none(&findings);
}

#[test]
fn the_scanner_sees_names_from_other_crates() {
    let text = "
        mod engine;
        pub use engine::Engine;
        pub use raft_consensus as consensus;
        use raft_server::{machine, storage::wal as log};
    ";
    let source = Source::of("lib.rs", text);
    assert_eq!(source.names_from_other_crates(), ["consensus", "machine", "log"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn modules_use_no_forbidden_names() {
    let mut findings = Vec::new();
    for row in CRATES {
        for source in row.sources() {
            let forbidden = row.layer_of(source).map_or(row.never, |layer| layer.never);
            for name in source.names_among(forbidden) {
                findings.push(format!("{} uses {name}", row.name(source)));
            }
        }
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn screen_modules_import_only_lower_layers() {
    let place = |module: &str| SCREEN.iter().position(|folder| *folder == module);
    let screen = screen_crate();
    let mut findings = Vec::new();
    for source in screen.sources() {
        let name = screen.name(source);
        let Some(source_position) = place(&source.module()) else {
            assert!(
                ["lib", "testing"].contains(&&*source.module()),
                "{name} is in no folder"
            );
            continue;
        };
        let used = source.used_modules();
        let upwards = used
            .iter()
            .filter(|used| place(&used[0]).is_some_and(|used_position| used_position < source_position));
        findings.extend(upwards.map(|used| format!("{name} uses crate::{}", used.join("::"))));
        let forbidden = match source_position {
            0 => &[],
            _ if Some(source_position) > place("draw") || source.module() == "levels" => SCREENS,
            _ => &["crossterm"][..],
        };
        findings.extend(
            source
                .names_among(forbidden)
                .iter()
                .map(|used| format!("{name} uses {used}")),
        );
    }
    assert_none(&findings);
}

/// They would work out a second account of the run.
#[test]
#[ignore = "slow; ./check runs it"]
fn panes_and_levels_read_no_trace_events() {
    let screen = screen_crate();

    let mut findings = Vec::new();
    for source in screen.sources() {
        if ["activity", "levels", "describe", "draw"].contains(&&*source.module()) {
            let names = source.names_among(&["TraceEvent"]).into_iter();
            findings.extend(names.map(|used| format!("{} uses {used}", screen.name(source))));
        }
    }
    assert_none(&findings);
}

/// A pane reads what to draw from `state/shown.rs`. Otherwise each activity would spread over all panes.
#[test]
#[ignore = "slow; ./check runs it"]
fn panes_do_not_ask_for_the_course() {
    const QUESTIONS: [&str; 5] = [
        "course",
        "course_vocabulary",
        "CourseWord",
        "IntroducedVocabulary",
        "Panel",
    ];
    // These choose between the playground's screen and the course's, or draw the course's own panel.
    let is_exempt = |source: &Source| {
        let path = source.module_path();
        let is_course_panel = path.iter().any(|module| module == "course");
        is_course_panel || path == ["draw"] || path == ["hosts", "page"]
    };

    let screen = screen_crate();
    let mut findings = Vec::new();
    for source in screen.sources() {
        let draws = ["draw", "export", "hosts::page"].map(|module| is_within(&source.module_path(), module));
        if !draws.contains(&true) || is_exempt(source) {
            continue;
        }

        // The page's buttons get their labels from the module `state::course`.
        for pair in source.words().windows(2) {
            if QUESTIONS.contains(&pair[0]) && pair[1] != "::" || pair[0] == "CourseWord" {
                findings.push(format!("{} uses {}", screen.name(source), pair[0]));
            }
        }
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_playground_uses_threads_only_in_its_host_module() {
    let mut findings = Vec::new();
    let simulator = CRATES.iter().find(|row| row.folder == "crates/simulator");
    let simulator = simulator.expect("the simulator has its row");
    for source in simulator.sources() {
        if source.module() == "playground" && !source.path.starts_with("playground/host") {
            for name in source.names_among(THREADS) {
                findings.push(format!("{} uses {name}", simulator.name(source)));
            }
        }
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_module_is_assigned_to_a_layer() {
    let mut unknown = Vec::new();
    for row in CRATES {
        let Some(top) = row.top else {
            continue;
        };
        for source in row.sources() {
            if row.layer_of(source).is_none() && !top.contains(&source.module().as_str()) {
                unknown.push(row.name(source));
            }
        }
    }
    assert_none(&unknown);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_source_file_is_named_mod_rs() {
    let mut findings = Vec::new();
    for row in CRATES {
        let sources = row.sources();
        let named_mod = sources.iter().filter(|source| source.path.ends_with("mod.rs"));
        findings.extend(named_mod.map(|source| row.name(source)));
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn figure_2_reaches_the_extensions_only_through_their_hooks() {
    let sources = CRATES[0].sources();
    let inside = |folder| {
        sources
            .iter()
            .filter(move |source| source.path.starts_with(folder))
    };
    let hidden: Vec<&str> = inside("extensions")
        .flat_map(|source| source.functions_after(&["fn"]))
        .collect();

    let calls = |source| {
        [
            Source::functions_after(source, &["self", "."]),
            Source::functions_after(source, &["Self", "::"]),
        ]
        .concat()
    };
    let called: Vec<&str> = inside("figure2").flat_map(calls).collect();
    assert!(
        hidden.contains(&"serve_confirmed_reads")
            && called.contains(&"on_commit_index_advanced")
            && called.contains(&"report_ignored_message")
    );

    let direct = called.into_iter().filter(|name| hidden.contains(name));
    assert_none(&direct.map(str::to_owned).collect::<Vec<_>>());
}

fn is_within(used: &[String], allowed: &str) -> bool {
    let allowed: Vec<_> = allowed.split("::").collect();
    used.len() >= allowed.len() && used.iter().zip(allowed).all(|(used, allowed)| used == allowed)
}

/// The scanner finds all forms of paths. It ignores comments, strings and tests.
#[test]
fn the_scanner_finds_paths_outside_comments_strings_and_tests() {
    let text = r##"
        //! crate::comment
        use crate::types::{Term, disk};
        use crate::{node::Node, storage::{wal::Wal, Other}};
        use super::super::check as oracle;
        use raft_consensus::{Raft, types::Entry};
        use ::raft_server as server;
        use serde::Serialize;
        /* crate::block /* crate::nested */ */
        const TEXT: &str = "crate::string";
        const RAW: &str = r#"crate::raw " "#;
        const QUOTE: char = '"';
        fn life<'a>(map: &'a std::collections::HashMap<u8, crate::machine::Kv>) {}
        #[cfg(test)]
        mod tests {
            use crate::ui::App;
            fn nested() { let _ = "}"; }
        }
        fn after() { crate::wire::decode(); }
    "##;
    let source = Source::of("consensus/raft.rs", text);
    let mut used: Vec<_> = source.used_modules().iter().map(|path| path.join("::")).collect();
    used.sort();
    assert_eq!(
        used,
        [
            "check",
            "machine::Kv",
            "node::Node",
            "raft_consensus::Raft",
            "raft_consensus::types::Entry",
            "raft_server",
            "storage::Other",
            "storage::wal::Wal",
            "types::Term",
            "types::disk",
            "wire::decode"
        ]
    );
    assert_eq!(source.names_among(PURE), ["HashMap"]);
    assert_eq!(Source::of("node.rs", "use super::ui;").used_modules(), [["ui"]]);
    assert_eq!(Source::of("lib.rs", "pub mod ui;").module(), "lib");
}
