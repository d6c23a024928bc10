package bridges

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestABridgeSoonHearsANewDevice(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	var made device.Entry
	asked := 0
	a := &appender{
		ctx: t.Context(), known: map[string]bridged{}, Now: func() time.Time { return now },
		Identity: func(context.Context, device.Ref) (device.Entry, error) {
			if asked++; made.Identity.GenerationID == "" {
				return made, device.ErrNotFound
			}
			return made, nil
		},
	}
	for range 3 {
		if b := a.Lookup("meter"); !errors.Is(b.Err, ingest.ErrNotFound) {
			t.Fatalf("an unknown device: %v", b.Err)
		}
	}
	if asked != 1 {
		t.Errorf("asked %d times for a device that is not there", asked)
	}
	made.Identity.Status, made.Identity.GenerationID = device.Enabled, "7"
	now = now.Add(2 * time.Second)
	if b := a.Lookup("meter"); b.Err != nil || b.generation != "7" {
		t.Errorf("2 s after it was made: %+v", b)
	}
	made.Identity.Status = device.Disabled
	now = now.Add(bridgeTrust)
	if b := a.Lookup("meter"); !errors.Is(b.Err, ingest.ErrUnauthorized) {
		t.Errorf("a disabled device: %v", b.Err)
	}
}
