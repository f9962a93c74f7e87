//! The operations that the model test runs, and functions that generate them at random.

use super::rules::{Class, USERS};
use crate::rng::Rng;

/// An operation to run on both the cluster and the reference model. A `u64` argument is a random
/// number that selects a key handle, which may be invalid. For `InsertMasked`, it selects one of
/// the masked objects (encrypted keys) that `ExtractMasked` has returned.
#[derive(Clone, Debug)]
pub enum Operation {
    LogIn {
        user_type: &'static str,
        name: &'static str,
        password: &'static str,
    },
    LogOut,
    ListUsers,
    /// Generates a P-256 key pair, or P-192 if `weak`. FIPS mode rejects P-192.
    GeneratePair {
        weak: bool,
        options: Options,
    },
    /// Generates an AES key, or an RC4 key if `rc4` is true. FIPS mode rejects RC4.
    GenerateSecret {
        rc4: bool,
        options: Options,
    },
    Find(Filter),
    FindSingle(u64),
    KeyInfo(u64),
    /// Reads a key's TOKEN attribute (whether the key is persistent). Holds a number that
    /// `Model::handle` uses to pick the key.
    Token(u64),
    Delete(u64),
    SetToken(u64, bool),
    Sign(u64),
    ExportPublic(u64),
    Export(u64),
    ExtractMasked(u64),
    InsertMasked(u64),
}

#[derive(Clone, Debug)]
pub struct Options {
    pub label: u8,
    /// Selects the key's ID: 3 gives the ID `id3`, and 0 gives no ID.
    pub id: u8,
    pub session: bool,
    pub extractable: bool,
    pub shared_with: Vec<u16>,
    pub m_value: u8,
}

impl Options {
    /// Returns the options that apply to a key of this class. For a public key, this clears
    /// `shared_with` and `m_value`.
    pub fn of(&self, class: Class) -> Self {
        let mut options = self.clone();
        if class == Class::Public {
            options.shared_with.clear();
            options.m_value = 0;
        }
        options
    }
}

#[derive(Clone, Debug)]
pub struct Filter {
    pub class: Option<Class>,
    pub session: Option<bool>,
    pub label: Option<u8>,
    pub id: Option<u8>,
    pub shared_with: Option<u16>,
}

/// Generates a crypto user's login with the correct password.
pub fn draw_login(rng: &mut Rng) -> Operation {
    let (name, user_type, password) = *rng.pick(&USERS[2..]);
    Operation::LogIn { user_type, name, password }
}

/// Generates a random operation. If `guesses` is set, about one in four simulates password
/// guessing: a login as one fixed user, usually with a wrong password.
pub fn draw(rng: &mut Rng, guesses: bool) -> Operation {
    let handle = rng.next() >> 16;
    if guesses && rng.one_in(4) {
        let (name, user_type, password) = USERS[4];
        let password = if rng.one_in(4) { password } else { "wrong_pwd" };
        return Operation::LogIn { user_type, name, password };
    }
    match rng.below(40) {
        0..4 => {
            let (name, user_type, password) = *rng.pick(&USERS);
            // Favor crypto users, and usually pick the correct user type and password.
            let (name, user_type, password) =
                if rng.one_in(3) { (name, user_type, password) } else { *rng.pick(&USERS[2..]) };
            let user_type = if rng.one_in(12) { *rng.pick(&["CU", "CO", "AU"]) } else { user_type };
            let password = if rng.one_in(12) { "wrong_pwd" } else { password };
            Operation::LogIn { user_type, name, password }
        }
        4 => Operation::LogOut,
        5 => Operation::ListUsers,
        6..13 => Operation::GeneratePair { weak: rng.one_in(8), options: options(rng) },
        13..19 => Operation::GenerateSecret { rc4: rng.one_in(8), options: options(rng) },
        19..22 => Operation::Find(filter(rng)),
        22 => Operation::FindSingle(handle),
        23..25 => Operation::KeyInfo(handle),
        25 => Operation::Token(handle),
        26..28 => Operation::Delete(handle),
        28..30 => Operation::SetToken(handle, !rng.one_in(4)),
        30..33 => Operation::Sign(handle),
        33 => Operation::ExportPublic(handle),
        34..36 => Operation::Export(handle),
        36..38 => Operation::ExtractMasked(handle),
        _ => Operation::InsertMasked(handle),
    }
}

fn options(rng: &mut Rng) -> Options {
    let session = rng.one_in(4);
    let mut shared_with = Vec::new();
    // Share only token keys, because the command-line tool refuses to share session keys. Sometimes
    // include invalid users: 7 doesn't exist, and 1 and 2 aren't crypto users.
    if !session && rng.one_in(2) {
        let most = if rng.one_in(6) { 1..8 } else { 3..7 };
        shared_with = most.filter(|_| rng.one_in(2)).collect();
    }
    let m_value = if !shared_with.is_empty() && rng.one_in(2) {
        2 + rng.below(shared_with.len() as u64) as u8
    } else if rng.one_in(6) {
        rng.below(5) as u8
    } else {
        0
    };
    Options {
        label: rng.below(4) as u8,
        id: if rng.one_in(3) { rng.below(12) as u8 } else { 0 },
        session,
        extractable: !rng.one_in(4),
        shared_with,
        m_value,
    }
}

fn filter(rng: &mut Rng) -> Filter {
    let classes = [Class::Public, Class::Private, Class::Secret];
    Filter {
        class: rng.one_in(4).then(|| *rng.pick(&classes)),
        session: rng.one_in(4).then(|| rng.one_in(2)),
        label: rng.one_in(4).then(|| rng.below(4) as u8),
        id: rng.one_in(6).then(|| rng.below(12) as u8),
        shared_with: rng.one_in(6).then(|| 3 + rng.below(4) as u16),
    }
}
