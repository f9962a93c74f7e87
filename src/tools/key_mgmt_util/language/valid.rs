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
                word.parse().is_ok_and(|number| ranges.iter().any(|it| it.contains(&number)))
            }
            Self::Words(words) => words.contains(&word),
            Self::Choices(choices) => choices.iter().any(|(value, _)| *value == word),
            Self::Length(range) => range.contains(&word.len()),
            Self::Attribute => word
                .parse()
                .is_ok_and(|it| it == ALL_ATTRIBUTES || Attribute::from_number(it).is_some()),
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
            Self::Choices(choices) => choices.iter().map(|(it, _)| (*it).to_owned()).collect(),
            Self::Length(length) => vec![range(length)],
        };
        match &items[..] {
            _ if !template.is_empty() => {
                items.iter().fold(template.to_owned(), |text, it| text.replacen("{}", it, 1))
            }
            [first, _, _, .., last] if is_consecutive(&items) => format!("{first} to {last}"),
            [others @ .., last] if !others.is_empty() => format!("{} or {last}", others.join(", ")),
            _ => items.concat(),
        }
    }
}

fn range<T: PartialEq + std::fmt::Display>(range: &RangeInclusive<T>) -> String {
    let (start, end) = (range.start(), range.end());
    if start == end { start.to_string() } else { format!("{start} to {end}") }
}

fn is_consecutive(values: &[String]) -> bool {
    let numbers: Option<Vec<u32>> = values.iter().map(|value| value.parse().ok()).collect();
    numbers.is_some_and(|numbers| numbers.windows(2).all(|pair| pair[0] + 1 == pair[1]))
}
