// Package outbox writes the events that a relay sends after the commit.
package outbox

import (
	"context"
	"database/sql"
	"encoding/json"
)

// Publish adds an event to tx. Events of one key are sent in order.
func Publish(ctx context.Context, tx *sql.Tx, key, eventType string, payload any) error {
	return PublishWithHeaders(ctx, tx, key, eventType, payload, nil)
}

// PublishWithHeaders is Publish for an event with headers, such as its customer.
func PublishWithHeaders(ctx context.Context, tx *sql.Tx, key, eventType string, payload any, headers map[string]string) error {
	text, err := json.Marshal(payload)
	if err != nil {
		return err
	}
	fields, err := json.Marshal(headers)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO outbox_events (key, type, payload, headers) VALUES ($1, $2, $3, $4)",
		key, eventType, string(text), sql.NullString{String: string(fields), Valid: len(headers) > 0})
	return err
}
