import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import java.security.KeyStore;
import java.security.Provider;
import java.util.Collections;
import javax.crypto.KeyGenerator;

/**
 * Creates a provider for each argument and prints the aliases in its cluster. An argument is
 * {@code ID}, {@code ID@ADDRESS}, or {@code file} for the default constructor. Before printing,
 * this generates a key with the argument as its label, unless the cluster already has one.
 */
public class Several {
    public static void main(String[] arguments) throws Exception {
        for (String argument : arguments) {
            Provider provider = provider(argument);
            KeyStore store = KeyStore.getInstance("CloudHSM", provider);
            store.load(null, null);
            if (!store.containsAlias(argument)) {
                generateKey(provider, argument);
            }
            System.out.println(Collections.list(store.aliases()));
        }
    }

    private static Provider provider(String argument) throws Exception {
        if (argument.equals("file")) {
            return new CloudHsmProvider();
        }
        String[] parts = argument.split("@");
        CloudHsmCluster.CloudHsmClusterBuilder cluster =
                CloudHsmCluster.builder().withClusterUniqueIdentifier(parts[0]);
        if (parts.length > 1) {
            cluster.withServer(CloudHsmServer.builder().withHostIP(parts[1]).build());
        }
        return new CloudHsmProvider(
                CloudHsmProviderConfig.builder().withCluster(cluster.build()).build());
    }

    private static void generateKey(Provider provider, String label) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
        keys.init(new KeyAttributesMapBuilder()
                          .put(KeyAttribute.SIZE, 256)
                          .put(KeyAttribute.LABEL, label)
                          .put(KeyAttribute.TOKEN, true)
                          .build());
        keys.generateKey();
    }
}
