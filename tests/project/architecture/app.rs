//! The parts of the screen's `App`: what each may use, and how large it may become.
//!
//! A method call needs no import. So these tests also read the calls of `App`'s methods, and keep the
//! name `App` out of its parts.

use std::collections::{BTreeMap, BTreeSet};

use super::source::Source;
use super::{assert_none, is_within, screen_crate};

/// Each part, lowest first, with the other parts that it may use. The remaining modules of `app` make up
/// `App` itself and its callers, and may use all parts.
const PARTS: [(&str, &[&str]); 6] = [
    ("workspace", &[]),
    ("activity", &["workspace"]),
    ("app::handlers", &["workspace"]),
    (
        "app::activity_handlers",
        &["workspace", "activity", "app::handlers"],
    ),
    (
        "app::navigator",
        &["workspace", "activity", "app::handlers", "app::activity_handlers"],
    ),
    ("app::windows", &["workspace", "app::handlers"]),
];

/// For each module, the modules that it uses.
type ModuleGraph = BTreeMap<String, BTreeSet<String>>;

/// Returns the node of the graph that contains a path in `app`, e.g. `keys` or `handlers::travel`.
///
/// `navigator` and `windows` are one node each, because their files call each other.
fn find_node(path: &[String]) -> Option<String> {
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    match path[..] {
        ["app", folder @ ("handlers" | "activity_handlers"), module, ..] => {
            Some(format!("{folder}::{module}"))
        }
        ["app", module, ..] if module.starts_with(char::is_lowercase) => Some(module.to_owned()),
        ["app"] => Some("app".to_owned()),
        _ => None,
    }
}

/// Connects the modules of `app` by their imports, and by their calls of `App`'s methods.
fn build_module_graph(sources: &[Source]) -> ModuleGraph {
    let mut node_of_method = BTreeMap::new();
    for source in sources {
        if let Some(node) = find_node(&source.module_path()) {
            for method in source.methods_of("App") {
                node_of_method.insert(method, node.clone());
            }
        }
    }

    let mut graph = ModuleGraph::new();
    for source in sources {
        let Some(node) = find_node(&source.module_path()) else {
            continue;
        };

        let mut calls = source.functions_after(&["app", "."]);
        if !source.methods_of("App").is_empty() {
            calls.extend(source.functions_after(&["self", "."]));
            calls.extend(source.functions_after(&["Self", "::"]));
        }
        let called = calls
            .iter()
            .filter_map(|method| node_of_method.get(method).cloned());

        let imports = source.used_modules();
        let imported = imports.iter().filter_map(|path| find_node(path));

        let other_nodes = called.chain(imported).filter(|used| *used != node);
        graph.entry(node.clone()).or_default().extend(other_nodes);
    }
    graph
}

/// Returns the modules from which a path leads back to themselves.
fn find_modules_in_cycles(graph: &ModuleGraph) -> Vec<String> {
    let mut modules = Vec::new();
    for (module, used) in graph {
        let mut reached = BTreeSet::new();
        let mut pending: Vec<&String> = used.iter().collect();
        while let Some(next) = pending.pop() {
            let is_new = reached.insert(next);
            if is_new {
                pending.extend(graph.get(next).into_iter().flatten());
            }
        }

        if reached.contains(module) {
            modules.push(module.clone());
        }
    }
    modules
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_part_of_the_app_uses_only_its_lower_parts() {
    let mut findings = Vec::new();
    for (part, may_use) in PARTS {
        let sources = screen_crate().sources().iter();
        let sources: Vec<_> = sources
            .filter(|source| is_within(&source.module_path(), part))
            .collect();
        assert!(!sources.is_empty(), "{part} has moved");

        for source in sources {
            let file = source.path.display();
            for used in source.used_modules() {
                // A bare `app` comes from `pub(super)`.
                let is_part_of_app =
                    ["app", "activity", "workspace"].contains(&used[0].as_str()) && used != ["app"];
                let is_allowed = may_use
                    .iter()
                    .chain([&part])
                    .any(|allowed| is_within(&used, allowed));
                if is_part_of_app && !is_allowed {
                    findings.push(format!("{file} uses {}", used.join("::")));
                }
            }
            if source.words().contains(&"App") {
                findings.push(format!("{file} uses App"));
            }
        }
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_modules_of_the_app_form_no_cycle() {
    let graph = build_module_graph(screen_crate().sources());
    assert!(graph["keys"].contains("dispatch"), "a call was missed");
    assert!(
        graph["dispatch"].contains("handlers::travel"),
        "an import was missed"
    );

    assert_none(&find_modules_in_cycles(&graph));
}

/// Returns the number of a type's methods in each file that has some.
fn count_methods_by_file(type_name: &str) -> Vec<usize> {
    let counts = screen_crate()
        .sources()
        .iter()
        .map(|source| source.methods_of(type_name).len());
    counts.filter(|count| *count > 0).collect()
}

/// Every method can reach all fields of its type. A new handler should be a function instead.
#[test]
#[ignore = "slow; ./check runs it"]
fn the_app_and_its_parts_have_few_methods() {
    for (name, limit) in [("App", 110), ("Workspace", 60), ("Navigator", 60)] {
        let total: usize = count_methods_by_file(name).iter().sum();
        assert!((1..=limit).contains(&total), "{name} has {total} methods");
    }

    let file_count = count_methods_by_file("App").len();
    assert!(file_count <= 10, "App has methods in {file_count} files");
}

#[test]
fn a_cycle_of_method_calls_is_found() {
    let sources = [
        Source::of("app/keys.rs", "impl App { fn press(&self) { self.update(); } }"),
        Source::of(
            "app/dispatch.rs",
            "impl App { fn update(&self) { self.click(); } }",
        ),
        Source::of(
            "app/pointer.rs",
            "impl App { fn click(&self) { self.update(); } }",
        ),
    ];
    let graph = build_module_graph(&sources);
    assert_eq!(find_modules_in_cycles(&graph), ["dispatch", "pointer"]);
}

#[test]
fn the_scanner_finds_only_the_inherent_methods_of_a_type() {
    let text = "
        fn free(app: &App, run: impl Fn(&App)) { fn inner() {} }
        impl<W> App<W> { pub fn open(&self) { fn nested() {} } const fn runs(&self) {} }
        impl Drop for App { fn drop(&mut self) {} }
        impl Other { fn other(&self, app: App) {} }
    ";
    assert_eq!(Source::of("app.rs", text).methods_of("App"), ["open", "runs"]);
}
