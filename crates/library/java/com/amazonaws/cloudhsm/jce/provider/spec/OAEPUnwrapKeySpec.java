package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.OAEPParameterSpec;

/** Describes a key that is unwrapped with RSA-OAEP. */
public class OAEPUnwrapKeySpec extends UnwrapKeySpec {
    /** The parameters of OAEP, and the attributes of the new key. */
    public OAEPUnwrapKeySpec(OAEPParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
