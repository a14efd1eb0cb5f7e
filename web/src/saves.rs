//! Deletes the saves that the user has named, and restores them.

use wasm_bindgen::prelude::*;

use crate::browser;
use crate::store::{find_named_save, storage_key_for_save, strip_own_mark, write_save};

/// True if this row of the list of scenes is a save that the user has named.
#[wasm_bindgen(js_name = canDeleteSave)]
pub fn can_delete_save(row_name: &str) -> bool {
    find_named_save(row_name).is_some()
}

/// Deletes a save, and returns its text for [`restore_save`].
#[wasm_bindgen(js_name = deleteSave)]
pub fn delete_save(row_name: &str) -> Option<String> {
    let (name, text) = find_named_save(row_name)?;
    browser::delete_item(&storage_key_for_save(name));
    Some(text)
}

/// Stores a deleted save again. The error is a message for the user.
#[wasm_bindgen(js_name = restoreSave)]
pub fn restore_save(row_name: &str, text: &str) -> Result<(), String> {
    if find_named_save(row_name).is_some() {
        return Err(format!(
            "Another save is called “{row_name}” by now. Delete that one first."
        ));
    }
    write_save(strip_own_mark(row_name), text).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use raft_play_files::save::Overwrite;
    use raft_play_screen::cluster::progress::Watcher;
    use raft_play_screen::store::host::Store as _;

    use super::*;
    use crate::store::BrowserStore;

    #[test]
    fn a_save_with_the_name_of_a_scene_stays_beside_it_and_can_be_deleted() {
        let mut store = BrowserStore::default();
        let load = |store: &BrowserStore, name| store.load_run(name, &Watcher::default());
        let scene = load(&store, "election").unwrap();
        let own_run = load(&store, "figure-8").unwrap();
        store.save_run("election", &own_run, Overwrite::Ask).unwrap();

        let row_name = store.list().remove(0).name;
        assert_eq!(load(&store, "election").unwrap(), scene);
        assert_eq!(load(&store, &row_name).unwrap(), own_run);

        assert!(!can_delete_save("election"));
        let text = delete_save(&row_name).unwrap();
        assert!(load(&store, &row_name).is_err());
        restore_save(&row_name, &text).unwrap();
        assert_eq!(load(&store, &row_name).unwrap(), own_run);
        assert!(restore_save(&row_name, &text).is_err());
    }
}
