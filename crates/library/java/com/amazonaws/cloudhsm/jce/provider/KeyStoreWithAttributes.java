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
     * A key store of the first registered provider that has this type.
     *
     * @throws KeyStoreException if there is none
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
     * A key store of the provider with this name.
     *
     * @throws KeyStoreException if there is none
     */
    public static KeyStoreWithAttributes getInstance(String type, String provider)
            throws KeyStoreException {
        return getInstance(type, Security.getProvider(provider));
    }

    /**
     * A key store of this provider.
     *
     * @throws KeyStoreException if it has none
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
     * The only key with these attributes, or with this key-reference. Null if there is none.
     *
     * @throws KeyStoreException if there are several
     * @throws InvalidKeySpecException if keys can't be found by it
     */
    public Key getKey(KeySpec wanted) throws KeyStoreException, InvalidKeySpecException {
        return store.keys.getKey(wanted);
    }

    /**
     * All keys with these attributes.
     *
     * @throws InvalidKeySpecException if keys can't be found by them
     */
    public List<Key> getKeys(KeyAttributesMap wanted)
            throws KeyStoreException, InvalidKeySpecException {
        return store.keys.getKeys(wanted);
    }
}
