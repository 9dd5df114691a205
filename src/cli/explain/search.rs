//! Ranks the sections of the docs for a query, by BM25 with a bonus for headings.

use super::sections::Section;
use rust_stemmers::{Algorithm, Stemmer};
use std::collections::{BTreeMap, BTreeSet};

/// Words of questions that say nothing about their subject.
const STOP_WORDS: &str = "a about am an and any are at be by can could did do does for from get got \
                          has have how i if in into is it me my need of on or our should that the \
                          their there this to us use vs want was we were what when where which why \
                          will with would you your";

/// Words that people type, each with the word that headings have for it.
const EQUIVALENTS: [(&str, &str); 11] = [
    ("cert", "certificate"),
    ("config", "configuration"),
    ("contract", "chaincode"),
    ("create", "add"),
    ("delete", "remove"),
    ("disk", "volume"),
    ("env", "environment"),
    ("k8s", "kubernetes"),
    ("org", "organization"),
    ("prod", "production"),
    ("rotate", "replace"),
];

/// How much a word in a heading counts, where many in the text count as one.
const HEADING_WEIGHT: f64 = 1.5;

/// Splits texts into the stems of their words, and stems each word once.
struct Tokenizer {
    stemmer: Stemmer,
    /// What stands for the stems of equivalents and of stop words; empty for the latter.
    replacements: BTreeMap<String, String>,
    stems: BTreeMap<String, String>,
}

impl Tokenizer {
    fn new() -> Self {
        let stemmer = Stemmer::create(Algorithm::English);
        let replacements = STOP_WORDS
            .split(' ')
            .map(|word| (word, ""))
            .chain(EQUIVALENTS)
            .map(|(word, other)| (stemmer.stem(word).into(), stemmer.stem(other).into()))
            .collect();
        Self {
            stemmer,
            replacements,
            stems: BTreeMap::new(),
        }
    }

    /// The stems in their order. A name such as `nodeSelector` also yields those of its parts.
    fn stems(&mut self, text: &str) -> Vec<String> {
        let mut stems = Vec::new();
        for word in text
            .split(|c: char| !c.is_alphanumeric())
            .filter(|word| !word.is_empty())
        {
            let starts = word.char_indices().filter(|&(at, c)| {
                at == 0 || (c.is_uppercase() && word[..at].ends_with(char::is_lowercase))
            });
            let starts: Vec<_> = starts.map(|(at, _)| at).chain([word.len()]).collect();
            let parts = starts.windows(2).map(|part| &word[part[0]..part[1]]);
            for part in parts.filter(|part| *part != word).chain([word]) {
                let stem = self
                    .stems
                    .entry(part.to_lowercase())
                    .or_insert_with_key(|part| {
                        let stem = self.stemmer.stem(part).into_owned();
                        self.replacements.get(&stem).cloned().unwrap_or(stem)
                    });
                stems.extend((!stem.is_empty()).then(|| stem.clone()));
            }
        }
        stems
    }
}

/// The stems of one section.
struct Document {
    title: Vec<String>,
    /// Its synonyms, and each two words of its title as one, so that `rollback` finds "Roll back".
    aliases: Vec<String>,
    /// The name of its page, or the path of its setting.
    context: Vec<String>,
    text: Vec<String>,
}

impl Document {
    fn new(section: &Section, tokenizer: &mut Tokenizer) -> Self {
        let words: Vec<_> = section.title.split(' ').collect();
        let pairs: Vec<_> = words
            .windows(2)
            .map(|pair| pair.concat().to_lowercase())
            .collect();
        Self {
            title: tokenizer.stems(&section.title),
            aliases: tokenizer.stems(&format!("{} {}", section.synonyms, pairs.join(" "))),
            context: tokenizer.stems(section.address.split('#').next().unwrap_or_default()),
            text: tokenizer.stems(&format!("{} {}", section.synonyms, section.own_text)),
        }
    }

    /// How much the section is about a word; 0 if it lacks it.
    fn weight(&self, stem: &String, average_length: f64) -> f64 {
        let count = size(self.text.iter().filter(|word| *word == stem).count());
        let mut weight = count / (count + 0.3 + 0.9 * size(self.text.len()) / average_length);
        if self.title.contains(stem) {
            // A short heading is more about each of its words.
            weight += HEADING_WEIGHT * (0.7 + 0.6 / size(self.title.len()));
        } else if self.aliases.contains(stem) {
            weight += HEADING_WEIGHT * 0.9;
        } else if self.context.contains(stem) {
            weight += HEADING_WEIGHT * 0.5;
        }
        weight
    }
}

/// The sections that have about a third or more of what the query is about, the most relevant first.
pub(super) fn search<'a>(sections: &'a [Section], query: &str) -> Vec<&'a Section> {
    let mut tokenizer = Tokenizer::new();
    let documents: Vec<_> = sections
        .iter()
        .map(|section| Document::new(section, &mut tokenizer))
        .collect();
    let count = size(documents.len());
    let average_length = size(documents.iter().map(|document| document.text.len()).sum()) / count;

    // The sum of the weighted words of each section, and the rarity of those that it has.
    let mut totals = vec![(0.0, 0.0); sections.len()];
    let mut query_rarity = 0.0;
    for stem in tokenizer.stems(query).into_iter().collect::<BTreeSet<_>>() {
        let weights: Vec<_> = documents
            .iter()
            .map(|document| document.weight(&stem, average_length))
            .collect();
        let match_count = size(weights.iter().filter(|weight| **weight > 0.0).count());
        // A word that the docs lack must not outweigh all others.
        let rarity = (1.0
            + count
                / if match_count > 0.0 {
                    match_count
                } else {
                    count / 10.0
                })
        .ln();
        query_rarity += rarity;
        for ((score, found), weight) in totals
            .iter_mut()
            .zip(weights)
            .filter(|(_, weight)| *weight > 0.0)
        {
            *score += rarity * weight;
            *found += rarity;
        }
    }

    let mut ranked: Vec<_> = sections
        .iter()
        .zip(totals)
        .filter(|(_, (score, found))| *score > 0.0 && *found >= query_rarity * 0.3)
        .map(|(section, (score, found))| (score * found.sqrt() * importance(section), section))
        .collect();
    ranked.sort_by(|left, right| right.0.total_cmp(&left.0));
    ranked.into_iter().map(|(_, section)| section).collect()
}

/// Hundreds of problem codes, commands and settings would hide the guides.
fn importance(section: &Section) -> f64 {
    match section.address.split('#').next().unwrap_or_default() {
        "problems" | "architecture" | "reconciler" | "backup-format" => 0.45,
        "cli" | "glossary" | "values" => 0.7,
        path if path.contains('.') => 0.7,
        // A whole page answers more than one of its special cases.
        _ if !section.address.contains('#') => 1.2,
        // These pages have the usual tasks again, for special cases.
        "fabric-ca" | "limits" | "own-ca" => 0.8,
        _ => 1.0,
    }
}

fn size(count: usize) -> f64 {
    u32::try_from(count).map_or(f64::MAX, f64::from)
}
