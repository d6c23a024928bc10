package refusals

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
)

func refusalOf(device, address string, err error) ingest.Refusal {
	return ingest.Refusal{
		Client: device, Listener: "mqtts", Remote: netip.AddrPortFrom(netip.MustParseAddr(address), 5000), Cause: "unauthorized",
		Err: fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err),
	}
}

func TestEqualRefusalsAreOneEntry(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	f := New(func() time.Time { now = now.Add(time.Second); return now })
	for i := range 5 {
		f.Note(refusalOf("a", "192.0.2.1", fmt.Errorf("%w: the %d. time", credential.ErrSignature, i+1)))
		f.Note(refusalOf("b/m", "192.0.2.2", credential.ErrExpired))
	}
	f.Note(refusalOf("a", "192.0.2.1", credential.ErrExpired))
	got := f.Refusals("", 10)
	if len(got) != 3 || got[0].Device != "a" || got[0].Count != 1 || got[1].Device != "b/m" || got[1].Count != 5 || got[2].Count != 5 {
		t.Fatalf("%+v", got)
	}
	if r := got[2]; !r.Time.Equal(now.Add(-2*time.Second)) || r.Address != "192.0.2.1:5000" || !strings.HasPrefix(r.Reason, "the SAS token was not signed with the primary or the secondary key: the 5. time; compare ") {
		t.Errorf("%+v, now is %v", r, now)
	}
	for device, want := range map[string]int{"a": 2, "b": 1, "b/m": 1, "c": 0, "b/": 0} {
		if got := f.Refusals(device, 10); len(got) != want {
			t.Errorf("%d refusals of %q, want %d", len(got), device, want)
		}
	}
	if got := f.Refusals("", 2); len(got) != 2 {
		t.Errorf("%d refusals, 2 were asked for", len(got))
	}
}

// Whoever tries many ids from one place drives out his own refusals.
func TestAFloodLeavesTheRefusalsOfOthers(t *testing.T) {
	f := New(time.Now)
	for i := range 100 {
		f.Note(refusalOf(fmt.Sprint("device-", i), fmt.Sprint("192.0.2.", i), credential.ErrSignature))
	}
	for i := range 3 * maxRefusals {
		f.Note(refusalOf(fmt.Sprint("guess-", i), "198.51.100.1", credential.ErrSignature))
	}
	all := f.Refusals("", 2*maxRefusals)
	if len(all) != maxRefusals || len(f.by) != maxRefusals || len(f.addresses) != 101 {
		t.Fatalf("%d refusals, %d keys, %d addresses", len(all), len(f.by), len(f.addresses))
	}
	if all[0].Device != fmt.Sprint("guess-", 3*maxRefusals-1) || all[maxRefusals-1].Device != "device-0" {
		t.Errorf("from %+v to %+v", all[0], all[maxRefusals-1])
	}
	// Many strangers do drive out what is older.
	for i := range maxRefusals {
		f.Note(refusalOf("x", netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}).String(), errors.New(strings.Repeat("é", maxRefusalReason))))
	}
	if got := f.Refusals("device-0", 1); len(got) != 0 {
		t.Errorf("%+v is still there", got)
	}
	if r := f.Refusals("", 1)[0].Reason; len(r) > maxRefusalReason+5 || !strings.HasSuffix(r, "é…") {
		t.Errorf("a reason of %d bytes", len(r))
	}
}

type deniedPublish struct{ error }

func (deniedPublish) Denied() string { return "publish" }

func TestDeniedTopicsDoNotDriveOutRefusedSignIns(t *testing.T) {
	f := New(time.Now)
	f.Note(refusalOf("wrong-key", "192.0.2.1", credential.ErrSignature))
	for i := range 2 * maxRefusals {
		r := refusalOf(fmt.Sprint("plug-", i), netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}).String(), io.EOF)
		r.Err = deniedPublish{errors.New("no rule allows it")}
		f.Note(r)
	}
	got := f.Refusals("", 2*maxRefusals)
	if first, last := got[0], got[len(got)-1]; len(got) != maxRefusals || first.Denied != "publish" || last.Device != "wrong-key" || last.Denied != "" {
		t.Errorf("%d entries, from %+v to %+v", len(got), first, last)
	}
}

func TestARefusalThatNamesAGatewayIsMarked(t *testing.T) {
	edge := admission.Edge{ID: "gw", Scope: "s"}
	for err, want := range map[error]bool{
		edge.Holds(&device.Identity{DeviceID: "a"}, ""):                                              true,
		edge.Holds(&device.Identity{DeviceID: "a", IoTEdge: true, ParentScopes: []string{"s"}}, "m"): true,
		errors.New("gateway-1 is disabled"):                                                          false,
	} {
		f := New(time.Now)
		f.Note(refusalOf("a", "192.0.2.1", err))
		if got := f.Refusals("", 1)[0]; got.NamesOther != want {
			t.Errorf("%q is marked: %t", got.Reason, got.NamesOther)
		}
	}
}
