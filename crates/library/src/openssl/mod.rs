//! CloudHSM's OpenSSL engine and provider.
//!
//! A program loads a reference PEM: an RSA or EC key file that contains the real public key and the
//! handle of the private key. When the program signs or decrypts with such a key, the operation
//! runs in the cluster. OpenSSL handles all other keys itself.
//!
//! An OpenSSL key object holds the handle in place of the private key.

#[allow(unsafe_code)]
mod builtin;
#[allow(unsafe_code)]
mod engine;
#[allow(unsafe_code)]
mod libcrypto;
#[allow(unsafe_code)]
mod methods;
#[allow(unsafe_code)]
mod provider;

use std::env;
use std::ffi::c_int;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use cryptoki_sys::*;
use kmu_client::{
    Client, ClusterConfig, Frontend, Logger, PerProcess, lock, name_and_password, request,
};
use kmu_cluster_setup::client_file::Level;
use kmu_cluster_setup::cryptoki;
use kmu_cluster_setup::environment::OPENSSL_LOG;
use kmu_cluster_setup::{Library, Options};
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::crypto::wrap::Hash;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Admitted, KeyTemplate, SignatureScheme, Status};
use zeroize::Zeroizing;

use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::ffi::library_path;
use crate::pkcs11::log::{end_call, note_failure};
use libcrypto::LoadError;

/// The settings that distinguish the emulated products: AWS's two engines, AWS's provider and
/// Azure's engine.
struct Product {
    frontend: Frontend,
    /// The supported curves, as `(OpenSSL NID, name)` pairs.
    curves: [(u32, &'static str); 3],
    /// The vendor library whose behavior this engine or provider emulates.
    library: Library,
    /// The environment variable that the vendor documents for the PIN.
    pin: &'static str,
}

const P256: (u32, &str) = (415, "prime256v1");
const P384: (u32, &str) = (715, "secp384r1");
const SECP256K1: (u32, &str) = (714, "secp256k1");

static ENGINE: Product = Product {
    frontend: Frontend::new("dyn", Logger::new("cloudhsm_dyn", OPENSSL_LOG)),
    curves: [P256, P384, SECP256K1],
    library: Library::Aws5,
    pin: SDK_5_PIN,
};

/// The engine under the file name [`SDK_3_FILE`].
static SDK_3_ENGINE: Product = Product {
    frontend: Frontend::new("dyn", Logger::new("cloudhsm_dyn", OPENSSL_LOG)),
    curves: [P256, P384, SECP256K1],
    library: Library::Aws3,
    pin: SDK_3_PIN,
};

const SDK_3_FILE: &str = "libcloudhsm_openssl.so";

static AZURE_ENGINE: Product = Product {
    frontend: Frontend::new("dyn", Logger::new("azcloudhsm_openssl", OPENSSL_LOG)),
    curves: [P256, P384, SECP256K1],
    library: Library::Azure,
    pin: AZURE_PIN,
};

static PROVIDER: Product = Product {
    frontend: Frontend::new(
        "openssl-provider",
        Logger::new("cloudhsm_openssl_provider", OPENSSL_LOG),
    ),
    curves: [P256, P384, (716, "secp521r1")],
    library: Library::Aws5,
    pin: SDK_5_PIN,
};

const SDK_5_PIN: &str = "CLOUDHSM_PIN";
const SDK_3_PIN: &str = "n3fips_password";
const AZURE_PIN: &str = "azcloudhsm_password";

/// The environment variables that can hold `user:password`, in order of precedence.
const PINS: [&str; 3] = [SDK_5_PIN, SDK_3_PIN, AZURE_PIN];

/// The engine or provider that was loaded first. Only one can be active, because they share their
/// RSA and EC key methods.
static LOADED: OnceLock<&Product> = OnceLock::new();

/// The cluster configuration, captured at load time because the environment may be cleared later,
/// as it is in a web server's workers.
static CLUSTER: Mutex<Option<ClusterConfig>> = Mutex::new(None);

/// This process's connection and login. Each process opens the cluster when it first needs a key,
/// because web servers load the library in a parent process but sign in forked workers. Those may
/// run as another user, with most of the environment cleared.
#[derive(Default)]
struct ProcessLogin {
    client: Option<Arc<Client>>,
    /// The cached error from a login with a wrong password. Retrying would only lock the user out.
    rejected: Option<Error>,
}

static LOGIN: PerProcess<Mutex<ProcessLogin>> = PerProcess::new();

fn loaded_product() -> &'static Product {
    LOADED.get().copied().unwrap_or(&ENGINE)
}

/// Initializes the library as `product`, and reads the cluster configuration. The configuration is
/// cached now because forked children, such as a web server's workers, may have no environment.
fn load(product: &'static Product) {
    let result = kmu_client::call(|| {
        LOADED.get_or_init(|| {
            product.frontend.log.capture_panics();
            // Resolve the log file now, because a web server clears its workers' environment.
            product.frontend.log.file();
            product
        });
        cluster_config()
    });

    if let Err(error) = result {
        // Log the error instead of failing; it is reported again when a key is used. If loading
        // failed, some programs would carry on without this library, and sign with the fake private
        // key in their PEM file instead of the HSM's key.
        loaded_product().frontend.log.write(Level::Error, &error.reason);
    }
}

/// Converts a load result to OpenSSL's 1 or 0. Errors go to the log, or to standard error if
/// logging is off. OpenSSL's error queue isn't used, because loading may have failed to find its
/// functions.
fn report_loading(result: Result<(), LoadError>) -> c_int {
    let Err(error) = result else { return 1 };
    let log = &loaded_product().frontend.log;
    if log.is_enabled(Level::Error) {
        log.write(Level::Error, &error);
    } else {
        log.warn(&error);
    }
    0
}

/// Returns the cluster configuration, reading it on first use.
fn cluster_config() -> Result<ClusterConfig> {
    if let Some(config) = lock_cluster().clone() {
        return Ok(config);
    }

    let product = loaded_product();
    let clusters = product
        .frontend
        .clusters(library_path().as_deref(), for_openssl)
        .map_err(|error| Error::new(CKR_GENERAL_ERROR, error.message_for(product.library)))?;
    let Some(first) = clusters.into_iter().next() else {
        return Err(Error::new(CKR_GENERAL_ERROR, "the configuration contains no cluster"));
    };

    // If another thread has cached a configuration meanwhile, use that one.
    Ok(lock_cluster().get_or_insert(first).clone())
}

/// Sends warnings to the log, and ignores faults that target the command-line tools.
fn for_openssl(options: Options) -> Options {
    const TARGETS: &str = "OpenSSL faults can target functions such as C_Sign";
    Options {
        warn: |text| loaded_product().frontend.log.warn(text),
        find_command: |name| loaded_product().frontend.ignore_command(name, TARGETS),
        ..options
    }
}

/// Locks [`CLUSTER`]. This avoids `kmu_client::lock`, which allows other threads to fork while it
/// waits. A child forked at that moment could inherit a mutex that stays locked forever.
fn lock_cluster() -> MutexGuard<'static, Option<ClusterConfig>> {
    CLUSTER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Discards this process's logged-in client and the cached configuration.
pub fn reset() {
    let mut login = lock(LOGIN.get());
    *login = ProcessLogin::default();
    *lock_cluster() = None;
    loaded_product().frontend.reset();
}

/// Runs an operation for OpenSSL, logging in first if necessary. The error message is for OpenSSL's
/// error queue, which web servers log.
fn run<T>(name: &'static str, operation: impl FnOnce(&Client) -> Result<T>) -> Result<T, String> {
    match kmu_client::call(|| run_logged_in(operation)) {
        Ok(value) => {
            end_call("OpenSSL", CKR_OK);
            loaded_product().frontend.log.write(Level::Debug, &format_args!("{name}: CKR_OK"));
            Ok(value)
        }
        Err(error) => {
            note_failure(name, error.code, &error.reason);
            end_call("OpenSSL", error.code);
            Err(log_failure(name, &error))
        }
    }
}

fn run_logged_in<T>(operation: impl FnOnce(&Client) -> Result<T>) -> Result<T> {
    let client = log_in()?;
    let result = operation(&client);

    if let Err(error) = &result
        && (error.code == CKR_USER_NOT_LOGGED_IN || client.role().is_none())
    {
        // The user was deleted or the session was lost, so drop the client to make the next call
        // log in again.
        lock(LOGIN.get()).client = None;
    }
    result
}

/// Logs a failed operation, and returns the message for OpenSSL's error queue.
fn log_failure(name: &str, error: &Error) -> String {
    let code = u32::try_from(error.code).ok().and_then(cryptoki::code_name);
    let text = format!("{name}: {}: {}", code.unwrap_or_default(), error.reason);
    loaded_product().frontend.log.write(Level::Error, &text);
    text
}

/// Returns this process's client, logging in if necessary.
fn log_in() -> Result<Arc<Client>> {
    let mut cache = lock(LOGIN.get());
    if let Some(client) = &cache.client {
        return Ok(Arc::clone(client));
    }
    // Don't retry a wrong password, because that would lock the user out.
    if let Some(error) = &cache.rejected {
        return Err(error.clone());
    }

    let (variable, pin) = read_pin()?;
    let (name, password) = name_and_password(&pin).ok_or_else(|| {
        Error::new(CKR_PIN_INCORRECT, format!("{variable} must be user:password"))
    })?;

    let client = open_client()?;

    let answer = client.login().log_in("C_Login", LoginType::CryptoUser, name, password);
    if let Err(status) = answer {
        let is_wrong_password = status.code == ReturnCode::LOGIN_FAILURE;
        let error = login_error(status, variable, name);
        if is_wrong_password {
            cache.rejected = Some(error.clone());
        }
        return Err(error);
    }

    let client = Arc::new(client);
    cache.client = Some(Arc::clone(&client));
    Ok(client)
}

/// Connects to the cluster, without logging in.
fn open_client() -> Result<Client> {
    let configure = loaded_product().frontend.configure();
    let mut client = Client::open_as(&cluster_config()?, &configure, |_| loaded_product().library)?;
    // Azure's engine doesn't generate short RSA keys, although its PKCS#11 library does.
    client.has_short_rsa = false;
    Ok(client)
}

/// Returns the name and value of the first environment variable that holds a PIN.
fn read_pin() -> Result<(&'static str, Zeroizing<String>)> {
    for variable in PINS {
        if let Ok(pin) = env::var(variable)
            && !pin.is_empty()
        {
            return Ok((variable, Zeroizing::new(pin)));
        }
    }

    let variable = loaded_product().pin;
    let reason = format!(
        "{variable} is not set: set it to user:password, and make sure that a web server's workers \
         inherit it. For nginx, add the line env {variable};"
    );
    Err(Error::new(CKR_USER_NOT_LOGGED_IN, reason))
}

/// Adds advice to the error from logging in as `name` with the PIN in `variable`.
fn login_error(status: Status, variable: &str, name: &str) -> Error {
    let advice = match status.code {
        ReturnCode::LOGIN_FAILURE => format!(
            ": correct {variable} and restart the program. Each web server process tries the \
             password, and the fifth failure locks the user"
        ),
        ReturnCode::USER_LOCKED => format!(
            ". A web server's processes may have tried a wrong {variable}: correct it, run kmu \
             {}, and restart the program",
            kmu_cluster_setup::suggestion::unlock_arguments(name)
        ),
        _ => String::new(),
    };

    let mut error = Error::from(status);
    error.reason.to_mut().push_str(&advice);
    error
}

/// A private key in the cluster.
struct KeyReference {
    handle: Handle,
    /// The public key from the program's PEM file: the RSA modulus or the uncompressed EC point.
    public: Vec<u8>,
}

impl KeyReference {
    /// Looks up the key in the cluster. Fails if it doesn't match the public key from the PEM file,
    /// or doesn't pass the key availability check.
    fn check(&self, client: &Client, admitted: &Admitted<'_>) -> Result<Key> {
        let answer = admitted.describe_key(self.handle);
        let status = answer.status.clone();
        let key = answer.into_result().map_err(lookup_error)?;

        if key.class != Class::Private || key.modulus != self.public {
            return Err(other_key_error());
        }

        client.check_availability(key.token, &status)?;
        Ok(key)
    }
}

/// The error for a reference PEM whose handle belongs to a different key.
fn other_key_error() -> Error {
    let command = match loaded_product().library {
        Library::Aws3 | Library::Azure => "getCaviumPrivKey",
        _ => "cloudhsm-cli key generate-file",
    };
    let reason = format!(
        "the reference PEM belongs to another key, possibly in another cluster: regenerate \
         it with {command}"
    );
    Error::new(CKR_KEY_HANDLE_INVALID, reason)
}

/// Converts a failed key lookup to an error, listing the likely causes if the key wasn't found.
fn lookup_error(status: Status) -> Error {
    let mut error = Error::from(status);
    if error.code == CKR_KEY_HANDLE_INVALID {
        let reason = format!(
            "the user in {} has no such key in this cluster: the key was deleted or belongs to \
             another user, or KMU_STATE is unset or points to another cluster",
            loaded_product().pin
        );
        error.reason = reason.into();
    }
    error
}

/// The padding that OpenSSL asks the RSA method to add or remove.
#[derive(Clone, Copy)]
enum Padding {
    /// PKCS #1 v1.5.
    Pkcs1,
    /// OAEP with SHA-1.
    Oaep,
    /// Raw RSA. OpenSSL adds or removes any padding itself.
    Raw,
}

fn sign_rsa(key: &KeyReference, padding: Padding, data: &[u8]) -> Result<Vec<u8>, String> {
    let scheme = match padding {
        Padding::Pkcs1 => SignatureScheme::Hash(HashScheme::Pkcs1),
        Padding::Raw => SignatureScheme::Block,
        Padding::Oaep => {
            return Err(
                "OAEP padding is only for encryption: sign with PKCS #1 v1.5 or PSS".to_owned()
            );
        }
    };

    run("C_Sign", |client| {
        client.send(request("C_Sign", Operation::Use), |admitted| {
            key.check(client, admitted)?;
            Ok(admitted.sign_with(key.handle, scheme, data).into_result()?)
        })
    })
}

fn decrypt_rsa(
    key: &KeyReference,
    padding: Padding,
    data: &[u8],
) -> Result<Zeroizing<Vec<u8>>, String> {
    run("C_Decrypt", |client| {
        client.send(request("C_Decrypt", Operation::Use), |admitted| {
            key.check(client, admitted)?;
            let scheme = match padding {
                Padding::Pkcs1 => CipherScheme::RsaPkcs1,
                Padding::Oaep => CipherScheme::RsaOaep { hash: Hash::Sha1, label: Vec::new() },
                Padding::Raw => CipherScheme::RsaBlock,
            };
            let cipher =
                admitted.begin_encryption(key.handle, scheme, Direction::Decrypt).into_result()?;
            Ok(admitted.end_encryption(cipher, data).into_result()?)
        })
    })
}

/// Signs a hash with an EC key, and returns r followed by s.
fn sign_ec(key: &KeyReference, hash: &[u8]) -> Result<Vec<u8>, String> {
    run("C_Sign", |client| {
        client.send(request("C_Sign", Operation::Use), |admitted| {
            let private_key = key.check(client, admitted)?;
            check_signing_curve(&private_key)?;
            client.check_hash(&private_key, hash.len())?;

            let signed =
                admitted.sign_with(key.handle, SignatureScheme::Hash(HashScheme::Ecdsa), hash);
            Ok(signed.into_result()?)
        })
    })
}

fn check_signing_curve(key: &Key) -> Result<()> {
    let curves = loaded_product().curves;
    // For an EC key, `modulus_bits` holds the curve's NID.
    if curves.iter().any(|(nid, _)| *nid == key.modulus_bits) {
        return Ok(());
    }

    let names = curves.map(|(_, name)| name).join(", ");
    let reason = format!("with OpenSSL, CloudHSM signs only on the curves {names}");
    Err(Error::new(CKR_KEY_TYPE_INCONSISTENT, reason))
}

/// Logs and returns the error message for ECDH with a key in the cluster, which isn't supported.
fn reject_ecdh() -> String {
    let reason = "with OpenSSL, ECDH doesn't work with a key in the HSM: use a software key, or \
                  derive the secret with the PKCS#11 library";
    log_failure("C_DeriveKey", &Error::new(CKR_FUNCTION_NOT_SUPPORTED, reason))
}

/// Generates an RSA key pair in the cluster.
fn generate_rsa(modulus_bits: u32, exponent: &[u8]) -> Result<KeyReference, String> {
    run("C_GenerateKeyPair", |client| {
        let kind = client.rsa_pair(modulus_bits, exponent)?;
        client.update(request("C_GenerateKeyPair", Operation::Create), |admitted| {
            let public = KeyTemplate::initial(Class::Public, KeyType::Rsa);
            let private = KeyTemplate::initial(Class::Private, KeyType::Rsa);
            let pair = admitted.generate_key_pair(kind, &public, &private).into_result()?;
            let key = admitted.describe_key(pair.private).into_result()?;
            Ok::<_, Error>(KeyReference { handle: pair.private, public: key.modulus })
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signing_with_oaep_padding_is_rejected() {
        let key = KeyReference { handle: Handle(6), public: Vec::new() };
        let reason = sign_rsa(&key, Padding::Oaep, &[7; 32]).unwrap_err();
        assert!(reason.contains("OAEP padding is only for encryption"), "{reason}");
    }
}
