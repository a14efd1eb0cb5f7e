//! Checks that work is saved, whichever two things the user opens in a row. The tests of the web
//! page include this file, too.

use std::time::Duration;

use raft_play_files::save::{self, SavedRun};
use raft_play_screen::app::App;
use raft_play_screen::cluster::story::TimeDirection;
use raft_play_screen::state::action::Action;
use raft_play_screen::state::opening::Opening;

pub(crate) type Screen = App;

/// A platform on which the program runs. Its default value has an empty storage.
pub(crate) trait Host: Default {
    /// Starts a new cluster, which is saved automatically.
    fn start(&self) -> Screen;

    /// Returns the texts of all saves.
    fn saves(&self) -> Vec<String>;
}

/// Returns examples of the things that a user can open.
fn openings() -> [Opening; 10] {
    let run = SavedRun::from(save::parse("(nodes: 3)", "three").expect("it is valid"));
    [
        Opening::New(Some(3), None),
        Opening::Name("split-vote".to_owned()),
        Opening::Code(run.code().expect("it is short")),
        Opening::Run(Box::new(run)),
        Opening::Name("task two-down".to_owned()),
        Opening::Lecture("election".to_owned(), (1, 1)),
        Opening::Course(Some("majority".to_owned())),
        Opening::Quiz("1".parse().ok(), 1),
        Opening::Without(raft_consensus::Rule::OneVotePerTerm),
        Opening::Logs("1 1 / 1 / 1".parse().expect("they are valid"), None),
    ]
}

/// For each pair of openings, opens one after the other, and adds a bookmark and a crash to each.
/// Asserts that both runs are saved, whether the user then turns the page, quits or is killed.
pub(crate) fn no_pair_loses_work<H: Host>() {
    for (first, second) in openings()
        .iter()
        .flat_map(|first| openings().map(|second| (first, second)))
    {
        for end in ["PgDn", "quit", "kill"] {
            let host = H::default();
            let mut app = host.start();
            for (opening, server) in [(first.clone(), 2), (second.clone(), 3)] {
                app.open(opening).expect("it opens");
                app.update(Action::Words(format!("bookmark mark-{server}")));
                app.update(Action::Words(format!("crash {server}")));
            }

            match end {
                "PgDn" => app.update(Action::TurnNotes(TimeDirection::Forward)),
                "quit" => drop(app.leave().expect("it saves")),
                _ => {}
            }
            if end != "quit" {
                app.tick(Duration::from_secs(2));
            }
            drop(app);

            let saves = host.saves();
            for server in [2, 3] {
                let contains_work = |text: &String| {
                    text.contains(&format!("mark-{server}")) && text.contains(&format!("do: Crash({server})"))
                };
                assert!(
                    saves.iter().any(contains_work),
                    "S{server}: {first:?}, {second:?}, {end}"
                );
            }
        }
    }
}
