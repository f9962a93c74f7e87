package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;

/** A key pair parameter spec that also carries attributes for both keys. */
public interface PairAttributes {
    /** Returns the attributes of both keys. */
    KeyPairAttributesMap getAttributes();
}
