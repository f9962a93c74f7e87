//! Reads a whole file into memory, up to a size limit.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use zeroize::Zeroizing;

use crate::{own, text};

/// Reads a whole file. For a regular file, the buffer is allocated up front, because reallocating
/// it would leave copies of secrets in memory.
///
/// # Errors
/// If the file can't be read, or is longer than `limit` bytes.
pub fn read_whole(file: File, limit: u64) -> io::Result<Zeroizing<Vec<u8>>> {
    let length = file.metadata()?.len();
    if length > limit {
        return Err(too_long(limit));
    }

    // A pipe's metadata doesn't give its length, so try to read one byte past the limit.
    let mut content = Zeroizing::new(Vec::new());
    content.try_reserve_exact(length as usize + 1)?;
    file.take(limit + 1).read_to_end(&mut content)?;
    if content.len() as u64 > limit {
        return Err(too_long(limit));
    }
    Ok(content)
}

/// The maximum size of a text file, in bytes.
pub const MAX_TEXT_LENGTH: u64 = 1 << 20;

/// Reads a [text] file into a buffer that is zeroized on drop, because it may contain passwords.
///
/// # Errors
/// If the file can't be read, is too long or isn't text.
pub fn read_text(path: &Path) -> io::Result<Zeroizing<String>> {
    read_opened(own::open(path)?)
}

/// Like [`read_text`], but reads a file that is already open.
///
/// # Errors
/// As [`read_text`].
pub fn read_opened(file: File) -> io::Result<Zeroizing<String>> {
    text::text(&read_whole(file, MAX_TEXT_LENGTH)?)
}

fn too_long(limit: u64) -> io::Error {
    io::Error::new(io::ErrorKind::FileTooLarge, format!("it is longer than {limit} bytes"))
}

#[cfg(test)]
mod tests {
    use std::io::{Seek, Write};

    use super::*;

    #[test]
    fn file_is_read_whole_or_rejected_if_over_the_limit() {
        let file = |length: usize| {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(&vec![7; length]).unwrap();
            file.rewind().unwrap();
            file
        };
        for length in [0, 1, 9, 10] {
            assert_eq!(**read_whole(file(length), 10).unwrap(), vec![7; length]);
        }
        for length in [11, 12, 1000] {
            let error = read_whole(file(length), 10).unwrap_err();
            assert_eq!(error.to_string(), "it is longer than 10 bytes");
        }
    }

    #[test]
    fn pipe_is_read_to_the_end_unless_it_exceeds_the_size_limit() {
        let pipe = |length: usize| {
            let (reader, mut writer) = io::pipe().unwrap();
            writer.write_all(&vec![7; length]).unwrap();
            File::from(std::os::fd::OwnedFd::from(reader))
        };
        assert_eq!(**read_whole(pipe(10), 10).unwrap(), [7; 10]);
        assert!(read_whole(pipe(11), 10).is_err());
    }
}
