//! Draws the README's picture from kmu's real output:
//!
//! ```sh
//! cargo build && cargo run --example pictures
//! ```
//!
//! A test draws it again and compares it with the file in docs/images. This needs expect.

use std::fmt::Write as _;
use std::io;
use std::num::NonZeroU16;
use std::path::Path;
use std::process::Command;

/// The picture.
pub const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/images/completion.svg");

/// Its title.
const TITLE: &str = "TAB lists the curves that genECCKeyPair takes, and completes the name of one";

/// The size of the terminal. The picture is as high as its text.
const ROWS: NonZeroU16 = NonZeroU16::new(60).unwrap();
const COLUMNS: NonZeroU16 = NonZeroU16::new(84).unwrap();

/// What is typed: TAB lists the curves, then turns a curve's name into its number.
/// Escape and `8` end every hint: they put the cursor back.
const COMPLETION: &str = r#"
set timeout 20
set stty_init "rows 60 cols 84"
set drawn "\0338"
spawn -noecho sh -c {exec "$KMU" --ephemeral 2>/dev/null}
expect "Command:  "
send -- "genE\t"
expect -re "curve id>.*$drawn"
send -- "-i "
expect -re "curve id>.*$drawn"
send -- "\t\t"
expect -re "secp256k1.*genECCKeyPair -i "
send -- "p256\t"
expect -re "label>.*$drawn"
"#;

/// Draws the picture with this kmu, as an SVG.
///
/// # Errors
/// If expect doesn't run.
pub fn draw(kmu: &Path) -> io::Result<String> {
    let directory = tempfile::tempdir()?;
    let output = Command::new("expect")
        .args(["-c", COMPLETION])
        .current_dir(directory.path())
        .env_clear()
        .envs([("PATH", "/usr/bin:/bin"), ("TERM", "xterm")])
        .env("HOME", directory.path())
        .env("KMU", kmu)
        .output()?;
    Ok(svg(&output.stdout))
}

/// Draws a terminal after these bytes, as an SVG for light and dark pages.
fn svg(printed: &[u8]) -> String {
    let mut terminal = vt100::Parser::new(ROWS, COLUMNS, 0);
    terminal.process(printed);
    let screen = terminal.screen();
    let rows: Vec<String> = screen.rows(0, COLUMNS.get()).collect();
    let is_empty = |row: &String| row.trim().is_empty();
    let first = rows.iter().position(|row| !is_empty(row)).unwrap_or_default();
    let end = rows.iter().rposition(|row| !is_empty(row)).map_or(first, |last| last + 1);

    let (width, height) = (u32::from(COLUMNS.get()) * 8 + 32, (end - first) * 18 + 28);
    let mut text = String::new();
    for (line, row) in rows[first..end].iter().enumerate().filter(|(_, row)| !is_empty(row)) {
        let y = line * 18 + 28;
        let spans = spans(row, hint_start(screen, first + line));
        let _ = writeln!(text, "<text x=\"16\" y=\"{y}\">{spans}</text>");
    }
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" height="{height}" role="img">
<title>{TITLE}</title>
<style>
rect {{ fill: #f6f8fa; stroke: #d1d9e0 }}
text {{ fill: #59636e; font: 13px ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }}
.typed {{ fill: #0550ae; font-weight: bold }}
.hint {{ fill: #717a84 }}
@media (prefers-color-scheme: dark) {{
rect {{ fill: #151b23; stroke: #3d444d }}
text {{ fill: #b7bdc8 }}
.typed {{ fill: #79c0ff }}
.hint {{ fill: #7d8590 }}
}}
</style>
<rect x="0.5" y="0.5" width="{}" height="{}" rx="8"/>
{text}</svg>
"#,
        width - 1,
        height - 1,
    )
}

/// The column at which a row turns grey: there kmu's hint begins.
fn hint_start(screen: &vt100::Screen, row: usize) -> usize {
    let is_grey = |column: &u16| {
        let cell = u16::try_from(row).ok().and_then(|row| screen.cell(row, *column));
        cell.is_some_and(|cell| cell.fgcolor() != vt100::Color::Default)
    };
    (0..COLUMNS.get()).find(is_grey).unwrap_or(COLUMNS.get()).into()
}

/// A row with its typed part and its hint marked.
fn spans(row: &str, hint: usize) -> String {
    let (row, hint) = row.split_at(hint.min(row.len()));
    let prompt = "Command:  ";
    let (prompt, typed) =
        row.split_at(if row.starts_with(prompt) { prompt.len() } else { row.len() });
    let mut spans = escape(prompt);
    for (class, part) in [("typed", typed), ("hint", hint)] {
        if !part.is_empty() {
            let _ = write!(spans, "<tspan class=\"{class}\">{}</tspan>", escape(part));
        }
    }
    spans
}

/// Escapes text for XML. Blanks become no-break spaces, because some viewers drop others.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace(' ', "\u{a0}")
}

/// Writes the picture, drawn with the kmu that was built last.
#[allow(dead_code, reason = "the test uses the rest of this file")]
fn main() -> io::Result<()> {
    let target = std::env::current_exe()?;
    std::fs::write(FILE, draw(&target.with_file_name("../kmu"))?)?;
    println!("{FILE}");
    Ok(())
}
