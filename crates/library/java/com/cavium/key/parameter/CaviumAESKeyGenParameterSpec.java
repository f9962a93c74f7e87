package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** Parameters for a new AES key. */
public class CaviumAESKeyGenParameterSpec extends CaviumKeyGenAlgorithmParameterSpec {
    /** A key of 256 bits with default attributes. */
    public CaviumAESKeyGenParameterSpec() {
        set(KeyAttribute.SIZE, 256);
    }

    /** A key of this length in bits. */
    public CaviumAESKeyGenParameterSpec(
            int size, String label, boolean isExtractable, boolean isPersistent) {
        super(label, isExtractable, isPersistent);
        set(KeyAttribute.SIZE, size);
    }

    /** A key of this length in bits, with these attributes. */
    public CaviumAESKeyGenParameterSpec(int size, CloudHsmKeyAttributesMap attributes) {
        super(attributes);
        set(KeyAttribute.SIZE, size);
    }

    /** The same key: a new one needs no initialization vector. */
    public CaviumAESKeyGenParameterSpec(
            int size, byte[] vector, CloudHsmKeyAttributesMap attributes) {
        this(size, attributes);
    }
}
