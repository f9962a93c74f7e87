//! POSIX calls that have no safe wrappers, for example because they take descriptor numbers that
//! may be closed, or use C structs. Unlike `/proc`, they also work on macOS.

use std::ffi::c_int;
use std::fs::File;
use std::mem::MaybeUninit;
use std::os::fd::{FromRawFd, RawFd};
use std::os::unix::process::CommandExt;
use std::process::Command;

/// The number of descriptors to scan if `/dev/fd` is missing. The system's own limit can be as high
/// as a billion.
const MAX_DESCRIPTORS: RawFd = 65_536;

/// Whether a signal is ignored, as SIGHUP is under `nohup`.
#[must_use]
pub fn is_ignored(signal: c_int) -> bool {
    let mut action = MaybeUninit::<libc::sigaction>::zeroed();
    // SAFETY: the new action is null, so the call changes nothing and only writes to `action`.
    let result = unsafe { libc::sigaction(signal, std::ptr::null(), action.as_mut_ptr()) };
    // SAFETY: `action` started out zeroed, which is a valid `sigaction`, so it is initialized even
    // if the call failed.
    result == 0 && unsafe { action.assume_init() }.sa_sigaction == libc::SIG_IGN
}

/// Makes a command start in a session and process group of its own, without a terminal.
pub fn start_in_new_session(command: &mut Command) {
    // SAFETY: the closure runs between fork and exec. It calls only the async-signal-safe `setsid`,
    // which takes no arguments, and reads `errno`.
    unsafe {
        command.pre_exec(|| match libc::setsid() {
            -1 => Err(std::io::Error::last_os_error()),
            _ => Ok(()),
        });
    }
}

/// Duplicates a descriptor if the process inherited it and it is open for writing. Files that
/// kmu opened itself don't qualify, because they are close-on-exec.
#[must_use]
pub fn inherited_output(descriptor: RawFd) -> Option<File> {
    let fcntl = |command| {
        // SAFETY: none of the three commands used below takes a pointer or modifies the descriptor.
        // They fail if it is closed.
        let result = unsafe { libc::fcntl(descriptor, command, 0) };
        if result < 0 { None } else { Some(result) }
    };

    let is_inherited = fcntl(libc::F_GETFD)? & libc::FD_CLOEXEC == 0;
    let access = fcntl(libc::F_GETFL)? & libc::O_ACCMODE;
    if !is_inherited || !matches!(access, libc::O_WRONLY | libc::O_RDWR) {
        return None;
    }

    let copy = fcntl(libc::F_DUPFD_CLOEXEC)?;
    // SAFETY: `copy` was just created, so nothing else owns it.
    Some(unsafe { File::from_raw_fd(copy) })
}

/// The device and inode of the file behind a descriptor, or `None` if the descriptor is closed.
#[must_use]
#[allow(clippy::unnecessary_cast, reason = "the fields' types depend on the platform")]
pub fn identity(descriptor: RawFd) -> Option<(u64, u64)> {
    let mut status = MaybeUninit::<libc::stat>::zeroed();
    // SAFETY: the call only writes to `status`, and fails if the descriptor is closed.
    let result = unsafe { libc::fstat(descriptor, status.as_mut_ptr()) };
    // SAFETY: an all-zero `stat` is valid.
    let status = unsafe { status.assume_init() };
    if result == 0 { Some((status.st_dev as u64, status.st_ino as u64)) } else { None }
}

/// Whether the process has the file with this device and inode open. This doesn't open or close the
/// file, which would release the process's locks on it.
pub(crate) fn is_open(file: (u64, u64)) -> bool {
    let refers_to_file = |descriptor| identity(descriptor) == Some(file);
    match std::fs::read_dir("/dev/fd") {
        Ok(entries) => entries
            // Other threads may close descriptors meanwhile, so skip entries that can't be read.
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
            .any(refers_to_file),
        Err(_) => (0..MAX_DESCRIPTORS).any(refers_to_file),
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd;

    use kmu_cluster_setup::own;

    use super::*;

    #[test]
    fn rust_programs_ignore_sigpipe_but_not_sigkill() {
        assert!(is_ignored(libc::SIGPIPE));
        assert!(!is_ignored(libc::SIGKILL) && !is_ignored(-1));
    }

    #[test]
    fn file_is_reported_as_open_until_its_descriptor_is_closed() {
        let (file, path) = tempfile::NamedTempFile::new().unwrap().into_parts();
        let expected = own::identity(&path).unwrap();
        assert_eq!(identity(file.as_raw_fd()), Some(expected));
        assert!(is_open(expected));
        drop(file);
        assert!(!is_open(expected));
    }

    #[test]
    fn descriptor_that_was_not_inherited_cannot_be_used_for_output() {
        let own = tempfile::tempfile().unwrap();
        for descriptor in [own.as_raw_fd(), -1, RawFd::MAX] {
            assert!(inherited_output(descriptor).is_none(), "{descriptor}");
        }
    }
}
