import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.security.auth.Destroyable;

/** Tests the key store: keys found by label, certificates in a file, and rejected entries. */
public class Store extends Checks {
    private static final char[] PASSWORD = "secret1".toCharArray();

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyStore store = KeyStore.getInstance("CloudHSM");
        if (arguments[0].equals("later")) {
            // In the second run, only the stored keys remain, and the certificate is in the file.
            store.load(new FileInputStream("store"), PASSWORD);
            require(store.getKey("gone", null) == null, "a session key is gone");
            require(store.getKey("deleted", null) == null, "a deleted entry isn't stored");
            require(store.getKey("stored", null) != null, "the key beside them is");
            require(Collections.list(store.aliases()).contains("kept"), "aliases");
            require(store.isKeyEntry("kept") && !store.isCertificateEntry("kept"), "a key");
            KeyStore.PrivateKeyEntry entry =
                    (KeyStore.PrivateKeyEntry) store.getEntry("kept", null);
            sign(entry.getPrivateKey(), entry.getCertificate());
            // The JDK's key store can open the file, where the alias is hex-encoded.
            KeyStore file = KeyStore.getInstance("PKCS12");
            file.load(new FileInputStream("store"), PASSWORD);
            require(file.getKey("6b657074", PASSWORD) != null, "an entry with a key");
            require(file.getCertificate("6b657074").equals(entry.getCertificate()),
                    "its certificate");
            ((Destroyable) entry.getPrivateKey()).destroy();
            require(store.getKey("kept", null) == null, "destroy deletes the key");
            System.out.println("done");
            return;
        }
        store.load(null, null);
        KeyPair pair = pair("kept:public", "session");
        RSAPrivateCrtKey hidden = (RSAPrivateCrtKey) pair.getPrivate();
        require(hidden.getEncoded() == null && hidden.getFormat() == null, "no encoding");
        require(hidden.getPrivateExponent() == null && hidden.getModulus() != null, "no numbers");

        // Borrow the key and certificate that keytool generated.
        KeyStore other = KeyStore.getInstance("PKCS12");
        other.load(new FileInputStream("other"), PASSWORD);
        Certificate[] chain = {other.getCertificate("other")};
        Key software = other.getKey("other", PASSWORD);
        store.setKeyEntry("kept", software, PASSWORD, chain);
        assertThrows(KeyStoreException.class, "another key",
                () -> store.setKeyEntry("kept", software, null, chain));
        // An HSM key's alias must be its label.
        assertThrows(KeyStoreException.class,
                "The given alias \"new\" does not match label \"session\"",
                () -> store.setKeyEntry("new", pair.getPrivate(), null, chain));
        require(pair.getPrivate().equals(store.getKey("session", null)), "it keeps its label");
        PrivateKey before = (PrivateKey) store.getKey("kept", null);
        store.store(new FileOutputStream("store"), PASSWORD);
        sign((PrivateKey) store.getKey("kept", null), chain[0]);
        require(!before.isDestroyed(), "it stays");

        // The provider hex-encodes its aliases. An entry that another program wrote must still be
        // found, even if its plain alias, such as "2024", looks like hex.
        other.setCertificateEntry("2024", chain[0]);
        ByteArrayOutputStream foreign = new ByteArrayOutputStream();
        other.store(foreign, PASSWORD);
        KeyStore opened = KeyStore.getInstance("CloudHSM");
        opened.load(new ByteArrayInputStream(foreign.toByteArray()), PASSWORD);
        require(chain[0].equals(opened.getCertificate("2024")), "its certificate");

        // If two keys share a label, it must be listed once, and getKey must fail for it.
        pair("gone", "twice");
        pair("gone:public", "twice");
        List<String> aliases = Collections.list(store.aliases());
        aliases.sort(null);
        List<String> labels =
                Arrays.asList("gone", "gone:public", "kept", "kept:public", "session", "twice");
        require(aliases.equals(labels) && store.size() == 6, "each label once: " + aliases);
        try {
            store.getKey("twice", null);
            throw new AssertionError("two keys with one label");
        } catch (UnrecoverableKeyException expected) {
            require(expected.getMessage().contains("only one key for the provided alias"), "text");
        }
        KeyStoreWithAttributes finder = KeyStoreWithAttributes.getInstance("CloudHSM");
        finder.load(null, null);
        KeyAttributesMap wanted = new KeyAttributesMapBuilder()
                                          .put(KeyAttribute.LABEL, "twice")
                                          .put(KeyAttribute.KEY_TYPE, KeyType.RSA)
                                          .put(KeyAttribute.SIGN, true)
                                          .build();
        require(finder.getKeys(wanted).size() == 2, "both are found");
        assertThrows(KeyStoreException.class, "only one key", () -> finder.getKey(wanted));
        wanted.put(KeyAttribute.SIGN, false);
        require(finder.getKey(wanted) == null, "none is found");

        // A rejected entry must leave the HSM unchanged.
        int count = finder.getKeys(new KeyAttributesMap()).size();
        Certificate[] wrong = {chain[0], chain[0]};
        String tooLong = String.join("", Collections.nCopies(1000, "x"));
        assertThrows(KeyStoreException.class, "chain",
                () -> store.setKeyEntry("refused", software, null, wrong));
        assertThrows(KeyStoreException.class, "too long",
                () -> store.setKeyEntry(tooLong, software, null, chain));
        assertThrows(
                KeyStoreException.class, "null", () -> store.setCertificateEntry("refused", null));
        assertThrows(KeyStoreException.class, "empty",
                () -> store.setKeyEntry("", pair.getPrivate(), null, chain));
        require(store.entryInstanceOf("session", KeyStore.PrivateKeyEntry.class), "its kind");
        store.setCertificateEntry("trusted", chain[0]);
        assertThrows(KeyStoreException.class, "deleteEntry",
                () -> store.setCertificateEntry("trusted", chain[0]));
        assertThrows(KeyStoreException.class, "deleteEntry",
                () -> store.setKeyEntry("trusted", software, null, chain));
        store.deleteEntry("trusted");
        require(!store.containsAlias("refused") && !store.containsAlias(tooLong), "no entry");
        require(finder.getKeys(new KeyAttributesMap()).size() == count, "no new key");
        storeAfterDeletions(store);
        System.out.println("done");
    }

    /**
     * Adds three keys, then destroys the first and deletes the second one's entry. Tests that
     * {@code store} still succeeds and that the third key remains usable.
     */
    private static void storeAfterDeletions(KeyStore store) throws Exception {
        KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
        for (String alias : new String[] {"destroyed", "deleted", "stored"}) {
            generator.init(new KeyAttributesMapBuilder()
                                   .put(KeyAttribute.LABEL, alias)
                                   .put(KeyAttribute.SIZE, 256)
                                   .build());
            store.setKeyEntry(alias, generator.generateKey(), null, null);
        }
        KeyStore.Entry entry =
                new KeyStore.SecretKeyEntry((SecretKey) store.getKey("stored", null));
        assertThrows(KeyStoreException.class, "does not match",
                () -> store.setEntry("new", entry, null));
        ((Destroyable) store.getKey("destroyed", null)).destroy();
        store.deleteEntry("deleted");
        SecretKey before = (SecretKey) store.getKey("stored", null);
        // keytool passes no stream for -keystore NONE.
        store.store(null, PASSWORD);
        require(before.equals(store.getKey("stored", null)), "all objects mean the same key");
        Cipher.getInstance("AES/ECB/NoPadding", "CloudHSM").init(Cipher.ENCRYPT_MODE, before);
    }

    private static KeyPair pair(String publicLabel, String privateLabel) throws Exception {
        KeyAttributesMap publicKey = new KeyAttributesMapBuilder()
                                             .put(KeyAttribute.LABEL, publicLabel)
                                             .put(KeyAttribute.MODULUS_BITS, 2048)
                                             .build();
        KeyAttributesMap privateKey =
                new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, privateLabel).build();
        KeyPairAttributesMap both = new KeyPairAttributesMapBuilder()
                                            .withPublic(publicKey)
                                            .withPrivate(privateKey)
                                            .build();
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "CloudHSM");
        pairs.initialize(both);
        return pairs.generateKeyPair();
    }

    private static void sign(PrivateKey key, Certificate certificate) throws Exception {
        Signature signature = Signature.getInstance("SHA256withRSA", "CloudHSM");
        signature.initSign(key);
        byte[] signed = signature.sign();
        Signature software = Signature.getInstance("SHA256withRSA");
        software.initVerify(certificate);
        require(software.verify(signed), "the certificate belongs to the key");
    }
}
