package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** Parameters for a new AES key. */
public class CaviumAESKeyGenParameterSpec extends CaviumKeyGenAlgorithmParameterSpec {
    /** Specifies a 256-bit key with default attributes. */
    public CaviumAESKeyGenParameterSpec() {
        set(KeyAttribute.SIZE, 256);
    }

    /** Specifies a key by its size in bits, label, extractability and persistence. */
    public CaviumAESKeyGenParameterSpec(
            int size, String label, boolean isExtractable, boolean isPersistent) {
        super(label, isExtractable, isPersistent);
        set(KeyAttribute.SIZE, size);
    }

    /** Specifies a key by its size in bits and its attributes. */
    public CaviumAESKeyGenParameterSpec(int size, CloudHsmKeyAttributesMap attributes) {
        super(attributes);
        set(KeyAttribute.SIZE, size);
    }

    /** Specifies a key by its size in bits and its attributes. The IV is ignored. */
    public CaviumAESKeyGenParameterSpec(
            int size, byte[] vector, CloudHsmKeyAttributesMap attributes) {
        this(size, attributes);
    }
}
