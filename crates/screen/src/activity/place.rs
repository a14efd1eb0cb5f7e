//! The place of a learner or a lecturer, as far as an address doesn't name it. The web page keeps it
//! while it is loaded again, or shows another entry of the browser's history.

use serde::{Deserialize, Serialize};

use super::UserActivity;
use super::course::CoursePlace;
use super::lecture::LecturePlace;
use crate::cluster::session::Playable;
use crate::workspace::Workspace;

/// The version of the program. Another one can have other steps and levels.
const PROGRAM_VERSION: &str = env!("CARGO_PKG_VERSION");

/// The user's answers and moves in a lecture, the course, a quiz or a story.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ActivityPlace {
    program_version: String,
    details: PlaceDetails,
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
            program_version: PROGRAM_VERSION.to_owned(),
            details,
        })
    }

    /// Returns to `place` in an activity that has just been opened at the same address.
    pub(crate) fn restore_place<W: Playable>(&mut self, cx: &mut Workspace<W>, place: ActivityPlace) {
        if place.program_version != PROGRAM_VERSION {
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
