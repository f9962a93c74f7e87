package com.cavium.crypto.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.UnwrapParameters;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;

/** The attributes of an unwrapped key, and the IV that it was wrapped with. */
public class CaviumUnwrapParameterSpec implements UnwrapParameters {
    private final byte[] vector;
    private final KeyAttributesMap attributes;

    /** Constructs a spec. Only AES-GCM uses the IV, which may otherwise be null. */
    public CaviumUnwrapParameterSpec(byte[] vector, CloudHsmKeyAttributesMap attributes) {
        this.vector = vector == null ? null : vector.clone();
        this.attributes = attributes.toRequest();
    }

    @Override
    public byte[] getVector() {
        return vector == null ? null : vector.clone();
    }

    @Override
    public KeyAttributesMap getAttributes() {
        return attributes;
    }
}
