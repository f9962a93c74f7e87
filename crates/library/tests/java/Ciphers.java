import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.Security;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/**
 * Tests that each cipher, MAC and digest agrees with another provider, for random data lengths and
 * random splits into parts.
 */
public class Ciphers extends Checks {
    private static final int ROUNDS = 12;
    private static final String[] HASHES = {"SHA-1", "SHA-224", "SHA-256", "SHA-384", "SHA-512"};
    private static final Random RANDOM = new Random(5);
    private static final Provider OTHER = new BouncyCastleProvider();

    private static KeyPair software;
    private static KeyPair hardware;

    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        Security.addProvider(provider);
        software = KeyPairGenerator.getInstance("RSA", OTHER).generateKeyPair();
        KeyFactory factory = KeyFactory.getInstance("RSA", provider);
        hardware = new KeyPair(
                factory.generatePublic(new X509EncodedKeySpec(software.getPublic().getEncoded())),
                factory.generatePrivate(
                        new PKCS8EncodedKeySpec(software.getPrivate().getEncoded())));
        int count = 0;
        // Iterate over all services, so that a new one can't go untested.
        for (Provider.Service service : provider.getServices()) {
            String name = service.getAlgorithm();
            for (int round = 0; round < ROUNDS; round++) {
                switch (service.getType()) {
                    case "Cipher":
                        // Exchange.java tests the ciphers that only wrap keys.
                        if (!name.contains("Wrap")) {
                            cipher(name);
                            count += round == 0 ? 1 : 0;
                        }
                        break;
                    case "Mac":
                        mac(name);
                        break;
                    case "MessageDigest":
                        byte[] data = random(RANDOM.nextInt(300));
                        byte[] expected = MessageDigest.getInstance(name, OTHER).digest(data);
                        MessageDigest digest = MessageDigest.getInstance(name, provider);
                        require(Arrays.equals(digest.digest(data), expected), name);
                        break;
                    default:
                }
            }
        }
        require(count == 18, "all ciphers for data: " + count);
        limits();
        System.out.println("done");
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    private static SecretKey imported(SecretKeySpec key) throws Exception {
        return SecretKeyFactory.getInstance(key.getAlgorithm(), "CloudHSM").generateSecret(key);
    }

    private static void cipher(String name) throws Exception {
        String algorithm = name.substring(0, name.indexOf('/'));
        if (algorithm.equals("RSA")) {
            rsa(name);
            return;
        }
        int block = algorithm.equals("AES") ? 16 : 8;
        SecretKeySpec key =
                new SecretKeySpec(random(block == 16 ? 16 + 8 * RANDOM.nextInt(3) : 24), algorithm);
        SecretKey inside = imported(key);
        if (name.contains("GCM")) {
            gcm(key, inside);
            return;
        }
        boolean isWhole = name.endsWith("NoPadding") && !name.contains("CTR");
        byte[] data = random(RANDOM.nextInt(10) * block + (isWhole ? 0 : RANDOM.nextInt(block)));
        IvParameterSpec vector = name.contains("ECB") ? null : new IvParameterSpec(random(block));
        Cipher java = Cipher.getInstance(name, "SunJCE");
        java.init(Cipher.ENCRYPT_MODE, key, vector);
        byte[] expected = java.doFinal(data);
        Cipher hsm = Cipher.getInstance(name, "CloudHSM");
        hsm.init(Cipher.ENCRYPT_MODE, inside, vector);
        require(Arrays.equals(inParts(hsm, data), expected), name + " encrypts");
        require(Arrays.equals(inParts(hsm, data), expected), name + " encrypts again");
        hsm.init(Cipher.DECRYPT_MODE, inside, vector);
        require(Arrays.equals(inParts(hsm, expected), data), name + " decrypts");
    }

    private static void gcm(SecretKeySpec key, SecretKey inside) throws Exception {
        byte[] data = random(RANDOM.nextInt(200));
        byte[] additional = random(RANDOM.nextInt(40));
        int tag = 96 + 8 * RANDOM.nextInt(5);
        Cipher hsm = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
        Cipher java = Cipher.getInstance("AES/GCM/NoPadding", "SunJCE");
        // The HSM ignores this IV and generates its own.
        hsm.init(Cipher.ENCRYPT_MODE, inside, new GCMParameterSpec(tag, new byte[12]));
        hsm.updateAAD(additional);
        byte[] encrypted = inParts(hsm, data);
        java.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(tag, hsm.getIV()));
        java.updateAAD(additional);
        require(Arrays.equals(java.doFinal(encrypted), data), "GCM encrypts");
        GCMParameterSpec own = new GCMParameterSpec(tag, random(12));
        java.init(Cipher.ENCRYPT_MODE, key, own);
        java.updateAAD(additional);
        hsm.init(Cipher.DECRYPT_MODE, inside, own);
        hsm.updateAAD(additional);
        require(Arrays.equals(inParts(hsm, java.doFinal(data)), data), "GCM decrypts");
    }

    /** Returns the hash function in a cipher's name, or a random one if the name has none. */
    private static String hash(String name) {
        for (String hash : HASHES) {
            if (name.contains(hash)) {
                return hash;
            }
        }
        return HASHES[RANDOM.nextInt(HASHES.length)];
    }

    private static void rsa(String name) throws Exception {
        AlgorithmParameterSpec parameters = null;
        int longest = 245;
        if (name.contains("OAEP")) {
            MGF1ParameterSpec mask = new MGF1ParameterSpec(hash(""));
            PSource label = new PSource.PSpecified(random(RANDOM.nextInt(20)));
            parameters = new OAEPParameterSpec(hash(name), "MGF1", mask, label);
            longest = 126;
        }
        byte[] data = random(1 + RANDOM.nextInt(longest));
        if (name.endsWith("NoPadding")) {
            BigInteger modulus = ((RSAPublicKey) hardware.getPublic()).getModulus();
            byte[] number = new BigInteger(1, random(256)).mod(modulus).toByteArray();
            data = new byte[256];
            int length = Math.min(number.length, 256);
            System.arraycopy(number, number.length - length, data, 256 - length, length);
        }
        Cipher hsm = Cipher.getInstance(name, "CloudHSM");
        Cipher java =
                Cipher.getInstance(name.contains("OAEP") ? "RSA/ECB/OAEPPadding" : name, "SunJCE");
        hsm.init(Cipher.ENCRYPT_MODE, hardware.getPublic(), parameters);
        java.init(Cipher.DECRYPT_MODE, software.getPrivate(), parameters);
        require(Arrays.equals(java.doFinal(inParts(hsm, data)), data), name + " encrypts");
        if (parameters != null) {
            // getParameters must report the parameters in use.
            AlgorithmParameters used = hsm.getParameters();
            java.init(Cipher.ENCRYPT_MODE, software.getPublic(), used);
        } else {
            java.init(Cipher.ENCRYPT_MODE, software.getPublic());
        }
        hsm.init(Cipher.DECRYPT_MODE, hardware.getPrivate(), parameters);
        require(Arrays.equals(inParts(hsm, java.doFinal(data)), data), name + " decrypts");
    }

    private static void mac(String name) throws Exception {
        // HMAC accepts both AES and generic secret keys.
        boolean isAes = !name.startsWith("Hmac") || RANDOM.nextBoolean();
        byte[] value = random(16 + (isAes ? 8 * RANDOM.nextInt(3) : RANDOM.nextInt(100)));
        SecretKeySpec key = new SecretKeySpec(value, isAes ? "AES" : "GenericSecret");
        Mac hsm = Mac.getInstance(name, "CloudHSM");
        Mac other = Mac.getInstance(name, OTHER);
        hsm.init(imported(key));
        other.init(key);
        for (int repeated = 0; repeated < 2; repeated++) {
            byte[] data = random(RANDOM.nextInt(300));
            int middle = RANDOM.nextInt(data.length + 1);
            hsm.update(data, 0, middle);
            byte[] code = hsm.doFinal(Arrays.copyOfRange(data, middle, data.length));
            require(Arrays.equals(code, other.doFinal(data)), name);
        }
    }

    /** Tests that invalid calls to {@code updateAAD} and oversized inputs are rejected. */
    private static void limits() throws Exception {
        SecretKey key = imported(new SecretKeySpec(random(32), "AES"));
        // updateAAD must fail in modes other than GCM, and in GCM after update.
        for (String name : new String[] {"ECB", "CBC", "CTR", "GCM"}) {
            Cipher cipher = Cipher.getInstance("AES/" + name + "/NoPadding", "CloudHSM");
            cipher.init(Cipher.ENCRYPT_MODE, key);
            if (name.equals("GCM")) {
                cipher.updateAAD(new byte[5]);
                cipher.update(new byte[5]);
            }
            try {
                cipher.updateAAD(new byte[5]);
            } catch (IllegalStateException expected) {
                continue;
            }
            throw new AssertionError(name + " ignores additional data");
        }
        Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
        gcm.init(Cipher.ENCRYPT_MODE, key);
        gcm.doFinal(new byte[16_000]);
        assertThrows(IllegalBlockSizeException.class, "accepts at most",
                () -> gcm.doFinal(new byte[16_001]));
        Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
        mac.init(imported(new SecretKeySpec(random(32), "GenericSecret")));
        mac.doFinal(new byte[16_288]);
        assertThrows(
                InternalException.class, "accepts at most", () -> mac.doFinal(new byte[16_289]));
    }

    private static byte[] inParts(Cipher cipher, byte[] data) throws Exception {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        int at = 0;
        while (at < data.length && RANDOM.nextInt(5) > 0) {
            int length = Math.min(RANDOM.nextInt(40), data.length - at);
            byte[] part = cipher.update(data, at, length);
            output.write(part == null ? new byte[0] : part);
            at += length;
        }
        output.write(cipher.doFinal(data, at, data.length - at));
        return output.toByteArray();
    }
}
