package com.amazonaws.cloudhsm;

/** The attributes of both keys of a key pair. */
public class CloudHsmKeyPairAttributesMap {
    private final CloudHsmKeyAttributesMap publicKey = new CloudHsmKeyAttributesMap();
    private final CloudHsmKeyAttributesMap privateKey = new CloudHsmKeyAttributesMap();

    /** Returns the attributes of the public key. */
    public CloudHsmKeyAttributesMap getPublic() {
        return publicKey;
    }

    /** Returns the attributes of the private key. */
    public CloudHsmKeyAttributesMap getPrivate() {
        return privateKey;
    }

    /** Copies all attributes from the given map into this one. */
    public void putAll(CloudHsmKeyPairAttributesMap others) {
        publicKey.putAll(others.publicKey);
        privateKey.putAll(others.privateKey);
    }

    /** Builds a {@link CloudHsmKeyPairAttributesMap}. */
    public static class Builder {
        private final CloudHsmKeyPairAttributesMap pair = new CloudHsmKeyPairAttributesMap();

        /** Adds the given attributes to those of the public key. */
        public Builder withPublic(CloudHsmKeyAttributesMap attributes) {
            pair.publicKey.putAll(attributes);
            return this;
        }

        /** Adds the given attributes to those of the private key. */
        public Builder withPrivate(CloudHsmKeyAttributesMap attributes) {
            pair.privateKey.putAll(attributes);
            return this;
        }

        /** Returns a new map with the attributes set so far. */
        public CloudHsmKeyPairAttributesMap build() {
            CloudHsmKeyPairAttributesMap built = new CloudHsmKeyPairAttributesMap();
            built.putAll(pair);
            return built;
        }
    }
}
