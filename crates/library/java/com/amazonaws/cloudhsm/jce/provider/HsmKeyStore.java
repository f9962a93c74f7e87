package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.crypto.SecretKey;

/** Combines the keys in the HSM with the certificates in a file. A key's alias is its label. */
class HsmKeyStore extends KeyStoreSpi {
    final KeySearch keys;

    private final int cluster;
    private CertificateFile file;

    /**
     * Held while an alias is checked and assigned, so that two threads can't assign the same one.
     */
    private static final Object ALIAS_LOCK = new Object();

    /** The keys that {@code store} will persist, by alias. */
    private final Map<String, HsmKey> pendingKeys = new LinkedHashMap<>();

    HsmKeyStore(int cluster) {
        this.cluster = cluster;
        keys = new KeySearch(cluster);
    }

    @Override
    public synchronized void engineLoad(InputStream stream, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        file = new CertificateFile(stream, password);
        pendingKeys.clear();
    }

    @Override
    public synchronized void engineStore(OutputStream stream, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        // Encode the file first, so that a failure leaves the HSM unchanged.
        byte[] bytes = file.bytes(password);
        for (Map.Entry<String, HsmKey> entry : new ArrayList<>(pendingKeys.entrySet())) {
            try {
                entry.getValue().persist();
            } catch (Refusal refusal) {
                throw new IOException("the key " + entry.getKey()
                                + " can't be made persistent (call deleteEntry to skip it): "
                                + refusal.getMessage(),
                        refusal);
            }
            pendingKeys.remove(entry.getKey());
        }
        // keytool passes no stream for -keystore NONE.
        if (stream != null) {
            stream.write(bytes);
        }
    }

    @Override
    public Key engineGetKey(String alias, char[] password) throws UnrecoverableKeyException {
        try {
            return keys.onlyNamed(alias);
        } catch (KeyStoreException error) {
            throw new UnrecoverableKeyException(error.getMessage());
        }
    }

    @Override
    public synchronized void engineSetKeyEntry(String alias, Key given, char[] password,
            Certificate[] chain) throws KeyStoreException {
        boolean isPrivate = given instanceof PrivateKey;
        if (isPrivate
                && (chain == null || chain.length == 0 || Arrays.asList(chain).contains(null))) {
            throw Log.rejected(
                    cluster, new KeyStoreException("a private key needs a certificate chain"));
        }
        if (alias.isEmpty()) {
            throw Log.rejected(cluster, new KeyStoreException("the alias is empty"));
        }
        if (engineIsCertificateEntry(alias)) {
            throw Log.rejected(cluster,
                    new KeyStoreException("the file already has a certificate for " + alias
                            + ": remove it with deleteEntry"));
        }
        if (!isPrivate && !(given instanceof SecretKey)) {
            throw Log.rejected(
                    cluster, new KeyStoreException("the key must be a private or secret key"));
        }
        try {
            // placeholderKey also validates the chain. Call it first, so that an invalid chain
            // leaves the HSM unchanged.
            PrivateKey placeholderKey =
                    isPrivate ? CertificateFile.placeholderKey(password, chain) : null;
            HsmKey key;
            synchronized (ALIAS_LOCK) {
                key = withLabel(given, alias);
            }
            // If the key was already added under another alias, replace that entry in pendingKeys.
            pendingKeys.values().removeIf(key::isSame);
            pendingKeys.put(alias, key);
            key.markPending();
            if (isPrivate) {
                file.setChain(alias, placeholderKey, password, chain);
            }
        } catch (Refusal | GeneralSecurityException | IOException error) {
            throw new KeyStoreException(error.getMessage(), error);
        }
    }

    /**
     * Returns the key as an HSM key whose label is the alias, importing it if it comes from another
     * provider. If an HSM key has a different label, Client SDK 3 relabels it and Client SDK 5
     * rejects it.
     */
    private HsmKey withLabel(Key given, String alias)
            throws KeyStoreException, InvalidKeyException, Refusal {
        HsmKey own = given instanceof HsmKey && ((HsmKey) given).cluster == cluster ? (HsmKey) given
                                                                                    : null;
        boolean isClient5 = Dialect.of(cluster) == null;
        String label = own == null ? alias : own.readLabel();
        if (isClient5 && !label.equals(alias)) {
            throw Log.rejected(cluster,
                    new KeyStoreException("The given alias \"" + alias
                            + "\" does not match label \"" + label + "\""));
        }
        // Client SDK 3 lets a key keep its label even if other keys share it.
        boolean mayShare = !isClient5 && own != null && label.equals(alias);
        if (!mayShare
                && keys.named(alias).stream().anyMatch(key -> own == null || !key.isSame(own))) {
            throw Log.rejected(cluster,
                    new KeyStoreException("the HSM has another key with the label " + alias));
        }
        if (own == null) {
            KeyAttributesMap named = new KeyAttributesMap();
            return Import.key(cluster, given, Attributes.with(named, KeyAttribute.LABEL, alias));
        }
        if (!label.equals(alias)) {
            // Use the alias as the label. Azure's guide needs this, because it generates EC key
            // pairs with keytool, which doesn't set a label.
            own.setLabel(alias);
        }
        return own;
    }

    @Override
    public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain)
            throws KeyStoreException {
        throw Log.rejected(
                cluster, new KeyStoreException("setKeyEntry requires a Key, not encoded bytes"));
    }

    @Override
    public synchronized void engineSetCertificateEntry(String alias, Certificate certificate)
            throws KeyStoreException {
        if (certificate == null) {
            throw Log.rejected(cluster, new KeyStoreException("the certificate is null"));
        }
        if (engineIsKeyEntry(alias)) {
            throw Log.rejected(cluster,
                    new KeyStoreException("the HSM already has a key with the label " + alias));
        }
        if (file.contains(alias)) {
            throw Log.rejected(cluster,
                    new KeyStoreException("the file already has a certificate for " + alias
                            + ": remove it with deleteEntry"));
        }
        file.setCertificate(alias, certificate);
    }

    /**
     * Deletes the entry's certificates. If its key was added with {@code setKeyEntry} and not yet
     * stored, {@code KeyStore.store} will no longer make it persistent.
     *
     * <p>The key stays in the HSM. To delete it, call {@code Destroyable.destroy()}.
     */
    @Override
    public synchronized void engineDeleteEntry(String alias) throws KeyStoreException {
        pendingKeys.remove(alias);
        file.delete(alias);
        if (engineIsKeyEntry(alias)) {
            Log.note(cluster,
                    "deleteEntry leaves the key " + alias
                            + " in the HSM: call destroy() on the key to delete it");
        }
    }

    @Override
    public Certificate[] engineGetCertificateChain(String alias) {
        return file.chain(alias);
    }

    @Override
    public Certificate engineGetCertificate(String alias) {
        return file.certificate(alias);
    }

    @Override
    public Date engineGetCreationDate(String alias) {
        Date date = file.creationDate(alias);
        return date == null && engineIsKeyEntry(alias) ? new Date() : date;
    }

    @Override
    public String engineGetCertificateAlias(Certificate certificate) {
        return file.alias(certificate);
    }

    private Set<String> allAliases() {
        // A certificate stays listed even if its key was deleted from the HSM.
        Set<String> aliases = new LinkedHashSet<>(file.aliases());
        aliases.addAll(keys.labels());
        // Keys without a label have no alias.
        aliases.remove("");
        return aliases;
    }

    @Override
    public Enumeration<String> engineAliases() {
        return Collections.enumeration(allAliases());
    }

    @Override
    public int engineSize() {
        return allAliases().size();
    }

    @Override
    public boolean engineContainsAlias(String alias) {
        return file.contains(alias) || engineIsKeyEntry(alias);
    }

    @Override
    public boolean engineIsKeyEntry(String alias) {
        return !keys.named(alias).isEmpty();
    }

    @Override
    public boolean engineIsCertificateEntry(String alias) {
        return file.isCertificate(alias) && !engineIsKeyEntry(alias);
    }

    /**
     * Returns whether the entry is of the given kind, based on whether its key is a secret key. The
     * inherited method would treat any key without a certificate as a secret key.
     */
    @Override
    public boolean engineEntryInstanceOf(String alias, Class<? extends KeyStore.Entry> kind) {
        if (kind == KeyStore.TrustedCertificateEntry.class) {
            return engineIsCertificateEntry(alias);
        }
        List<HsmKey> found = keys.named(alias);
        return !found.isEmpty()
                && kind
                == (found.get(0) instanceof SecretKey ? KeyStore.SecretKeyEntry.class
                                                      : KeyStore.PrivateKeyEntry.class);
    }

    /** Sets an entry. Unlike the default implementation, this needs no password for a key. */
    @Override
    public void engineSetEntry(String alias, KeyStore.Entry entry,
            KeyStore.ProtectionParameter protection) throws KeyStoreException {
        boolean isKey = !(entry instanceof KeyStore.TrustedCertificateEntry);
        super.engineSetEntry(alias, entry,
                isKey && protection == null ? new KeyStore.PasswordProtection(new char[0])
                                            : protection);
    }

    /** Returns an entry. The protection parameter is ignored, because HSM keys need no password. */
    @Override
    public KeyStore.Entry engineGetEntry(String alias, KeyStore.ProtectionParameter protection)
            throws KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException {
        Key key = engineGetKey(alias, null);
        if (key instanceof SecretKey) {
            return new KeyStore.SecretKeyEntry((SecretKey) key);
        }
        Certificate[] chain = engineGetCertificateChain(alias);
        if (key instanceof PrivateKey && chain != null) {
            return new KeyStore.PrivateKeyEntry((PrivateKey) key, chain);
        }
        if (key != null) {
            throw new UnrecoverableKeyException(
                    "the key " + alias + " has no certificate in this file: use getKey");
        }
        Certificate certificate = engineGetCertificate(alias);
        return certificate == null ? null : new KeyStore.TrustedCertificateEntry(certificate);
    }
}
