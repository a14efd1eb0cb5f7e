//! The lines that begin a cluster: `nodes`, `logs` or `open`, with `seed` and `figure-2`.

use raft_consensus::__private::{is_plain_figure_2, with_plain_figure_2};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, Settings, World, WorldOptions};

use crate::language::typed_logs::LogTableLabels;
use crate::rehearsal::Rehearsal;
use crate::save::{self, Save, SavedRun, Template};
use crate::teaching::possible;
use crate::teaching::possible::State;
use crate::teaching::possible::typed::{for_screen, labels_of, with_labels};

/// The seed of `nodes`, unless a lesson chooses another one. It must never change, or lessons would.
const USUAL_SEED: u64 = 1;
/// The number of servers if a lesson does not begin a cluster.
const USUAL_NODES: u64 = 5;

/// The origin of a cluster.
#[derive(Clone, Debug)]
pub enum ClusterOrigin {
    /// A new cluster with this number of servers.
    Nodes(u64),
    /// Typed logs.
    Logs(State),
    /// An included scene, by its name.
    Scene(String),
    /// A save of the author, with its name.
    File(String, Box<SavedRun>),
}

/// Everything that decides a run, besides its commands.
#[derive(Clone, Debug)]
pub struct RunRecipe {
    /// The servers.
    pub origin: ClusterOrigin,
    /// `None` keeps the seed of the origin.
    pub seed: Option<u64>,
    /// `None` keeps the setting of the origin.
    pub is_figure_2: Option<bool>,
}

impl Default for RunRecipe {
    fn default() -> Self {
        ClusterOrigin::Nodes(USUAL_NODES).into()
    }
}

impl From<ClusterOrigin> for RunRecipe {
    fn from(origin: ClusterOrigin) -> Self {
        Self {
            origin,
            seed: None,
            is_figure_2: None,
        }
    }
}

impl RunRecipe {
    /// Returns the cluster, with the notes of its scene.
    pub fn cluster(&self) -> Result<SavedRun, String> {
        let mut run = match &self.origin {
            ClusterOrigin::Nodes(nodes) => fresh(*nodes, self.seed.unwrap_or(USUAL_SEED))?.into(),
            ClusterOrigin::Logs(state) => {
                state
                    .servers
                    .iter()
                    .find_map(possible::wrong_alone)
                    .map_or(Ok(()), Err)?;
                let save = for_screen(state).save_with_seed(self.seed.unwrap_or_default());
                let mut run = SavedRun::from(save.map_err(|error| error.to_string())?);
                run.labels = Some(labels_of(state));
                run
            }
            ClusterOrigin::Scene(name) => {
                let text = save::shipped_text(name).ok_or_else(|| format!("There is no scene `{name}`"))?;
                let save = Template::parse(text, name).and_then(|scene| match self.seed {
                    Some(seed) => scene.with_seed(seed),
                    None => scene.save(),
                });
                save.map_err(|error| error.to_string())?.into()
            }
            ClusterOrigin::File(_, run) => {
                let mut run = SavedRun::clone(run);
                run.save.image.seed = self.seed.unwrap_or(run.save.image.seed);
                run
            }
        };

        if let Some(is_plain) = self.is_figure_2 {
            let rules = &mut run.save.image.settings.rules;
            *rules = with_plain_figure_2(*rules, is_plain);
        }
        Ok(run)
    }

    /// Returns the `nodes` or the `logs` that give exactly this cluster, or `None` if there are none.
    pub(super) fn of(save: &Save, labels: Option<&LogTableLabels>) -> Option<Self> {
        let cluster = Rehearsal::of(save).ok()?.snapshot();
        let typed = possible::plain_state(&cluster).ok().and_then(|state| {
            let state = with_labels(state, labels.cloned().unwrap_or_default());
            format!("{state:#}").parse().ok().map(ClusterOrigin::Logs)
        });
        let fresh = labels
            .is_none()
            .then_some(ClusterOrigin::Nodes(cluster.nodes.len() as u64));

        let recipe = |origin: ClusterOrigin| {
            let is_fresh = matches!(origin, ClusterOrigin::Nodes(_));
            let usual_seed = if is_fresh { USUAL_SEED } else { 0 };
            Self {
                origin,
                seed: Some(cluster.seed).filter(|seed| *seed != usual_seed),
                // Typed logs contain this setting.
                is_figure_2: (is_fresh && is_plain_figure_2(cluster.settings.rules)).then_some(true),
            }
        };
        let is_exact = |recipe: &Self| recipe.cluster().is_ok_and(|run| run.save.image == save.image);
        let mut recipes = fresh.into_iter().chain(typed).map(recipe);
        recipes.find(is_exact).filter(|_| save.then.is_empty())
    }

    /// Returns its lines in a block.
    pub(super) fn lines(&self) -> Vec<String> {
        let first = match &self.origin {
            ClusterOrigin::Nodes(nodes) => format!("nodes {nodes}"),
            ClusterOrigin::Logs(state) => format!("logs {state:#}"),
            ClusterOrigin::Scene(name) | ClusterOrigin::File(name, _) => format!("open {name}"),
        };
        let seed = self.seed.map(|seed| format!("seed {seed}"));
        let figure_2 = (self.is_figure_2 == Some(true)).then(|| "figure-2".to_owned());
        [first].into_iter().chain(seed).chain(figure_2).collect()
    }
}

/// Returns a new cluster as a save, so that the programs of a student never run in a lesson.
pub(super) fn fresh(nodes: u64, seed: u64) -> Result<Save, String> {
    let options = WorldOptions {
        nodes,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = World::<KeyValue>::new(options).map_err(|error| error.to_string())?;
    Ok(Save {
        title: None,
        notes: Vec::new(),
        image: world.image().map_err(|error| error.to_string())?,
        then: Vec::new(),
        solution: None,
    })
}

/// Returns the start of a run with another seed, as `seed` in a lesson gives it. `scene` names an included
/// one.
pub fn reseeded(
    start: Save,
    labels: Option<&LogTableLabels>,
    scene: Option<String>,
    seed: u64,
) -> Result<Save, String> {
    let known = scene
        .map(|name| ClusterOrigin::Scene(name).into())
        .or_else(|| RunRecipe::of(&start, labels));
    let mut recipe =
        known.unwrap_or_else(|| ClusterOrigin::File(String::new(), Box::new(start.into())).into());
    recipe.seed = Some(seed);
    Ok(recipe.cluster()?.save)
}
