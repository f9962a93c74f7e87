//! How values that vary between runs are compared. A recording can override the defaults.

use crate::recording::settings::MODE_SETTINGS;
use crate::replay::error::SettingError;
use crate::tools::key_mgmt_util::output::Item;

/// How one kind of value, such as handles or moduli, is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MatchMode {
    /// Must match byte for byte.
    Exact,
    /// Must match, except for trailing whitespace, the empty lines around comments, and empty lines
    /// missing at the end of the file. This is the default for whitespace (`Item::Layout`), and
    /// isn't used for anything else.
    Trimmed,
    /// May differ from the recording, as long as recorded and actual values map one-to-one. For
    /// example, once recorded handle 7 has matched actual handle 6, it must always match 6.
    ByRole,
    /// Any value of the same shape matches, such as another key on the same curve. This is the
    /// default for `Item::Data`, and isn't used for anything else.
    Alike,
    /// Any value matches.
    Free,
}

use MatchMode::{Alike, ByRole, Exact, Free, Trimmed};

impl MatchMode {
    /// Returns the mode for an `# exact:`, `# role:` or `# free:` line, given the word before the
    /// colon.
    pub fn from_name(name: &str) -> Option<Self> {
        let mut modes = MODE_SETTINGS.into_iter().zip([Exact, ByRole, Free]);
        modes.find(|(known, _)| *known == name).map(|(_, mode)| mode)
    }
}

/// The parts of the output that can vary between runs. Each has a name for use in settings such as
/// `# free: handles`, and a default comparison mode.
const ITEMS: [(Item, &str, MatchMode); 11] = [
    (Item::Handles, "handles", ByRole),
    (Item::CheckValues, "check-values", ByRole),
    (Item::Moduli, "moduli", ByRole),
    (Item::Tokens, "tokens", ByRole),
    (Item::Times, "times", Free),
    (Item::Data, "data", Alike),
    (Item::HsmProperties, "machine", Free),
    (Item::Sessions, "sessions", Free),
    (Item::NodeOrder, "node-order", Exact),
    (Item::NodeCount, "node-count", Exact),
    (Item::Layout, "layout", Trimmed),
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MatchModes([MatchMode; ITEMS.len()]);

impl Default for MatchModes {
    fn default() -> Self {
        Self(ITEMS.map(|(_, _, mode)| mode))
    }
}

impl MatchModes {
    /// Compares everything byte by byte.
    pub fn exact() -> Self {
        Self([Exact; ITEMS.len()])
    }

    pub fn mode_for(&self, item: Item) -> MatchMode {
        match ITEMS.iter().position(|(known, ..)| *known == item) {
            Some(index) => self.0[index],
            None => Exact,
        }
    }

    /// Changes the mode of `item` to `new` if it is `old`.
    pub fn replace(&mut self, item: Item, old: MatchMode, new: MatchMode) {
        for ((known, ..), entry) in ITEMS.iter().zip(&mut self.0) {
            if *known == item && *entry == old {
                *entry = new;
            }
        }
    }

    /// Returns true if a replay ignores differences in this kind of value, such as timestamps.
    pub fn is_free(&self, item: Item) -> bool {
        self.mode_for(item) == Free
    }

    /// Sets the comparison mode for each name in `list`, such as `handles, layout`. The name `all`
    /// stands for every item, and is valid only if `mode` is [`Exact`].
    pub fn set(&mut self, list: &str, mode: MatchMode) -> Result<(), SettingError> {
        for name in list.split([',', ' ']).filter(|name| !name.is_empty()) {
            if name == "all" && mode == Exact {
                *self = Self::exact();
            } else {
                self.set_one(name, mode)?;
            }
        }
        Ok(())
    }

    /// Sets the comparison mode of the item called `name`.
    fn set_one(&mut self, name: &str, mode: MatchMode) -> Result<(), SettingError> {
        let names = ITEMS.map(|(_, name, _)| name);
        let Some(index) = names.iter().position(|known| *known == name) else {
            return Err(SettingError::UnknownItem {
                name: name.to_owned(),
                choices: names.join(", "),
            });
        };

        let (item, ..) = ITEMS[index];
        let has_values_to_map = !matches!(item, Item::NodeOrder | Item::NodeCount | Item::Layout);
        if mode == ByRole && !has_values_to_map {
            return Err(SettingError::ItemWithoutRole(name.to_owned()));
        }
        self.0[index] = mode;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Unknown items and unsupported modes are rejected.
    #[test]
    fn match_mode_can_be_set_for_several_items_at_once() {
        let mut modes = MatchModes::default();
        modes.set("handles, node-order layout", Free).unwrap();
        assert!(modes.is_free(Item::Handles) && modes.is_free(Item::Layout));
        assert_eq!(modes.mode_for(Item::NodeCount), Exact);
        modes.set("all", Exact).unwrap();
        assert_eq!(modes, MatchModes::exact());
        for (list, mode) in [("all", Free), ("layout", ByRole), ("handle", Exact)] {
            assert!(modes.set(list, mode).is_err(), "{list}");
        }
    }
}
