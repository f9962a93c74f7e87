import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import java.security.InvalidKeyException;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

/** Uses a new token key, and prints whether it passed the key availability check. */
public class Alone {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyGenerator keys = KeyGenerator.getInstance("AES", "CloudHSM");
        keys.init(new KeyAttributesMapBuilder()
                          .put(KeyAttribute.SIZE, 256)
                          .put(KeyAttribute.TOKEN, true)
                          .build());
        Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding", "CloudHSM");
        try {
            cipher.init(Cipher.ENCRYPT_MODE, keys.generateKey());
            System.out.println("accepted");
        } catch (InvalidKeyException refused) {
            System.out.println(refused.getMessage());
        }
    }
}
