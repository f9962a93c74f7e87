//! "Did you mean" suggestions for misspelled commands and flags.

use super::choice::normalized;

/// A word of more bytes than this gets no suggestion. It is far longer than any name, and computing
/// its edit distances would be slow.
const MAX_WORD_LENGTH: usize = 256;

/// Returns the candidate with the smallest case-insensitive Damerau-Levenshtein distance from
/// `word`, if that is at most a third of the word's length. Otherwise, returns the only candidate
/// that starts with `word`, if `word` has at least three characters.
pub fn nearest<'c>(word: &str, candidates: impl Iterator<Item = &'c str>) -> Option<&'c str> {
    if word.len() > MAX_WORD_LENGTH {
        return None;
    }

    let lower = word.to_lowercase();
    let length = word.chars().count();
    let mut candidates: Vec<_> = candidates.collect();

    let distance_to = |name: &str| strsim::damerau_levenshtein(&lower, &name.to_lowercase());
    let nearest = candidates.iter().copied().min_by_key(|name| distance_to(name))?;
    if distance_to(nearest) <= length / 3 {
        return Some(nearest);
    }

    candidates.retain(|candidate| candidate.to_lowercase().starts_with(&lower));
    match candidates[..] {
        [only] if length >= 3 => Some(only),
        _ => None,
    }
}

/// Whether `word` is exactly one edit away from `name`.
pub(crate) fn is_typo(word: &str, name: &str) -> bool {
    word.len() <= MAX_WORD_LENGTH && strsim::damerau_levenshtein(word, name) == 1
}

/// Groups of words that users may substitute for each other in a command or flag name, such as
/// `gen` and `create` in `genSymKey`. A word that is grouped with `""` may be left out.
const SYNONYMS: [&[&str]; 17] = [
    &["ex", "export"],
    &["im", "import"],
    &["priv", "private"],
    &["pub", "public"],
    &["sym", "symmetric", "secret", "aes", "des", "3des"],
    &["ecc", "ec", "ecdsa"],
    &["gen", "generate", "create", "make"],
    &["delete", "del", "remove", "rm", "destroy"],
    &["find", "search"],
    &["attribute", "attr"],
    &["cert", "certificate"],
    &["pair", ""],
    &["hsm", ""],
    &["cavium", ""],
    &["sess", "session"],
    &["nex", "nonextractable", "noextract"],
    &["out", "output", "outfile"],
];

/// Returns the closest name, taking synonyms and aliases into account: `exportPrivKey` suggests
/// `exportPrivateKey`, even though `exportPubKey` has the same edit distance. `names` yields each
/// name with its aliases. Returns `None` if nothing is close or there is a tie.
pub fn nearest_with_synonyms<'n>(
    word: &str,
    names: impl Iterator<Item = (&'n str, Vec<String>)>,
) -> Option<&'n str> {
    if word.len() > MAX_WORD_LENGTH {
        return None;
    }

    let word = normalized(word);
    let mut close_names = Vec::new();
    for (name, aliases) in names {
        if let Some(cost) = match_cost(&word, name, &aliases) {
            close_names.push((cost, name));
        }
    }

    let &(best_cost, best) = close_names.iter().min_by_key(|(cost, _)| *cost)?;
    let is_tie = close_names
        .iter()
        .any(|(cost, name)| *cost == best_cost && normalized(name) != normalized(best));
    if is_tie { None } else { Some(best) }
}

/// Rates how well the normalized `word` matches `name`: the lower, the better. Returns `None` if
/// they aren't close.
fn match_cost(word: &str, name: &str, aliases: &[String]) -> Option<usize> {
    const TYPO_COST: usize = 2;
    const ALTERNATIVE_COST: usize = 1;
    /// Ranks an abbreviation below every match with typos.
    const PREFIX_COST: usize = 9;
    const MIN_PREFIX_LENGTH: usize = 3;

    // Allow a typo for every three characters: up to two in the real name, but only one in an
    // alternative spelling.
    let allowed_typos = word.chars().count() / 3;
    let mut costs = Vec::new();

    let real_name = normalized(name);
    let typos = strsim::damerau_levenshtein(word, &real_name);
    if typos <= allowed_typos.min(2) {
        costs.push(typos * TYPO_COST);
    }

    for spelling in aliases.iter().map(|alias| normalized(alias)).chain(synonym_spellings(name)) {
        let typos = strsim::damerau_levenshtein(word, &spelling);
        if typos <= allowed_typos.min(1) {
            costs.push(typos * TYPO_COST + ALTERNATIVE_COST);
        }
    }

    if word.len() >= MIN_PREFIX_LENGTH && real_name.starts_with(word) {
        costs.push(PREFIX_COST);
    }
    costs.into_iter().min()
}

/// Whether `name` starts with `word` or with a synonym of it, as `exSymKey` does with `export`.
/// Case is ignored.
pub fn starts_like(name: &str, word: &str) -> bool {
    let word = word.to_lowercase();
    if name.to_lowercase().starts_with(&word) {
        return true;
    }

    let before_hyphen = name.split('-').next().unwrap_or(name);
    let verb = &parts(before_hyphen)[0];
    SYNONYMS.iter().any(|group| group.contains(&verb.as_str()) && group.contains(&word.as_str()))
}

/// Generates every variant of a name by substituting synonyms for its parts.
fn synonym_spellings(name: &str) -> Vec<String> {
    let mut spellings = vec![String::new()];
    for part in parts(name) {
        let synonyms = match SYNONYMS.iter().find(|group| group.contains(&part.as_str())) {
            Some(group) => group.to_vec(),
            None => vec![part.as_str()],
        };

        let mut extended = Vec::new();
        for start in &spellings {
            extended.extend(synonyms.iter().map(|synonym| format!("{start}{synonym}")));
        }
        spellings = extended;
    }
    spellings
}

/// Splits `genECCKeyPair` into `gen`, `ecc`, `key` and `pair`.
fn parts(name: &str) -> Vec<String> {
    let is_upper = |at: usize| name.as_bytes().get(at).is_some_and(u8::is_ascii_uppercase);
    let is_lower = |at: usize| name.as_bytes().get(at).is_some_and(u8::is_ascii_lowercase);

    let mut parts = Vec::new();
    let mut start = 0;
    for at in 1..name.len() {
        // A capital starts a part, unless it is inside an acronym.
        if is_upper(at) && (is_lower(at - 1) || is_lower(at + 1)) {
            parts.push(normalized(&name[start..at]));
            start = at;
        }
    }
    parts.push(normalized(&name[start..]));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Unrelated words get no suggestion.
    #[test]
    fn closest_word_is_suggested_for_a_typo() {
        let words = ["genECCKeyPair", "genRSAKeyPair", "findKey", "-min_srv", "-k"];
        let nearest = |word| nearest(word, words.into_iter());
        assert_eq!(nearest("geneccKeypair"), Some("genECCKeyPair"));
        assert_eq!(nearest("genRSAKeyPiar"), Some("genRSAKeyPair"));
        assert_eq!(nearest("fnidKey"), Some("findKey"));
        assert_eq!(nearest("-min_serv"), Some("-min_srv"));
        assert_eq!(nearest("find"), Some("findKey"));
        for other in ["", "x", "-x", "select", "genKey", "gen"] {
            assert_eq!(nearest(other), None, "{other}");
        }
    }

    proptest! {
        /// The name is one edit away, so only the word's length can prevent a match.
        #[test]
        fn word_over_256_bytes_gets_no_suggestion(word in "[a-z]{254,259}|[äöü]{127,130}") {
            let name = format!("{word}x");
            let expected = if word.len() <= 256 { Some(name.as_str()) } else { None };

            prop_assert_eq!(nearest(&word, [name.as_str()].into_iter()), expected);
            let without_aliases = [(name.as_str(), Vec::new())].into_iter();
            prop_assert_eq!(nearest_with_synonyms(&word, without_aliases), expected);
            prop_assert_eq!(is_typo(&word, &name), expected.is_some());
        }
    }
}
