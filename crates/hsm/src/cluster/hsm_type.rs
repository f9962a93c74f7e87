//! Reads and writes the cluster's HSM type in the store.

use crate::cluster::{Cluster, locked};
use crate::store::{self, Change, Query, View};
use crate::types::HsmType;

/// The name of the database setting that stores the HSM type. Older databases don't have it.
const SETTING: &str = "hsm_type";

/// The database query for the HSM type. Callers can prefetch it before calling [`read`] or
/// [`is_hsm1`].
pub(crate) const QUERY: Query<'static> = Query::Setting(SETTING);

/// Reads the HSM type. Defaults to hsm1.medium for older databases that don't record it.
pub fn read(state: &View<'_>) -> Result<HsmType, store::Error> {
    Ok(stored(state)?.unwrap_or(HsmType::Hsm1))
}

/// Returns the HSM type that is stored in the database, or `None` if it is missing or unknown.
fn stored(state: &View<'_>) -> Result<Option<HsmType>, store::Error> {
    let name = state.setting(SETTING)?;
    let types = [HsmType::Hsm1, HsmType::Hsm2m];
    Ok(types.into_iter().find(|hsm_type| name.as_deref() == Some(hsm_type.name())))
}

/// Returns true if the database explicitly records the HSM type as hsm1.medium.
///
/// An older database with no type counts as hsm1.medium for `read`, but not here. Such a cluster
/// has that type's key quota and can't use mutual TLS, but it escapes other restrictions, such as
/// the ban on storing certificates.
pub fn is_hsm1(state: &View<'_>) -> Result<bool, store::Error> {
    Ok(stored(state)? == Some(HsmType::Hsm1))
}

/// Records the HSM type as part of the given transaction.
pub fn write(change: &Change<'_>, hsm_type: HsmType) -> Result<(), store::Error> {
    change.set_setting(SETTING, hsm_type.name())
}

impl Cluster {
    /// Stores the cluster's HSM type. Does nothing if the database is read-only. Call this before
    /// opening the first session.
    ///
    /// # Errors
    /// Fails if the database can't be read or written.
    pub fn set_hsm_type(&self, hsm_type: HsmType) -> Result<(), store::Error> {
        let mut initial_store = locked(&self.initial_store);
        let Some(state) = initial_store.as_mut() else { return Ok(()) };
        if !state.is_writable() || stored(&state.read())? == Some(hsm_type) {
            return Ok(());
        }

        let change = state.change()?;
        write(&change, hsm_type)?;
        change.commit()
    }
}
