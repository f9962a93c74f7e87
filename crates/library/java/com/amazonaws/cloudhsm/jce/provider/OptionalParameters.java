package com.amazonaws.cloudhsm.jce.provider;

/** Cluster options in a programmatic configuration. */
public enum OptionalParameters {
    /** Whether to validate a key when an operation is initialized. kmu always does. */
    VALIDATE_KEY_AT_INIT,
    /** If true, disables the check that a key is available on at least two HSMs. */
    KEY_AVAILABILITY_CHECK
}
