import jakarta.jms.*;
import java.util.*;
import org.apache.qpid.jms.JmsConnectionFactory;

/** Prints what Qpid JMS gets from the mock of IBM MQ and from the routes of ibmmq_test.py. Argument: the url. */
public class IbmMqPeer {
  static Message next(JMSConsumer consumer) {
    return Objects.requireNonNull(consumer.receive(60_000), "no message");
  }

  static void print(String label, Object... values) {
    System.out.println(label + ": " + Arrays.deepToString(values));
  }

  static String describe(Message m) throws JMSException {
    if (m instanceof TextMessage text) return "Text " + text.getText();
    if (m instanceof BytesMessage) return "Bytes " + Arrays.toString(m.getBody(byte[].class));
    return m instanceof ObjectMessage object ? "Object " + object.getObject() : m.toString();
  }

  static void refused(String label, Runnable action) {
    try {
      action.run();
    } catch (JMSRuntimeException refusal) {
      print(label, refusal.getMessage().replaceAll(".*condition = |]", ""));
    }
  }

  static void askRoute(JMSContext jms) throws JMSException {
    var bytes = jms.createBytesMessage();
    bytes.writeBytes(new byte[] {65, -1});
    bytes.setStringProperty("Content_HYPHEN_Type", "text/plain");
    var map = jms.createMapMessage();
    map.setShort("n", (short) -7);
    var stream = jms.createStreamMessage();
    stream.writeLong(1L << 40);
    var typed = Map.of("b", (byte) 1, "s", (short) 2, "i", 3, "l", 4L, "f", 0.5f, "d", 2.0, "t", true, "x", "7", "JMSXGroupID", "g");
    var back = jms.createTemporaryQueue();
    var replies = jms.createConsumer(back);
    for (Message m : List.of(jms.createTextMessage("hello"), bytes, map, stream)) {
      for (var one : typed.entrySet()) m.setObjectProperty(one.getKey(), one.getValue());
      jms.createProducer().setJMSReplyTo(back).setJMSType("kind").setPriority(7).send(jms.createQueue("IN"), m);
      Message reply = next(replies);
      boolean same = m.getJMSMessageID().equals(reply.getJMSCorrelationID());
      for (var one : typed.entrySet()) same &= one.getValue().equals(reply.getObjectProperty(one.getKey()));
      print("reply", describe(reply), same, reply.getJMSType(), reply.getStringProperty("seen"));
    }
  }

  static void answerRoute(JMSContext jms) throws JMSException {
    Message request = next(jms.createConsumer(jms.createQueue("OUT")));
    var shared = jms.createSharedConsumer(jms.createTopic("news"), "s");
    jms.createProducer().setJMSCorrelationID(request.getJMSCorrelationID()).send(request.getJMSReplyTo(), "re " + describe(request));
    print("topic", describe(next(shared)));
    jms.createProducer().send(jms.createTopic("sport"), "goal");
  }

  public static void main(String[] args) throws Exception {
    var factory = new JmsConnectionFactory("app", "passw0rd", args[0]);
    try (JMSContext jms = factory.createContext()) {
      askRoute(jms);
      answerRoute(jms);
      refused("selector", () -> jms.createConsumer(jms.createQueue("OUT"), "a = 1"));
      refused("delay", () -> jms.createProducer().setDeliveryDelay(1000).send(jms.createQueue("OUT"), "late"));
      jms.createProducer().send(jms.createQueue("BACKOUT"), "kept");
    }
    refused("transaction", () -> factory.createContext(JMSContext.SESSION_TRANSACTED).createProducer());
    for (int outcome : new int[] {4, 1}) { // modified, accepted
      try (JMSContext jms = factory.createContext(JMSContext.CLIENT_ACKNOWLEDGE)) {
        Message m = next(jms.createConsumer(jms.createQueue("BACKOUT")));
        print("delivery", describe(m), m.getJMSRedelivered());
        m.setIntProperty("JMS_AMQP_ACK_TYPE", outcome);
        m.acknowledge();
      } catch (JMSException | JMSRuntimeException closed) {
        if (outcome == 1) throw closed;
      }
    }
    System.exit(0);
  }
}
