//! Initializes a new cluster's database with its users, cluster key and key handle allocator.

use rand_core::Rng;
use zeroize::Zeroizing;

use crate::cluster::handle_allocator::HandleAllocator;
use crate::cluster::record_mac::MacKey;
use crate::cluster::settings::{InitialUser, Settings, is_published};
use crate::cluster::users::{self, HashedPassword};
use crate::cluster::{StartError, hsm_type};
use crate::crypto::password::Cost;
use crate::crypto::random::{self, Random};
use crate::crypto::seal::{KEY_LENGTH, SealingKey};
use crate::store::{Change, Store, UserRow};
use crate::types::{HsmType, UserId, UserType};

/// Initializes the cluster's database if it is new. Returns this process's random number generator,
/// and whether this process did the initialization. If several processes race, the first one wins
/// and the others use its data.
///
/// With a `seed`, all random bytes are derived from the seed and the number of earlier seeded runs
/// against this database.
///
/// # Errors
/// Fails if the database can't be read or written, the system's random number generator fails, a
/// password can't be hashed, or `seed` is given for a cluster that was created without one.
pub fn set_up(
    settings: &Settings,
    state: &mut Store,
    seed: Option<u64>,
) -> Result<(Random, bool), StartError> {
    const FIRST_RUN: u64 = 0;

    let mut random = match seed {
        Some(seed) => random::from_seed(seed, FIRST_RUN),
        None => random::from_system()?,
    };
    let did_initialize =
        state.is_new() && write_initial_state(settings, state, seed.is_some(), &mut random)?;

    if let Some(seed) = seed
        && !did_initialize
    {
        // Another process initialized the database. If it had the same seed, the two
        // processes would generate the same keys, so take a new run number to get different output.
        random = next_run(state, seed)?;
    }
    Ok((random, did_initialize))
}

/// The database setting that marks a cluster as created unactivated, with a precrypto officer
/// (PRECO). Such a cluster gets its users later, so opening it doesn't fail if a user from the
/// cluster file is missing.
pub const DELIVERED: &str = "delivered";

/// Checks that every initial user has a row in the database, unless the cluster was created
/// unactivated. A deleted user's tombstone counts as a row.
pub(super) fn check_initial_users(settings: &Settings, state: &Store) -> Result<(), StartError> {
    let rows = state.read().user_rows()?;
    let has_row = |name: &str| rows.iter().any(|row| row.name.eq_ignore_ascii_case(name));
    let Some(missing_user) = settings.users.iter().find(|user| !has_row(&user.name)) else {
        return Ok(());
    };

    let was_created_unactivated = state.read().setting(DELIVERED)?.is_some();
    if was_created_unactivated {
        return Ok(());
    }
    Err(StartError::UnknownUser(missing_user.name.clone()))
}

/// The setting that counts how many times the cluster has been opened with a seed.
const SEEDED_RUNS: &str = "seeded_runs";

/// Increments the count of times that the cluster was opened with a seed, and returns a random
/// number generator derived from `seed` and that count. Its output is reproducible, but differs
/// each time the cluster is opened.
///
/// Fails if the cluster was created without a seed, because predictable random numbers would expose
/// its secret keys.
fn next_run(state: &mut Store, seed: u64) -> Result<Random, StartError> {
    let change = state.change()?;
    let runs = change.read().setting(SEEDED_RUNS)?.ok_or(StartError::NotSeeded)?;
    let run: u64 = runs.parse().map_err(|_| StartError::Damaged("its runs are not counted"))?;

    change.set_setting(SEEDED_RUNS, &run.saturating_add(1).to_string())?;
    change.commit()?;
    Ok(random::from_seed(seed, run))
}

/// Writes the users and the handle allocator, unless another process already has. Returns whether
/// this call wrote them.
fn write_initial_state(
    settings: &Settings,
    state: &mut Store,
    seeded: bool,
    random: &mut Random,
) -> Result<bool, StartError> {
    let mut cluster_key: SealingKey = Zeroizing::new([0; KEY_LENGTH]);
    random.fill_bytes(cluster_key.as_mut());

    // Hashing is deliberately slow, so do it before locking the database.
    let mut rows: Vec<UserRow> = Vec::new();
    for (id, user) in (1..=UserId::MAX).zip(&settings.users) {
        rows.push(new_row(id, user, state.is_on_disk(), &cluster_key, random)?);
    }

    let change = state.change()?;
    let is_already_set_up = !change.read().user_rows()?.is_empty();
    if is_already_set_up {
        drop(change);
        state.mark_set_up();
        return Ok(false);
    }

    write_initial_settings(&change, settings, seeded)?;
    for row in &rows {
        change.put_user(row)?;
    }
    users::update_mac(&change, &cluster_key)?;
    HandleAllocator::new(&settings.first_handles).save(&change, &MacKey::new(&cluster_key))?;

    change.commit()?;
    state.mark_set_up();
    Ok(true)
}

/// Records how the cluster was created, and its HSM type.
fn write_initial_settings(
    change: &Change<'_>,
    settings: &Settings,
    seeded: bool,
) -> Result<(), StartError> {
    if seeded {
        change.set_setting(SEEDED_RUNS, "1")?;
    }
    let is_unactivated =
        settings.users.iter().any(|user| user.user_type == UserType::PrecryptoOfficer);
    if is_unactivated {
        change.set_setting(DELIVERED, "1")?;
    }
    // A new cluster has no keys, so there is nothing to migrate.
    change.mark_public_keys_migrated()?;
    hsm_type::write(change, HsmType::Hsm2m)?;
    Ok(())
}

/// Builds the database row for an initial user, with their key slot and any quorum key.
fn new_row(
    id: UserId,
    user: &InitialUser,
    on_disk: bool,
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Result<UserRow, StartError> {
    let seal_error = |_| StartError::Damaged("a user cannot be sealed");

    let password = HashedPassword::hash(&user.password, cost(&user.password, on_disk), random)
        .map_err(|error| StartError::Hashing(error.to_string()))?;
    let name = user.name.to_ascii_lowercase();
    let mut row =
        password.row(id, &name, user.user_type, cluster_key, random).map_err(seal_error)?;

    if let Some(key) = &user.quorum_key {
        let sealed_key =
            users::seal_quorum_key(key, id, &name, cluster_key, random).map_err(seal_error)?;
        row.quorum_key = Some(sealed_key);
    }
    Ok(row)
}

/// Chooses the Argon2 cost for hashing `password`. Uses the minimum where the hash protects
/// nothing: for an in-memory database, or for one of kmu's publicly known default passwords.
pub fn cost(password: &str, on_disk: bool) -> Cost {
    if on_disk && !is_published(password) { Cost::AT_REST } else { Cost::LOWEST }
}
