package actors_test

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestADisabledDeviceIsDisconnectedThroughABusyLink(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	owner, other := s.Nodes["a"], s.Nodes["b"]
	if !owner.Owns(owner.PartitionOf("d")) {
		owner, other = other, owner
	}
	wanted := device.Identity{DeviceID: "d", Status: device.Enabled, Auth: device.Auth{Type: device.AuthNone}}
	if _, err := owner.PutIdentity(t.Context(), device.Change{Wanted: wanted}); err != nil {
		t.Fatal(err)
	}
	p := newPhone()
	if err := other.Attach(t.Context(), wanted.Ref(), deviceactor.Attachment{ID: newSession(other, 0), Client: checked{p, func(id *device.Identity) error {
		if id.Status != device.Enabled {
			return errors.New("the device is disabled")
		}
		return nil
	}}}); err != nil {
		t.Fatal(err)
	}
	s.Busy.Store(20)
	wanted.Status = device.Disabled
	if _, err := owner.PutIdentity(t.Context(), device.Change{Wanted: wanted, IfMatch: "*"}); err != nil {
		t.Fatal(err)
	}
	if reason := await(t, p.closed, "the end of the connection"); reason != deviceactor.ClosedDisabled {
		t.Errorf("closed as %q, want %q", reason, deviceactor.ClosedDisabled)
	}
}
