//! The clients tab of the inspector.

use raft_consensus::types::NodeId;
use raft_consensus::{ReadWay, Rule};
use raft_simulator::playground::{BarEnd, ClientsVerdict, ClientsView, Command};

use crate::app::tests::{leader_id, propose_command, render_screen};
use crate::state::action::Action;
use crate::state::view::{Pane, Tab};
use crate::testing::Keyboard;

/// Returns a cluster with a leader that runs at speed 1, with the clients tab open.
fn start_with_clients_tab(nodes: u64, seed: u64) -> Keyboard {
    let mut keyboard = Keyboard::with_leader(nodes, seed);
    keyboard.app.update(Action::ShowTab(Tab::Clients));
    keyboard.type_text(":speed 1").press("Enter").press("Space");
    keyboard
}

fn execute(keyboard: &mut Keyboard, command: Command) {
    keyboard.app.update(Action::Do(command));
}

fn clients_view(keyboard: &Keyboard) -> ClientsView {
    let input = keyboard.app.frame_input();
    input.clients.expect("the tab is shown").clone()
}

fn read_index_command(server: NodeId, query: &str) -> Command {
    Command::Read {
        at: Some(server),
        query: query.to_owned(),
        way: ReadWay::Index,
    }
}

/// A session with a retry, a lost response and a read.
#[test]
fn every_call_is_a_bar_in_the_lane_of_its_client() {
    let mut keyboard = start_with_clients_tab(3, 1);
    assert_eq!(clients_view(&keyboard).verdict, ClientsVerdict::Nothing);
    let lead = leader_id(&keyboard);
    execute(&mut keyboard, propose_command(None, "x=1"));
    keyboard.wait(300);
    keyboard.type_text(":session").press("Enter");
    keyboard.wait(300);
    keyboard.type_text(":in 3 x=2").press("Enter");
    execute(&mut keyboard, Command::Crash(lead));
    keyboard.wait(2_000);
    execute(&mut keyboard, Command::Retry { to: None });
    keyboard.wait(300);
    let next = leader_id(&keyboard);
    assert_ne!(next, lead);
    execute(&mut keyboard, read_index_command(next, "x"));
    keyboard.wait(300);
    execute(&mut keyboard, propose_command(Some(next), "x=3"));
    let view = clients_view(&keyboard);
    assert_eq!(view.verdict, ClientsVerdict::Linearizable);
    assert_eq!(view.witness, None);
    let [session, client] = &view.lanes[..] else {
        panic!("one client with a session, and one without: {view:#?}");
    };
    assert_eq!(session.bars.len(), 1);
    assert_eq!(session.bars[0].tries.len(), 2, "sent again under the same number");
    assert!(matches!(session.bars[0].end, BarEnd::Answered { .. }));
    let ends: Vec<_> = client
        .bars
        .iter()
        .map(|bar| (bar.words.as_str(), &bar.end))
        .collect();
    assert!(
        matches!(
            &ends[..],
            [
                ("x=1", BarEnd::Answered { .. }),
                ("x?", BarEnd::Answered { answer, .. }),
                ("x=3", BarEnd::Waiting),
            ] if answer == "2"
        ),
        "{ends:#?}"
    );
    insta::assert_snapshot!("clients_120x34", render_screen(&mut keyboard, 120, 34));
    keyboard.app.update(Action::Zoom(Some(Pane::Inspector)));
    insta::assert_snapshot!("clients_80x24", render_screen(&mut keyboard, 80, 24));
}

/// Without the ReadIndex rule, a deposed leader answers a read with old data. The verdict reports
/// it. After the user goes back in time, the history is linearizable again.
#[test]
fn a_stale_read_is_reported_as_not_linearizable() {
    let mut keyboard = start_with_clients_tab(3, 1);
    let old = leader_id(&keyboard);
    execute(&mut keyboard, propose_command(None, "x=1"));
    keyboard.wait(300);
    execute(&mut keyboard, Command::Break(Rule::ReadIndexQuorum));
    let others = (1..=3).map(NodeId::new).filter(|id| *id != old).collect();
    execute(&mut keyboard, Command::Partition(vec![vec![old], others]));
    keyboard.wait(2_000);
    assert_ne!(leader_id(&keyboard), old);
    execute(&mut keyboard, propose_command(None, "x=2"));
    keyboard.wait(300);
    assert_eq!(clients_view(&keyboard).verdict, ClientsVerdict::Linearizable);
    execute(&mut keyboard, read_index_command(old, "x"));
    let view = clients_view(&keyboard);
    let ClientsVerdict::NotLinearizable(why) = &view.verdict else {
        panic!("{view:#?}");
    };
    assert_eq!(why, "get x -> 1 can't be placed: x is then 2");
    let screen = render_screen(&mut keyboard, 120, 34);
    assert!(screen.contains("✗ not linearizable: get x -> 1"), "{screen}");
    keyboard.press("u");
    assert_eq!(clients_view(&keyboard).verdict, ClientsVerdict::Linearizable);
    keyboard.press("U");
    assert_eq!(clients_view(&keyboard), view);
}

/// Opening the clients tab must not change the run.
#[test]
fn showing_the_clients_tab_does_not_change_the_run() {
    let run = |tab| {
        let mut keyboard = Keyboard::with_leader(3, 2);
        keyboard.app.update(Action::ShowTab(tab));
        keyboard.press("Space");
        for _ in 0..3 {
            keyboard.press("n").wait(500);
            drop(render_screen(&mut keyboard, 120, 34));
        }
        assert_eq!(keyboard.app.frame_input().clients.is_some(), tab == Tab::Clients);
        format!("{:?}", keyboard.app.cluster())
    };
    assert!(
        run(Tab::Clients) == run(Tab::Node),
        "a run is the same whoever looks"
    );
}
