import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.io.ByteArrayOutputStream;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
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
 * Tests that key derivation, wrapping and unwrapping agree with other providers. The configuration
 * must allow clear key extraction, so that the keys can be compared.
 */
public class Exchange extends Checks {
    private static final int ROUNDS = 6;
    private static final String[] HASHES = {"SHA-1", "SHA-224", "SHA-256", "SHA-384", "SHA-512"};
    private static final Random RANDOM = new Random(7);
    private static final Provider OTHER = new BouncyCastleProvider();

    private static KeyPair rsa;
    private static KeyPair rsaInside;

    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        Security.addProvider(provider);
        rsa = KeyPairGenerator.getInstance("RSA", OTHER).generateKeyPair();
        KeyFactory factory = KeyFactory.getInstance("RSA", provider);
        rsaInside = new KeyPair(
                factory.generatePublic(new X509EncodedKeySpec(rsa.getPublic().getEncoded())),
                factory.generatePrivate(new PKCS8EncodedKeySpec(rsa.getPrivate().getEncoded())));
        int count = 0;
        // Iterate over all services, so that a new one can't go untested.
        for (Provider.Service service : provider.getServices()) {
            String name = service.getAlgorithm();
            boolean isForKeys = name.contains("Wrap") || name.contains("GCM")
                    || name.equals("AES/CBC/NoPadding")
                    || name.startsWith("RSA/") && !name.endsWith("/NoPadding");
            for (int round = 0; round < ROUNDS; round++) {
                if (service.getType().equals("KeyAgreement")) {
                    agree(name);
                } else if (service.getType().equals("Cipher") && isForKeys) {
                    wrap(name);
                    count += round == 0 ? 1 : 0;
                }
            }
        }
        require(count == 18, "all ciphers for keys: " + count);
        for (int round = 0; round < 4 * ROUNDS; round++) {
            derive();
        }
        System.out.println("done");
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    private static KeyAttributesMapBuilder attributes() {
        return new KeyAttributesMapBuilder();
    }

    /** Returns a random valid length in bytes for a secret key. */
    private static int length(String algorithm) {
        return algorithm.equals("AES") ? 16 + 8 * RANDOM.nextInt(3) : 8 + RANDOM.nextInt(90);
    }

    private static String secret() {
        return RANDOM.nextBoolean() ? "AES" : "GenericSecret";
    }

    /** Tests ECDH with the ANSI X9.63 KDF. */
    private static void agree(String name) throws Exception {
        boolean isShort = RANDOM.nextBoolean();
        byte[] curve = isShort ? EcParams.EC_CURVE_PRIME256 : EcParams.EC_CURVE_PRIME384;
        KeyPairGenerator hsm = KeyPairGenerator.getInstance("EC", "CloudHSM");
        hsm.initialize(
                new KeyPairAttributesMap(attributes().put(KeyAttribute.EC_PARAMS, curve).build(),
                        attributes().put(KeyAttribute.DERIVE, true).build()));
        KeyPair ours = hsm.generateKeyPair();
        KeyPairGenerator java = KeyPairGenerator.getInstance("EC", "SunEC");
        java.initialize(new ECGenParameterSpec(isShort ? "secp256r1" : "secp384r1"));
        KeyPair theirs = java.generateKeyPair();

        String algorithm = secret();
        int length = length(algorithm);
        byte[] shared = random(RANDOM.nextInt(30));
        KeyAgreement agreement = KeyAgreement.getInstance(name, "CloudHSM");
        KeyAttributesMap size = attributes().put(KeyAttribute.SIZE, 8 * length).build();
        agreement.init(ours.getPrivate(), new EcdhWithX963KdfParamSpec(shared, size));
        agreement.doPhase(theirs.getPublic(), true);
        SecretKey key = agreement.generateSecret(algorithm);
        assertThrows(
                IllegalStateException.class, "doPhase", () -> agreement.generateSecret(algorithm));

        KeyAgreement other = KeyAgreement.getInstance("ECDH", "SunEC");
        other.init(theirs.getPrivate());
        X509EncodedKeySpec encoded = new X509EncodedKeySpec(ours.getPublic().getEncoded());
        PublicKey publicKey = KeyFactory.getInstance("EC", "SunEC").generatePublic(encoded);
        other.doPhase(publicKey, true);
        byte[] secret = other.generateSecret();
        String function = name.replaceAll(".*SHA(\\d+)KDF", "SHA-$1");
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        for (byte counter = 1; expected.size() < length; counter++) {
            MessageDigest digest = MessageDigest.getInstance(function);
            digest.update(secret);
            digest.update(new byte[] {0, 0, 0, counter});
            expected.write(digest.digest(shared));
        }
        compare(key, Arrays.copyOf(expected.toByteArray(), length), name);
    }

    /** Tests key derivation with AES-CMAC in counter mode. */
    private static void derive() throws Exception {
        SecretKeySpec base = new SecretKeySpec(random(length("AES")), "AES");
        String algorithm = secret();
        int length = length(algorithm);
        int counterBits = 8 * (1 + RANDOM.nextInt(4));
        byte[] prefix = RANDOM.nextInt(4) == 0 ? null : random(RANDOM.nextInt(20));
        byte[] suffix = RANDOM.nextInt(4) == 0 ? null : random(1 + RANDOM.nextInt(20));
        KeyAttributesMap size = attributes().put(KeyAttribute.SIZE, 8 * length).build();
        AesCmacKdfFixedInputData input = new AesCmacKdfFixedInputData(counterBits, prefix, suffix);
        KeyAttributesMap inside = attributes()
                                          .put(KeyAttribute.VALUE, base.getEncoded())
                                          .put(KeyAttribute.DERIVE, true)
                                          .build();
        SecretKey baseInside =
                SecretKeyFactory.getInstance("AES", "CloudHSM").generateSecret(inside);
        SecretKey key =
                SecretKeyFactory.getInstance(algorithm, "CloudHSM")
                        .generateSecret(new AesCmacKdfParameterSpec(size, input, baseInside));

        Mac mac = Mac.getInstance("AESCMAC", OTHER);
        mac.init(base);
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        for (byte counter = 1; expected.size() < length; counter++) {
            mac.update(prefix == null ? new byte[0] : prefix);
            mac.update(new byte[counterBits / 8 - 1]);
            mac.update(counter);
            mac.update(suffix == null ? new byte[0] : suffix);
            expected.write(mac.doFinal());
        }
        compare(key, Arrays.copyOf(expected.toByteArray(), length), "AES-CMAC " + counterBits);
    }

    /**
     * Tests key wrapping against another provider, using a random key that suits the cipher. Each
     * side unwraps what the other wrapped, except that the HSM can't wrap with AES-CBC.
     */
    private static void wrap(String name) throws Exception {
        boolean isDirect = name.startsWith("RSA/");
        boolean isWhole = name.equals("AESWrap/ECB/NoPadding") || name.startsWith("AES/CBC");
        Key software;
        Key inside;
        int kind = RANDOM.nextInt(isDirect ? 2 : isWhole ? 1 : 5);
        if (kind < 2) {
            String algorithm = kind == 0 ? "AES" : "GenericSecret";
            int length = isWhole ? 16 + 16 * RANDOM.nextInt(2) : length(algorithm);
            software = new SecretKeySpec(random(length), algorithm);
            SecretKeyFactory factory = SecretKeyFactory.getInstance(algorithm, "CloudHSM");
            inside = factory.generateSecret((SecretKeySpec) software);
        } else {
            String algorithm = new String[] {"EC", "Ed25519", "RSA"}[kind - 2];
            KeyPairGenerator pairs = KeyPairGenerator.getInstance(algorithm, OTHER);
            if (kind != 3) {
                pairs.initialize(kind == 2 ? 256 : 2048);
            }
            KeyFactory factory = KeyFactory.getInstance(algorithm, "CloudHSM");
            software = pairs.generateKeyPair().getPrivate();
            inside = factory.generatePrivate(new PKCS8EncodedKeySpec(software.getEncoded()));
        }
        int type = kind < 2 ? Cipher.SECRET_KEY : Cipher.PRIVATE_KEY;
        // The HSM may encode a private key differently than the software provider does.
        byte[] bytes = inside.getEncoded();
        Other other = name.contains("RSA") ? new OtherRsa(name) : new Other(name);
        Cipher hsm = Cipher.getInstance(name, "CloudHSM");
        if (!name.startsWith("AES/CBC")) {
            hsm.init(Cipher.WRAP_MODE, other.wrapping, other.parameters);
            byte[] wrapped = hsm.wrap(inside);
            require(Arrays.equals(other.unwrap(wrapped, hsm.getIV()), bytes), name + " wraps");
        }
        byte[] wrapped = other.wrap(bytes);
        hsm.init(Cipher.UNWRAP_MODE, other.unwrapping, other.forUnwrapping());
        compare(hsm.unwrap(wrapped, inside.getAlgorithm(), type), bytes, name + " unwraps");
    }

    /** Wraps and unwraps in software with an AES key. */
    private static class Other {
        final String name;
        final SecretKeySpec key = new SecretKeySpec(random(length("AES")), "AES");
        final int tag = 96 + 8 * RANDOM.nextInt(5);
        Key wrapping;
        Key unwrapping;
        AlgorithmParameterSpec parameters;
        byte[] iv;

        Other(String name) throws Exception {
            this.name = name;
            wrapping = SecretKeyFactory.getInstance("AES", "CloudHSM").generateSecret(key);
            unwrapping = wrapping;
            parameters = name.contains("GCM") ? new GCMParameterSpec(tag, random(12)) : null;
        }

        AlgorithmParameterSpec forUnwrapping() {
            return iv == null              ? parameters
                    : name.contains("GCM") ? new GCMParameterSpec(tag, iv)
                                           : new IvParameterSpec(iv);
        }

        byte[] wrap(byte[] bytes) throws Exception {
            if (name.startsWith("AES/")) {
                Cipher cipher = Cipher.getInstance(name, "SunJCE");
                cipher.init(Cipher.ENCRYPT_MODE, key, parameters);
                iv = cipher.getIV();
                return cipher.doFinal(bytes);
            }
            if (name.endsWith("ZeroPadding")) {
                return keyWrapWithPadding(Cipher.WRAP_MODE, key)
                        .wrap(new SecretKeySpec(bytes, "AES"));
            }
            byte[] padded = bytes;
            if (name.endsWith("PKCS5Padding")) {
                int padding = 8 - bytes.length % 8;
                padded = Arrays.copyOf(bytes, bytes.length + padding);
                Arrays.fill(padded, bytes.length, padded.length, (byte) padding);
            }
            Cipher cipher = Cipher.getInstance("AESWrap", "SunJCE");
            cipher.init(Cipher.WRAP_MODE, key);
            return cipher.wrap(new SecretKeySpec(padded, "AES"));
        }

        byte[] unwrap(byte[] wrapped, byte[] generatedIv) throws Exception {
            if (name.startsWith("AES/")) {
                Cipher cipher = Cipher.getInstance(name, "SunJCE");
                cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(tag, generatedIv));
                return cipher.doFinal(wrapped);
            }
            if (name.endsWith("ZeroPadding")) {
                Cipher cipher = keyWrapWithPadding(Cipher.UNWRAP_MODE, key);
                return cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY).getEncoded();
            }
            Cipher cipher = Cipher.getInstance("AESWrap", "SunJCE");
            cipher.init(Cipher.UNWRAP_MODE, key);
            byte[] bytes = cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY).getEncoded();
            int padding = name.endsWith("PKCS5Padding") ? bytes[bytes.length - 1] : 0;
            return Arrays.copyOf(bytes, bytes.length - padding);
        }
    }

    /** Returns a cipher for AES key wrap with padding (RFC 5649). */
    private static Cipher keyWrapWithPadding(int operation, SecretKey key) throws Exception {
        Cipher cipher = Cipher.getInstance("AESWrapPad", OTHER);
        cipher.init(operation, key);
        return cipher;
    }

    /** Wraps and unwraps in software with an RSA key, directly or through an AES key. */
    private static final class OtherRsa extends Other {
        private final boolean isDirect;

        OtherRsa(String name) throws Exception {
            super(name);
            isDirect = name.startsWith("RSA/");
            wrapping = rsaInside.getPublic();
            unwrapping = rsaInside.getPrivate();
            if (name.contains("OAEP")) {
                String hash = HASHES[RANDOM.nextInt(HASHES.length)];
                String mask = isDirect ? HASHES[RANDOM.nextInt(HASHES.length)] : hash;
                byte[] label = random(isDirect ? RANDOM.nextInt(20) : 0);
                parameters = new OAEPParameterSpec(
                        hash, "MGF1", new MGF1ParameterSpec(mask), new PSource.PSpecified(label));
            }
        }

        private Cipher cipher(int operation, Key key) throws Exception {
            boolean isOaep = parameters != null;
            String padding = isOaep ? "RSA/ECB/OAEPPadding" : "RSA/ECB/PKCS1Padding";
            Cipher cipher = Cipher.getInstance(padding, "SunJCE");
            cipher.init(operation, key, parameters);
            return cipher;
        }

        @Override
        byte[] wrap(byte[] bytes) throws Exception {
            Cipher cipher = cipher(Cipher.ENCRYPT_MODE, rsa.getPublic());
            if (isDirect) {
                return cipher.doFinal(bytes);
            }
            byte[] first = cipher.doFinal(key.getEncoded());
            byte[] second =
                    keyWrapWithPadding(Cipher.WRAP_MODE, key).wrap(new SecretKeySpec(bytes, "AES"));
            byte[] both = Arrays.copyOf(first, first.length + second.length);
            System.arraycopy(second, 0, both, first.length, second.length);
            return both;
        }

        @Override
        byte[] unwrap(byte[] wrapped, byte[] generatedIv) throws Exception {
            Cipher cipher = cipher(Cipher.DECRYPT_MODE, rsa.getPrivate());
            if (isDirect) {
                return cipher.doFinal(wrapped);
            }
            byte[] first = cipher.doFinal(wrapped, 0, 256);
            Cipher second = keyWrapWithPadding(Cipher.UNWRAP_MODE, new SecretKeySpec(first, "AES"));
            byte[] rest = Arrays.copyOfRange(wrapped, 256, wrapped.length);
            return second.unwrap(rest, "AES", Cipher.SECRET_KEY).getEncoded();
        }
    }

    private static void compare(Key key, byte[] expected, String what) {
        require(Arrays.equals(key.getEncoded(), expected), what);
    }
}
