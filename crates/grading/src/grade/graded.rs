//! Grades a submission, and gives it points.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use raft_play_files::__private::{Scale, Score};
use raft_play_files::digest::digest;
use raft_play_files::homework;
use raft_play_files::homework::{Grade, Solution, Task, TaskText, plain_name};
use raft_play_files::save::script::Script;

use super::line_of;
use super::roster::Signature;
use super::students::Owner;
use crate::grade::GradeError;
use crate::grade::marks::{Mark, Outcome, Points, Sheet};

/// A submission with its grade, or with the reason why it has none.
pub struct Row {
    pub file: String,
    pub result: Result<Graded, String>,
    pub owner: Option<Owner>,
    /// The plain name in the solution.
    pub author: Option<String>,
    pub signature: Signature,
    pub doubts: Vec<String>,
}

impl Row {
    /// `scale` is for a file that can't be read.
    pub fn sheet(&self, scale: &Scale) -> Sheet {
        let unreadable = |error: &String| {
            let mut points = Score::default();
            for part in scale.goals.iter().chain(&scale.questions) {
                points += *part;
            }
            vec![Mark {
                name: "The file is a solution".to_owned(),
                points,
                outcome: Outcome::Unreadable,
                output: error.clone(),
            }]
        };
        Sheet {
            name: self.file.clone(),
            marks: self.result.as_ref().map_or_else(unreadable, Graded::marks),
        }
    }

    /// In anonymous marking, removes the name that the student has typed.
    pub fn hide_name(&mut self) {
        if let (
            Some(Owner {
                is_anonymous: true, ..
            }),
            Ok(graded),
        ) = (&self.owner, &mut self.result)
        {
            graded.task.variant.student = None;
        }
    }
}

/// What the teacher has entered for an answer.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Marked {
    pub(crate) points: Score,
    pub(crate) comment: String,
}

/// A graded solution, with the student's variant of the task.
#[derive(Clone)]
pub struct Graded {
    pub task: Task,
    pub scale: Scale,
    /// What the program has found, without the teacher's marks.
    pub grade: Grade,
    /// The teacher's marks, by the position of the question.
    pub(crate) marked: BTreeMap<usize, Marked>,
    /// Hash of the commands, if there are any.
    pub commands: Option<u128>,
    /// Other files that could be copies, in one sentence each.
    pub alike: Vec<String>,
    /// Remarks for the teacher about the version of the task or the program.
    pub remarks: Vec<String>,
    /// True if it meets only goals that waiting meets, too. These earn nothing by themselves.
    is_idle: bool,
    pub(crate) is_of_other_task: bool,
    /// True if it was not recorded from the start that its student has.
    pub(crate) has_other_start: bool,
}

impl Graded {
    pub(crate) fn unmarked(&self) -> Self {
        Self {
            marked: BTreeMap::new(),
            ..self.clone()
        }
    }

    /// Returns the grade with the teacher's marks. An answer is wrong if she gave none of its points.
    pub fn decided(&self) -> Grade {
        let mut grade = self.grade.clone();
        for (&place, marked) in &self.marked {
            let is_right = marked.points > Score::default() || marked.points == self.scale.questions[place];
            grade.questions[place].is_right = Some(is_right);
        }
        grade
    }

    pub fn verdict(&self) -> Option<bool> {
        self.decided().verdict()
    }

    pub fn points(&self) -> Points {
        Points::of(&self.marks())
    }

    /// Returns a mark for each goal and question. A script with problems gets no points for its goals.
    pub fn marks(&self) -> Vec<Mark> {
        let grade = self.decided();
        let problems = [&grade.faults[..], &self.remarks].concat().join("; ");
        let goals = grade
            .goals
            .iter()
            .zip(&self.scale.goals)
            .map(|(goal, &points)| Mark {
                name: goal.goal.clone(),
                points,
                outcome: match goal.is_met && grade.faults.is_empty() && !self.is_idle {
                    true => Outcome::Passed,
                    false if grade.unrepeatable.is_some() => Outcome::Unknown,
                    false => Outcome::Failed,
                },
                output: problems.clone(),
            });

        let questions = grade.questions.iter().enumerate().map(|(place, question)| {
            let points = self.scale.questions[place];
            let marked = self.marked.get(&place);
            let outcome = match (question.is_right, marked) {
                (Some(true), Some(marked)) if marked.points < points => Outcome::Partly(marked.points),
                (Some(true), _) => Outcome::Passed,
                (None, _) if question.is_answered() => Outcome::Unknown,
                (Some(false) | None, _) => Outcome::Failed,
            };
            let comment = marked
                .map(|marked| format!("\n{}", marked.comment))
                .unwrap_or_default();
            let output = format!("The answer: {}{}", question.answer.trim(), comment.trim_end());
            Mark {
                name: question.question.clone(),
                points,
                outcome,
                output,
            }
        });
        goals.chain(questions).collect()
    }
}

pub fn grade_one(
    text: &TaskText,
    solution: &Solution,
    expected: Option<&str>,
    limit: Duration,
) -> Result<Graded, GradeError> {
    let script = &solution.script;
    let today = text.task(script.student.as_deref())?;
    let task = solution.task(text)?;
    let play = |task: &Task| {
        let begun = Instant::now();
        solution.grade(task, &mut |_| begun.elapsed() < limit)
    };
    let mut grade = play(&task)?;
    let revision = task.revision.filter(|_| task.revision != today.revision);

    // A solution keeps the points of its revision. The teacher only learns what has changed.
    let mut missed = None;
    if revision.is_some() && grade.passes() {
        let goals = play(&task.with_todays_goals()?)?.goals;
        missed = goals.into_iter().find(|goal| !goal.is_met);
    }

    if let Some(student) = expected
        && script.student.as_deref().map(plain_name) != Some(plain_name(student))
    {
        let whose = script
            .student
            .as_ref()
            .map_or("no student".to_owned(), |name| format!("`{name}`"));
        grade
            .faults
            .push(format!("this is the solution of {whose}, not of `{student}`"));
        grade.unrepeatable = None;
    }
    let is_idle = task.revision.is_some() && grade.unrepeatable.is_none() && is_idle(&task, &grade);
    let has_other_start =
        task.is_start_of(script) == Some(false) && !grade.faults.is_empty() && grade.unrepeatable.is_none();
    let title = task
        .variant
        .key
        .as_deref()
        .filter(|_| revision.is_none() && task.variant.key != today.variant.key);
    let remarks = [
        revision.map(|revision| format!("graded by revision {revision} of the task, which the student had")),
        missed.map(|missed| format!("it would miss a goal that was corrected later: {}", missed.goal)),
        title.map(|title| format!("the variant is that for the title `{}`", line_of(title))),
        (revision.is_none() && title.is_none() && !has_other_start && task.variant != today.variant)
            .then(|| "graded with the values that the student had. The task now gives others".to_owned()),
        grade.unrepeatable.clone(),
        is_idle.then(|| "no points for the goals: waiting alone meets the same ones".to_owned()),
    ];
    Ok(Graded {
        remarks: remarks.into_iter().flatten().collect(),
        is_of_other_task: script.task.as_ref().is_some_and(|named| *named != task.name)
            && !grade.faults.is_empty()
            && grade.unrepeatable.is_none(),
        scale: Scale::of(&task, text),
        marked: BTreeMap::new(),
        task,
        grade,
        commands: (!script.commands.is_empty()).then(|| digest(&format!("{:?}", script.commands))),
        alike: Vec::new(),
        is_idle,
        has_other_start,
    })
}

/// True if a solution meets some goals, and an empty one meets these, too.
pub fn is_idle(task: &Task, grade: &Grade) -> bool {
    let met = grade.goals.iter().filter(|goal| goal.is_met).count();
    let waiting = || {
        homework::grade(
            task,
            &Script {
                until: Some(grade.end),
                ..Script::default()
            },
        )
    };
    (1..grade.goals.len()).contains(&met)
        && waiting().is_ok_and(|idle| {
            grade
                .goals
                .iter()
                .zip(&idle.goals)
                .all(|(own, idle)| idle.is_met || !own.is_met)
        })
}
