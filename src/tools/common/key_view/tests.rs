//! Checks that both views fit the window and keep what matters, whatever the keys are.

use std::sync::LazyLock;

use proptest::prelude::*;
use proptest::sample::select;
use unicode_width::UnicodeWidthStr;

use super::*;
use crate::shell::output::escape::escape_controls;
use crate::tools::common::key_table::{KeySize, Storage};
use kmu_hsm::clock::Clock;
use kmu_hsm::key::Class;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, GenerateSymmetricKey, KeyOptions};

/// Words, double-width text, emoji sequences, combining marks, escape sequences, or anything at
/// all.
const TEXT: &str = "[a-z ]{0,127}|[a鍵 ]{0,60}|[a❤👩\u{200d}\u{fe0f}\u{301}\x1b\n\t]{0,60}|.{0,60}";

static AES_KEY: LazyLock<ShownKey> = LazyLock::new(|| {
    let store = Store::in_memory().unwrap();
    let cluster = Cluster::open(Settings::default(), store, Clock::new_virtual(), Some(1)).unwrap();
    let mut session = cluster.session().unwrap();
    session.begin_without_fault().log_in(LoginType::CryptoUser, "example_user", "example_pwd");
    let key = GenerateSymmetricKey { key_type: 31, length: 32, options: KeyOptions::default() };
    session.begin_without_fault().generate_symmetric_key(&key);
    read_keys(&session, None).unwrap().remove(0)
});

prop_compose! {
    fn any_key()(
        handle in prop_oneof![6..1000u64, any::<u64>()],
        class in select(vec![Class::Public, Class::Private, Class::Secret]),
        size in select(vec![
            KeySize::Bits(4096), KeySize::Curve("prime256v1"), KeySize::ParameterSet("ML-DSA-87"),
        ]),
        label in TEXT,
        id in TEXT,
        owner in "[a-z_]{1,31}",
        shared_with in prop::collection::vec("[a-z_]{1,31}", 0..9),
        storage in select(vec![Storage::Token, Storage::Session]),
        m_value in 0..9u8,
        is_owned in any::<bool>(),
        is_damaged in prop::bool::weighted(0.1),
    ) -> ShownKey {
        let row = Row {
            handle: Handle(handle), class: Some(class), size: Some(size),
            label, id, owner, shared_with, storage, ..AES_KEY.row.clone()
        };
        let key = Key { m_value, ..AES_KEY.key.clone().unwrap() };
        ShownKey { row, key: if is_damaged { None } else { Some(key) }, is_owned }
    }
}

proptest! {
    #[test]
    fn no_line_is_wider_than_the_window(
        keys in prop::collection::vec(any_key(), 1..8),
        tool in select(vec![ToolKind::KeyMgmtUtil, ToolKind::CloudhsmCli]),
        columns in 60..160usize,
        rows in 7..14usize,
    ) {
        let list = list::lines(&keys, tool, Window { columns, rows });
        // The command and the next prompt take three rows.
        prop_assert!(list.len() + 3 <= rows);
        let newest = keys.last().unwrap().row.handle;
        let mut numbers = list.iter().filter_map(|line| parse_handle(line.split(' ').next()?));
        prop_assert_eq!(numbers.next_back(), Some(newest));

        for line in list.iter().chain(&details::lines(&keys, Numbering::of(tool), columns)) {
            prop_assert!(line.width() <= columns, "{line}");
            prop_assert!(!line.contains(char::is_control), "{line:?}");
        }
    }

    #[test]
    fn label_is_whole_if_it_fits_beside_the_handle_the_key_and_a_mark(
        keys in prop::collection::vec(any_key(), 1..8),
        spare_columns in 0..3usize,
    ) {
        let tool = ToolKind::KeyMgmtUtil;
        let list = |columns| list::lines(&keys, tool, Window { columns, rows: 24 });
        let unshortened = list(usize::MAX);
        let label_start = unshortened[0].find("label").unwrap();

        for (index, key) in keys.iter().enumerate() {
            let label = escape_controls(&key.row.label);
            let columns = label_start + text::width(&label) + "  …".width() + spare_columns;
            let line = &list(columns)[index + 1];
            prop_assert!(line.contains(label.trim_end()), "{line}");
        }
    }

    #[test]
    fn long_label_displaces_only_its_own_notes(
        labels in prop::collection::vec("[a-z]{5,90}", 1..8),
        columns in 60..120usize,
    ) {
        let mut keys = Vec::new();
        for label in labels {
            let row = Row { label, id: "x".repeat(30), ..AES_KEY.row.clone() };
            keys.push(ShownKey { row, key: AES_KEY.key.clone(), is_owned: true });
        }
        let list = |keys| list::lines(keys, ToolKind::KeyMgmtUtil, Window { columns, rows: 24 });

        // A key shows as much of its notes as it would alone, up to the 15 columns that are kept.
        let shown = |line: &str| line.split_once("  ID").map_or(0, |(_, id)| 2 + id.width()).min(15);
        for (index, line) in list(&keys)[1..].iter().enumerate() {
            prop_assert_eq!(shown(line), shown(&list(&keys[index..=index])[1]), "{}", line);
        }
    }

    #[test]
    fn long_label_keeps_both_ends_and_the_key_stays_whole(
        mut key in any_key(),
        middle in "[a-z鍵]{100}",
        columns in 60..100usize,
    ) {
        key.row.label = format!("start{middle}-2027");
        key.row.size = Some(KeySize::Curve("prime256v1"));
        key.row.handle = Handle(7);

        let line = &list::lines(&[key], ToolKind::CloudhsmCli, Window { columns, rows: 24 })[1];
        prop_assert!(line.contains("prime256v1  start"), "{line}");
        prop_assert!(line.trim_end_matches([' ', '…']).ends_with("-2027"), "{line}");
    }

    #[test]
    fn both_views_print_the_id(mut key in any_key(), id in "[a-z鍵]{1,40}") {
        key.row.id.clone_from(&id);
        key.key.clone_from(&AES_KEY.key);
        let keys = [key];
        let window = Window { columns: usize::MAX, rows: usize::MAX };

        let list = list::lines(&keys, ToolKind::KeyMgmtUtil, window);
        prop_assert!(list[1].ends_with(&format!(" ID {id}")), "{list:?}");
        let details = details::lines(&keys, Numbering::Handles, window.columns);
        prop_assert!(details.contains(&format!("ID           {id}")), "{details:?}");
    }

    #[test]
    fn wrapping_loses_only_spaces(value in "[a-z鍵 ]{0,200}", columns in 0..80usize) {
        let wrapped = text::wrap(&value, columns).concat();
        prop_assert_eq!(wrapped.replace(' ', ""), value.replace(' ', ""));
    }
}

#[test]
fn tiny_window_still_shows_the_handle() {
    let keys = std::slice::from_ref(&*AES_KEY);
    let lines = list::lines(keys, ToolKind::KeyMgmtUtil, Window { columns: 1, rows: 1 });
    assert_eq!(lines, ["handle  …  …", "6       …"]);
}
