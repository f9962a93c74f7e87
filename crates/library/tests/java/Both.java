import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import com.cavium.key.CaviumKey;
import com.cavium.key.parameter.CaviumAESKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumRSAKeyGenParameterSpec;
import com.cavium.provider.CaviumProvider;
import java.math.BigInteger;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

/** Tests a migrating program that uses both SDKs' providers. Each must find the other's keys. */
public class Both extends Checks {
    public static void main(String[] arguments) throws Exception {
        boolean isOldFirst = arguments[0].equals("old");
        Security.addProvider(isOldFirst ? new CaviumProvider() : new CloudHsmProvider());
        Security.addProvider(isOldFirst ? new CloudHsmProvider() : new CaviumProvider());
        KeyStore old = KeyStore.getInstance("Cavium");
        old.load(null, null);
        KeyStoreWithAttributes present = KeyStoreWithAttributes.getInstance("CloudHSM");
        present.load(null, null);

        KeyGenerator keys = KeyGenerator.getInstance("AES", "Cavium");
        keys.init(new CaviumAESKeyGenParameterSpec(256, "old " + arguments[0], true, true));
        CaviumKey made = (CaviumKey) keys.generateKey();
        exchange(made, "Cavium", present.getKey("old " + arguments[0], null), "CloudHSM");
        Key same = present.getKey(KeyReferenceSpec.getInstance(made.getHandle()));
        require(same != null, "the handle is the key-reference");
        keys = KeyGenerator.getInstance("AES", "CloudHSM");
        keys.init(new KeyAttributesMapBuilder()
                          .put(KeyAttribute.LABEL, "new " + arguments[0])
                          .put(KeyAttribute.SIZE, 256)
                          .put(KeyAttribute.TOKEN, true)
                          .build());
        exchange(keys.generateKey(), "CloudHSM", old.getKey("new " + arguments[0], null), "Cavium");

        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "Cavium");
        pairs.initialize(new CaviumRSAKeyGenParameterSpec(2048, BigInteger.valueOf(65537),
                "public " + arguments[0], "private " + arguments[0], false, true));
        KeyPair pair = pairs.generateKeyPair();
        // No provider is specified, so the JCA must select each key's own provider.
        for (Key key :
                new Key[] {pair.getPrivate(), present.getKey("private " + arguments[0], null)}) {
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign((PrivateKey) key);
            byte[] signed = signature.sign();
            String provider = key instanceof CaviumKey ? "Cavium" : "CloudHSM";
            require(signature.getProvider().getName().equals(provider), provider);
            Signature other = Signature.getInstance("SHA256withRSA", "SunRsaSign");
            other.initVerify(pair.getPublic());
            require(other.verify(signed), "one pair");
        }
        System.out.println("done");
    }

    private static void exchange(Key key, String provider, Key same, String other)
            throws Exception {
        Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", provider);
        cipher.init(Cipher.ENCRYPT_MODE, key);
        byte[] encrypted = cipher.doFinal(new byte[16]);
        cipher = Cipher.getInstance("AES/ECB/NoPadding", other);
        cipher.init(Cipher.DECRYPT_MODE, same);
        require(Arrays.equals(cipher.doFinal(encrypted), new byte[16]), provider);
    }
}
