package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;

/** The attributes of a new or imported key. */
public class CaviumKeyGenAlgorithmParameterSpec extends KeyAttributesMap {
    /** Specifies a key with default attributes. */
    CaviumKeyGenAlgorithmParameterSpec() {}

    /** Specifies a key with the given label, or with a random label if it is null. */
    public CaviumKeyGenAlgorithmParameterSpec(
            String label, boolean isExtractable, boolean isPersistent) {
        if (label != null) {
            set(KeyAttribute.LABEL, label);
        }
        set(KeyAttribute.EXTRACTABLE, isExtractable);
        set(KeyAttribute.TOKEN, isPersistent);
    }

    /** Specifies a key with the given attributes. */
    public CaviumKeyGenAlgorithmParameterSpec(CloudHsmKeyAttributesMap attributes) {
        attributes.toRequest().asMap().forEach(this::set);
    }

    /** Like {@code put}, but throws an unchecked exception if the value has the wrong type. */
    final void set(KeyAttribute attribute, Object value) {
        try {
            put(attribute, value);
        } catch (AddAttributeException error) {
            throw new IllegalArgumentException(error.getMessage(), error);
        }
    }
}
