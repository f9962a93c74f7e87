package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.KeySpec;
import java.util.Objects;
import javax.crypto.SecretKey;

/** Specifies a secret key to derive from an AES key. */
public final class AesCmacKdfParameterSpec implements KeySpec {
    /** The attributes of the new key. */
    final KeyAttributesMap attributes;
    /** The fixed input data. */
    final AesCmacKdfFixedInputData input;
    /** The AES key to derive from. */
    final SecretKey base;

    /** Constructs a spec from the new key's attributes, the fixed input data and the base key. */
    public AesCmacKdfParameterSpec(
            KeyAttributesMap attributes, AesCmacKdfFixedInputData input, SecretKey base) {
        this.attributes = attributes == null ? new KeyAttributesMap() : attributes;
        this.input = Objects.requireNonNull(input, "the input data");
        this.base = base;
    }
}
