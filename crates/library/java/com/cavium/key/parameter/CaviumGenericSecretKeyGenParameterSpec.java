package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** Parameters for a new HMAC key. Its length is rounded up to whole bytes. */
public class CaviumGenericSecretKeyGenParameterSpec extends CaviumKeyGenAlgorithmParameterSpec {
    /** Specifies a key by its size in bits, label, extractability and persistence. */
    public CaviumGenericSecretKeyGenParameterSpec(
            int size, String label, boolean isExtractable, boolean isPersistent) {
        super(label, isExtractable, isPersistent);
        set(KeyAttribute.SIZE, (size + 7) / 8 * 8);
    }

    /** Specifies a key by its size in bits and its attributes. */
    public CaviumGenericSecretKeyGenParameterSpec(int size, CloudHsmKeyAttributesMap attributes) {
        super(attributes);
        set(KeyAttribute.SIZE, (size + 7) / 8 * 8);
    }
}
