//! Grades a submission, and gives it points.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use raft_play_files::__private::{PointScore, TaskPointAllocation};
use raft_play_files::digest::digest;
use raft_play_files::homework;
use raft_play_files::homework::{Grade, Solution, Task, TaskText, plain_name};
use raft_play_files::save::script::Script;

use super::line_of;
use super::roster::AuthorNameMatch;
use super::students::SubmissionOwner;
use crate::grade::GradeError;
use crate::grade::marks::{ItemMark, MarkOutcome, MarkSheet, PointTotals};

/// A submission with its grade, or with the reason why it has none.
pub struct SubmissionGradeRow {
    pub file: String,
    pub result: Result<GradedSolution, String>,
    pub owner: Option<SubmissionOwner>,
    /// The plain name in the solution.
    pub author: Option<String>,
    pub name_match: AuthorNameMatch,
    pub doubts: Vec<String>,
}

impl SubmissionGradeRow {
    /// `scale` is for a file that can't be read.
    pub fn sheet(&self, scale: &TaskPointAllocation) -> MarkSheet {
        let unreadable = |error: &String| {
            let mut points = PointScore::default();
            for part in scale.goals.iter().chain(&scale.questions) {
                points += *part;
            }
            vec![ItemMark {
                name: "The file is a solution".to_owned(),
                points,
                outcome: MarkOutcome::Unreadable,
                output: error.clone(),
            }]
        };
        MarkSheet {
            name: self.file.clone(),
            marks: self
                .result
                .as_ref()
                .map_or_else(unreadable, GradedSolution::marks),
        }
    }

    /// In anonymous marking, removes the name that the student has typed.
    pub fn hide_name(&mut self) {
        if let (
            Some(SubmissionOwner {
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
pub(crate) struct TeacherMark {
    pub(crate) points: PointScore,
    pub(crate) comment: String,
}

/// A graded solution, with the student's variant of the task.
#[derive(Clone)]
pub struct GradedSolution {
    pub task: Task,
    pub scale: TaskPointAllocation,
    /// What the program has found, without the teacher's marks.
    pub grade: Grade,
    /// The teacher's marks, by the position of the question.
    pub(crate) marked: BTreeMap<usize, TeacherMark>,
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

impl GradedSolution {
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
            let is_right =
                marked.points > PointScore::default() || marked.points == self.scale.questions[place];
            grade.questions[place].is_right = Some(is_right);
        }
        grade
    }

    pub fn verdict(&self) -> Option<bool> {
        self.decided().verdict()
    }

    pub fn points(&self) -> PointTotals {
        PointTotals::of(&self.marks())
    }

    /// Returns a mark for each goal and question. A script with problems gets no points for its goals.
    pub fn marks(&self) -> Vec<ItemMark> {
        let grade = self.decided();
        let problems = [&grade.faults[..], &self.remarks].concat().join("; ");
        let goals = grade
            .goals
            .iter()
            .zip(&self.scale.goals)
            .map(|(goal, &points)| ItemMark {
                name: goal.goal.clone(),
                points,
                outcome: match goal.is_met && grade.faults.is_empty() && !self.is_idle {
                    true => MarkOutcome::Passed,
                    false if grade.unrepeatable.is_some() => MarkOutcome::Unknown,
                    false => MarkOutcome::Failed,
                },
                output: problems.clone(),
            });

        let questions = grade.questions.iter().enumerate().map(|(place, question)| {
            let points = self.scale.questions[place];
            let marked = self.marked.get(&place);
            let outcome = match (question.is_right, marked) {
                (Some(true), Some(marked)) if marked.points < points => MarkOutcome::Partly(marked.points),
                (Some(true), _) => MarkOutcome::Passed,
                (None, _) if question.is_answered() => MarkOutcome::Unknown,
                (Some(false) | None, _) => MarkOutcome::Failed,
            };
            let comment = marked
                .map(|marked| format!("\n{}", marked.comment))
                .unwrap_or_default();
            let output = format!("The answer: {}{}", question.answer.trim(), comment.trim_end());
            ItemMark {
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
) -> Result<GradedSolution, GradeError> {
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
    Ok(GradedSolution {
        remarks: remarks.into_iter().flatten().collect(),
        is_of_other_task: script.task.as_ref().is_some_and(|named| *named != task.name)
            && !grade.faults.is_empty()
            && grade.unrepeatable.is_none(),
        scale: TaskPointAllocation::of(&task, text),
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
