use super::*;
use crate::language::command_kind::CommandKind;

#[test]
fn conditions_survive_formatting_and_parsing() {
    let texts = [
        "violation LeaderCompleteness",
        "no violation",
        "a leader",
        "2 leaders",
        "no leader",
        "no leader for 2 s",
        "no leader for 1500 ms while 3 of 5 are up",
        "S3 leads",
        "S3 leads term 4",
        "term 7",
        "entry x=4 committed",
        "entry append x a at S2",
        "entry x=4 nowhere",
        "commit 3 at S2",
        "x is 4 at S3",
        "S3 is down",
        "S1 is up and S2 is frozen",
        "the leader is down",
        "snapshot at S5",
        "voters 1,4,5",
        "you crash and a leader",
    ];
    for text in texts {
        let condition: Condition = text.parse().expect(text);
        assert_eq!(condition.to_string(), text);
    }
    for kind in CommandKind::ALL {
        assert!(format!("you {kind}").parse::<Condition>().is_ok());
    }
    for text in [
        "",
        "violation Nothing",
        "no leader for 2 d",
        "leader S0 leads",
        "S0 leads",
        "you",
        "a leader and",
        "a leader or",
        "not",
        "not not a leader",
        "entry x=4",
        "no leader for 9999999999999999999 s",
    ] {
        assert!(text.parse::<Condition>().is_err(), "{text}");
    }
}

#[test]
fn synonyms_are_formatted_in_canonical_form() {
    for (typed, canonical) in [
        ("leader", "a leader"),
        ("1 leader", "1 leaders"),
        ("x=1 is committed", "entry x=1 committed"),
        ("entry x=1 is at 2", "entry x=1 at S2"),
        ("x is a=b at S2", "x is a=b at S2"),
        ("x=1 everywhere", "entry x=1 everywhere"),
        ("entry append x a is everywhere", "entry append x a everywhere"),
        ("S2 steps down", "S2 is a follower"),
        ("2 times out", "S2 is a candidate"),
        ("S2 wins", "S2 is the leader"),
        ("node 2 leads", "S2 leads"),
        ("server 2 votes for n1", "S2 votes for S1"),
        ("entry node 2 at S3", "entry node 2 at S3"),
        ("committed", "all is committed"),
        ("violation election-safety", "violation ElectionSafety"),
        ("S2 rejects", "S2 refuses"),
        ("2 has 1 vote", "S2 has 1 vote"),
        ("S2 matches the leader", "S2 catches up"),
        (
            "not S2 votes for 1 earlier and S1 is up or logs agree, for 2s",
            "S1 is up and not S2 votes for S1 earlier or logs match, for 2 s",
        ),
    ] {
        let condition: Condition = typed.parse().expect(typed);
        assert_eq!(condition.to_string(), canonical);
        assert_eq!(canonical.parse(), Ok(condition));
    }
}

#[test]
fn entry_number_in_typed_condition_is_parsed_as_index() {
    let condition = Condition::parse_typed("entry 3 at S2 or not entry 3 is committed", |_| None).unwrap();
    assert_eq!(condition.to_string(), "index 3 at S2 or not index 3 committed");
}

#[test]
fn a_missing_server_is_found_in_every_kind_of_claim() {
    for text in [
        "S4 leads earlier",
        "S1 votes for S4",
        "a leader or not index 2 at S4",
        "voters 1,4",
        "term 2, when S4 deposes the leader",
    ] {
        let condition: Condition = text.parse().unwrap();
        let problem = condition.impossible_with(&(3..=3));
        assert_eq!(
            problem.unwrap(),
            "there is no S4. The servers are S1 to S3",
            "{text}"
        );
        assert_eq!(condition.impossible_with(&(3..=4)), None, "{text}");
    }
}

#[test]
fn parse_error_quotes_the_invalid_claim_and_gives_advice() {
    let find_bob = |word: &str| (word == "Bob").then_some(NodeId::new(2));
    for (text, advice) in [
        (
            "Bob leads and S1 laeds",
            "`S1 laeds` is not a condition. Did you mean `S1 leads`?",
        ),
        (
            "Bbo leads",
            "`Bbo leads` is not a condition. No server is called `Bbo`",
        ),
        ("(a leader or term 2) and S1 is up", "can't have brackets"),
        ("it works", "Examples:"),
    ] {
        let error = Condition::parse_typed(text, find_bob).unwrap_err().to_string();
        assert!(error.contains(advice), "{error}");
    }
}
