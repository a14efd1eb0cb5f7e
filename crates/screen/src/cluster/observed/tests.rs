use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use raft_consensus::Event;
use raft_consensus::types::LogPosition;
use raft_play_files::save::Shelf;
use raft_server::machine::KeyValue;
use raft_server::{Client, Cluster, JournalPage};

use super::*;
use crate::app::{App, Start};
use crate::cluster::speed::Speed;
use crate::input::keymap;
use crate::state::action::{Action, Question};
use crate::state::servers::Servers;
use crate::state::view::{Overlay, Pace};
use crate::store::observed::ObservedDesk;

/// Longer than anything takes that does not hang.
const TIMEOUT: Duration = Duration::from_secs(60);

fn read(client: &Client, after: u64) -> JournalPage {
    let mut page = pin!(client.journal(after));
    let begun = Instant::now();
    loop {
        if let Poll::Ready(page) = page.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return page.unwrap();
        }
        assert!(begun.elapsed() < TIMEOUT, "no page");
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Records a cluster in this process that gets a value, and then another leader.
fn recording() -> Vec<Observation> {
    let cluster = Cluster::local(3, KeyValue::default).unwrap();
    cluster.wait_for_leader();
    let clients: Vec<Client> = cluster
        .servers()
        .iter()
        .map(raft_server::Server::client)
        .collect();
    let (mut observations, mut after) = (Vec::new(), Vec::new());
    let mut begun = 0;
    for client in &clients {
        let page = read(client, 0);
        begun = page.now.max(begun);
        after.push(page.next);
        let state = page.state.expect("the first page has the state");
        let what = Observed::State(page.id, page.incarnation, state);
        observations.push((page.now, what));
    }
    let leader = cluster.wait_for_leader();
    leader.propose_command("x=1").wait().unwrap();
    leader.step_down().wait().unwrap();
    let old = leader.id();
    let is_over = |status: &raft_server::Status| status.leader.is_some_and(|leader| leader != old);
    for client in &clients {
        client.watch().wait_for(is_over, TIMEOUT).expect("another leader");
    }
    for (client, after) in clients.iter().zip(after) {
        let page = read(client, after);
        assert!(page.state.is_none() && !page.steps.is_empty());
        let steps = page.steps.into_iter();
        observations.extend(steps.map(|step| (step.at, Observed::Step(page.id, Box::new(step)))));
    }
    cluster.shutdown();
    // The states were read one after the other, so they count from the last one.
    let since = |at: u64| VirtualTime::from_nanos(at.saturating_sub(begun));
    let observations = observations
        .into_iter()
        .map(|(at, what)| Observation { at: since(at), what });
    let mut observations: Vec<_> = observations.collect();
    observations.sort_by_key(|observation| observation.at);
    observations
}

/// Runs a recording to its end, and returns the story and the violated properties.
fn play(recording: Vec<Observation>) -> (Vec<String>, Vec<Property>) {
    let mut world = ObservedWorld::recorded(recording);
    while world.step() || world.is_halted() {
        world.go_on();
    }
    let story = world.drain_story().into_iter().map(|line| line.short);
    (story.collect(), world.broken().collect())
}

#[test]
fn a_recording_tells_what_happened_and_its_checks_notice_a_second_leader() {
    let mut recording = recording();
    let (story, broken) = play(recording.clone());
    let has = |text: &str| story.iter().any(|line| line.contains(text));
    assert!(has("x=1") && has("commits"), "{story:#?}");
    assert!(has("leads term"), "{story:#?}");
    assert!(broken.is_empty(), "{broken:?}\n{story:#?}");

    // The same run, but another server also claims to lead the last term.
    let led = recording
        .iter()
        .rev()
        .find_map(|observation| match &observation.what {
            Observed::Step(id, step) if step.summary.role == RoleName::Leader => {
                Some((*id, step.summary.term))
            }
            _ => None,
        });
    let (leader, term) = led.expect("a server leads");
    let follower = recording
        .iter_mut()
        .rev()
        .find_map(|observation| match &mut observation.what {
            Observed::Step(id, step) if *id != leader && step.summary.term == term => Some(step),
            _ => None,
        });
    follower.expect("a follower").summary.role = RoleName::Leader;
    assert!(play(recording).1.contains(&Property::ElectionSafety));
}

/// A server can refuse the command of the user, and then append that of another client.
#[test]
fn a_refused_command_is_not_mistaken_for_a_later_one() {
    let mut recording = recording();
    let is_step = |observation: &Observation| matches!(observation.what, Observed::Step(..));
    let first = recording.iter().position(is_step).expect("a step");
    let at = recording[first].at;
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
    let refused: Vec<_> = refused.map(|what| Observation { at, what }).collect();
    recording.splice(first..first, refused);
    let (story, _) = play(recording);
    let is_about = |text: &str| story.iter().filter(|line| line.contains(text)).count();
    assert_eq!(is_about("you propose secret=two"), 3, "{story:#?}");
    assert_eq!(is_about("secret=two was refused"), 3, "{story:#?}");
    assert_eq!(is_about("secret=two"), 6, "{story:#?}");
    assert!(is_about(" x=1") > 1, "{story:#?}");
}

/// A server that was cut off repeats its requests, and the others their refusals.
#[test]
fn a_repeated_step_is_told_once() {
    let step = |recording: &[Observation]| {
        let refusal = |observation: &Observation| match &observation.what {
            Observed::Step(id, step) => Some((*id, step.clone())),
            _ => None,
        };
        recording.iter().find_map(refusal).expect("a step")
    };
    let mut recording = recording();
    let (id, mut step) = step(&recording);
    let last = recording.last().expect("steps").at;
    step.write = None;
    step.events = vec![Event::CheckFailed {
        leader: NodeId::new(9),
        previous: LogPosition::default(),
        own: None,
        hint: LogPosition::default(),
    }];
    for second in [1, 2, 3, 20] {
        let at = VirtualTime::from_nanos(last.nanos() + second * 1_000_000_000);
        let what = Observed::Step(id, step.clone());
        recording.push(Observation { at, what });
    }
    let (story, _) = play(recording);
    let repeated = story.iter().filter(|line| line.contains("rejects"));
    assert_eq!(repeated.count(), 2, "{story:#?}");
}

/// The keys, the key bar and the commands must not offer what a real cluster refuses.
#[test]
fn the_screen_offers_only_what_is_possible() {
    let desk = ObservedDesk {
        store: Shelf::here(),
        farewell: String::new(),
    };
    let start = Start {
        speed: Some(Speed::Max),
        ..Start::default()
    };
    let world = ObservedWorld::recorded(recording());
    let mut app = crate::app::start::observing(world, desk, start);
    let all = keymap::help();
    for (servers, proposes) in [(Servers::Live, true), (Servers::Recorded, false)] {
        let keys = keymap::help_for(servers);
        let offers = |text: &str| keys.iter().any(|hint| hint.what.contains(text));
        assert!(all.iter().any(|hint| hint.what.contains("crash")) && !offers("crash"));
        assert!(!offers("partition") && !offers("workload") && offers("beginning"));
        assert_eq!(offers("write"), proposes, "{servers:?}");
    }
    app.update(Action::Ask(Question::Palette("")));
    let Some(Overlay::Palette(palette)) = &app.scene().view.overlay else {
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
    assert_eq!(app.scene().view.pace, Pace::Paused);
    let said = |app: &App<ObservedWorld>| app.scene().view.toast.as_ref().map(|toast| toast.text.clone());
    app.update(Action::ToggleRun);
    assert!(said(&app).unwrap().contains("Home goes to the beginning"));
    app.update(Action::Ask(Question::Partition));
    assert!(said(&app).unwrap().contains("This is a recording"));
    assert!(app.scene().view.overlay.is_none());
}
