package amqp

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

func TestAFullNodeIsNotAFailedAuthentication(t *testing.T) {
	refusals := make(chan ingest.Refusal, 1)
	r := newServerRig(t, Options{
		Verify:  func(context.Context, ingest.Credentials) error { return device.ErrDeviceLimit },
		Refused: func(r ingest.Refusal) { refusals <- r },
	})
	r.must(r.connect(nil))
	r.signIn(r.session(), "good", "hub/devices/d1")
	if got := next(t, refusals); got.Cause != "device_limit" || condition(got.Err).Condition != peer.Throttled {
		t.Errorf("refused as %q with %v", got.Cause, condition(got.Err))
	}
}

// rejectionCounter counts the log lines about rejected devices.
type rejectionCounter struct{ atomic.Int32 }

func (c *rejectionCounter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "amqp connect rejected") {
		c.Add(1)
	}
	return len(line), nil
}

func TestAFullNodeReportsEveryRefusalButLogsFew(t *testing.T) {
	var lines rejectionCounter
	refusals := make(chan ingest.Refusal, 1)
	r := newServerRig(t, Options{
		Verify:  func(context.Context, ingest.Credentials) error { return device.ErrDeviceLimit },
		Refused: func(r ingest.Refusal) { refusals <- r },
		Logger:  slog.New(slog.NewTextHandler(&lines, nil)),
	})
	for range 15 {
		r.must(r.connect(nil))
		r.signIn(r.session(), "good", "hub/devices/d1")
		next(t, refusals)
	}
	if got := lines.Load(); got != 10 {
		t.Errorf("logged %d refusals, want 10", got)
	}
}
