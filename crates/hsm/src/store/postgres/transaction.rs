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
    pub done: usize,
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

impl Postgres {
    /// Sends the queued statements that the server hasn't executed yet, followed by `end` (the
    /// statements that commit, if any). If the transaction isn't open on the server, begins it and
    /// sends its statements from the start.
    pub(super) fn flush(
        &self,
        transaction: &mut Transaction,
        end: &[Statement],
    ) -> Result<(), PgError> {
        let was_open = std::mem::take(&mut transaction.is_open);
        // If the connection has closed, the open transaction was lost with it.
        if was_open && !self.connection.borrow().is_open() {
            return Err(PgError::Lost(String::from("the server has closed the connection")));
        }
        self.try_flush(transaction, end, was_open).inspect_err(|_| self.send_rollback())
    }

    fn try_flush(
        &self,
        transaction: &mut Transaction,
        end: &[Statement],
        was_open: bool,
    ) -> Result<(), PgError> {
        let mut statements = Vec::new();
        if !was_open {
            transaction.done = 0;
            // Begin the transaction, take the write lock, and then look up which transaction this
            // connection last committed (`changes` holds its sequence number). The lock must come
            // before any query, because a statement sees only data that was committed before it
            // began.
            let last = "SELECT changes FROM writers WHERE id = ?1";
            statements.push(self.connection.borrow().begin());
            statements.push(Statement::new(layout::LOCK, &[]));
            statements.push(Statement::new(last, &[self.writer_id.as_str().into()]));
        }
        // If the response to `COMMIT` was lost, the transaction may have committed. Don't send its
        // statements again until the query above has shown that it didn't.
        let is_in_doubt = !was_open && transaction.is_in_doubt;
        if !is_in_doubt {
            statements.extend(
                transaction.steps[transaction.done..].iter().map(|step| step.statement.clone()),
            );
            statements.extend_from_slice(end);
        }
        let mut results = self.connection.borrow_mut().send(&statements).into_iter();
        let mut next = || results.next().unwrap_or(Err(PgError::RolledBack));
        if !was_open {
            next()?;
            self.check_identity(next()?.pop())?;
            let last = next()?.pop().map(Row::only::<u64>);
            transaction.is_committed =
                matches!(last, Some(Ok(last)) if last == self.transaction_number.get());
        }
        if is_in_doubt {
            transaction.is_in_doubt = false;
            transaction.is_open = !transaction.is_committed;
            if !transaction.is_committed {
                return self.flush(transaction, end);
            }
            self.send_rollback();
            return Ok(());
        }
        for step in &mut transaction.steps[transaction.done..] {
            let result = next()?;
            // A query that is sent again on a retry must return the same rows, or another
            // transaction has changed them. Compare before looking at the next result: a later
            // write that relied on the old rows may have failed, and its error would hide the
            // conflict.
            if step.result.as_ref().is_some_and(|before| *before != result) {
                return Err(PgError::Conflict);
            }
            step.result = step.is_query.then_some(result);
        }
        end.iter().try_for_each(|_| next().map(drop))?;
        transaction.done = transaction.steps.len();
        transaction.is_open = end.is_empty();
        Ok(())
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
    pub(super) fn end(&self) -> Vec<Statement> {
        let number = "INSERT INTO writers (id, changes) VALUES (?1, ?2)
                      ON CONFLICT (id) DO UPDATE SET changes = excluded.changes, at = now()";
        let values = [self.writer_id.as_str().into(), self.transaction_number.get().into()];
        let mut end = vec![Statement::new(number, &values)];
        if self.transaction_number.get() == 1 {
            let old = "DELETE FROM writers WHERE at < now() - INTERVAL '1 day'";
            end.push(Statement::new(old, &[]));
        }
        end.push(Statement::new("COMMIT", &[]));
        end
    }
}
