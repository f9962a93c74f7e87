package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;

/** Cipher parameters that also carry the attributes of the unwrapped key. */
public interface UnwrapParameters extends AlgorithmParameterSpec {
    /** Returns the IV for AES-GCM, or null. */
    byte[] getVector();

    /** Returns the attributes of the unwrapped key. */
    KeyAttributesMap getAttributes();
}
