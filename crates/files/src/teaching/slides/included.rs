//! Builds the slides of a scene or a story that a lecture opens.

use raft_consensus::Rule;

use super::compile::{ClusterSlideSource, LectureCompiler};
use super::content::TextSpan;
use super::markdown::{ParsedChoice, sanitize_line};
use super::recipe::{ClusterOrigin, RunRecipe};
use crate::lesson::{LectureNote, SceneNote};
use crate::rehearsal::{Rehearsal, RehearsalError};
use crate::teaching::course::CourseStep;
use crate::teaching::lecture::split_shown_and_omitted_notes;
use crate::teaching::without::{Counterexample, Harm};

/// Returns the recipe for the cluster of the story about `rule`. The story's actions are scheduled
/// commands of that cluster.
pub(super) fn build_story_recipe(rule: Rule) -> Result<RunRecipe, String> {
    let save = Counterexample::of(rule).scene()?.save;
    Ok(RunRecipe::from_unnamed_save(save))
}

impl LectureCompiler<'_> {
    /// Adds the slides that come with the cluster that has just started.
    ///
    /// A scene shows its notes only if its block is the last element of the part. Otherwise, the
    /// lecture has its own text for the scene.
    pub(super) fn add_scene_or_story_slides(
        &mut self,
        source: ClusterSlideSource,
        line: usize,
        is_last_in_part: bool,
    ) {
        let result = match source {
            ClusterSlideSource::Scene(notes) if is_last_in_part => self.add_scene_slides(&notes, line),
            ClusterSlideSource::Story(rule) => self.add_story_slides(rule, line),
            ClusterSlideSource::Scene(_) | ClusterSlideSource::None => Ok(()),
        };
        if let Err(problem) = result {
            self.report_mistake(line, problem);
        }
    }

    /// Returns the story's rule if the scene that has just started was written by `without --save`.
    pub(super) fn find_saved_story_rule(&self, source: &ClusterSlideSource) -> Option<Rule> {
        let recipe = &self.cluster.recipe;
        let is_scene = matches!(source, ClusterSlideSource::Scene(_));
        let is_from_file = matches!(recipe.origin, ClusterOrigin::File(..));
        if !is_scene || !is_from_file {
            return None;
        }

        let run = recipe.build_cluster().ok()?;
        Counterexample::identify_rule(&run.save)
    }

    /// Adds a slide for each note of a scene, and another for its answer.
    fn add_scene_slides(&mut self, steps: &[SceneNote], line: usize) -> Result<(), String> {
        // `sanitize_line` would destroy the line break before the choices and the gaps between them.
        let remove_backticks = |text: &str| text.replace('`', "");

        let (notes, omitted_notes) = split_shown_and_omitted_notes(steps);
        for note in notes {
            self.add_scene_note_slide(&remove_backticks(&note.show), line);
            self.add_speaker_notes(note.say.clone());
            if note.plays() {
                self.play_and_attach_note(&note, false)?;
            }
            if let Some(answer) = &note.then {
                self.add_scene_answer_slide(&remove_backticks(answer), line);
            }
        }

        self.set_omitted_notes(omitted_notes);
        Ok(())
    }

    /// Adds slides with the same steps as `without` on the screen. Each step at which a single
    /// learner would choose becomes a question for the class.
    fn add_story_slides(&mut self, rule: Rule, line: usize) -> Result<(), String> {
        let story = Counterexample::of(rule);
        let course = story.to_course()?;
        let [steps @ .., comparison_step] = &course.chapters[0].steps[..] else {
            unreachable!("a story has steps");
        };

        for step in steps {
            let note = step.note();
            if step.choices.is_empty() {
                // Such a text describes what has happened, so it follows its action.
                if note.plays() {
                    self.play_and_attach_note(&note, true)?;
                }
                self.add_generated_slide(&sanitize_line(&step.text), line);
            } else {
                self.add_story_question(step, story.harm, line)?;
            }
        }

        // The last slide shows how the rule would have prevented the harm.
        self.play_and_attach_note(&comparison_step.note(), true)?;
        let (step_number, outcome) = story.rescue();
        let conclusion = format!("Step {step_number} with the rule: {outcome}");
        self.add_generated_slide(&sanitize_line(&conclusion), line);
        Ok(())
    }

    /// Adds a slide that asks the question of a story's step, and a slide that explains the result.
    fn add_story_question(&mut self, step: &CourseStep, harm: Harm, line: usize) -> Result<(), String> {
        let choices: Vec<ParsedChoice> = step
            .choices
            .iter()
            .map(|choice| ParsedChoice {
                text: vec![TextSpan::plain(choice.text())],
                is_right: choice.mistake().is_none(),
            })
            .collect();

        // The first slide has named the rule, and there is no room for it beside the choices.
        let question = if step.switches {
            format!(
                "Suppose the same happens with the rule. {}",
                harm.prediction_question()
            )
        } else {
            sanitize_line(&step.text)
        };
        self.add_generated_slide(&question, line);
        self.add_question_choices(choices, line);

        self.play_and_attach_note(&step.note(), true)?;
        let explanation: Vec<&str> = step.breaks.iter().chain(&step.then).map(String::as_str).collect();
        self.add_generated_slide(&sanitize_line(&explanation.join(" ")), line);
        Ok(())
    }

    /// Rehearses a note, and makes `PgDn` on the last slide play it.
    fn play_and_attach_note(&mut self, note: &LectureNote, is_story: bool) -> Result<(), String> {
        let mut restarted_cluster = None;
        if note.again {
            let recipe = self.cluster.recipe.clone();
            let run = recipe.build_cluster()?;
            self.replace_cluster(recipe, run, is_story)?;
            restarted_cluster = Some(self.cluster.to_slide_setup());
        }

        let earlier_command_count = self.cluster.rehearsal.executed_command_count();
        play_note_to_end(&mut self.cluster.rehearsal, note)
            .map_err(|error| format!("A note of this scene fails: {error}"))?;

        if is_story && note.again {
            // The class has watched these actions before, so skip to their result.
            self.attach_run_to_last_slide(Some(self.cluster.to_slide_setup()), None);
        } else {
            let run = self.cluster.rehearsal.run_segment_after(earlier_command_count);
            self.attach_run_to_last_slide(restarted_cluster, Some(run));
        }
        Ok(())
    }
}

/// Executes a note's commands, and lets time run until its goal is reached.
fn play_note_to_end(rehearsal: &mut Rehearsal, note: &LectureNote) -> Result<(), RehearsalError> {
    let execute_commands = |rehearsal: &mut Rehearsal| {
        note.commands
            .iter()
            .try_for_each(|command| rehearsal.resume_and_execute(command.clone()))
    };

    // The outer result is that of the commands, and the inner one that of the wait.
    rehearsal.play_lecture_note(note, execute_commands)?
}
