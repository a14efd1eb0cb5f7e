//! The names of the rules that can be broken.

use crate::consensus::__private::AnyRule;
use crate::consensus::Rule;
use crate::notation::scalar::brief;

/// Returns the rule with this name, as the palette or as files write it.
///
/// # Errors
///
/// Lists the rules.
pub fn rule_named(text: &str) -> Result<Rule, String> {
    match any_rule_named(text)? {
        AnyRule::Whole(rule) => Ok(rule),
        part @ AnyRule::Part(_) => Err(format!(
            "`{part}` can be off only from the start of a run. To see the harm, type: without {part}"
        )),
    }
}

/// Like [`rule_named`], also for a part of a rule.
///
/// # Errors
///
/// Lists the rules.
pub fn any_rule_named(text: &str) -> Result<AnyRule, String> {
    let found = AnyRule::all().find(|rule| rule.word() == text || rule.name() == text);
    found.ok_or_else(|| {
        let words: Vec<_> = AnyRule::all().map(AnyRule::word).collect();
        let squeezed = |name: &str| name.to_lowercase().replace(['-', '_', ' '], "");
        let like: Vec<_> = words
            .iter()
            .copied()
            .filter(|word| squeezed(word).contains(&squeezed(text)))
            .collect();
        if let [only] = like[..] {
            return format!("There is no rule `{}`. Did you mean `{only}`?", brief(text));
        }
        format!(
            "There is no rule `{}`. The rules are {}",
            brief(text),
            words.join(", ")
        )
    })
}
