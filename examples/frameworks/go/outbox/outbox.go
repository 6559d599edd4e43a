// Package outbox writes the events that a relay sends after the commit.
package outbox

import (
	"context"
	"database/sql"
	"encoding/json"
)

// Publish adds an event to tx. Events of one key are sent in order.
func Publish(ctx context.Context, tx *sql.Tx, key, eventType string, payload any) error {
	text, err := json.Marshal(payload)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO outbox_events (key, type, payload) VALUES ($1, $2, $3)", key, eventType, string(text))
	return err
}
