//! A flag's documented values, used in the help and in hints. The flag's parser, not this type,
//! decides what is accepted.

use std::ops::RangeInclusive;

use kmu_hsm::attribute::{ALL_ATTRIBUTES, Attribute};

#[derive(Clone, Copy, Debug)]
pub enum Valid {
    /// No limits are documented, so any value that the flag's parser accepts is valid.
    Any,
    Numbers(&'static [RangeInclusive<u64>]),
    Words(&'static [&'static str]),
    /// A fixed set of values, each with a descriptive name, such as `("31", "AES")`.
    Choices(&'static [(&'static str, &'static str)]),
    /// Text whose length in bytes is in this range.
    Length(&'static RangeInclusive<usize>),
    Attribute,
}

impl Valid {
    pub fn contains(self, word: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Numbers(ranges) => {
                let Ok(number) = word.parse() else { return false };
                ranges.iter().any(|range| range.contains(&number))
            }
            Self::Words(words) => words.contains(&word),
            Self::Choices(choices) => choices.iter().any(|(value, _)| *value == word),
            Self::Length(range) => range.contains(&word.len()),
            Self::Attribute => {
                let Ok(number) = word.parse() else { return false };
                number == ALL_ATTRIBUTES || Attribute::from_number(number).is_some()
            }
        }
    }

    /// Describes the valid values for the help. Each `{}` in `template` is replaced with one range
    /// or value, in order: `name of {} bytes` might become `name of 1 to 31 bytes`. An empty
    /// template gives a plain list, such as `4, 5 or 10`.
    pub fn describe(self, template: &str) -> String {
        let items = match self {
            Self::Any | Self::Attribute => Vec::new(),
            Self::Numbers(ranges) => ranges.iter().map(range).collect(),
            Self::Words(words) => words.iter().map(|word| (*word).to_owned()).collect(),
            Self::Choices(choices) => {
                choices.iter().map(|(value, _)| (*value).to_owned()).collect()
            }
            Self::Length(length) => vec![range(length)],
        };
        if template.is_empty() {
            return list(&items);
        }

        let mut text = template.to_owned();
        for item in &items {
            text = text.replacen("{}", item, 1);
        }
        text
    }
}

/// Joins `items` as in `4, 5 or 10`, or as in `4 to 7` for four or more consecutive numbers.
fn list(items: &[String]) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first, .., last] if items.len() >= 4 && is_consecutive(items) => {
            format!("{first} to {last}")
        }
        [others @ .., last] => format!("{} or {last}", others.join(", ")),
    }
}

fn range<T: PartialEq + std::fmt::Display>(range: &RangeInclusive<T>) -> String {
    let start = range.start();
    let end = range.end();
    if start == end { start.to_string() } else { format!("{start} to {end}") }
}

fn is_consecutive(values: &[String]) -> bool {
    let numbers: Option<Vec<u32>> = values.iter().map(|value| value.parse().ok()).collect();
    numbers.is_some_and(|numbers| numbers.windows(2).all(|pair| pair[0] + 1 == pair[1]))
}
