import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import com.cavium.key.CaviumKey;
import com.cavium.key.parameter.CaviumAESKeyGenParameterSpec;
import com.cavium.provider.CaviumProvider;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStoreException;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import javax.crypto.KeyGenerator;

/**
 * Tests that methods such as {@code getKey} and {@code getEncoded} return null or false for a
 * deleted key, but throw an exception when an injected fault makes the request fail. The
 * configuration must allow clear key extraction.
 */
public class Refusals extends Checks {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        Security.addProvider(new CaviumProvider());
        KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance("CloudHSM");
        store.load(null, null);
        CaviumKey stored = secret(true);
        CaviumKey temporary = secret(false);
        KeyReferenceSpec reference = KeyReferenceSpec.getInstance(stored.getHandle());
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "CloudHSM");
        pairs.initialize(new ECGenParameterSpec("secp256r1"));
        KeyPair pair = pairs.generateKeyPair();
        ECPrivateKey ec = (ECPrivateKey) pair.getPrivate();

        assertReportsFault(KeyStoreException.class, () -> store.getKey(reference));
        assertReportsFault(InternalException.class, temporary::isPersistent);
        assertReportsFault(InternalException.class, temporary::getEncoded);
        assertReportsFault(InternalException.class, ec::getS);
        // equals must not export the private key. The one-time fault must fire in getEncoded, not
        // in the comparison before it.
        injectFault();
        require(!pair.getPublic().equals(ec), "different keys");
        assertThrows(InternalException.class, "integrity check", ec::getEncoded);

        require(store.getKey(reference) != null && temporary.getEncoded() != null, "no fault");
        stored.destroy();
        temporary.destroy();
        ec.destroy();
        require(store.getKey(reference) == null && !temporary.isPersistent(), "deleted keys");
        require(temporary.getEncoded() == null && ec.getS() == null, "no values");
        System.out.println("done");
    }

    private static CaviumKey secret(boolean isPersistent) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", "Cavium");
        keys.init(new CaviumAESKeyGenParameterSpec(256, "key", true, isPersistent));
        return (CaviumKey) keys.generateKey();
    }

    private static void assertReportsFault(Class<? extends Exception> expected, Action action)
            throws Exception {
        injectFault();
        assertThrows(expected, "integrity check", action);
    }

    private static void injectFault() throws Exception {
        Files.writeString(Paths.get("faults"), "KeyStore: code 0xbd\n", StandardOpenOption.APPEND);
    }
}
