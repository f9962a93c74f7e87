//! Commands that only Azure's version of `key_mgmt_util` lists in its help. kmu doesn't implement
//! them, because nothing but their names is published.

use crate::tools::key_mgmt_util::language::Group;
use kmu_hsm::settings::Vendor;

const AZURE: [(Group, &str); 13] = [
    (Group::Administration, "getAuditUDD"),
    (Group::Administration, "setAuditUDD"),
    (Group::Administration, "allocContext"),
    (Group::Administration, "authUser"),
    (Group::Administration, "freeContext"),
    (Group::SymmetricGeneration, "deriveSymKey"),
    (Group::SymmetricGeneration, "genParkingKey"),
    (Group::SymmetricGeneration, "splitKey"),
    (Group::Transfer, "atomicGenAndWrapASymKey"),
    (Group::Transfer, "atomicGenAndWrapSymKey"),
    (Group::Masked, "parkObject"),
    (Group::Masked, "unparkObject"),
    (Group::Crypto, "aesUnwrapPkcs5Buffer"),
];

/// The vendor's commands that kmu lists in its help but doesn't implement, with their groups.
pub fn unsupported(vendor: Vendor) -> impl Iterator<Item = (Group, &'static str)> {
    let commands: &[_] = if vendor == Vendor::Azure { &AZURE } else { &[] };
    commands.iter().copied()
}

/// Whether `name` is a command of `vendor`'s tool that kmu doesn't implement.
pub fn is_unsupported(name: &str, vendor: Vendor) -> bool {
    unsupported(vendor).any(|(_, unsupported)| unsupported == name)
}
