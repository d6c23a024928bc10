package sinkapi

import (
	"context"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks/definition"
)

// Sinks manages the sinks of the hub. The error for an unknown name wraps device.ErrNoObject.
type Sinks interface {
	// List returns the status of the sinks for which match returns true, sorted by name.
	List(ctx context.Context, match func(name, topic string) bool) []Status
	// Apply tries the connection to the destination, and then creates or updates the sink. With
	// restart, an existing sink forgets its position.
	Apply(ctx context.Context, d definition.Sink, restart bool, by device.Audit) (Applied, error)
	// SetPaused pauses or resumes a sink. Resuming also acknowledges lost records.
	SetPaused(ctx context.Context, name string, paused bool, by device.Audit) error
	// Retry begins to deliver a sink's dead letters again. Status.Retry reports the progress.
	Retry(ctx context.Context, name string, by device.Audit) error
	// Test sends a sample to the destination, or only checks the connection if a sample could do harm.
	Test(ctx context.Context, name string, by device.Audit) (Tested, error)
	// Delete deletes a sink. Without force, it refuses a sink that alarm rules notify.
	Delete(ctx context.Context, name string, force bool, by device.Audit) error
}

// The states of a sink.
const (
	Starting = "starting" // not all partitions have a worker yet
	Running  = "running"
	Retrying = "retrying" // the last attempt to deliver failed
	Waiting  = "waiting"  // for the topic, or for a node to take over partitions
	Paused   = "paused"
	Failed   = "failed" // a node cannot run the definition
)

// Status is a sink with its state on all nodes. It contains no secrets.
type Status struct {
	Name        string          `json:"name"`
	Topic       string          `json:"topic"`
	Kind        string          `json:"kind"`
	Destination string          `json:"destination"`
	Definition  definition.Sink `json:"definition"`
	Created     time.Time       `json:"created"`
	Paused      bool            `json:"paused"`
	ETag        string          `json:"-"` // sent as a header

	State string    `json:"state"`
	Cause string    `json:"cause,omitempty"`
	Since time.Time `json:"since,omitzero"` // when delivery began to fail

	// Lag is the number of records that are not delivered yet, and LagSeconds the age of the oldest.
	// Both are nil unless every partition has reported its lag.
	Lag        *int64   `json:"lag,omitempty"`
	LagSeconds *float64 `json:"lagSeconds,omitempty"`
	// Delivered, Skipped and DeadLetters count records since the running nodes started.
	Delivered   int64 `json:"delivered"`
	Skipped     int64 `json:"skipped"`
	DeadLetters int64 `json:"deadLetters"`
	// Rejecting is true while the destination rejects one record after another.
	Rejecting bool `json:"rejecting,omitempty"`
	// Retry is the last request to deliver the dead letters again.
	Retry *definition.Retry `json:"retry,omitempty"`

	// Lost counts the offsets that retention deleted before they were delivered, since the sink
	// was last resumed.
	Lost   int64     `json:"lost"`
	LostAt time.Time `json:"lostAt,omitzero"`
	// RetentionUsed is the age of the oldest undelivered record as a share of the time for which the
	// topic is expected to keep the record.
	RetentionUsed float64 `json:"retentionUsed"`
	// Warning holds all that an operator should know besides the state, such as a loss of records.
	Warning string `json:"warning,omitempty"`
}

// The results of applying a definition.
const (
	Created   = "created"
	Updated   = "updated"
	Unchanged = "unchanged"
)

// Applied is the response to a definition.
type Applied struct {
	Sink   Status `json:"sink"`
	Result string `json:"result"`
	// Notes explain consequences of the change that the user may not expect.
	Notes []string `json:"notes"`
	// Secret is the signing secret that the hub has just generated for a webhook. No later
	// response contains the secret.
	Secret string `json:"secret,omitempty"`
}

// Tested is the result of a test that has succeeded.
type Tested struct {
	Destination string `json:"destination"`
	// Sent is false if only the connection was checked.
	Sent bool `json:"sent"`
	// Answer is what the destination said about the sample, such as "250 OK".
	Answer string `json:"answer,omitempty"`
	// Notes name problems that did not make the test fail, such as one refused recipient.
	Notes []string `json:"notes"`
}
