import org.springframework.amqp.core.BatchMessageListener;
import org.springframework.amqp.core.MessageDeliveryMode;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/** SpringForwarder ADDRESS SOURCE TARGET BATCH: publishes a batch, waits for its confirms, then acknowledges it. */
public class SpringForwarder {
  public static void main(String[] arguments) {
    var connections = new CachingConnectionFactory();
    connections.setAddresses(arguments[0]);
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.SIMPLE);
    var template = new RabbitTemplate(connections);
    template.setUsePublisherConnection(true);
    var container = new SimpleMessageListenerContainer(connections);
    container.setQueueNames(arguments[1]);
    container.setConsumerBatchEnabled(true);
    container.setBatchSize(Integer.parseInt(arguments[3]));
    container.setPrefetchCount(Integer.parseInt(arguments[3]));
    container.setReceiveTimeout(20);
    container.setMessageListener((BatchMessageListener) messages -> template.invoke(channel -> {
      for (var message : messages) {
        message.getMessageProperties().setDeliveryMode(MessageDeliveryMode.PERSISTENT);
        channel.send("", arguments[2], message);
      }
      channel.waitForConfirmsOrDie(60_000);
      return null;
    }));
    container.start();
    System.out.println("forwarding");
  }
}
