package com.cavium.key;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributes;
import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.HsmKey;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;

/** A key in the HSM. */
public class CaviumKey extends HsmKey {
    private static final long serialVersionUID = 1;

    CaviumKey(long handle, CaviumKeyAttributes attributes) {
        super(Dialect.cluster(), attributes.description);
        if (handle != attributes.description.handle) {
            throw new IllegalArgumentException("the attributes belong to the key with handle "
                    + attributes.description.handle + ", not " + handle);
        }
    }

    /** Reads the next key from a response. */
    public static CaviumKey read(Answer answer) {
        CaviumKeyAttributes attributes = new CaviumKeyAttributes(answer);
        long handle = attributes.description.handle;
        boolean isPublic = attributes.getKeyClass() == CaviumKeyAttributes.CLASS_PUBLIC_KEY;
        switch (attributes.getKeyType()) {
            case CaviumKeyAttributes.KEY_TYPE_RSA:
                return isPublic ? new CaviumRSAPublicKey(handle, attributes)
                                : new CaviumRSAPrivateKey(handle, attributes);
            case CaviumKeyAttributes.KEY_TYPE_EC:
                return isPublic ? new CaviumECPublicKey(handle, attributes)
                                : new CaviumECPrivateKey(handle, attributes);
            case CaviumKeyAttributes.KEY_TYPE_DES3:
                return new CaviumDES3Key(handle, attributes);
            case CaviumKeyAttributes.KEY_TYPE_AES:
            case CaviumKeyAttributes.KEY_TYPE_GENERIC_SECRET:
                return new CaviumAESKey(handle, attributes);
            default:
                // The command-line tools can create key types that have no class of their own.
                return new CaviumKey(handle, attributes);
        }
    }

    /** Returns the key handle, as shown by {@code key_mgmt_util}. */
    public long getHandle() {
        return description().handle;
    }

    /** Returns the key's label. */
    public String getLabel() {
        return description().label;
    }

    /** Returns the key size in bits. */
    public int getSize() {
        return description().size;
    }

    /** Returns whether the key may be exported from the HSM. */
    public boolean isExtractable() {
        return description().has(KeyAttribute.EXTRACTABLE);
    }

    /**
     * Returns whether this is a token key. If it was a session key when this object was created,
     * this queries the HSM, because the key may have been made persistent in the meantime.
     */
    public boolean isPersistent() {
        if (description().isToken) {
            return true;
        }
        try {
            // Passing true requests an empty response instead of an error if the key was deleted.
            Answer answer = request(Operation.DESCRIBE).add(true).send();
            return answer.rest().length > 0 && new CaviumKeyAttributes(answer).description.isToken;
        } catch (Refusal refusal) {
            throw new InternalException(refusal.getMessage(), refusal);
        }
    }

    /** Returns the key's values for all {@link CloudHsmKeyAttributes}. */
    public CloudHsmKeyAttributesMap getCloudHsmKeyAttributesMap() {
        CloudHsmKeyAttributesMap attributes = new CloudHsmKeyAttributesMap();
        for (CloudHsmKeyAttributes name : CloudHsmKeyAttributes.values()) {
            attributes.put(name, description().has(name.getAttribute()));
        }
        attributes.put(CloudHsmKeyAttributes.CKA_LABEL, getLabel());
        attributes.put(CloudHsmKeyAttributes.CKA_TOKEN, isPersistent());
        return attributes;
    }
}
