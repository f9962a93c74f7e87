package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.List;

/** A key store that can also find keys by their attributes. */
public final class KeyStoreWithAttributes extends KeyStore {
    private final HsmKeyStore store;

    private KeyStoreWithAttributes(HsmKeyStore store, Provider provider, String type) {
        super(store, provider, type);
        this.store = store;
    }

    /**
     * Returns a key store from the first registered CloudHSM provider that supports the type.
     *
     * @throws KeyStoreException if there is no such provider
     */
    public static KeyStoreWithAttributes getInstance(String type) throws KeyStoreException {
        for (Provider provider : Security.getProviders()) {
            if (provider instanceof CloudHsmProvider
                    && provider.getService("KeyStore", type) != null) {
                return getInstance(type, provider);
            }
        }
        throw new KeyStoreException(
                type + " not found: register CloudHsmProvider with Security.addProvider");
    }

    /**
     * Returns a key store from the provider with the given name.
     *
     * @throws KeyStoreException if the provider isn't registered or has no HSM key store of this
     *     type
     */
    public static KeyStoreWithAttributes getInstance(String type, String provider)
            throws KeyStoreException {
        return getInstance(type, Security.getProvider(provider));
    }

    /**
     * Returns a key store from the given provider.
     *
     * @throws KeyStoreException if the provider has no HSM key store of this type
     */
    public static KeyStoreWithAttributes getInstance(String type, Provider provider)
            throws KeyStoreException {
        Provider.Service service = provider == null ? null : provider.getService("KeyStore", type);
        try {
            Object store = service == null ? null : service.newInstance(null);
            if (store instanceof HsmKeyStore) {
                return new KeyStoreWithAttributes((HsmKeyStore) store, provider, type);
            }
        } catch (NoSuchAlgorithmException error) {
            throw new KeyStoreException(error);
        }
        throw new KeyStoreException(type + " not found");
    }

    /**
     * Returns the only key with the given attributes or key reference, or null if there is none.
     *
     * @throws KeyStoreException if several keys match, or if the HSM rejects the request
     * @throws InvalidKeySpecException if the spec isn't a valid search
     */
    public Key getKey(KeySpec wanted) throws KeyStoreException, InvalidKeySpecException {
        return store.keys.getKey(wanted);
    }

    /**
     * Returns all keys with the given attributes.
     *
     * @throws InvalidKeySpecException if the attributes are null or aren't searchable
     */
    public List<Key> getKeys(KeyAttributesMap wanted)
            throws KeyStoreException, InvalidKeySpecException {
        return store.keys.getKeys(wanted);
    }
}
