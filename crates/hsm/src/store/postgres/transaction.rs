//! A transaction that survives a lost connection: its statements are kept until the commit, and are
//! replayed on a new connection if necessary.

use super::connection::{PgError, Statement};
use super::{Postgres, layout};
use crate::store::Error;
use crate::store::value::Row;

/// An uncommitted transaction, with everything needed to replay it.
#[derive(Default)]
pub(super) struct Transaction {
    pub steps: Vec<Queued>,
    /// How many of the statements in `steps` the server has executed.
    pub executed: usize,
    /// Whether the transaction is open on the server.
    pub is_open: bool,
    /// Whether a commit was sent, but its result is unknown.
    pub is_in_doubt: bool,
    /// Whether the transaction turned out to have committed after the response to `COMMIT` was
    /// lost. This is looked up in the `writers` table, which records each connection's last commit.
    pub is_committed: bool,
}

pub(super) struct Queued {
    pub statement: Statement,
    /// A query's result, once it has arrived. Always `None` for a write.
    pub result: Option<Vec<Row>>,
    pub is_query: bool,
}

/// The server's responses to a batch of statements, in order.
struct Responses(std::vec::IntoIter<Result<Vec<Row>, PgError>>);

impl Responses {
    /// Takes the next statement's result. A missing one counts as a rollback.
    fn read(&mut self) -> Result<Vec<Row>, PgError> {
        self.0.next().unwrap_or(Err(PgError::RolledBack))
    }
}

impl Transaction {
    /// The statements that the server hasn't executed yet, followed by `commit_statements`.
    fn unsent_statements(&self, commit_statements: &[Statement]) -> Vec<Statement> {
        let steps = self.steps[self.executed..].iter().map(|step| &step.statement);
        steps.chain(commit_statements).cloned().collect()
    }

    /// Checks the responses to [`Transaction::unsent_statements`], and keeps the queries' results.
    fn record_responses(
        &mut self,
        mut responses: Responses,
        commit_statements: &[Statement],
    ) -> Result<(), PgError> {
        for step in &mut self.steps[self.executed..] {
            let rows = responses.read()?;
            // A query that is sent again on a retry must return the same rows, or another
            // transaction has changed them. Compare before looking at the next result: a later
            // write that relied on the old rows may have failed, and its error would hide the
            // conflict.
            if step.result.as_ref().is_some_and(|earlier_rows| *earlier_rows != rows) {
                return Err(PgError::Conflict);
            }
            if step.is_query {
                step.result = Some(rows);
            }
        }

        // These return no rows, but may have failed.
        for _statement in commit_statements {
            responses.read()?;
        }

        self.executed = self.steps.len();
        self.is_open = commit_statements.is_empty();
        Ok(())
    }
}

impl Postgres {
    /// Sends the queued statements that the server hasn't executed yet, followed by
    /// `commit_statements`, if any. If the transaction isn't open on the server, begins it and
    /// sends its statements from the start.
    pub(super) fn flush(
        &self,
        transaction: &mut Transaction,
        commit_statements: &[Statement],
    ) -> Result<(), PgError> {
        // The transaction counts as closed until the server has confirmed every statement.
        let was_open = transaction.is_open;
        transaction.is_open = false;

        // If the connection has closed, the open transaction was lost with it.
        if was_open && !self.connection.borrow().is_open() {
            return Err(PgError::Lost(String::from("the server has closed the connection")));
        }

        let outcome = if was_open {
            let responses = self.send(&transaction.unsent_statements(commit_statements));
            transaction.record_responses(responses, commit_statements)
        } else if transaction.is_in_doubt {
            self.resolve_doubt(transaction, commit_statements)
        } else {
            self.send_from_start(transaction, commit_statements)
        };

        if outcome.is_err() {
            self.send_rollback();
        }
        outcome
    }

    /// Opens the transaction on the server, and sends all of its statements in the same round trip.
    fn send_from_start(
        &self,
        transaction: &mut Transaction,
        commit_statements: &[Statement],
    ) -> Result<(), PgError> {
        transaction.executed = 0;
        let mut statements = self.opening();
        statements.extend(transaction.unsent_statements(commit_statements));

        let mut responses = self.send(&statements);
        transaction.is_committed = self.read_opening(&mut responses)?;
        transaction.record_responses(responses, commit_statements)
    }

    /// Finds out whether a transaction committed although the response to `COMMIT` was lost. Its
    /// statements are sent again only if it didn't.
    fn resolve_doubt(
        &self,
        transaction: &mut Transaction,
        commit_statements: &[Statement],
    ) -> Result<(), PgError> {
        transaction.executed = 0;
        let mut responses = self.send(&self.opening());
        transaction.is_committed = self.read_opening(&mut responses)?;
        transaction.is_in_doubt = false;

        if transaction.is_committed {
            // Release the lock that the opening statements took.
            self.send_rollback();
            return Ok(());
        }

        transaction.is_open = true;
        self.flush(transaction, commit_statements)
    }

    /// The statements that begin a transaction, take the write lock, and look up the number of the
    /// transaction that this connection last committed. The lock must come before any query,
    /// because a statement sees only data that was committed before it began.
    fn opening(&self) -> Vec<Statement> {
        let last_commit = "SELECT changes FROM writers WHERE id = ?1";
        vec![
            self.connection.borrow().begin(),
            Statement::new(layout::LOCK, &[]),
            Statement::new(last_commit, &[self.writer_id.as_str().into()]),
        ]
    }

    /// Checks the responses to [`Postgres::opening`], and returns whether the current transaction
    /// has committed already.
    fn read_opening(&self, responses: &mut Responses) -> Result<bool, PgError> {
        let _begin = responses.read()?;
        self.check_identity(responses.read()?.pop())?;

        let Some(last_commit) = responses.read()?.pop() else { return Ok(false) };
        Ok(last_commit.only::<u64>().is_ok_and(|number| number == self.transaction_number.get()))
    }

    fn send(&self, statements: &[Statement]) -> Responses {
        Responses(self.connection.borrow_mut().send(statements).into_iter())
    }

    /// Checks that the cluster hasn't been deleted and recreated since it was opened.
    pub(super) fn check_identity(&self, row: Option<Row>) -> Result<(), PgError> {
        if layout::read_identity(row)? == self.identity {
            return Ok(());
        }
        Err(PgError::Fatal(Error::Deleted(self.endpoint.url.to_string())))
    }

    pub(super) fn send_rollback(&self) {
        // Skip `ROLLBACK` if the connection is closed, because the server has already rolled back.
        let mut connection = self.connection.borrow_mut();
        if connection.is_open() {
            drop(connection.send(&[Statement::new("ROLLBACK", &[])]));
        }
    }

    /// The statements that commit a transaction. They record its sequence number in `writers`, so
    /// that if the response is lost, we can still tell whether it committed.
    pub(super) fn commit_statements(&self) -> Vec<Statement> {
        let record_commit = "INSERT INTO writers (id, changes) VALUES (?1, ?2)
                      ON CONFLICT (id) DO UPDATE SET changes = excluded.changes, at = now()";
        let values = [self.writer_id.as_str().into(), self.transaction_number.get().into()];
        let mut statements = vec![Statement::new(record_commit, &values)];

        // Once per connection, remove the rows that other connections have left behind.
        if self.transaction_number.get() == 1 {
            let clean_up = "DELETE FROM writers WHERE at < now() - INTERVAL '1 day'";
            statements.push(Statement::new(clean_up, &[]));
        }
        statements.push(Statement::new("COMMIT", &[]));
        statements
    }
}
