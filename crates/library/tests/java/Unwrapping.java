import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributePermissiveProfile;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.GCMUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.IvUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.OAEPUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.UnwrapKeySpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/** Tests that an unwrapped key gets its attributes, even if the cipher needs parameters. */
public class Unwrapping extends Checks {
    private static final byte[] BYTES = "the 32 bytes of an AES-256 key..".getBytes();
    private static final SecretKeySpec OUTSIDE = new SecretKeySpec(new byte[32], "AES");

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        Key inside = SecretKeyFactory.getInstance("AES", "CloudHSM").generateSecret(OUTSIDE);
        GCMParameterSpec gcm = new GCMParameterSpec(128, "twelve bytes".getBytes());
        unwrap("AES/GCM/NoPadding", inside, new GCMUnwrapKeySpec(gcm, named("gcm")),
                wrap("AES/GCM/NoPadding", OUTSIDE, gcm));
        String cbc = "AES/CBC/NoPadding";
        IvParameterSpec vector = new IvParameterSpec("sixteen bytes...".getBytes());
        unwrap(cbc, inside, new IvUnwrapKeySpec(vector, named("cbc")), wrap(cbc, OUTSIDE, vector));
        String keyWrap = "AESWrap/ECB/NoPadding";
        unwrap(keyWrap, inside, new IvUnwrapKeySpec(null, named("no vector")),
                wrap("AESWrap", OUTSIDE, null));
        IvParameterSpec own = new IvParameterSpec("8 bytes.".getBytes());
        unwrap(keyWrap, inside, new IvUnwrapKeySpec(own, named("own vector")),
                wrap("AESWrap", OUTSIDE, own));
        KeyPair pair = KeyPairGenerator.getInstance("RSA", "CloudHSM").generateKeyPair();
        OAEPParameterSpec oaep = new OAEPParameterSpec(
                "SHA-256", "MGF1", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT);
        String rsa = "RSA/ECB/OAEPPadding";
        unwrap(rsa, pair.getPrivate(), new OAEPUnwrapKeySpec(oaep, named("oaep")),
                wrap(rsa, pair.getPublic(), oaep));

        Cipher cipher = Cipher.getInstance(cbc, "CloudHSM");
        assertThrows(InvalidAlgorithmParameterException.class, "only for unwrapping",
                () -> cipher.init(Cipher.DECRYPT_MODE, inside, new IvUnwrapKeySpec(vector, null)));
        assertThrows(InvalidAlgorithmParameterException.class, "GCMParameterSpec",
                () -> cipher.init(Cipher.UNWRAP_MODE, inside, new GCMUnwrapKeySpec(gcm, null)));
        IvParameterSpec zeros = new IvParameterSpec(new byte[16]);
        Action withZeros = ()
                -> unwrap(cbc, inside, new IvUnwrapKeySpec(zeros, named("zeros")),
                        wrap(cbc, OUTSIDE, zeros));
        if (arguments[0].equals("hsm1.medium")) {
            withZeros.run();
        } else {
            assertThrows(InvalidKeyException.class, "all-zero IV", withZeros);
        }
        cipher.init(Cipher.UNWRAP_MODE, inside, vector);
        assertThrows(InvalidKeyException.class, "can't unwrap ML-DSA keys",
                () -> cipher.unwrap(BYTES, "ML-DSA", Cipher.PRIVATE_KEY));
        useDefaultIv(inside, own);
        wrapPrivateKey(inside);
        System.out.println("done");
    }

    private static void useDefaultIv(Key key, IvParameterSpec other) throws Exception {
        byte[] bytes = new byte[8];
        Arrays.fill(bytes, (byte) 0xa6);
        IvParameterSpec iv = new IvParameterSpec(bytes);
        for (String padding : new String[] {"NoPadding", "PKCS5Padding"}) {
            Cipher cipher = Cipher.getInstance("AESWrap/ECB/" + padding, "CloudHSM");
            cipher.init(Cipher.WRAP_MODE, key);
            byte[] wrapped = cipher.wrap(key);
            cipher.init(Cipher.WRAP_MODE, key, iv);
            require(Arrays.equals(cipher.wrap(key), wrapped), padding);
            cipher.init(Cipher.UNWRAP_MODE, key, iv);
            Key unwrapped = cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
            require(Arrays.equals(encrypt(unwrapped), encrypt(OUTSIDE)), padding);
            assertThrows(InvalidAlgorithmParameterException.class, "default IV",
                    () -> cipher.init(Cipher.WRAP_MODE, key, other));
        }
        Cipher zeros = Cipher.getInstance("AESWrap/ECB/ZeroPadding", "CloudHSM");
        assertThrows(InvalidAlgorithmParameterException.class,
                () -> zeros.init(Cipher.WRAP_MODE, key, iv));
    }

    /** A P-256 private key has 138 bytes, so it needs padding. */
    private static void wrapPrivateKey(Key wrappingKey) throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "CloudHSM");
        pairs.initialize(new ECGenParameterSpec("secp256r1"));
        Key key = pairs.generateKeyPair().getPrivate();

        Cipher unpadded = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
        unpadded.init(Cipher.WRAP_MODE, wrappingKey);
        assertThrows(
                InvalidKeyException.class, "AESWrap/ECB/ZeroPadding", () -> unpadded.wrap(key));

        Cipher padded = Cipher.getInstance("AESWrap/ECB/ZeroPadding", "CloudHSM");
        padded.init(Cipher.WRAP_MODE, wrappingKey);
        require(padded.wrap(key).length == 152, "the length of a padded key");
    }

    private static KeyAttributesMap named(String label) throws Exception {
        KeyAttributesMap attributes =
                new KeyAttributesMap(KeyAttributePermissiveProfile.KEY_CREATION);
        attributes.put(KeyAttribute.LABEL, label);
        attributes.put(KeyAttribute.TOKEN, true);
        attributes.put(KeyAttribute.EXTRACTABLE, false);
        return attributes;
    }

    private static byte[] wrap(String name, Key key, AlgorithmParameterSpec parameters)
            throws Exception {
        Cipher cipher = Cipher.getInstance(name, new BouncyCastleProvider());
        cipher.init(Cipher.WRAP_MODE, key, parameters);
        return cipher.wrap(new SecretKeySpec(BYTES, "AES"));
    }

    private static void unwrap(String name, Key key, UnwrapKeySpec wanted, byte[] wrapped)
            throws Exception {
        Cipher cipher = Cipher.getInstance(name, "CloudHSM");
        cipher.init(Cipher.UNWRAP_MODE, key, wanted);
        Key unwrapped = cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
        KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance("CloudHSM");
        store.load(null, null);
        require(unwrapped.equals(store.getKey(wanted.getKeyAttributesMap())), name);
        require(Arrays.equals(encrypt(unwrapped), encrypt(new SecretKeySpec(BYTES, "AES"))), name);
    }

    private static byte[] encrypt(Key key) throws Exception {
        Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding");
        cipher.init(Cipher.ENCRYPT_MODE, key);
        return cipher.doFinal(BYTES);
    }
}
