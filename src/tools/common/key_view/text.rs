//! Fits text of any content into a number of terminal columns.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::shell::output::escape::escape_controls;
use crate::shell::output::wrap::fill;

/// The part of a text that `…` replaces if the text is too wide.
#[derive(Clone, Copy)]
pub enum Cut {
    Middle,
    End,
}

/// The number of columns that `text` may take. Some terminals draw a sequence of emoji as one
/// picture and others draw each part, so this allows for whichever is wider.
pub fn width(text: &str) -> usize {
    let drawn_separately = text.chars().filter_map(UnicodeWidthChar::width).sum();
    text.width().max(drawn_separately)
}

/// Makes `text` exactly `columns` wide, by padding it or by shortening it with `…`.
pub fn cell(text: &str, columns: usize, cut: Cut) -> String {
    let mut cell = text.to_owned();
    if width(text) > columns {
        let room = columns.saturating_sub(1);
        let end = match cut {
            Cut::Middle => fitting_suffix(text, room.div_ceil(2)),
            Cut::End => "",
        };
        cell = format!("{}…{end}", fitting_prefix(text, room - width(end)));
    }

    let padding = columns.saturating_sub(width(&cell));
    cell + &" ".repeat(padding)
}

/// Escapes control characters, and wraps `text` between words. Only a word that is longer than a
/// line is split.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    let wrapped = fill(&escape_controls(text), columns, 0);
    wrapped.split('\n').flat_map(|line| split_to_fit(line, columns)).collect()
}

/// Cuts `line` into pieces that are at most `columns` wide, without regard to words.
fn split_to_fit(line: &str, columns: usize) -> Vec<String> {
    let mut pieces = Vec::new();
    let mut rest = line;
    while width(rest) > columns {
        let piece = fitting_prefix(rest, columns);
        if piece.is_empty() {
            // The window is narrower than one character.
            break;
        }
        pieces.push(piece.to_owned());
        rest = &rest[piece.len()..];
    }
    pieces.push(rest.to_owned());
    pieces
}

/// The longest start of `text` that fits in `columns`.
fn fitting_prefix(text: &str, columns: usize) -> &str {
    for (start, character) in text.char_indices() {
        let end = start + character.len_utf8();
        if width(&text[..end]) > columns {
            return &text[..start];
        }
    }
    text
}

/// The longest end of `text` that fits in `columns`, and doesn't start with a combining mark.
fn fitting_suffix(text: &str, columns: usize) -> &str {
    for (start, character) in text.char_indices() {
        if character.width() != Some(0) && width(&text[start..]) <= columns {
            return &text[start..];
        }
    }
    ""
}
