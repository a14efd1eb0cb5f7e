//! Generators 2 to 4, which create questions of several forms at three levels.
//!
//! Generator 2 has eight forms. Generator 3 adds the form `Server`, and never repeats a question.
//! Generator 4 mixes ordinary cases into the traps of that form.

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::node_names;

use super::printed::released_rule_sentence;
use super::{
    Item, LogQuestionKind, MISLEADING_ATTEMPTS, Plan, QuizClusterSize, TRIES_MAX, answer_with_short_search,
    build_exercise_if_suitable, generate_state_and_question,
};
use crate::teaching::drill::kind::ExerciseKind;
use crate::teaching::possible;
use crate::teaching::possible::{EntryCommitFate, Question, State, Verdict};
use crate::teaching::without::{Counterexample, Difficulty, Harm};

/// An assumption that the first printed questions lack.
const LEASE: &str = " The leader answers reads with a lease.";

const LEVELS_FROM_EASY_TO_HARD: [Difficulty; 3] = [Difficulty::Easy, Difficulty::Medium, Difficulty::Hard];

/// The maximum number of choices in a question of the form `Votes`.
const VOTER_CHOICE_LIMIT: usize = 3;

/// The choices in a question of the form `Fate`, each with the fate that makes it the right one.
const FATE_CHOICES: [(EntryCommitFate, &str); 3] = [
    (EntryCommitFate::Committed, "It is committed for sure"),
    (EntryCommitFate::Open, "It can be committed, or lost"),
    (EntryCommitFate::Doomed, "It can never be committed"),
];

/// A kind of question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// Who would vote for this server?
    Votes,
    /// Can it lead next?
    Leads,
    /// Can it, if crashed servers stay down?
    Down,
    /// Can this entry be lost?
    Lost,
    /// Can it be committed?
    Committed,
    /// Is it committed for sure, open or doomed?
    Fate,
    /// Can this state occur?
    Occurs,
    /// What can go wrong without this rule?
    Without,
    /// What does this server do with this message?
    Server,
}

impl Form {
    pub(super) const ALL: [Self; 9] = [
        Self::Votes,
        Self::Leads,
        Self::Down,
        Self::Lost,
        Self::Committed,
        Self::Fate,
        Self::Occurs,
        Self::Without,
        Self::Server,
    ];

    /// Returns the word that selects this form in a quiz seed, e.g. `votes`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Votes => "votes",
            Self::Leads => "leads",
            Self::Down => "down",
            Self::Lost => "lost",
            Self::Committed => "committed",
            Self::Fate => "fate",
            Self::Occurs => "occurs",
            Self::Without => "without",
            Self::Server => "server",
        }
    }
}

/// Generates one question of a quiz, by trying random questions until one is suitable.
struct QuizQuestionGenerator<'a> {
    random: &'a mut Random,
    plan: Plan,
    /// The kind of exercise, if the question has the form `Server`.
    drill_kind: ExerciseKind,
    level: Difficulty,
    /// A number from 0 to 5 that selects the right answer, modulo the two or three possible ones.
    /// It is the same in all attempts, so that no answer dominates.
    answer_selector: usize,
    /// True if a rule of thumb must give a wrong answer in the current attempt.
    must_mislead: bool,
}

/// Generates up to `count` questions, in rounds that each use all `forms` once, in random order.
/// A question is left out if no attempt gives a suitable one.
pub(super) fn generate_quiz_items(plan: Plan, forms: &[Form], count: usize) -> Vec<Item> {
    // A drill that covers all selected kinds asks them in their usual order.
    let mut drill_kinds: Vec<ExerciseKind> = plan.selected_kinds().collect();
    let is_complete_drill = forms == [Form::Server] && count >= drill_kinds.len();
    if !is_complete_drill {
        drill_kinds = Random::new(plan.seed, u64::MAX / 2).shuffled(drill_kinds);
    }

    let mut items = Vec::new();
    for position in 0..count {
        // Each shuffle and each question has a separate random stream. The questions' streams are
        // numbered upwards from 0, and the rounds' downwards from `u64::MAX`.
        let round = position / forms.len();
        let forms_of_round = Random::new(plan.seed, u64::MAX - round as u64).shuffled(forms.to_vec());
        let form = forms_of_round[position % forms.len()];

        // Without a fixed level, each third of the quiz is one level harder.
        let rising_level = LEVELS_FROM_EASY_TO_HARD[position * 3 / count];

        let mut random = Random::new(plan.seed, position as u64);
        let answer_selector = random.one_of(&[0, 1, 2, 3, 4, 5]);
        let generator = QuizQuestionGenerator {
            random: &mut random,
            plan,
            drill_kind: drill_kinds[round % drill_kinds.len()],
            level: plan.level.unwrap_or(rising_level),
            answer_selector,
            must_mislead: false,
        };
        if let Some(item) = generator.retry_until_suitable_item(form, &items) {
            items.push(item);
        }
    }
    items
}

/// Lists the servers other than `candidate` whose last entry satisfies `would_vote`. Returns e.g.
/// `S2 S3` or `No other server`.
fn format_voters(state: &State, candidate: NodeId, would_vote: impl Fn(possible::Entry) -> bool) -> String {
    let voters: Vec<NodeId> = state
        .servers
        .iter()
        .filter(|server| server.id != candidate && would_vote(server.log.last()))
        .map(|server| server.id)
        .collect();

    if voters.is_empty() {
        "No other server".to_owned()
    } else {
        node_names(&voters)
    }
}

impl QuizQuestionGenerator<'_> {
    /// Tries random questions of `form` until one is suitable, and doesn't repeat one of
    /// `earlier_items`. Returns `None` if all attempts fail.
    fn retry_until_suitable_item(mut self, form: Form, earlier_items: &[Item]) -> Option<Item> {
        let planned_level = self.level;
        let attempt_limit = if matches!(form, Form::Without | Form::Server) {
            2 * MISLEADING_ATTEMPTS
        } else {
            TRIES_MAX
        };

        for attempt in 0..attempt_limit {
            self.must_mislead = planned_level != Difficulty::Easy && attempt < MISLEADING_ATTEMPTS;

            // Each level has only a few rules. When they are used up, generator 2 repeats one, and
            // later generators take one from another level.
            let is_out_of_rules = form == Form::Without && attempt >= MISLEADING_ATTEMPTS;
            let may_repeat = is_out_of_rules && self.plan.generator < 3;
            if is_out_of_rules && self.plan.generator >= 3 {
                self.level = self.random.one_of(&LEVELS_FROM_EASY_TO_HARD);
            }

            let Some(item) = self.try_generate_item(form) else {
                continue;
            };
            let is_repeated = earlier_items
                .iter()
                .any(|earlier| earlier.has_same_subject(&item));
            if !is_repeated || may_repeat {
                return Some(item);
            }
        }
        None
    }

    /// Generates one random question of `form`. Returns `None` if it is unsuitable, e.g. because it
    /// doesn't have the selected answer.
    fn try_generate_item(&mut self, form: Form) -> Option<Item> {
        // Forms without logs ignore the size, but skipping its draw would change their questions.
        let size = self.choose_cluster_size();
        let kind = match form {
            Form::Server => return Some(self.generate_drill_item()),
            Form::Without => return Some(self.generate_broken_rule_item()),
            Form::Votes | Form::Leads | Form::Down => LogQuestionKind::LeadsNext,
            Form::Lost | Form::Fate => LogQuestionKind::Lost,
            Form::Committed => LogQuestionKind::Committed,
            Form::Occurs => LogQuestionKind::Occurs,
        };

        // Above the easy level, only a count of votes may show that a state is impossible. So its
        // leaders need no votes, but its logs must be well-formed.
        let wants_impossible_election =
            form == Form::Occurs && self.level != Difficulty::Easy && !self.wants_yes();
        let (state, question) =
            generate_state_and_question(self.random, size, kind, !wants_impossible_election)?;
        if wants_impossible_election && possible::find_malformed_log(&state).is_some() {
            return None;
        }

        match (form, question) {
            (Form::Votes, Question::LeadsNext(candidate)) => self.try_build_votes_item(state, candidate),
            (Form::Down, Question::LeadsNext(candidate)) => {
                self.try_build_crashed_servers_item(state, candidate)
            }
            (Form::Fate, Question::Lost(entry)) => self.try_build_fate_item(state, entry),
            _ => self.try_build_yes_or_never_item(state, question),
        }
    }

    fn choose_cluster_size(&mut self) -> QuizClusterSize {
        match self.level {
            Difficulty::Easy => QuizClusterSize { servers: 3, terms: 3 },
            Difficulty::Medium => QuizClusterSize {
                servers: self.random.one_of(&[3, 5]),
                terms: 4,
            },
            Difficulty::Hard => QuizClusterSize { servers: 5, terms: 5 },
        }
    }

    /// Returns true if the selected answer to a yes-or-never question is yes.
    fn wants_yes(&self) -> bool {
        self.answer_selector.is_multiple_of(2)
    }

    /// Generates a question about how one server handles one message.
    fn generate_drill_item(&mut self) -> Item {
        let exercise = if self.plan.generator == 3 {
            self.drill_kind.generate_trap_exercise(self.random)
        } else {
            self.drill_kind.generate_mixed_exercise(self.random)
        };
        Item::from_drill_exercise(exercise)
    }

    /// Returns `question` with the choices yes and never. Returns `None` unless it has the selected
    /// answer, and misleads if it must.
    fn try_build_yes_or_never_item(&self, state: State, question: Question) -> Option<Item> {
        let exercise = build_exercise_if_suitable(state, question, self.wants_yes(), self.must_mislead)?;
        Some(Item::from(exercise))
    }

    /// Crashes a random minority of the other servers, and asks whether `candidate` can lead while
    /// they stay down. Returns `None` if that question is unsuitable.
    fn try_build_crashed_servers_item(&mut self, mut state: State, candidate: NodeId) -> Option<Item> {
        let server_count = state.servers.len();
        let other_indices = (0..server_count)
            .filter(|&index| state.servers[index].id != candidate)
            .collect();
        let shuffled_indices = self.random.shuffled(other_indices);
        for index in shuffled_indices.into_iter().take(server_count / 2) {
            state.servers[index].is_down = true;
        }

        // The crashes must matter: the candidate must be able to lead if the servers may restart.
        let question = Question::LeadsNext(candidate);
        let answer_with_restarts = answer_with_short_search(&state, question)?;
        if answer_with_restarts.answer != Verdict::Yes {
            return None;
        }
        self.try_build_yes_or_never_item(state, question.while_down().ok()?)
    }

    /// Builds the question `S1 starts an election. Who else would vote for it?`. Returns `None` if
    /// it must mislead, but comparing the lengths of the logs gives the right answer.
    fn try_build_votes_item(&mut self, state: State, candidate: NodeId) -> Option<Item> {
        let candidate_server = state.servers.iter().find(|server| server.id == candidate)?;
        let candidate_last = candidate_server.log.last();

        // Entries compare by term, then by index, as in the up-to-date check (§5.4.1).
        let right_answer = format_voters(&state, candidate, |voter_last| voter_last <= candidate_last);
        let answer_by_length = format_voters(&state, candidate, |voter_last| {
            voter_last.index <= candidate_last.index
        });
        if self.must_mislead && answer_by_length == right_answer {
            return None;
        }

        // Wrong rules give the other choices: compare only the lengths, compare only the terms,
        // refuse an equal log, always vote, or never vote.
        let mistaken_answers = [
            answer_by_length,
            format_voters(&state, candidate, |voter_last| {
                voter_last.term <= candidate_last.term
            }),
            format_voters(&state, candidate, |voter_last| voter_last < candidate_last),
            format_voters(&state, candidate, |_| true),
            format_voters(&state, candidate, |_| false),
        ];
        let mut choices = vec![right_answer.clone()];
        for answer in mistaken_answers {
            if choices.len() < VOTER_CHOICE_LIMIT && !choices.contains(&answer) {
                choices.push(answer);
            }
        }
        let choices = self.random.shuffled(choices);

        Some(Item {
            text: format!("{candidate} starts an election. Who else would vote for it?"),
            right: choices.iter().position(|choice| *choice == right_answer)?,
            choices,
            reason: format!(
                "The last entry of {candidate} is {candidate_last}. A server refuses if its own last entry has a later term, or the same term and a higher index (§5.4.1)."
            ),
            logs: Some((state, Question::All)),
            rule: None,
            answer: None,
            drill: None,
        })
    }

    /// Builds a question such as `What is true of entry 3 of term 2?`. Returns `None` unless the
    /// entry has the selected fate, and misleads if it must.
    fn try_build_fate_item(&self, state: State, entry: possible::Entry) -> Option<Item> {
        let right_index = self.answer_selector % FATE_CHOICES.len();
        let (wanted_fate, _) = FATE_CHOICES[right_index];

        // By its number of copies, an entry on a majority looks committed, and any other looks
        // open. So a committed entry never misleads, and is exempt.
        let is_on_majority = state.copies(entry) >= state.majority();
        let misleading_fate = if is_on_majority {
            EntryCommitFate::Open
        } else {
            EntryCommitFate::Doomed
        };
        let is_exempt = wanted_fate == EntryCommitFate::Committed;
        if self.must_mislead && !is_exempt && wanted_fate != misleading_fate {
            return None;
        }

        let can_be_lost = answer_with_short_search(&state, Question::Lost(entry))?;
        let can_be_committed = answer_with_short_search(&state, Question::Committed(entry))?;
        if EntryCommitFate::from_verdicts(can_be_lost.answer, can_be_committed.answer) != wanted_fate {
            return None;
        }

        let reason = match wanted_fate {
            EntryCommitFate::Committed => can_be_lost.reason,
            EntryCommitFate::Open => {
                format!("It can be committed, and it can be lost: {}", can_be_lost.reason)
            }
            _ => can_be_committed.reason,
        };
        Some(Item {
            text: format!("What is true of {entry}?"),
            logs: Some((state, Question::All)),
            rule: None,
            choices: FATE_CHOICES.map(|(_, text)| text.to_owned()).to_vec(),
            right: right_index,
            reason,
            answer: None,
            drill: None,
        })
    }

    /// Picks a random rule of this level, and asks for the worst that can happen without it.
    fn generate_broken_rule_item(&mut self) -> Item {
        let stories: Vec<&Counterexample> = Counterexample::all_in_file_order()
            .iter()
            .filter(|story| story.level == Some(self.level))
            .collect();
        let story = self.random.one_of(&stories);

        let choices = [
            "Two leaders in one term",
            "One leader per term, but a write is lost or logs differ",
            "Safe logs, but a client gets a wrong answer",
            "Nothing wrong, but no progress",
        ];
        let right_index = match story.harm {
            Harm::TwoLeaders => 0,
            Harm::LostWrite | Harm::DifferentCommands => 1,
            Harm::StaleRead | Harm::AppliedTwice | Harm::FalseRefusal => 2,
            Harm::NoProgress => 3,
        };

        // Some answers rely on an assumption. The question states it, and if questions were printed
        // without it, the answer key has a caveat.
        let (assumption, caveat) = match story.rule {
            Rule::StepDownOnHigherTerm if self.plan.generator >= 3 => {
                (" Instead, it ignores such a message.", "")
            }
            Rule::StepDownOnHigherTerm => (
                "",
                " This assumes that the server ignores such a message. If it obeys it in its old term, Raft is not safe, so a worse harm is a right answer, too.",
            ),
            // The sentences of the other rules with such a story mention the lease themselves.
            Rule::PromiseRunOut | Rule::RestartedVoterQuiet => (
                LEASE,
                " This assumes reads with a lease. Without them, Raft stays safe, so a printed question that does not mention the lease has another right answer, too.",
            ),
            _ => ("", ""),
        };
        Item {
            text: format!(
                "This rule is off: {}.{assumption} What is the worst that can happen?",
                released_rule_sentence(story.rule)
            ),
            logs: None,
            rule: Some(story.rule),
            choices: choices.map(str::to_owned).to_vec(),
            right: right_index,
            reason: format!(
                "The harm: {} ({}).{caveat}",
                story.harm.words(),
                story.rule.section()
            ),
            answer: None,
            drill: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::digest::digest;

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn a_seed_gives_the_same_questions_on_every_system() {
        let format_item = |item: &Item| {
            let logs = item
                .logs
                .as_ref()
                .map(|(state, _)| state.to_string())
                .unwrap_or_default();
            format!(
                "{logs}\n  {}\n  {:?}: {}\n",
                item.text.replace(LEASE, ""),
                item.choices,
                item.right + 1
            )
        };
        let text = |seed| {
            Plan::new(seed)
                .items(10)
                .iter()
                .map(format_item)
                .collect::<String>()
        };
        // If this changes, printed keys no longer fit their questions.
        insta::assert_snapshot!(format!(
            "{}{}",
            text(1),
            digest(&(2..8).map(text).collect::<String>())
        ));
    }

    #[test]
    fn generator_3_repeats_no_rule() {
        let items = "g3-1-easy-without".parse::<Plan>().unwrap().items(10);
        let texts: std::collections::BTreeSet<_> = items.iter().map(|item| &item.text).collect();
        assert_eq!(texts.len(), 10);
        assert!(texts.iter().any(|text| text.contains("Instead, it ignores")));
    }

    #[test]
    fn a_question_mentions_the_lease_on_which_its_answer_relies() {
        let items = "g4-1-hard-without".parse::<Plan>().unwrap().items(20);
        let with_lease: Vec<&Item> = items
            .iter()
            .filter(|item| Counterexample::of(item.rule.unwrap()).has_lease())
            .collect();
        assert_eq!(with_lease.len(), 6);
        for item in with_lease {
            assert!(item.text.contains("lease"), "{}", item.text);
        }
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn each_form_has_questions_at_each_level_and_no_answer_dominates() {
        for form in Form::ALL {
            for level in ["easy", "medium", "hard"] {
                let items = Plan::new(1)
                    .with(form.name())
                    .unwrap()
                    .with(level)
                    .unwrap()
                    .items(12);
                assert_eq!(items.len(), 12, "{form:?}, {level}");
                assert!(
                    items.iter().any(|item| item.right != items[0].right),
                    "{form:?}, {level}"
                );
                let answers_by_vote_count =
                    items.iter().filter(|item| item.reason.contains("can't have had"));
                assert!(form != Form::Occurs || level == "easy" || answers_by_vote_count.count() >= 3);
            }
        }
    }
}
