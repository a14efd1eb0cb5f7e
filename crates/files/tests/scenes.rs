//! The built-in scenes do what their notes say.
//!
//! Each test plays a scene without a screen, with the commands, times and conditions of its notes.
//! It advances through the notes as a user would: it skips questions at once, and waits until the
//! run meets each condition. The run must reach the last note.

use raft_play_files::lesson::{Condition, Guide, SceneNote, Watch};
use raft_play_files::save::{self, Save};
use raft_simulator::playground::{Simulation, TimedCommand};

use crate::{parse_command, parse_duration, read_repo_file, restore_world};

/// A scene that is being played, with the current note.
struct ScenePlayer {
    name: &'static str,
    world: Simulation,
    commands: Vec<TimedCommand>,
    steps: Vec<SceneNote>,
    note_index: usize,
    guide: Guide,
}

impl ScenePlayer {
    fn new(name: &'static str) -> Self {
        let (world, notes) = load_scene(name);
        let mut player = Self {
            name,
            world,
            commands: Vec::new(),
            steps: notes,
            note_index: 0,
            guide: Guide::default(),
        };
        player.advance_notes();
        player
    }

    /// Executes these lines: `run 300ms`, `expect` with a condition, `home` to go back to the
    /// beginning, or a command.
    fn execute_script(&mut self, script: &str) {
        for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
            match line.split_once(' ') {
                Some(("run", time)) => self.run_for(time),
                Some(("expect", condition)) => self.assert_condition(condition),
                None if line == "home" => {
                    self.world = load_scene(self.name).0;
                    self.commands = Vec::new();
                }
                Some(_) | None => self.execute_command(line),
            }
            self.advance_notes();
        }
    }

    /// Runs the cluster for a duration such as `300ms`, and continues after violations.
    fn run_for(&mut self, time: &str) {
        let until = self.world.now().after(parse_duration(time));
        while self.world.next_event_at().is_some_and(|at| at <= until) {
            if !self.world.step() {
                self.world.go_on();
            }
            self.advance_notes();
        }
        self.world.go_on();
        self.world.run_until(until);
    }

    fn execute_command(&mut self, line: &str) {
        let timed = TimedCommand {
            at: self.world.now(),
            after: 0,
            command: parse_command(line),
        };
        let result = self.world.command(timed.command.clone());
        result.unwrap_or_else(|error| panic!("{}: {line}: {error}", self.name));
        self.world.go_on();
        self.commands.push(timed);
    }

    /// Asserts a condition such as `S3 leads term 1`.
    fn assert_condition(&mut self, condition: &str) {
        let condition: Condition = condition.parse().unwrap_or_else(|error| panic!("{error}"));
        let cluster = self.world.snapshot();
        let mut watch = Watch::new(condition);
        assert!(
            watch.is_met(&cluster, &self.commands),
            "{}: not `{}` at {:?}; broken: {:?}; leaders: {:?}",
            self.name,
            watch.condition(),
            cluster.now,
            cluster.broken,
            cluster
                .leaders()
                .iter()
                .map(|node| (node.id, node.term))
                .collect::<Vec<_>>(),
        );
    }

    /// Advances to the first note whose condition is not met, or to the last note.
    fn advance_notes(&mut self) {
        let snapshot = self.world.snapshot();
        while self.note_index + 1 < self.steps.len() {
            let is_over = self
                .guide
                .follow(&self.steps, self.note_index, &snapshot, &self.commands);
            if !is_over && self.steps[self.note_index].until.is_some() {
                return;
            }
            self.note_index += 1;
        }
    }
}

/// Returns the initial cluster of a scene, and its notes.
fn load_scene(name: &str) -> (Simulation, Vec<SceneNote>) {
    let text = read_repo_file(&format!("saves/{name}.ron"));
    let Save { notes, image, .. } = save::parse(&text, name).unwrap_or_else(|error| panic!("{error}"));
    (restore_world(image), notes)
}

/// Plays a scene with `script`, and asserts that it reaches the last note.
#[track_caller]
fn play_to_last_note(name: &'static str, script: &str) {
    let mut player = ScenePlayer::new(name);
    player.execute_script(script);
    let step = &player.steps[player.note_index];
    assert_eq!(
        player.note_index + 1,
        player.steps.len(),
        "{name} waits at: {step:?}"
    );
}

/// Plays a scene with a script that departs from its notes. Only the `expect` lines are checked.
#[track_caller]
fn play_alternative(name: &'static str, script: &str) {
    ScenePlayer::new(name).execute_script(script);
}

#[test]
fn election_scene_elects_commits_and_survives_a_leader_crash() {
    play_to_last_note(
        "election",
        "run 180ms
        expect S3 leads term 1
        Propose(command: \"x=1\")
        run 60ms
        expect entry x=1 committed
        Crash(3)
        run 700ms
        expect a leader
        Restart(3)
        run 200ms
        expect x is 1 at S3
        expect no violation",
    );
}

#[test]
fn figure_8_scene_overwrites_the_entry_only_while_uncommitted() {
    play_to_last_note(
        "figure-8",
        "run 100ms
        FireTimer(5)
        run 400ms
        expect S5 leads term 5
        expect entry x=2 at S1
        home
        Heal
        run 105ms
        expect commit 3 at S1
        expect no violation",
    );
    play_alternative(
        "figure-8",
        "Heal
        run 250ms
        expect entry x=2 committed
        FireTimer(5)
        run 400ms
        expect x is 2 at S5
        expect no violation",
    );
    play_alternative(
        "figure-8",
        "Heal
        run 105ms
        expect commit 3 at S1
        FireTimer(5)
        run 300ms
        expect S1 leads term 7
        expect no violation",
    );
}

#[test]
fn disruptive_server_scene_keeps_its_leader_with_pre_vote() {
    play_to_last_note(
        "disruptive-server",
        "run 2500ms
        expect term 5
        expect S1 leads term 1
        Heal
        run 1500ms
        expect a leader
        expect entry x=1 at S3",
    );
    play_alternative(
        "disruptive-server",
        "PreVote(On)
        run 2500ms
        Heal
        run 1000ms
        expect S1 leads term 1
        expect entry x=1 at S3",
    );
}

#[test]
fn one_way_link_scene_recovers_with_check_quorum() {
    play_to_last_note(
        "one-way-link",
        "Propose(to: Some(1), command: \"x=1\")
        run 1000ms
        expect S1 leads term 2
        CheckQuorum(On)
        run 3000ms
        expect a leader
        expect no violation",
    );
}

#[test]
fn stale_read_scene_reads_stale_data_only_with_a_lease_and_clock_drift() {
    play_to_last_note(
        "stale-read",
        "run 400ms
        expect 2 leaders
        Propose(to: Some(2), command: \"x=2\")
        run 200ms
        expect x is 1 at S1
        Read(at: Some(1), query: \"x\", way: Index)
        run 500ms
        expect no violation",
    );
    let leased = |drift: &str| {
        format!(
            "Heal
            Lease(On)
            run 300ms
            {drift}
            Partition([[1], [2, 3]])
            run 200ms
            FireTimer(2)
            run 60ms
            Propose(to: Some(2), command: \"x=2\")
            run 60ms
            Read(at: Some(1), query: \"x\", way: Lease)
            run 20ms"
        )
    };
    play_alternative(
        "stale-read",
        &format!(
            "{}\n expect no violation",
            leased("Propose(to: Some(1), command: \"y=1\")")
        ),
    );
    play_alternative(
        "stale-read",
        &format!(
            "{}\n expect violation ReadsSeeAcknowledged",
            leased("Drift(node: 1, ppm: -800000)")
        ),
    );
    // As the last note suggests, with realistic times.
    play_alternative(
        "stale-read",
        "Heal
        Lease(On)
        run 1000ms
        Drift(node: 1, ppm: -900000)
        Partition([[1], [2, 3]])
        run 400ms
        expect S2 leads
        Propose(to: Some(2), command: \"x=2\")
        run 100ms
        expect entry x=2 committed
        Read(at: Some(1), query: \"x\", way: Lease)
        run 20ms
        expect violation ReadsSeeAcknowledged",
    );
}

#[test]
fn lost_vote_scene_elects_two_leaders_unless_votes_are_persisted() {
    play_to_last_note(
        "lost-vote",
        "run 48ms
        expect S1 leads term 1
        CutPower(3)
        Restart(3)
        FireTimer(2)
        run 100ms
        expect 2 leaders
        expect violation ElectionSafety",
    );
    play_alternative(
        "lost-vote",
        "Keep(PersistVoteBeforeAnswering)
        run 250ms
        expect S1 leads term 1
        CutPower(3)
        Restart(3)
        FireTimer(2)
        run 150ms
        expect S1 leads term 1
        expect 1 leaders
        expect no violation",
    );
}

#[test]
fn lost_entry_scene_loses_a_commit_unless_entries_are_persisted() {
    play_to_last_note(
        "lost-entry",
        "Propose(to: Some(1), command: \"x=1\")
        run 60ms
        expect entry x=1 committed
        CutPower(2)
        CutPower(3)
        CutPower(1)
        Restart(2)
        Restart(3)
        run 5000ms
        expect a leader
        expect entry x=1 nowhere
        expect violation AcknowledgedDurable",
    );
    play_alternative(
        "lost-entry",
        "Keep(PersistEntriesBeforeAcknowledging)
        Propose(to: Some(1), command: \"x=1\")
        run 1000ms
        expect entry x=1 committed
        CutPower(2)
        CutPower(3)
        CutPower(1)
        Restart(2)
        Restart(3)
        run 6000ms
        expect entry x=1 committed
        expect no violation",
    );
}

#[test]
fn naive_swap_scene_is_unsafe_without_both_majorities() {
    play_to_last_note(
        "naive-swap",
        "run 200ms
        Reconfigure(voters: [3, 4, 5])
        run 200ms
        expect voters 3,4,5
        run 2000ms
        expect 2 leaders
        expect violation CommitOnDurableQuorum",
    );
    play_alternative(
        "naive-swap",
        "Keep(JointNeedsBothMajorities)
        run 200ms
        Reconfigure(voters: [3, 4, 5])
        run 450ms
        expect S3 leads
        Heal
        run 2000ms
        expect voters 3,4,5
        expect no violation",
    );
}

#[test]
fn single_server_bug_scene_is_unsafe_without_a_commit_in_the_leaders_term() {
    play_to_last_note(
        "single-server-bug",
        "Remove(1)
        run 300ms
        expect voters 2,3,4
        FireTimer(1)
        run 300ms
        expect S1 leads term 3
        expect violation ConfigurationSafety
        expect 2 leaders",
    );
    play_alternative(
        "single-server-bug",
        "Keep(OwnTermCommitBeforeChange)
        Remove(1)
        run 1000ms
        expect no violation",
    );
}

#[test]
fn behind_compaction_scene_catches_up_the_restarted_server() {
    play_to_last_note(
        "behind-compaction",
        "Propose(to: Some(1), command: \"a=1\")
        run 60ms
        Propose(to: Some(1), command: \"b=2\")
        run 60ms
        Propose(to: Some(1), command: \"c=3\")
        run 60ms
        Propose(to: Some(1), command: \"d=4\")
        run 100ms
        expect snapshot at S1
        Restart(3)
        run 600ms
        expect a is 1 at S3
        expect d is 4 at S3
        expect no violation",
    );
}

#[test]
fn three_groups_scene_elects_a_leader_only_with_a_majority() {
    play_to_last_note(
        "three-groups",
        "run 4000ms
        expect no leader
        Partition([[1, 2, 3, 4, 5, 6], [7, 8, 9]])
        run 3000ms
        expect a leader
        Heal
        run 3000ms
        expect a leader
        expect no violation",
    );
}

#[test]
fn slow_network_scene_elects_a_leader_with_longer_timeouts() {
    play_to_last_note(
        "slow-network",
        "run 4000ms
        expect term 6
        ElectionTimeout(min_ms: 1500, max_ms: 3000)
        run 9000ms
        expect a leader
        expect no violation",
    );
}

#[test]
fn partial_connectivity_scene_recovers_with_pre_vote_and_check_quorum() {
    play_to_last_note(
        "partial-connectivity",
        "run 1640ms
        expect no leader
        PreVote(On)
        CheckQuorum(On)
        run 1000ms
        expect S3 leads
        expect no violation",
    );
    play_alternative(
        "partial-connectivity",
        "PreVote(On)
        CheckQuorum(On)
        run 900ms
        expect S3 leads
        run 3000ms
        expect S3 leads
        expect no violation",
    );
}
