//! Checks that the screenshots in docs/images match kmu's output.

use std::path::Path;

#[path = "../../docs/examples/pictures.rs"]
mod program;

#[test]
#[ignore = "needs expect"]
fn screenshots_are_up_to_date() {
    let advice = "run `cargo build && cargo run --example pictures`";
    for (path, drawn) in program::draw(Path::new(env!("CARGO_BIN_EXE_kmu"))).unwrap() {
        let committed = std::fs::read_to_string(&path).unwrap();
        assert!(drawn == committed, "{} is out of date: {advice}", path.display());
    }
}
