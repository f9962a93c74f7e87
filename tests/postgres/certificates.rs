//! TLS connections: server and client certificates, protocol versions and negotiation.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use crate::support::Scratch;
use crate::support::postgres::{Server, free_port};
use crate::support::repl::Repl;

/// Scripts that create a server certificate as in PostgreSQL's manual: self-signed, and CA-signed.
const MANUAL: [&str; 2] = [
    "openssl req -new -x509 -days 365 -nodes -text -out server.crt -keyout server.key -subj /CN=localhost
     cp server.crt root.crt",
    "openssl req -new -nodes -text -out root.csr -keyout root.key -subj /CN=root
     openssl req -x509 -in root.csr -text -days 3650 -key root.key -out root.crt
     openssl req -new -nodes -text -out server.csr -keyout server.key -subj /CN=localhost
     openssl x509 -req -in server.csr -text -days 365 -CA root.crt -CAkey root.key -CAcreateserial -out server.crt",
];

/// A proxy that accepts `sslnegotiation=direct` as PostgreSQL 17 does: TLS starts immediately, and
/// the client must offer the `postgresql` ALPN protocol.
const DIRECT: &str = r#"
import select, socket, ssl, sys, threading
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("server.crt", "server.key")
context.set_alpn_protocols(["postgresql"])
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)

def serve(client):
    client = context.wrap_socket(client, server_side=True)
    if client.selected_alpn_protocol() != "postgresql":
        return client.close()
    other = {client: socket.create_connection(("127.0.0.1", int(sys.argv[1])))}
    other[other[client]] = client
    while True:
        for ready in [client] if client.pending() else select.select(list(other), [], [])[0]:
            data = ready.recv(65536)
            if not data:
                return [end.close() for end in other]
            other[ready].sendall(data)

while True:
    threading.Thread(target=serve, args=[listener.accept()[0]], daemon=True).start()
"#;

/// Runs `kmu cluster init`, and returns its standard error.
fn create(server: &Server, host: &str, options: &str) -> String {
    let url = format!("postgresql://kmu@{host}:{}/postgres?cluster=tls&{options}", server.port);
    Scratch::on_cluster(&url).run(&["cluster", "init"], "").stderr()
}

#[test]
#[ignore = "needs the openssl command"]
fn server_certificate_created_as_in_the_guide_works_with_sslmode_verify_full() {
    let server = Server::start("fsync = off\n");
    let (_, command) =
        include_str!("../../docs/guides/shared-cluster.md").split_once("```sh\nopenssl ").unwrap();
    let command = command.split("```").next().unwrap().replace("db.example.com", "localhost");
    let certificate = server.encrypt(&format!("openssl {command}")).join("server.crt");
    let known = format!("sslmode=verify-full&sslrootcert={}", certificate.display());
    for (host, options) in [("127.0.0.1", &*known), ("localhost", "sslmode=verify-full")] {
        let errors = create(&server, host, options);
        assert!(errors.contains("needs a certificate with the server's name"), "{errors}");
    }
    assert!(create(&server, "localhost", &known).contains("are public"));
    let url = format!("postgresql://kmu@localhost:{}/postgres?cluster=tls&{known}", server.port);
    let _live = Repl::start(&Scratch::on_cluster(&url), &[]);
    let encrypted = "SELECT bool_and(ssl) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid)
                     WHERE application_name = 'kmu'";
    assert_eq!(server.sql(encrypted).trim(), "t");
}

/// `sslmode=require` accepts these certificates, but `sslmode=verify-full` rejects them.
#[test]
#[ignore = "needs the openssl command"]
fn certificate_without_a_server_name_is_accepted_if_tls_is_not_verified() {
    let server = Server::start("fsync = off\n");
    for (script, version) in MANUAL.iter().zip(["TLSv1.2", "TLSv1.3"]) {
        server.sql(&format!("ALTER SYSTEM SET ssl_max_protocol_version = '{version}'"));
        let root = server.encrypt(script).join("root.crt");
        let errors = create(&server, "localhost", "sslmode=require");
        assert!(errors.contains("are public"), "{errors}");
        let errors = create(&server, "localhost", "sslmode=require");
        assert!(errors.contains("a cluster already exists"), "{errors}");
        let known = format!("sslmode=verify-full&sslrootcert={}", root.display());
        let errors = create(&server, "localhost", &known);
        assert!(errors.contains("needs a certificate with the server's name"), "{errors}");
        server.sql("DROP SCHEMA kmu_tls CASCADE");
    }
}

#[test]
#[ignore = "needs the openssl command"]
fn direct_tls_negotiation_sends_the_alpn_protocol() {
    let server = Server::start("fsync = off\n");
    let directory = server.encrypt(MANUAL[0]);
    let mut python = Command::new("python3");
    let python = python.args(["-c", DIRECT, &server.port.to_string()]).current_dir(directory);
    let mut python = python.stdout(Stdio::piped()).spawn().unwrap();
    let mut port = String::new();
    BufReader::new(python.stdout.take().unwrap()).read_line(&mut port).unwrap();
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=direct", port.trim());
    let url = url + "&sslmode=require&sslnegotiation=direct";
    let errors = Scratch::on_cluster(&url).run(&["cluster", "init"], "").stderr();
    python.kill().unwrap();
    python.wait().unwrap();
    assert!(errors.contains("are public"), "{errors}");
}

/// Checks that psql and kmu either both connect or both fail with the same settings.
///
/// `refusal` is text that kmu's error must contain, or empty if both must connect. Each
/// `(name, source)` in `files` is first copied to `~/.postgresql/NAME`.
fn compare(server: &Server, place: &str, variables: &str, files: &[(&str, &Path)], refusal: &str) {
    let (user, options) = place.split_once('?').unwrap();
    let url = format!("postgresql://{user}@localhost:{}/postgres?{options}", server.port);
    let scratch = Scratch::on_cluster(&url);
    let directory = scratch.path("user/.postgresql");
    std::fs::create_dir_all(&directory).unwrap();
    for (name, source) in files {
        std::fs::copy(source, directory.join(name)).unwrap();
    }
    let [psql, kmu] = [server.program("psql").args(["-Xwc", "", &url]), &mut scratch.command(&[])]
        .map(|program| {
            let program = program.env("HOME", scratch.path("user")).envs(variables.split_once('='));
            program.stdin(Stdio::null()).output().unwrap()
        });
    let errors = String::from_utf8_lossy(&kmu.stderr);
    let case = format!("{place} {variables} {files:?}: {errors}");
    assert_eq!(psql.status.success(), refusal.is_empty(), "psql, {case}");
    assert_eq!(kmu.status.success(), refusal.is_empty(), "kmu, {case}");
    assert!(errors.contains(refusal), "{case}");
}

/// Creates a self-signed certificate that is unrelated to the server's.
const OTHER: &str =
    "openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out other.crt";

/// An X.509 v3 certificate for `localhost`, signed by the CA from `MANUAL`.
const NAMED: &str = "echo subjectAltName=DNS:localhost > extensions
     openssl x509 -req -in server.csr -CA root.crt -CAkey root.key -extfile extensions -out server.crt";

#[test]
#[ignore = "needs the openssl command"]
fn server_is_checked_against_the_default_root_certificate_as_in_psql() {
    let server = Server::start("fsync = off\n");
    for script in [MANUAL[0], MANUAL[1], NAMED] {
        let directory = server.encrypt(&format!("{script}\n{OTHER}"));
        let (right, wrong) = (directory.join("root.crt"), directory.join("other.crt"));
        for place in ["kmu?sslmode=require", "kmu?sslmode=verify-ca", "kmu?ssl=true"] {
            compare(&server, place, "", &[("root.crt", &right)], "");
            compare(&server, place, "", &[("root.crt", &wrong)], ".postgresql/root.crt");
        }
        compare(&server, "kmu?sslmode=prefer", "", &[("root.crt", &wrong)], "");
        let variable = format!("PGSSLROOTCERT={}", wrong.display());
        compare(&server, "kmu?sslmode=require", &variable, &[("root.crt", &right)], "other.crt");
        if script == NAMED {
            compare(&server, "kmu?sslmode=verify-full", "", &[("root.crt", &right)], "");
        }
    }
    compare(&server, "kmu?sslmode=verify-ca", "", &[], "needs sslrootcert");

    // Newer versions of OpenSSL reject `-days -1`, so wait for the certificate to expire.
    let expire =
        "openssl x509 -req -in server.csr -days 0 -CA root.crt -CAkey root.key -out server.crt
         sleep 2";
    let root = server.encrypt(expire).join("root.crt");
    compare(&server, "kmu?sslmode=require", "", &[("root.crt", &root)], "root.crt");
}

/// Covers the minimum TLS version, the fallback to plaintext, and client certificates.
#[test]
#[ignore = "needs the openssl command"]
fn kmu_negotiates_tls_the_same_way_as_psql() {
    let server = Server::start("fsync = off\nssl_max_protocol_version = 'TLSv1.2'\n");
    server.sql("CREATE ROLE other SUPERUSER LOGIN; CREATE ROLE plain SUPERUSER LOGIN");
    server.sql("ALTER SYSTEM SET ssl_ca_file = 'other.crt'");
    let rules = "host all kmu all trust\nhostssl all other all cert\nhostnossl all plain all trust";
    let directory =
        server.encrypt(&format!("{}\n{OTHER}\necho '{rules}' > pg_hba.conf", MANUAL[0]));

    let minimum = "PGSSLMINPROTOCOLVERSION";
    compare(&server, "kmu?sslmode=require", &format!("{minimum}=TLSv1.2"), &[], "");
    compare(&server, "kmu?sslmode=require", &format!("{minimum}=TLSv1.3"), &[], minimum);
    compare(&server, "kmu?ssl=true&ssl_min_protocol_version=tlsv1.3", "", &[], minimum);

    for place in ["plain?", "plain?sslmode=allow", "plain?keepalives_count=3"] {
        compare(&server, place, "", &[], "");
    }
    compare(&server, "plain?sslmode=require", "", &[], "pg_hba.conf");
    compare(&server, "plain?", "PGREQUIRESSL=1", &[], "pg_hba.conf");

    let (certificate, key) = (directory.join("other.crt"), directory.join("other.key"));
    let files = [("postgresql.crt", &*certificate), ("postgresql.key", &key)];
    compare(&server, "other?sslmode=require", "", &files, "");
    compare(&server, "other?sslmode=require", "", &files[..1], "postgresql.key");
    compare(&server, "other?sslmode=require", "", &[], "client certificate");
    let variable = format!("PGSSLCERT={}", certificate.display());
    compare(&server, "other?sslmode=require", &variable, &files[1..], "");
}

/// Uses `sslmode=verify-full`, with a CA certificate as the server's own certificate.
#[test]
#[ignore = "needs the openssl command"]
fn self_signed_certificate_must_be_trusted_and_name_the_host() {
    let server = Server::start("fsync = off\n");
    let check = |name: &str, root: &str, refusal: &str| {
        let directory = server.encrypt(&format!(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt \
                 -addext subjectAltName=DNS:{name}
             {OTHER}"
        ));
        let root = directory.join(root);
        compare(&server, "kmu?sslmode=verify-full", "", &[("root.crt", &root)], refusal);
    };
    check("localhost", "server.crt", "");
    check("localhost", "other.crt", "CA:FALSE");
    check("db.example.com", "server.crt", "with the server's name");

    let expired = "printf 'subjectAltName=DNS:localhost\\nbasicConstraints=CA:TRUE' > extensions
         openssl req -new -key server.key -subj /CN=db |
             openssl x509 -req -key server.key -days 0 -extfile extensions -out server.crt
         sleep 2";
    let root = server.encrypt(expired).join("server.crt");
    compare(&server, "kmu?sslmode=verify-full", "", &[("root.crt", &root)], "root.crt");
}

/// Covers missing root certificate files, options with empty values, and encoding names.
#[test]
#[ignore = "needs the openssl command"]
fn kmu_and_psql_agree_on_which_connection_options_are_valid() {
    let server = Server::start("fsync = off\n");
    server.encrypt(MANUAL[0]);
    for (options, refusal) in [
        ("sslmode=require&sslrootcert=missing.crt", ""),
        ("sslmode=verify-ca&sslrootcert=missing.crt", "missing.crt"),
        ("sslmode=verify-full&sslrootcert=missing.crt", "missing.crt"),
        ("sslcert=&sslkey=&sslrootcert=&sslpassword=&sslcrl=&sslcrldir=", ""),
        ("ssl_min_protocol_version=&ssl_max_protocol_version=&sslcompression=", ""),
        ("client_encoding=&requirepeer=", ""),
        ("sslmode=", "sslmode"),
        ("client_encoding=UTF-8", ""),
        ("client_encoding=Unicode", ""),
        ("client_encoding=UTF-9", "client_encoding"),
    ] {
        compare(&server, &format!("kmu?{options}"), "", &[], refusal);
    }
    // Test this case with kmu alone, because psql supports `sslrootcert=system` only from version
    // 16.
    let errors = create(&server, "localhost", "sslmode=disable&sslrootcert=system");
    assert!(errors.contains("sslrootcert=system needs sslmode=verify-full"), "{errors}");
}

/// Uses `sslmode=verify-full`, with the list in its default place, `~/.postgresql/root.crl`.
#[test]
fn certificate_revocation_list_is_rejected_rather_than_ignored() {
    let url = format!("postgresql://kmu@127.0.0.1:{}/kmu?sslmode=verify-full", free_port());
    let scratch = Scratch::on_cluster(&url);
    std::fs::create_dir_all(scratch.path("user/.postgresql")).unwrap();
    scratch.write("user/.postgresql/root.crl", "");
    let output = scratch.command(&[]).env("HOME", scratch.path("user")).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("root.crl"), "{output:?}");
}
