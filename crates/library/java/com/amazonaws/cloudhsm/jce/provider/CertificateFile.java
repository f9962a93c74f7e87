package com.amazonaws.cloudhsm.jce.provider;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.Collections;
import java.util.Date;
import java.util.List;

/**
 * The PKCS#12 file that holds a key store's certificates, under hex-encoded aliases.
 *
 * <p>Private keys stay in the HSM, so each certificate chain is stored with a placeholder key. This
 * lets Java's built-in key store read the file.
 */
final class CertificateFile {
    private final KeyStore file;

    /** Loads the file from a stream, or creates an empty one if the stream is null. */
    CertificateFile(InputStream stream, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        try {
            file = SoftwareProviders.fileStore();
            file.load(stream, password);
        } catch (KeyStoreException error) {
            throw new IOException(error);
        } catch (GeneralSecurityException error) {
            throw new NoSuchAlgorithmException(error);
        }
    }

    /** Returns the contents of the file, protected with the given password. */
    byte[] bytes(char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            file.store(bytes, orEmpty(password));
        } catch (KeyStoreException error) {
            throw new IOException(error.getMessage(), error);
        }
        return bytes.toByteArray();
    }

    List<String> aliases() {
        List<String> aliases = Collections.list(run(KeyStore::aliases));
        aliases.replaceAll(CertificateFile::aliasOf);
        return aliases;
    }

    boolean contains(String alias) {
        return run(store -> store.containsAlias(nameOf(alias)));
    }

    /** Returns whether the entry is a certificate without a key. */
    boolean isCertificate(String alias) {
        return run(store -> store.isCertificateEntry(nameOf(alias)));
    }

    Certificate certificate(String alias) {
        return run(store -> store.getCertificate(nameOf(alias)));
    }

    Certificate[] chain(String alias) {
        return run(store -> store.getCertificateChain(nameOf(alias)));
    }

    Date creationDate(String alias) {
        return run(store -> store.getCreationDate(nameOf(alias)));
    }

    /** Returns the alias of the first entry with the given certificate, or null. */
    String alias(Certificate certificate) {
        String name = run(store -> store.getCertificateAlias(certificate));
        return name == null ? null : aliasOf(name);
    }

    void setCertificate(String alias, Certificate certificate) throws KeyStoreException {
        file.setCertificateEntry(hexadecimal(alias), certificate);
    }

    /** Stores the certificate chain of an HSM key, using a key from {@link #placeholderKey}. */
    void setChain(String alias, PrivateKey placeholderKey, char[] password, Certificate[] chain)
            throws KeyStoreException {
        file.setKeyEntry(hexadecimal(alias), placeholderKey, orEmpty(password), chain);
    }

    void delete(String alias) throws KeyStoreException {
        file.deleteEntry(nameOf(alias));
    }

    /**
     * Generates a throwaway private key to store with a chain, and checks that the chain can be
     * stored. The key has the certificate's algorithm if possible, because Java's built-in key
     * store can't read the entry otherwise.
     *
     * @throws GeneralSecurityException if the file would reject the chain
     */
    static PrivateKey placeholderKey(char[] password, Certificate[] chain)
            throws GeneralSecurityException, IOException {
        KeyPairGenerator pairs;
        try {
            pairs = SoftwareProviders.pairs(chain[0].getPublicKey().getAlgorithm());
        } catch (NoSuchAlgorithmException unknown) {
            // Fall back to an EC key if Java lacks the algorithm, such as ML-DSA before Java 24.
            pairs = SoftwareProviders.pairs("EC");
        }
        PrivateKey key = pairs.generateKeyPair().getPrivate();
        new CertificateFile(null, null).setChain("trial", key, password, chain);
        return key;
    }

    private static char[] orEmpty(char[] password) {
        return password == null ? new char[0] : password;
    }

    /**
     * Returns the name under which an alias is stored in the file. This is the alias in hex, or the
     * alias itself if another program wrote the entry.
     */
    private String nameOf(String alias) {
        String name = hexadecimal(alias);
        boolean isForeign = run(store -> !store.containsAlias(name) && store.containsAlias(alias));
        return isForeign ? alias : name;
    }

    /** Decodes an entry name to its alias. A name that isn't hex-encoded UTF-8 is its own alias. */
    private static String aliasOf(String name) {
        byte[] bytes = new byte[name.length() / 2];
        try {
            for (int at = 0; at < bytes.length; at++) {
                bytes[at] = (byte) Integer.parseInt(name.substring(2 * at, 2 * at + 2), 16);
            }
        } catch (NumberFormatException foreign) {
            return name;
        }
        String alias = new String(bytes, StandardCharsets.UTF_8);
        return hexadecimal(alias).equals(name) ? alias : name;
    }

    private static String hexadecimal(String alias) {
        StringBuilder text = new StringBuilder();
        for (byte letter : alias.getBytes(StandardCharsets.UTF_8)) {
            text.append(String.format("%02x", letter));
        }
        return text.toString();
    }

    /** Runs a query. {@code KeyStore} throws only if it isn't loaded, which can't happen here. */
    private <T> T run(Query<T> query) {
        try {
            return query.run(file);
        } catch (KeyStoreException error) {
            throw new IllegalStateException(error);
        }
    }

    private interface Query<T> {
        T run(KeyStore file) throws KeyStoreException;
    }
}
