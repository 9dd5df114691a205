//! The recipes of the guide, under the real Helm and Argo CD.

mod controller;

pub mod argo;
pub mod helm;
