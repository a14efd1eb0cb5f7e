//! "Why?": the explanations of rows, events and the things in the picture.

mod because;
mod causes;
mod chains;
mod deciding_steps;
mod decisive;
mod glimpse;
mod misleading;
mod needed_faults;
mod premises;
mod reasons;
