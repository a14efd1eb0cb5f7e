//! The links of the search must open runs that show their subject.

use raft_play_files::language::WaitCommand;
use raft_play_files::lesson::Watch;
use raft_play_files::save::shipped_names;
use raft_play_files::teaching::search::{SearchTarget, glossary, teaching_articles};
use raft_play_files::teaching::slides::{ClusterVisibility, INCLUDED_MARKDOWN_LECTURES, SlideAddress};

use crate::input::palette;
use crate::state::opening::Opening;
use crate::state::search::SearchResultAction;
use crate::testing::Keyboard;

/// Glossary entries by their first name, and a condition that must hold on the slide they link to.
const SLIDE_CONDITIONS: [(&[&str], &str); 27] = [
    (
        &["AppendEntries", "consistency check"],
        "entry y=4 at S2 and not entry y=4 at S3",
    ),
    (&["applied", "commit index"], "x is 1 at S2"),
    (
        &["availability", "committed", "majority", "replicate"],
        "entry x=1 committed and not entry x=1 at S4",
    ),
    (
        &["campaign", "candidate", "election timer", "RequestVote"],
        "S3 is a candidate",
    ),
    (
        &["CAP", "partition", "split brain", "stale leader", "uncommitted"],
        "2 leaders and not entry x=8 committed",
    ),
    (&["CheckQuorum"], "not S1 leads"),
    (&["client"], "entry x=1 committed"),
    (&["compaction", "snapshot"], "snapshot at S1"),
    (&["InstallSnapshot"], "snapshot at S3"),
    (&["configuration"], "voters 3,4,5"),
    (
        &["joint configuration"],
        "index 3 at S4 and not index 3 committed",
    ),
    (
        &["crash", "election timeout", "follower", "term"],
        "a leader and term 2",
    ),
    (&["delete", "step down"], "entry x=8 nowhere and S1 is a follower"),
    (&["disruptive server"], "no leader and term 5"),
    (
        &["durable", "sync"],
        "entry x=1 at S2 and not entry x=1 committed",
    ),
    (&["earlier term"], "S5 leads and entry x=3 at S2"),
    (&["election", "heartbeat", "leader", "no-op"], "S3 leads term 1"),
    (
        &["election restriction"],
        "S1 is a candidate and not S1 has 2 votes",
    ),
    (&["entry"], "entry x=3 at S1"),
    (&["lease", "stale read"], "violation ReadsSeeAcknowledged"),
    (&["linearizable", "ReadIndex"], "2 leaders"),
    (&["lost disk"], "S3 leads and not entry x=1 at S3"),
    (&["next index", "refuse"], "S1 leads and not S2 matches S1"),
    (&["power failure"], "entry x=1 nowhere"),
    (&["PreVote", "session"], "S1 leads term 1 and all is committed"),
    (&["split vote"], "S1 has 2 votes and S2 has 2 votes"),
    (&["unknown"], "x is a at S1"),
];
/// The entries whose slide is about the harm of a broken rule, clock or disk.
const ENTRIES_WITH_BROKEN_RULE: [&str; 4] = ["lease", "lost disk", "power failure", "stale read"];

#[test]
#[ignore = "slow; ./check runs it"]
fn each_link_of_the_glossary_opens_a_run_that_shows_it() {
    let mut wrong = Vec::new();
    for (name, _) in INCLUDED_MARKDOWN_LECTURES {
        // Opening a lecture plays all its slides, so one screen visits all of them.
        let mut keyboard = Keyboard::from_opening(Opening::Lecture(name.to_owned(), (1, 1)));

        for entry in glossary() {
            let article = teaching_articles().iter().find(|article| {
                article
                    .passages
                    .iter()
                    .any(|passage| passage.sentences[0] == entry.means)
            });
            let Some(SearchTarget::Slide { lecture, numbers, .. }) = article.unwrap().passages[0].target
            else {
                continue;
            };
            if lecture != name {
                continue;
            }

            let word = entry.names[0].as_str();
            let app = &mut keyboard.app;
            app.show_slide(SlideAddress::unplayed(numbers)).unwrap();
            app.catch_up();
            assert_eq!(
                app.frame_input().slide.unwrap().visibility,
                ClusterVisibility::Shown,
                "{word}"
            );

            let cluster = app.cluster();
            let is_harm_right = cluster.broken.is_empty() != ENTRIES_WITH_BROKEN_RULE.contains(&word);

            let (_, condition) = SLIDE_CONDITIONS
                .iter()
                .find(|(words, _)| words.contains(&word))
                .expect(word);
            let Ok(WaitCommand::Until(parsed)) =
                WaitCommand::parse_until(condition, &app.workspace.command_scope().parse_context())
            else {
                panic!("{word}: {condition}");
            };
            if !is_harm_right || !Watch::new(parsed).is_met(cluster, &[]) {
                wrong.push(word);
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn each_scene_is_found_by_its_name() {
    let keyboard = Keyboard::new(5, 1);
    for name in shipped_names() {
        let link = Some(SearchResultAction::Opens(format!("open {name}")));
        let results = palette::search_help(name, &[], &keyboard.app.workspace.command_scope());

        // The definition of `election` comes before the scene of that name.
        assert!(
            results.iter().take(2).any(|result| result.link == link),
            "{name}: {results:#?}"
        );
    }
}
