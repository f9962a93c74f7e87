package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.spec.IvParameterSpec;

/** Specifies a key to unwrap with AES key wrap or AES-CBC. */
public class IvUnwrapKeySpec extends UnwrapKeySpec {
    /** Constructs a spec from the IV (optional for AES key wrap) and the new key's attributes. */
    public IvUnwrapKeySpec(IvParameterSpec parameters, KeyAttributesMap attributes) {
        super(parameters, attributes);
    }
}
