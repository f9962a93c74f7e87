//! A server connection that reconnects when it breaks, and classifies the server's errors.

use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::hash::{BuildHasher, RandomState};
use std::task::Poll;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tokio_postgres::config::LoadBalanceHosts;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Config};

use super::tls::{self, Tls};
use super::url::{self, Url};
use super::{describe, password};
use crate::forks;
use crate::store::Error;
use crate::store::value::{Row, Value};

/// The time allowed for the server to respond. It is added to the connect timeout when logging in,
/// and to the lock timeout when running statements.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a client may be idle in a transaction before the server ends its session.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The time limit for closing a connection.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The escape sequence for NUL, which PostgreSQL's text type can't store. Earlier versions of kmu
/// accepted NUL in labels, and copying a cluster must preserve it. Both code points are Unicode
/// noncharacters.
const NUL: &str = "\u{10fffe}\u{10ffff}";

/// A statement with its parameters. It may be several statements separated by semicolons, but then
/// it takes no parameters and returns no rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    sql: String,
    values: Vec<Value>,
}

impl Statement {
    /// Converts a backend-neutral statement to PostgreSQL's placeholder syntax, and escapes NULs.
    pub fn new(sql: &str, values: &[Value]) -> Self {
        Self { sql: sql.replace('?', "$"), values: values.iter().map(escape_nul).collect() }
    }
}

fn escape_nul(value: &Value) -> Value {
    match value {
        Value::Text(text) if text.contains('\0') => Value::Text(text.replace('\0', NUL)),
        other => other.clone(),
    }
}

/// Why a request failed, classified by how the caller can recover.
pub enum PgError {
    /// The connection was lost, so the request may or may not have been executed.
    Lost(String),
    /// The server rolled back the transaction because of a conflict or a cancellation.
    RolledBack,
    /// The connection broke, and another transaction has since modified data that this one read.
    Conflict,
    /// An error that isn't retried, such as a lock timeout or a deleted schema.
    Fatal(Error),
}

/// A connection to one cluster's schema, opened on demand.
pub struct PgConnection {
    hosts: Vec<Config>,
    tls: Tls,
    begin: Statement,
    response_timeout: Duration,
    socket: Option<Socket>,
    display_url: String,
}

struct Socket {
    client: Client,
    driver: JoinHandle<()>,
    runtime: Runtime,
    /// The ID of the process that opened the connection, to detect use in a forked child.
    process: u32,
}

impl PgConnection {
    /// Loads the passwords and TLS settings for `url`. The connection is opened on first use.
    pub fn new(url: &Url, lock_timeout: Duration) -> Result<Self, Error> {
        let failed = |reason| Error::Unreachable(format!("{url}: {reason}"));
        let mut hosts = url.hosts.clone();
        for config in &mut hosts {
            if config.get_password().is_none()
                && let Some(password) = password::find(config, url).map_err(failed)?
            {
                config.password(password.as_bytes());
            }
        }

        Ok(Self {
            hosts,
            tls: Tls::new(&url.tls).map_err(failed)?,
            begin: begin_statement(&url.schema(), lock_timeout),
            response_timeout: lock_timeout + RESPONSE_TIMEOUT,
            socket: None,
            display_url: url.to_string(),
        })
    }

    /// Disables bitmap scans in later transactions. A bitmap scan reads all matches even if the
    /// query has a limit. It also revisits deleted rows until the next vacuum.
    pub fn prefer_index_scans(&mut self) {
        self.begin.sql += "; SET LOCAL enable_bitmapscan = off";
    }

    /// Whether a connection has been established and is still open.
    pub fn is_open(&self) -> bool {
        self.socket.as_ref().is_some_and(|open| !open.client.is_closed())
    }

    /// Returns the SQL that begins a transaction and sets its schema and timeouts.
    pub fn begin(&self) -> Statement {
        self.begin.clone()
    }

    /// Pipelines `statements` as one transaction, which is rolled back if any of them fails.
    pub fn transact(&mut self, statements: &[Statement]) -> Result<Vec<Vec<Row>>, PgError> {
        // If a statement fails, PostgreSQL treats this `COMMIT` as a rollback.
        let commit = Statement::new("COMMIT", &[]);
        let all = [&[self.begin()], statements, &[commit]].concat();
        let results: Result<Vec<_>, _> = self.send(&all).into_iter().collect();
        // Skip the result of `BEGIN`.
        Ok(results?.into_iter().skip(1).collect())
    }

    /// Pipelines `statements` in order and waits for all results. If the connection breaks, there
    /// may be fewer results than statements, and the last one is the error.
    pub fn send(&mut self, statements: &[Statement]) -> Vec<Result<Vec<Row>, PgError>> {
        if !self.is_open()
            && let Err(failure) = self.connect()
        {
            return vec![Err(failure)];
        }

        // The connection is open by now, but a forked child must not use its parent's socket.
        let Some(Socket { client, runtime, process, .. }) = &self.socket else { return Vec::new() };
        if *process != forks::process() {
            let reason = String::from("this process has inherited the connection");
            return vec![Err(PgError::Fatal(Error::Unreachable(reason)))];
        }

        // A timeout can be created only inside the runtime.
        let exchange = async { timeout(self.response_timeout, pipeline(client, statements)).await };
        let results = match forks::waiting(|| runtime.block_on(exchange)) {
            Ok(responses) => responses
                .into_iter()
                .map(|response| response.map_err(|error| self.classify_error(&error)))
                .collect(),
            Err(_timeout) => vec![Err(PgError::Lost(String::from("the database doesn't answer")))],
        };

        // Drop a broken connection, so that the next call reconnects.
        if results.iter().any(|result| matches!(result, Err(PgError::Lost(_)))) {
            self.socket = None;
        }
        results
    }

    /// Tries each host in turn until one accepts the login.
    fn connect(&mut self) -> Result<(), PgError> {
        self.socket = None;
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| PgError::Lost(error.to_string()))?;

        let mut reasons = Vec::new();
        let mut untried_configs: VecDeque<_> =
            in_connection_order(&self.hosts).into_iter().cloned().collect();

        while let Some(config) = untried_configs.pop_front() {
            let connecting =
                with_connect_timeout(&config, config.connect(self.tls.connector.clone()));
            let reason = match forks::waiting(|| runtime.block_on(connecting)) {
                Ok(Ok((client, connection))) => {
                    // Drive the connection in a task. Ignore its result, because the next request
                    // detects a closed connection.
                    let driver = runtime.spawn(async { drop(connection.await) });
                    let process = forks::process();
                    self.socket = Some(Socket { client, driver, runtime, process });
                    return Ok(());
                }
                Ok(Err(error)) => {
                    // With `sslmode=prefer`, try this host without TLS before the next one.
                    if let Some(unencrypted) = tls::fallback(&config, &error) {
                        untried_configs.push_front(unencrypted);
                    }
                    describe(&error) + &self.tls.advice(&error)
                }
                Err(_timeout) => String::from("it doesn't answer"),
            };
            reasons.push(format!("{}: {reason}", url::host_name(&config)));
        }

        // Report a repeated error once. If the server has no TLS, the first attempt and the
        // plaintext retry fail with the same message.
        reasons.dedup();
        Err(PgError::Lost(reasons.join("; ")))
    }

    /// Classifies an error by its SQLSTATE code. An error without one didn't come from the server.
    fn classify_error(&self, error: &tokio_postgres::Error) -> PgError {
        let Some(state) = error.code() else { return PgError::Lost(describe(error)) };
        if is_disconnect(state.code()) {
            return PgError::Lost(describe(error));
        }

        match *state {
            SqlState::T_R_SERIALIZATION_FAILURE
            | SqlState::T_R_DEADLOCK_DETECTED
            | SqlState::QUERY_CANCELED => PgError::RolledBack,
            SqlState::LOCK_NOT_AVAILABLE => PgError::Fatal(Error::Locked),
            SqlState::UNDEFINED_TABLE | SqlState::INVALID_SCHEMA_NAME => {
                PgError::Fatal(Error::Deleted(self.display_url.clone()))
            }
            _ => PgError::Fatal(Error::Database(describe(error))),
        }
    }
}

/// Awaits `connecting` for as long as `config` allows, plus the time for logging in.
async fn with_connect_timeout<T>(
    config: &Config,
    connecting: impl Future<Output = T>,
) -> Result<T, Elapsed> {
    match config.get_connect_timeout() {
        Some(limit) => timeout(*limit + RESPONSE_TIMEOUT, connecting).await,
        // With `connect_timeout=0`, the timeout is `None`, so wait indefinitely.
        None => Ok(connecting.await),
    }
}

/// The hosts in the order to try them, shuffled if `load_balance_hosts=random`.
fn in_connection_order(hosts: &[Config]) -> Vec<&Config> {
    let mut hosts: Vec<_> = hosts.iter().collect();
    if hosts.iter().any(|config| config.get_load_balance_hosts() == LoadBalanceHosts::Random) {
        let hasher = RandomState::new();
        hosts.sort_by_cached_key(|config| hasher.hash_one(url::host_name(config)));
    }
    hosts
}

/// Whether an error means that a new connection is needed: the server is stopping or starting, has
/// ended the connection, or has become read-only.
fn is_disconnect(code: &str) -> bool {
    code.starts_with("08")
        || code.starts_with("57P")
        || ["25006", "25P03", "25P04", "40003"].contains(&code)
}

impl Drop for PgConnection {
    /// Closes the connection properly, so that the server doesn't log an error.
    fn drop(&mut self) {
        let Some(socket) = self.socket.take() else { return };
        if socket.process != forks::process() {
            // The parent process still uses the socket, so don't close it.
            std::mem::forget(socket);
            return;
        }

        let Socket { client, driver, runtime, .. } = socket;
        drop(client);
        let closed = async { timeout(CLOSE_TIMEOUT, driver).await };

        // Wait for the connection to close. If that times out, dropping the runtime closes the
        // socket, so the result can be ignored.
        let _ = forks::waiting(|| runtime.block_on(closed));
    }
}

type QueryResult = Result<Vec<Row>, tokio_postgres::Error>;

/// Sends all statements without waiting for responses, then collects the results in order.
async fn pipeline(client: &Client, statements: &[Statement]) -> Vec<QueryResult> {
    // A statement is sent when its future is first polled, so poll each future once, in order.
    let mut in_flight = Vec::new();
    for statement in statements {
        let mut future = Box::pin(run_statement(client, statement));
        let first_poll = poll_fn(|context| Poll::Ready(future.as_mut().poll(context))).await;
        in_flight.push((future, first_poll));
    }

    let mut results = Vec::new();
    for (future, first_poll) in in_flight {
        results.push(match first_poll {
            Poll::Ready(result) => result,
            Poll::Pending => future.await,
        });
    }
    results
}

async fn run_statement(client: &Client, statement: &Statement) -> QueryResult {
    if statement.sql.contains(';') {
        return client.batch_execute(&statement.sql).await.map(|()| Vec::new());
    }
    let values: Vec<_> = statement.values.iter().map(to_typed_parameter).collect();
    client.query_typed(&statement.sql, &values).await?.iter().map(convert_row).collect()
}

fn to_typed_parameter(value: &Value) -> (&(dyn ToSql + Sync), Type) {
    match value {
        Value::Integer(number) => (number, Type::INT8),
        Value::Text(text) => (text, Type::TEXT),
        Value::Blob(bytes) => (bytes, Type::BYTEA),
        // Only BLOB columns can be NULL.
        Value::Null => (&None::<&[u8]>, Type::BYTEA),
    }
}

/// Converts a PostgreSQL row to backend-neutral values, and restores escaped NULs in text.
fn convert_row(row: &tokio_postgres::Row) -> Result<Row, tokio_postgres::Error> {
    let mut values = Vec::new();
    for (index, column) in row.columns().iter().enumerate() {
        let value = match *column.type_() {
            Type::INT4 => row.try_get::<_, Option<i32>>(index)?.map(i64::from).map(Value::Integer),
            Type::INT8 => row.try_get::<_, Option<i64>>(index)?.map(Value::Integer),
            Type::BYTEA => row.try_get::<_, Option<Vec<u8>>>(index)?.map(Value::Blob),
            _ => {
                let text = row.try_get::<_, Option<String>>(index)?;
                text.map(|text| Value::Text(text.replace(NUL, "\0")))
            }
        };
        values.push(value.unwrap_or(Value::Null));
    }
    Ok(Row(values))
}

/// The statement that begins a transaction in `schema`, and sets its timeouts.
fn begin_statement(schema: &str, lock_timeout: Duration) -> Statement {
    // To PostgreSQL, a timeout of 0 means no limit.
    let lock_millis = lock_timeout.as_millis().max(1);
    let idle_millis = IDLE_TIMEOUT.as_millis();

    // Use `SET LOCAL`, because a pooler may give the connection to another client after the
    // transaction.
    let sql = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED;
         SET LOCAL search_path = \"{schema}\";
         SET LOCAL statement_timeout = 0;
         SET LOCAL lock_timeout = {lock_millis};
         SET LOCAL idle_in_transaction_session_timeout = {idle_millis}"
    );
    Statement::new(&sql, &[])
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn hosts_are_shuffled_if_load_balance_hosts_is_random() {
        let first = |options: &str| -> BTreeSet<_> {
            let url = Url::parse(&format!("postgresql://kmu@one,two,three/kmu?{options}")).unwrap();
            let first = || url::host_name(in_connection_order(&url.hosts)[0]);
            std::iter::repeat_with(first).take(200).collect()
        };
        assert_eq!(first("load_balance_hosts=random").len(), 3);
        assert_eq!(first("").len(), 1);
    }

    #[test]
    fn error_codes_that_mean_a_lost_connection_are_recognized() {
        // From PostgreSQL's table of error codes: connection exceptions, shutdowns, and session and
        // transaction timeouts.
        for code in ["08006", "08P01", "57P01", "57P02", "57P03", "57P05", "25P03", "25P04"] {
            assert!(is_disconnect(code), "{code}");
        }
        for code in ["23505", "25P02", "42P01", "55P03", "57014"] {
            assert!(!is_disconnect(code), "{code}");
        }
    }
}
