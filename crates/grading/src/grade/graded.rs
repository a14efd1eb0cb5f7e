//! Grades a submission, and gives it points.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use raft_play_files::digest::digest;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::score::{PointScore, TaskPointAllocation};
use raft_play_files::teaching::homework::{Grade, Solution, Task, TaskText, plain_name};

use super::roster::AuthorNameMatch;
use super::students::SubmissionOwner;
use super::to_safe_line;
use crate::grade::GradeError;
use crate::grade::marks::{ItemMark, MarkOutcome, MarkSheet, PointTotals};

/// A submission with its grade, or with the reason why it has none.
pub struct SubmissionGradeRow {
    pub file: String,
    pub result: Result<GradedSolution, String>,
    pub owner: Option<SubmissionOwner>,
    /// The student name in the solution, normalized by `plain_name`.
    pub author: Option<String>,
    pub name_match: AuthorNameMatch,
    /// Warnings about the submission that the teacher should read.
    pub doubts: Vec<String>,
}

impl SubmissionGradeRow {
    /// Returns the marks of this submission. An unreadable file gets a single mark that is worth
    /// all points in `allocation`.
    pub fn to_mark_sheet(&self, allocation: &TaskPointAllocation) -> MarkSheet {
        let marks = match &self.result {
            Ok(graded) => graded.build_marks(),
            Err(error) => vec![ItemMark {
                name: "The file is a solution".to_owned(),
                points: sum_possible_points(allocation),
                outcome: MarkOutcome::Unreadable,
                output: error.clone(),
            }],
        };
        MarkSheet {
            name: self.file.clone(),
            marks,
        }
    }

    /// In anonymous marking, removes the name that the student has typed.
    pub fn hide_name_if_anonymous(&mut self) {
        let is_anonymous = self.owner.as_ref().is_some_and(|owner| owner.is_anonymous);
        if is_anonymous && let Ok(graded) = &mut self.result {
            graded.task.variant.student = None;
        }
    }
}

fn sum_possible_points(allocation: &TaskPointAllocation) -> PointScore {
    let mut total = PointScore::default();
    for points in allocation.goals.iter().chain(&allocation.questions) {
        total += *points;
    }
    total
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
    pub point_allocation: TaskPointAllocation,
    /// The automatic grade, without the teacher's marks.
    pub grade: Grade,
    /// The teacher's marks, by question index.
    pub(crate) teacher_marks: BTreeMap<usize, TeacherMark>,
    /// Hash of the commands, if there are any.
    pub commands_hash: Option<u128>,
    /// Warnings for the teacher, e.g. about files that could be copies. One sentence each.
    pub warnings: Vec<String>,
    /// Remarks for the teacher about the version of the task or the program.
    pub remarks: Vec<String>,
    /// True if it meets only goals that waiting meets too. These earn no points by themselves.
    meets_only_free_goals: bool,
    /// True if it names another task, and its script has faults in this one.
    pub(crate) is_for_other_task: bool,
    /// True if it was recorded from another initial state than its student's variant has.
    pub(crate) has_other_start: bool,
}

impl GradedSolution {
    pub(crate) fn without_teacher_marks(&self) -> Self {
        Self {
            teacher_marks: BTreeMap::new(),
            ..self.clone()
        }
    }

    /// Returns the grade with the teacher's marks applied. A marked answer counts as right if it
    /// got any points, or if its question is worth none.
    pub fn grade_with_teacher_marks(&self) -> Grade {
        let mut grade = self.grade.clone();
        for (&index, mark) in &self.teacher_marks {
            let is_right =
                mark.points > PointScore::default() || mark.points == self.point_allocation.questions[index];
            grade.questions[index].is_right = Some(is_right);
        }
        grade
    }

    /// Returns whether the solution passes, or `None` if the teacher must still decide.
    pub fn verdict(&self) -> Option<bool> {
        self.grade_with_teacher_marks().verdict()
    }

    /// Returns the earned, open and possible points.
    pub fn point_totals(&self) -> PointTotals {
        PointTotals::from_marks(&self.build_marks())
    }

    /// Returns a mark for each goal, followed by a mark for each question.
    pub fn build_marks(&self) -> Vec<ItemMark> {
        let grade = self.grade_with_teacher_marks();
        let mut marks = self.build_goal_marks(&grade);
        marks.extend(self.build_question_marks(&grade));
        marks
    }

    /// Returns a mark for each goal. A script with faults gets no points for its goals.
    fn build_goal_marks(&self, grade: &Grade) -> Vec<ItemMark> {
        let can_earn_points = grade.faults.is_empty() && !self.meets_only_free_goals;
        let problems = [&grade.faults[..], &self.remarks].concat().join("; ");

        let mut marks = Vec::new();
        for (goal, &points) in grade.goals.iter().zip(&self.point_allocation.goals) {
            let outcome = if goal.is_met && can_earn_points {
                MarkOutcome::Passed
            } else if grade.unrepeatable.is_some() {
                // The student may have seen a different run, so the teacher must decide.
                MarkOutcome::Unknown
            } else {
                MarkOutcome::Failed
            };
            marks.push(ItemMark {
                name: goal.goal.clone(),
                points,
                outcome,
                output: problems.clone(),
            });
        }
        marks
    }

    /// Returns a mark for each question, with the student's answer and the teacher's comment.
    fn build_question_marks(&self, grade: &Grade) -> Vec<ItemMark> {
        let mut marks = Vec::new();
        for (index, question) in grade.questions.iter().enumerate() {
            let points = self.point_allocation.questions[index];
            let teacher_mark = self.teacher_marks.get(&index);
            let outcome = match (question.is_right, teacher_mark) {
                (Some(true), Some(mark)) if mark.points < points => MarkOutcome::Partly(mark.points),
                (Some(true), _) => MarkOutcome::Passed,
                (None, _) if question.is_answered() => MarkOutcome::Unknown,
                (Some(false) | None, _) => MarkOutcome::Failed,
            };

            let mut output = format!("The answer: {}", question.answer.trim());
            let comment = teacher_mark.map_or("", |mark| mark.comment.trim_end());
            if !comment.is_empty() {
                output.push('\n');
                output.push_str(comment);
            }

            marks.push(ItemMark {
                name: question.question.clone(),
                points,
                outcome,
                output,
            });
        }
        marks
    }
}

/// Replays a solution, and grades it by the version of the task that its student had.
///
/// If `expected_student` is given, a solution with another name gets a fault. `time_limit` is the
/// wall-clock limit for each replay.
pub fn replay_and_grade_solution(
    task_text: &TaskText,
    solution: &Solution,
    expected_student: Option<&str>,
    time_limit: Duration,
) -> Result<GradedSolution, GradeError> {
    let script = &solution.script;
    let current_task = task_text.task(script.student.as_deref())?;
    let task = solution.task(task_text)?;
    let replay_and_grade = |task: &Task| {
        let started = Instant::now();
        solution.grade(task, &mut |_| started.elapsed() < time_limit)
    };
    let mut grade = replay_and_grade(&task)?;

    // A solution keeps the points of its revision. The teacher is only told what has changed.
    let mut remarks = Vec::new();
    let old_revision = task
        .revision
        .filter(|&revision| Some(revision) != current_task.revision);
    if let Some(revision) = old_revision {
        remarks.push(format!(
            "graded by revision {revision} of the task, which the student had"
        ));
        if grade.passes() {
            let current_goals = replay_and_grade(&task.with_todays_goals()?)?.goals;
            if let Some(missed) = current_goals.iter().find(|goal| !goal.is_met) {
                remarks.push(format!(
                    "it would miss a goal that was corrected later: {}",
                    missed.goal
                ));
            }
        }
    }

    if let Some(expected_student) = expected_student
        && let Some(fault) = describe_wrong_student(script, expected_student)
    {
        grade.faults.push(fault);
        grade.unrepeatable = None;
    }

    // Draw conclusions only from a run that is certainly the one that the student saw.
    let is_repeatable = grade.unrepeatable.is_none();
    let has_certain_faults = is_repeatable && !grade.faults.is_empty();
    let is_built_in_task = task.revision.is_some();
    let meets_only_free_goals = is_built_in_task && is_repeatable && is_no_better_than_waiting(&task, &grade);
    let has_other_start = task.is_start_of(script) == Some(false) && has_certain_faults;
    let names_other_task = script.task.as_ref().is_some_and(|name| *name != task.name);

    if old_revision.is_none()
        && let Some(remark) = describe_variant_change(&task, &current_task, has_other_start)
    {
        remarks.push(remark);
    }
    if let Some(explanation) = &grade.unrepeatable {
        remarks.push(explanation.clone());
    }
    if meets_only_free_goals {
        remarks.push("no points for the goals: waiting alone meets the same ones".to_owned());
    }

    Ok(GradedSolution {
        remarks,
        is_for_other_task: names_other_task && has_certain_faults,
        point_allocation: TaskPointAllocation::from_task(&task, task_text),
        teacher_marks: BTreeMap::new(),
        task,
        grade,
        commands_hash: hash_commands(script),
        warnings: Vec::new(),
        meets_only_free_goals,
        has_other_start,
    })
}

/// Returns e.g. ``this is the solution of `ben`, not of `anna` ``, or `None` if the script names
/// the expected student.
fn describe_wrong_student(script: &Script, expected_student: &str) -> Option<String> {
    let author = match &script.student {
        Some(name) if plain_name(name) == plain_name(expected_student) => return None,
        Some(name) => format!("`{name}`"),
        None => "no student".to_owned(),
    };
    Some(format!(
        "this is the solution of {author}, not of `{expected_student}`"
    ))
}

/// Returns a remark if the student had another variant than the task gives today, e.g.
/// ``the variant is that for the title `Who wins?` ``.
fn describe_variant_change(
    students_task: &Task,
    current_task: &Task,
    has_other_start: bool,
) -> Option<String> {
    if students_task.variant.key != current_task.variant.key
        && let Some(title) = &students_task.variant.key
    {
        return Some(format!(
            "the variant is that for the title `{}`",
            to_safe_line(title)
        ));
    }
    if students_task.labels().has_former_numbering() && !current_task.labels().has_former_numbering() {
        return Some("graded with S1 as the first server, as the student's release showed it".to_owned());
    }
    if !has_other_start && students_task.variant != current_task.variant {
        return Some("graded with the values that the student had. The task now gives others".to_owned());
    }
    None
}

/// Returns a hash for detecting copies, or `None` if the script has no commands.
fn hash_commands(script: &Script) -> Option<u128> {
    if script.commands.is_empty() {
        return None;
    }
    Some(digest(&format!("{:?}", script.commands)))
}

/// True if a solution meets some goals but not all, and waiting for the same time without any
/// command meets those goals too.
pub fn is_no_better_than_waiting(task: &Task, grade: &Grade) -> bool {
    let met_count = grade.goals.iter().filter(|goal| goal.is_met).count();
    if met_count == 0 || met_count == grade.goals.len() {
        return false;
    }

    let waiting_script = Script {
        until: Some(grade.end),
        ..Script::default()
    };
    let Ok(waiting_grade) = homework::grade(task, &waiting_script) else {
        return false;
    };

    let mut goal_pairs = grade.goals.iter().zip(&waiting_grade.goals);
    goal_pairs.all(|(in_solution, by_waiting)| !in_solution.is_met || by_waiting.is_met)
}
