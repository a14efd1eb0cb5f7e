//! A question about a case, with its choices.

use raft_consensus::__private::AnyRule;
use raft_simulator::fuzz::Random;

use super::card::DrillCardValue;
use super::case::{DrillCase, DrillOutcome};
use super::figure::{Figure2Step, mark};
use super::kind::ExerciseKind;
use super::mistake::DrillDistractorMistake;

/// A question about a case.
#[derive(Clone, Debug)]
pub struct DrillExercise {
    /// Its kind.
    pub kind: ExerciseKind,
    /// The server and the message.
    pub case: DrillCase,
    /// The question.
    pub text: String,
    /// Two or three choices. One is right.
    pub choices: Vec<AnswerChoice>,
    /// Figure 2 for this case.
    pub steps: Vec<Figure2Step>,
    /// Why the most tempting mistake is one.
    pub lesson: &'static str,
    /// The rule whose story shows the harm of that mistake.
    pub story: Option<AnyRule>,
    #[cfg(test)]
    pub(super) aspect: DrillQuestionAspect,
}

/// A possible answer.
#[derive(Clone, Debug)]
pub struct AnswerChoice {
    /// The answer.
    pub value: DrillCardValue,
    /// Why it is wrong, or `None` if it is right.
    pub mistake: Option<&'static str>,
}

/// The part of an outcome that a question is about.
#[derive(Clone, Copy, Debug)]
pub(super) enum DrillQuestionAspect {
    Reply,
    Log,
    Commit,
    Timer,
    Standing,
    Progress,
}

impl DrillQuestionAspect {
    fn question(self) -> &'static str {
        match self {
            Self::Reply => "What do you reply?",
            Self::Log => "What is your log afterwards?",
            Self::Commit => "What is your commitIndex afterwards?",
            Self::Timer => "What happens to your election timer?",
            Self::Standing => "What are you afterwards?",
            Self::Progress => "What do you note about the sender?",
        }
    }

    pub(super) fn of(self, case: &DrillCase, outcome: &DrillOutcome) -> Option<DrillCardValue> {
        let state = &outcome.state;
        Some(DrillCardValue::Text(match self {
            Self::Log => return Some(DrillCardValue::entries(&state.log, None)),
            Self::Reply => case.reply_in_words(outcome.reply?, state.term),
            Self::Commit => format!("commitIndex {}", state.commit),
            Self::Timer if outcome.restarts_timer? => "It restarts".to_owned(),
            Self::Timer => "It keeps running".to_owned(),
            Self::Standing => format!(
                "{} in term {}, votedFor {}",
                state.role.word(),
                state.term,
                state.vote_name()
            ),
            Self::Progress => {
                let follower = state.followers.get(&case.message.as_ref()?.from)?;
                format!("nextIndex {}, matchIndex {}", follower.next, follower.matched)
            }
        }))
    }
}

impl DrillExercise {
    /// `step` is the deciding one, from 1. Mistakes that make no difference are left out.
    pub(super) fn new(
        kind: ExerciseKind,
        case: DrillCase,
        (aspect, step): (DrillQuestionAspect, usize),
        mistakes: &[DrillDistractorMistake],
        random: &mut Random,
    ) -> Self {
        let right = aspect
            .of(&case, &case.outcome())
            .expect("a kind asks for what its case has");
        let mut choices = vec![AnswerChoice {
            value: right,
            mistake: None,
        }];
        let mut tempting = None;
        for &mistake in mistakes {
            let wrong = mistake
                .outcome(&case)
                .and_then(|outcome| aspect.of(&case, &outcome));
            if let Some(value) = wrong.filter(|wrong| choices.iter().all(|choice| choice.value != *wrong)) {
                choices.push(AnswerChoice {
                    value,
                    mistake: Some(mistake.reason()),
                });
                tempting.get_or_insert(mistake);
            }
        }
        let tempting = tempting.expect("a test finds a wrong choice in each kind");

        let mut steps = case.steps();
        mark(&mut steps, step - 1);
        Self {
            kind,
            text: format!("You are {}. {}", case.id, aspect.question()),
            case,
            choices: random.shuffled(choices),
            steps,
            lesson: tempting.reason(),
            story: tempting.rule(),
            #[cfg(test)]
            aspect,
        }
    }
}
