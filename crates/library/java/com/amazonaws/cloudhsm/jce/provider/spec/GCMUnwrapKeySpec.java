package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.GCMParameterSpec;

/** Specifies a key to unwrap with AES-GCM. */
public class GCMUnwrapKeySpec extends UnwrapKeySpec {
    /** Constructs a spec from the IV and tag length, and the new key's attributes. */
    public GCMUnwrapKeySpec(GCMParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
