//! Saves, exports and share codes.

mod exports;
mod reloading;
mod saves;
mod sharing;
