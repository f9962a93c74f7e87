import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmLoggingConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.OptionalParameters;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;

/** Tests two programmatically configured clusters, injected faults and invalid attributes. */
public class Configured extends Checks {
    public static void main(String[] arguments) throws Exception {
        for (String name : new String[] {"first", "second"}) {
            String address = name.equals("first") ? "10.0.0.1" : "10.0.0.2";
            CloudHsmServer server = CloudHsmServer.builder().withHostIP(address).build();
            CloudHsmCluster cluster =
                    CloudHsmCluster.builder()
                            .withClusterUniqueIdentifier(name)
                            .withHsmCAFilePath("a \"file\"")
                            .withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, true)
                            .withServer(server)
                            .build();
            CloudHsmLoggingConfig log = CloudHsmLoggingConfig.builder()
                                                .withLogType("file")
                                                .withLogFile("own.log")
                                                .withLogLevel("debug")
                                                .withLogInterval("daily")
                                                .build();
            CloudHsmProvider provider = new CloudHsmProvider(CloudHsmProviderConfig.builder()
                                                                     .withCluster(cluster)
                                                                     .withCloudHsmLogging(log)
                                                                     .build());
            require(provider.getName().equals(name), "the ID is the name");
            Security.addProvider(provider);
        }
        // A key in one cluster must not be found in the other.
        KeyAttributesMap label = new KeyAttributesMap();
        label.put(KeyAttribute.LABEL, "mine");
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "first");
        KeyAttributesMap curve = new KeyAttributesMap();
        curve.put(KeyAttribute.EC_PARAMS, curveOf(pairs.generateKeyPair()));
        pairs.initialize(new KeyPairAttributesMap(curve, label));
        KeyPair pair = pairs.generateKeyPair();
        // All private keys have the same defaults, so even an EC key has UNWRAP set.
        label.put(KeyAttribute.UNWRAP, true);
        for (String name : new String[] {"first", "second"}) {
            KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance("CloudHSM", name);
            store.load(null, null);
            int count = name.equals("first") ? 1 : 0;
            require(store.getKeys(label).size() == count, "keys of " + name);
        }

        // The test's fault file makes the next three Signature requests fail.
        Signature signature = Signature.getInstance("SHA256withECDSA", "first");
        signature.initSign(pair.getPrivate());
        // In order: a busy HSM, an exhausted session pool and a lost connection.
        assertThrows(InternalException.class, signature::sign);
        assertThrows(InternalException.class, signature::sign);
        assertThrows(ProviderException.class, signature::sign);
        signature.sign();

        pairs.initialize(new KeyPairAttributesMap(new KeyAttributesMap(), label));
        assertThrows(AttributeException.class, pairs::generateKeyPair);
        assertThrows(AddAttributeException.class, () -> label.put(KeyAttribute.LABEL, 7));
        assertThrows(AddAttributeException.class, () -> label.put(KeyAttribute.TOKEN, "true"));
        System.out.println("done");
    }

    private static Object curveOf(KeyPair pair) {
        return ((java.security.interfaces.ECPublicKey) pair.getPublic()).getParams();
    }
}
