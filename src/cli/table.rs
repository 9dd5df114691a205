//! Text tables.

use super::terminal::one_line;

/// The maximum width of a column, in characters. A longer cell moves only the rest of its own row.
const MAX_COLUMN_WIDTH: usize = 120;

/// A text table: rows under a heading, each column as wide as its widest cell.
pub(super) struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    pub(super) fn new(heading: &[&str]) -> Self {
        Self {
            rows: vec![heading.iter().map(|word| (*word).to_owned()).collect()],
        }
    }

    /// Adds a row. Line breaks and tabs in its cells become spaces.
    pub(super) fn add_row(&mut self, cells: &[String]) {
        self.rows
            .push(cells.iter().map(|cell| one_line(cell)).collect());
    }

    /// Removes the column with this heading.
    pub(super) fn remove_column(&mut self, heading: &str) {
        if let Some(column) = self.rows[0].iter().position(|cell| cell == heading) {
            for row in &mut self.rows {
                row.remove(column);
            }
        }
    }

    /// Whether the table has no rows below its heading.
    pub(super) fn is_empty(&self) -> bool {
        self.rows.len() == 1
    }

    /// The heading and the rows as aligned lines, none of which ends in spaces.
    pub(super) fn text(&self) -> String {
        let column_count = self.rows[0].len();
        let mut column_widths = vec![0; column_count];
        for row in &self.rows {
            for (width, cell) in column_widths.iter_mut().zip(row) {
                let cell_width = cell.chars().count().min(MAX_COLUMN_WIDTH);
                *width = cell_width.max(*width);
            }
        }

        let mut text = String::new();
        for row in &self.rows {
            let mut line = String::new();
            for (cell, width) in row.iter().zip(&column_widths) {
                line += &format!("{cell:width$}  ");
            }
            text.push_str(line.trim_end());
            text.push('\n');
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let mut table = Table::new(&["A", "NAME", "C"]);
        table.add_row(&["züri\nh".into(), "b".into(), String::new()]);
        assert_eq!(table.text(), "A       NAME  C\nzüri h  b\n");
    }
}
