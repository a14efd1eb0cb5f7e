//! Sessions, and answers to clients.

use super::*;

/// S1 executes a command of a session. S3 refuses the same entry.
#[test]
fn a_session_command_has_the_same_effect_on_all_servers() {
    let execute = |scene: &mut Scene, node, effect, answer: &[u8]| {
        scene.checker.observe(&Fact::Executed {
            node,
            index: LogIndex::new(3),
            guarded: &SessionCommand {
                session: SessionId::new(1),
                serial: SerialNumber::new(1),
                acknowledged: SerialNumber::default(),
                command: Bytes::from("x=1"),
            },
            effect,
            answer,
        })
    };
    let mut scene = Scene::led_by_s1();
    execute(&mut scene, S1, Effect::First, b"1").unwrap();
    assert_eq!(execute(&mut scene, S2, Effect::First, b"1"), Ok(()));
    breaks(
        execute(&mut scene, S3, Effect::Refused, b""),
        Property::ExactlyOnce,
        "S3 refused s1#1 at 3, but S1 executed it there",
    );
    let mut scene = Scene::led_by_s1();
    execute(&mut scene, S1, Effect::Refused, b"").unwrap();
    assert_eq!(execute(&mut scene, S2, Effect::Refused, b""), Ok(()));
    breaks(
        execute(&mut scene, S3, Effect::First, b"1"),
        Property::ExactlyOnce,
        "S3 executed s1#1 at 3, but S1 refused it there",
    );
}

/// S1 and S2 close a session at the same entry. S3 reports that it was not open, and S2 executes a
/// command of it afterwards.
#[test]
fn a_session_is_closed_at_one_entry_and_not_used_afterwards() {
    let session = SessionId::new(1);
    let close = |scene: &mut Scene, node, effect| {
        let index = LogIndex::new(3);
        scene.checker.observe(&Fact::SessionClosed {
            node,
            index,
            session,
            effect,
        })
    };
    let execute = |scene: &mut Scene, node, at| {
        scene.checker.observe(&Fact::Executed {
            node,
            index: LogIndex::new(at),
            guarded: &SessionCommand {
                session,
                serial: SerialNumber::new(1),
                acknowledged: SerialNumber::default(),
                command: Bytes::from("x=1"),
            },
            effect: Effect::First,
            answer: b"1",
        })
    };
    let closed = || {
        let mut scene = Scene::led_by_s1();
        assert_eq!(execute(&mut scene, S1, 2), Ok(()));
        assert_eq!(close(&mut scene, S1, Effect::First), Ok(()));
        assert_eq!(execute(&mut scene, S2, 2), Ok(()));
        assert_eq!(close(&mut scene, S2, Effect::First), Ok(()));
        scene
    };
    breaks(
        close(&mut closed(), S3, Effect::Refused),
        Property::ExactlyOnce,
        "S3 refused to close session s1 at 3, but S1 closed it there",
    );
    breaks(
        execute(&mut closed(), S2, 4),
        Property::ExactlyOnce,
        "S2 executed a command of session s1 at 4, but S1 had closed the session at 3",
    );
}

/// A command must come after an entry that was acknowledged or read before the command was sent.
#[test]
fn a_command_comes_after_earlier_acknowledgements() {
    let (one, other, read) = (ProposalId::new(1), ProposalId::new(2), ProposalId::new(3));
    let begin = |scene: &mut Scene, write| scene.checker.observe(&Fact::WriteBegan { write }).unwrap();
    let done = |scene: &mut Scene, write, index| {
        let index = LogIndex::new(index);
        let node = S1;
        scene.checker.observe(&Fact::WriteDone { node, write, index })
    };
    let mut scene = Scene::led_by_s1();
    begin(&mut scene, one);
    begin(&mut scene, other);
    assert_eq!(done(&mut scene, one, 5), Ok(()));
    assert_eq!(
        done(&mut scene, other, 4),
        Ok(()),
        "it was sent before the acknowledgement"
    );

    begin(&mut scene, other);
    breaks(
        done(&mut scene, other, 5),
        Property::ClientsSeeOneLog,
        "S1 acknowledged a command at 5, but 5 had been acknowledged before the command was sent",
    );
    let (node, applied) = (S2, LogIndex::new(9));
    let served = scene.checker.observe(&Fact::ReadServed { node, read, applied });
    assert_eq!(
        served,
        Ok(()),
        "a read that began before the checker is not checked"
    );
    begin(&mut scene, other);
    breaks(
        done(&mut scene, other, 8),
        Property::ClientsSeeOneLog,
        "S1 acknowledged a command at 8, but 9 had been acknowledged before the command was sent",
    );
}

#[test]
fn an_answer_equals_that_of_a_replay() {
    let mut scene = Scene::led_by_s1();
    let (node, index) = (S3, LogIndex::new(2));
    let replayed = |scene: &mut Scene, wrong| scene.checker.observe(&Fact::Replayed { node, index, wrong });
    assert_eq!(replayed(&mut scene, None), Ok(()));
    let wrong = WrongAnswer {
        request: "`x+=1`".to_owned(),
        answer: "`2`".to_owned(),
        replayed: "`3`".to_owned(),
    };
    breaks(
        replayed(&mut scene, Some(&wrong)),
        Property::ClientsSeeOneLog,
        "S3 computed `2` for `x+=1`, but a replay of the committed entries up to 2 gives `3`. If \
         the state machine is yours, its `apply` may not be deterministic, or its snapshots may lack a part of \
         the state",
    );
}

#[test]
fn read_needs_both_majorities_and_no_learner_counts() {
    let joint = Configuration {
        outgoing: Some([S1].into()),
        learners: [S3].into(),
        ..Configuration::of_voters([S2])
    };
    for (by, is_enough) in [([S1, S2], true), ([S1, S3], false), ([S2, S3], false)] {
        let violation =
            Checker::new(joint.clone()).check_read_confirmed_by_majority(S1, &by.into(), Some(&joint));
        assert_eq!(violation.is_none(), is_enough, "{by:?}");
    }
}
