package shop;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.server.ResponseStatusException;

@SpringBootApplication
@RestController
@ResponseStatus(HttpStatus.NO_CONTENT)
public class Shop {
  public record NewOrder(int id, int quantity) {}

  public record Placed(int id) {}

  @Autowired private Orders orders;
  @Autowired private JdbcTemplate jdbc;

  @PostMapping("/orders")
  @Transactional
  public void place(@RequestBody NewOrder order) {
    orders.save(new Order(order.id(), order.quantity())); // publishes its events
    if (order.quantity() > 100) // takes back the order and its event
      throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "out of stock");
  }

  @PostMapping("/events")
  @Transactional
  public void ship(@RequestHeader String eventId, @RequestBody Placed order) {
    int added = jdbc.update("INSERT INTO inbox (consumer, message_id) VALUES ('ship', ?) ON CONFLICT DO NOTHING", eventId);
    if (added == 1) jdbc.update("INSERT INTO shipments (order_id) VALUES (?)", order.id());
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
