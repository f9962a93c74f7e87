package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** Parameters for a new Triple DES key of 168 or 192 bits. */
public class CaviumDESKeyGenParameterSpec extends CaviumKeyGenAlgorithmParameterSpec {
    /** A key of this length in bits. */
    public CaviumDESKeyGenParameterSpec(
            int size, String label, boolean isExtractable, boolean isPersistent) {
        super(label, isExtractable, isPersistent);
        set(KeyAttribute.SIZE, size);
    }

    /** A key of this length in bits, with these attributes. */
    public CaviumDESKeyGenParameterSpec(int size, CloudHsmKeyAttributesMap attributes) {
        super(attributes);
        set(KeyAttribute.SIZE, size);
    }

    /** The same key: a new one needs no initialization vector. */
    public CaviumDESKeyGenParameterSpec(
            int size, byte[] vector, CloudHsmKeyAttributesMap attributes) {
        this(size, attributes);
    }
}
