import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.Arrays;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/**
 * Tests ECDH without a KDF, which the configuration must enable. With any command-line argument,
 * this expects ECDH to work. With none, it expects the algorithm to be missing.
 */
public class Agreement extends Checks {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        if (arguments.length == 0) {
            assertThrows(NoSuchAlgorithmException.class,
                    "no such algorithm: ECDH for provider CloudHSM",
                    () -> KeyAgreement.getInstance("ECDH", "CloudHSM"));
        } else {
            for (String curve : new String[] {"secp256r1", "secp384r1", "secp521r1", "secp256k1"}) {
                agree(curve);
            }
        }
        System.out.println("done");
    }

    private static void agree(String curve) throws Exception {
        Provider other = new BouncyCastleProvider();
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", other);
        pairs.initialize(new ECGenParameterSpec(curve));
        KeyPair theirs = pairs.generateKeyPair();
        pairs = KeyPairGenerator.getInstance("EC", "CloudHSM");
        pairs.initialize(new KeyPairAttributesMapBuilder()
                                 .withPublic(KeyAttribute.EC_PARAMS,
                                         ((ECPublicKey) theirs.getPublic()).getParams())
                                 .withPrivate(KeyAttribute.DERIVE, true)
                                 .withPrivate(KeyAttribute.EXTRACTABLE, false)
                                 .build());
        KeyPair ours = pairs.generateKeyPair();
        KeyAgreement software = KeyAgreement.getInstance("ECDH", other);
        software.init(theirs.getPrivate());
        software.doPhase(ours.getPublic(), true);
        byte[] secret = software.generateSecret();

        // If no provider is specified, the JCA must select the one that holds the key.
        for (KeyAgreement hsm : new KeyAgreement[] {KeyAgreement.getInstance("ECDH", "CloudHSM"),
                     KeyAgreement.getInstance("ECDH")}) {
            hsm.init(ours.getPrivate());
            hsm.doPhase(theirs.getPublic(), true);
            require(Arrays.equals(hsm.generateSecret(), secret), curve);
            assertThrows(IllegalStateException.class, hsm::generateSecret);

            hsm.doPhase(theirs.getPublic(), true);
            Mac inside = Mac.getInstance("HmacSHA256", "CloudHSM");
            inside.init(hsm.generateSecret("HmacSHA256"));
            Mac outside = Mac.getInstance("HmacSHA256", other);
            outside.init(new SecretKeySpec(secret, "HmacSHA256"));
            require(Arrays.equals(inside.doFinal(), outside.doFinal()), "the secret as a key");
        }
        pairs.initialize(new ECGenParameterSpec(curve));
        Key withoutDerive = pairs.generateKeyPair().getPrivate();
        assertThrows(KeyUsageException.class,
                () -> KeyAgreement.getInstance("ECDH", "CloudHSM").init(withoutDerive));
    }
}
