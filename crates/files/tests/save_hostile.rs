//! Any text is either refused as a save, or it results in a running cluster. Nothing panics or
//! hangs.

mod bounds;

use proptest::prelude::*;
use proptest::sample::Index;
use raft_consensus::types::NodeId;
use raft_play_files::save::{self, Save};
use raft_simulator::playground::{Command, LinkSettings, NodeImage, Settings, Span};

use crate::{
    capture_save, drain_failure_reasons, new_world, restore_world, run_for_millis, run_until_leader,
};

/// Returns a save that uses all features: pending messages, writes and answers, a frozen server
/// with a backlog, a stopped server and a partition.
fn render_save_with_all_features(seed: u64) -> String {
    let slow = Span::try_from((20_000, 90_000)).expect("shorter than an hour");
    let link = LinkSettings {
        duplication_ppm: 200_000,
        reordering_ppm: 200_000,
        ..LinkSettings::default()
    };
    let mut settings = Settings {
        link,
        ..Settings::default()
    };
    settings.disk.latency = slow;

    let mut world = new_world(4, seed, settings);
    let leader = run_until_leader(&mut world);
    let [frozen, down] = [1, 2].map(|step| NodeId::new((leader.number() + step - 1) % 4 + 1));
    world.command(Command::Freeze(frozen)).expect("it is up");
    world.command(Command::Crash(down)).expect("it is up");
    for value in 0..4 {
        let command = format!("x={value}");
        world
            .command(Command::Propose { to: None, command })
            .expect("somebody leads");
        run_for_millis(&mut world, 15);
    }
    let command = "y=1".to_owned();
    let to = Some(frozen);
    world
        .command(Command::Propose { to, command })
        .expect("it is frozen, not down");

    // Run until a server holds back a message, so that the save contains `held`.
    let mut save = capture_save(&mut world);
    let holds_back = |node: &NodeImage| {
        node.process
            .as_ref()
            .is_some_and(|process| !process.memory.held.is_empty())
    };
    while !save.image.nodes.iter().any(holds_back) {
        assert!(world.step());
        save = capture_save(&mut world);
    }
    save::render(&Save {
        title: Some("Rich".to_owned()),
        notes: vec!["One".into()],
        ..save
    })
}

/// A random edit of a save's text. Each `Index` selects a number, word, line or byte.
#[derive(Clone, Debug)]
enum Mutation {
    /// Replaces a number.
    ReplaceNumber(Index, u64),
    /// Replaces a number by another one from the text.
    CopyNumber(Index, Index),
    /// Deletes a line.
    DeleteLine(Index),
    /// Duplicates a line.
    DuplicateLine(Index),
    /// Replaces a word by another one from the text.
    CopyWord(Index, Index),
    /// Replaces a byte.
    ReplaceByte(Index, u8),
    /// Truncates the text.
    Truncate(Index),
}

fn any_mutation() -> impl Strategy<Value = Mutation> {
    let number = prop_oneof![
        0..8_u64,
        Just(1 << 62),
        Just(u64::MAX),
        any::<u64>(),
        250_000_000..600_000_000_u64
    ];
    prop_oneof![
        8 => (any::<Index>(), number).prop_map(|(position, number)| Mutation::ReplaceNumber(position, number)),
        8 => (any::<Index>(), any::<Index>()).prop_map(|(position, source)| Mutation::CopyNumber(position, source)),
        6 => any::<Index>().prop_map(Mutation::DeleteLine),
        2 => any::<Index>().prop_map(Mutation::DuplicateLine),
        4 => (any::<Index>(), any::<Index>()).prop_map(|(position, source)| Mutation::CopyWord(position, source)),
        1 => (any::<Index>(), 32..127_u8).prop_map(|(position, byte)| Mutation::ReplaceByte(position, byte)),
        1 => any::<Index>().prop_map(Mutation::Truncate),
    ]
}

/// Returns the byte range of each word or number, which consists of characters that match
/// `is_part`. Skips long ones, because they are disk contents, which are tested separately.
fn find_tokens(text: &str, is_part: fn(char) -> bool) -> Vec<std::ops::Range<usize>> {
    let mut tokens: Vec<std::ops::Range<usize>> = Vec::new();
    for (position, character) in text.char_indices().filter(|(_, character)| is_part(*character)) {
        match tokens.last_mut() {
            Some(token) if token.end == position => token.end += character.len_utf8(),
            Some(_) | None => tokens.push(position..position + character.len_utf8()),
        }
    }
    tokens.retain(|token| token.len() < 30);
    tokens
}

fn apply_mutation(text: &str, mutation: &Mutation) -> String {
    if text.lines().count() < 20 {
        return text.to_owned();
    }
    let digits = |text| find_tokens(text, |character| character.is_ascii_digit());
    let words = |text| find_tokens(text, |character| character.is_alphabetic() || character == '_');
    let replaced = |token: std::ops::Range<usize>, with: &str| {
        let mut text = text.to_owned();
        text.replace_range(token, with);
        text
    };
    let lines: Vec<&str> = text.lines().collect();
    let pick =
        |tokens: &[std::ops::Range<usize>], position: &Index| tokens[position.index(tokens.len())].clone();
    match mutation {
        Mutation::ReplaceNumber(position, number) => {
            replaced(pick(&digits(text), position), &number.to_string())
        }
        Mutation::CopyNumber(position, source) => {
            let digits = digits(text);
            replaced(pick(&digits, position), &text[pick(&digits, source)])
        }
        Mutation::CopyWord(position, source) => {
            let words = words(text);
            replaced(pick(&words, position), &text[pick(&words, source)])
        }
        Mutation::DeleteLine(position) => {
            let mut lines = lines;
            lines.remove(position.index(lines.len()));
            lines.join("\n")
        }
        Mutation::DuplicateLine(position) => {
            let mut lines = lines;
            let position = position.index(lines.len());
            lines.insert(position, lines[position]);
            lines.join("\n")
        }
        Mutation::ReplaceByte(position, byte) => {
            let position = position.index(text.len());
            replaced(position..position + 1, &char::from(*byte).to_string())
        }
        Mutation::Truncate(position) => text[..position.index(text.len())].to_owned(),
    }
}

/// Thaws, times out, powers off and restarts each server of a save. Returns their internal errors.
fn find_internal_errors(save: Save) -> Vec<String> {
    let mut world = restore_world(save.image);
    let nodes = world.snapshot().nodes.len() as u64;
    for make_command in [
        Command::Thaw,
        Command::FireTimer,
        Command::CutPower,
        Command::Restart,
    ] {
        for id in (1..=nodes).map(NodeId::new) {
            // Ignore commands that are invalid at this moment.
            drop(world.command(make_command(id)));
            for _ in 0..20 {
                world.step();
            }
            world.go_on();
        }
    }
    world.image().expect("no disk has failed");

    let reasons = drain_failure_reasons(&mut world);
    reasons
        .into_iter()
        .filter(|reason| reason.contains("a bug"))
        .collect()
}

#[test]
fn unmutated_save_uses_all_features_and_runs() {
    let text = render_save_with_all_features(1);
    for word in [
        "messages:",
        "writes:",
        "held:",
        "backlog:",
        "state: Down",
        "state: Frozen",
        "peers:",
        "unsynced:",
    ] {
        assert!(text.contains(word), "no {word} in\n{text}");
    }
    assert_eq!(
        find_internal_errors(save::parse(&text, "rich").expect("it is sound")),
        [""; 0]
    );
}

fn assert_mutated_saves_are_refused_or_run(cases: u32) {
    proptest!(ProptestConfig::with_cases(cases), |(
        seed in 0..8_u64,
        mutations in prop::collection::vec(any_mutation(), 1..4),
    )| {
        let text = mutations.iter().fold(render_save_with_all_features(seed), |text, mutation| apply_mutation(&text, mutation));
        match save::parse(&text, "harmed") {
            Ok(save) => prop_assert_eq!(find_internal_errors(save), Vec::<String>::new()),
            Err(error) => prop_assert!(!error.to_string().contains('\n')),
        }
    });
}

#[test]
fn a_few_mutated_saves_are_refused_or_run() {
    assert_mutated_saves_are_refused_or_run(24);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn mutated_save_is_refused_or_runs() {
    assert_mutated_saves_are_refused_or_run(400);
}
