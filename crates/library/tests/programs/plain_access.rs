//! Standard PKCS#11 mode: only public objects are visible without a login.

use std::path::{Path, PathBuf};

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{Template, call};
use crate::plain_attributes::{CERTIFICATE, NO, P_256, Token, YES, bare, non_fips_home};

crate::child::programs![
    store_objects_of_every_kind,
    list_labels,
    check_private_objects_are_hidden,
    use_public_keys,
    change_public_keys,
    log_in,
    log_in_and_generate_token_pair,
    relabel_public_key
];

const PIN: &str = "example_user:example_pwd";
const PUBLIC_KEY: Template<'_> = &[(CKA_CLASS, &CKO_PUBLIC_KEY.to_ne_bytes())];

/// Pairs of a `CKA_PRIVATE` value and a label prefix. For example, the test object labeled "open
/// data" has `CKA_PRIVATE` false.
const PRIVACY: [(&[u8], &str); 2] = [(NO, "open"), (YES, "private")];

fn store_objects_of_every_kind() {
    let token = Token::begin();
    for (private, word) in PRIVACY {
        let [public, secret, pair, certificate, data] =
            ["public key", "secret key", "private key", "certificate", "data"]
                .map(|kind| format!("{word} {kind}"));
        let stored = [(CKA_TOKEN, YES), (CKA_PRIVATE, private)];
        let [public, secret, pair, certificate, data] =
            [&public, &secret, &pair, &certificate, &data]
                .map(|label| [&stored[..], &[(CKA_LABEL, label.as_bytes())]].concat());
        token.generate_pair(CKM_EC_KEY_PAIR_GEN, &[P_256, &public].concat(), &pair).unwrap();
        token.import_aes_key(&secret).unwrap();
        token.create(&[CERTIFICATE, &certificate]).unwrap();
        token.create(&[&[(CKA_CLASS, &CKO_DATA.to_ne_bytes())], &data]).unwrap();
    }
}

fn visible_labels(token: &Token) -> String {
    let label = |object| String::from_utf8(token.get(object, CKA_LABEL).unwrap()).unwrap();
    let mut labels: Vec<_> = token.find(&[]).into_iter().map(label).collect();
    labels.sort();
    labels.join(", ")
}

fn list_labels() {
    let token = Token::anonymous();
    println!("\nhost: [{}]", visible_labels(&token));
}

/// Returns the labels of the objects that a child process can find without logging in.
fn labels_without_login(home: &Path) -> String {
    run(list_labels, home, "standard").strip_suffix("\ndone").unwrap().to_owned()
}

#[test]
fn only_public_objects_are_visible_without_a_login() {
    let home = non_fips_home();
    assert_eq!(run(store_objects_of_every_kind, home.path(), "standard"), "done");
    assert_eq!(labels_without_login(home.path()), "[open certificate, open data, open public key]");
    assert_eq!(run(check_private_objects_are_hidden, home.path(), "standard"), "done");
    for vendor in ["aws-5", "aws-3", "azure"] {
        assert_eq!(run(list_labels, home.path(), vendor), "[]\ndone", "{vendor}");
    }
}

/// Logs out, then tries to reach private objects by searching, by guessing handles and by reusing
/// old ones. Each attempt must fail, even when logged in as the security officer.
fn check_private_objects_are_hidden() {
    let token = Token::begin();
    let all = token.find(&[]);
    assert_eq!(all.len(), 10);
    token.log_out();
    let public = token.find(&[]);
    assert_eq!(public.len(), 3);
    for is_officer in [false, true] {
        if is_officer {
            token.log_in(CKU_SO, "admin:admin_pwd");
        }
        assert_eq!(token.find(&[]), public);
        assert!(token.find(&[(CKA_PRIVATE, YES)]).is_empty());
        for class in [CKO_PRIVATE_KEY, CKO_SECRET_KEY] {
            assert!(token.find(&[(CKA_CLASS, &class.to_ne_bytes())]).is_empty());
        }
        for label in ["private public key", "open private key", "open secret key"] {
            assert!(token.find(&[(CKA_LABEL, label.as_bytes())]).is_empty());
        }
        for object in (0..100).chain(all.clone()).filter(|object| !public.contains(object)) {
            let (library, session) = (token.library, token.session);
            token.get(object, CKA_LABEL).unwrap_err();
            token.copy(object, &[(CKA_TOKEN, NO), (CKA_PRIVATE, NO)]).unwrap_err();
            library.sign_data(session, bare(CKM_ECDSA), object, &[7; 32]).unwrap_err();
            library.encrypt(session, bare(CKM_AES_ECB), object, &[7; 16]).unwrap_err();
            assert_ne!(call!(library, C_VerifyInit(session, &mut bare(CKM_ECDSA), object)), CKR_OK);
            assert_ne!(token.destroy(object), CKR_OK);
        }
    }
}

#[test]
fn public_keys_can_be_used_without_a_login() {
    assert_eq!(run(use_public_keys, non_fips_home().path(), "standard"), "done");
}

fn use_public_keys() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let stored: Template<'_> = &[(CKA_TOKEN, YES), (CKA_ID, b"pair")];
    let size: Template<'_> = &[(CKA_MODULUS_BITS, &CK_ULONG::to_ne_bytes(1024))];
    let (public, private) =
        token.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, &[size, stored].concat(), stored).unwrap();
    let modulus = token.get(public, CKA_MODULUS).unwrap();
    let signing = bare(CKM_SHA256_RSA_PKCS);
    let signature = library.sign_data(session, signing, private, b"message").unwrap();
    token.log_out();

    assert_eq!(token.find(stored), [public]);
    token.expect(public, &[(CKA_MODULUS, &modulus), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])]);
    assert_eq!(library.verify(session, signing, public, b"message", &signature), CKR_OK);
    let forged = library.verify(session, signing, public, b"another", &signature);
    assert_eq!(forged, CKR_SIGNATURE_INVALID);
    let encrypted = library.encrypt(session, bare(CKM_RSA_PKCS), public, &[7; 16]).unwrap();
    let own = token.import_aes_key(&[(CKA_PRIVATE, NO), (CKA_EXTRACTABLE, YES)]).unwrap();
    let wrapped = library.wrap(session, bare(CKM_RSA_PKCS), public, own).unwrap();

    token.log_in(CKU_USER, PIN);
    let private = token.find(&[(CKA_CLASS, &CKO_PRIVATE_KEY.to_ne_bytes())])[0];
    for data in [encrypted, wrapped] {
        assert_eq!(library.decrypt(session, bare(CKM_RSA_PKCS), private, &data), Ok(vec![7; 16]));
    }
}

#[test]
fn editing_a_public_key_needs_a_login_and_the_edit_persists_after_logout() {
    assert_eq!(run(change_public_keys, non_fips_home().path(), "standard"), "done");
}

fn generate_token_pair(token: &Token) -> CK_OBJECT_HANDLE {
    let public = [P_256, &[(CKA_TOKEN, YES), (CKA_LABEL, b"first")]].concat();
    token.generate_pair(CKM_EC_KEY_PAIR_GEN, &public, &[(CKA_TOKEN, YES)]).unwrap().0
}

fn change_public_keys() {
    let token = Token::begin();
    let public = generate_token_pair(&token);
    token.log_out();
    assert_eq!(token.set(public, &[(CKA_LABEL, b"stolen")]), CKR_USER_NOT_LOGGED_IN);
    assert_eq!(token.destroy(public), CKR_USER_NOT_LOGGED_IN);
    assert_eq!(token.copy(public, &[]), Err(CKR_USER_NOT_LOGGED_IN));
    assert_eq!(visible_labels(&token), "first");

    token.log_in(CKU_USER, PIN);
    assert_eq!(token.set(public, &[(CKA_LABEL, b"second"), (CKA_VERIFY, NO)]), CKR_OK);
    token.copy(public, &[(CKA_LABEL, b"hidden"), (CKA_PRIVATE, YES)]).unwrap();
    token.log_out();
    assert_eq!(visible_labels(&token), "second");
    let verify = call!(token.library, C_VerifyInit(token.session, &mut bare(CKM_ECDSA), public));
    assert_eq!(verify, CKR_KEY_FUNCTION_NOT_PERMITTED);

    token.log_in(CKU_USER, PIN);
    assert_eq!(token.destroy(public), CKR_OK);
    token.log_out();
    assert_eq!(visible_labels(&token), "");
}

fn log_in() {
    Token::begin();
}

fn log_in_and_generate_token_pair() {
    generate_token_pair(&Token::begin());
}

fn relabel_public_key() {
    let token = Token::begin();
    assert_eq!(token.set(token.find(PUBLIC_KEY)[0], &[(CKA_LABEL, b"second")]), CKR_OK);
}

/// A cluster with one key pair, and a connection to its database.
fn cluster_with_a_pair() -> (tempfile::TempDir, rusqlite::Connection) {
    let home = non_fips_home();
    assert_eq!(run(log_in_and_generate_token_pair, home.path(), "standard"), "done");
    let database: PathBuf = home.path().join(".local/share/kmu/cluster.sqlite");
    (home, rusqlite::Connection::open(database).unwrap())
}

fn count_cached_public_keys(database: &rusqlite::Connection) -> i64 {
    let count = "SELECT count(*) FROM blobs WHERE name LIKE 'public key %'";
    database.query_row(count, [], |row| row.get(0)).unwrap()
}

/// kmu keeps an unencrypted copy of a public key so that it can be read without a login. An older
/// kmu may change or delete the key without updating the copy, which must then be ignored.
#[test]
fn public_key_is_hidden_until_login_if_its_cached_copy_is_outdated() {
    let (home, database) = cluster_with_a_pair();
    database.execute_batch("CREATE TEMP TABLE before AS SELECT * FROM blobs").unwrap();
    assert_eq!(run(relabel_public_key, home.path(), "standard"), "done");
    let restore = "REPLACE INTO blobs SELECT * FROM before WHERE name LIKE 'public key %'";
    assert_eq!(database.execute(restore, []), Ok(1));
    assert_eq!(labels_without_login(home.path()), "[]");
    assert_eq!(run(log_in, home.path(), "standard"), "done");
    assert_eq!(labels_without_login(home.path()), "[second]");

    assert_eq!(database.execute("DELETE FROM keys WHERE class = 2", []), Ok(1));
    assert_eq!(
        (labels_without_login(home.path()).as_str(), count_cached_public_keys(&database)),
        ("[]", 1)
    );
    assert_eq!(run(log_in, home.path(), "standard"), "done");
    assert_eq!(count_cached_public_keys(&database), 0);
}

#[test]
fn public_key_is_hidden_until_login_if_its_cached_copy_is_damaged() {
    let (home, database) = cluster_with_a_pair();
    let other_end = "unhex(hex(substr(value, 1, length(value) - 8)) || hex('damaged!'))";
    for value in ["x''", "substr(value, 1, 40)", other_end] {
        let damage = format!("UPDATE blobs SET value = {value} WHERE name LIKE 'public key %'");
        assert_eq!(database.execute(&damage, []), Ok(1));
        assert_eq!(labels_without_login(home.path()), "[]", "{value}");
        assert_eq!(run(log_in, home.path(), "standard"), "done");
        assert_eq!(labels_without_login(home.path()), "[first]", "{value}");
    }
}

#[test]
fn only_public_keys_with_cka_private_false_are_stored_unencrypted() {
    let (home, database) = cluster_with_a_pair();
    assert_eq!(run(store_objects_of_every_kind, home.path(), "standard"), "done");
    assert_eq!(count_cached_public_keys(&database), 2);
}
