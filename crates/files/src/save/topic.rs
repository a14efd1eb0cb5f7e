//! Topics and descriptions of the included scenes.

use super::scenes::DESCRIPTIONS;

/// The description of an included scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct About {
    /// The heading above the scene.
    pub topic: &'static str,
    /// A one-line summary of the scene. The scene search also matches against it.
    pub shows: &'static str,
}

/// Returns the description of the included scene with this name.
pub fn about(name: &str) -> Option<About> {
    let (_, about) = DESCRIPTIONS.iter().find(|(scene, _)| *scene == name)?;
    Some(*about)
}
