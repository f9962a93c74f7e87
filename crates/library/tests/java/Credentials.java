import com.cavium.cfm2.LoginManager;
import java.nio.file.Files;
import java.nio.file.Paths;

/** Tests logging in with only HsmCredentials.properties, in each supported encoding. */
public class Credentials extends Checks {
    public static void main(String[] arguments) throws Exception {
        String text = "HSM_PARTITION=PARTITION_1\r\nHSM_USER=alice\r\nHSM_PASSWORD=example_pwd\r\n";
        String marked = "\ufeff" + text;
        for (byte[] content : new byte[][] {text.getBytes("ISO-8859-1"), marked.getBytes("UTF-8"),
                     marked.getBytes("UTF-16LE"), marked.getBytes("UTF-16BE")}) {
            Files.write(Paths.get("programs/HsmCredentials.properties"), content);
            LoginManager.getInstance().login();
            LoginManager.getInstance().logout();
        }
        System.out.println("done");
    }
}
