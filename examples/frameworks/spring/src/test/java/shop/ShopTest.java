package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import shop.outbox.OutboxEvent;

@SpringBootTest
@Transactional // rolls back
class ShopTest {
  @Test
  void anOrderIsAnnounced(@Autowired Shop shop, @Autowired JdbcTemplate jdbc) {
    shop.place(new Shop.NewOrder(7, 1));
    assertThat(jdbc.queryForList("SELECT type, payload::text FROM outbox_events WHERE key = '7'"))
        .containsExactly(Map.of("type", "order.placed", "payload", "{\"id\": 7}"));
  }

  @Test
  void anEventHasHeaders(@Autowired ApplicationContext context, @Autowired JdbcTemplate jdbc) {
    context.publishEvent(new OutboxEvent("8", "order.paid", 8, Map.of("customer", "acme")));
    assertThat(jdbc.queryForList("SELECT headers FROM outbox_events WHERE key = '8'", String.class))
        .containsExactly("{\"customer\":\"acme\"}");
  }
}
