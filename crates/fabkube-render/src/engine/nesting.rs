//! Refuses a template that would overflow the stack. minijinja limits nested blocks and brackets,
//! but its compiler also recurses for each `elif`, and for each operator of an expression.

use crate::{Template, TemplateOrigin};
use minijinja::{Error, ErrorKind};

/// The most `elif` tags in a template, and the most words and operators in a chain.
const MAX_CHAIN: usize = 1000;

/// The part of the error's text by which its help is chosen.
pub(super) const REASON: &str = "`elif` branches, or words and operators in one expression";

/// Fails if a user's template has a chain that is too long to compile.
pub(super) fn check(template: &Template) -> Result<(), Error> {
    if matches!(template.origin, TemplateOrigin::BuiltIn(_)) {
        return Ok(());
    }
    let Some(rest) = find_long_chain(&template.text) else {
        return Ok(());
    };
    let text_before = &template.text[..template.text.len() - rest.len()];
    let line = text_before.matches('\n').count() + 1;
    let name = &template.name;
    let reason = format!("at line {line}, `{name}` has more than {MAX_CHAIN} {REASON}");
    Err(Error::new(ErrorKind::SyntaxError, reason))
}

/// The text from the first tag with which a chain exceeds the limit.
fn find_long_chain(mut rest: &str) -> Option<&str> {
    let mut branches = 0;
    loop {
        rest = rest.split_once('{')?.1;
        let Some(tag) = rest.strip_prefix(['{', '%', '#']) else {
            continue;
        };
        let keyword = rest.strip_prefix('%').map(keyword);
        if rest.starts_with('#') {
            rest = tag.split_once("#}")?.1;
        } else if keyword == Some("raw") {
            let mut blocks = tag.match_indices("{%").map(|(start, _)| &tag[start + 2..]);
            rest = blocks.find(|block| self::keyword(block) == "endraw")?;
        } else {
            branches += usize::from(keyword == Some("elif"));
            match skip_expression(tag) {
                Some(after) if branches <= MAX_CHAIN => rest = after,
                _ => return Some(tag),
            }
        }
    }
}

/// The first word of the text after a `{%`.
pub(crate) fn keyword(block: &str) -> &str {
    let text = block.trim_start_matches(['-', '+']).trim_start();
    text.split(|c: char| !c.is_alphanumeric())
        .next()
        .unwrap_or_default()
}

/// The length of a chain at an open bracket, and of the longest one within the bracket.
struct Bracket {
    outer_length: usize,
    longest: usize,
}

/// The text after a tag whose opening has been read; `None` if the tag has too long a chain. Each
/// item of a list begins a chain of its own, so a list can have any length.
fn skip_expression(tag: &str) -> Option<&str> {
    let mut brackets: Vec<Bracket> = Vec::new();
    let mut length = 0;
    let mut characters = tag.chars();
    let mut is_in_word = false;
    while let Some(character) = characters.next() {
        let continues_word = is_in_word;
        is_in_word = character.is_alphanumeric() || character == '_';
        match character {
            '\'' | '"' => skip_string(&mut characters, character),
            '(' | '[' | '{' => brackets.push(Bracket {
                outer_length: length,
                longest: length,
            }),
            ',' => {
                if let Some(bracket) = brackets.last_mut() {
                    bracket.longest = bracket.longest.max(length);
                    length = bracket.outer_length;
                }
            }
            ')' | ']' | '}' => match brackets.pop() {
                Some(bracket) => length = length.max(bracket.longest) + 1,
                None => break,
            },
            _ if character.is_whitespace() || (is_in_word && continues_word) => {}
            _ => length += 1,
        }
        if length > MAX_CHAIN {
            return None;
        }
    }
    Some(characters.as_str())
}

fn skip_string(characters: &mut std::str::Chars<'_>, quote: char) {
    while let Some(character) = characters.next() {
        if character == '\\' {
            characters.next();
        } else if character == quote {
            break;
        }
    }
}
