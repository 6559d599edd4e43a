package shop.outbox;

/** Events of one key are sent in order. The payload becomes JSON. */
public record OutboxEvent(String key, String type, Object payload) {}
