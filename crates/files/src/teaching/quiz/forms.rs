//! Generator 2: questions of eight forms, at three levels. Generator 3 adds a ninth, and repeats none.
//! Generator 4 mixes ordinary cases into that ninth form.

use raft_consensus::Rule;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::node_names;

use super::printed::sentence_of;
use super::{Exercise, Item, Plan, TRIES, TRIES_MAX, candidate, rule_of_thumb};
use crate::teaching::drill::kind::ExerciseKind;
use crate::teaching::possible;
use crate::teaching::possible::{Answer, EntryCommitFate, Question, State, Verdict};
use crate::teaching::without::{Difficulty, Harm, Story};

/// An assumption that the first printed questions lack.
const LEASE: &str = " The leader answers reads with a lease.";

/// A kind of question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

/// One try to make a question.
struct QuizQuestionGenerator<'a> {
    random: &'a mut Random,
    plan: Plan,
    /// For a question of the form `Server`.
    kind: ExerciseKind,
    level: Difficulty,
    /// Selects the right answer. It is the same in all tries, so that no answer dominates.
    wanted: usize,
    /// True if a rule of thumb must give a wrong answer.
    must_mislead: bool,
}

pub(super) fn items(plan: Plan, forms: &[Form], count: usize) -> Vec<Item> {
    let mut items: Vec<Item> = Vec::new();
    let mut kinds: Vec<ExerciseKind> = plan.kinds().collect();
    if forms != [Form::Server] || count < kinds.len() {
        kinds = Random::new(plan.seed, u64::MAX / 2).shuffled(kinds);
    }

    for place in 0..count {
        let round = (place / forms.len()) as u64;
        let form = Random::new(plan.seed, u64::MAX - round).shuffled(forms.to_vec())[place % forms.len()];
        let level = plan
            .level
            .unwrap_or([Difficulty::Easy, Difficulty::Medium, Difficulty::Hard][place * 3 / count]);
        let random = &mut Random::new(plan.seed, place as u64);
        let wanted = random.one_of(&[0, 1, 2, 3, 4, 5]);
        let most = if matches!(form, Form::Without | Form::Server) {
            2 * TRIES
        } else {
            TRIES_MAX
        };
        let item = (0..most).find_map(|tries| {
            let must_mislead = level != Difficulty::Easy && tries < TRIES;
            // There are only a few rules at each level.
            let lacks_rules = form == Form::Without && tries >= TRIES;
            let level = if lacks_rules && plan.generator >= 3 {
                random.one_of(&[Difficulty::Easy, Difficulty::Medium, Difficulty::Hard])
            } else {
                level
            };
            let item = QuizQuestionGenerator {
                plan,
                kind: kinds[place / forms.len() % kinds.len()],
                random,
                level,
                wanted,
                must_mislead,
            }
            .make(form)?;
            let is_new = items.iter().all(|earlier| !earlier.is_about_the_same(&item));
            (is_new || lacks_rules && plan.generator < 3).then_some(item)
        });
        items.extend(item);
    }
    items
}

/// An exercise that needs a long search is too hard.
fn ask(state: &State, question: Question) -> Option<Answer> {
    possible::ask_of_logs(state, question, &mut || false).ok()
}

impl QuizQuestionGenerator<'_> {
    fn make(&mut self, form: Form) -> Option<Item> {
        let size = match self.level {
            Difficulty::Easy => (3, 3),
            Difficulty::Medium => (self.random.one_of(&[3, 5]), 4),
            Difficulty::Hard => (5, 5),
        };
        // Above the easy level, only a count of votes shows that a state is impossible.
        let counts_votes = form == Form::Occurs && self.level != Difficulty::Easy && self.wanted % 2 == 1;
        let kind = match form {
            Form::Server if self.plan.generator == 3 => {
                return Some(Item::of_drill(self.kind.trap(self.random)));
            }
            Form::Server => return Some(Item::of_drill(self.kind.exercise(self.random))),
            Form::Without => return Some(self.without()),
            Form::Votes | Form::Leads | Form::Down => 0,
            Form::Lost | Form::Fate => 1,
            Form::Committed => 2,
            Form::Occurs => 3,
        };
        let (mut state, question) = candidate(self.random, size, kind, !counts_votes)?;
        match (form, question) {
            (Form::Votes, Question::LeadsNext(_)) => self.votes(state, question),
            (Form::Fate, Question::Lost(entry)) => self.fate(state, entry),
            (Form::Down, Question::LeadsNext(id)) => {
                let others = (0..size.0)
                    .filter(|place| state.servers[*place].id != id)
                    .collect();
                for place in self.random.shuffled(others).into_iter().take(size.0 / 2) {
                    state.servers[place].is_down = true;
                }
                // The crashes must matter.
                (ask(&state, question)?.answer == Verdict::Yes).then_some(())?;
                self.yes_or_never(state, question.while_down().ok()?)
            }
            _ if counts_votes && possible::malformed(&state).is_some() => None,
            _ => self.yes_or_never(state, question),
        }
    }

    fn yes_or_never(&self, state: State, question: Question) -> Option<Item> {
        let wants_yes = self.wanted.is_multiple_of(2);
        (!self.must_mislead || rule_of_thumb(&state, question) != wants_yes).then_some(())?;
        let answer = ask(&state, question)?;
        let fits = answer.answer == if wants_yes { Verdict::Yes } else { Verdict::Never };
        fits.then(|| {
            Exercise {
                state,
                question,
                answer,
            }
            .into()
        })
    }

    fn votes(&mut self, state: State, question: Question) -> Option<Item> {
        let own = state
            .servers
            .iter()
            .find(|server| question == Question::LeadsNext(server.id))?;
        let (id, last) = (own.id, own.log.last());
        let those = |would_vote: &dyn Fn(possible::Entry) -> bool| {
            let voters = state
                .servers
                .iter()
                .filter(|server| server.id != id && would_vote(server.log.last()));
            match voters.map(|server| server.id).collect::<Vec<_>>()[..] {
                [] => "No other server".to_owned(),
                ref ids => node_names(ids),
            }
        };
        let (right, by_length) = (
            those(&|other| other <= last),
            those(&|other| other.index <= last.index),
        );
        (!self.must_mislead || right != by_length).then_some(())?;
        let mut choices = vec![right.clone()];
        let mistakes = [
            by_length,
            those(&|other| other.term <= last.term),
            those(&|other| other < last),
            those(&|_| true),
            those(&|_| false),
        ];
        for mistake in mistakes {
            choices.extend((choices.len() < 3 && !choices.contains(&mistake)).then_some(mistake));
        }
        let choices = self.random.shuffled(choices);
        Some(Item {
            text: format!("{id} starts an election. Who else would vote for it?"),
            right: choices.iter().position(|choice| *choice == right)?,
            choices,
            reason: format!(
                "The last entry of {id} is {last}. A server refuses if its own last entry has a later term, or the same term and a higher index (§5.4.1)."
            ),
            logs: Some((state, Question::All)),
            rule: None,
            answer: None,
            drill: None,
        })
    }

    fn fate(&self, state: State, entry: possible::Entry) -> Option<Item> {
        let (right, is_on_majority) = (self.wanted % 3, state.copies(entry) >= state.majority());
        (!self.must_mislead || right == 0 || is_on_majority == (right == 1)).then_some(())?;
        let (lost, committed) = (
            ask(&state, Question::Lost(entry))?,
            ask(&state, Question::Committed(entry))?,
        );
        (EntryCommitFate::of(lost.answer, committed.answer)
            == [
                EntryCommitFate::Committed,
                EntryCommitFate::Open,
                EntryCommitFate::Doomed,
            ][right])
            .then_some(())?;
        Some(Item {
            text: format!("What is true of {entry}?"),
            logs: Some((state, Question::All)),
            rule: None,
            choices: [
                "It is committed for sure",
                "It can be committed, or lost",
                "It can never be committed",
            ]
            .map(str::to_owned)
            .to_vec(),
            right,
            reason: match right {
                0 => lost.reason,
                1 => format!("It can be committed, and it can be lost: {}", lost.reason),
                _ => committed.reason,
            },
            answer: None,
            drill: None,
        })
    }

    fn without(&mut self) -> Item {
        let stories: Vec<&Story> = Story::for_quiz()
            .iter()
            .filter(|story| story.level == Some(self.level))
            .collect();
        let story = &stories[self.random.one_of(&(0..stories.len()).collect::<Vec<_>>())];
        let choices = [
            "Two leaders in one term",
            "One leader per term, but a write is lost or logs differ",
            "Safe logs, but a client gets a wrong answer",
            "Nothing wrong, but no progress",
        ];

        // Printed questions of generator 2 lack this assumption, so their key names it.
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
                sentence_of(story.rule)
            ),
            logs: None,
            rule: Some(story.rule),
            choices: choices.map(str::to_owned).to_vec(),
            right: match story.harm {
                Harm::TwoLeaders => 0,
                Harm::LostWrite | Harm::DifferentCommands => 1,
                Harm::StaleRead | Harm::AppliedTwice | Harm::FalseRefusal => 2,
                Harm::NoProgress => 3,
            },
            reason: format!(
                "The harm: {} ({}). “raft-play without {}” shows how.{caveat}",
                story.harm.words(),
                story.rule.section(),
                story.rule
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
        let line = |item: &Item| {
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
        let text = |seed| Plan::new(seed).items(10).iter().map(line).collect::<String>();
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
            .filter(|item| Story::of(item.rule.unwrap()).has_lease())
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
                let counted = items.iter().filter(|item| item.reason.contains("can't have had"));
                assert!(form != Form::Occurs || level == "easy" || counted.count() >= 3);
            }
        }
    }
}
