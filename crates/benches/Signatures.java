import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;

/**
 * Prints how many signatures per second a provider computes with P-256 and with RSA-2048. The
 * arguments are a SunPKCS11 configuration and a PIN. If the first one is empty, the CloudHSM
 * provider is measured instead.
 */
public class Signatures {
    private static final long SECOND = 1_000_000_000;

    public static void main(String[] arguments) throws Exception {
        Provider provider;
        if (arguments[0].isEmpty()) {
            String name = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider";
            provider = (Provider) Class.forName(name).getConstructor().newInstance();
        } else {
            provider = Security.getProvider("SunPKCS11").configure(arguments[0]);
            KeyStore.getInstance("PKCS11", provider).load(null, arguments[1].toCharArray());
        }
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", provider);
        pairs.initialize(new ECGenParameterSpec("secp256r1"));
        measure(provider, pairs, "SHA256withECDSA");
        pairs = KeyPairGenerator.getInstance("RSA", provider);
        pairs.initialize(2048);
        measure(provider, pairs, "SHA256withRSA");
    }

    private static void measure(Provider provider, KeyPairGenerator pairs, String algorithm)
            throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(pairs.generateKeyPair().getPrivate());
        // Warm up the JIT compiler.
        rate(signature);
        System.out.println(rate(signature));
    }

    private static long rate(Signature signature) throws Exception {
        long start = System.nanoTime();
        int count = 0;
        while (System.nanoTime() - start < SECOND) {
            signature.update((byte) count);
            signature.sign();
            count++;
        }
        return count * SECOND / (System.nanoTime() - start);
    }
}
