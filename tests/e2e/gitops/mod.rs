//! The recipes of the guide, under the real Helm and Argo CD.

mod controller;

pub mod argo;
pub mod helm;

const GUIDE: &str = include_str!("../../../docs/guides/gitops.md");

/// The first code block of the guide that contains `text`.
fn recipe(text: &str) -> &'static str {
    let block = GUIDE
        .split("```")
        .skip(1)
        .step_by(2)
        .find(|block| block.contains(text))
        .expect(text);
    block.split_once('\n').unwrap().1
}
