//! `kmu cluster keys`: lists all users' keys. It needs no login, except for the attributes that are
//! encrypted along with a key, such as the size of a secret key.

use serde_json::json;

use super::{ActionOutput, Error};
use crate::shell::{Presentation, warn};
use crate::tools::common::environment_login;
use crate::tools::common::error_hints;
use crate::tools::common::greeting::DocumentedPasswords;
use crate::tools::common::key_table::{KeyTable, Layout};
use crate::tools::key_mgmt_util;
use kmu_cluster_setup::Options;
use kmu_hsm::Session;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::store::{KeyFilter, Store};

/// Lists the keys. `login` is the `--login` flag; without it, kmu logs in only if `KMU_USER` is
/// set.
pub fn list(
    store: &Store,
    options: Options,
    login: bool,
    layout: Layout,
) -> Result<ActionOutput, Error> {
    let opened = kmu_cluster_setup::open(options)?;
    let mut session = opened.cluster.session()?;
    let presentation = Presentation::default();
    if login {
        let documented = DocumentedPasswords::new(&opened.settings);
        environment_login::log_in_by_option(
            &mut session,
            key_mgmt_util::NAME,
            &documented,
            presentation,
        )
        .map_err(Error::Refused)?;
    } else {
        environment_login::log_in(&mut session, key_mgmt_util::NAME, presentation)
            .map_err(Error::Refused)?;
    }

    let view = store.read();
    let users = view.users()?.into_iter().map(|user| (user.id, user.name));
    let mut table = KeyTable::new(layout, users.collect());
    for handle in view.find_keys(&KeyFilter::default())? {
        // Skip a key that another process has deleted since `find_keys` returned.
        let Some(row) = view.key(handle)? else { continue };
        // Without a login, the table shows only the unencrypted attributes in `row`.
        let key = match session.user() {
            Some(_) => decrypted_key(&mut session, Handle(handle))?,
            None => None,
        };
        table.add(&row.index, key.as_ref());
    }

    Ok(ActionOutput { text: table.to_text(), result: Some(json!({ "keys": table.to_json() })) })
}

/// Decrypts a key. Returns `None` if the user can't access it or it is damaged, so that the table
/// shows only its unencrypted attributes.
fn decrypted_key(session: &mut Session, handle: Handle) -> Result<Option<Key>, Error> {
    let status = match session.begin_without_fault().describe_key(handle).into_result() {
        Ok(key) => return Ok(Some(key)),
        Err(status) => status,
    };

    match status.code {
        ReturnCode::INVALID_HANDLE | ReturnCode::INVALID_USER_TYPE => {}
        // Warn instead of failing, because users rely on `kmu cluster keys` to find damaged keys.
        ReturnCode::RECORD_DAMAGED => warn(&format_args!("key {handle} is damaged")),
        _ => return Err(Error::Refused(error_hints::text(&status))),
    }
    Ok(None)
}
