//! Parses `--set`, `--set-string` and `--set-file` in Helm's syntax (helm/pkg/strvals/parser.go).

use crate::edit::PathStep;
use crate::node::{YamlContent, YamlNode};
use crate::parse::{BYTES_PER_VALUE, MAX_EXPANDED_BYTES};
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use std::collections::BTreeMap;
use std::iter::Peekable;
use std::str::Chars;

/// The largest index that Helm accepts in `list[i]`.
const MAX_LIST_INDEX: usize = 65_536;
/// The most keys and indexes that Helm accepts in one path.
const MAX_PATH_STEPS: usize = 30;

/// Which of `--set`, `--set-string` and `--set-file` was used, and so how its values are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetKind {
    /// `--set`: `true`, `false`, `null` and whole numbers have their own type; everything else is
    /// text.
    Typed,
    /// `--set-string`: always text.
    String,
    /// `--set-file`: names of files, as text. The caller replaces them with the content of the
    /// files.
    File,
}

/// One `path=value` of an option such as `--set`.
#[derive(Clone, Debug)]
pub struct Assignment {
    pub path: Vec<PathStep>,
    pub value: YamlNode,
}

/// Parses the value of an option such as `--set` into assignments, to be applied in this order with
/// [`YamlNode::set`]. Reports FK0110 and returns `None` if it is invalid.
pub fn parse_assignments(
    text: &str,
    kind: SetKind,
    problems: &mut Problems,
) -> Option<Vec<Assignment>> {
    let option = match kind {
        SetKind::Typed => "--set",
        SetKind::String => "--set-string",
        SetKind::File => "--set-file",
    };
    let reader = Reader {
        rest: text.chars().peekable(),
        kind,
        option,
        place: Place::cli_option(option),
    };

    match reader.read_assignments() {
        Ok(assignments) => Some(assignments),
        Err(message) => {
            // Leave the value out of the message: it may be a secret, and messages end up in logs.
            let text_before_value = text.split('=').next().unwrap_or_default();
            let place = Place::cli_option(&format!("{option} {text_before_value}"));
            let help = format!(
                "write `{option} path.to.key=value`; put a backslash before a `.` or `=` in the \
                 name of a key, and before a `,` in a value"
            );
            problems.report_at(Code::InvalidSet, &place, message, help);
            None
        }
    }
}

/// Fails if the lists that these assignments fill up would have more values than a file may have.
pub fn check_list_sizes(assignments: &[Assignment]) -> Result<(), Problem> {
    let mut length_by_list = BTreeMap::new();
    let mut total_length = 0;
    for Assignment { path, value } in assignments {
        for (position, step) in path.iter().enumerate() {
            let PathStep::Index(index) = step else {
                continue;
            };
            let length = length_by_list.entry(&path[..position]).or_insert(0);
            let added_items = (index + 1).saturating_sub(*length);
            *length += added_items;
            total_length += added_items;
        }
        if total_length * BYTES_PER_VALUE > MAX_EXPANDED_BYTES {
            let message = "the indexes in the options fill lists with over a million values";
            let help = "number the items of each list from 0, without gaps";
            return Err(Problem::new(Code::InvalidSet, message)
                .at(&value.place)
                .help(help));
        }
    }
    Ok(())
}

struct Reader<'a> {
    rest: Peekable<Chars<'a>>,
    kind: SetKind,
    option: &'a str,
    /// The option and the path of the current assignment, without its value.
    place: Place,
}

impl Reader<'_> {
    fn read_assignments(mut self) -> Result<Vec<Assignment>, String> {
        let mut assignments = Vec::new();
        while self.rest.peek().is_some() {
            let path = self.read_path()?;
            self.place = Place::cli_option(&format!("{} {}", self.option, format_path(&path)));
            let value = self.read_value()?;
            assignments.push(Assignment { path, value });
        }
        Ok(assignments)
    }

    /// The text before one of `delimiters`, without the backslashes that escape characters.
    fn read_until(&mut self, delimiters: &[char]) -> (String, Option<char>) {
        let mut text = String::new();
        while let Some(c) = self.rest.next() {
            match c {
                '\\' => {
                    if let Some(escaped) = self.rest.next() {
                        text.push(escaped);
                    }
                }
                c if delimiters.contains(&c) => return (text, Some(c)),
                c => text.push(c),
            }
        }
        (text, None)
    }

    fn read_path(&mut self) -> Result<Vec<PathStep>, String> {
        let mut path = Vec::new();
        loop {
            let (key, mut delimiter) = self.read_until(&['.', '[', '=', ',']);
            if key.is_empty() {
                return Err("empty key".into());
            }

            path.push(PathStep::Key(key.clone()));
            while delimiter == Some('[') {
                path.push(PathStep::Index(self.read_index()?));
                delimiter = self.rest.next();
            }
            if path.len() > MAX_PATH_STEPS {
                return Err(format!("a path has more than {MAX_PATH_STEPS} keys"));
            }

            match delimiter {
                Some('=') => return Ok(path),
                Some('.') => {}
                None | Some(',') => return Err(format!("the key `{key}` has no value")),
                Some(c) => {
                    return Err(format!(
                        "unexpected `{c}` after `]`: expected `.`, `[` or `=`"
                    ));
                }
            }
        }
    }

    fn read_index(&mut self) -> Result<usize, String> {
        let (text, delimiter) = self.read_until(&[']']);
        if delimiter.is_none() {
            return Err("missing `]` after `[`".into());
        }
        match text.parse::<usize>() {
            Ok(index) if index <= MAX_LIST_INDEX => Ok(index),
            _ => Err(format!(
                "invalid list index `{text}`: use a number from 0 to {MAX_LIST_INDEX}"
            )),
        }
    }

    fn read_value(&mut self) -> Result<YamlNode, String> {
        let is_list = self.kind != SetKind::File && self.rest.next_if_eq(&'{').is_some();
        if is_list {
            return self.read_rest_of_list();
        }
        let (text, _) = self.read_until(&[',']);
        Ok(self.scalar_node(text))
    }

    /// Reads a list whose `{` has been read, and the comma after it.
    fn read_rest_of_list(&mut self) -> Result<YamlNode, String> {
        let mut items = Vec::new();
        loop {
            let (text, delimiter) = self.read_until(&[',', '}']);
            if delimiter.is_none() {
                return Err("missing `}` at the end of a list".into());
            }
            let ends_list = delimiter == Some('}');
            // `{}` is an empty list, and a final comma adds nothing.
            let is_empty_tail = ends_list && text.is_empty();
            if !is_empty_tail {
                items.push(self.scalar_node(text));
            }
            if ends_list {
                break;
            }
        }

        match self.rest.next() {
            None | Some(',') => Ok(YamlNode {
                content: YamlContent::Sequence(items),
                place: self.place.clone(),
            }),
            Some(c) => Err(format!(
                "unexpected `{c}` after `}}`: expected a comma or the end"
            )),
        }
    }

    fn scalar_node(&self, text: String) -> YamlNode {
        let place = self.place.clone();
        if self.kind != SetKind::Typed {
            return YamlNode::string(text, place);
        }

        let lowercase = text.to_ascii_lowercase();
        // As with Helm's `--set`, digits with a leading zero stay text.
        let has_leading_zero = text.starts_with('0') && text != "0";
        let is_integer = !has_leading_zero && text.parse::<i64>().is_ok();
        if matches!(lowercase.as_str(), "true" | "false" | "null") {
            YamlNode::unquoted(lowercase, place)
        } else if is_integer {
            YamlNode::unquoted(text, place)
        } else {
            YamlNode::string(text, place)
        }
    }
}

/// A path in Helm's syntax.
fn format_path(path: &[PathStep]) -> String {
    path.iter()
        .enumerate()
        .fold(String::new(), |text, (position, step)| match step {
            PathStep::Index(index) => format!("{text}[{index}]"),
            PathStep::Key(key) if position == 0 => key.replace('.', "\\."),
            PathStep::Key(key) => format!("{text}.{}", key.replace('.', "\\.")),
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The assignments as `path=value`, with strings in quotes.
    fn set(text: &str, kind: SetKind) -> Result<Vec<String>, String> {
        let mut problems = Problems::new();
        let assignments = parse_assignments(text, kind, &mut problems);
        let Some(assignments) = assignments else {
            return Err(problems.iter().map(|p| p.message.clone()).collect());
        };
        assert!(problems.is_empty());
        Ok(assignments
            .iter()
            .map(|a| format!("{:?}={}", a.path, value(&a.value)))
            .collect())
    }

    fn value(node: &YamlNode) -> String {
        match &node.content {
            YamlContent::Scalar(s) if s.style == crate::Style::Plain => s.text.clone(),
            YamlContent::Scalar(s) => format!("'{}'", s.text),
            YamlContent::Sequence(items) => format!(
                "[{}]",
                items.iter().map(value).collect::<Vec<_>>().join(" ")
            ),
            YamlContent::Mapping(_) => "{}".into(),
        }
    }

    fn one(text: &str) -> String {
        set(text, SetKind::Typed)
            .unwrap()
            .pop()
            .unwrap()
            .split_once('=')
            .unwrap()
            .1
            .to_string()
    }

    #[test]
    fn path_consists_of_keys_and_indexes() {
        let assignments = set(r"a.b=1,d[0].e[2]=x,f\.g=y", SetKind::Typed).unwrap();
        assert_eq!(
            assignments,
            [
                r#"[Key("a"), Key("b")]=1"#,
                r#"[Key("d"), Index(0), Key("e"), Index(2)]='x'"#,
                r#"[Key("f.g")]='y'"#
            ]
        );
    }

    #[test]
    fn location_shows_the_path_without_the_value() {
        let mut problems = Problems::new();
        let text = r"a.b[0]=secret,f\.g={x,y}";
        let assignments = parse_assignments(text, SetKind::Typed, &mut problems).unwrap();
        let places: Vec<&str> = assignments
            .iter()
            .map(|one| one.value.place.source_name())
            .collect();
        assert_eq!(places, ["--set a.b[0]", r"--set f\.g"]);
        parse_assignments("pin=secret,b", SetKind::Typed, &mut problems);
        assert_eq!(
            problems.iter().next().unwrap().places[0].source_name(),
            "--set pin"
        );
    }

    #[test]
    fn value_types_match_helm() {
        let table = [
            ("a=5", "5"),
            ("a=-5", "-5"),
            ("a=0", "0"),
            ("a=010", "'010'"),
            ("a=1.10", "'1.10'"),
            ("a=True", "true"),
            ("a=null", "null"),
            ("a=yes", "'yes'"),
            ("a=", "''"),
            ("a={x,1,true}", "['x' 1 true]"),
            ("a={}", "[]"),
            (r"a=x\,y", "'x,y'"),
            ("a=b=c", "'b=c'"),
            (r"a=\{x", "'{x'"),
            ("a=99999999999999999999", "'99999999999999999999'"),
        ];
        for (text, wanted) in table {
            assert_eq!(one(text), wanted, "{text}");
        }
    }

    #[test]
    fn set_string_produces_only_strings() {
        assert_eq!(
            set("a=5,b=null,c={1,x}", SetKind::String)
                .unwrap()
                .concat()
                .matches('\'')
                .count(),
            8
        );
        assert_eq!(
            set("a={x.txt", SetKind::File).unwrap(),
            [r#"[Key("a")]='{x.txt'"#]
        );
    }

    #[test]
    fn malformed_assignments_are_reported() {
        for text in [
            "a",
            "=1",
            "a.=1",
            "a[x]=1",
            "a[-1]=1",
            "a[99999]=1",
            "a[0=1",
            "a[0]b=1",
            "a={x",
            "a={x}y",
            "a=1,b",
            &"a.".repeat(40),
        ] {
            assert!(set(text, SetKind::Typed).is_err(), "{text}");
        }
    }
}
