package com.amazonaws.cloudhsm;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** The key attributes that Client SDK 3 programs can set. */
public enum CloudHsmKeyAttributes {
    /** The name of the key. */
    CKA_LABEL(KeyAttribute.LABEL),
    /** Whether the key stays when the user logs out. */
    CKA_TOKEN(KeyAttribute.TOKEN),
    /** Whether the key can be used only after a login. */
    CKA_PRIVATE(KeyAttribute.PRIVATE),
    /** Whether the key may leave the HSM. */
    CKA_EXTRACTABLE(KeyAttribute.EXTRACTABLE),
    /** Whether the key may encrypt. */
    CKA_ENCRYPT(KeyAttribute.ENCRYPT),
    /** Whether the key may decrypt. */
    CKA_DECRYPT(KeyAttribute.DECRYPT),
    /** Whether the key may wrap others. */
    CKA_WRAP(KeyAttribute.WRAP),
    /** Whether the key may unwrap others. */
    CKA_UNWRAP(KeyAttribute.UNWRAP),
    /** Whether the key may sign. */
    CKA_SIGN(KeyAttribute.SIGN),
    /** Whether the key may verify signatures. */
    CKA_VERIFY(KeyAttribute.VERIFY);

    private final KeyAttribute attribute;

    CloudHsmKeyAttributes(KeyAttribute attribute) {
        this.attribute = attribute;
    }

    /** The name that client 5 has for it. */
    public KeyAttribute getAttribute() {
        return attribute;
    }
}
