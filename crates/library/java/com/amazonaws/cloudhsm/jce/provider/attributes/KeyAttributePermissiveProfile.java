package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The purposes of a {@link KeyAttributesMap}. */
public enum KeyAttributePermissiveProfile {
    /** The map specifies a new key. */
    KEY_CREATION
}
