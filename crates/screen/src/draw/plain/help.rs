//! The greeting and the help of the prompt.

use super::Printout;
use crate::describe::situation::servers;
use crate::input::palette::{self, Scope};
use crate::state::view::Scene;

/// The lines that a first session needs, besides a write.
const FIRST_LINES: [(&str, &str); 12] = [
    (
        "crash 3, restart 3",
        "stop or start a server; `leader` names the leader",
    ),
    ("partition 4,5", "separate these servers from the others"),
    ("heal", "end the partition"),
    ("status, node 3", "print all servers, or one in detail"),
    ("why", "explain the last outcome"),
    ("zoom story", "print all that has happened"),
    ("undo, redo", "take back the last command, or give it again"),
    ("wait 1s", "let more time pass"),
    (
        "pause, next, run",
        "stop time, go on by one event, or end the pause",
    ),
    (
        "save NAME, open NAME",
        "save or open a cluster; `open` alone lists them",
    ),
    ("help commands", "list all commands; `help WORD` searches them"),
    ("quit", "save as `last` and leave, as Ctrl-D does"),
];

pub(crate) const FOR_TASKS: &str = "`grade` lists your goals, `answer 1 TEXT` answers a question, and `hand-in` saves \
    your solution. Unless you `pause`, each command uses up to 2 s of the task's time.";

/// Names a cluster that has just been opened.
pub(crate) fn greet(scene: &Scene<'_>, is_first: bool, out: &mut Printout) {
    let cluster = format!(
        "{}, seed {}.",
        servers(scene.snapshot.nodes.len()),
        scene.snapshot.seed
    );
    let advice = match (is_first, &scene.view.title) {
        (false, _) => String::new(),
        (true, Some(_)) => "`help` lists the commands.".to_owned(),
        (true, None) => {
            let example = (scene.story.played().example)(1);
            format!("Try `write {example}`, `crash leader`, `status` or `help`.")
        }
    };

    let title = scene
        .view
        .title
        .as_ref()
        .map(|title| format!("{title}: "))
        .unwrap_or_default();
    out.say(&format!("{title}{cluster} {advice}"));
}

pub(crate) fn print(search: Option<&str>, scope: &Scope<'_>, out: &mut Printout) {
    let Some(search) = search else {
        let write = format!("write {}", (scope.played.example)(1));
        let rows = [(
            write.as_str(),
            "send it to the leader; a server's number can come first",
        )]
        .into_iter()
        .chain(FIRST_LINES);
        out.say("After each command, time runs until the cluster has settled, for up to 2 s.");
        return out.table(rows.map(|(line, effect)| vec![line.to_owned(), effect.to_owned()]));
    };

    let found = palette::found(search, &[], scope);
    if found.is_empty() {
        out.say("No command matches. `help commands` lists all");
    }
    out.table(found.into_iter().map(|hint| vec![hint.keys, hint.what]));
}
