drom_connector(outbox HEADERS outbox.)
