import jakarta.jms.*;
import java.util.*;
import org.apache.qpid.jms.JmsConnectionFactory;

/** Sends one request of each JMS type and prints the replies, then answers one request. Arguments: url, queue. */
public class JmsPeer {
  static String describe(Message m) throws JMSException {
    if (m instanceof TextMessage text) return "Text " + text.getText();
    if (m instanceof BytesMessage) return "Bytes " + Arrays.toString(m.getBody(byte[].class));
    if (m instanceof MapMessage map) return "Map " + map.getInt("n") + " " + map.getString("s") + " " + map.getDouble("d");
    if (m instanceof StreamMessage stream) return "Stream " + stream.readBoolean() + " " + stream.readLong();
    return m instanceof ObjectMessage ? "Object" : "Message";
  }

  public static void main(String[] args) throws Exception {
    try (JMSContext jms = new JmsConnectionFactory(args[0]).createContext()) {
      var bytes = jms.createBytesMessage();
      bytes.writeBytes(new byte[] {65, 66});
      var map = jms.createMapMessage();
      map.setInt("n", -7);
      map.setString("s", "x");
      map.setDouble("d", 1.5);
      var stream = jms.createStreamMessage();
      stream.writeBoolean(true);
      stream.writeLong(1L << 40);
      var back = jms.createTemporaryQueue();
      var replies = jms.createConsumer(back);
      for (Message m : List.of(jms.createTextMessage("hello"), bytes, map, stream, jms.createMessage())) {
        m.setJMSReplyTo(back);
        m.setJMSType("kind");
        m.setIntProperty("a_DOT_b", 5);
        m.setStringProperty("JMSXGroupID", "g");
        jms.createProducer().setPriority(7).send(jms.createQueue(args[1]), m);
        Message reply = replies.receive(60_000);
        System.out.println(describe(reply) + "|" + m.getJMSMessageID().equals(reply.getJMSCorrelationID()) + " "
            + reply.getJMSType() + " " + reply.getIntProperty("a_DOT_b") + "|" + reply.getStringProperty("seen"));
      }
      Message request = jms.createConsumer(jms.createQueue(args[1] + ".java")).receive(60_000);
      jms.createProducer().setJMSCorrelationID(request.getJMSCorrelationID())
          .send(request.getJMSReplyTo(), describe(request) + " " + (request.getJMSReplyTo() instanceof TemporaryQueue));
    }
  }
}
