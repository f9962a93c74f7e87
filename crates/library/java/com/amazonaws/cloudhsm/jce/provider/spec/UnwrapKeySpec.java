package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;

/** Parameters for unwrapping a key: the cipher's parameters and the new key's attributes. */
public abstract class UnwrapKeySpec implements AlgorithmParameterSpec {
    private final AlgorithmParameterSpec parameters;
    private final KeyAttributesMap attributes;

    UnwrapKeySpec(AlgorithmParameterSpec parameters, KeyAttributesMap attributes) {
        this.parameters = parameters;
        this.attributes = attributes == null ? new KeyAttributesMap() : attributes;
    }

    /** Returns the parameters of the cipher, or null. */
    public AlgorithmParameterSpec getParameters() {
        return parameters;
    }

    /** Returns the attributes of the unwrapped key. */
    public KeyAttributesMap getKeyAttributesMap() {
        return attributes;
    }
}
