use super::*;

/// A browser tab whose storage starts empty.
struct Tab;

impl Default for Tab {
    fn default() -> Self {
        for key in browser::storage_keys() {
            browser::delete_item(&key);
        }
        Self
    }
}

impl pairs::Host for Tab {
    fn start(&self) -> pairs::Screen {
        let mut lab = Lab::new(r#"{"columns": 80, "rows": 24, "theme": "dark"}"#).unwrap();
        lab.save_automatically();
        lab.app
    }

    fn saves(&self) -> Vec<String> {
        browser::storage_keys()
            .iter()
            .filter_map(|key| browser::read_item(key))
            .collect()
    }
}

#[test]
fn no_pair_of_openings_loses_work() {
    pairs::no_pair_loses_work::<Tab>();
}
