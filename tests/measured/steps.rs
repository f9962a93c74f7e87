//! An interpreter for the PKCS#11 queries in `answers.toml`.
//!
//! A query is a list of steps separated by semicolons, such as
//! `DES3_KEY_GEN ENCRYPT; encrypt DES3_CBC`. The steps become calls to a PKCS#11 library.

use std::path::Path;
use std::ptr::null_mut;

use cryptoki_sys::*;
use kmu_cluster_setup::cryptoki::code_name;
use kmu_hsm::crypto::numbers;

use crate::library::{Library, attributes, call, checked};
use crate::names::{CURVES, USES, number};
use crate::support::keys;

/// A step's result, or its error code.
type Answer<T> = Result<T, CK_RV>;
/// An attribute template. The values are leaked, because the process is short-lived.
type Template = Vec<(CK_ATTRIBUTE_TYPE, &'static [u8])>;

/// Runs one query per line, and returns the responses.
pub fn run_queries(library: &Path, pin: &str, queries: &str) -> Vec<String> {
    let library = Library::load_from(library);
    assert_eq!(library.initialize(), CKR_OK, "C_Initialize");
    let answer = |query: &str| {
        let mut steps = Steps { loaded: library, session: 0, keys: Vec::new(), data: Vec::new() };
        steps.run("session 6").and_then(|_| steps.run(&format!("login {pin}"))).expect("the login");
        let run = |step| steps.run(step).map_err(|code| (code, step));
        let answers: Result<Vec<_>, _> = query.split("; ").map(run).collect();
        steps.clean_up();
        answers.map_or_else(
            |(code, step)| {
                let name = code_name(code.try_into().unwrap()).map(|name| name.replace("CKR_", ""));
                let name = name.unwrap_or_else(|| format!("{code:#x}"));
                if query.ends_with(step) { name } else { format!("{name} from {step}") }
            },
            |answers| answers.last().unwrap().clone(),
        )
    };
    queries.lines().map(answer).collect()
}

/// The handles of a key pair. For a single key, both fields hold the same handle.
#[derive(Clone, Copy, Default)]
struct Pair {
    public: CK_OBJECT_HANDLE,
    private: CK_OBJECT_HANDLE,
}

impl From<CK_OBJECT_HANDLE> for Pair {
    fn from(key: CK_OBJECT_HANDLE) -> Self {
        Self { public: key, private: key }
    }
}

/// The state of a running query. A query is a list of steps separated by semicolons, which share a
/// PKCS#11 session, the keys created so far and the latest output.
struct Steps {
    loaded: Library,
    session: CK_SESSION_HANDLE,
    keys: Vec<Pair>,
    /// The latest output, such as the ciphertext from `encrypt`. The word `data` in a query stands
    /// for these bytes.
    data: Vec<u8>,
}

impl Steps {
    fn run(&mut self, step: &str) -> Answer<String> {
        let (library, session) = (self.loaded, self.session);
        let words: Vec<_> = step.split(' ').collect();
        let (verb, words) = (words[0], &words[1..]);
        // The first key created is the wrapping key for `wrap` and `unwrap`. Other operations use
        // the most recently created key.
        let first = self.keys.first().copied().unwrap_or_default();
        let last = self.keys.last().copied().unwrap_or_default();
        let mechanism = || self.mechanism(words[0]);
        let mut made = None;
        match verb {
            "session" => {
                let (slot, flags) = (library.slots()[0], words[0].parse().unwrap());
                let notify = words.get(1).map(|_| ignore_notification as _);
                let place = &mut self.session;
                checked(call!(library, C_OpenSession(slot, flags, null_mut(), notify, place)))?;
            }
            "login" => {
                let (pin, length) = (words[0].as_ptr().cast_mut(), words[0].len() as CK_ULONG);
                checked(call!(library, C_Login(session, CKU_USER, pin, length)))?;
            }
            "logout" => checked(call!(library, C_Logout(session)))?,
            "info" => return Ok(self.info(words[0])),
            "supports" => return Ok(self.describe_mechanism(words[0])),
            "set" => {
                let (mut wanted, count) = self.attributes(words);
                let place = wanted.as_mut_ptr();
                checked(call!(library, C_SetAttributeValue(session, last.private, place, count)))?;
            }
            "find" => {
                let (mut wanted, count) = self.attributes(words);
                checked(call!(library, C_FindObjectsInit(session, wanted.as_mut_ptr(), count)))?;
                checked(call!(library, C_FindObjectsFinal(session)))?;
            }
            "read" => {
                let key = if words[0] == "public" { last.public } else { last.private };
                self.data = self.read_attribute(key, words[words.len() - 1])?;
                return Ok(format_value(&self.data));
            }
            "encrypt" => {
                let data = words.get(1).map_or(vec![0; 32], |text| self.parse_value(text));
                self.data = library.encrypt(session, mechanism(), last.public, &data)?;
            }
            "decrypt" => {
                self.data = library.decrypt(session, mechanism(), last.private, &self.data)?;
            }
            "sign" => {
                self.data = library.sign_data(session, mechanism(), last.private, &[0; 32])?;
            }
            "wrap" => {
                self.data = library.wrap(session, mechanism(), first.public, last.private)?;
            }
            "unwrap" => {
                let (key, wanted) = (first.private, self.template(verb, &words[1..]));
                let key = library.unwrap(session, mechanism(), key, &self.data, &wanted)?;
                made = Some(Pair::from(key));
            }
            "derive" => {
                let wanted = self.template(verb, &words[1..]);
                let key = library.derive(session, mechanism(), last.private, &wanted)?;
                made = Some(Pair::from(key));
            }
            _ => made = Some(self.create_or_generate(verb, words)?),
        }
        self.keys.extend(made);
        Ok(String::from("OK"))
    }

    /// Creates a key or key pair from the template in `words`, where `/` separates the public and
    /// private templates of a pair. `verb` is `create` to import the key, or a mechanism such as
    /// `AES_KEY_GEN` to generate it.
    fn create_or_generate(&self, verb: &str, words: &[&str]) -> Answer<Pair> {
        let (library, session) = (self.loaded, self.session);
        let mut halves = words.split(|word| *word == "/").map(|half| self.template(verb, half));
        let (one, other) = (halves.next().unwrap_or_default(), halves.next());
        match (verb, other) {
            ("create", None) => library.create(session, &one).map(Pair::from),
            ("create", Some(other)) => Ok(Pair {
                public: library.create(session, &one)?,
                private: library.create(session, &other)?,
            }),
            (_, None) => {
                let (mut how, mut wanted, mut key) = (self.mechanism(verb), attributes(&one), 0);
                let (place, count) = (wanted.as_mut_ptr(), wanted.len() as CK_ULONG);
                checked(call!(library, C_GenerateKey(session, &mut how, place, count, &mut key)))?;
                Ok(Pair::from(key))
            }
            (_, Some(other)) => {
                let how = self.mechanism(verb).mechanism;
                let (public, private) = library.generate_both(session, how, &one, &other)?;
                Ok(Pair { public, private })
            }
        }
    }

    /// Deletes the keys in `self.keys` and closes the sessions, so that a run against a real
    /// cluster leaves no keys behind.
    fn clean_up(self) {
        for key in self.keys.iter().flat_map(|pair| [pair.public, pair.private]) {
            call!(self.loaded, C_DestroyObject(self.session, key));
        }
        call!(self.loaded, C_CloseAllSessions(self.loaded.slots()[0]));
    }

    /// Returns the named field of the `C_GetInfo` or `C_GetTokenInfo` result, or the slot ID, as
    /// text.
    fn info(&self, field: &str) -> String {
        let slot = self.loaded.slots()[0];
        let (mut library, mut token) = (CK_INFO::default(), CK_TOKEN_INFO::default());
        assert_eq!(call!(self.loaded, C_GetInfo(&mut library)), CKR_OK);
        let CK_INFO { manufacturerID, libraryVersion, .. } = library;
        assert_eq!(call!(self.loaded, C_GetTokenInfo(slot, &mut token)), CKR_OK);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
        let version = |version: CK_VERSION| format!("{}.{}", version.major, version.minor);
        match field {
            "manufacturer" => text(&manufacturerID),
            "version" => version(libraryVersion),
            "slot" => format!("{slot:#x}"),
            "label" => text(&token.label),
            "model" => text(&token.model),
            "firmware" => version(token.firmwareVersion),
            "flags" => format!("{:#x}", token.flags),
            "sessions" => token.ulMaxSessionCount.to_string(),
            "pin" => format!("{}-{}", token.ulMinPinLen, token.ulMaxPinLen),
            _ => panic!("{field} is no field"),
        }
    }

    /// Formats a mechanism's key size range and capability flags, or returns `no` if
    /// `C_GetMechanismList` omits it.
    fn describe_mechanism(&self, name: &str) -> String {
        let (slot, wanted) = (self.loaded.slots()[0], number("CKM", name).unwrap());
        let (mut listed, mut count, mut info) = ([0; 200], 200, CK_MECHANISM_INFO::default());
        let place = listed.as_mut_ptr();
        assert_eq!(call!(self.loaded, C_GetMechanismList(slot, place, &mut count)), CKR_OK);
        if !listed[..count as usize].contains(&wanted) {
            return String::from("no");
        }
        assert_eq!(call!(self.loaded, C_GetMechanismInfo(slot, wanted, &mut info)), CKR_OK);
        let uses = USES.iter().filter(|(_, flag)| info.flags & flag != 0);
        let uses: String = uses.map(|(name, _)| format!(" {name}")).collect();
        format!("{}-{}{uses}", info.ulMinKeySize, info.ulMaxKeySize)
    }

    fn read_attribute(&self, key: CK_OBJECT_HANDLE, name: &str) -> Answer<Vec<u8>> {
        let mut value = vec![0; 10_000];
        let mut wanted = attributes(&[(number("CKA", name).unwrap(), &value)]);
        let place = wanted.as_mut_ptr();
        checked(call!(self.loaded, C_GetAttributeValue(self.session, key, place, 1)))?;
        value.truncate(wanted[0].ulValueLen as usize);
        Ok(value)
    }

    fn attributes(&self, words: &[&str]) -> (Vec<CK_ATTRIBUTE>, CK_ULONG) {
        let template = attributes(&self.template("", words));
        let count = template.len() as CK_ULONG;
        (template, count)
    }

    fn template(&self, verb: &str, words: &[&str]) -> Template {
        let is_public = words.contains(&"PUBLIC_KEY");
        let given = words.iter().flat_map(|word| self.attribute(verb, word, is_public));
        given.map(|(attribute, value)| (attribute, &*value.leak())).collect()
    }

    /// Converts one word of a template to PKCS#11 attributes. For example, `!SIGN` sets `CKA_SIGN`
    /// to false, and `P-256` sets `CKA_EC_PARAMS`.
    fn attribute(
        &self,
        verb: &str,
        word: &str,
        is_public: bool,
    ) -> Vec<(CK_ATTRIBUTE_TYPE, Vec<u8>)> {
        let native = |number: CK_ULONG| number.to_ne_bytes().to_vec();
        if let Some((name, value)) = word.split_once('=') {
            return vec![(number("CKA", name).expect(name), self.parse_value(value))];
        }
        if let Some(attribute) = number("CKA", word.trim_start_matches('!')) {
            return vec![(attribute, vec![CK_BBOOL::from(!word.starts_with('!'))])];
        }
        if let Some(class) = number("CKO", word) {
            return vec![(CKA_CLASS, native(class))];
        }
        if let Some(key_type) = number("CKK", word) {
            return vec![(CKA_KEY_TYPE, native(key_type))];
        }
        if let Some((_, curve)) = CURVES.iter().find(|(name, _)| *name == word) {
            return vec![(CKA_EC_PARAMS, self.parse_value(curve))];
        }
        if let Some(bits) = word.strip_prefix("RSA-") {
            let file = if bits == "2048" { "rsa" } else { &format!("rsa{bits}") };
            // The PKCS#8 header is 26 bytes long for all keys of at least 1024 bits.
            let [_, numbers @ ..] = numbers::read::<9>(&keys::der(file).0[26..]).unwrap();
            let names = [
                CKA_MODULUS, CKA_PUBLIC_EXPONENT, CKA_PRIVATE_EXPONENT, CKA_PRIME_1, CKA_PRIME_2,
                CKA_EXPONENT_1, CKA_EXPONENT_2, CKA_COEFFICIENT,
            ];
            let known = names.into_iter().zip(numbers.map(|number| number.to_vec()));
            let known = known.take(if is_public { 2 } else { 8 });
            return [(CKA_KEY_TYPE, native(CKK_RSA))].into_iter().chain(known).collect();
        }
        let size = native(word.parse().unwrap_or_else(|_| panic!("{word} is no attribute")));
        match verb {
            "RSA_PKCS_KEY_PAIR_GEN" => {
                vec![(CKA_MODULUS_BITS, size), (CKA_PUBLIC_EXPONENT, vec![1, 0, 1])]
            }
            _ => vec![(CKA_VALUE_LEN, size)],
        }
    }

    /// Converts a value in a query to bytes.
    ///
    /// `data` stands for `self.data`. In hex values, `+` concatenates and `*` repeats, so
    /// `0x00+07*31` is a zero byte followed by 31 bytes of `0x07`. A decimal number becomes a
    /// `CK_ULONG`, and anything else is taken as text.
    fn parse_value(&self, text: &str) -> Vec<u8> {
        if text == "data" {
            return self.data.clone();
        }
        if let Some(parts) = text.strip_prefix("0x") {
            let part = |part: &str| {
                let (digits, times) = part.split_once('*').unwrap_or((part, "1"));
                let bytes = (0..digits.len()).step_by(2);
                let bytes = bytes.map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap());
                bytes.collect::<Vec<_>>().repeat(times.parse().unwrap())
            };
            return parts.split('+').flat_map(part).collect();
        }
        text.parse().map_or(text.into(), |number: CK_ULONG| number.to_ne_bytes().to_vec())
    }

    /// Converts a name such as `AES_GCM` to a `CK_MECHANISM` with default parameters. Options in
    /// parentheses override the defaults: `RSA_PKCS_OAEP(SHA256)` uses SHA-256 instead of SHA-1.
    fn mechanism(&self, word: &str) -> CK_MECHANISM {
        let (name, options) = word.trim_end_matches(')').split_once('(').unwrap_or((word, ""));
        let options: Vec<_> = options.split(',').collect();
        let has = |option| options.contains(&option);
        let (hash, mask, length) = match options[0] {
            "SHA256" => (CKM_SHA256, CKG_MGF1_SHA256, 32),
            "SHA384" => (CKM_SHA384, CKG_MGF1_SHA384, 48),
            "SHA512" => (CKM_SHA512, CKG_MGF1_SHA512, 64),
            _ => (CKM_SHA_1, CKG_MGF1_SHA1, 20),
        };
        let label =
            if has("label") || has("pointer") { leak_address(b"label".to_vec()) } else { 0 };
        let oaep = vec![hash, mask, CKZ_DATA_SPECIFIED, label, if has("label") { 5 } else { 0 }];
        // Lay out the C parameter struct as an array of `CK_ULONG`s. This works for pointer fields
        // too, because they have the same size.
        let parameter: Vec<CK_ULONG> = match name {
            "AES_CBC" | "AES_CBC_PAD" => vec![0, 0],
            "DES3_CBC" | "DES3_CBC_PAD" => vec![0],
            "AES_CTR" => vec![32, 0, 0],
            // The older `CK_GCM_PARAMS` layout has no `ulIvBits` field.
            "AES_GCM" if has("short") => vec![leak_address(vec![0_u8; 12]), 12, 0, 0, 128],
            "AES_GCM" | "CLOUDHSM_AES_GCM" => {
                vec![leak_address(vec![u8::from(has("vector")); 12]), 12, 0, 0, 0, 128]
            }
            "RSA_PKCS_OAEP" => oaep,
            "RSA_AES_KEY_WRAP" => vec![256, leak_address(oaep)],
            "ECDH1_DERIVE" => {
                vec![CKD_NULL, 0, 0, self.data.len() as CK_ULONG, leak_address(self.data.clone())]
            }
            _ if name.ends_with("_PSS") => vec![hash, mask, length],
            _ => Vec::new(),
        };
        CK_MECHANISM {
            mechanism: number("CKM", name).expect(name),
            ulParameterLen: size_of_val(&parameter[..]) as CK_ULONG,
            pParameter: parameter.leak().as_mut_ptr().cast(),
        }
    }
}

/// The address of data that is never freed.
fn leak_address<T>(data: Vec<T>) -> CK_ULONG {
    data.leak().as_ptr().expose_provenance() as CK_ULONG
}

/// Formats an attribute value as `yes` or `no`, as a number, or as its length.
fn format_value(value: &[u8]) -> String {
    match value {
        [flag] => if *flag == CK_TRUE { "yes" } else { "no" }.to_owned(),
        value => value.try_into().map_or_else(
            |_| format!("{} bytes", value.len()),
            |number| CK_ULONG::from_ne_bytes(number).to_string(),
        ),
    }
}

/// A `CK_NOTIFY` callback that does nothing.
extern "C" fn ignore_notification(
    _: CK_SESSION_HANDLE,
    _: CK_NOTIFICATION,
    _: *mut std::ffi::c_void,
) -> CK_RV {
    CKR_OK
}
