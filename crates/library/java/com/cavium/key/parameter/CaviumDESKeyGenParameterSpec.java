package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** Parameters for a new Triple DES key of 168 or 192 bits. */
public class CaviumDESKeyGenParameterSpec extends CaviumKeyGenAlgorithmParameterSpec {
    /** Specifies a key by its size in bits, label, extractability and persistence. */
    public CaviumDESKeyGenParameterSpec(
            int size, String label, boolean isExtractable, boolean isPersistent) {
        super(label, isExtractable, isPersistent);
        set(KeyAttribute.SIZE, size);
    }

    /** Specifies a key by its size in bits and its attributes. */
    public CaviumDESKeyGenParameterSpec(int size, CloudHsmKeyAttributesMap attributes) {
        super(attributes);
        set(KeyAttribute.SIZE, size);
    }

    /** Specifies a key by its size in bits and its attributes. The IV is ignored. */
    public CaviumDESKeyGenParameterSpec(
            int size, byte[] vector, CloudHsmKeyAttributesMap attributes) {
        this(size, attributes);
    }
}
