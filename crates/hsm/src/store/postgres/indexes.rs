//! Adds the [search indexes](crate::store::indexes) to a cluster in PostgreSQL.

use std::time::Duration;

use super::connection::{PgConnection, Statement};
use super::layout;
use crate::store::backend::{AUTOCOMMIT_TIMEOUT, BulkLoad};
use crate::store::indexes::{self, sharing_digest};

/// An SQL condition that holds if the indexes exist in their current form. `key_groups_by_digest`
/// is missing from the earlier form, whose trigger function had the schema's name written into it.
const ARE_CURRENT: &str = "to_regclass('key_groups_by_digest') IS NOT NULL AND EXISTS (
    SELECT FROM pg_trigger
    WHERE tgrelid = to_regclass('keys') AND tgname = 'count_keys' AND tgenabled <> 'D')";

/// What the current role can do with the indexes.
struct Access {
    can_use: bool,
    can_create: bool,
}

/// Adds or repairs the indexes if necessary, and returns whether this connection can use them.
///
/// Errors are ignored, because a cluster works without the indexes, and the next connection tries
/// again.
pub fn prepare(connection: &mut PgConnection, lock_timeout: Duration) -> bool {
    let Some(access) = query_access(connection) else { return false };
    if access.can_use {
        return true;
    }
    if !access.can_create {
        return false;
    }

    // Wait at least 1 ms, because 0 means no limit to PostgreSQL.
    let timeout = lock_timeout.min(AUTOCOMMIT_TIMEOUT).as_millis().max(1);
    if connection.transact(&[Statement::new(&creation_sql(timeout), &[])]).is_ok() {
        return true;
    }

    // Another client may have added the indexes while this one was waiting for the lock.
    query_access(connection).is_some_and(|access| access.can_use)
}

/// SQL that disables the `count_keys` trigger before a bulk load, and SQL that re-enables it and
/// counts the keys afterward. Updating a `key_groups` row for each key would take quadratic time,
/// because PostgreSQL keeps every version of a row until the transaction ends.
pub fn around_bulk_load() -> BulkLoad {
    BulkLoad {
        before: String::from("ALTER TABLE keys DISABLE TRIGGER count_keys"),
        after: format!("ALTER TABLE keys ENABLE TRIGGER count_keys; {}", indexes::count_all()),
    }
}

/// Queries whether the current role can use the indexes, and whether it is allowed to create them.
fn query_access(connection: &mut PgConnection) -> Option<Access> {
    let sql = format!(
        "SELECT
         (SELECT count(*) WHERE {ARE_CURRENT}
              AND has_table_privilege(to_regclass('key_groups'), 'SELECT')),
         (SELECT count(*) FROM pg_class
          WHERE oid = to_regclass('keys') AND pg_has_role(relowner, 'USAGE')
              AND current_setting('transaction_read_only') = 'off')"
    );
    let results = connection.transact(&[Statement::new(&sql, &[])]).ok()?;
    let mut columns = results.into_iter().flatten().next()?.into_columns();
    Some(Access { can_use: columns.read().ok()?, can_create: columns.read().ok()? })
}

/// Returns the SQL that creates or replaces the search indexes and the `count_keys` trigger, and
/// counts the keys anew. An existing `key_groups` table is reused, so that its grants survive. It
/// has no primary key, so logical replication must identify its rows by all of their columns.
///
/// The trigger runs with its owner's privileges, so other roles can write to `keys` without having
/// access to `key_groups`. It looks that table up next to `keys`, because a schema can be renamed.
fn creation_sql(timeout: u128) -> String {
    format!(
        "SET LOCAL lock_timeout = {timeout};
         {lock};
         DO $add$ BEGIN IF NOT ({ARE_CURRENT}) THEN
             CREATE OR REPLACE FUNCTION count_keys() RETURNS trigger LANGUAGE plpgsql
             SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$ BEGIN
                 PERFORM set_config('search_path', \
                     quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
                 IF TG_OP <> 'INSERT' THEN {uncount} END IF;
                 IF TG_OP <> 'DELETE' THEN {count} END IF;
                 RETURN NULL;
             END $$;
             REVOKE ALL ON FUNCTION count_keys FROM PUBLIC;
             DROP TRIGGER IF EXISTS count_keys ON keys;
             CREATE TRIGGER count_keys AFTER INSERT OR UPDATE OR DELETE ON keys
             FOR EACH ROW EXECUTE FUNCTION count_keys();

             DROP INDEX IF EXISTS keys_by_group;
             {create}

             CREATE TABLE IF NOT EXISTS key_groups ({columns});
             ALTER TABLE key_groups DROP CONSTRAINT IF EXISTS key_groups_pkey, \
                 REPLICA IDENTITY FULL;
             DELETE FROM key_groups;
             CREATE UNIQUE INDEX IF NOT EXISTS key_groups_by_digest ON key_groups ({group});
             {count_all};
         END IF; END $add$",
        lock = layout::LOCK,
        uncount = indexes::decrement_group_size(sharing_digest),
        count = indexes::increment_group_size(sharing_digest),
        create = indexes::create(sharing_digest),
        columns = layout::translate(indexes::GROUP_COLUMNS),
        group = indexes::group_key("", sharing_digest),
        count_all = indexes::count_all(),
    )
}
