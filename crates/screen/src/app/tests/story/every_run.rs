//! Plays random runs with every command and with undo, and judges what the screen says about them.
//!
//! The judges read the cluster and the clients' requests. They ask the Story only for its claims.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Configuration, NodeId};
use raft_simulator::check::Property;
use raft_simulator::explain::story::{
    RequestStatus, RowContent, SentenceTone, StoryRow, TrackedRequest, unstyled_sentence_text,
};
use raft_simulator::explain::{
    EventReason, ExplainedViolation, LeadershipSituation, RequestAnswer, RequestContent, StoryEvent, Wordings,
};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, Command};

use crate::app::tests::every_command::random_command;
use crate::app::tests::render_plain_text;
use crate::draw::plain::{PlainPrintout, story};
use crate::state::action::Action;
use crate::state::frame::FrameInput;
use crate::testing::Keyboard;

/// The number of commands in a run.
const TURNS: u64 = 24;

#[derive(Default)]
struct Court {
    place: String,
    /// How often each kind of claim was judged.
    counts: BTreeMap<&'static str, usize>,
    /// The first false claim of each kind in each run.
    false_claims: BTreeMap<(&'static str, u64), String>,
    seed: u64,
}

impl Court {
    fn judge(&mut self, kind: &'static str, is_true: bool, claim: impl FnOnce() -> String) {
        *self.counts.entry(kind).or_default() += 1;
        if !is_true {
            let report = || format!("{kind}: {}: {}", self.place, claim());
            self.false_claims.entry((kind, self.seed)).or_insert_with(report);
        }
    }
}

/// One frame, with all requests of the run.
struct Scene<'a> {
    frame: FrameInput<'a>,
    bars: Vec<ClientBar>,
    page: serde_json::Value,
}

impl<'a> Scene<'a> {
    fn line_count(&self) -> usize {
        self.frame.history_position.passed(self.frame.story.len())
    }

    /// Returns the rows that have begun.
    fn rows(&self) -> &'a [StoryRow] {
        let story = self.frame.story;
        &story.rows().all()[..story.history().count_begun_rows(self.line_count())]
    }

    /// Returns the current state of each request in the Story.
    fn requests(&self) -> impl Iterator<Item = &'a TrackedRequest> {
        let mut seen = BTreeSet::new();
        let newest_first = self.frame.story.history().recent_requests(self.line_count());
        newest_first.filter(move |request| seen.insert(request.id))
    }

    /// Returns each violation of the Story with the index of its line.
    fn violations(&self) -> impl Iterator<Item = (usize, &'a ExplainedViolation)> {
        let story = self.frame.story;
        (0..self.line_count()).filter_map(|line| match story.line_facts(line).cause.reason.as_deref() {
            Some(EventReason::Violation(violation)) => Some((line, violation)),
            _ => None,
        })
    }

    fn text_of(&self, row: &StoryRow) -> String {
        unstyled_sentence_text(row.sentence_variants(self.line_count()).longest())
    }
}

fn is_more_than_half(servers: &BTreeSet<NodeId>, members: &Configuration) -> bool {
    let mut electorates = members.electorates();
    electorates.all(|voters| 2 * voters.intersection(servers).count() > voters.len())
}

fn judge_majorities(scene: &Scene<'_>, court: &mut Court) {
    let frame = &scene.frame;
    let (cluster, outlook) = (frame.cluster, frame.outlook());

    for group in frame.visible_or_drafted_partition_groups() {
        let titles = group.format_title();
        if titles
            .iter()
            .any(|title| title == "majority" || title.ends_with("a majority"))
        {
            let nodes = group.servers.iter().filter_map(|id| cluster.node(*id));
            let running = nodes
                .clone()
                .filter(|node| node.is_up())
                .map(|node| node.id)
                .collect();
            let newest = nodes.max_by_key(|node| node.log.last_position()).unwrap();
            let is_true = is_more_than_half(&running, &outlook.effective_configuration(newest));
            court.judge("majority of a group", is_true, || format!("{titles:?}"));
        }
    }

    let headline = unstyled_sentence_text(&frame.describe_situation());
    let claims_majority = headline.contains("which is a majority")
        || (headline.contains("Only") && headline.contains("a majority"))
        || headline.contains("A majority of the old");
    if claims_majority
        && let LeadershipSituation::Led(leaders) =
            outlook.assess_leadership(frame.story.history(), scene.line_count())
    {
        let is_true = leaders.iter().any(|(leader, reach)| {
            is_more_than_half(&reach.reached, &outlook.effective_configuration(leader))
        });
        court.judge("majority in the headline", is_true, || headline);
    }
}

fn judge_order(scene: &Scene<'_>, court: &mut Court) {
    let (rows, line_count) = (scene.rows(), scene.line_count());
    for (index, pair) in rows.windows(2).enumerate() {
        let [upper, lower] = pair else { unreachable!() };
        let describe_pair = || format!("{} / {}", scene.text_of(upper), scene.text_of(lower));
        let is_in_order = upper.time_and_server(line_count).0 <= lower.time_and_server(line_count).0;
        court.judge("times of rows", is_in_order, describe_pair);

        // Only another follower's repair may begin while a repair is still changing its row.
        let is_repair = |row: &&StoryRow| matches!(row.latest_content(), RowContent::Repair(_));
        if let RowContent::Repair(repair) = upper.latest_content()
            && let Some(next) = rows[index + 1..].iter().find(|row| !is_repair(row))
        {
            let story = scene.frame.story;
            let is_late_step = |line: &usize| {
                let is_step = matches!(
                    story.line_facts(*line).event,
                    StoryEvent::Behind(_) | StoryEvent::RepairStep(_) | StoryEvent::Deleted(_)
                );
                let is_unfinished = upper.content_after(*line) != upper.content_after(line_count);
                let is_own_step = is_step && story[*line].node == Some(repair.follower);
                is_own_step && is_unfinished && *line < line_count && story[*line].at > next.head_line.at
            };
            court.judge(
                "end of a repair",
                !upper.line_indices.iter().skip(1).any(is_late_step),
                describe_pair,
            );
        }
    }

    // The page tells its rows apart by these two numbers.
    let page_rows = scene.page["outcomes"]["rows"].as_array().unwrap();
    let keys: Vec<_> = page_rows
        .iter()
        .map(|row| (row["id"].as_u64(), row["part"].as_u64()))
        .collect();
    court.judge(
        "order on the page",
        keys.is_sorted_by(|upper, lower| upper < lower),
        || format!("{keys:?}"),
    );

    let mut printout = PlainPrintout::default();
    story::print_story_updates(&scene.frame, 0, &mut printout);
    let printed = printout.text(None, false);
    let shown_rows: Vec<usize> = (0..rows.len())
        .filter(|row| !scene.frame.omits_row(*row))
        .collect();
    let is_row = |(line, row): (&str, &usize)| {
        line.contains(&scene.text_of(&rows[*row])) || line.ends_with(&rows[*row].describe_command())
    };
    let is_same = printed.lines().count() == shown_rows.len() && printed.lines().zip(&shown_rows).all(is_row);
    court.judge("order at the prompt", is_same, || printed);
}

fn judge_violations(scene: &Scene<'_>, court: &mut Court) {
    let story = scene.frame.story;
    for name in &scene.frame.cluster.broken {
        let property = Property::of_name(name).unwrap();
        let line = scene
            .violations()
            .find(|(_, violation)| violation.property == property);
        let row_index = line.and_then(|(line, _)| story.history().row_of_line(line));

        // A harmless violation can be folded into any row that follows the first one.
        let has_row = row_index.is_some_and(|index| {
            if property.protects_clients() {
                return scene.rows()[index].latest_content().is_harm();
            }
            scene.rows()[..=index]
                .iter()
                .any(|row| match row.latest_content() {
                    RowContent::Election(election) => election.second_vote.is_some(),
                    content => matches!(content, RowContent::Violation(_)),
                })
        });
        court.judge("row of a violation", has_row, || (*name).to_owned());
    }

    let page_rows = scene.page["outcomes"]["rows"].as_array().unwrap();
    let harms = scene.rows().iter().filter(|row| row.latest_content().is_harm());
    for row in harms.clone() {
        let id = story.history().line_number_in_run(row.first_line_index);
        let is_listed = page_rows
            .iter()
            .any(|row| row["id"] == id && row["weight"] == "violation");
        let is_in_past = scene.line_count() < story.len();
        court.judge("harm on the page", is_listed || is_in_past, || scene.text_of(row));
    }
    let harm_count = harms.count();
    court.judge("folded consequences", harm_count <= 3, || {
        format!("{harm_count} rows")
    });

    for (_, violation) in scene.violations() {
        let loss = violation.loss.as_ref().map(Wordings::longest);
        let is_harm = violation.property.protects_clients();
        court.judge("sentence of a harm", loss.is_some() == is_harm, || {
            violation.detail.clone()
        });

        if let Some((write, _)) = loss.and_then(|loss| loss.split_once(" was confirmed")) {
            let is_confirmed = |bar: &ClientBar| {
                write.ends_with(&bar.words)
                    && matches!(bar.end, BarEnd::Answered { at, .. } if at <= violation.at)
            };
            court.judge("confirmed write", scene.bars.iter().any(is_confirmed), || {
                format!("{loss:?}")
            });
        }
        if let Some((server, _)) = violation.detail.split_once(" answered ") {
            let has_asked = |bar: &ClientBar| {
                bar.end.at() == Some(violation.at) && bar.tries.iter().any(|(_, to)| to.to_string() == server)
            };
            court.judge("server that answered", scene.bars.iter().any(has_asked), || {
                violation.detail.clone()
            });
        }
    }
}

/// True if a read returns a value that a confirmed write had replaced before the read began.
fn has_replaced_value(read: &ClientBar, bars: &[ClientBar]) -> bool {
    let (Some(key), BarEnd::Answered { answer, .. }) = (read.words.strip_suffix('?'), &read.end) else {
        return false;
    };
    let writes_value = |bar: &&ClientBar| bar.words == format!("{key}={answer}");
    let mut sources = bars.iter().filter(writes_value);
    let written_at = match (sources.next(), sources.next()) {
        (
            Some(ClientBar {
                end: BarEnd::Answered { at, .. },
                ..
            }),
            None,
        ) => Some(*at),
        (None, _) if answer == "none" && !bars.iter().any(|bar| bar.words.starts_with('-')) => None,
        _ => return false,
    };

    // In a session, a reused serial number gets the answer of another command.
    bars.iter().any(|write| {
        let is_confirmed_before = matches!(write.end, BarEnd::Answered { at, .. } if at < read.called);
        let is_plain_write = write.serial.is_none() && write.words.starts_with(&format!("{key}="));
        is_plain_write && is_confirmed_before && written_at < Some(write.called)
    })
}

fn judge_answers(scene: &Scene<'_>, court: &mut Court) {
    let frame = &scene.frame;
    for read in scene.bars.iter().filter(|bar| bar.way.is_some()) {
        let tone = frame.choose_answer_tone(read);
        if frame.cluster.broken.is_empty() {
            court.judge("right answer", tone == SentenceTone::Good, || format!("{read:?}"));
        }
        if !has_replaced_value(read, &scene.bars) {
            continue;
        }
        court.judge("wrong answer on the card", tone != SentenceTone::Good, || {
            format!("{read:?}")
        });

        let BarEnd::Answered { answer, .. } = &read.end else {
            continue;
        };
        let is_this_read = |request: &TrackedRequest| {
            request.at == read.called
                && matches!(&request.content, RequestContent::Read(key, _) if read.words.starts_with(key))
                && request.answer == Some(RequestAnswer::Done(answer.clone()))
        };
        for row in scene.rows() {
            if row
                .content_after(scene.line_count())
                .requests()
                .iter()
                .any(is_this_read)
            {
                let sentences = row.sentence_variants(scene.line_count());
                let is_marked = sentences
                    .iter()
                    .flatten()
                    .all(|part| part.tone != SentenceTone::Good);
                court.judge("wrong answer in the Story", is_marked, || scene.text_of(row));
            }
        }
    }

    let asked_servers: BTreeMap<_, _> = scene.requests().map(|request| (request.id, request)).collect();
    for line in 0..scene.line_count() {
        if let Some((id, _)) = &frame.story.line_facts(line).answer
            && let Some(request) = asked_servers.get(id)
            && (request.is_any_write() || matches!(request.content, RequestContent::Read(..)))
            && request.node.is_some()
        {
            let line = &frame.story[line];
            court.judge("answering server", line.node == request.node, || {
                line.long.clone()
            });
        }
    }
}

/// Returns the voters of the committed configuration that have a write in their logs.
fn find_voters_with_write(request: &TrackedRequest, cluster: &ClusterView) -> Vec<NodeId> {
    let (Some(entry), RequestContent::Write(name)) = (&request.entry, &request.content) else {
        return Vec::new();
    };
    let most_advanced = cluster.nodes.iter().max_by_key(|node| node.commit).unwrap();
    let members = most_advanced.log.configuration_at(most_advanced.commit);

    // Two leaders of one term can append different entries with the same position.
    let last_word = |text: &str| text.rsplit(['=', ' ', '+']).next().map(str::to_owned);
    let mut voters = Vec::new();
    for node in cluster.nodes.iter().filter(|node| members.is_voter(node.id)) {
        if let Some(own) = node.log.entry(entry.position.index)
            && own.term == entry.position.term
            && own
                .payload
                .command()
                .is_some_and(|command| last_word(&String::from_utf8_lossy(command)) == last_word(name))
        {
            voters.push(node.id);
        }
    }
    voters
}

fn judge_losses(scene: &Scene<'_>, court: &mut Court) {
    for request in scene
        .requests()
        .filter(|request| request.status() == RequestStatus::Lost)
    {
        let voters = find_voters_with_write(request, scene.frame.cluster);
        court.judge("lost write", voters.is_empty(), || {
            format!("{voters:?} have {:?}", request.content)
        });
    }
}

/// Returns the first line and the text of each row about a violation.
fn list_violation_rows(scene: &Scene<'_>) -> BTreeSet<(usize, String)> {
    let rows = scene.rows().iter();
    rows.filter(|row| matches!(row.latest_content(), RowContent::Violation(_)))
        .map(|row| (row.first_line_index, scene.text_of(row)))
        .collect()
}

/// Checks that the terminal shows the row of each harm, however many rows have followed it.
fn judge_terminal(keyboard: &mut Keyboard, court: &mut Court) {
    keyboard.run_commands(&["manual off", "zoom story"]);
    keyboard.resize(160, 24);
    let screen = render_plain_text(keyboard, 160, 24);

    let frame = keyboard.app.frame_input();
    for row in frame
        .story
        .rows()
        .all()
        .iter()
        .filter(|row| row.latest_content().is_harm())
    {
        let wordings = row.sentence_variants(usize::MAX);
        let is_shown = wordings
            .iter()
            .any(|wording| screen.contains(&unstyled_sentence_text(wording)));
        court.judge("harm in the terminal", is_shown, || screen.clone());
    }
}

fn play_and_judge(seed: u64, court: &mut Court) {
    let mut random = Random::new(seed, 0);
    let mut keyboard = Keyboard::new(random.one_of(&[2, 3, 3, 4, 5]), seed);
    keyboard.run_command("wait 400ms");
    court.seed = seed;

    let mut earlier_rows = BTreeSet::new();
    for turn in 0..TURNS {
        if turn + 1 < TURNS && random.one_in(10) {
            keyboard.run_command("undo");
            earlier_rows.clear();
        } else {
            if random.one_in(2) {
                let command = format!("{}={turn}", random.one_of(&["x", "y"]));
                keyboard
                    .app
                    .update(Action::Do(Command::Propose { to: None, command }));
                keyboard.run_command(&format!("wait {}ms", random.one_of(&[1, 60, 60])));
            }
            let command = random_command(&mut random, keyboard.app.cluster());
            keyboard.app.update(Action::Do(command));
            keyboard.run_command(&format!("wait {}ms", random.one_of(&[1, 20, 100, 400])));
        }

        let scene = Scene {
            frame: keyboard.app.frame_input(),
            bars: keyboard
                .app
                .workspace
                .run
                .clients()
                .lanes
                .iter()
                .flat_map(|lane| lane.bars.clone())
                .collect(),
            page: serde_json::to_value(keyboard.app.stage(None)).unwrap(),
        };
        court.place = format!("seed {seed}, turn {turn}, {} s", scene.frame.cluster.now);
        judge_majorities(&scene, court);
        judge_order(&scene, court);
        judge_violations(&scene, court);
        judge_losses(&scene, court);
        judge_answers(&scene, court);

        let rows = list_violation_rows(&scene);
        court.judge("rows stay", rows.is_superset(&earlier_rows), || {
            format!("{earlier_rows:?}")
        });
        earlier_rows = rows;
    }
    judge_terminal(&mut keyboard, court);
}

/// Asserts that no claim is false, and returns how often each kind was judged.
fn judge_runs(seeds: impl IntoIterator<Item = u64>) -> BTreeMap<&'static str, usize> {
    let mut court = Court::default();
    for seed in seeds {
        play_and_judge(seed, &mut court);
    }

    println!("{:#?}", court.counts);
    let false_claims: Vec<String> = court.false_claims.into_values().collect();
    assert!(false_claims.is_empty(), "\n{}", false_claims.join("\n"));
    court.counts
}

#[test]
fn the_screen_makes_no_false_claim() {
    judge_runs(0..2);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_write_is_not_lost_while_a_message_or_a_crashed_server_has_it() {
    judge_runs([79, 135, 279, 296, 312, 1498]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_screen_makes_no_false_claim_in_a_hundred_runs() {
    assert_eq!(judge_runs(0..100).len(), 19, "every judge must meet a claim");
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn the_screen_makes_no_false_claim_in_two_thousand_runs() {
    judge_runs(0..2000);
}
