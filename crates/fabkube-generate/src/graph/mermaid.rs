//! The picture as a Mermaid flowchart, which Markdown pages on GitHub and GitLab show.

use super::Graph;
use std::fmt::Write as _;

/// The text of a `mermaid` block.
pub fn mermaid(graph: &Graph) -> String {
    let title = escaped(&graph.title);
    let mut text = format!("---\ntitle: \"{title}\"\n---\nflowchart TB\n");
    for (i, org) in graph.orgs.iter().enumerate() {
        let name = label(&org.name, org.outside.as_deref());
        let _ = writeln!(text, "  subgraph org{i}[\"{name}\"]");
        for (k, node) in org.nodes.iter().enumerate() {
            let name = label(&node.name, node.outside.as_deref());
            let _ = writeln!(text, "    org{i}node{k}[\"{name}\"]");
        }
        if org.nodes.is_empty() {
            let _ = writeln!(text, "    org{i}node[\"run elsewhere\"]");
        }
        text += "  end\n";
    }
    for (i, channel) in graph.channels.iter().enumerate() {
        let (name, caption) = (escaped(&channel.name), escaped(&channel.caption));
        let _ = writeln!(text, "  channel{i}([\"{name}<br/>{caption}\"])");
        for org in &channel.ordering {
            let _ = writeln!(text, "  org{org} -. orders .-> channel{i}");
        }
        for org in &channel.members {
            let _ = writeln!(text, "  channel{i} --- org{org}");
        }
    }
    text
}

/// A name, with its address outside the cluster if there is one.
fn label(name: &str, outside: Option<&str>) -> String {
    let outside = outside.map(|address| format!("<br/>↗ {}", escaped(address)));
    escaped(name) + &outside.unwrap_or_default()
}

fn escaped(text: &str) -> String {
    text.replace('"', "#quot;")
}
