import java.io.File;
import org.apache.activemq.broker.BrokerService;

/** Argument: the port. */
public class Classic {
  public static void main(String[] port) throws Exception {
    var broker = new BrokerService();
    broker.setPersistent(false);
    broker.setUseJmx(false);
    broker.setSchedulerSupport(true);
    broker.addConnector("amqp://127.0.0.1:" + port[0] + "?transport.transformer=jms");
    broker.start();
    new File("ready").createNewFile();
    broker.waitUntilStopped();
  }
}
