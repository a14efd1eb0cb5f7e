//! The lines that start a cluster: `nodes`, `logs` or `open`, with `seed` and `figure-2`.

use raft_server::machine::KeyValue;
use raft_simulator::playground::{ClusterView, HostKind, Settings, Simulation, World, WorldOptions};

use crate::language::typed_logs::LogTableLabels;
use crate::rehearsal::Rehearsal;
use crate::save::{self, Save, SavedRun, Template};
use crate::teaching::possible;
use crate::teaching::possible::State;

/// The default seed of `nodes`. It must never change, or existing lectures would play differently.
const DEFAULT_SEED: u64 = 1;
/// The number of servers if a lecture does not start a cluster.
const DEFAULT_NODE_COUNT: u64 = 5;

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
        ClusterOrigin::Nodes(DEFAULT_NODE_COUNT).into()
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
    /// Returns a recipe that starts from `save`, which has no file.
    pub(super) fn from_unnamed_save(save: Save) -> Self {
        Self::from(ClusterOrigin::File(String::new(), Box::new(save.into())))
    }

    /// Builds the initial cluster, with the notes of its scene.
    pub fn build_cluster(&self) -> Result<SavedRun, String> {
        let mut run = match &self.origin {
            ClusterOrigin::Nodes(node_count) => {
                let seed = self.seed.unwrap_or(DEFAULT_SEED);
                SavedRun::from(build_fresh_cluster(*node_count, seed)?)
            }
            ClusterOrigin::Logs(state) => build_cluster_from_logs(state, self.seed.unwrap_or_default())?,
            ClusterOrigin::Scene(name) => SavedRun::from(load_included_scene(name, self.seed)?),
            ClusterOrigin::File(_, saved_run) => {
                let mut run = SavedRun::clone(saved_run);
                if let Some(seed) = self.seed {
                    run.save.image.seed = seed;
                }
                run
            }
        };

        if let Some(is_figure_2) = self.is_figure_2 {
            let rules = &mut run.save.image.settings.rules;
            *rules = rules.with_plain_figure_2(is_figure_2);
        }
        Ok(run)
    }

    /// Returns a `nodes` or `logs` recipe that reproduces `save` exactly, if there is one.
    pub(super) fn infer_from_save(save: &Save, labels: Option<&LogTableLabels>) -> Option<Self> {
        // A recipe can't express scheduled commands.
        if !save.then.is_empty() {
            return None;
        }
        let cluster = Rehearsal::of(save).ok()?.snapshot();

        // Try `nodes` first. It can't express labels.
        let mut origins = Vec::new();
        if labels.is_none() {
            origins.push(ClusterOrigin::Nodes(cluster.nodes.len() as u64));
        }
        if let Ok(state) = possible::plain_state(&cluster) {
            // Print and parse the logs, to keep only what a `logs` line can express.
            let state = state.with_labels(labels.cloned().unwrap_or_default());
            if let Ok(reparsed_state) = format!("{state:#}").parse() {
                origins.push(ClusterOrigin::Logs(State::with_implied_votes(reparsed_state)));
            }
        }

        origins
            .into_iter()
            .map(|origin| Self::with_seed_and_figure_2_from(origin, &cluster))
            .find(|recipe| {
                recipe
                    .build_cluster()
                    .is_ok_and(|run| run.save.image == save.image)
            })
    }

    /// Returns a recipe with the seed and the `figure-2` setting of `cluster`, where those differ
    /// from the defaults of `origin`.
    fn with_seed_and_figure_2_from(origin: ClusterOrigin, cluster: &ClusterView) -> Self {
        let is_fresh = matches!(origin, ClusterOrigin::Nodes(_));
        let mut recipe = Self::from(origin);

        let default_seed = if is_fresh { DEFAULT_SEED } else { 0 };
        if cluster.seed != default_seed {
            recipe.seed = Some(cluster.seed);
        }
        // Typed logs already contain this setting.
        if is_fresh && cluster.settings.rules.is_plain_figure_2() {
            recipe.is_figure_2 = Some(true);
        }
        recipe
    }

    /// Returns the recipe as the first lines of a command block, e.g. `nodes 3` and `seed 7`.
    pub(super) fn to_command_lines(&self) -> Vec<String> {
        let origin_line = match &self.origin {
            ClusterOrigin::Nodes(node_count) => format!("nodes {node_count}"),
            ClusterOrigin::Logs(state) => format!("logs {state:#}"),
            ClusterOrigin::Scene(name) | ClusterOrigin::File(name, _) => format!("open {name}"),
        };

        let mut lines = vec![origin_line];
        if let Some(seed) = self.seed {
            lines.push(format!("seed {seed}"));
        }
        if self.is_figure_2 == Some(true) {
            lines.push("figure-2".to_owned());
        }
        lines
    }
}

/// Builds a cluster from typed logs. Fails if any server's state is invalid by itself.
fn build_cluster_from_logs(state: &State, seed: u64) -> Result<SavedRun, String> {
    if let Some(problem) = state.servers.iter().find_map(possible::wrong_alone) {
        return Err(problem);
    }

    let save = state
        .fill_unknown_logs()
        .to_save_with_seed(seed)
        .map_err(|error| error.to_string())?;
    let mut run = SavedRun::from(save);
    run.labels = Some(state.table_labels());
    Ok(run)
}

/// Loads an included scene by its name. Without `seed`, the scene keeps its seed.
fn load_included_scene(name: &str, seed: Option<u64>) -> Result<Save, String> {
    let text = save::shipped_text(name).ok_or_else(|| format!("There is no scene `{name}`"))?;
    let template = Template::parse(text, name).map_err(|error| error.to_string())?;

    let save = match seed {
        Some(seed) => template.with_seed(seed),
        None => template.save(),
    };
    save.map_err(|error| error.to_string())
}

/// Builds a new cluster. It is returned as a save, so that a lecture never runs a student's programs.
pub(super) fn build_fresh_cluster(node_count: u64, seed: u64) -> Result<Save, String> {
    let options = WorldOptions {
        nodes: node_count,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = World::<KeyValue>::new(options)
        .map(Simulation::from)
        .map_err(|error| error.to_string())?;
    Ok(Save {
        title: None,
        notes: Vec::new(),
        image: world.image().map_err(|error| error.to_string())?,
        then: Vec::new(),
        solution: None,
    })
}

/// Rebuilds the initial cluster of a run with another seed, as `seed` in a lecture does.
///
/// `scene_name` is the included scene that the run has started from, if any.
pub fn reseed_initial_cluster(
    start: Save,
    labels: Option<&LogTableLabels>,
    scene_name: Option<String>,
    seed: u64,
) -> Result<Save, String> {
    let mut recipe = match scene_name {
        Some(name) => RunRecipe::from(ClusterOrigin::Scene(name)),
        None => {
            RunRecipe::infer_from_save(&start, labels).unwrap_or_else(|| RunRecipe::from_unnamed_save(start))
        }
    };
    recipe.seed = Some(seed);
    Ok(recipe.build_cluster()?.save)
}
