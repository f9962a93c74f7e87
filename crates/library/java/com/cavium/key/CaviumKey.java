package com.cavium.key;

import com.amazonaws.cloudhsm.CloudHsmKeyAttributes;
import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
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

    /** Reads the next key of an answer. */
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
                // The tools make more kinds of keys than Java programs can use.
                return new CaviumKey(handle, attributes);
        }
    }

    /** The number of the key, as {@code key_mgmt_util} has it. */
    public long getHandle() {
        return description().handle;
    }

    /** The name of the key. */
    public String getLabel() {
        return description().label;
    }

    /** The length in bits. */
    public int getSize() {
        return description().size;
    }

    /** Whether the key may leave the HSM. */
    public boolean isExtractable() {
        return description().has(KeyAttribute.EXTRACTABLE);
    }

    /** Whether the key stays when the user logs out. A session key may have become permanent. */
    public boolean isPersistent() {
        if (description().isToken) {
            return true;
        }
        try {
            Answer answer = request(Operation.DESCRIBE).send();
            return new CaviumKeyAttributes(answer).description.isToken;
        } catch (Refusal deleted) {
            return false;
        }
    }

    /** The attributes that programs can set. */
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
