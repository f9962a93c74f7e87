//! The engine for a cluster that several machines share: a schema in a PostgreSQL database.
//!
//! Round trips to the server may be slow, so there are few: writes are sent with the commit, and
//! queries made in advance are sent with the next request. A connection may break at any time, so a
//! change remembers its queries and writes, and can be repeated.

mod draft;
mod layout;
mod link;
mod options;
mod password;
mod tls;
mod tls_options;
mod url;
mod verifier;

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use super::engine::{Engine, PATIENCE};
use super::value::{Row, Value};
use super::{Contents, Error};
use draft::{Draft, Step};
use link::{Failure, Link, Statement};

pub use url::{FORM, Url};

/// The pause before another attempt.
const PAUSE: Duration = Duration::from_millis(50);

/// The maximum number of steps that a change collects before it sends them.
const MAX_STEPS: usize = 500;

/// The location of a cluster, and the time that its clients wait for each other.
#[derive(Clone)]
pub struct Place {
    url: Url,
    lock_timeout: Duration,
    /// The identity of the cluster, once a connection has found it.
    identity: Option<String>,
}

impl Place {
    /// The location for a URL.
    pub fn new(url: &Url, lock_timeout: Duration) -> Self {
        Self { url: url.clone(), lock_timeout, identity: None }
    }

    /// The location of a cluster that was opened there. A later cluster in the same place is
    /// another one.
    pub fn of(self, cluster: &str) -> Self {
        Self { identity: Some(cluster.to_owned()), ..self }
    }

    /// Connects. The first connection creates the tables if they don't exist.
    pub fn connect(&self) -> Result<Postgres, Error> {
        let mut link = Link::new(&self.url, self.lock_timeout)?;
        let mut name = [0; 16];
        getrandom::fill(&mut name).map_err(|error| Error::Database(error.to_string()))?;
        let name: String = name.iter().map(|byte| format!("{byte:02x}")).collect();
        let identity = match &self.identity {
            None => layout::prepare(&mut link, &self.url, &name).map_err(explain)?,
            Some(first) => layout::identity(&mut link, &self.url)
                .map_err(explain)?
                .filter(|found| found == first)
                .ok_or_else(|| Error::Deleted(self.url.to_string()))?,
        };
        Ok(Postgres {
            place: self.clone(),
            link: RefCell::new(link),
            identity,
            name,
            changes: Cell::new(0),
            is_overtaken: Cell::new(false),
            draft: RefCell::default(),
            ahead: RefCell::default(),
        })
    }

    /// The contents of the cluster, or `None` if there isn't one.
    pub fn contents(&self) -> Result<Option<Contents>, Error> {
        let mut link = Link::new(&self.url, self.lock_timeout)?;
        let count = "SELECT (SELECT count(*) FROM users), (SELECT count(*) FROM keys)";
        let counted = layout::identity(&mut link, &self.url).and_then(|identity| match identity {
            Some(_) => link.transact(&[Statement::new(count, &[])]).map(Some),
            None => Ok(None),
        });
        let Some(answers) = counted.map_err(explain)? else {
            return Ok(None);
        };
        let Row(columns) = answers.into_iter().flatten().next().ok_or(Error::Record)?;
        let columns = &mut columns.into_iter();
        Ok(Some(Contents { users: Row::next(columns)?, keys: Row::next(columns)? }))
    }

    /// Deletes the cluster.
    pub fn delete(&self) -> Result<(), Error> {
        let mut link = Link::new(&self.url, self.lock_timeout)?;
        layout::drop_all(&mut link).map_err(explain)
    }
}

fn explain(failure: Failure) -> Error {
    match failure {
        Failure::Lost(reason) => Error::Unreachable(reason),
        Failure::Undone | Failure::Overtaken => Error::Locked,
        Failure::Refused(error) => error,
    }
}

/// A connection to a cluster in a database.
pub struct Postgres {
    place: Place,
    link: RefCell<Link>,
    /// Distinguishes the cluster from a later one in the same place.
    identity: String,
    /// Distinguishes this connection's changes from those of others.
    name: String,
    /// The number of changes that this connection has begun.
    changes: Cell<u64>,
    /// Whether the last error was caused by another change that came first.
    is_overtaken: Cell<bool>,
    draft: RefCell<Option<Draft>>,
    ahead: RefCell<Ahead>,
}

/// Queries that are sent before their answers are needed.
#[derive(Default)]
struct Ahead {
    /// Whether queries are only collected.
    is_noting: bool,
    noted: Vec<Statement>,
    answered: Vec<(Statement, Vec<Row>)>,
}

impl Postgres {
    /// Repeats an attempt until it succeeds or the lock timeout is over. The first time, a lost
    /// connection is replaced at once, because the server may have closed it while it was unused.
    fn insist<T>(&self, mut attempt: impl FnMut() -> Result<T, Failure>) -> Result<T, Error> {
        let begin = Instant::now();
        let mut is_first = true;
        loop {
            match attempt() {
                Ok(value) => return Ok(value),
                Err(Failure::Lost(_)) if is_first => is_first = false,
                Err(Failure::Lost(_) | Failure::Undone)
                    if begin.elapsed() < self.place.lock_timeout =>
                {
                    std::thread::sleep(PAUSE);
                }
                Err(failure) => {
                    self.is_overtaken.set(matches!(failure, Failure::Overtaken));
                    return Err(explain(failure));
                }
            }
        }
    }

    /// Runs queries within the current change, or in their own transaction.
    fn ask(&self, questions: Vec<Statement>) -> Result<Vec<(Statement, Vec<Row>)>, Error> {
        let mut draft = self.draft.borrow_mut();
        let Some(draft) = draft.as_mut() else {
            let mut all = vec![Statement::new(layout::IDENTIFY, &[])];
            all.extend(questions.iter().cloned());
            let answers = self.insist(|| {
                let mut answers = self.link.borrow_mut().transact(&all)?.into_iter();
                self.check_identity(answers.next().and_then(|mut rows| rows.pop()))?;
                Ok(answers)
            })?;
            return Ok(questions.into_iter().zip(answers).collect());
        };
        let first = draft.steps.len();
        let step = |statement| Step { statement, answer: None, is_question: true };
        draft.steps.extend(questions.into_iter().map(step));
        self.insist(|| self.catch_up(draft, &[]))?;
        let asked = draft.steps[first..].iter();
        Ok(asked
            .map(|step| (step.statement.clone(), step.answer.clone().unwrap_or_default()))
            .collect())
    }
}

impl Engine for Postgres {
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        let question = Statement::new(sql, values);
        let mut ahead = self.ahead.borrow_mut();
        if ahead.is_noting {
            ahead.noted.push(question);
            return Ok(Vec::new());
        }
        if let Some((_, rows)) = ahead.answered.iter().find(|(asked, _)| *asked == question) {
            return Ok(rows.clone());
        }
        let mut questions = std::mem::take(&mut ahead.noted);
        questions.retain(|noted| *noted != question);
        questions.push(question);
        let mut answers = self.ask(questions)?;
        let (_, rows) = answers.pop().ok_or(Error::Record)?;
        ahead.answered.extend(answers);
        Ok(rows)
    }

    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        self.ahead.replace(Ahead::default());
        let statement = Statement::new(sql, values);
        let step = Step { statement, answer: None, is_question: false };
        let mut draft = self.draft.borrow_mut();
        let draft = draft.get_or_insert_default();
        draft.steps.push(step);
        if draft.steps.len() - draft.done < MAX_STEPS {
            return Ok(());
        }
        self.insist(|| self.catch_up(draft, &[]))
    }

    fn execute_alone(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        let patience = self.place.lock_timeout.min(PATIENCE).as_millis().max(1);
        let quick =
            format!("SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = {patience}");
        let statements = [(quick.as_str(), &[][..]), (layout::LOCK, &[]), (sql, values)];
        let statements = statements.map(|(sql, values)| Statement::new(sql, values));
        self.link.borrow_mut().transact(&statements).map(drop).map_err(explain)
    }

    fn count_tables(&self) -> &'static str {
        "SELECT count(*) FROM pg_tables WHERE schemaname = current_schema() AND tablename = ?1"
    }

    fn identity(&self) -> &str {
        &self.identity
    }

    fn begin(&self) -> Result<(), Error> {
        self.changes.set(self.changes.get() + 1);
        self.draft.replace(Some(Draft::default()));
        let noted = self.ahead.take().noted;
        let begun = self.ask(noted);
        if begun.is_err() {
            self.draft.replace(None);
        }
        self.ahead.borrow_mut().answered = begun?;
        Ok(())
    }

    fn commit(&self, _lasts: bool) -> Result<(), Error> {
        self.ahead.replace(Ahead::default());
        let Some(mut draft) = self.draft.take() else { return Ok(()) };
        let outcome = self.insist(|| {
            if !draft.is_open {
                self.catch_up(&mut draft, &[])?;
            }
            if draft.is_committed {
                return Ok(());
            }
            let outcome = self.catch_up(&mut draft, &self.end());
            draft.is_in_doubt = matches!(outcome, Err(Failure::Lost(_)));
            outcome
        });
        match outcome {
            Err(Error::Unreachable(reason)) if draft.is_in_doubt => Err(Error::Uncertain(reason)),
            outcome => outcome,
        }
    }

    fn roll_back(&self) {
        self.ahead.replace(Ahead::default());
        if self.draft.take().is_some_and(|draft| draft.is_open) {
            self.undo();
        }
    }

    fn was_overtaken(&self) -> bool {
        self.is_overtaken.take()
    }

    fn prefetch(&self, questions: &dyn Fn()) {
        self.ahead.borrow_mut().is_noting = true;
        questions();
        self.ahead.borrow_mut().is_noting = false;
    }

    fn forget(&self) {
        self.ahead.replace(Ahead::default());
    }

    fn time(&self) -> Result<Option<u64>, Error> {
        let sql = "SELECT CAST(extract(epoch FROM clock_timestamp()) * 1000 AS BIGINT)";
        self.query(sql, &[])?.into_iter().next().map(Row::only).transpose()
    }
}

/// An error's text with its causes, because the package's own text has only the first.
fn describe(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        text = format!("{text}: {next}");
        cause = next.source();
    }
    text
}
