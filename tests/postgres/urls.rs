//! Database URLs, and the errors for invalid ones.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use crate::support::Scratch;
use crate::support::postgres::{Server, free_port};

#[test]
fn connection_error_names_the_server_but_not_the_password() {
    let port = free_port();
    let scratch = Scratch::on_cluster(&format!("postgresql://ann:s3cret@127.0.0.1:{port}/kmu"));
    let finished = scratch.run(&[], "");
    assert_eq!(finished.status(), 255);
    let place = format!("127.0.0.1:{port}: ");
    assert!(finished.stderr().contains(&place), "{}", finished.stderr());
    assert!(!finished.stderr().contains("s3cret"), "{}", finished.stderr());
    // The password also stays hidden if the URL is passed as the wrong argument.
    let url = "postgresql://ann:s3cret@h/kmu";
    for arguments in [&["cluster", "show", url][..], &["--cluster", url], &["replay", url]] {
        let finished = scratch.run(arguments, "");
        assert!(!(finished.stdout() + &finished.stderr()).contains("s3cret"), "{arguments:?}");
    }
    for (option, reason) in
        [("cluster=a%20b", "name of a cluster"), ("color=red", "unknown option")]
    {
        let scratch = Scratch::on_cluster(&format!("postgresql://ann:s3cret@h/kmu?{option}"));
        let errors = scratch.run(&[], "").stderr();
        assert!(errors.contains(reason) && !errors.contains("s3cret"), "{errors}");
    }
}

#[test]
fn malformed_url_is_not_treated_as_a_directory() {
    for url in [
        "jdbc:postgresql://127.0.0.1/kmu?user=ann&password=s3cret",
        "postgresql//ann:s3cret@127.0.0.1/kmu",
        "postgresql://127.0.0.1/kmu?password=a&s3cret",
    ] {
        let scratch = Scratch::on_cluster(url);
        for arguments in [&["singlecmd", "findKey"][..], &["cluster", "init"]] {
            let finished = scratch.run(arguments, "");
            assert_ne!(finished.status(), 0, "{url}");
            assert!(!(finished.stdout() + &finished.stderr()).contains("s3cret"), "{url}");
        }
        let names = std::fs::read_dir(scratch.path("")).unwrap().map(|it| it.unwrap().file_name());
        let names: Vec<_> = names.collect();
        assert!(
            names.iter().all(|name| !name.to_string_lossy().contains("postgresql")),
            "{names:?}"
        );
    }
}

#[test]
fn latin1_database_is_rejected() {
    let server = Server::common();
    server.sql("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0 LOCALE 'C'");
    let scratch = Scratch::on_cluster(&server.url("a", "&dbname=latin"));
    let errors = scratch.run(&["cluster", "init"], "").stderr();
    assert!(errors.contains("LATIN1") && errors.contains("--encoding UTF8"), "{errors}");
}

#[test]
fn new_cluster_warns_once_about_default_passwords() {
    let server = Server::common();
    let scratch = Scratch::on_cluster(&server.url("new", ""));
    let warning = "the default passwords of admin";
    assert!(scratch.run(&[], "").stderr().contains(warning));
    assert_eq!(scratch.run(&[], "").stderr(), "");
}

/// Connects over both a Unix socket and TCP, using the `PG*` environment variables.
#[test]
fn kmu_reads_the_password_file_the_same_way_as_psql() {
    let configuration = "fsync = off\nunix_socket_directories = '.'\n";
    let server = Server::start(configuration);
    server.sql("CREATE ROLE ann SUPERUSER LOGIN PASSWORD 'a:b '");
    let rules = server.sql("SHOW hba_file");
    server.sql(&format!(
        "COPY (VALUES ('local all ann scram-sha-256'), ('host all ann all scram-sha-256')) TO '{}'",
        rules.trim()
    ));
    server.control("stop");
    server.control("start");
    let (socket, port) = (server.socket().to_str().unwrap(), server.port);
    let scratch = Scratch::on_cluster("postgresql:///?cluster=a");
    let file = scratch.path("passwords");
    for (host, line, is_right) in [
        (socket, format!("{socket}:{port}:postgres:ann:a\\:b "), true),
        (socket, format!("localhost:{port}:postgres:ann:a\\:b "), false),
        ("127.0.0.1", String::from("# ours\n*:*:*:ann:a\\:b :for the tests"), true),
        ("127.0.0.1", String::from("*:*:*:ann:a\\:b"), false),
        ("127.0.0.1", String::from("*:*:*:ann:a:b "), false),
    ] {
        scratch.write("passwords", &line);
        std::fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
        let mut psql = server.program("psql");
        for (name, program) in
            [("psql", psql.args(["-w", "-c", ""])), ("kmu", &mut scratch.command(&[]))]
        {
            let program = program.envs([("PGHOST", host), ("PGPORT", &port.to_string())]);
            let program = program.envs([("PGUSER", "ann"), ("PGDATABASE", "postgres")]);
            // Require TLS on the Unix socket to check that both programs ignore `sslmode` there.
            let mode = if host == socket { "require" } else { "prefer" };
            let program = program.env("PGPASSFILE", &file).env("PGSSLMODE", mode);
            let output = program.stdin(Stdio::null()).output().unwrap();
            let errors = String::from_utf8_lossy(&output.stderr);
            assert_eq!(output.status.success(), is_right, "{name}, {host}, {line}: {errors}");
        }
    }
}
