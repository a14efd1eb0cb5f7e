//! The deprecated API of [`ObservedDesk`].

use std::path::PathBuf;

use raft_play_files::save::past::Pose;

use super::library::{Library, Opened};
use super::pictures::export_screenshot;
use crate::cluster::observed::ObservedWorld;
use crate::cluster::session::Recording;
use crate::state::action::Size;
use crate::state::view::{OpenRow, PaneInput};
use crate::store::files::{ClusterSource, ExportFiles, SaveFiles};
use crate::store::host::{Overwrite, Refusal, Store};
use crate::store::observed::ObservedDesk;

impl<S: Store> Library<ObservedWorld> for ObservedDesk<S> {
    fn list(&self) -> Vec<OpenRow> {
        SaveFiles::list_saves(self)
    }

    fn open(&mut self, name: &str) -> Result<Opened<ObservedWorld>, String> {
        let cluster = SaveFiles::open_cluster(self, ClusterSource::Name(name.to_owned()))?;
        Ok(Opened::from(cluster))
    }

    fn new_cluster(&mut self, node_count: u64) -> Result<Opened<ObservedWorld>, String> {
        let source = ClusterSource::New {
            nodes: node_count,
            seed: None,
        };
        let cluster = SaveFiles::open_cluster(self, source)?;
        Ok(Opened::from(cluster))
    }

    fn save(
        &mut self,
        world: &mut ObservedWorld,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, Refusal> {
        Ok(SaveFiles::write_named_save(
            self,
            world,
            Pose::default(),
            name,
            overwrite,
        )?)
    }

    fn save_last(&mut self, world: &mut ObservedWorld) -> Result<PathBuf, String> {
        Ok(SaveFiles::save_last(self, world, Pose::default())?)
    }

    fn farewell(&self) -> String {
        SaveFiles::farewell_message(self)
    }

    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
        Ok(ExportFiles::write_script(self, name, recording, None)?)
    }

    fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
        Ok(self.share_commands(recording)?)
    }

    fn export(&mut self, name: &str, input: &PaneInput<'_>, size: Size) -> Result<PathBuf, Refusal> {
        export_screenshot(self, name, input, size)
    }
}
