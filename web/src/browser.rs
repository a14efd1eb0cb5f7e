//! The browser APIs that the lab calls. Native tests use the fakes in `stand_in`.

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use stand_in::{
    CLOCK, current_date_time, delete_item, install_panic_hook, random_seed, read_item, storage_keys,
    write_item,
};
#[cfg(target_arch = "wasm32")]
pub(crate) use web::{
    CLOCK, current_date_time, delete_item, install_panic_hook, random_seed, read_item, storage_keys,
    write_item,
};

#[cfg(target_arch = "wasm32")]
mod web {
    use std::time::Duration;

    use raft_play_screen::cluster::clock::Clock;
    use wasm_bindgen::prelude::*;

    /// New seeds are below this number, so that a lecturer can read them out.
    const SEED_LIMIT: f64 = 1_000_000.0;

    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = performance, js_name = now)]
        fn now() -> f64;
        #[wasm_bindgen(js_namespace = console, js_name = error)]
        fn error(text: &str);
        #[wasm_bindgen(js_namespace = Math, js_name = random)]
        fn random() -> f64;
        // A sandboxed page has no storage, so each of these calls can throw.
        #[wasm_bindgen(catch, js_namespace = localStorage, js_name = getItem)]
        fn get_item(key: &str) -> Result<Option<String>, JsValue>;
        #[wasm_bindgen(catch, js_namespace = localStorage, js_name = setItem)]
        fn set_item(key: &str, value: &str) -> Result<(), JsValue>;
        #[wasm_bindgen(catch, js_namespace = localStorage, js_name = key)]
        fn key_at(index: u32) -> Result<Option<String>, JsValue>;
        #[wasm_bindgen(catch, js_namespace = localStorage, js_name = removeItem)]
        fn remove_item(key: &str) -> Result<(), JsValue>;

        type Date;
        #[wasm_bindgen(constructor)]
        fn new() -> Date;
        #[wasm_bindgen(method, js_name = toLocaleString)]
        fn to_locale_string(this: &Date, locale: &str) -> String;
    }

    /// Returns the local date and time, e.g. `2026-12-26 09:41`.
    pub(crate) fn current_date_time() -> String {
        // The Swedish locale writes dates in the order of ISO 8601. Cut off the seconds.
        Date::new()
            .to_locale_string("sv")
            .chars()
            .take("2026-12-26 09:41".len())
            .collect()
    }

    /// Removes a key from `localStorage`.
    pub(crate) fn delete_item(key: &str) {
        // A page without storage has nothing to remove.
        let _ = remove_item(key);
    }

    pub(crate) const CLOCK: Clock =
        Clock(|| Duration::try_from_secs_f64(now() / 1_000.0).unwrap_or_default());

    /// Writes panics to the browser's console.
    pub(crate) fn install_panic_hook() {
        std::panic::set_hook(Box::new(|panic| error(&panic.to_string())));
    }

    /// Returns a random number below [`SEED_LIMIT`].
    pub(crate) fn random_seed() -> u64 {
        // `Duration` rounds the float down to a `u64` without a cast. The number always fits.
        Duration::try_from_secs_f64(random() * SEED_LIMIT)
            .unwrap_or_default()
            .as_secs()
    }

    /// Returns the value of a key in `localStorage`.
    pub(crate) fn read_item(key: &str) -> Option<String> {
        get_item(key).ok().flatten()
    }

    /// Writes a value to `localStorage`. Returns false if the browser refuses.
    pub(crate) fn write_item(key: &str, text: &str) -> bool {
        set_item(key, text).is_ok()
    }

    /// Returns all keys in `localStorage`, including those of other programs on the same site.
    pub(crate) fn storage_keys() -> Vec<String> {
        (0..).map_while(|index| key_at(index).ok().flatten()).collect()
    }
}

#[cfg(not(target_arch = "wasm32"))]
mod stand_in {
    use std::cell::RefCell;
    use std::collections::BTreeMap;

    use raft_play_screen::cluster::clock::Clock;

    pub(crate) const CLOCK: Clock = Clock::STOPPED;

    thread_local! {
        static STORAGE: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
    }

    pub(crate) fn install_panic_hook() {}

    pub(crate) fn current_date_time() -> String {
        "2026-12-26 09:41".to_owned()
    }

    pub(crate) fn delete_item(key: &str) {
        STORAGE.with_borrow_mut(|storage| storage.remove(key));
    }

    pub(crate) fn random_seed() -> u64 {
        42
    }

    pub(crate) fn read_item(key: &str) -> Option<String> {
        STORAGE.with_borrow(|storage| storage.get(key).cloned())
    }

    pub(crate) fn write_item(key: &str, text: &str) -> bool {
        STORAGE.with_borrow_mut(|storage| storage.insert(key.to_owned(), text.to_owned()));
        true
    }

    pub(crate) fn storage_keys() -> Vec<String> {
        STORAGE.with_borrow(|storage| storage.keys().cloned().collect())
    }
}
