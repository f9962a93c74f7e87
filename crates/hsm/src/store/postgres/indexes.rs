//! Adds the [search indexes](crate::store::indexes) to a cluster in PostgreSQL.

use std::time::Duration;

use super::connection::{PgConnection, Statement};
use super::layout;
use super::url::Url;
use crate::store::backend::AUTOCOMMIT_TIMEOUT;
use crate::store::indexes;
use crate::store::value::Row;

/// Queries whether the current role can use the indexes, and whether it is allowed to create them.
const STATUS: &str = "SELECT
    (SELECT count(*) FROM pg_trigger
     WHERE tgrelid = to_regclass('keys') AND tgname = 'count_keys' AND tgenabled <> 'D'
         AND has_table_privilege(to_regclass('key_groups'), 'SELECT')),
    (SELECT count(*) FROM pg_class
     WHERE oid = to_regclass('keys') AND pg_has_role(relowner, 'USAGE')
         AND current_setting('transaction_read_only') = 'off')";

/// Adds the indexes if they are missing, and returns whether this connection can use them.
///
/// Errors are ignored, because a cluster works without the indexes, and the next connection tries
/// again.
pub fn prepare(connection: &mut PgConnection, url: &Url, lock_timeout: Duration) -> bool {
    match status(connection) {
        Some((false, true)) => {
            let timeout = lock_timeout.min(AUTOCOMMIT_TIMEOUT).as_millis().max(1);
            let add = Statement::new(&add(&url.schema(), timeout), &[]);
            // Creating the indexes fails if another client has just created them, so after a
            // failure, check whether they exist now.
            connection.transact(&[add]).is_ok() || matches!(status(connection), Some((true, _)))
        }
        status => matches!(status, Some((true, _))),
    }
}

/// SQL that disables the `count_keys` trigger before a bulk load, and SQL that re-enables it and
/// counts the keys afterward. Updating a `key_groups` row for each key would take quadratic time,
/// because PostgreSQL keeps every version of a row until the transaction ends.
pub fn around_bulk_load() -> [String; 2] {
    let switch = |state| format!("ALTER TABLE keys {state} TRIGGER count_keys");
    [switch("DISABLE"), format!("{}; {}", switch("ENABLE"), indexes::count_all())]
}

fn status(connection: &mut PgConnection) -> Option<(bool, bool)> {
    let results = connection.transact(&[Statement::new(STATUS, &[])]).ok()?;
    let columns = &mut results.into_iter().flatten().next()?.0.into_iter();
    Some((Row::next(columns).ok()?, Row::next(columns).ok()?))
}

/// Returns the SQL that creates the search indexes and the `count_keys` trigger, which keeps the
/// counts in `key_groups` up to date. The trigger runs with its owner's privileges, so other roles
/// can write to `keys` without having access to `key_groups`.
fn add(schema: &str, timeout: u128) -> String {
    format!(
        "SET LOCAL lock_timeout = {timeout};
         {lock};
         CREATE OR REPLACE FUNCTION count_keys() RETURNS trigger LANGUAGE plpgsql
         SECURITY DEFINER SET search_path = \"{schema}\", pg_temp AS $$ BEGIN
             IF TG_OP <> 'INSERT' THEN {uncount} END IF;
             IF TG_OP <> 'DELETE' THEN {count} END IF;
             RETURN NULL;
         END $$;
         CREATE TRIGGER count_keys AFTER INSERT OR UPDATE OR DELETE ON keys
         FOR EACH ROW EXECUTE FUNCTION count_keys();
         REVOKE ALL ON FUNCTION count_keys FROM PUBLIC;
         {create}",
        lock = layout::LOCK,
        uncount = indexes::decrement_group_size(),
        count = indexes::increment_group_size(),
        create = layout::translate(&indexes::create()),
    )
}
