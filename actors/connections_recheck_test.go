package actors_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
)

func TestAConnectionIsVerifiedAgainUntilItsIdentityCanBeRead(t *testing.T) {
	h := newHarness(t)
	h.start()
	defer h.stop()
	ref := device.Ref{Device: "d"}
	wanted := device.Identity{DeviceID: ref.Device, Status: device.Enabled, Auth: device.Auth{Type: device.AuthNone}}
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted}); err != nil {
		t.Fatal(err)
	}
	var refusals atomic.Int32
	p := newPhone()
	if err := h.node.Attach(t.Context(), ref, actors.Attachment{ID: "s", Session: p, Check: func(id *device.Identity) error {
		switch {
		case id.Status == device.Enabled:
			return nil
		case refusals.Add(1) == 1:
			return device.ErrUnavailable // as if another identity that the check needs could not be read
		}
		return errors.New("the device is disabled")
	}}); err != nil {
		t.Fatal(err)
	}
	wanted.Status = device.Disabled
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted, IfMatch: "*"}); err != nil {
		t.Fatal(err)
	}
	if reason := await(t, p.closed, "the end of the connection"); reason != actors.ClosedDisabled || refusals.Load() < 2 {
		t.Errorf("closed as %q after %d checks, want %q after the second", reason, refusals.Load(), actors.ClosedDisabled)
	}
}
