package com.amazonaws.cloudhsm.jce.provider;

/** Cluster options in a programmatic configuration. */
public enum OptionalParameters {
    /** Whether a key is checked when an operation begins, not only when it ends. */
    VALIDATE_KEY_AT_INIT,
    /** Turns the check off that a key is on two HSMs. */
    KEY_AVAILABILITY_CHECK
}
