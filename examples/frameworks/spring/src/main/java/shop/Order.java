package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.Map;
import org.springframework.data.domain.AbstractAggregateRoot;
import org.springframework.data.repository.CrudRepository;
import shop.outbox.OutboxEvent;

@Entity
@Table(name = "orders")
class Order extends AbstractAggregateRoot<Order> {
  @Id private int id;
  private int quantity;

  protected Order() {}

  Order(int id, int quantity) {
    this.id = id;
    this.quantity = quantity;
    registerEvent(new OutboxEvent(String.valueOf(id), "order.placed", Map.of("id", id)));
  }
}

interface Orders extends CrudRepository<Order, Integer> {}
