import java.io.File;
import java.util.Set;
import org.apache.activemq.artemis.api.core.*;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.security.*;
import org.apache.activemq.artemis.core.server.JournalType;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.core.settings.impl.*;
import org.apache.activemq.artemis.spi.core.security.ActiveMQSecurityManager;

/** Arguments: the plain port and the TLS port. New addresses are topics unless a client asks for a queue. */
public class Artemis implements ActiveMQSecurityManager {
  // Anonymous clients are admitted, so a wrong password fails only if the client presents it.
  public boolean validateUser(String user, String password) {
    return user == null || user.equals("CN=localhost") || "swordfish".equals(password);
  }

  public boolean validateUserAndRole(String user, String password, Set<Role> roles, CheckType type) {
    return validateUser(user, password);
  }

  public static void main(String[] ports) throws Exception {
    var config = new ConfigurationImpl();
    config.setJournalType(JournalType.NIO).setJMXManagementEnabled(false).setMaxDiskUsage(-1);
    config.setJournalDatasync(false).setJournalBufferTimeout_NIO(0).setGlobalMaxSize(-1);
    config.addAcceptorConfiguration("plain", "tcp://127.0.0.1:" + ports[0] + "?protocols=AMQP");
    config.addAcceptorConfiguration("tls", "tcp://127.0.0.1:" + ports[1] + "?protocols=AMQP;sslEnabled=true"
        + ";needClientAuth=true;saslMechanisms=EXTERNAL,PLAIN;keyStorePath=store.p12;keyStorePassword=secret"
        + ";trustStorePath=store.p12;trustStorePassword=secret");
    config.addAddressSetting("#", new AddressSettings().setDeadLetterAddress(SimpleString.of("DLQ"))
        .setAutoDeleteQueues(false).setAutoDeleteAddresses(false));
    config.addAddressSetting("missing.#", new AddressSettings().setAutoCreateAddresses(false).setAutoCreateQueues(false));
    config.addAddressSetting("small.#",
        new AddressSettings().setMaxSizeMessages(1).setAddressFullMessagePolicy(AddressFullMessagePolicy.FAIL));
    config.addAddressSetting("chaos", new AddressSettings().setMaxDeliveryAttempts(-1).setEnableIngressTimestamp(true));
    config.addQueueConfiguration(QueueConfiguration.of("DLQ").setRoutingType(RoutingType.ANYCAST));
    for (String queue : Set.of("apply", "audit"))
      config.addQueueConfiguration(QueueConfiguration.of(queue).setAddress("chaos").setRoutingType(RoutingType.MULTICAST));
    new EmbeddedActiveMQ().setConfiguration(config).setSecurityManager(new Artemis()).start();
    new File("ready").createNewFile();
    Thread.currentThread().join();
  }
}
