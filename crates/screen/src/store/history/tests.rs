use std::collections::BTreeMap;

use raft_play_files::save;

use super::*;

/// Saves in memory. Each change from a chosen one on fails, as if the program had been killed.
#[expect(clippy::disallowed_types, reason = "the trait is shared between threads")]
struct Memory(std::sync::Mutex<(BTreeMap<String, String>, usize)>, u64);

impl Memory {
    fn new(bytes: u64) -> Self {
        Self((BTreeMap::new(), usize::MAX).into(), bytes)
    }

    fn change(&self, change: impl FnOnce(&mut BTreeMap<String, String>)) -> Result<(), String> {
        let (saves, left) = &mut *self.0.lock().unwrap();
        *left = left.checked_sub(1).ok_or("killed")?;
        change(saves);
        Ok(())
    }
}

impl Slots for Memory {
    fn size(&self, name: &str) -> Option<u64> {
        self.0.lock().unwrap().0.get(name).map(|text| text.len() as u64)
    }

    fn read(&self, name: &str, most: usize) -> Option<String> {
        self.0
            .lock()
            .unwrap()
            .0
            .get(name)
            .map(|text| text[..most.min(text.len())].to_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        self.change(|saves| drop(saves.insert(name.to_owned(), text.to_owned())))
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), String> {
        self.change(|saves| {
            let text = saves.remove(from).unwrap();
            assert_eq!(saves.insert(to.to_owned(), text), None, "{to} is overwritten");
        })
    }

    fn remove(&self, name: &str) {
        let _ = self.change(|saves| drop(saves.remove(name)));
    }

    fn limits(&self) -> (u64, u64) {
        (1 << 20, self.1)
    }

    fn date(&self) -> String {
        "today".to_owned()
    }
}

fn piece(number: usize, continues: Option<SaveHash>) -> RunToSave {
    RunToSave {
        run: save::parse(&format!("(nodes: 1, seed: {number})"), "")
            .unwrap()
            .into(),
        title: String::new(),
        summary: number.to_string(),
        is_work: true,
        continues,
    }
}

fn keep(slots: &(dyn Slots + 'static), number: usize, continues: Option<SaveHash>) -> Option<SaveHash> {
    slots.keep(&piece(number, continues)).unwrap().version
}

fn numbers(slots: &(dyn Slots + 'static)) -> Vec<usize> {
    slots
        .rows()
        .iter()
        .map(|row| row.title.parse().unwrap())
        .collect()
}

#[test]
fn the_oldest_work_goes_at_either_limit() {
    let slots: &dyn Slots = &Memory::new(u64::MAX);
    let versions: Vec<_> = (0..PIECES_MAX + 3)
        .map(|number| keep(slots, number, None))
        .collect();
    assert_eq!(numbers(slots), (2..PIECES_MAX + 3).rev().collect::<Vec<_>>());
    slots.promote(versions[2].unwrap()).unwrap();
    assert_eq!(
        (&numbers(slots)[..3], slots.rows().len()),
        (&[102, 2, 101][..], PIECES_MAX + 1)
    );

    let small: &dyn Slots = &Memory::new(slots.size("previous").unwrap() * 5 / 2);
    for number in 0..9 {
        keep(small, number, None);
    }
    assert_eq!(numbers(small), [8, 7, 6]);
}

#[test]
fn two_windows_have_one_save_each() {
    let slots: &dyn Slots = &Memory::new(u64::MAX);
    let mut windows = [keep(slots, 0, None); 2];
    for number in 1..=20 {
        windows[number % 2] = keep(slots, number, windows[number % 2]);
    }
    assert_eq!(numbers(slots), [20, 19]);
}

#[test]
fn watching_replaces_no_work() {
    let slots: &dyn Slots = &Memory::new(u64::MAX);
    let watch = |number| {
        slots
            .keep(&RunToSave {
                is_work: false,
                ..piece(number, None)
            })
            .unwrap()
            .name
    };
    assert_eq!([watch(1), watch(2)], [Some(LAST); 2]);
    keep(slots, 3, None);
    assert_eq!((watch(4), numbers(slots)), (None, vec![3]));
}

#[test]
fn a_save_of_a_later_version_stays_where_it_is() {
    let slots: &dyn Slots = &Memory::new(u64::MAX);
    keep(slots, 1, None);
    let later = slots
        .read(LAST, usize::MAX)
        .unwrap()
        .replace("version: 2", "version: 99");
    slots.write(LAST, &later).unwrap();
    assert_eq!(slots.keep(&piece(2, None)).unwrap().name, Some(SPARE));
    assert_eq!(slots.read(LAST, usize::MAX), Some(later));
}

#[test]
fn a_kill_at_any_step_loses_nothing() {
    for (steps, promotes) in (0..16).flat_map(|steps| [(steps, false), (steps, true)]) {
        let memory = Memory::new(u64::MAX);
        let slots: &dyn Slots = &memory;
        let versions: Vec<_> = (0..5).map(|number| keep(slots, number, None)).collect();
        memory.0.lock().unwrap().1 = steps;
        if promotes {
            let _ = slots.promote(versions[1].unwrap());
        } else {
            let _ = slots.keep(&piece(10, versions[2]));
        }
        memory.0.lock().unwrap().1 = usize::MAX;
        keep(slots, 11, None);
        slots.promote(versions[0].unwrap()).unwrap();
        let kept = numbers(slots);
        let is_kept = |number| kept.contains(&number) || number == 2 && kept.contains(&10);
        assert!((0..5).all(is_kept), "{kept:?} after {steps} steps");
    }
}
