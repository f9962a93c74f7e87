package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;

/** Specifies a secret key to derive with ECDH and the ANSI X9.63 KDF. */
public final class EcdhWithX963KdfParamSpec implements AlgorithmParameterSpec {
    private final byte[] sharedInfo;
    private final KeyAttributesMap attributes;

    /**
     * Constructs a spec from the KDF's shared info, which may be null, and the key's attributes.
     */
    public EcdhWithX963KdfParamSpec(byte[] sharedInfo, KeyAttributesMap attributes) {
        this.sharedInfo = sharedInfo == null ? new byte[0] : sharedInfo.clone();
        this.attributes = attributes == null ? new KeyAttributesMap() : attributes;
    }

    /** Returns a copy of the KDF's shared info. */
    public byte[] getSharedInfo() {
        return sharedInfo.clone();
    }

    /** Returns the attributes of the new key. */
    public KeyAttributesMap getKeyAttributesMap() {
        return attributes;
    }
}
