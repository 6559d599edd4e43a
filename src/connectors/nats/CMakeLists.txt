drom_connector(nats
  LIBRARY nats nats/nats.h
  PACKAGES libnats-dev
  HEADERS nats.
  CAMEL CamelNats=nats.
  SERVERS nats
  CHAOS nats=20)
