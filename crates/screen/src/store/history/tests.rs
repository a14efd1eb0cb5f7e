use std::collections::BTreeMap;

use raft_play_files::save;

use super::*;

/// Saves in memory. After a chosen number of changes, all changes fail, as if the program were killed.
#[expect(clippy::disallowed_types, reason = "the trait is shared between threads")]
struct MemorySlots {
    state: std::sync::Mutex<MemoryState>,
    max_total_bytes: u64,
}

struct MemoryState {
    saves: BTreeMap<String, String>,
    changes_until_kill: usize,
}

impl MemorySlots {
    fn new(max_total_bytes: u64) -> Self {
        let state = MemoryState {
            saves: BTreeMap::new(),
            changes_until_kill: usize::MAX,
        };
        Self {
            state: state.into(),
            max_total_bytes,
        }
    }

    fn kill_after_changes(&self, count: usize) {
        self.state.lock().unwrap().changes_until_kill = count;
    }

    fn change_unless_killed(
        &self,
        change: impl FnOnce(&mut BTreeMap<String, String>),
    ) -> Result<(), StoreError> {
        let mut state = self.state.lock().unwrap();
        state.changes_until_kill = state
            .changes_until_kill
            .checked_sub(1)
            .ok_or(StoreError::SaverPanicked)?;
        change(&mut state.saves);
        Ok(())
    }
}

impl Slots for MemorySlots {
    fn size(&self, name: &str) -> Option<u64> {
        let state = self.state.lock().unwrap();
        state.saves.get(name).map(|text| text.len() as u64)
    }

    fn read(&self, name: &str, max_bytes: usize) -> Option<String> {
        let state = self.state.lock().unwrap();
        let text = state.saves.get(name)?;
        Some(text[..max_bytes.min(text.len())].to_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), StoreError> {
        self.change_unless_killed(|saves| drop(saves.insert(name.to_owned(), text.to_owned())))
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StoreError> {
        self.change_unless_killed(|saves| {
            let text = saves.remove(from).unwrap();
            assert_eq!(saves.insert(to.to_owned(), text), None, "{to} is overwritten");
        })
    }

    fn remove(&self, name: &str) {
        let _ = self.change_unless_killed(|saves| drop(saves.remove(name)));
    }

    fn limits(&self) -> (u64, u64) {
        (1 << 20, self.max_total_bytes)
    }

    fn date(&self) -> String {
        "today".to_owned()
    }
}

/// Returns a run with work. Its summary is `number`, which identifies it in the list of saves.
fn numbered_run(number: usize, continued_version: Option<SaveHash>) -> RunToSave {
    RunToSave {
        run: save::parse(&format!("(nodes: 1, seed: {number})"), "")
            .unwrap()
            .into(),
        title: String::new(),
        summary: number.to_string(),
        is_work: true,
        continued_version,
    }
}

/// Saves the run with this number, and returns its version.
fn save_numbered_run(
    slots: &(dyn Slots + 'static),
    number: usize,
    continued_version: Option<SaveHash>,
) -> Option<SaveHash> {
    slots
        .save_as_last(&numbered_run(number, continued_version))
        .unwrap()
        .version
}

/// Returns the numbers of the saved runs, the latest first.
fn list_saved_numbers(slots: &(dyn Slots + 'static)) -> Vec<usize> {
    slots
        .list_autosaves_as_open_dialog_rows()
        .iter()
        .map(|row| row.title.parse().unwrap())
        .collect()
}

#[test]
fn deletes_oldest_saves_at_count_limit_and_size_limit() {
    let slots: &dyn Slots = &MemorySlots::new(u64::MAX);
    let versions: Vec<_> = (0..PIECES_MAX + 3)
        .map(|number| save_numbered_run(slots, number, None))
        .collect();
    assert_eq!(
        list_saved_numbers(slots),
        (2..PIECES_MAX + 3).rev().collect::<Vec<_>>()
    );

    slots
        .move_version_to_front_of_history(versions[2].unwrap())
        .unwrap();
    assert_eq!(list_saved_numbers(slots)[..3], [102, 2, 101]);
    assert_eq!(slots.list_autosaves_as_open_dialog_rows().len(), PIECES_MAX + 1);

    let small: &dyn Slots = &MemorySlots::new(slots.size("previous").unwrap() * 5 / 2);
    for number in 0..9 {
        save_numbered_run(small, number, None);
    }
    assert_eq!(list_saved_numbers(small), [8, 7, 6]);
}

#[test]
fn two_windows_have_one_save_each() {
    let slots: &dyn Slots = &MemorySlots::new(u64::MAX);
    let mut windows = [save_numbered_run(slots, 0, None); 2];
    for number in 1..=20 {
        windows[number % 2] = save_numbered_run(slots, number, windows[number % 2]);
    }
    assert_eq!(list_saved_numbers(slots), [20, 19]);
}

#[test]
fn watched_run_never_replaces_saved_work() {
    let slots: &dyn Slots = &MemorySlots::new(u64::MAX);
    let save_watched_run = |number| {
        let watched_run = RunToSave {
            is_work: false,
            ..numbered_run(number, None)
        };
        slots.save_as_last(&watched_run).unwrap().name
    };
    assert_eq!(save_watched_run(1), Some(LAST));
    assert_eq!(save_watched_run(2), Some(LAST));

    save_numbered_run(slots, 3, None);
    assert_eq!(save_watched_run(4), None);
    assert_eq!(list_saved_numbers(slots), [3]);
}

#[test]
fn keeps_last_save_of_newer_format_and_writes_spare() {
    let slots: &dyn Slots = &MemorySlots::new(u64::MAX);
    save_numbered_run(slots, 1, None);
    let later_text = slots
        .read(LAST, usize::MAX)
        .unwrap()
        .replace("version: 2", "version: 99");
    slots.write(LAST, &later_text).unwrap();

    assert_eq!(
        slots.save_as_last(&numbered_run(2, None)).unwrap().name,
        Some(SPARE)
    );
    assert_eq!(slots.read(LAST, usize::MAX), Some(later_text));
}

#[test]
fn kill_at_any_step_of_saving_loses_no_work() {
    for (steps, promotes) in (0..16).flat_map(|steps| [(steps, false), (steps, true)]) {
        let memory = MemorySlots::new(u64::MAX);
        let slots: &dyn Slots = &memory;
        let versions: Vec<_> = (0..5)
            .map(|number| save_numbered_run(slots, number, None))
            .collect();

        memory.kill_after_changes(steps);
        if promotes {
            let _ = slots.move_version_to_front_of_history(versions[1].unwrap());
        } else {
            let _ = slots.save_as_last(&numbered_run(10, versions[2]));
        }

        // The program starts again, and goes on saving.
        memory.kill_after_changes(usize::MAX);
        save_numbered_run(slots, 11, None);
        slots
            .move_version_to_front_of_history(versions[0].unwrap())
            .unwrap();

        // Run 10 continues run 2, so it may have replaced it.
        let saved = list_saved_numbers(slots);
        let has_survived = |number| saved.contains(&number) || number == 2 && saved.contains(&10);
        assert!((0..5).all(has_survived), "{saved:?} after {steps} steps");
    }
}
