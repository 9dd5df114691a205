//! Reads Fabric's policy strings (fabric `common/policydsl`,
//! `common/policies/implicitmetaparser.go`) with the same gates, numbers and quotes as its
//! expression library. Some input that the library accepts only by accident is refused: arithmetic
//! instead of a number, a list in extra parentheses, text after the end of the rule.

use super::{ImplicitRule, Policy, Principal, PrincipalRole, Rule};

/// How deep gates and parentheses may nest. Protobuf readers stop at 100 messages, and a gate takes
/// two.
const MAX_DEPTH: usize = 32;

/// Parses the rule of an ImplicitMeta policy, such as `MAJORITY Admins`, with exactly one space.
/// The error says what is wrong.
pub(super) fn parse_implicit_meta(text: &str) -> Result<Policy, String> {
    let words: Vec<&str> = text.split(' ').collect();
    let &[keyword, sub_policy] = words.as_slice() else {
        return Err(match text {
            "" => "it has no `Rule`".to_owned(),
            _ => format!("the rule `{text}` must be two words with one space between them"),
        });
    };

    let rule = match keyword {
        "ANY" => ImplicitRule::Any,
        "ALL" => ImplicitRule::All,
        "MAJORITY" => ImplicitRule::Majority,
        _ => {
            return Err(format!(
                "unknown rule `{keyword}`: use `ANY`, `ALL` or `MAJORITY`"
            ));
        }
    };
    if sub_policy.is_empty() {
        return Err(format!("`{text}` has no policy name after the rule"));
    }

    Ok(Policy::ImplicitMeta {
        rule,
        sub_policy: sub_policy.to_owned(),
    })
}

/// Parses the rule of a Signature policy, such as `OR('Org1MSP.admin')`. The error says what is
/// wrong.
pub(super) fn parse_signature_rule(text: &str) -> Result<Rule, String> {
    let mut parser = Parser {
        tokens: tokenize(text)?,
        position: 0,
    };
    let depth = 0;
    let rule = parser.parse_rule(depth)?;

    if let Some(trailing_token) = parser.next_token() {
        return Err(format!(
            "{} after the end of the rule",
            trailing_token.describe_as_unexpected()
        ));
    }
    if let Rule::SignedBy(principal) = &rule {
        return Err(format!("write a single principal as `OR('{principal}')`"));
    }
    Ok(rule)
}

impl Policy {
    /// Whether a signature rule spells a gate `and` or `or`: Fabric 3.x reads these words as
    /// operators and refuses them.
    pub fn has_lower_case_gate(rule: &str) -> bool {
        tokenize(rule)
            .unwrap_or_default()
            .iter()
            .any(|token| matches!(token, Token::Word(word) if word == "and" || word == "or"))
    }
}

#[derive(Clone, Debug, PartialEq)]
enum Token {
    Word(String),
    QuotedText(String),
    Number(f64),
    Comma,
    OpenParen,
    CloseParen,
}

impl Token {
    fn describe_as_unexpected(&self) -> String {
        match self {
            Token::Word(word) => format!("unrecognized word `{word}`"),
            Token::QuotedText(text) => format!("unexpected text `'{text}'`"),
            Token::Number(number) => format!("unexpected number `{number}`"),
            Token::Comma => "unexpected `,`".into(),
            Token::OpenParen => "unexpected `(`".into(),
            Token::CloseParen => "unexpected `)`".into(),
        }
    }
}

fn tokenize(text: &str) -> Result<Vec<Token>, String> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first_char) = rest.chars().next() {
        let (token, after_token) = match first_char {
            ',' => (Token::Comma, &rest[1..]),
            '(' => (Token::OpenParen, &rest[1..]),
            ')' => (Token::CloseParen, &rest[1..]),
            '\'' | '"' => lex_quoted_text(&rest[1..])?,
            '-' => {
                let (value, after_number) = lex_number(rest[1..].trim_start())?;
                let is_subtraction = tokens.last() == Some(&Token::CloseParen);
                if is_subtraction {
                    return Err("unexpected `-`".into());
                }
                (Token::Number(-value), after_number)
            }
            '0'..='9' | '.' => {
                let (value, after_number) = lex_number(rest)?;
                (Token::Number(value), after_number)
            }
            _ if first_char.is_alphabetic() => {
                let (word, after_word) =
                    split_while(rest, |c| c.is_alphanumeric() || c == '_' || c == '.');
                (Token::Word(word.to_owned()), after_word)
            }
            _ => return Err(format!("unexpected `{first_char}`")),
        };
        tokens.push(token);
        rest = after_token.trim_start();
    }
    Ok(tokens)
}

/// The text up to a quote, and the rest; a backslash escapes the next character.
fn lex_quoted_text(after_quote: &str) -> Result<(Token, &str), String> {
    let mut content = String::new();
    let mut chars = after_quote.char_indices();
    while let Some((index, c)) = chars.next() {
        match c {
            // As in Fabric's parser, the closing quote need not match the opening one.
            '\'' | '"' => return Ok((Token::QuotedText(content), &after_quote[index + 1..])),
            '\\' => {
                if let Some((_, escaped_char)) = chars.next() {
                    content.push(escaped_char);
                }
            }
            _ => content.push(c),
        }
    }
    Err("a quote is not closed".into())
}

/// Splits text before the first character that does not satisfy `predicate`.
fn split_while(text: &str, predicate: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c| !predicate(c)).unwrap_or(text.len()))
}

fn lex_number(text: &str) -> Result<(f64, &str), String> {
    let invalid_number = |digits: &str| format!("invalid number `{digits}`");
    if let Some(hex) = text.strip_prefix("0x") {
        let (digits, rest) = split_while(hex, |c| c.is_ascii_hexdigit());
        let value = u64::from_str_radix(digits, 16).map_err(|_| invalid_number(digits))?;
        Ok((value as f64, rest))
    } else {
        let (digits, rest) = split_while(text, |c| c.is_ascii_digit() || c == '.');
        let value = digits.parse().map_err(|_| invalid_number(digits))?;
        Ok((value, rest))
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Gate {
    And,
    Or,
    OutOf,
}

impl Gate {
    fn from_keyword(word: &str) -> Option<Self> {
        match word {
            "And" | "and" | "AND" => Some(Gate::And),
            "Or" | "or" | "OR" => Some(Gate::Or),
            "OutOf" | "outof" | "OUTOF" => Some(Gate::OutOf),
            _ => None,
        }
    }
}

struct Parser {
    tokens: Vec<Token>,
    position: usize,
}

impl Parser {
    fn next_token(&mut self) -> Option<Token> {
        let token = self.tokens.get(self.position).cloned();
        self.position += 1;
        token
    }

    fn expect(&mut self, expected_token: &Token, description: &str) -> Result<(), String> {
        match self.next_token() {
            Some(token) if token == *expected_token => Ok(()),
            Some(token) => Err(format!(
                "{}, expected {description}",
                token.describe_as_unexpected()
            )),
            None => Err(format!(
                "unexpected end of the rule, expected {description}"
            )),
        }
    }

    /// A principal, a gate, or either in parentheses.
    fn parse_rule(&mut self, depth: usize) -> Result<Rule, String> {
        if depth > MAX_DEPTH {
            return Err(format!(
                "the rule is nested more than {MAX_DEPTH} levels deep"
            ));
        }

        match self.next_token() {
            Some(Token::QuotedText(text)) => parse_principal(&text).map(Rule::SignedBy),
            Some(Token::OpenParen) => {
                let rule = self.parse_rule(depth + 1)?;
                self.expect(&Token::CloseParen, "`)`")?;
                Ok(rule)
            }
            Some(Token::Word(word)) => match Gate::from_keyword(&word) {
                Some(gate) => self.parse_gate(gate, depth),
                None => Err(format!(
                    "unknown word `{word}`: expected `AND`, `OR`, `OutOf` or a principal in quotes"
                )),
            },
            Some(token) => Err(format!(
                "{}, expected `AND`, `OR`, `OutOf` or a principal in quotes",
                token.describe_as_unexpected()
            )),
            None => Err("the rule ends too early".into()),
        }
    }

    fn parse_gate(&mut self, gate: Gate, depth: usize) -> Result<Rule, String> {
        self.expect(&Token::OpenParen, "`(`")?;
        match gate {
            Gate::Or => {
                let rules = self.parse_operands(depth)?;
                Ok(Rule::OutOf { n: 1, rules })
            }
            Gate::And => {
                let rules = self.parse_operands(depth)?;
                let n = u32::try_from(rules.len()).unwrap_or(u32::MAX);
                Ok(Rule::OutOf { n, rules })
            }
            Gate::OutOf => {
                let threshold = self.parse_threshold()?;
                self.expect(&Token::Comma, "`,`")?;
                let rules = self.parse_operands(depth)?;
                let n = check_threshold(threshold, rules.len())?;
                Ok(Rule::OutOf { n, rules })
            }
        }
    }

    /// Parses the rules of a gate, and its closing parenthesis.
    fn parse_operands(&mut self, depth: usize) -> Result<Vec<Rule>, String> {
        if self.tokens.get(self.position) == Some(&Token::CloseParen) {
            return Err("the parentheses are empty: they need at least one principal".into());
        }

        let mut rules = Vec::new();
        loop {
            rules.push(self.parse_rule(depth + 1)?);
            match self.next_token() {
                Some(Token::Comma) => {}
                Some(Token::CloseParen) => return Ok(rules),
                Some(token) => {
                    return Err(format!(
                        "{}, expected `,` or `)`",
                        token.describe_as_unexpected()
                    ));
                }
                None => return Err("a `(` is not closed".into()),
            }
        }
    }

    /// The number of an `OutOf`, in quotes or not.
    fn parse_threshold(&mut self) -> Result<f64, String> {
        let token = match self.next_token() {
            // The number may be in quotes.
            Some(Token::QuotedText(text)) => match tokenize(&text)?.as_slice() {
                [unquoted_token] => Some(unquoted_token.clone()),
                _ => return Err(format!("`OutOf` needs a number first, not `'{text}'`")),
            },
            token => token,
        };
        match token {
            Some(Token::Number(number)) => Ok(number),
            Some(token) => Err(format!(
                "{}: `OutOf` needs a number first",
                token.describe_as_unexpected()
            )),
            None => Err("`OutOf` needs a number first".into()),
        }
    }
}

/// Checks the number of an `OutOf` with `rule_count` rules. Fabric ignores decimals, and accepts
/// one more than there are rules: such a rule never holds.
fn check_threshold(threshold: f64, rule_count: usize) -> Result<u32, String> {
    let threshold = threshold.trunc();
    if !(0.0..=rule_count as f64 + 1.0).contains(&threshold) {
        return Err(format!("`OutOf` asks for {threshold} of {rule_count}"));
    }
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the range is checked above"
    )]
    Ok(threshold as u32)
}

/// Parses `MSP.role`. The MSP ID may contain dots, so the role is what follows the last one.
fn parse_principal(text: &str) -> Result<Principal, String> {
    let (msp_id, role_name) = text
        .rsplit_once('.')
        .ok_or_else(|| format!("invalid principal `{text}`: add a role, as in `Org1MSP.peer`"))?;
    let role = PrincipalRole::ALL
        .into_iter()
        .find(|role| role.as_str() == role_name)
        .ok_or_else(|| {
            format!(
                "unknown role in `{text}`: use `peer`, `admin`, `client`, `orderer` or `member` \
                 (in an endorsement policy, `member` lets clients endorse)"
            )
        })?;

    if !Principal::can_name(msp_id) {
        return Err(format!(
            "the MSP ID in `{text}` may contain only ASCII letters, digits, `.` and `-`"
        ));
    }
    Ok(Principal::new(msp_id, role))
}

#[cfg(test)]
mod tests;
