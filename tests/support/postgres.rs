//! Temporary PostgreSQL servers, which stop when the test process ends, even if it is killed.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

/// A shell script that creates a temporary directory and prints its path. When standard input
/// closes, the script stops the PostgreSQL servers that keep their data there and removes the
/// directory.
const WATCHDOG: &str = "umask 022; d=$(mktemp -d) && echo $d && read line
for file in $d/*/postmaster.pid; do [ -e $file ] && kill -QUIT $(head -1 $file); done
rm -rf $d";

/// The temporary directory that holds the data directory of each PostgreSQL test server.
struct ServerDir {
    programs: PathBuf,
    directory: PathBuf,
    /// The watchdog's standard input. Closing it stops the servers.
    _watchdog: ChildStdin,
}

/// A temporary PostgreSQL server.
pub struct Server {
    server_dir: &'static ServerDir,
    data: PathBuf,
    pub port: u16,
}

/// A pgbouncer process, which is stopped on drop.
pub struct Pooler {
    pub port: u16,
    _watchdog: ChildStdin,
}

/// A free port below the ephemeral range, so that no other connection takes it while a server is
/// starting or stopped.
pub fn free_port() -> u16 {
    static NUMBER: AtomicU32 = AtomicU32::new(0);
    let next = || std::process::id().wrapping_mul(100) + NUMBER.fetch_add(1, Ordering::Relaxed);
    let ports = std::iter::repeat_with(|| 20_000 + u16::try_from(next() % 10_000).unwrap());
    ports.take(1_000).find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap()
}

/// Returns a command that runs `program` as a non-root user, because PostgreSQL refuses to run as
/// root.
fn as_user(program: &Path) -> Command {
    if !rustix::process::geteuid().is_root() {
        return Command::new(program);
    }
    let mut command = Command::new("setpriv");
    command.args(["--reuid", "65534", "--regid", "65534", "--clear-groups"]).arg(program);
    command
}

fn server_dir() -> &'static ServerDir {
    static HOME: OnceLock<ServerDir> = OnceLock::new();
    let find = || {
        let debian = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        let path = std::env::var_os("PATH").unwrap_or_default();
        let directories = debian.map(|version| version.path().join("bin"));
        let programs = directories
            .chain(std::env::split_paths(&path))
            .find(|place| place.join("initdb").exists());
        let programs = programs.expect("this test needs a PostgreSQL server (initdb)");
        #[allow(clippy::zombie_processes, reason = "it ends with this process")]
        let mut watchdog = as_user(Path::new("sh"))
            .args(["-c", WATCHDOG])
            .current_dir("/")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut directory = String::new();
        BufReader::new(watchdog.stdout.take().unwrap()).read_line(&mut directory).unwrap();
        let directory = PathBuf::from(directory.trim());
        ServerDir { programs, directory, _watchdog: watchdog.stdin.take().unwrap() }
    };
    HOME.get_or_init(find)
}

impl Server {
    /// The server that most tests share. Each test uses its own clusters on it.
    pub fn common() -> &'static Self {
        static COMMON: OnceLock<Server> = OnceLock::new();
        COMMON.get_or_init(|| Self::start("max_connections = 300\nfsync = off\n"))
    }

    /// Starts a new server with `configuration` appended to `postgresql.conf`.
    pub fn start(configuration: &str) -> Self {
        let server = Self::new();
        let options = ["--username=kmu", "--auth=trust", "--encoding=UTF8", "--locale=C"];
        server.run("initdb", &[&options[..], &["--no-sync", "-D", server.data()]].concat());
        server.configure(configuration);
        server.control("start");
        server
    }

    /// Starts a synchronous standby of this server.
    pub fn standby(&self) -> Self {
        let standby = Self::new();
        let url = self.url("", "");
        self.run("pg_basebackup", &["-R", "--checkpoint=fast", "-d", &url, "-D", standby.data()]);
        standby.configure("");
        standby.control("start");
        self.sql("ALTER SYSTEM SET synchronous_standby_names = '*'");
        self.control("reload");
        standby
    }

    fn new() -> Self {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let server_dir = server_dir();
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        Self { server_dir, data: server_dir.directory.join(number.to_string()), port: free_port() }
    }

    fn data(&self) -> &str {
        self.data.to_str().unwrap()
    }

    fn configure(&self, lines: &str) {
        let own = format!(
            "port = {}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = ''\n{lines}",
            self.port
        );
        let file = self.data.join("postgresql.conf");
        let script = format!("cat >> {}", file.display());
        let mut cat = as_user(Path::new("sh"));
        let mut cat = cat.args(["-c", &script]).stdin(Stdio::piped()).spawn().unwrap();
        cat.stdin.take().unwrap().write_all(own.as_bytes()).unwrap();
        assert!(cat.wait().unwrap().success());
    }

    fn run(&self, program: &str, arguments: &[&str]) -> String {
        let mut command = as_user(&self.server_dir.programs.join(program));
        let output = command.args(arguments).current_dir("/").output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{program} {arguments:?}: {errors}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Starts, stops, reloads or promotes the server.
    pub fn control(&self, action: &str) {
        let log = self.data.join("log");
        // Stop in immediate mode, which skips the clean shutdown, to simulate a server crash.
        let mode: &[&str] = if action == "stop" { &["-m", "immediate"] } else { &[] };
        let file: &[&str] = if action == "start" { &["-l", log.to_str().unwrap()] } else { &[] };
        self.run("pg_ctl", &[&["-D", self.data(), "-w", action], mode, file].concat());
    }

    /// Enables TLS with the `server.crt` and `server.key` that `script` creates. Returns the
    /// directory in which the script ran.
    pub fn encrypt(&self, script: &str) -> &Path {
        let script = format!("set -e\n{script}\nchmod 600 server.key");
        let mut shell = as_user(Path::new("sh"));
        let output = shell.args(["-c", &script]).current_dir(&self.data).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        self.sql("ALTER SYSTEM SET ssl = on");
        self.control("stop");
        self.control("start");
        &self.data
    }

    /// The directory with the server's socket, if the configuration says
    /// `unix_socket_directories = '.'`.
    pub fn socket(&self) -> &Path {
        &self.data
    }

    /// Starts pgbouncer in front of this server, in transaction mode with a pool of two
    /// connections.
    pub fn pooler(&self) -> Pooler {
        let port = free_port();
        let script = format!(
            "cat > pooler.ini <<'end'
[databases]
postgres = host=127.0.0.1 port={} user=kmu
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 2
end
PATH=$PATH:/usr/sbin pgbouncer -q pooler.ini & read line; kill $!",
            self.port
        );
        let mut shell = as_user(Path::new("sh"));
        let shell = shell.args(["-c", &script]).current_dir(&self.data);
        #[allow(clippy::zombie_processes, reason = "it ends with this process")]
        let mut shell = shell.stdin(Stdio::piped()).spawn().unwrap();
        let pooler = Pooler { port, _watchdog: shell.stdin.take().unwrap() };
        while TcpStream::connect(("127.0.0.1", port)).is_err() {
            assert!(shell.try_wait().unwrap().is_none(), "pgbouncer doesn't start");
            std::thread::sleep(Duration::from_millis(10));
        }
        pooler
    }

    /// A command that runs one of PostgreSQL's programs.
    pub fn program(&self, name: &str) -> Command {
        Command::new(self.server_dir.programs.join(name))
    }

    /// The URL of a cluster. `more` holds further query parameters, each preceded by `&`.
    pub fn url(&self, cluster: &str, more: &str) -> String {
        let cluster =
            if cluster.is_empty() { String::new() } else { format!("?cluster={cluster}") };
        format!("postgresql://kmu@127.0.0.1:{}/postgres{cluster}{more}", self.port)
    }

    /// Runs SQL, and returns the rows as text.
    pub fn sql(&self, text: &str) -> String {
        self.run(
            "psql",
            &["-X", "-A", "-t", "-v", "ON_ERROR_STOP=1", "-c", text, &self.url("", "")],
        )
    }
}

/// The URL of a cluster that no other test uses.
pub fn fresh_cluster() -> String {
    static NUMBER: AtomicU32 = AtomicU32::new(0);
    let name = format!("test{}", NUMBER.fetch_add(1, Ordering::Relaxed));
    Server::common().url(&name, "")
}
