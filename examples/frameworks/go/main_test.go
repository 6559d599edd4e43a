package main

import (
	"context"
	"database/sql"
	"os"
	"testing"

	"shop/outbox"
)

func TestAnOrderIsAnnounced(t *testing.T) {
	db, err := sql.Open("pgx", os.Getenv("DATABASE_URL"))
	if err != nil {
		t.Fatal(err)
	}
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if err := place(context.Background(), tx, order{ID: 7, Quantity: 1}, ""); err != nil {
		t.Fatal(err)
	}
	var eventType, payload string
	err = tx.QueryRow("SELECT type, payload FROM outbox_events WHERE key = '7'").Scan(&eventType, &payload)
	if eventType != "order.placed" || payload != `{"id": 7}` {
		t.Fatal(eventType, payload, err)
	}
	if err := outbox.PublishWithHeaders(context.Background(), tx, "8", "order.paid", 8, map[string]string{"customer": "acme"}); err != nil {
		t.Fatal(err)
	}
	var headers string
	err = tx.QueryRow("SELECT headers FROM outbox_events WHERE key = '8'").Scan(&headers)
	if headers != `{"customer":"acme"}` {
		t.Fatal(headers, err)
	}
}
