package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The purposes of a {@link KeyAttributesMap}. */
public enum KeyAttributePermissiveProfile {
    /** It describes a new key. */
    KEY_CREATION
}
