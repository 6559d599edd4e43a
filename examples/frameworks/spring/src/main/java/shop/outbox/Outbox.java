package shop.outbox;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.persistence.EntityManager;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Stores each OutboxEvent that an entity or a service publishes, in the publisher's transaction. */
@Component
public class Outbox {
  @Autowired private EntityManager entities;
  @Autowired private JdbcTemplate jdbc;
  @Autowired private ObjectMapper json;

  @EventListener
  @Transactional(propagation = Propagation.MANDATORY, rollbackFor = Exception.class)
  public void store(OutboxEvent event) throws JsonProcessingException {
    entities.flush(); // the lock on the changed row orders the events of its key
    jdbc.update("INSERT INTO outbox_events (key, type, payload, headers) VALUES (?, ?, ?::jsonb, ?)",
        event.key(), event.type(), json.writeValueAsString(event.payload()),
        event.headers().isEmpty() ? null : json.writeValueAsString(event.headers()));
  }
}
