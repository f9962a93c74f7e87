//! Reports information about the session's node and the partition.

use crate::cluster::hsm_type;
use crate::session::Admitted;
use crate::types::information::serial_number;
use crate::types::{
    Answer, HsmInformation, MAX_KEYS, MAX_KEYS_OF_TYPE, MAX_USERS, OBJECT_MEMORY, Outcome,
    PartitionInformation,
};

impl Admitted<'_> {
    /// Returns the serial number, FIPS state and memory usage of the session's node. No login is
    /// needed.
    #[must_use]
    pub fn hsm_information(&self) -> Answer<HsmInformation> {
        Answer::of(|| {
            let partition = self.partition()?;

            // The reported memory size is derived from the key limit. If none is configured, use
            // the same default for every HSM type.
            let capacity = match self.nodes.settings().max_keys {
                MAX_KEYS_OF_TYPE => MAX_KEYS,
                limit => limit,
            };

            let memory = capacity.saturating_mul(OBJECT_MEMORY);
            let free = |keys: u64| memory.saturating_sub(keys * OBJECT_MEMORY);
            Ok(HsmInformation {
                serial_number: serial_number(partition.node),
                fips_state: partition.fips_state,
                public_memory: memory,
                free_public_memory: free(partition.session_keys),
                private_memory: memory,
                free_private_memory: free(partition.token_keys),
            })
        })
    }

    /// Returns the partition's FIPS state, and its user and key capacity. No login is needed.
    #[must_use]
    pub fn partition_information(&self) -> Answer<PartitionInformation> {
        Answer::local(self.partition())
    }

    /// Returns the limits on users and keys, and how much of each is in use.
    fn partition(&self) -> Outcome<PartitionInformation> {
        self.check()?;
        let state = self.session.state().read();
        let users = u32::try_from(state.users()?.len()).unwrap_or(u32::MAX);
        let max_keys = match self.nodes.settings().max_keys {
            // No limit is configured, so the HSM type determines it.
            MAX_KEYS_OF_TYPE => {
                let (quota, _asymmetric_quota) = hsm_type::read(&state)?.room_for_keys();
                quota
            }
            limit => limit,
        };

        Ok(PartitionInformation {
            fips_state: self.nodes.settings().fips_state(),
            max_users: MAX_USERS,
            available_users: MAX_USERS.saturating_sub(users),
            max_keys,
            token_keys: state.count_keys()?,
            session_keys: self.session.session_keys().read().count_keys()?,
            node: self.nodes.session_node(),
        })
    }
}
