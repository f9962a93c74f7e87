package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;

/** Converts Client SDK 3's key pair attributes to a {@link KeyPairAttributesMap}. */
final class Pairs {
    private Pairs() {}

    /** Returns the attributes for a key pair. The public key is always extractable. */
    static KeyPairAttributesMap of(
            String publicLabel, String privateLabel, boolean isExtractable, boolean isPersistent) {
        return new KeyPairAttributesMap(
                new CaviumKeyGenAlgorithmParameterSpec(publicLabel, true, isPersistent),
                new CaviumKeyGenAlgorithmParameterSpec(privateLabel, isExtractable, isPersistent));
    }

    static KeyPairAttributesMap of(CloudHsmKeyPairAttributesMap attributes) {
        return new KeyPairAttributesMap(
                attributes.getPublic().toRequest(), attributes.getPrivate().toRequest());
    }
}
