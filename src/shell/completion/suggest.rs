//! "Did you mean" suggestions for misspelled commands and flags.

use super::choice::normalized;

/// Returns the candidate with the smallest case-insensitive Damerau-Levenshtein distance from
/// `word`, if that is at most a third of the word's length. Otherwise, returns the only candidate
/// that starts with `word`, if `word` has at least three characters.
pub fn nearest<'c>(word: &str, candidates: impl Iterator<Item = &'c str>) -> Option<&'c str> {
    let lower = word.to_lowercase();
    let distance =
        |candidate: &&str| strsim::damerau_levenshtein(&lower, &candidate.to_lowercase());
    let candidates: Vec<_> = candidates.collect();
    let nearest = candidates.iter().copied().min_by_key(distance)?;
    if distance(&nearest) <= word.chars().count() / 3 {
        return Some(nearest);
    }
    let mut longer = candidates.iter().filter(|it| it.to_lowercase().starts_with(&lower));
    let only = longer.next().filter(|_| word.chars().count() > 2)?;
    longer.next().is_none().then_some(*only)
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
    let word = normalized(word);
    let allowed = word.chars().count() / 3;
    let edits = |text: &str| strsim::damerau_levenshtein(&word, text);
    let mut close: Vec<_> = names
        .filter_map(|(name, others)| {
            let own = normalized(name);
            // Allow up to two typos in the real name, but only one in an alternative spelling.
            let direct = Some(edits(&own)).filter(|edits| *edits <= allowed.min(2));
            let others =
                others.iter().map(|other| normalized(other)).chain(synonym_spellings(name));
            let other = others.map(|it| edits(&it)).min().filter(|it| *it <= allowed.min(1));
            let is_start = word.len() > 2 && own.starts_with(&word);
            let costs =
                [direct.map(|it| 2 * it), other.map(|it| 2 * it + 1), is_start.then_some(9)];
            Some((costs.into_iter().flatten().min()?, own, name))
        })
        .collect();
    close.sort_by_key(|(cost, ..)| *cost);
    let (cost, own, name) = close.first()?;
    close.iter().all(|other| other.0 > *cost || other.1 == *own).then_some(name)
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
    parts(name).iter().fold(vec![String::new()], |starts, part| {
        let own = [part.as_str()];
        let synonyms = SYNONYMS.iter().find(|it| it.contains(&own[0])).map_or(&own[..], |it| it);
        starts
            .iter()
            .flat_map(|start| synonyms.iter().map(move |it| format!("{start}{it}")))
            .collect()
    })
}

/// Splits `genECCKeyPair` into `gen`, `ecc`, `key` and `pair`.
fn parts(name: &str) -> Vec<String> {
    let is_upper = |at: usize| name.as_bytes().get(at).is_some_and(u8::is_ascii_uppercase);
    let is_lower = |at: usize| name.as_bytes().get(at).is_some_and(u8::is_ascii_lowercase);
    let starts =
        (1..name.len()).filter(|at| is_upper(*at) && (is_lower(at - 1) || is_lower(at + 1)));
    let bounds: Vec<_> = [0].into_iter().chain(starts).chain([name.len()]).collect();
    bounds.windows(2).map(|pair| normalized(&name[pair[0]..pair[1]])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
