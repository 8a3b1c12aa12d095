//! Decisions as data, errors with their positions, and random policies against a second opinion.

mod cases;
mod errors;
mod library;
mod random;
mod reach;
mod second;
mod warnings;
mod world;
