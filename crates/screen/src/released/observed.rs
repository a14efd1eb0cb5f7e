//! The released way to use an [`ObservedDesk`].

use std::path::PathBuf;

use raft_play_files::save::past::Pose;

use super::library::{Library, Opened};
use super::pictures::export;
use crate::cluster::observed::ObservedWorld;
use crate::cluster::session::Recording;
use crate::state::action::Size;
use crate::state::view::{OpenRow, Scene};
use crate::store::files::{Exports, Saves, Source};
use crate::store::host::{Overwrite, Refusal, Store};
use crate::store::observed::ObservedDesk;

impl<S: Store> Library<ObservedWorld> for ObservedDesk<S> {
    fn list(&self) -> Vec<OpenRow> {
        Saves::list(self)
    }

    fn open(&mut self, name: &str) -> Result<Opened<ObservedWorld>, String> {
        Ok(Saves::open(self, Source::Name(name.to_owned()))?.into())
    }

    fn new_cluster(&mut self, nodes: u64) -> Result<Opened<ObservedWorld>, String> {
        Ok(Saves::open(self, Source::New { nodes, seed: None })?.into())
    }

    fn save(
        &mut self,
        world: &mut ObservedWorld,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, Refusal> {
        Ok(Saves::save(self, world, Pose::default(), name, overwrite)?)
    }

    fn save_last(&mut self, world: &mut ObservedWorld) -> Result<PathBuf, String> {
        Ok(Saves::save_last(self, world, Pose::default())?)
    }

    fn farewell(&self) -> String {
        Saves::farewell(self)
    }

    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
        Ok(Exports::script(self, name, recording, None)?)
    }

    fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
        Ok(self.share_commands(recording)?)
    }

    fn export(&mut self, name: &str, scene: &Scene<'_>, size: Size) -> Result<PathBuf, Refusal> {
        export(self, name, scene, size)
    }
}
