//! The slides of a scene or a story that a lesson opens.

use raft_consensus::__private::AnyRule;

use super::compile::{ClusterSlideSource, LectureCompiler};
use super::content::TextSpan;
use super::markdown::plain;
use super::recipe::{ClusterOrigin, RunRecipe};
use crate::lesson::{LectureNote, Step};
use crate::teaching::course::CourseStep;
use crate::teaching::lecture::notes_of;
use crate::teaching::without::Harm;
use crate::teaching::without::any::{story_in, story_of};
use crate::teaching::without::steps::story_as_course;

/// Returns the cluster of a story. Its actions are scheduled commands.
pub(super) fn story_start(rule: AnyRule) -> Result<RunRecipe, String> {
    let save = story_of(rule).scene()?.save;
    Ok(ClusterOrigin::File(String::new(), Box::new(save.into())).into())
}

impl LectureCompiler<'_> {
    /// Adds the slides that come with the cluster which has just begun. A scene shows its own notes only if
    /// the lesson has none for it.
    pub(super) fn tell(&mut self, included: ClusterSlideSource, line: usize, ends_part: bool) {
        let told = match included {
            ClusterSlideSource::Scene(notes) if ends_part => self.tell_scene(&notes, line),
            ClusterSlideSource::Story(rule) => self.tell_story(rule, line),
            ClusterSlideSource::Scene(_) | ClusterSlideSource::None => Ok(()),
        };
        if let Err(problem) = told {
            self.refuse(line, problem);
        }
    }

    /// Returns the rule if the scene that has just begun was written by `without --save`.
    pub(super) fn saved_story(&self, included: &ClusterSlideSource) -> Option<AnyRule> {
        let recipe = &self.lecture_cluster_state.recipe;
        let (ClusterSlideSource::Scene(_), ClusterOrigin::File(..)) = (included, &recipe.origin) else {
            return None;
        };
        story_in(&recipe.cluster().ok()?.save)
    }

    fn tell_scene(&mut self, steps: &[Step], line: usize) -> Result<(), String> {
        // A line break separates the choices, and wide gaps one choice from the next.
        let harmless = |text: &str| text.replace('`', "");
        for note in notes_of(steps) {
            self.say_note(&harmless(&note.show), line);
            self.prompt(note.say.clone());
            if note.plays() {
                self.play_note(&note, false)?;
            }
            if let Some(then) = &note.then {
                self.answer_note(&harmless(then), line);
            }
        }
        Ok(())
    }

    /// Tells the same steps as `without` on the screen. The class votes where a learner chooses.
    fn tell_story(&mut self, rule: AnyRule, line: usize) -> Result<(), String> {
        let story = story_of(rule);
        let course = story_as_course(&story)?;
        let [steps @ .., comparison] = &course.chapters[0].steps[..] else {
            unreachable!("a story has steps");
        };

        for step in steps {
            let note = step.note();
            if step.choices.is_empty() {
                // Such a text tells what has happened, so it follows its action.
                if note.plays() {
                    self.play_note(&note, true)?;
                }
                self.say(&plain(&step.text), line);
            } else {
                self.ask_of_story(step, story.harm, line)?;
            }
        }

        self.play_note(&comparison.note(), true)?;
        let (number, saved) = story.rescue();
        self.say(&plain(&format!("Step {number} with the rule: {saved}")), line);
        Ok(())
    }

    fn ask_of_story(&mut self, step: &CourseStep, harm: Harm, line: usize) -> Result<(), String> {
        let choices = step.choices.iter();
        let choices: Vec<_> = choices
            .map(|it| (vec![TextSpan::plain(it.text())], it.mistake().is_none()))
            .collect();

        // The first slide has named the rule, and there is no room for it beside the choices.
        let question = if step.switches {
            format!("Suppose the same happens with the rule. {}", harm.question())
        } else {
            plain(&step.text)
        };
        self.say(&question, line);
        self.ask(choices, line);

        self.play_note(&step.note(), true)?;
        let texts: Vec<&str> = step.breaks.iter().chain(&step.then).map(String::as_str).collect();
        self.say(&plain(&texts.join(" ")), line);
        Ok(())
    }

    /// Lets the `PgDn` after the last slide play a note.
    fn play_note(&mut self, note: &LectureNote, is_story: bool) -> Result<(), String> {
        if note.again {
            let recipe = self.lecture_cluster_state.recipe.clone();
            self.begin(recipe.clone(), recipe.cluster()?, is_story)?;
        }
        let beginning = note.again.then(|| self.lecture_cluster_state.setup());

        let rehearsal = &mut self.lecture_cluster_state.rehearsal;
        let skipped = rehearsal.commands();
        let played = rehearsal.play_note(note, |rehearsal| {
            note.commands
                .iter()
                .try_for_each(|command| rehearsal.give(command.clone()))
        });
        played
            .and_then(|met| met)
            .map_err(|error| format!("A note of this scene fails: {error}"))?;

        if is_story && note.again {
            // The class has watched these actions before.
            self.attach(Some(self.lecture_cluster_state.setup()), None);
        } else {
            let run = self.lecture_cluster_state.rehearsal.run_after(skipped);
            self.attach(beginning, Some(run));
        }
        Ok(())
    }
}
