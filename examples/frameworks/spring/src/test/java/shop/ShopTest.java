package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

@SpringBootTest
@Transactional // rolls back
class ShopTest {
  @Test
  void anOrderIsAnnounced(@Autowired Shop shop, @Autowired JdbcTemplate jdbc) {
    shop.place(new Shop.NewOrder(7, 1));
    assertThat(jdbc.queryForList("SELECT type, payload::text FROM outbox_events WHERE key = '7'"))
        .containsExactly(Map.of("type", "order.placed", "payload", "{\"id\": 7}"));
  }
}
