//! Draws the manual's pictures from kmu's real output. It needs `expect`:
//!
//! ```sh
//! cargo build && cargo run --example pictures
//! ```

use std::fmt::Write as _;
use std::io;
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Each picture's file in docs/images, its title, and the `expect` script that produces it.
const PICTURES: [(&str, &str, &str); 2] = [
    ("completion.svg", "Tab lists the curves for genECCKeyPair and completes a name", COMPLETION),
    ("test.svg", "kmu test shows that removing -nex makes a key extractable", TEST),
];

/// The height of the terminal that kmu runs in. The SVG images are cropped to the height of their
/// text.
const ROWS: NonZeroU16 = NonZeroU16::new(60).unwrap();
const COLUMNS: NonZeroU16 = NonZeroU16::new(116).unwrap();

/// An `expect` script that demonstrates tab completion: Tab lists the curves, then replaces a
/// curve's name with its number. To wait for an argument hint such as `<label>`, the script matches
/// the `ESC 8` (restore cursor) that ends each hint.
const COMPLETION: &str = r#"
set drawn "\0338"
spawn -noecho sh -c {exec "$KMU" --ephemeral 2>/dev/null}
expect "Command:  "
send -- "genE\t"
expect -re "curve id>.*$drawn"
send -- "-i "
expect -re "curve id>.*$drawn"
send -- "\t"
expect "\007"
send -- "\t"
expect -re "secp256k1.*genECCKeyPair -i "
send -- "p256\t"
expect -re "label>.*$drawn"
"#;

/// Blesses a test, then runs it without its `-nex`.
const TEST: &str = r#"
exec sh -c {
    write() { printf '%s\n' '# kmu: --login' "$1" '$ keys' > tests/root.kmu; }
    mkdir tests
    write 'genECCKeyPair -i 2 -l root -nex'
    "$KMU" test --bless
    write 'genECCKeyPair -i 2 -l root'
}
spawn -noecho sh -c {
    echo "\$ kmu test"
    exec "$KMU" test
}
expect eof
"#;

/// Draws the manual's terminal screenshots by running the executable at `kmu`. Returns each image's
/// path and SVG source.
///
/// # Errors
/// If a temporary directory can't be created, or `expect` can't be started or fails.
pub fn draw(kmu: &Path) -> io::Result<Vec<(PathBuf, String)>> {
    let images = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/images");
    let draw = |(file, title, script)| Ok((images.join(file), svg(title, &run(kmu, script)?)));
    PICTURES.into_iter().map(draw).collect()
}

/// Runs an `expect` script, and returns the raw terminal output.
fn run(kmu: &Path, script: &str) -> io::Result<Vec<u8>> {
    let setup = format!("set timeout 20; set stty_init {{rows {ROWS} cols {COLUMNS}}}");
    let directory = tempfile::tempdir()?;
    let output = Command::new("expect")
        .args(["-c", setup.as_str(), "-c", script])
        .current_dir(directory.path())
        .env_clear()
        .envs([("PATH", "/usr/bin:/bin"), ("TERM", "xterm")])
        .env("HOME", directory.path())
        .env("KMU", kmu)
        .output()?;
    if !output.status.success() || !output.stderr.is_empty() {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!("expect failed ({}): {errors}", output.status)));
    }
    Ok(output.stdout)
}

/// Renders the terminal output `printed` as an SVG screenshot with a light and a dark theme.
fn svg(title: &str, printed: &[u8]) -> String {
    let mut terminal = vt100::Parser::new(ROWS, COLUMNS, 0);
    terminal.process(printed);
    let screen = terminal.screen();
    let rows: Vec<String> = screen.rows(0, COLUMNS.get()).collect();
    let is_empty = |row: &String| row.trim().is_empty();
    let first = rows.iter().position(|row| !is_empty(row)).unwrap_or_default();
    let end = rows.iter().rposition(|row| !is_empty(row)).map_or(first, |last| last + 1);

    let longest = rows.iter().map(|row| row.trim_end().chars().count()).max().unwrap_or_default();
    let (width, height) = (longest * 8 + 32, (end - first) * 18 + 28);
    let mut text = String::new();
    for (line, row) in rows[first..end].iter().enumerate().filter(|(_, row)| !is_empty(row)) {
        let y = line * 18 + 28;
        let spans = spans(row, color(screen, first + line));
        // Writing to a `String` can't fail.
        let _ = writeln!(text, "<text x=\"16\" y=\"{y}\">{spans}</text>");
    }
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" height="{height}" role="img">
<title>{title}</title>
<style>
rect {{ fill: #f6f8fa; stroke: #d1d9e0 }}
text {{ fill: #59636e; font: 13px ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }}
.typed {{ fill: #0550ae; font-weight: bold }}
.hint {{ fill: #717a84 }}
.red {{ fill: #cf222e }}
.green {{ fill: #1a7f37 }}
@media (prefers-color-scheme: dark) {{
rect {{ fill: #151b23; stroke: #3d444d }}
text {{ fill: #b7bdc8 }}
.typed {{ fill: #79c0ff }}
.hint {{ fill: #7d8590 }}
.red {{ fill: #ff7b72 }}
.green {{ fill: #3fb950 }}
}}
</style>
<rect x="0.5" y="0.5" width="{}" height="{}" rx="8"/>
{text}</svg>
"#,
        width - 1,
        height - 1,
    )
}

/// Finds the first colored cell in a row, and returns its column and CSS class.
fn color(screen: &vt100::Screen, row: usize) -> Option<(usize, &'static str)> {
    (0..COLUMNS.get()).find_map(|column| {
        let class = match screen.cell(row.try_into().ok()?, column)?.fgcolor() {
            vt100::Color::Default => return None,
            vt100::Color::Idx(1) => "red",
            vt100::Color::Idx(2) => "green",
            _ => "hint",
        };
        Some((column.into(), class))
    })
}

/// Renders a row as SVG text, wrapping user input and colored output in `<tspan>` elements.
fn spans(row: &str, color: Option<(usize, &str)>) -> String {
    let (start, class) = color.unwrap_or((row.len(), ""));
    let (row, colored) = row.split_at(start.min(row.len()));
    let prompt = ["Command:  ", "$ "].into_iter().find(|prompt| row.starts_with(prompt));
    let (prompt, typed) = row.split_at(prompt.map_or(row.len(), str::len));
    let mut spans = escape(prompt);
    for (class, part) in [("typed", typed), (class, colored)] {
        if !part.is_empty() {
            // Writing to a `String` can't fail.
            let _ = write!(spans, "<tspan class=\"{class}\">{}</tspan>", escape(part));
        }
    }
    spans
}

/// Escapes text for XML. Spaces become no-break spaces, because some viewers collapse them.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace(' ', "\u{a0}")
}

/// Regenerates the screenshots in `docs/images`. Uses the `kmu` executable from this example's own
/// build directory, such as `target/debug`.
#[allow(dead_code, reason = "the test uses the rest of this file")]
fn main() -> io::Result<()> {
    let kmu = std::env::current_exe()?.with_file_name("../kmu");
    draw(&kmu)?.into_iter().try_for_each(|(path, picture)| std::fs::write(path, picture))
}
