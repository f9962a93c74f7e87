package com.amazonaws.cloudhsm;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** The key attributes that Client SDK 3 programs can set. */
public enum CloudHsmKeyAttributes {
    /** The key's label. */
    CKA_LABEL(KeyAttribute.LABEL),
    /** Whether this is a token key, which persists, rather than a session key. */
    CKA_TOKEN(KeyAttribute.TOKEN),
    /** Whether the key can be used only after a login. */
    CKA_PRIVATE(KeyAttribute.PRIVATE),
    /** Whether the key may be exported from the HSM. */
    CKA_EXTRACTABLE(KeyAttribute.EXTRACTABLE),
    /** Whether the key may encrypt. */
    CKA_ENCRYPT(KeyAttribute.ENCRYPT),
    /** Whether the key may decrypt. */
    CKA_DECRYPT(KeyAttribute.DECRYPT),
    /** Whether the key may wrap other keys. */
    CKA_WRAP(KeyAttribute.WRAP),
    /** Whether the key may unwrap other keys. */
    CKA_UNWRAP(KeyAttribute.UNWRAP),
    /** Whether the key may sign. */
    CKA_SIGN(KeyAttribute.SIGN),
    /** Whether the key may verify signatures. */
    CKA_VERIFY(KeyAttribute.VERIFY);

    private final KeyAttribute attribute;

    CloudHsmKeyAttributes(KeyAttribute attribute) {
        this.attribute = attribute;
    }

    /** Returns the corresponding Client SDK 5 attribute. */
    public KeyAttribute getAttribute() {
        return attribute;
    }
}
