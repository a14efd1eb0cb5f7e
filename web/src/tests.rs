use super::*;

struct Tab;

impl Default for Tab {
    fn default() -> Self {
        for name in browser::saved_names() {
            browser::remove(&name);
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
        browser::saved_names()
            .iter()
            .filter_map(|name| browser::saved(name))
            .collect()
    }
}

#[test]
fn no_pair_of_openings_loses_work() {
    pairs::no_pair_loses_work::<Tab>();
}
