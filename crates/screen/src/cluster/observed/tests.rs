use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use raft_consensus::Event;
use raft_consensus::types::{LogPosition, NodeId};
use raft_play_files::save::SaveFolders;
use raft_server::machine::KeyValue;
use raft_server::{Client, Cluster, JournalPage};
use raft_simulator::explain::story::unstyled_sentence_text;

use super::*;
use crate::app::{App, Start};
use crate::cluster::speed::Speed;
use crate::input::keymap;
use crate::state::action::{Action, DialogKind};
use crate::state::servers::Servers;
use crate::state::view::{Overlay, Pace};
use crate::store::files::ScreenFiles;

/// Longer than anything takes that does not hang.
const TIMEOUT: Duration = Duration::from_secs(60);

const RECORDING_ATTEMPTS: usize = 3;

/// Polls a server's journal until the page after this position arrives.
fn read_journal_page(client: &Client, after: u64) -> JournalPage {
    let mut page = pin!(client.journal(after));
    let started_at = Instant::now();
    loop {
        if let Poll::Ready(page) = page.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return page.unwrap();
        }
        assert!(started_at.elapsed() < TIMEOUT, "no page");
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Records a cluster in this process that gets a value, and then another leader.
fn record_leader_change() -> Vec<Observation> {
    (0..RECORDING_ATTEMPTS)
        .find_map(|_| try_record_leader_change())
        .expect("a leader commits a value, and transfers its leadership")
}

/// Returns `None` if the write or the transfer fails. The servers run in real time, so on a busy
/// machine an election can interrupt either.
fn try_record_leader_change() -> Option<Vec<Observation>> {
    let cluster = Cluster::local(3, KeyValue::default).unwrap();
    cluster.wait_for_leader();
    let clients: Vec<Client> = cluster
        .servers()
        .iter()
        .map(raft_server::Server::client)
        .collect();

    // Read the initial state of each server.
    let mut reports = Vec::new();
    let mut journal_positions = Vec::new();
    let mut start_nanos = 0;
    for client in &clients {
        let page = read_journal_page(client, 0);
        start_nanos = page.now.max(start_nanos);
        journal_positions.push(page.next);
        let state = page.state.expect("the first page has the state");
        reports.push((page.now, Observed::State(page.id, page.incarnation, state)));
    }

    // Write a value, and wait until all servers know another leader.
    let leader = cluster.wait_for_leader();
    leader.propose_command("x=1").wait().ok()?;
    leader.step_down().wait().ok()?;
    let old_leader = leader.id();
    let has_new_leader =
        |status: &raft_server::Status| status.leader.is_some_and(|leader| leader != old_leader);
    for client in &clients {
        client.watch().wait_for(has_new_leader, TIMEOUT)?;
    }

    // Read the steps that the servers have taken meanwhile.
    for (client, position) in clients.iter().zip(journal_positions) {
        let page = read_journal_page(client, position);
        assert!(page.state.is_none() && !page.steps.is_empty());
        for step in page.steps {
            reports.push((step.at, Observed::Step(page.id, Box::new(step))));
        }
    }
    cluster.shutdown();

    // The states were read one after the other, so times count from the last one.
    let mut observations: Vec<_> = reports
        .into_iter()
        .map(|(nanos, report)| Observation {
            at: VirtualTime::from_nanos(nanos.saturating_sub(start_nanos)),
            what: report,
        })
        .collect();
    observations.sort_by_key(|observation| observation.at);
    Some(observations)
}

/// Runs a recording to its end, and returns the story and the violated properties.
fn play_to_end(recording: Vec<Observation>) -> (Vec<String>, Vec<Property>) {
    let mut world = ObservedWorld::recorded(recording);
    while world.step() || world.is_halted() {
        world.go_on();
    }
    let story = world
        .drain_narrated_lines()
        .into_iter()
        .map(|(line, _)| line.short);
    (story.collect(), world.broken().collect())
}

#[test]
fn recording_is_narrated_and_checks_detect_second_leader() {
    let mut recording = record_leader_change();
    let (story, broken) = play_to_end(recording.clone());
    let has_line_with = |text: &str| story.iter().any(|line| line.contains(text));
    assert!(has_line_with("x=1") && has_line_with("commits"), "{story:#?}");
    assert!(has_line_with("leads term"), "{story:#?}");
    assert!(broken.is_empty(), "{broken:?}\n{story:#?}");

    // The same run, but another server also claims to lead the last term.
    let last_leader = recording
        .iter()
        .rev()
        .find_map(|observation| match &observation.what {
            Observed::Step(id, step) if step.summary.role == RoleName::Leader => {
                Some((*id, step.summary.term))
            }
            _ => None,
        });
    let (leader, term) = last_leader.expect("a server leads");
    let follower = recording
        .iter_mut()
        .rev()
        .find_map(|observation| match &mut observation.what {
            Observed::Step(id, step) if *id != leader && step.summary.term == term => Some(step),
            _ => None,
        });
    follower.expect("a follower").summary.role = RoleName::Leader;
    let (_, broken) = play_to_end(recording);
    assert!(broken.contains(&Property::ElectionSafety));
}

/// A server can refuse the command of the user, and then append that of another client.
#[test]
fn a_refused_command_is_not_mistaken_for_a_later_one() {
    let mut recording = record_leader_change();
    let is_step = |observation: &Observation| matches!(observation.what, Observed::Step(..));
    let first_step = recording.iter().position(is_step).expect("a step");
    let time = recording[first_step].at;

    // Whichever server leads, the command was for it.
    let refused = (1..=3).flat_map(|id| {
        let command = Command::Propose {
            to: Some(NodeId::new(id)),
            command: "secret=two".to_owned(),
        };
        let failed = Observed::Failed {
            command: command.clone(),
            outcome: "secret=two was refused".to_owned(),
            reason: "a reason".to_owned(),
        };
        [Observed::Commanded(command), failed]
    });
    let refused: Vec<_> = refused
        .map(|report| Observation {
            at: time,
            what: report,
        })
        .collect();
    recording.splice(first_step..first_step, refused);

    let (story, _) = play_to_end(recording);
    let count_lines_with = |text: &str| story.iter().filter(|line| line.contains(text)).count();
    assert_eq!(count_lines_with("you propose secret=two"), 3, "{story:#?}");
    assert_eq!(count_lines_with("secret=two was refused"), 3, "{story:#?}");
    assert_eq!(count_lines_with("secret=two"), 6, "{story:#?}");
    assert!(count_lines_with(" x=1") > 1, "{story:#?}");
}

/// A server that was cut off repeats its requests, and the others their refusals.
#[test]
fn repeated_step_is_narrated_once() {
    let mut recording = record_leader_change();
    let first_step = recording.iter().find_map(|observation| match &observation.what {
        Observed::Step(id, step) => Some((*id, step.clone())),
        _ => None,
    });
    let (id, mut step) = first_step.expect("a step");
    let end = recording.last().expect("steps").at;

    // Repeat a rejection three times in quick succession, and once much later.
    step.write = None;
    step.events = vec![Event::CheckFailed {
        leader: NodeId::new(9),
        previous: LogPosition::default(),
        own: None,
        hint: LogPosition::default(),
    }];
    for second in [1, 2, 3, 20] {
        recording.push(Observation {
            at: VirtualTime::from_nanos(end.nanos() + second * 1_000_000_000),
            what: Observed::Step(id, step.clone()),
        });
    }

    let (story, _) = play_to_end(recording);
    let repeated = story.iter().filter(|line| line.contains("rejects"));
    assert_eq!(repeated.count(), 2, "{story:#?}");
}

#[test]
fn headline_says_no_leader_only_if_a_majority_knows_of_none() {
    let recording = record_leader_change();
    let state = recording.iter().find_map(|observation| match &observation.what {
        Observed::State(_, incarnation, state) => Some((*incarnation, state.clone())),
        _ => None,
    });
    let (incarnation, mut state) = state.expect("a state");
    state.summary.role = RoleName::Follower;
    state.summary.term = raft_consensus::types::Term::new(70);

    for (reachable, leader, expected) in [
        (
            &[2][..],
            Some(1),
            "S2 reports that S1 leads term 70, but this screen can't reach S1.",
        ),
        (
            &[2, 3],
            Some(1),
            "S2 reports that S1 leads term 70, but this screen can't reach S1.",
        ),
        (
            &[2],
            None,
            "The leader is unknown, because this screen reaches too few voters.",
        ),
        (&[2, 3], None, "No leader."),
    ] {
        state.summary.leader = leader.map(NodeId::new);
        let observe = |id| Observation {
            at: VirtualTime::default(),
            what: if reachable.contains(&id) {
                Observed::State(NodeId::new(id), incarnation, state.clone())
            } else {
                Observed::Unreachable(NodeId::new(id), "no answer".to_owned())
            },
        };
        let files = ScreenFiles::for_real_cluster(SaveFolders::here(), String::new());
        let world = ObservedWorld::recorded([2, 3, 1].map(observe).into());
        let mut app = App::from_open_cluster(world.into(), files, Start::default());
        app.tick(Duration::from_millis(100));

        let headline = unstyled_sentence_text(&app.frame_input().describe_situation());
        assert!(headline.starts_with(expected), "{headline}");
    }
}

/// The keys, the key bar and the commands must not offer what a real cluster refuses.
#[test]
fn the_screen_offers_only_what_is_possible() {
    let files = ScreenFiles::for_real_cluster(SaveFolders::here(), String::new());
    let start = Start {
        speed: Some(Speed::Max),
        ..Start::default()
    };
    let world = ObservedWorld::recorded(record_leader_change());
    let mut app = App::from_open_cluster(world.into(), files, start);

    let all_keys = keymap::help();
    for (servers, proposes) in [(Servers::Live, true), (Servers::Recorded, false)] {
        let keys = keymap::help_for(servers);
        let offers = |text: &str| keys.iter().any(|hint| hint.what.contains(text));
        assert!(all_keys.iter().any(|hint| hint.what.contains("crash")) && !offers("crash"));
        assert!(!offers("partition") && !offers("workload") && offers("beginning"));
        assert_eq!(offers("write"), proposes, "{servers:?}");
    }
    app.update(Action::Ask(DialogKind::Palette("")));
    let Some(Overlay::Palette(palette)) = &app.frame_input().view.overlay else {
        panic!("no palette")
    };
    let names: Vec<&str> = palette.candidates.iter().map(|row| row.words.as_str()).collect();
    assert!(
        names.contains(&"home") && !names.contains(&"propose TEXT"),
        "{names:?}"
    );
    app.update(Action::Back);

    // It plays to its end, and pauses there.
    for _ in 0..1_000 {
        app.tick(Duration::from_millis(100));
    }
    assert_eq!(app.frame_input().view.pace, Pace::Paused);
    let toast_text = |app: &App| {
        app.frame_input()
            .view
            .toast
            .as_ref()
            .map(|toast| toast.text.clone())
    };
    app.update(Action::ToggleRun);
    assert!(toast_text(&app).unwrap().contains("Home goes to the beginning"));
    app.update(Action::Ask(DialogKind::Partition));
    assert!(toast_text(&app).unwrap().contains("This is a recording"));
    assert!(app.frame_input().view.overlay.is_none());
}
