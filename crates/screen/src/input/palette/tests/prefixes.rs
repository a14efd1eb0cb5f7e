//! Each prefix that has meant a command in a release keeps its meaning.

use raft_play_files::__private::language::{CommandVocabulary, verbs};
use raft_play_syntax::__private::plain;
use raft_simulator::__private::MachineVtable;

use super::super::lookup::{vocabulary, word};
use super::with_scope;

/// The released commands, each with its aliases. Never remove one. A release adds its new ones in a list of
/// their own, because they must not make an older prefix ambiguous.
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

/// Returns each text that has meant one of these commands, with that command.
fn meanings(commands: &[Vec<&'static str>]) -> Vec<(String, &'static str)> {
    let mut meanings = Vec::new();
    for word in commands.iter().flatten().map(|word| plain(word)) {
        for prefix in (1..=word.len()).map(|end| &word[..end]) {
            let called = commands
                .iter()
                .find(|words| words.iter().any(|own| plain(own) == prefix));
            let mut begun = commands
                .iter()
                .filter(|words| words[0] != "note" && words.iter().any(|own| plain(own).starts_with(prefix)));
            let only = begun.next().filter(|_| begun.next().is_none());
            meanings.extend(called.or(only).map(|words| (prefix.to_owned(), words[0])));
        }
    }
    meanings
}

fn assert_kept(commands: &[Vec<&'static str>], vocabulary: &CommandVocabulary) {
    let meanings = meanings(commands);
    assert!(meanings.len() > 400, "{}", meanings.len());

    for (prefix, name) in meanings {
        if vocabulary.reserved.contains(&prefix.as_str()) {
            continue;
        }
        assert_eq!(
            vocabulary.find(&prefix).map(|found| found.name),
            Ok(name),
            "{prefix}"
        );

        // No synonym takes the line, with the arguments that were valid.
        let verb = verbs().find(|verb| verb.name == name);
        let example = verb.map_or("", |verb| verb.example[name.len()..].trim());
        let by_number = verb.filter(|verb| verb.usage.ends_with(" ID")).map(|_| "17");
        for arguments in [example].into_iter().chain(by_number) {
            let line = vocabulary.read(&format!("{prefix} {arguments}"));
            let line = line.map(|line| (line.name, line.arguments));
            assert_eq!(line, Ok((name, arguments.to_owned())), "{prefix} {arguments}");
        }
    }
}

#[test]
fn each_released_prefix_keeps_its_meaning_on_the_screen_and_in_files() {
    let commands = RELEASED.split(' ').map(|command| command.split('=').collect());
    let mut commands: Vec<Vec<&str>> = commands.collect();
    assert_kept(&commands, &vocabulary(MachineVtable::key_value()));

    commands.retain(|words| verbs().any(|verb| verb.name == words[0]));
    assert_kept(
        &commands,
        &CommandVocabulary::of_verbs(MachineVtable::key_value()),
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_synonym_takes_a_line_that_is_valid_without_it() {
    const ARGUMENTS: [&str; 16] = [
        "", "2", "S2", "2 3", "leader", "leader 2", "all", "on", "off", "1-2", "1>2", "30%", "1>2 30%",
        "100ms", "x=1", "logs",
    ];
    let commands: Vec<Vec<&str>> = RELEASED.split(' ').map(|it| it.split('=').collect()).collect();
    let vocabulary = vocabulary(MachineVtable::key_value());

    with_scope(|scope| {
        for (prefix, name) in meanings(&commands) {
            let command = word(name, scope.machine_vtable).unwrap();
            let is_valid =
                |text: &&str| command.parse(text, scope).is_ok() && command.reworded(text, scope).is_none();
            for text in ARGUMENTS.into_iter().filter(is_valid) {
                let line = vocabulary.read(&format!("{prefix} {text}"));
                let line = line.map(|line| (line.name, line.arguments));
                assert_eq!(line, Ok((name, text.to_owned())), "{prefix} {text}");
            }
        }
    });
}
