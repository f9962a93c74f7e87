package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.IvParameterSpec;

/** Describes a key that is unwrapped with AES key wrap or AES-CBC. */
public class IvUnwrapKeySpec extends UnwrapKeySpec {
    /** The vector, which AES key wrap can do without, and the attributes of the new key. */
    public IvUnwrapKeySpec(IvParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
