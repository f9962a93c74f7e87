//! Reads SQLite's WAL index header. The header is in shared memory and changes with every commit,
//! so it reveals whether the database has changed without taking a lock.
#![allow(unsafe_code)]

use std::ffi::{c_int, c_void};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU32, Ordering};

use rusqlite::{Connection, ffi};

/// The header as 32-bit words, which include a commit counter, the WAL's size and checksums.
pub type Header = [u32; 12];

/// The size of a WAL index region in bytes (`WALINDEX_PGSZ` in SQLite).
const REGION_SIZE: c_int = 32_768;

/// Reads the header. Returns `None` if the database has no WAL index, or doesn't have one yet.
pub fn header(connection: &Connection) -> Option<Header> {
    let mut file: *mut ffi::sqlite3_file = null_mut();
    let mut region: *mut c_void = null_mut();

    // SAFETY: the connection is open, and `sqlite3_file_control` sets `file` to its database file.
    // `xShmMap` sets `region` to the first region of the WAL index, or to null if there is none
    // yet. Both pointers are valid until the connection is closed, and this function doesn't keep
    // them. Other processes write to the region, so it is read as atomic values.
    unsafe {
        let handle = connection.handle();
        let file_out = (&raw mut file).cast();
        let name = c"main".as_ptr();
        if ffi::sqlite3_file_control(handle, name, ffi::SQLITE_FCNTL_FILE_POINTER, file_out)
            != ffi::SQLITE_OK
        {
            return None;
        }

        let methods = file.as_ref()?.pMethods.as_ref()?;
        // `xShmMap` exists only in version 2 and later of `sqlite3_io_methods`.
        if methods.iVersion < 2 {
            return None;
        }
        let map_region = methods.xShmMap?;

        let first_region = 0;
        let do_not_extend = 0;
        // The return code can be ignored: an error leaves `region` null, which is checked next.
        map_region(file, first_region, REGION_SIZE, do_not_extend, &raw mut region);
        let words = region.cast::<[AtomicU32; 12]>().as_ref()?;
        Some(words.each_ref().map(|word| word.load(Ordering::Acquire)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_of_the_wal_index_changes_whenever_another_connection_commits() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Connection::open(directory.path().join("database")).unwrap();
        let (reader, writer) = (open(), open());
        writer.pragma_update(None, "journal_mode", "WAL").unwrap();
        writer.execute_batch("CREATE TABLE numbers (number)").unwrap();
        let count = || reader.query_row("SELECT count(*) FROM numbers", [], |row| row.get(0));
        let mut last = None;
        for number in 0..100 {
            assert_eq!(count(), Ok(number));
            let header = header(&reader);
            assert!(header.is_some() && header != last);
            assert_eq!(super::header(&reader), header);
            last = header;
            writer.execute("INSERT INTO numbers VALUES (1)", []).unwrap();
            if number == 50 {
                writer.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(())).unwrap();
            }
        }
    }

    #[test]
    fn in_memory_database_has_no_wal_index() {
        assert_eq!(header(&Connection::open_in_memory().unwrap()), None);
    }
}
