//! Alternative wordings of one text, from which a view chooses one that fits.

use std::ops::Deref;

use serde::Serialize;

/// The wordings of one text, from the most informative to the shortest, e.g. `voted for S1` and
/// `for S1`. The list is empty if there is nothing to say. An empty string lets a view omit the
/// text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Wordings<T = String>(Vec<T>);

impl<T> Wordings<T> {
    /// Adds a wording for the case that none of the others fits.
    pub fn push(&mut self, shortest: T) {
        self.0.push(shortest);
    }

    /// Adds a wording that is preferred to all others.
    pub fn push_front(&mut self, longest: T) {
        self.0.insert(0, longest);
    }

    /// Returns the preferred wording. Panics if the list is empty.
    pub fn longest(&self) -> &T {
        &self.0[0]
    }

    /// Returns the first wording that fits, or else the shortest.
    pub fn choose(&self, fits: impl Fn(&T) -> bool) -> Option<&T> {
        self.iter().find(|wording| fits(wording)).or(self.last())
    }

    /// Converts each wording.
    pub fn map<U>(&self, convert: impl FnMut(&T) -> U) -> Wordings<U> {
        self.iter().map(convert).collect()
    }
}

impl<T> Deref for Wordings<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T, const N: usize> From<[T; N]> for Wordings<T> {
    fn from(wordings: [T; N]) -> Self {
        Self(wordings.into())
    }
}

impl<T> FromIterator<T> for Wordings<T> {
    fn from_iter<I: IntoIterator<Item = T>>(wordings: I) -> Self {
        Self(Vec::from_iter(wordings))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_fitting_wording_is_chosen_or_else_the_shortest() {
        let mut wordings = Wordings::from(["voted S1"]);
        wordings.push_front("voted for S1");
        wordings.push("for S1");

        let chosen = [12, 11, 6, 0].map(|width| *wordings.choose(|text| text.len() <= width).unwrap());
        assert_eq!(chosen, ["voted for S1", "voted S1", "for S1", "for S1"]);
        assert_eq!(Wordings::<&str>::default().choose(|_| true), None);
    }
}
