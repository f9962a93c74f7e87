//! A TCP proxy between kmu and PostgreSQL that counts round trips, adds latency or cuts
//! connections.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

/// Part of the SQL that ends a write transaction. The proxy looks for it to recognize a commit.
const COMMIT_MARKER: &[u8] = b"INSERT INTO writers";

/// A TCP proxy in front of a PostgreSQL server. It runs until the test process exits.
pub struct Proxy {
    pub port: u16,
    state: Arc<State>,
}

/// The point at which the connection breaks during a commit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Commit {
    /// The connection breaks before the server receives the request to commit the transaction.
    NeverArrives,
    /// The server receives the commit, but the connection breaks before the client gets the
    /// response.
    IsNotAnswered,
}

#[derive(Default)]
struct State {
    /// The number of round trips to the server. The proxy counts a client's first message, and each
    /// client message that follows a server response.
    trips: AtomicU64,
    /// The connection failure to inject when a client next commits a write transaction, if any.
    commit: Mutex<Option<Commit>>,
    open: Mutex<Vec<TcpStream>>,
    /// New connections wait while this is locked.
    gate: Mutex<()>,
}

impl Proxy {
    /// Starts a proxy to the local port `target` that adds `delay` in each direction.
    pub fn start(target: u16, delay: Duration) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let state = Arc::new(State::default());
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                drop(shared.gate.lock().unwrap());
                // If the server is down, drop the client's connection.
                let Ok(server) = TcpStream::connect(("127.0.0.1", target)) else { continue };
                let _ = (client.set_nodelay(true), server.set_nodelay(true));
                shared.open.lock().unwrap().push(client.try_clone().unwrap());
                let server_spoke = Arc::new(AtomicU64::new(1));
                for (from, to, is_client) in [
                    (client.try_clone().unwrap(), server.try_clone().unwrap(), true),
                    (server, client, false),
                ] {
                    let (state, spoke) = (Arc::clone(&shared), Arc::clone(&server_spoke));
                    thread::spawn(move || {
                        forward(from, to, delay, |part| {
                            let before = spoke.swap(u64::from(!is_client), Ordering::SeqCst);
                            if is_client {
                                state.trips.fetch_add(before, Ordering::SeqCst);
                            }
                            let is_commit =
                                part.windows(COMMIT_MARKER.len()).any(|text| text == COMMIT_MARKER);
                            if is_commit { state.commit.lock().unwrap().take() } else { None }
                        });
                    });
                }
            }
        });
        Self { port, state }
    }

    /// Returns the number of round trips to the server, and resets the count.
    pub fn trips(&self) -> u64 {
        self.state.trips.swap(0, Ordering::SeqCst)
    }

    /// Schedules a connection failure for the next commit of a write transaction. `commit` selects
    /// whether the request or the response is lost.
    pub fn lose(&self, commit: Commit) {
        *self.state.commit.lock().unwrap() = Some(commit);
    }

    /// Keeps new connections waiting until the returned guard is dropped.
    pub fn close(&self) -> MutexGuard<'_, ()> {
        self.state.gate.lock().unwrap()
    }

    /// Returns true once the connection failure scheduled by [`Proxy::lose`] has happened.
    pub fn has_lost(&self) -> bool {
        self.state.commit.lock().unwrap().is_none()
    }

    /// Cuts every connection. The server may still execute what it has already received.
    pub fn cut(&self) {
        for client in self.state.open.lock().unwrap().drain(..) {
            let _ = client.shutdown(Shutdown::Both);
        }
    }
}

fn forward(
    mut from: TcpStream,
    mut to: TcpStream,
    delay: Duration,
    seen: impl Fn(&[u8]) -> Option<Commit>,
) {
    let mut part = [0; 64 * 1024];
    while let Ok(length) = from.read(&mut part) {
        if length == 0 {
            break;
        }
        let broken = seen(&part[..length]);
        if broken.is_some() {
            let _ = from.shutdown(Shutdown::Both);
        }
        if broken == Some(Commit::NeverArrives) {
            break;
        }
        thread::sleep(delay);
        if to.write_all(&part[..length]).is_err() {
            break;
        }
    }
    let _ = to.shutdown(Shutdown::Both);
    let _ = from.shutdown(Shutdown::Both);
}
