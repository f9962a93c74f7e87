//! The library must cope with a host process that forks, closes descriptors, crashes or unloads it,
//! and with users and keys that disappear while they are in use.

use std::fs::File;
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::ptr::{null, null_mut};
use std::thread;
use std::time::Duration;

use crate::child::{command_in, run};
use crate::library::{self, CURVE, Library, call, mechanism};
use cryptoki_sys::*;
use kmu_cluster_setup::Options;
use kmu_hsm::user::LoginType;

crate::child::programs![
    delete_logged_in_users,
    switch_user_with_pending_output,
    change_key_with_pending_output,
    delete_user,
    load_other_library_first,
    load_other_library_last,
    log_to_unread_fifo,
    log_to_full_then_closed_stderr,
    generate_pair_on_small_stack,
    call_before_initialize,
    sign_in_threads,
    sign_in_parent_and_child,
    fork_while_threads_sign,
    fork_with_an_empty_environment,
    close_all_descriptors,
    unload_before_thread_exits,
    initialize_in_two_threads,
    generate_pair_and_crash,
    count_keys
];

/// Runs a program on a new cluster, and returns the number of keys afterwards.
fn count_keys_after(program: impl Fn()) -> String {
    let directory = tempfile::tempdir().unwrap();
    run(program, directory.path(), "");
    run(count_keys, directory.path(), "")
}

#[test]
fn parent_and_child_can_both_use_the_library_after_fork() {
    // The parent and the child each generate two key pairs, which makes 8 keys. The child generates
    // its second pair after the parent has called `C_Finalize`.
    assert_eq!(count_keys_after(sign_in_parent_and_child), "8");
}

#[test]
fn fork_while_other_threads_sign_does_not_hang_the_child() {
    assert_eq!(count_keys_after(fork_while_threads_sign), "2");
}

#[test]
fn a_child_whose_environment_is_empty_uses_the_same_cluster() {
    assert_eq!(count_keys_after(fork_with_an_empty_environment), "4");
}

/// The library also must not write to the files that reuse those descriptors.
#[test]
fn keys_survive_if_the_application_closes_all_file_descriptors() {
    assert_eq!(count_keys_after(close_all_descriptors), "2");
}

#[test]
fn threads_share_session_keys() {
    // Four threads each generate ten token key pairs, which leaves 80 keys.
    assert_eq!(count_keys_after(sign_in_threads), "80");
}

#[test]
fn another_user_can_log_in_after_the_current_user_is_deleted() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(run(delete_logged_in_users, directory.path(), ""), "done");
}

fn delete_logged_in_users() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    let home = std::env::var_os("HOME").unwrap();
    let log_in = |pin: &str| {
        let length = pin.len().try_into().unwrap();
        call!(library, C_Login(session, CKU_USER, pin.as_ptr().cast_mut(), length))
    };
    let log_in_and_delete = |pin: &str| {
        assert_eq!(log_in(pin), CKR_OK);
        let (name, _) = pin.split_once(':').unwrap();
        std::fs::write(Path::new(&home).join("deleted"), name).unwrap();
        run(delete_user, Path::new(&home), "");
    };
    for (pin, notices) in [("alice:example_pwd", true), ("bob:example_pwd", false)] {
        log_in_and_delete(pin);
        if notices {
            let mut info = CK_SESSION_INFO::default();
            let begun = call!(library, C_FindObjectsInit(session, null_mut(), 0));
            assert_eq!(begun, CKR_USER_NOT_LOGGED_IN);
            assert_eq!(call!(library, C_GetSessionInfo(session, &mut info)), CKR_OK);
            assert_eq!(info.state, CKS_RW_PUBLIC_SESSION);
        }
    }
    log_in_and_delete("example_user:example_pwd");
    assert_eq!(call!(library, C_CloseSession(session)), CKR_OK);
    println!("\nhost: done");
}

#[test]
fn cached_output_is_not_returned_after_a_different_user_logs_in() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(run(switch_user_with_pending_output, directory.path(), ""), "done");
}

const YES: &[u8] = &[CK_TRUE];

/// Operations that returned `CKR_BUFFER_TOO_SMALL`, so the library still holds their results.
struct PendingOperations {
    library: Library,
    session: CK_SESSION_HANDLE,
    key: CK_OBJECT_HANDLE,
    encrypted: Vec<u8>,
}

impl PendingOperations {
    fn begin(library: Library, session: CK_SESSION_HANDLE) -> Self {
        let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
        let kind = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type), (CKA_VALUE, &[5; 32])];
        let uses = [CKA_ENCRYPT, CKA_DECRYPT, CKA_WRAP, CKA_EXTRACTABLE].map(|use_| (use_, YES));
        let key = library.create(session, &[&kind[..], &uses].concat()).unwrap();
        let mut cbc_parameter = [7_u8; 16];
        let mut cbc = mechanism(CKM_AES_CBC_PAD, &mut cbc_parameter);
        let encrypted = library.encrypt(session, cbc, key, b"a secret").unwrap();
        assert_eq!(call!(library, C_DecryptInit(session, &mut cbc, key)), CKR_OK);
        let waiting = Self { library, session, key, encrypted };
        assert_eq!(waiting.decrypt(1), CKR_BUFFER_TOO_SMALL);
        assert_eq!(waiting.wrap(1), CKR_BUFFER_TOO_SMALL);
        assert_eq!(call!(library, C_FindObjectsInit(session, null_mut(), 0)), CKR_OK);
        waiting
    }

    fn decrypt(&self, mut room: CK_ULONG) -> CK_RV {
        let (data, mut text) = (self.encrypted.as_ptr().cast_mut(), [0; 64]);
        let (length, text) = (self.encrypted.len().try_into().unwrap(), text.as_mut_ptr());
        call!(self.library, C_Decrypt(self.session, data, length, text, &mut room))
    }

    fn wrap(&self, mut room: CK_ULONG) -> CK_RV {
        // 0x8000_216f is the vendor mechanism `CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD`.
        let (mut how, mut wrapped) = (mechanism(0x8000_216f, &mut [0_u8; 0]), [0; 64]);
        let (key, wrapped) = (self.key, wrapped.as_mut_ptr());
        call!(self.library, C_WrapKey(self.session, &mut how, key, key, wrapped, &mut room))
    }

    fn find(&self) -> CK_RV {
        let (mut found, mut count) = (0, 0);
        call!(self.library, C_FindObjects(self.session, &mut found, 1, &mut count))
    }
}

fn switch_user_with_pending_output() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    let home = std::env::var_os("HOME").unwrap();
    let log_in = |pin: &str| {
        let length = pin.len().try_into().unwrap();
        let pin = pin.as_ptr().cast_mut();
        assert_eq!(call!(library, C_Login(session, CKU_USER, pin, length)), CKR_OK);
    };
    let gone = [CKR_OPERATION_NOT_INITIALIZED; 2];
    for is_deleted in [false, true] {
        log_in("alice:example_pwd");
        let waiting = PendingOperations::begin(library, session);
        if is_deleted {
            std::fs::write(Path::new(&home).join("deleted"), "alice").unwrap();
            run(delete_user, Path::new(&home), "");
            assert_eq!(waiting.decrypt(64), CKR_USER_NOT_LOGGED_IN);
        } else {
            assert_eq!(call!(library, C_Logout(session)), CKR_OK);
        }
        assert_eq!([waiting.decrypt(64), waiting.find()], gone);
        assert_eq!(waiting.wrap(64), CKR_USER_NOT_LOGGED_IN);
        log_in("bob:example_pwd");
        assert_eq!([waiting.decrypt(64), waiting.find()], gone);
        assert_eq!(waiting.wrap(64), CKR_WRAPPING_KEY_HANDLE_INVALID);
        assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    }
    println!("\nhost: done");
}

#[test]
fn retrying_with_a_larger_buffer_fails_if_the_key_is_no_longer_usable() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(run(change_key_with_pending_output, directory.path(), "standard"), "done");
}

fn change_key_with_pending_output() {
    let (library, session) = Library::begin();
    let other = library.open_session();
    let waiting = PendingOperations::begin(library, session);
    let mut hidden = library::attributes(&[(CKA_EXTRACTABLE, &[CK_FALSE])]);
    let place = hidden.as_mut_ptr();
    assert_eq!(call!(library, C_SetAttributeValue(other, waiting.key, place, 1)), CKR_OK);
    assert_eq!(waiting.wrap(64), CKR_KEY_UNEXTRACTABLE);
    assert_eq!(call!(library, C_DestroyObject(other, waiting.key)), CKR_OK);
    assert_eq!(waiting.decrypt(64), CKR_KEY_HANDLE_INVALID);
    assert_eq!(waiting.decrypt(64), CKR_OPERATION_NOT_INITIALIZED);
    println!("\nhost: done");
}

/// Deletes a crypto user, as an admin tool might while the application runs. The user's name is
/// read from `$HOME/deleted`.
fn delete_user() {
    let home = std::env::var_os("HOME").unwrap();
    let name = std::fs::read_to_string(Path::new(&home).join("deleted")).unwrap();
    let opened = kmu_cluster_setup::open(Options::from_environment().unwrap()).unwrap();
    let mut session = opened.cluster.session().unwrap();
    let officer = LoginType::CryptoOfficer;
    let request = session.begin_without_fault().log_in(officer, "admin", "admin_pwd");
    request.into_result().unwrap();
    for node in opened.cluster.nodes() {
        let mut session = session.companion(node).unwrap();
        let deleted = session.begin_without_fault().delete_user(LoginType::CryptoUser, &name);
        deleted.into_result().unwrap();
    }
}

#[test]
fn thread_can_exit_after_the_library_is_unloaded() {
    assert_eq!(count_keys_after(unload_before_thread_exits), "2");
}

/// The functions of PKCS #11 2.40, in the order of `CK_FUNCTION_LIST`.
const FUNCTIONS: &str = "Initialize Finalize GetInfo GetFunctionList GetSlotList GetSlotInfo \
    GetTokenInfo GetMechanismList GetMechanismInfo InitToken InitPIN SetPIN OpenSession CloseSession \
    CloseAllSessions GetSessionInfo GetOperationState SetOperationState Login Logout CreateObject \
    CopyObject DestroyObject GetObjectSize GetAttributeValue SetAttributeValue FindObjectsInit \
    FindObjects FindObjectsFinal EncryptInit Encrypt EncryptUpdate EncryptFinal DecryptInit Decrypt \
    DecryptUpdate DecryptFinal DigestInit Digest DigestUpdate DigestKey DigestFinal SignInit Sign \
    SignUpdate SignFinal SignRecoverInit SignRecover VerifyInit Verify VerifyUpdate VerifyFinal \
    VerifyRecoverInit VerifyRecover DigestEncryptUpdate DecryptDigestUpdate SignEncryptUpdate \
    DecryptVerifyUpdate GenerateKey GenerateKeyPair WrapKey UnwrapKey DeriveKey SeedRandom \
    GenerateRandom GetFunctionStatus CancelFunction WaitForSlotEvent";

#[test]
fn library_exposes_its_own_functions_when_a_second_copy_is_loaded() {
    check_coexistence_with(&kmu_test_support::library_path());
}

#[test]
#[ignore = "needs softhsm2"]
fn library_exposes_its_own_functions_when_softhsm2_is_also_loaded() {
    check_coexistence_with(Path::new("/usr/lib/softhsm/libsofthsm2.so"));
}

fn check_coexistence_with(other: &Path) {
    let home = || {
        let directory = tempfile::tempdir().unwrap();
        std::fs::copy(other, directory.path().join("other.so")).unwrap();
        directory
    };
    assert_eq!(run(load_other_library_first, home().path(), ""), "68 functions");
    assert_eq!(run(load_other_library_last, home().path(), ""), "68 functions");
}

fn load_other_library_first() {
    load_with_other_library(true);
}

fn load_other_library_last() {
    load_with_other_library(false);
}

/// Checks that kmu's function list points to its own functions when another library is loaded with
/// `RTLD_GLOBAL`. If `is_first` is set, the other library is loaded before kmu's library.
fn load_with_other_library(is_first: bool) {
    let other = Path::new(&std::env::var_os("HOME").unwrap()).join("other.so");
    let other = std::ffi::CString::new(other.to_str().unwrap()).unwrap();
    let load_other = || {
        // SAFETY: the path is a C string, and names a known library whose initializers are
        // harmless.
        let handle = unsafe { libc::dlopen(other.as_ptr(), libc::RTLD_NOW | libc::RTLD_GLOBAL) };
        assert!(!handle.is_null());
    };
    if is_first {
        load_other();
    }
    let library = Library::load();
    if !is_first {
        load_other();
    }
    let (own, session) = (library.initialize(), library.log_in());
    assert_eq!((own, library.count(session)), (CKR_OK, 0));
    // The first field of the list is the version, so the functions start at index 1.
    let list = std::ptr::from_ref(library.functions).cast::<*const std::ffi::c_void>();
    let mut count = 0;
    for (at, name) in (1..).zip(FUNCTIONS.split(' ')) {
        let name = std::ffi::CString::new(format!("C_{name}")).unwrap();
        // SAFETY: `name` is a C string. `at` is in bounds, because `list` has one function pointer
        // for each name in `FUNCTIONS`.
        let (named, listed) =
            unsafe { (libc::dlsym(library.handle, name.as_ptr()), list.add(at).read()) };
        assert!(!named.is_null() && std::ptr::eq(named, listed), "{name:?}");
        count += 1;
    }
    println!("\nhost: {count} functions");
}

#[test]
fn logging_to_an_unread_pipe_does_not_block_or_kill_the_application() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(run(log_to_unread_fifo, directory.path(), ""), "done");
    let file = r#"{ "clusters": [{}], "logging": { "log_type": "term", "log_level": "debug" } }"#;
    std::fs::write(directory.path().join("cloudhsm-pkcs11.cfg"), file).unwrap();
    assert_eq!(run(log_to_full_then_closed_stderr, directory.path(), ""), "done");
}

fn log_to_unread_fifo() {
    let pipe = Path::new(&std::env::var_os("HOME").unwrap()).join("log");
    let name = std::ffi::CString::new(pipe.to_str().unwrap()).unwrap();
    // SAFETY: `name` is a C string, and no other thread reads the environment.
    unsafe {
        assert_eq!(libc::mkfifo(name.as_ptr(), 0o600), 0);
        std::env::set_var("KMU_PKCS11_LOG", &pipe);
    }
    let (library, session) = Library::begin();
    assert_eq!(library.count(session), 0);
    println!("\nhost: done");
}

fn log_to_full_then_closed_stderr() {
    let (reader, writer) = std::io::pipe().unwrap();
    // SAFETY: this process owns both descriptors. `SIG_DFL` installs no handler: as in most
    // programs, a write to a closed pipe then kills the process.
    unsafe {
        assert_eq!(libc::dup2(writer.as_raw_fd(), 2), 2);
        libc::signal(libc::SIGPIPE, libc::SIG_DFL);
    }
    let (library, session) = Library::begin();
    // Log more than the pipe's capacity of 64 KiB.
    for _ in 0..1000 {
        assert_eq!(library.count(session), 0);
    }
    drop(reader);
    assert_eq!(library.count(session), 0);
    println!("\nhost: done");
}

#[test]
fn ml_dsa_key_generation_works_on_a_small_stack() {
    assert_eq!(count_keys_after(generate_pair_on_small_stack), "2");
}

fn generate_pair_on_small_stack() {
    let (library, session) = Library::begin();
    // This is musl's default stack size for threads.
    let thread = thread::Builder::new().stack_size(128 << 10).spawn(move || {
        // Generate an ML-DSA-87 key pair (parameter set 3). 0x8000_061d is
        // `CKA_CLOUDHSM_PARAMETER_SET`, and 0x8000_001c is `CKM_CLOUDHSM_ML_DSA_KEY_PAIR_GEN`.
        let set = CK_ULONG::to_ne_bytes(3);
        let template = [(0x8000_061d, &set[..]), (CKA_TOKEN, YES)];
        let library = library;
        library.generate_pair(session, 0x8000_001c, &template, &template)
    });
    thread.unwrap().join().unwrap().unwrap();
}

#[test]
fn unsupported_functions_report_that_the_library_is_not_yet_initialized() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(run(call_before_initialize, directory.path(), ""), "0x120");
    assert_eq!(run(call_before_initialize, directory.path(), "standard"), "0x7");
}

fn call_before_initialize() {
    let library = Library::load();
    let mut slot = 0;
    let call_both = || {
        let waited = call!(library, C_WaitForSlotEvent(0, &mut slot, null_mut()));
        (waited, call!(library, C_InitToken(0, null_mut(), 0, null_mut())))
    };
    let mut call_both = call_both;
    assert_eq!(call_both(), (CKR_CRYPTOKI_NOT_INITIALIZED, CKR_CRYPTOKI_NOT_INITIALIZED));
    assert_eq!(library.initialize(), CKR_OK);
    assert_eq!(call_both(), (CKR_FUNCTION_NOT_SUPPORTED, CKR_FUNCTION_NOT_SUPPORTED));
    let mut seed = [1];
    let closed = call!(library, C_SeedRandom(0, seed.as_mut_ptr(), 1));
    assert_eq!(closed, CKR_SESSION_HANDLE_INVALID);
    let session = library.open_session();
    let missing = call!(library, C_SeedRandom(session, null_mut(), 1));
    println!("\nhost: {missing:#x}");
}

#[test]
fn only_one_of_two_concurrent_c_initialize_calls_succeeds() {
    assert_eq!(count_keys_after(initialize_in_two_threads), "0");
}

#[test]
fn generated_key_survives_an_application_crash() {
    let home = tempfile::tempdir().unwrap();
    let crashed = command_in(generate_pair_and_crash, home.path(), "").output().unwrap();
    assert_eq!(crashed.status.signal(), Some(libc::SIGKILL), "{crashed:?}");
    assert_eq!(run(count_keys, home.path(), ""), "2");
}

/// Generates a session key pair, and returns the private key.
fn generate_session_pair(library: Library, session: CK_SESSION_HANDLE) -> CK_OBJECT_HANDLE {
    let private = [(CKA_SIGN, [CK_TRUE].as_slice())];
    let public = [(CKA_EC_PARAMS, CURVE.as_slice())];
    library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &public, &private).unwrap()
}

fn sign_in_threads() {
    let (library, session) = Library::begin();
    let key = generate_session_pair(library, session);
    let threads = [(); 4].map(|()| {
        thread::spawn(move || {
            let session = library.open_session();
            for _ in 0..10 {
                let own = generate_session_pair(library, session);
                for key in [key, key, own, key] {
                    library.sign(session, key);
                }
                library.make_pair(session).unwrap();
            }
        })
    });
    for thread in threads {
        thread.join().unwrap();
    }
}

/// Runs `child` in a forked process, and returns its process ID.
fn fork(child: impl FnOnce()) -> libc::pid_t {
    // SAFETY: the child only runs the closure, and then calls `_exit` without returning.
    unsafe {
        let process = libc::fork();
        assert_ne!(process, -1, "fork failed: {}", std::io::Error::last_os_error());
        if process == 0 {
            let done = std::panic::catch_unwind(std::panic::AssertUnwindSafe(child));
            libc::_exit(i32::from(done.is_err()));
        }
        process
    }
}

/// Waits for a child, and asserts that it exits with status 0.
fn wait_for_success(process: libc::pid_t) {
    let mut status = -1;
    // SAFETY: `status` is a local variable, valid for writes.
    assert_eq!(unsafe { libc::waitpid(process, &mut status, 0) }, process);
    assert_eq!(status, 0, "the child has failed");
}

fn sign_in_parent_and_child() {
    let (library, session) = Library::begin();
    let key = library.make_pair(session).unwrap();
    let (reader, writer) = std::io::pipe().unwrap();
    let (from_child, to_parent) = std::io::pipe().unwrap();
    let child = fork(|| {
        // SAFETY: the child exits without dropping `writer`, so the descriptor is only closed once.
        unsafe { libc::close(writer.as_raw_fd()) };
        assert_eq!(call!(library, C_Logout(session)), CKR_CRYPTOKI_NOT_INITIALIZED);
        assert_eq!(library.initialize(), CKR_OK);
        let session = library.log_in();
        let key = library.make_pair(session).unwrap();
        let signature = library.sign(session, key);
        std::io::Write::write_all(&mut &to_parent, &signature).unwrap();
        // The parent closes its end when it has finalized the library.
        assert_eq!(std::io::Read::read(&mut &reader, &mut [0]).unwrap(), 0);
        library.make_pair(session).unwrap();
    });
    let mut signature = [0; 64];
    std::io::Read::read_exact(&mut &from_child, &mut signature).unwrap();
    assert_ne!(library.sign(session, key)[..32], signature[..32]);
    library.make_pair(session).unwrap();
    assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
    drop(writer);
    wait_for_success(child);
}

fn fork_while_threads_sign() {
    let (library, session) = Library::begin();
    let key = library.make_pair(session).unwrap();
    let flags = CKF_SERIAL_SESSION;
    for _ in 0..3 {
        thread::spawn(move || {
            // Capture the whole struct, which is `Send`, rather than its fields.
            let library = library;
            let mut own = 0;
            let slot = 0x2000_0000_0000_0001;
            let opened = call!(library, C_OpenSession(slot, flags, null_mut(), None, &mut own));
            assert_eq!(opened, CKR_OK);
            loop {
                library.sign(own, key);
            }
        });
    }
    for _ in 0..60 {
        wait_for_success(fork(|| assert_eq!(library.initialize(), CKR_OK)));
    }
}

fn fork_with_an_empty_environment() {
    let (library, session) = Library::begin();
    library.make_pair(session).unwrap();
    wait_for_success(fork(|| {
        // SAFETY: the child has one thread.
        unsafe { std::env::vars_os().for_each(|(name, _)| std::env::remove_var(name)) };
        assert_eq!(library.initialize(), CKR_OK);
        let session = library.log_in();
        library.make_pair(session).unwrap();
    }));
}

fn close_all_descriptors() {
    let (library, session) = Library::begin();
    library.make_pair(session).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("own");
    // SAFETY: this deliberately closes descriptors that the library owns, as daemons do.
    (3..=100).for_each(|file| _ = unsafe { libc::close(file) });
    let own: Vec<_> = (3..20).map(|_| File::create(&path).unwrap()).collect();
    assert!(library.make_pair(session).is_err());
    assert_eq!(path.metadata().unwrap().len(), 0);
    // Leak the files, so that their descriptors can't be closed twice.
    own.into_iter().for_each(std::mem::forget);
    let _ = call!(library, C_Finalize(null_mut()));
    // SAFETY: standard output is open, and the `File` is leaked, so it never closes the descriptor.
    let output = unsafe { File::from_raw_fd(1) };
    assert_eq!(output.as_raw_fd(), 1);
    std::mem::forget(output);
    assert_eq!(path.metadata().unwrap().len(), 0);
}

fn unload_before_thread_exits() {
    let (sender, receiver) = std::sync::mpsc::channel();
    let (unloaded, wait) = std::sync::mpsc::channel::<()>();
    let user = thread::spawn(move || {
        let (library, session) = Library::begin();
        library.make_pair(session).unwrap();
        assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
        sender.send(library).unwrap();
        wait.recv().unwrap();
    });
    let library = receiver.recv().unwrap();
    // SAFETY: no thread calls into the library after this point.
    assert_eq!(unsafe { libc::dlclose(library.handle) }, 0);
    unloaded.send(()).unwrap();
    user.join().unwrap();
}

fn initialize_in_two_threads() {
    let library = Library::load();
    for _ in 0..20 {
        let both = [(); 2].map(|()| {
            thread::spawn(move || {
                let library = library;
                library.initialize()
            })
        });
        let mut codes = both.map(|it| it.join().unwrap());
        codes.sort_unstable();
        assert_eq!(codes, [CKR_OK, CKR_CRYPTOKI_ALREADY_INITIALIZED]);
        assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
    }
}

fn generate_pair_and_crash() {
    let (library, session) = Library::begin();
    library.make_pair(session).unwrap();
    // SAFETY: `raise` has no preconditions, and SIGKILL runs no handler.
    unsafe { libc::raise(libc::SIGKILL) };
    thread::sleep(Duration::from_secs(10));
}

fn count_keys() {
    let (library, session) = Library::begin();
    println!("\nhost: {}", library.count(session));
    assert!(!std::ptr::eq(library.handle, null()));
}
