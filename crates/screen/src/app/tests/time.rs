//! Running, pausing and moving through time.

mod running;
mod travel;
