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

use super::backend::{AUTOCOMMIT_TIMEOUT, Backend};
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
        let mut writer_id = [0; 16];
        getrandom::fill(&mut writer_id).map_err(|error| Error::Database(error.to_string()))?;
        let writer_id = base16ct::lower::encode_string(&writer_id);
        let identity = match &self.identity {
            None => layout::prepare(&mut connection, &self.url, &writer_id).map_err(store_error)?,
            Some(first) => layout::identity(&mut connection, &self.url)
                .map_err(store_error)?
                .filter(|found| found == first)
                .ok_or_else(|| Error::Deleted(self.url.to_string()))?,
        };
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

    /// Counts the cluster's users and keys. Returns `None` if the cluster doesn't exist.
    pub fn contents(&self) -> Result<Option<Contents>, Error> {
        let mut connection = PgConnection::new(&self.url, self.lock_timeout)?;
        let count = "SELECT (SELECT count(*) FROM users), (SELECT count(*) FROM keys)";
        let counted =
            layout::identity(&mut connection, &self.url).and_then(|identity| match identity {
                Some(_) => connection.transact(&[Statement::new(count, &[])]).map(Some),
                None => Ok(None),
            });
        let Some(results) = counted.map_err(store_error)? else {
            return Ok(None);
        };
        let Row(columns) = results.into_iter().flatten().next().ok_or(Error::Record)?;
        let columns = &mut columns.into_iter();
        Ok(Some(Contents { users: Row::next(columns)?, keys: Row::next(columns)? }))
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
        let begin = Instant::now();
        let mut is_first = true;
        loop {
            match attempt() {
                Ok(value) => return Ok(value),
                Err(PgError::Lost(_)) if is_first => is_first = false,
                Err(PgError::Lost(_) | PgError::RolledBack)
                    if begin.elapsed() < self.endpoint.lock_timeout =>
                {
                    std::thread::sleep(RETRY_INTERVAL);
                }
                Err(failure) => {
                    self.has_conflict.set(matches!(failure, PgError::Conflict));
                    return Err(store_error(failure));
                }
            }
        }
    }

    /// Runs `queries` in the current transaction, or in one of their own if none is open.
    fn run_queries(&self, queries: Vec<Statement>) -> Result<Vec<(Statement, Vec<Row>)>, Error> {
        let mut transaction = self.transaction.borrow_mut();
        let Some(transaction) = transaction.as_mut() else {
            let mut all = vec![Statement::new(layout::IDENTIFY, &[])];
            all.extend(queries.iter().cloned());
            let results = self.retry(|| {
                let mut results = self.connection.borrow_mut().transact(&all)?.into_iter();
                self.check_identity(results.next().and_then(|mut rows| rows.pop()))?;
                Ok(results)
            })?;
            return Ok(queries.into_iter().zip(results).collect());
        };
        let first = transaction.steps.len();
        let step = |statement| Queued { statement, result: None, is_query: true };
        transaction.steps.extend(queries.into_iter().map(step));
        self.retry(|| self.flush(transaction, &[]))?;
        let sent = transaction.steps[first..].iter();
        Ok(sent
            .map(|step| (step.statement.clone(), step.result.clone().unwrap_or_default()))
            .collect())
    }
}

impl Backend for Postgres {
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        let query = Statement::new(sql, values);
        let mut prefetched = self.prefetched.borrow_mut();
        if prefetched.is_collecting {
            prefetched.pending.push(query);
            return Ok(Vec::new());
        }
        if let Some((_, rows)) = prefetched.results.iter().find(|(sent, _)| *sent == query) {
            return Ok(rows.clone());
        }
        let mut queries = std::mem::take(&mut prefetched.pending);
        queries.retain(|pending| *pending != query);
        queries.push(query);
        let mut results = self.run_queries(queries)?;
        let (_, rows) = results.pop().ok_or(Error::Record)?;
        prefetched.results.extend(results);
        Ok(rows)
    }

    fn query_together(&self, queries: &[String]) -> Result<Vec<Vec<Row>>, Error> {
        let snapshot = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ";
        let all =
            [snapshot, layout::IDENTIFY].into_iter().chain(queries.iter().map(String::as_str));
        let all: Vec<_> = all.map(|sql| Statement::new(sql, &[])).collect();
        self.retry(|| {
            let mut results = self.connection.borrow_mut().transact(&all)?.into_iter();
            self.check_identity(results.nth(1).and_then(|mut rows| rows.pop()))?;
            Ok(results.take(queries.len()).collect())
        })
    }

    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        self.prefetched.replace(Prefetch::default());
        let statement = Statement::new(sql, values);
        let step = Queued { statement, result: None, is_query: false };
        let mut transaction = self.transaction.borrow_mut();
        let transaction = transaction.get_or_insert_default();
        transaction.steps.push(step);
        if transaction.steps.len() - transaction.done < MAX_STEPS {
            return Ok(());
        }
        self.retry(|| self.flush(transaction, &[]))
    }

    fn execute_autocommit(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        let timeout = self.endpoint.lock_timeout.min(AUTOCOMMIT_TIMEOUT).as_millis().max(1);
        let quick =
            format!("SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = {timeout}");
        let statements = [(quick.as_str(), &[][..]), (layout::LOCK, &[]), (sql, values)];
        let statements = statements.map(|(sql, values)| Statement::new(sql, values));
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

    fn around_bulk_load(&self) -> Option<[String; 2]> {
        self.has_indexes.then(indexes::around_bulk_load)
    }

    fn identity(&self) -> &str {
        &self.identity
    }

    fn begin(&self) -> Result<(), Error> {
        self.transaction_number.set(self.transaction_number.get() + 1);
        self.transaction.replace(Some(Transaction::default()));
        let pending = self.prefetched.take().pending;
        let begun = self.run_queries(pending);
        if begun.is_err() {
            self.transaction.replace(None);
        }
        self.prefetched.borrow_mut().results = begun?;
        Ok(())
    }

    fn commit(&self, _is_durable: bool) -> Result<(), Error> {
        self.prefetched.replace(Prefetch::default());
        let Some(mut transaction) = self.transaction.take() else { return Ok(()) };
        let outcome = self.retry(|| {
            if !transaction.is_open {
                self.flush(&mut transaction, &[])?;
            }
            if transaction.is_committed {
                return Ok(());
            }
            let outcome = self.flush(&mut transaction, &self.end());
            transaction.is_in_doubt = matches!(outcome, Err(PgError::Lost(_)));
            outcome
        });
        match outcome {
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
        self.query(sql, &[])?.into_iter().next().map(Row::only).transpose()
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
