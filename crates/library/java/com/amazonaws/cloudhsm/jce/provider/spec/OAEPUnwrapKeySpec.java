package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.OAEPParameterSpec;

/** Specifies a key to unwrap with RSA-OAEP. */
public class OAEPUnwrapKeySpec extends UnwrapKeySpec {
    /** Constructs a spec from the OAEP parameters and the new key's attributes. */
    public OAEPUnwrapKeySpec(OAEPParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
