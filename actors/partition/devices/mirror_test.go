package devices

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

func (f *fleet) mirrorCopy(ref device.Ref, generation string) partition.Reply {
	f.t.Helper()
	m := device.Mirror{
		Identity: &device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, GenerationID: generation, Auth: device.Auth{Type: device.AuthCA}},
		Twin:     &device.TwinCopy{Desired: []byte(`{"a":1}`), DesiredVersion: 7, Reported: []byte(`{}`), ReportedVersion: 3},
	}
	body, _ := m.AppendBinary(nil)
	return f.apply(device.KindMirror, ref.Device, string(body), device.HeaderAction, device.MirrorPut, device.HeaderModule, ref.Module)
}

func (f *fleet) wantUnsent(want ...device.Ref) {
	f.t.Helper()
	if got, err := f.core.WithUnsent(); err != nil || !slices.Equal(got, want) {
		f.t.Fatalf("%v have unsent properties, want %v; %v", got, want, err)
	}
}

func TestTheCoreOfAGatewayKeepsWhatTheHubLacks(t *testing.T) {
	f := newFleet(t)
	d1, module := device.Ref{Device: "d1"}, device.Ref{Device: "d1", Module: "m"}
	f.apply(device.KindMirror, "/mirror/0", "", device.HeaderAction, device.MirrorBegin)
	if err := f.mirrorCopy(module, "g1").Err; !errors.Is(err, device.ErrNotFound) {
		t.Errorf("a module without its device: %v", err)
	}
	f.mirrorCopy(d1, "g1")
	f.mirrorCopy(module, "g1")
	f.apply(device.KindReported, "d1", `{"bad name":1}`)
	f.wantUnsent()
	f.apply(device.KindReported, "d1", `{"fan":{"speed":2},"old":null}`)
	f.apply(device.KindReported, "d1", `{}`, device.HeaderModule, "m")
	f.commit()
	if want := documentedDevice(t, "unsent"); !bytes.Equal(f.state["/Ud1"], want) || string(f.state["/M"]) != "\x01" {
		t.Errorf("the marks are stored as %x, and documented as %x", f.state["/Ud1"], want)
	}

	// The state topic alone restores the marks, and the refusal of local changes.
	state := f.state
	f = newFleet(t)
	f.restore(state)
	f.wantUnsent(d1, module)
	for _, kind := range []string{device.KindTwin, device.KindDelete, device.KindCommand} {
		if err := f.apply(kind, "d1", `{"tags":{"a":1}}`).Err; err == nil || !strings.Contains(err.Error(), "edge gateway") {
			t.Errorf("a local %s record: %v", kind, err)
		}
	}

	sent := func(local string) partition.Reply {
		return f.apply(device.KindMirror, "d1", "9", device.HeaderAction, device.MirrorSent, device.HeaderIfMatch, local)
	}
	if err := sent("3").Err; !errors.Is(err, device.ErrPrecondition) {
		t.Errorf("the confirmation of an earlier version: %v", err)
	}
	f.wantUnsent(d1, module)
	sent("4")
	f.wantUnsent(module)
	if version := f.apply(device.KindReported, "d1", `{}`).Version; version != 10 {
		t.Errorf("the version after the hub's 9 is %d", version)
	}
	f.mirrorCopy(d1, "g2")
	f.wantUnsent(module)
	f.apply(device.KindMirror, "d1", "", device.HeaderAction, device.MirrorDelete)
	f.wantUnsent()
	if s := f.core.Statistics(); s != (device.Statistics{}) {
		t.Errorf("%+v are left", s)
	}
}

func TestTheCoreOfAHubDoesNotBecomeAMirror(t *testing.T) {
	f := newFleet(t)
	body, _ := (&device.Change{Wanted: device.Identity{DeviceID: "d1", Auth: device.Auth{Type: device.AuthCA}}}).AppendBinary(nil)
	f.apply(device.KindIdentity, "d1", string(body))
	if err := f.apply(device.KindMirror, "/mirror/0", "", device.HeaderAction, device.MirrorBegin).Err; !errors.Is(err, device.ErrArgument) {
		t.Errorf("beginning a mirror: %v", err)
	}
	f.apply(device.KindReported, "d1", `{"a":1}`)
	f.wantUnsent()
}

func TestAMirrorRecordIsStoredAsDocumented(t *testing.T) {
	m := device.Mirror{
		Identity:  &device.Identity{DeviceID: "d1", GenerationID: "g1", Auth: device.Auth{Type: device.AuthCA}},
		Twin:      &device.TwinCopy{Desired: []byte(`{"a":1}`), DesiredVersion: 7, Reported: []byte(`{}`), ReportedVersion: 3},
		IfVersion: 5,
	}
	want := documentedDevice(t, "mirror")
	if got, err := m.AppendBinary(nil); err != nil || !bytes.Equal(got, want) {
		t.Errorf("encoded as %x, documented as %x; %v", got, want, err)
	}
	for n := range want {
		if err := m.UnmarshalBinary(want[:n]); !errors.Is(err, device.ErrCorrupt) {
			t.Errorf("the first %d bytes gave %v", n, err)
		}
	}
}
