//! The functions of the browser that the lab calls. Tests without a browser use stand-ins.

#[cfg(not(target_arch = "wasm32"))]
pub use stand_in::{CLOCK, date, remove, report_panics, saved, saved_names, seed, store};
#[cfg(target_arch = "wasm32")]
pub use web::{CLOCK, date, remove, report_panics, saved, saved_names, seed, store};

#[cfg(target_arch = "wasm32")]
mod web {
    use std::time::Duration;

    use raft_play_screen::cluster::clock::Clock;
    use wasm_bindgen::prelude::*;

    /// New seeds are below this number, so that a lecturer can read them out.
    const SEEDS: f64 = 1_000_000.0;

    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = performance, js_name = now)]
        fn now() -> f64;
        #[wasm_bindgen(js_namespace = console, js_name = error)]
        fn error(text: &str);
        #[wasm_bindgen(js_namespace = Math, js_name = random)]
        fn random() -> f64;
        // A page in a sandbox has no storage: each call throws.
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

    /// Returns the local date and time, to the minute.
    pub fn date() -> String {
        // Swedish writes dates as ISO 8601 does.
        Date::new()
            .to_locale_string("sv")
            .chars()
            .take("2026-12-26 09:41".len())
            .collect()
    }

    pub fn remove(name: &str) {
        // A page without storage has nothing to remove.
        let _ = remove_item(name);
    }

    pub const CLOCK: Clock = Clock(|| Duration::try_from_secs_f64(now() / 1_000.0).unwrap_or_default());

    /// Writes panics to the browser's console.
    pub fn report_panics() {
        std::panic::set_hook(Box::new(|panic| error(&panic.to_string())));
    }

    pub fn seed() -> u64 {
        // A number below SEEDS fits.
        Duration::try_from_secs_f64(random() * SEEDS)
            .unwrap_or_default()
            .as_secs()
    }

    /// Returns the text that the browser keeps under this name.
    pub fn saved(name: &str) -> Option<String> {
        get_item(name).ok().flatten()
    }

    /// Keeps a text in the browser. Returns false if the browser refuses.
    pub fn store(name: &str, text: &str) -> bool {
        set_item(name, text).is_ok()
    }

    /// Returns all names in the browser's storage, those of other programs too.
    pub fn saved_names() -> Vec<String> {
        (0..).map_while(|index| key_at(index).ok().flatten()).collect()
    }
}

#[cfg(not(target_arch = "wasm32"))]
mod stand_in {
    use std::cell::RefCell;
    use std::collections::BTreeMap;

    use raft_play_screen::cluster::clock::Clock;

    pub const CLOCK: Clock = Clock::STOPPED;

    thread_local! {
        static STORAGE: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
    }

    pub fn report_panics() {}

    pub fn date() -> String {
        "2026-12-26 09:41".to_owned()
    }

    pub fn remove(name: &str) {
        STORAGE.with_borrow_mut(|storage| storage.remove(name));
    }

    pub fn seed() -> u64 {
        42
    }

    pub fn saved(name: &str) -> Option<String> {
        STORAGE.with_borrow(|storage| storage.get(name).cloned())
    }

    pub fn store(name: &str, text: &str) -> bool {
        STORAGE.with_borrow_mut(|storage| storage.insert(name.to_owned(), text.to_owned()));
        true
    }

    pub fn saved_names() -> Vec<String> {
        STORAGE.with_borrow(|storage| storage.keys().cloned().collect())
    }
}
