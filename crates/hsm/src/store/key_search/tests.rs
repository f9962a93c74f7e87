use std::path::Path;
use std::time::Duration;

use kmu_test_support::rng::{Rng, repetitions};
use rusqlite::Connection;

use super::*;
use crate::store::{KeyIndex, Store};

/// Drops the search indexes, to simulate a database created by an older version.
const DROP_INDEXES: &str = "DROP TRIGGER keys_insert; DROP TRIGGER keys_delete;
    DROP TRIGGER keys_update; DROP TABLE key_groups; DROP INDEX keys_by_group;
    DROP INDEX keys_by_check_value; DROP INDEX keys_by_modulus";

fn open(directory: &Path) -> Store {
    Store::open(&directory.join("state"), Duration::from_millis(10)).unwrap()
}

fn connect(directory: &Path) -> Connection {
    Connection::open(directory.join("state/cluster.sqlite")).unwrap()
}

/// Creates a store with one user, because a database with keys but no users counts as damaged.
fn create(directory: &Path) -> Store {
    let store = open(directory);
    let user = "INSERT INTO users VALUES (3, -1, 'user', 1, 0, 8, 1, x'', x'01', NULL, 0)";
    connect(directory).execute_batch(user).unwrap();
    store
}

/// Returns one of five fixed byte strings at random. The two `same prefix` strings collide in the
/// `keys_by_modulus` index, which holds only the first 8 bytes.
fn bytes(rng: &mut Rng) -> Vec<u8> {
    rng.pick(&[&b""[..], b"\0", b"a", b"same prefix 1", b"same prefix 2"]).to_vec()
}

fn random_key(rng: &mut Rng, serial: u64) -> KeyIndex {
    KeyIndex {
        handle: (rng.below(3) << 18) + serial,
        serial,
        class: *rng.pick(&[2, 3, 4]),
        key_type: *rng.pick(&[0, 3, 31]),
        label: String::from(*rng.pick(&["", "a", "b"])),
        id: bytes(rng),
        owner: *rng.pick(&[3, 4, 44]),
        shared_with: rng.pick(&[&[][..], &[], &[4], &[3, 44]]).to_vec(),
        check_value: bytes(rng),
        modulus: bytes(rng),
        created: 0,
    }
}

fn random_search(rng: &mut Rng) -> KeySearch {
    let key = random_key(rng, 0);
    let other = random_key(rng, 0);
    KeySearch {
        filter: KeyFilter {
            visible_to: rng.one_in(2).then_some((key.owner, 2)),
            class: rng.one_in(3).then_some(key.class.into()),
            key_type: rng.one_in(3).then_some(key.key_type.into()),
            label: rng.one_in(5).then_some(key.label),
            id: rng.one_in(5).then_some(key.id),
            shared_with: if rng.one_in(4) { key.shared_with } else { Vec::new() },
            modulus: rng.one_in(5).then_some(key.modulus),
            check_value: rng.one_in(5).then_some(key.check_value),
        },
        also_visible_to: rng.one_in(4).then_some((other.owner, 2)).into_iter().collect(),
        hidden_types: rng.one_in(4).then_some(other.key_type).into_iter().collect(),
        owner: rng.one_in(6).then_some(other.owner),
    }
}

fn matches(search: &KeySearch, key: &KeyIndex) -> bool {
    let filter = &search.filter;
    let sees = |(user, class): &(u16, u8)| {
        key.owner == *user || key.class == *class || key.shared_with.contains(user)
    };
    filter.visible_to.iter().chain(&search.also_visible_to).all(sees)
        && filter.class.is_none_or(|class| class == key.class.into())
        && filter.key_type.is_none_or(|key_type| key_type == key.key_type.into())
        && filter.label.as_ref().is_none_or(|label| *label == key.label)
        && filter.id.as_ref().is_none_or(|id| *id == key.id)
        && filter.shared_with.iter().all(|user| key.shared_with.contains(user))
        && filter.modulus.as_ref().is_none_or(|modulus| *modulus == key.modulus)
        && filter.check_value.as_ref().is_none_or(|value| *value == key.check_value)
        && !search.hidden_types.contains(&key.key_type)
        && search.owner.is_none_or(|owner| owner == key.owner)
}

/// Inserts and deletes random keys in `store`, and updates `keys`, the list of expected contents,
/// to match.
fn churn(rng: &mut Rng, store: &mut Store, keys: &mut Vec<KeyIndex>) {
    let change = store.change().unwrap();
    for _ in 0..100 {
        let index = random_key(rng, keys.last().map_or(1, |last| last.serial + 1));
        change.insert_key(&KeyRow { index: index.clone(), sealed: Vec::new() }).unwrap();
        keys.push(index);
        if rng.one_in(3) {
            let deleted = keys.remove(rng.below(keys.len() as u64) as usize);
            change.delete_key(deleted.handle).unwrap();
        }
    }
    change.commit().unwrap();
}

fn assert_searches_match(rng: &mut Rng, store: &Store, keys: &[KeyIndex]) {
    let view = store.read();
    let handles = |search: &KeySearch| -> Vec<u64> {
        keys.iter().filter(|key| matches(search, key)).map(|key| key.handle).collect()
    };
    for _ in 0..repetitions(150) {
        let (search, limit) = (random_search(rng), rng.below(8) as usize);
        let expected = handles(&search);
        assert_eq!(view.find_matches(&search, None).unwrap(), expected, "{search:?}");
        assert_eq!(view.count_matches(&search).unwrap(), expected.len() as u64, "{search:?}");
        assert_eq!(view.rows_of_keys(&search).unwrap().len(), expected.len(), "{search:?}");
        let oldest = &expected[..limit.min(expected.len())];
        assert_eq!(view.find_matches(&search, Some(limit)).unwrap(), oldest, "{search:?}");
        let newest = view.newest_keys(&search.filter, limit).unwrap();
        let expected = handles(&KeySearch::from(&search.filter)).into_iter().rev().take(limit);
        assert!(newest.iter().map(|key| key.0).eq(expected), "{search:?}");
    }
    let count = |class| (class, keys.iter().filter(|key| key.class == class).count() as u64);
    assert_eq!(view.keys_by_class().unwrap(), [2, 3, 4].map(count));
}

#[test]
fn indexed_and_unindexed_searches_find_the_same_keys_as_a_linear_scan() {
    let mut rng = Rng::from_environment("KMU_SEED", 1);
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    let mut keys = Vec::new();
    churn(&mut rng, &mut create(directory), &mut keys);
    let other = connect(directory);
    other.execute_batch(DROP_INDEXES).unwrap();

    // While another process holds the lock, the store opens without indexes.
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    let mut unindexed = open(directory);
    other.execute_batch("COMMIT").unwrap();
    assert!(!unindexed.backend.has_indexes());
    assert_searches_match(&mut rng, &unindexed, &keys);

    let mut indexed = open(directory);
    assert!(indexed.backend.has_indexes());
    assert_searches_match(&mut rng, &indexed, &keys);

    // Writes from connections that don't use the indexes must still update them, via the triggers.
    churn(&mut rng, &mut unindexed, &mut keys);
    other.execute_batch("UPDATE keys SET owner = 4 WHERE owner = 44 AND class = 3").unwrap();
    keys.iter_mut().filter(|key| key.owner == 44 && key.class == 3).for_each(|key| key.owner = 4);
    churn(&mut rng, &mut indexed, &mut keys);
    assert_searches_match(&mut rng, &indexed, &keys);
    assert_searches_match(&mut rng, &unindexed, &keys);

    let mut copy = Store::in_memory().unwrap();
    indexed.copy_to(&mut copy).unwrap();
    assert_searches_match(&mut rng, &copy, &keys);
}

/// Triggers keep the key counts up to date, so opening the store must rebuild the counts.
#[test]
fn searches_are_correct_after_reopening_a_database_that_lost_a_trigger() {
    let mut rng = Rng::new(1);
    let directory = tempfile::tempdir().unwrap();
    let (mut store, mut keys) = (create(directory.path()), Vec::new());
    connect(directory.path()).execute_batch("DROP TRIGGER keys_delete").unwrap();
    churn(&mut rng, &mut store, &mut keys);
    assert_searches_match(&mut rng, &open(directory.path()), &keys);
}
