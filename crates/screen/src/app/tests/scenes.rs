//! Scenes with their notes and questions, and the guide's recipes.

mod following_notes;
mod notes;
mod questions;
mod recipes;
mod scene_claims;
mod scene_steps;
