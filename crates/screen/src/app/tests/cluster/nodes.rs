//! Actions on servers and links, with the keyboard.

use std::collections::BTreeSet;

use crate::app::tests::*;

fn node_ids(numbers: &[u64]) -> Vec<NodeId> {
    numbers.iter().copied().map(NodeId::new).collect()
}

fn selected_server(keyboard: &Keyboard) -> Option<NodeId> {
    let input = keyboard.app.frame_input();
    input.view.selected(input.cluster)
}

fn server_condition(keyboard: &Keyboard, id: NodeId) -> Condition {
    keyboard.app.cluster().node(id).unwrap().condition
}

#[test]
fn a_crashed_leader_stays_selected_and_can_be_restarted() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let first = leader_id(&keyboard);
    keyboard.press("c");
    let input = keyboard.app.frame_input();
    assert_eq!(input.cluster.node(first).unwrap().condition, Condition::Down);
    assert_eq!(input.view.selected(input.cluster), Some(first));
    keyboard.press("r f");
    assert_eq!(server_condition(&keyboard, first), Condition::Frozen);
    keyboard.press("r");
    assert_eq!(server_condition(&keyboard, first), Condition::Up);
    keyboard.press("r");
    assert_eq!(keyboard.toast(), format!("{first} is already running"));
    assert_eq!(
        recorded_commands(&keyboard),
        [
            Command::Crash(first),
            Command::Restart(first),
            Command::Freeze(first),
            Command::Thaw(first)
        ],
        "what was refused is not kept"
    );
}

/// A server that the user stops can't answer, although the trace records its answers before the
/// stop.
#[test]
fn a_stopped_server_does_not_answer_its_client() {
    for key in ["c", "C"] {
        let mut keyboard = Keyboard::with_leader(5, 1);
        keyboard.press("n").press(key);
        let input = keyboard.app.frame_input();
        let lines: Vec<&str> = input.story.iter().map(|line| line.long.as_str()).collect();
        assert!(
            lines.iter().any(|line| line.contains("client gets no answer")),
            "{lines:?}"
        );
        assert!(
            !lines
                .iter()
                .any(|line| line.contains("answers its client: the outcome")),
            "{lines:?}"
        );
    }
}

/// The leader's label and the inspector show the number of acknowledgements that the leader has
/// received. The story shows the same number when the entry is committed.
#[test]
fn the_label_and_the_inspector_show_the_same_acknowledgement_count() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("0 n");
    let mut distinct_counts = BTreeSet::new();
    // If the leader knows of fewer copies than there are, its number is the last one.
    let is_count = |word: &str| word.parse::<u8>().is_ok() || word == "no" || word == "none";
    // A write needs fewer events, but there can be heartbeats in between.
    for _ in 0..100 {
        let screen = render_screen(&mut keyboard, 200, 50);
        // The screen may wrap the inspector's answer, so take it from the inspector directly.
        let input = keyboard.app.frame_input();
        let label = screen
            .lines()
            .filter(|line| line.contains("x=1 has "))
            .map(str::to_owned);
        let answers =
            crate::draw::inspector::node::answer_server_questions(input.cluster.leaders()[0], &input, "");
        let texts: Vec<String> = label
            .chain(answers.into_iter().map(|(_, answer)| answer))
            .collect();
        let counts: Vec<&str> = texts
            .iter()
            .filter_map(|text| {
                text.split_once(", and needs 3")?
                    .0
                    .rsplit(' ')
                    .find(|word| is_count(word))
            })
            .map(|count| if count.starts_with("no") { "0" } else { count })
            .collect();
        assert!(matches!(counts[..], [] | [_, _]), "{screen}");
        assert!(counts.windows(2).all(|pair| pair[0] == pair[1]), "{screen}");
        if counts.is_empty() && !distinct_counts.is_empty() {
            break;
        }
        distinct_counts.extend(counts.first().map(|count| (*count).to_owned()));
        keyboard.press("↓").wait(1_000);
    }
    assert!(
        distinct_counts.len() > 1,
        "{distinct_counts:?}\n{}",
        render_screen(&mut keyboard, 200, 50)
    );
    assert!(render_screen(&mut keyboard, 200, 50).contains(": 3 of 5 voters acknowledged it"));
}

#[test]
fn p_enter_isolates_the_selected_node() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("3 p Enter");
    assert_eq!(
        recorded_commands(&keyboard),
        [Command::Partition(vec![node_ids(&[3]), node_ids(&[1, 2, 4, 5])])]
    );
    keyboard.press("h");
    assert!(keyboard.app.cluster().cut.is_empty());
}

#[test]
fn digits_move_nodes_between_groups() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("1 p 2 | 5 9 Enter");
    assert_eq!(
        recorded_commands(&keyboard),
        [Command::Partition(vec![
            node_ids(&[1, 2]),
            node_ids(&[3, 4]),
            node_ids(&[5])
        ])]
    );
}

#[test]
fn a_partition_with_one_group_is_refused() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("1 p 2 3 Enter");
    assert_eq!(
        keyboard.toast(),
        "All servers are in one group. Move one to another group"
    );
    assert!(matches!(
        keyboard.app.frame_input().view.overlay,
        Some(Overlay::Partition(_))
    ));
}

#[test]
fn x_toggles_a_link_in_both_directions_and_shift_x_in_one() {
    let one = NodeId::new(1);
    let four = NodeId::new(4);
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("1 x 4 x 4 X 4 X 4 x 1");
    assert_eq!(keyboard.toast(), "S1 has no link to itself");
    assert_eq!(
        recorded_commands(&keyboard),
        [
            Command::Cut { from: one, to: four },
            Command::Mend { from: one, to: four },
            Command::CutOneWay { from: one, to: four },
            Command::MendOneWay { from: one, to: four },
        ]
    );
}

#[test]
fn zero_cycles_through_the_leaders() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let old = leader_id(&keyboard);
    keyboard
        .press("0 p Enter Space")
        .type_text(":speed 10")
        .press("Enter")
        .wait(2_000)
        .press("Space");
    let leaders = keyboard
        .app
        .cluster()
        .leaders()
        .iter()
        .map(|node| node.id)
        .collect::<Vec<_>>();
    assert_eq!(leaders.len(), 2);
    assert_eq!(selected_server(&keyboard), Some(old));
    keyboard.press("0");
    assert_eq!(selected_server(&keyboard), Some(leaders[0]));
    keyboard.press("0");
    assert_eq!(selected_server(&keyboard), Some(old));
    keyboard.press("Esc Esc");
    assert_eq!(
        selected_server(&keyboard),
        Some(leaders[0]),
        "Esc follows the leader of the highest term"
    );
}

#[test]
fn arrows_wrap_around_the_nodes() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("1 ←");
    assert_eq!(selected_server(&keyboard), Some(NodeId::new(3)));
    keyboard.press("→");
    assert_eq!(selected_server(&keyboard), Some(NodeId::new(1)));
}

/// `c`, `C` and `p` act on the current leader. `r` acts on the stopped server.
#[test]
fn keys_act_on_the_leader_until_a_server_is_chosen() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.type_text(":speed 10").press("Enter Space");
    let first = leader_id(&keyboard);
    keyboard.press("c").wait(1_000);
    let second = leader_id(&keyboard);
    assert_ne!(first, second);
    keyboard.press("r");
    assert_eq!(
        server_condition(&keyboard, first),
        Condition::Up,
        "r restarts what was stopped"
    );
    keyboard.press("C").wait(1_000);
    assert_eq!(
        server_condition(&keyboard, second),
        Condition::Down,
        "the new leader"
    );
    let third = leader_id(&keyboard);
    keyboard.press("p Enter");
    let alone = Command::Partition(vec![
        vec![third],
        (1..=5).map(NodeId::new).filter(|id| *id != third).collect(),
    ]);
    assert_eq!(recorded_commands(&keyboard).last(), Some(&alone));
    let chosen = (1..=5)
        .map(NodeId::new)
        .find(|id| ![second, third].contains(id))
        .unwrap();
    keyboard.press(&format!("{} c r", chosen.number()));
    let last = recorded_commands(&keyboard).split_off(recorded_commands(&keyboard).len() - 2);
    assert_eq!(last, [Command::Crash(chosen), Command::Restart(chosen)]);
}

#[test]
fn a_command_can_name_several_servers() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let mut down_after = |line: &str| {
        keyboard.press("Esc").type_text(line).press("Enter");
        let nodes = keyboard.app.cluster().nodes.iter();
        let down: Vec<u64> = nodes
            .filter(|node| !node.is_up())
            .map(|node| node.id.number())
            .collect();
        (down, keyboard.toast().to_owned())
    };
    assert_eq!(down_after(":crash 2,3").0, [2, 3]);
    assert_eq!(
        down_after(":crash 1-4"),
        (vec![2, 3], "S2 is down. Leave it out.".to_owned())
    );
    assert_eq!(down_after(":crash 5-4").0, [2, 3]);
    assert_eq!(down_after(":freeze S4-S5").0, [2, 3, 4, 5]);
    assert_eq!(down_after(":restart all").0, [0; 0]);
    assert_eq!(
        down_after(":restart all").1,
        "This command would not change any server."
    );
    down_after(":partition 1-2|3-5");
    let id_set = crate::testing::fixture::ids;
    assert_eq!(keyboard.app.cluster().partition, [id_set(1..=2), id_set(3..=5)]);
}
