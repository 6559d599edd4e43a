package shop.outbox;

import java.util.Map;

/** Events of one key are sent in order. The payload becomes JSON. */
public record OutboxEvent(String key, String type, Object payload, Map<String, String> headers) {
  public OutboxEvent(String key, String type, Object payload) {
    this(key, type, payload, Map.of());
  }
}
