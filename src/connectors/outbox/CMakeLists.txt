drom_connector(outbox HEADERS outbox. EVENT_ID outbox.eventId EVENT_KEY outbox.key REUSABLE_ID outbox.reusableId)
