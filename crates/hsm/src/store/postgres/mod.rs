//! The PostgreSQL backend, for a cluster that several machines share. Each cluster is a schema.
//!
//! Round trips can be slow, so statements are batched. Writes are held back until the next query or
//! the commit, or until `MAX_STEPS` of them are waiting. Prefetched queries are sent along with the
//! next query or transaction.
//!
//! The connection can break at any time, so a transaction records its statements for replay.

mod connection;
mod indexes;
mod layout;
mod options;
mod password;
mod tls;
mod tls_options;
mod transaction;
mod url;
mod verifier;

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use super::backend::{AUTOCOMMIT_TIMEOUT, Backend, BulkLoad};
use super::value::{Row, Value};
use super::{Contents, Error};
use connection::{PgConnection, PgError, Statement};
use transaction::{Queued, Transaction};

pub use url::{FORM, Url};

const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The maximum number of statements that a transaction buffers before sending them.
const MAX_STEPS: usize = 500;

/// Connection settings: the cluster's URL and the lock timeout.
#[derive(Clone)]
pub struct Endpoint {
    url: Url,
    lock_timeout: Duration,
    /// The cluster's random ID, known after the first connection.
    identity: Option<String>,
}

impl Endpoint {
    /// Creates an endpoint without connecting to the server.
    pub fn new(url: &Url, lock_timeout: Duration) -> Self {
        Self { url: url.clone(), lock_timeout, identity: None }
    }

    /// Returns an endpoint that connects only to the cluster whose random ID is `cluster`.
    /// Connecting then fails if the cluster has been deleted, even if it was recreated under the
    /// same name.
    pub fn pinned_to(self, cluster: &str) -> Self {
        Self { identity: Some(cluster.to_owned()), ..self }
    }

    /// Connects. The first connection creates the tables if they don't exist.
    pub fn connect(&self) -> Result<Postgres, Error> {
        let mut connection = PgConnection::new(&self.url, self.lock_timeout)?;

        let mut random_bytes = [0; 16];
        getrandom::fill(&mut random_bytes).map_err(|error| Error::Database(error.to_string()))?;
        let writer_id = base16ct::lower::encode_string(&random_bytes);

        // A new cluster takes the random writer ID as its own ID.
        let identity = self.identify_cluster(&mut connection, &writer_id)?;

        let has_indexes = indexes::prepare(&mut connection, self.lock_timeout);
        if has_indexes {
            connection.prefer_index_scans();
        }

        Ok(Postgres {
            has_indexes,
            endpoint: self.clone(),
            connection: RefCell::new(connection),
            identity,
            writer_id,
            transaction_number: Cell::new(0),
            has_conflict: Cell::new(false),
            transaction: RefCell::default(),
            prefetched: RefCell::default(),
        })
    }

    /// Returns the cluster's ID. If this endpoint is pinned to a cluster, that one must still
    /// exist. Otherwise, a missing cluster is created with `new_identity`.
    fn identify_cluster(
        &self,
        connection: &mut PgConnection,
        new_identity: &str,
    ) -> Result<String, Error> {
        let Some(expected) = &self.identity else {
            return layout::prepare(connection, &self.url, new_identity).map_err(store_error);
        };

        let actual = layout::identity(connection, &self.url).map_err(store_error)?;
        if actual.as_ref() != Some(expected) {
            return Err(Error::Deleted(self.url.to_string()));
        }
        Ok(expected.clone())
    }

    /// Counts the cluster's users and keys. Returns `None` if the cluster doesn't exist.
    pub fn contents(&self) -> Result<Option<Contents>, Error> {
        let mut connection = PgConnection::new(&self.url, self.lock_timeout)?;
        if layout::identity(&mut connection, &self.url).map_err(store_error)?.is_none() {
            return Ok(None);
        }

        let sql = "SELECT (SELECT count(*) FROM users), (SELECT count(*) FROM keys)";
        let results = connection.transact(&[Statement::new(sql, &[])]).map_err(store_error)?;
        let mut columns = results.into_iter().flatten().next().ok_or(Error::Record)?.into_columns();
        Ok(Some(Contents { users: columns.read()?, keys: columns.read()? }))
    }

    /// Drops the cluster's tables. The PostgreSQL schema that contained them is kept.
    pub fn delete(&self) -> Result<(), Error> {
        let mut connection = PgConnection::new(&self.url, self.lock_timeout)?;
        layout::drop_all(&mut connection).map_err(store_error)
    }
}

fn store_error(failure: PgError) -> Error {
    match failure {
        PgError::Lost(reason) => Error::Unreachable(reason),
        PgError::RolledBack | PgError::Conflict => Error::Locked,
        PgError::Fatal(error) => error,
    }
}

/// The `Backend` implementation for PostgreSQL.
pub struct Postgres {
    endpoint: Endpoint,
    connection: RefCell<PgConnection>,
    has_indexes: bool,
    /// The cluster's random ID, which distinguishes it from one recreated later in the same schema.
    identity: String,
    /// A random ID for this connection. It identifies the connection's row in the `writers` table,
    /// which records each connection's last commit.
    writer_id: String,
    /// The sequence number of this connection's latest transaction. `begin` increments it, and a
    /// commit stores it in the `changes` column of the `writers` table.
    transaction_number: Cell<u64>,
    /// Whether the last error was a conflict with another transaction.
    has_conflict: Cell<bool>,
    transaction: RefCell<Option<Transaction>>,
    prefetched: RefCell<Prefetch>,
}

/// Queries that are sent before their results are needed.
#[derive(Default)]
struct Prefetch {
    /// While set, queries are queued instead of sent.
    is_collecting: bool,
    pending: Vec<Statement>,
    results: Vec<(Statement, Vec<Row>)>,
}

impl Postgres {
    /// Retries `attempt` after a lost connection or a rollback, until the lock timeout expires. The
    /// first reconnect is immediate, because the server may simply have closed an idle connection.
    fn retry<T>(&self, mut attempt: impl FnMut() -> Result<T, PgError>) -> Result<T, Error> {
        let start_time = Instant::now();
        let mut is_first_loss = true;
        loop {
            match attempt() {
                Ok(value) => return Ok(value),
                Err(PgError::Lost(_)) if is_first_loss => is_first_loss = false,
                Err(PgError::Lost(_) | PgError::RolledBack)
                    if start_time.elapsed() < self.endpoint.lock_timeout =>
                {
                    std::thread::sleep(RETRY_INTERVAL);
                }
                Err(failure) => {
                    // After a conflict, `Store::transact` reruns the whole transaction.
                    self.has_conflict.set(matches!(failure, PgError::Conflict));
                    return Err(store_error(failure));
                }
            }
        }
    }

    /// Runs `queries` in the current transaction, or in one of their own if none is open.
    fn run_queries(&self, queries: Vec<Statement>) -> Result<Vec<(Statement, Vec<Row>)>, Error> {
        let mut transaction = self.transaction.borrow_mut();
        let Some(transaction) = transaction.as_mut() else { return self.run_standalone(queries) };

        let first_new_step = transaction.steps.len();
        for statement in queries {
            transaction.steps.push(Queued { statement, result: None, is_query: true });
        }
        // Send the steps without committing. This fills in their results.
        self.retry(|| self.flush(transaction, &[]))?;

        let mut results = Vec::new();
        for step in &transaction.steps[first_new_step..] {
            results.push((step.statement.clone(), step.result.clone().unwrap_or_default()));
        }
        Ok(results)
    }

    /// Runs `queries` in a transaction of their own, which first checks the cluster's identity.
    fn run_standalone(&self, queries: Vec<Statement>) -> Result<Vec<(Statement, Vec<Row>)>, Error> {
        let mut statements = vec![Statement::new(layout::IDENTIFY, &[])];
        statements.extend_from_slice(&queries);

        let results = self.retry(|| {
            let mut results = self.connection.borrow_mut().transact(&statements)?.into_iter();
            let identity_row = results.next().unwrap_or_default().pop();
            self.check_identity(identity_row)?;
            Ok(results)
        })?;
        Ok(queries.into_iter().zip(results).collect())
    }

    /// Makes one attempt to commit `transaction`.
    fn try_commit(&self, transaction: &mut Transaction) -> Result<(), PgError> {
        // After a lost connection, replay the transaction. That also reveals whether an earlier
        // attempt has committed it.
        if !transaction.is_open {
            self.flush(transaction, &[])?;
        }
        if transaction.is_committed {
            return Ok(());
        }

        let outcome = self.flush(transaction, &self.commit_statements());
        // If the connection broke, the server may or may not have committed.
        transaction.is_in_doubt = matches!(outcome, Err(PgError::Lost(_)));
        outcome
    }
}

impl Backend for Postgres {
    /// Returns the rows of a query, without a round trip if they were prefetched.
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        let query = Statement::new(sql, values);
        let mut prefetched = self.prefetched.borrow_mut();
        // While prefetches are being collected, only queue the query. The caller ignores the rows.
        if prefetched.is_collecting {
            prefetched.pending.push(query);
            return Ok(Vec::new());
        }
        if let Some((_, rows)) = prefetched.results.iter().find(|(sent, _)| *sent == query) {
            return Ok(rows.clone());
        }

        // Send the pending prefetches along. This query goes last, and the other results are kept.
        let mut queries = std::mem::take(&mut prefetched.pending);
        queries.retain(|pending| *pending != query);
        queries.push(query);
        let mut results = self.run_queries(queries)?;
        let (_, rows) = results.pop().ok_or(Error::Record)?;
        prefetched.results.extend(results);
        Ok(rows)
    }

    fn query_together(&self, queries: &[String]) -> Result<Vec<Vec<Row>>, Error> {
        let mut statements = vec![
            Statement::new("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", &[]),
            Statement::new(layout::IDENTIFY, &[]),
        ];
        statements.extend(queries.iter().map(|sql| Statement::new(sql, &[])));

        self.retry(|| {
            let mut results = self.connection.borrow_mut().transact(&statements)?.into_iter();
            let _set_transaction = results.next();
            let identity_row = results.next().unwrap_or_default().pop();
            self.check_identity(identity_row)?;
            // Leave out the result of the final `COMMIT`.
            Ok(results.take(queries.len()).collect())
        })
    }

    /// Queues a write in the current transaction. The queue is sent early if it is full.
    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        // The write may make the prefetched rows stale.
        self.prefetched.replace(Prefetch::default());
        let statement = Statement::new(sql, values);
        let step = Queued { statement, result: None, is_query: false };
        let mut transaction = self.transaction.borrow_mut();
        let transaction = transaction.get_or_insert_default();
        transaction.steps.push(step);

        let unsent = transaction.steps.len() - transaction.executed;
        if unsent < MAX_STEPS {
            return Ok(());
        }
        self.retry(|| self.flush(transaction, &[]))
    }

    /// Runs one write in its own transaction, without retrying or waiting for it to reach the disk.
    fn execute_autocommit(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        // Wait at least 1 ms, because 0 means no limit to PostgreSQL.
        let timeout = self.endpoint.lock_timeout.min(AUTOCOMMIT_TIMEOUT).as_millis().max(1);
        let settings =
            format!("SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = {timeout}");
        let statements = [
            Statement::new(&settings, &[]),
            Statement::new(layout::LOCK, &[]),
            Statement::new(sql, values),
        ];
        self.connection.borrow_mut().transact(&statements).map(drop).map_err(store_error)
    }

    fn count_tables(&self) -> &'static str {
        "SELECT count(*) FROM pg_tables WHERE schemaname = current_schema() AND tablename = ?1"
    }

    fn has_indexes(&self) -> bool {
        self.has_indexes
    }

    fn has_lateral_joins(&self) -> bool {
        true
    }

    fn around_bulk_load(&self) -> Option<BulkLoad> {
        if self.has_indexes { Some(indexes::around_bulk_load()) } else { None }
    }

    fn identity(&self) -> &str {
        &self.identity
    }

    fn begin(&self) -> Result<(), Error> {
        self.transaction_number.set(self.transaction_number.get() + 1);
        self.transaction.replace(Some(Transaction::default()));

        // Running the pending queries, even if there are none, opens the transaction on the server.
        let pending = self.prefetched.take().pending;
        match self.run_queries(pending) {
            Ok(results) => {
                self.prefetched.borrow_mut().results = results;
                Ok(())
            }
            Err(error) => {
                self.transaction.replace(None);
                Err(error)
            }
        }
    }

    fn commit(&self, _is_durable: bool) -> Result<(), Error> {
        self.prefetched.replace(Prefetch::default());
        let Some(mut transaction) = self.transaction.take() else { return Ok(()) };

        match self.retry(|| self.try_commit(&mut transaction)) {
            Err(Error::Unreachable(reason)) if transaction.is_in_doubt => {
                Err(Error::Uncertain(reason))
            }
            outcome => outcome,
        }
    }

    fn roll_back(&self) {
        self.prefetched.replace(Prefetch::default());
        if self.transaction.take().is_some_and(|transaction| transaction.is_open) {
            self.send_rollback();
        }
    }

    fn had_conflict(&self) -> bool {
        self.has_conflict.take()
    }

    fn prefetch(&self, queries: &dyn Fn()) {
        self.prefetched.borrow_mut().is_collecting = true;
        queries();
        self.prefetched.borrow_mut().is_collecting = false;
    }

    fn forget(&self) {
        self.prefetched.replace(Prefetch::default());
    }

    fn time(&self) -> Result<Option<u64>, Error> {
        let sql = "SELECT CAST(extract(epoch FROM clock_timestamp()) * 1000 AS BIGINT)";
        let Some(row) = self.query(sql, &[])?.pop() else { return Ok(None) };
        Ok(Some(row.only()?))
    }
}

/// Formats an error with its chain of causes, which tokio-postgres leaves out of its messages.
fn describe(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        text = format!("{text}: {next}");
        cause = next.source();
    }
    text
}
