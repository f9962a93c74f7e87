//! Creates, checks and drops the tables in a cluster's schema.

use super::connection::{PgConnection, PgError, Statement};
use super::url::Url;
use crate::store::value::Row;
use crate::store::{Error, schema};

/// The tables that only PostgreSQL needs.
///
/// `cluster` has a single row, which holds the format version and a random cluster ID. Every write
/// transaction locks that row. `writers` holds the number of each connection's last committed
/// transaction.
const SHARED: &str = "
CREATE TABLE cluster (
    id       BIGINT PRIMARY KEY,
    format   BIGINT NOT NULL,
    identity TEXT NOT NULL
);

CREATE TABLE writers (
    id      TEXT PRIMARY KEY,
    changes BIGINT NOT NULL,
    at      TIMESTAMPTZ NOT NULL DEFAULT now()
);
";

/// Reads the cluster's random ID and format version.
pub const IDENTIFY: &str = "SELECT identity, format FROM cluster WHERE id = 1";

/// Like [`IDENTIFY`], but also takes the cluster's write lock.
pub const LOCK: &str = "SELECT identity, format FROM cluster WHERE id = 1 FOR UPDATE";

/// How many times to try creating the tables, in case several machines do so at once.
const ATTEMPTS: usize = 20;

/// Translates DDL from SQLite's dialect to PostgreSQL's.
pub fn translate(sql: &str) -> String {
    let sql = sql.replace(" STRICT, WITHOUT ROWID", "").replace(" STRICT", "");
    sql.replace("INTEGER", "BIGINT").replace("BLOB", "BYTEA")
}

/// The schema's DDL statements in PostgreSQL's dialect.
fn tables() -> impl Iterator<Item = String> {
    let all = translate(&[schema::TABLES, schema::KEYS, schema::USERS].concat()) + SHARED;
    schema::statements(&all).map(str::to_owned).collect::<Vec<_>>().into_iter()
}

/// Returns the cluster's random ID, or `None` if the cluster doesn't exist.
pub fn identity(connection: &mut PgConnection, url: &Url) -> Result<Option<String>, PgError> {
    // Qualify the table with its schema, so that a missing permission isn't mistaken for a missing
    // cluster.
    let sql = IDENTIFY.replace("cluster", &format!("\"{}\".cluster", url.schema()));
    match connection.transact(&[Statement::new(&sql, &[])]) {
        Ok(results) => read_identity(results.into_iter().flatten().next()).map(Some),
        Err(PgError::Fatal(Error::Deleted(_))) => Ok(None),
        Err(failure) => Err(failure),
    }
}

/// Returns the cluster's random ID from the result of [`IDENTIFY`]. Fails if the cluster's storage
/// format version isn't supported.
pub fn read_identity(row: Option<Row>) -> Result<String, PgError> {
    let mut columns = row.ok_or(PgError::Fatal(Error::Record))?.into_columns();
    let identity = columns.read().map_err(PgError::Fatal)?;
    let format = columns.read().map_err(PgError::Fatal)?;

    if format != schema::FORMAT {
        return Err(PgError::Fatal(Error::UnknownFormat(format)));
    }
    Ok(identity)
}

/// Returns the cluster's ID. If the cluster doesn't exist, creates its tables with `new_identity`
/// as the ID.
pub fn prepare(
    connection: &mut PgConnection,
    url: &Url,
    new_identity: &str,
) -> Result<String, PgError> {
    let mut last_failure = None;
    for _ in 0..ATTEMPTS {
        if let Some(existing_identity) = identity(connection, url)? {
            return Ok(existing_identity);
        }

        // This fails if another client creates the tables concurrently. The next attempt finds
        // them.
        match create(connection, &url.schema(), new_identity) {
            Ok(()) => return Ok(new_identity.to_owned()),
            Err(PgError::Lost(reason)) => return Err(PgError::Lost(reason)),
            Err(other) => last_failure = Some(other),
        }
    }
    Err(last_failure.unwrap_or(PgError::RolledBack))
}

/// Creates the tables of a new cluster in `schema`, in one transaction.
fn create(connection: &mut PgConnection, schema: &str, identity: &str) -> Result<(), PgError> {
    let find_schema = "SELECT 1 FROM information_schema.schemata WHERE schema_name = ?1";
    let queries = [
        Statement::new(find_schema, &[schema.into()]),
        Statement::new("SELECT current_setting('server_encoding')", &[]),
    ];
    let mut results = connection.transact(&queries)?.into_iter();
    let schema_rows = results.next().unwrap_or_default();
    let mut encoding_rows = results.next().unwrap_or_default();

    if let Some(row) = encoding_rows.pop()
        && let Ok(encoding) = row.only::<String>()
    {
        check_encoding(&encoding)?;
    }

    let mut statements = Vec::new();
    // Create the schema only if it's missing, so that a role without permission to create schemas
    // can use an existing one.
    if schema_rows.is_empty() {
        statements.push(format!("CREATE SCHEMA \"{schema}\""));
    }

    statements.extend(tables());
    let format = schema::FORMAT;
    statements.push(format!("INSERT INTO cluster VALUES (1, {format}, '{identity}')"));
    connection.transact(&[Statement::new(&statements.join(";"), &[])]).map(drop)
}

/// Rejects encodings that can't store arbitrary Unicode, which user names and key labels need.
fn check_encoding(encoding: &str) -> Result<(), PgError> {
    if ["UTF8", "SQL_ASCII"].contains(&encoding) {
        return Ok(());
    }
    Err(PgError::Fatal(Error::Database(format!(
        "the database's encoding is {encoding}, and kmu needs UTF-8 (createdb --encoding UTF8 \
         --template template0)"
    ))))
}

/// Drops the tables, after waiting for any running transaction. The schema stays, because it may
/// belong to another user.
pub fn drop_all(connection: &mut PgConnection) -> Result<(), PgError> {
    let drop_tables = format!("DROP TABLE {}", table_names().join(", "));
    let drop_optional =
        "DROP TABLE IF EXISTS audit_log, key_groups; DROP FUNCTION IF EXISTS count_keys";

    let statements = [LOCK, &drop_tables, drop_optional].map(|sql| Statement::new(sql, &[]));
    connection.transact(&statements)?;
    Ok(())
}

/// Returns the names of the tables that the statements from [`tables`] create.
fn table_names() -> Vec<String> {
    let mut names = Vec::new();
    for sql in tables() {
        if let Some(definition) = sql.strip_prefix("CREATE TABLE ")
            && let Some(name) = definition.split_whitespace().next()
        {
            names.push(name.to_owned());
        }
    }
    names
}
