package com.amazonaws.cloudhsm.jce.provider;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;

/** Client SDK 3's {@code Cavium} key store, which lists the keys in the HSM and has no file. */
final class ReadOnlyKeyStore extends HsmKeyStore {
    private static final String REASON = "this key store is read-only: use the type CloudHSM";

    ReadOnlyKeyStore(int cluster) {
        super(cluster);
    }

    /**
     * Initializes the key store without reading a file. The password is ignored rather than
     * rejected, because applications often pass their credentials in it.
     */
    @Override
    public void engineLoad(InputStream stream, char[] password)
            throws IOException, NoSuchAlgorithmException, CertificateException {
        super.engineLoad(null, null);
    }

    @Override
    public void engineStore(OutputStream stream, char[] password) {
        throw new UnsupportedOperationException(REASON);
    }

    @Override
    public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain)
            throws KeyStoreException {
        throw new KeyStoreException(REASON);
    }

    @Override
    public void engineSetCertificateEntry(String alias, Certificate certificate)
            throws KeyStoreException {
        throw new KeyStoreException(REASON);
    }

    @Override
    public void engineDeleteEntry(String alias) throws KeyStoreException {
        throw new KeyStoreException(REASON);
    }

    /** Returns the number of keys, counting each key even if several share a label. */
    @Override
    public int engineSize() {
        return keys.labels().size();
    }
}
