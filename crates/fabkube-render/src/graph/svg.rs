//! The picture as SVG, for slides and pages. Organizations are side by side; each channel is a line
//! below them.

use super::{ChannelLane, Graph, NodeBox, OrgBox};
use std::fmt::Write as _;

/// The space around the picture, in pixels like all lengths in this module.
const MARGIN: usize = 28;
const ORG_TOP: usize = 76;
const COLUMN_GAP: usize = 18;
const ORG_HEADER_HEIGHT: usize = 52;
const NODE_HEIGHT: usize = 26;
/// The height of a node's box that also shows an address outside the cluster.
const EXPOSED_NODE_HEIGHT: usize = 42;
const NODE_GAP: usize = 8;
const LANE_HEIGHT: usize = 52;

/// Colors that people with color blindness can tell apart (Okabe and Ito).
const COLORS: &[&str] = &[
    "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9",
];

const STYLE: &str = "text{font-family:system-ui,'Segoe \
                     UI',Helvetica,Arial,sans-serif;fill:#1f2933}.title{font-size:22px;\
                     font-weight:600}.name{font-size:15px;font-weight:600}.small{font-size:11px;\
                     fill:#61707f}.node{font-size:13px}.outside{font-size:11px;fill:#087f5b}";

const LEGEND: &str = "○ runs orderers   ● has peers   ↗ address outside the cluster";
/// The estimated width of one character of the legend.
const LEGEND_CHAR_WIDTH: usize = 7;

/// The sizes from which all positions in the picture are computed.
struct Layout {
    /// The width of the channels' names.
    label_width: usize,
    /// The width of each organization.
    column_widths: Vec<usize>,
    /// The height of the tallest organization.
    org_height: usize,
    /// The number of channels.
    lane_count: usize,
}

/// Draws the graph as a complete SVG document.
pub fn svg(graph: &Graph) -> String {
    let layout = Layout::new(graph);
    let legend_width = 2 * MARGIN + text_width(LEGEND, LEGEND_CHAR_WIDTH);
    let width = (layout.last_column_right() + MARGIN).max(legend_width);
    let height = ORG_TOP + layout.org_height + graph.channels.len() * LANE_HEIGHT + 2 * MARGIN;

    let mut text = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" \
         width=\"{width}\" height=\"{height}\">\n<style>{STYLE}</style>\n\
         <rect width=\"{width}\" height=\"{height}\" fill=\"#fff\"/>\n\
         <text class=\"title\" x=\"{MARGIN}\" y=\"40\">{}</text>\n\
         <text class=\"small\" x=\"{MARGIN}\" y=\"60\">{LEGEND}</text>\n",
        escape_xml(&graph.title)
    );

    // Draw the lanes first, so that the org boxes cover their lines.
    for (index, lane) in graph.channels.iter().enumerate() {
        text += &layout.draw_lane(index, lane);
    }
    for (index, org) in graph.orgs.iter().enumerate() {
        text += &layout.draw_org(index, org);
    }
    text + "</svg>\n"
}

impl Layout {
    fn new(graph: &Graph) -> Self {
        let widest_name = graph.channels.iter().map(lane_width).max();
        Self {
            label_width: widest_name.map_or(0, |width| width + 24),
            column_widths: graph.orgs.iter().map(org_width).collect(),
            org_height: graph.orgs.iter().map(org_height).max().unwrap_or(0),
            lane_count: graph.channels.len(),
        }
    }

    /// The left edge of an organization.
    fn column_left(&self, org: usize) -> usize {
        let before = self
            .column_widths
            .iter()
            .take(org)
            .map(|width| width + COLUMN_GAP);
        MARGIN + self.label_width + before.sum::<usize>()
    }

    /// The right edge of the last organization.
    fn last_column_right(&self) -> usize {
        self.column_left(self.column_widths.len()) - COLUMN_GAP
    }

    fn draw_org(&self, index: usize, org: &OrgBox) -> String {
        let x = self.column_left(index);
        let width = self.column_widths[index];
        let height = self.org_height;
        let name = escape_xml(&org.name);
        let msp_id = escape_xml(&org.msp_id);
        let label_x = x + 14;
        let name_y = ORG_TOP + 24;
        let msp_id_y = ORG_TOP + 40;
        let is_run_elsewhere = org.nodes.is_empty();
        let dashes = if is_run_elsewhere {
            " stroke-dasharray=\"5 4\""
        } else {
            ""
        };
        let mut text = format!(
            "<rect x=\"{x}\" y=\"{ORG_TOP}\" width=\"{width}\" height=\"{height}\" rx=\"10\" \
             fill=\"#f5f7fa\" stroke=\"#9aa5b1\"{dashes}/>\n\
             <text class=\"name\" x=\"{label_x}\" y=\"{name_y}\">{name}</text>\n\
             <text class=\"small\" x=\"{label_x}\" y=\"{msp_id_y}\">{msp_id}</text>\n"
        );

        let mut y = ORG_TOP + ORG_HEADER_HEIGHT;
        for node in &org.nodes {
            text += &draw_node(node, x, y, width);
            y += node_height(node) + NODE_GAP;
        }

        let footer_y = y + 12;
        if is_run_elsewhere {
            let _ = writeln!(
                text,
                "<text class=\"small\" x=\"{label_x}\" y=\"{footer_y}\">run elsewhere</text>"
            );
        }
        text + &draw_external_address(label_x, footer_y, org.external_address.as_deref())
    }

    fn draw_lane(&self, lane_index: usize, lane: &ChannelLane) -> String {
        const CAPTION_OFFSET: usize = 16;
        const LABEL_OVERLAP: usize = 8;

        let color = COLORS[lane_index % COLORS.len()];
        let org_bottom = ORG_TOP + self.org_height;
        let lane_top = org_bottom + MARGIN + lane_index * LANE_HEIGHT;
        let line_y = lane_top + LANE_HEIGHT / 2;

        // The connectors are spread evenly below an organization, so that none covers another.
        let connector_x = |org_index: usize| {
            let offset = self.column_widths[org_index] * (lane_index + 1) / (self.lane_count + 1);
            self.column_left(org_index) + offset
        };
        let org_indexes = || lane.orderer_orgs.iter().chain(&lane.application_orgs);
        let rightmost_org = org_indexes().copied().max();
        let label_right = MARGIN + self.label_width;
        let start_x = label_right - LABEL_OVERLAP;
        let end_x = rightmost_org.map_or(label_right, connector_x);

        let name = escape_xml(&lane.name);
        let caption = escape_xml(&lane.caption);
        let caption_y = line_y + CAPTION_OFFSET;
        let mut text = format!(
            "<text class=\"name\" x=\"{MARGIN}\" y=\"{line_y}\" \
             style=\"fill:{color}\">{name}</text>\n\
             <text class=\"small\" x=\"{MARGIN}\" y=\"{caption_y}\">{caption}</text>\n\
             <path d=\"M{start_x} {line_y}H{end_x}\" stroke=\"{color}\" stroke-width=\"4\" \
             stroke-linecap=\"round\"/>\n"
        );

        for &org_index in org_indexes() {
            let fill = if lane.orderer_orgs.contains(&org_index) {
                "#fff"
            } else {
                color
            };
            let x = connector_x(org_index);
            let _ = writeln!(
                text,
                "<path d=\"M{x} {org_bottom}V{line_y}\" stroke=\"{color}\" stroke-width=\"2\"/>\
                 <circle cx=\"{x}\" cy=\"{line_y}\" r=\"6\" fill=\"{fill}\" stroke=\"{color}\" \
                 stroke-width=\"2\"/>"
            );
        }
        text
    }
}

/// The line with an address outside the cluster, if there is one.
fn draw_external_address(x: usize, y: usize, address: Option<&str>) -> String {
    address.map_or(String::new(), |address| {
        format!(
            "<text class=\"outside\" x=\"{x}\" y=\"{y}\">↗ {}</text>\n",
            escape_xml(address)
        )
    })
}

fn lane_width(lane: &ChannelLane) -> usize {
    text_width(&lane.name, 9).max(text_width(&lane.caption, 6))
}

fn org_width(org: &OrgBox) -> usize {
    const NAME_CHAR_WIDTH: usize = 9;
    const NODE_CHAR_WIDTH: usize = 8;
    const MSP_ID_CHAR_WIDTH: usize = 7;
    const ADDRESS_CHAR_WIDTH: usize = 6;
    const MIN_CONTENT_WIDTH: usize = 62;
    const PADDING: usize = 68;

    let address_width =
        |address: Option<&str>| text_width(address.unwrap_or_default(), ADDRESS_CHAR_WIDTH);
    let mut content_width = MIN_CONTENT_WIDTH
        .max(text_width(&org.name, NAME_CHAR_WIDTH))
        .max(text_width(&org.msp_id, MSP_ID_CHAR_WIDTH))
        .max(address_width(org.external_address.as_deref()));
    for node in &org.nodes {
        content_width = content_width
            .max(text_width(&node.name, NODE_CHAR_WIDTH))
            .max(address_width(node.external_address.as_deref()));
    }
    content_width + PADDING
}

fn draw_node(node: &NodeBox, org_x: usize, y: usize, org_width: usize) -> String {
    const INSET: usize = 12;

    let x = org_x + INSET;
    let width = org_width - 2 * INSET;
    let height = node_height(node);
    let label_x = x + 10;
    let name_y = y + 18;
    let address_y = y + 34;

    let name = escape_xml(&node.name);
    let address = draw_external_address(label_x, address_y, node.external_address.as_deref());
    format!(
        "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" rx=\"6\" \
         fill=\"#fff\" stroke=\"#cbd2d9\"/>\n\
         <text class=\"node\" x=\"{label_x}\" y=\"{name_y}\">{name}</text>\n{address}"
    )
}

fn node_height(node: &NodeBox) -> usize {
    if node.external_address.is_some() {
        EXPOSED_NODE_HEIGHT
    } else {
        NODE_HEIGHT
    }
}

fn org_height(org: &OrgBox) -> usize {
    const LINE_HEIGHT: usize = 20;
    const BOTTOM_PADDING: usize = 6;

    let nodes_height: usize = org
        .nodes
        .iter()
        .map(|node| node_height(node) + NODE_GAP)
        .sum();
    let address_height = if org.external_address.is_some() {
        LINE_HEIGHT
    } else {
        0
    };
    // An org without nodes needs one line for "run elsewhere".
    let body_height = nodes_height.max(LINE_HEIGHT);
    ORG_HEADER_HEIGHT + body_height + address_height + BOTTOM_PADDING
}

/// Estimates the width of a text, with `char_width` pixels for each character.
fn text_width(text: &str, char_width: usize) -> usize {
    text.chars().count() * char_width
}

fn escape_xml(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}
