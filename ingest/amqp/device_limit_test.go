package amqp

import (
	"context"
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
