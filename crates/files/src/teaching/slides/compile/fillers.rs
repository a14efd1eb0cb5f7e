//! Prepares the [fillers](LectureSlide::is_filler) of a finished part for being skipped.

use crate::teaching::slides::slide::LectureSlide;

/// Turns fillers into ordinary slides if paging must stop at them. `has_hidden_heading` is true if
/// the whole part exists only for its number.
pub(super) fn keep_needed_fillers(slides: &mut [LectureSlide], has_hidden_heading: bool) {
    // The first slide of a part repeats nothing: it shows the title. Only a hidden heading without
    // speaker notes needs no slide.
    let has_speaker_notes = slides.iter().any(|slide| !slide.note.say.is_empty());
    let has_only_fillers = slides.iter().all(|slide| slide.is_filler);
    if !has_hidden_heading || (has_only_fillers && has_speaker_notes) {
        slides[0].is_filler = false;
    }

    // One `PgDn` plays one block, from the last slide that the audience has seen.
    let mut can_earlier_slide_play = false;
    for slide in slides {
        if slide.has_something_to_play() {
            slide.is_filler &= can_earlier_slide_play;
            can_earlier_slide_play = false;
        } else if !slide.is_filler {
            can_earlier_slide_play = true;
        }
    }
}

/// Moves the speaker notes of each filler to the slide that the audience sees in its place.
pub(super) fn move_speaker_notes_off_fillers(slides: &mut [LectureSlide]) {
    let mut notes_by_slide = vec![Vec::new(); slides.len()];
    for (index, slide) in slides.iter().enumerate() {
        let previous = (0..=index).rfind(|other| !slides[*other].is_filler);
        let next = (index..slides.len()).find(|other| !slides[*other].is_filler);

        // Notes after a block are about its result, which the next slide shows.
        let follows_block =
            previous.is_some_and(|start| slides[start..index].iter().any(LectureSlide::changes_cluster));
        let target = if follows_block {
            next.or(previous)
        } else {
            previous.or(next)
        };
        notes_by_slide[target.unwrap_or(index)].extend_from_slice(&slide.note.say);
    }

    for (slide, notes) in slides.iter_mut().zip(notes_by_slide) {
        slide.note.say = notes;
    }
}
