//! Tracks this process's open SQLite connections, so that a forked child can close the ones it
//! inherits. SQLite assumes that the child holds the parent's locks as long as any inherited
//! connection is open, even one that belonged to another thread.
#![allow(unsafe_code)]

use std::mem::ManuallyDrop;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use rusqlite::{Connection, ffi};

use super::Error;
use crate::forks;

static OPEN: Mutex<List> = Mutex::new(List { process: 0, connections: Vec::new() });

/// The number of times that [`close_inherited`] has closed all connections. A connection from an
/// earlier generation is no longer open. Comparing process IDs wouldn't be enough, because a
/// descendant can be given the ID of the exited process that opened the connection.
static GENERATION: AtomicU64 = AtomicU64::new(0);

struct List {
    /// The ID of the process that opened the connections.
    process: u32,
    /// Each connection, with its database file's device and inode numbers if it is on disk.
    connections: Vec<(RawHandle, Option<(u64, u64)>)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct RawHandle(*mut ffi::sqlite3);

// SAFETY: the address is dereferenced only to close a connection that no thread uses any more.
unsafe impl Send for RawHandle {}

/// An SQLite connection that is listed in `OPEN`. Access goes through [`Registered::get`], because
/// in a forked child, [`close_inherited`] frees the connection while this value may still exist.
pub struct Registered {
    connection: ManuallyDrop<Connection>,
    process: u32,
    generation: u64,
}

impl Registered {
    /// Registers `connection`. `file` is the device and inode of its database, if it is on disk.
    pub fn new(connection: Connection, file: Option<(u64, u64)>) -> Self {
        let mut open = lock_registry();
        open.connections.push((raw_handle(&connection), file));
        let generation = GENERATION.load(Ordering::Relaxed);
        Self { connection: ManuallyDrop::new(connection), process: open.process, generation }
    }

    /// Returns the connection. Fails in a forked child, which must not use its parent's connection.
    pub fn get(&self) -> Result<&Connection, Error> {
        if self.is_own() {
            return Ok(&self.connection);
        }
        Err(Error::Database(String::from("this process has inherited the connection")))
    }

    fn is_own(&self) -> bool {
        self.process == forks::process() && self.generation == GENERATION.load(Ordering::Relaxed)
    }
}

impl Drop for Registered {
    fn drop(&mut self) {
        // Don't drop a connection that was inherited through `fork`. `close_inherited` closes
        // those.
        if !self.is_own() {
            return;
        }

        let closed_handle = raw_handle(&self.connection);
        // SAFETY: nobody uses the field after this.
        unsafe { ManuallyDrop::drop(&mut self.connection) };

        // Remove just one matching entry from `OPEN`. Another thread may already have registered a
        // new connection at the address that was just freed.
        let mut registry = lock_registry();
        if let Some(index) =
            registry.connections.iter().position(|(handle, _)| *handle == closed_handle)
        {
            registry.connections.remove(index);
        }
    }
}

fn lock_registry() -> MutexGuard<'static, List> {
    OPEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether this process has a connection open to the file with this device and inode.
pub fn has(file: (u64, u64)) -> bool {
    lock_registry().connections.iter().any(|(_, known)| *known == Some(file))
}

fn raw_handle(connection: &Connection) -> RawHandle {
    // SAFETY: the connection is open. The pointer is only compared with other pointers, except in a
    // forked child, where `close_inherited` uses it to close the connection.
    RawHandle(unsafe { connection.handle() })
}

/// Closes the connections that this process has inherited. Call it before opening a database.
///
/// # Errors
/// Fails if this process was forked by a signal handler that interrupted a call into kmu. Locks
/// inside SQLite might then never be released.
pub fn close_inherited() -> Result<(), Error> {
    if forks::is_torn() {
        return Err(Error::Database(String::from(
            "a signal handler has made this process by fork() while its thread was using the \
             cluster: make it outside of signal handlers, or call exec() in it",
        )));
    }

    let process = forks::process();
    let mut registry = lock_registry();
    if registry.process == process {
        return Ok(());
    }

    registry.process = process;
    GENERATION.fetch_add(1, Ordering::Relaxed);
    for (RawHandle(connection), _) in registry.connections.drain(..) {
        // SAFETY: the process forked while no thread was inside SQLite (see `forks`), so the
        // child's copy of the connection is consistent. No thread in the child is using it.
        // `GENERATION` was incremented above, so `Registered` will neither hand out nor drop this
        // connection.
        unsafe {
            // Closing the last connection would checkpoint and delete the WAL, which the parent
            // still uses.
            let no_checkpoint = ffi::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE;
            let enable: std::ffi::c_int = 1;
            let no_output = null_mut::<std::ffi::c_int>();
            if ffi::sqlite3_db_config(connection, no_checkpoint, enable, no_output)
                != ffi::SQLITE_OK
            {
                // Leak the connection rather than risk that.
                continue;
            }

            // SQLite closes a connection only once its statements are finalized.
            loop {
                let statement = ffi::sqlite3_next_stmt(connection, null_mut());
                if statement.is_null() {
                    break;
                }
                ffi::sqlite3_finalize(statement);
            }
            ffi::sqlite3_close(connection);
        }
    }
    Ok(())
}
