package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.GCMParameterSpec;

/** Describes a key that is unwrapped with AES-GCM. */
public class GCMUnwrapKeySpec extends UnwrapKeySpec {
    /** The vector and the length of the tag, and the attributes of the new key. */
    public GCMUnwrapKeySpec(GCMParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
