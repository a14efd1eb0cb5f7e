//! The place of a learner or a lecturer, as far as an address doesn't name it. The web page keeps it
//! while it is loaded again, or shows another entry of the browser's history.

use serde::{Deserialize, Serialize};

use super::UserActivity;
use super::course::CoursePlace;
use super::lecture::LecturePlace;
use crate::workspace::Workspace;

/// The version of the stored place. Release 0.2.0 stored version 1 without its number.
///
/// A place names chapters and steps by their indices. If those move, or a field changes its
/// meaning, increase the version and convert the older places.
const PLACE_VERSION: u32 = 1;

/// The user's answers and moves in a lecture, the course, a quiz or a story.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ActivityPlace {
    #[serde(default = "first_version")]
    version: u32,
    details: PlaceDetails,
}

const fn first_version() -> u32 {
    1
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum PlaceDetails {
    Lecture(LecturePlace),
    Course(CoursePlace),
}

impl UserActivity {
    /// Returns the user's place, or `None` in free play and in a task, whose run says it all.
    pub(crate) fn capture_place(&self) -> Option<ActivityPlace> {
        let details = match (self.ongoing_lecture(), self) {
            (Some(lecture), _) => PlaceDetails::Lecture(lecture.capture_place()),
            (None, Self::Course(course) | Self::Quiz(course) | Self::Story(course)) => {
                PlaceDetails::Course(course.capture_place())
            }
            (None, Self::Free(_) | Self::Task(_) | Self::Lecture(_)) => return None,
        };
        Some(ActivityPlace {
            version: PLACE_VERSION,
            details,
        })
    }

    /// Returns to `place` in an activity that has just been opened at the same address.
    pub(crate) fn restore_place(&mut self, cx: &mut Workspace, place: ActivityPlace) {
        // A later release has stored this place. The address still names the step.
        if place.version > PLACE_VERSION {
            return;
        }

        match (self, place.details) {
            (Self::Lecture(lecture), PlaceDetails::Lecture(place)) => lecture.restore_place(cx, place),
            (
                Self::Course(course) | Self::Quiz(course) | Self::Story(course),
                PlaceDetails::Course(place),
            ) => {
                if let Err(error) = course.restore_place(cx, place) {
                    cx.show_error(error);
                }
            }
            _ => {}
        }
    }

    /// Names the user's place for a button that leads back to it, e.g. `slide 3.2` or `question 4`.
    pub(crate) fn describe_place(&self) -> String {
        match self {
            Self::Free(_) => "your cluster".to_owned(),
            Self::Task(_) => "your task".to_owned(),
            Self::Lecture(lecture) => lecture.describe_place(),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.describe_place(),
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_play_files::teaching::course::Course;

    /// The chapters that the indices of a stored place refer to, each with its number of steps.
    const CHAPTERS_OF_VERSION_1: &str = "core:6 core-tie:2 core-majority:5 core-four:1 core-log:4 \
        core-no-answer:3 core-partition:3 core-check:5 core-vote:4 core-safety:3 hard-cases:4 \
        hard-own-term:3 hard-late:3 hard-reads:1 hard-return:3 hard-slow:3 majority:2 one-server:2 \
        elections:2 partition:2 who-may-win:2 one-vote:2 log:2 repair:2 disk:2 figure-8:2 reads:2 \
        retries:2 snapshots:2 membership:2";

    #[test]
    fn indices_in_stored_places_name_the_same_steps() {
        let chapters: Vec<String> = Course::included()
            .chapters
            .iter()
            .map(|chapter| format!("{}:{}", chapter.name, chapter.steps.len()))
            .collect();

        assert_eq!(
            chapters.join(" "),
            CHAPTERS_OF_VERSION_1,
            "increase PLACE_VERSION, and convert the older places"
        );
    }
}
