//! Decisions as data, errors with their positions, and random policies against a second opinion.

mod budget;
mod cases;
mod errors;
mod intersection;
mod library;
mod mistakes;
mod random;
mod reach;
mod second;
mod trust;
mod warnings;
mod world;
