package com.amazonaws.cloudhsm.jce.provider.attributes;

/** Tells the {@link KeyAttributesMap} constructor what the map is for. kmu ignores it. */
public enum KeyAttributePermissiveProfile {
    /** The map specifies a new key. */
    KEY_CREATION
}
