import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.SecretKeySpec;

/**
 * Tests that the provider matches what users have reported about AWS's provider, such as its error
 * messages. With any command-line argument, this instead tests the error for a configuration that
 * has a placeholder as its HSM address.
 */
public class Published extends Checks {
    @SuppressWarnings("deprecation")
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            assertThrows(InternalException.class,
                    "Unexpected error with the Provider: "
                            + "Config key hostname has invalid value %%HSM_IP_ADDRESS%%",
                    CloudHsmProvider::new);
            System.out.println("done");
            return;
        }
        Provider provider = new CloudHsmProvider();
        require(provider.getVersion() == 5018001.0, provider.getVersion());
        KeyStore store = KeyStore.getInstance("CloudHSM", provider);
        store.load(null, null);
        assertThrows(ProviderException.class, "The underlying Provider connection was lost",
                () -> store.getKey("any", null));

        System.setProperty("HSM_USER", "alice");
        System.setProperty("HSM_PASSWORD", "wrong-password");
        assertThrows(FailedLoginException.class,
                "Incorrect credentials are passed for this operation", CloudHsmProvider::new);

        System.setProperty("HSM_PASSWORD", "example_pwd");
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", new CloudHsmProvider());
        pairs.initialize(new KeyPairAttributesMapBuilder()
                                 .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
                                 .withPrivate(KeyAttribute.SIGN, false)
                                 .build());
        Signature signature = Signature.getInstance("SHA256withECDSA", provider);
        Exception forbidden = assertThrows(KeyUsageException.class,
                "An attempt has been made to use a key for a cryptographic purpose",
                () -> signature.initSign(pairs.generateKeyPair().getPrivate()));
        require(forbidden.getCause().getMessage().equals("the key's SIGN attribute is false"),
                forbidden);

        KeyFactory factory = KeyFactory.getInstance("RSA", provider);
        assertThrows(AttributeException.class, "Attributes being specified are incomplete",
                () -> factory.generatePrivate(new KeyAttributesMap()));
        Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", provider);
        cipher.init(Cipher.WRAP_MODE, KeyGenerator.getInstance("AES", provider).generateKey());
        assertThrows(InvalidKeyException.class,
                "Non CloudHsm key is not supported for this cipher operation",
                () -> cipher.wrap(new SecretKeySpec(new byte[16], "AES")));
        System.out.println("done");
    }
}
