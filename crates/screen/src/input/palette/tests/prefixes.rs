//! Each prefix that has meant a command in a release keeps its meaning.

use raft_play_files::language::{CommandLookupError, CommandVocabulary, LineReading, verbs};
use raft_play_syntax::spelling::normalize_name;
use raft_simulator::playground::MachineVtable;

use super::super::lookup::{build_vocabulary, find_command_by_name};
use super::with_scope;

/// The released commands, each with its aliases. Never remove one. Each release adds its new
/// commands in a separate list, because they must not make an older prefix ambiguous.
const RELEASED: &str = "run pause next previous=back previous-mark next-mark home=reset end go bookmark until wait undo redo \
    branch compare branches speed slower faster node=pick=select leader follow previous-node next-node \
    crash=stop=kill cut-power=power-cut tear freeze restart=start=bring-back thaw fire-timer=fire \
    elect=campaign tie-timers=tie spread-timers=spread disk drift propose=write workload \
    open-session=session propose-in=in close-session=close retry type-proposal read partition=part \
    isolate cut cut-one-way restore=mend shape links sliders heal loss duplication reordering straggling \
    latency messages drop hold release deliver duplicate manual finish-write=write-done \
    finish-snapshot=snapshot-done gossip-now election-timeout=timeout heartbeat batch transfer lease \
    uncommitted-limit=limit snapshot compact chunk=piece join promote demote remove reconfigure=voters \
    autopromote reroute gossip lose-route=forget readdress=move prevote checkquorum break without keep \
    why point filter presenter lecture fields zoom tab scroll notes motion theme save open=load \
    nodes=servers=new seed note script share lamport=spacetime=space-time record grade answer student \
    hand-in learn=course=tutorial logs figure-2 possible quiz drill export help quit=exit=q";

/// A command as it was released.
struct ReleasedCommand {
    /// The main name, followed by the aliases.
    names: Vec<&'static str>,
}

impl ReleasedCommand {
    fn main_name(&self) -> &'static str {
        self.names[0]
    }
}

/// Parses [`RELEASED`], in which a command looks like `crash=stop=kill`.
fn parse_released_commands() -> Vec<ReleasedCommand> {
    RELEASED
        .split(' ')
        .map(|names| ReleasedCommand {
            names: names.split('=').collect(),
        })
        .collect()
}

/// Returns each prefix that resolves to one of these commands, with that command's main name.
fn list_unambiguous_prefixes(commands: &[ReleasedCommand]) -> Vec<(String, &'static str)> {
    let mut prefixes = Vec::new();
    for name in commands.iter().flat_map(|command| &command.names) {
        let name = normalize_name(name);
        for length in 1..=name.len() {
            let prefix = &name[..length];
            if let Some(command) = resolve_prefix(prefix, commands) {
                prefixes.push((prefix.to_owned(), command.main_name()));
            }
        }
    }
    prefixes
}

/// Returns the command that is called `prefix`, or else the only one that starts with it.
fn resolve_prefix<'a>(prefix: &str, commands: &'a [ReleasedCommand]) -> Option<&'a ReleasedCommand> {
    let is_exact =
        |command: &&ReleasedCommand| command.names.iter().any(|name| normalize_name(name) == prefix);
    if let Some(command) = commands.iter().find(is_exact) {
        return Some(command);
    }

    // `note` can't be abbreviated: its prefixes mean `notes`.
    let matches: Vec<&ReleasedCommand> = commands
        .iter()
        .filter(|command| command.main_name() != "note")
        .filter(|command| {
            command
                .names
                .iter()
                .any(|name| normalize_name(name).starts_with(prefix))
        })
        .collect();
    match matches[..] {
        [only_match] => Some(only_match),
        _ => None,
    }
}

fn assert_prefixes_keep_their_meaning(commands: &[ReleasedCommand], vocabulary: &CommandVocabulary) {
    let prefixes = list_unambiguous_prefixes(commands);
    assert!(prefixes.len() > 400, "{}", prefixes.len());

    for (prefix, name) in prefixes {
        if vocabulary.reserved_names.contains(&prefix.as_str()) {
            continue;
        }
        assert_eq!(
            vocabulary.find_by_name_or_prefix(&prefix).map(|entry| entry.name),
            Ok(name),
            "{prefix}"
        );

        // `move` is refused as ambiguous. Only stored lines keep its meaning.
        if "move".starts_with(&prefix) {
            continue;
        }

        // No synonym may capture the prefix when it is followed by valid arguments.
        let verb = verbs().find(|verb| verb.name == name);
        let example_arguments = verb.map_or("", |verb| verb.example[name.len()..].trim());
        let mut valid_arguments = vec![example_arguments];
        if verb.is_some_and(|verb| verb.usage.ends_with(" ID")) {
            valid_arguments.push("17");
        }

        for arguments in valid_arguments {
            let line = vocabulary.resolve_line(&format!("{prefix} {arguments}"));
            let line = line.map(|line| (line.name, line.arguments));
            assert_eq!(line, Ok((name, arguments.to_owned())), "{prefix} {arguments}");
        }
    }
}

#[test]
fn each_released_prefix_keeps_its_meaning_on_the_screen_and_in_files() {
    let mut commands = parse_released_commands();
    let screen_vocabulary = build_vocabulary(MachineVtable::key_value());
    assert_prefixes_keep_their_meaning(&commands, &screen_vocabulary);

    // Files have only the cluster commands.
    commands.retain(|command| verbs().any(|verb| verb.name == command.main_name()));
    let file_vocabulary =
        CommandVocabulary::for_cluster_commands(MachineVtable::key_value(), LineReading::Current);
    assert_prefixes_keep_their_meaning(&commands, &file_vocabulary);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_synonym_captures_a_line_that_is_valid_without_it() {
    const ARGUMENTS: [&str; 16] = [
        "", "2", "S2", "2 3", "leader", "leader 2", "all", "on", "off", "1-2", "1>2", "30%", "1>2 30%",
        "100ms", "x=1", "logs",
    ];
    let commands = parse_released_commands();
    let vocabulary = build_vocabulary(MachineVtable::key_value());

    with_scope(|scope| {
        for (prefix, name) in list_unambiguous_prefixes(&commands) {
            let command = find_command_by_name(name, scope.machine_vtable).unwrap();
            let is_valid = |text: &&str| {
                command.parse(text, scope).is_ok()
                    && command.canonical_line_if_different(text, scope).is_none()
            };

            for text in ARGUMENTS.into_iter().filter(is_valid) {
                let line = vocabulary.resolve_line(&format!("{prefix} {text}"));
                if matches!(line, Err(CommandLookupError::Doubtful(_))) {
                    continue;
                }
                let line = line.map(|line| (line.name, line.arguments));
                assert_eq!(line, Ok((name, text.to_owned())), "{prefix} {text}");
            }
        }
    });
}
