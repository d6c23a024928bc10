package device

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// randomReport returns a patch over few names, so that patches often remove, replace and extend each
// other's members.
func randomReport(r *rand.Rand, depth int) string {
	var members []string
	for _, name := range []string{"a", "b", "c"} {
		switch n := r.IntN(7); {
		case n == 0:
			members = append(members, fmt.Sprintf("%q:null", name))
		case n == 1:
			members = append(members, fmt.Sprintf("%q:%d", name, r.IntN(3)))
		case n == 2:
			members = append(members, fmt.Sprintf("%q:[null,%d]", name, r.IntN(2)))
		case n < 5 && depth > 0:
			members = append(members, fmt.Sprintf("%q:%s", name, randomReport(r, depth-1)))
		}
	}
	return "{" + strings.Join(members, ",") + "}"
}

func mustReport(t *testing.T, twin *Twin, patch string) {
	t.Helper()
	if _, err := twin.ApplyReported([]byte(patch), time.Time{}); err != nil {
		t.Fatalf("%.200s: %v", patch, err)
	}
}

func copyOfTwin(t *Twin) *TwinCopy {
	return &TwinCopy{t.Desired.AppendJSON(nil), t.Reported.AppendJSON(nil), t.Desired.Version, t.Reported.Version}
}

func TestOnePatchDoesWhatAllOfflinePatchesWouldHaveDone(t *testing.T) {
	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 1))
		hub := NewTwin()
		mustReport(t, &hub, randomReport(r, 2))
		local := hub
		mustReport(t, &hub, randomReport(r, 2)) // over a direct connection
		want := hub
		var unsent Unsent
		for range 1 + r.IntN(4) {
			patch := randomReport(r, 2)
			mustReport(t, &local, patch)
			mustReport(t, &want, patch)
			var err error
			if unsent, err = unsent.Add([]byte(patch)); err != nil {
				t.Fatal(err)
			}
		}
		wanted := string(want.Reported.AppendDocument(nil))
		if r.IntN(2) == 0 { // the gateway reads the twin before it sends the patch
			if _, err := local.mirror(copyOfTwin(&hub), unsent, time.Time{}); err != nil {
				t.Fatal(err)
			}
			if got := string(local.Reported.AppendDocument(nil)); got != wanted {
				t.Fatalf("seed %d: the gateway has %s, want %s", seed, got, wanted)
			}
		}
		for range 2 { // the second time, the hub's confirmation was lost
			patch, complete, err := unsent.Patch(&local.Reported, nil)
			if err == nil && !complete {
				patch, _, err = unsent.Patch(&local.Reported, hub.Reported.AppendJSON(nil))
			}
			if err != nil {
				t.Fatal(err)
			}
			mustReport(t, &hub, string(patch))
			if got := string(hub.Reported.AppendDocument(nil)); got != wanted {
				t.Fatalf("seed %d: after %s the hub has %s, want %s", seed, patch, got, wanted)
			}
		}
	}
}

func TestRemovingEndlessMembersDoesNotGrowTheUnsentMarks(t *testing.T) {
	local := NewTwin()
	mustReport(t, &local, `{"kept":1}`)
	var unsent Unsent
	for i := range 100 {
		var err error
		if unsent, err = unsent.Add(fmt.Appendf(nil, `{"%01000d":null}`, i)); err != nil || len(unsent) > maxUnsent {
			t.Fatalf("%d bytes of marks, %v", len(unsent), err)
		}
	}
	if patch, _, err := unsent.Patch(&local.Reported, []byte(`{"old":1}`)); err != nil || string(patch) != `{"kept":1,"old":null}` {
		t.Errorf("the patch is %.200s, %v", patch, err)
	}
}

func TestAMirrorChangesOnlyWhatDiffers(t *testing.T) {
	id := Identity{DeviceID: "d1", GenerationID: "g1", ETag: "the hub's", Auth: Auth{Type: AuthCA}}
	twin := func(desired string, version int64) *TwinCopy {
		return &TwinCopy{[]byte(desired), []byte(`{"r":1}`), version, 4}
	}
	first, err := (&Mirror{Identity: &id, Twin: twin(`{"a":1,"b":{"c":2}}`, 7)}).Apply(nil, nil, Position{Offset: 1})
	if err != nil || !first.Fresh || first.Document.Identity.GenerationID != "g1" {
		t.Fatalf("%+v, %v", first, err)
	}
	disabled, recreated := id, id
	disabled.Status, recreated.GenerationID = Disabled, "g2"
	const before = `{"a":1,"b":{"c":2},"$version":7}`
	for name, c := range map[string]struct {
		mirror         Mirror
		identity, twin bool
		desired        string
	}{
		"equal":          {Mirror{Identity: &id, Twin: twin(`{"b":{"c":2},"a":1,"$version":7}`, 7)}, false, false, before},
		"disabled":       {Mirror{Identity: &disabled}, true, false, before},
		"changed":        {Mirror{Twin: twin(`{"b":{}}`, 9)}, false, true, `{"b":{},"$version":9}`},
		"a restored hub": {Mirror{Twin: twin(`{}`, 2)}, false, true, `{"$version":2}`},
		"a late answer":  {Mirror{Twin: twin(`{}`, 2), IfVersion: 99}, false, false, before},
		"created again":  {Mirror{Identity: &recreated, Twin: twin(`{}`, 1), IfVersion: 99}, true, true, `{"$version":1}`},
	} {
		got, err := c.mirror.Apply(&first.Document, nil, Position{Offset: 2})
		doc := &got.Document
		want := `{"desired":` + c.desired + `,"reported":{"r":1,"$version":4}}`
		if view := string(doc.Twin.AppendDeviceView(nil)); err != nil || view != want ||
			got.IdentityChanged != c.identity || (doc.Identity.ETag != first.Document.Identity.ETag) != c.identity ||
			got.TwinChanged != c.twin || (doc.Twin.Version > first.Document.Twin.Version) != c.twin {
			t.Errorf("%s: %s, identity changed: %v, twin changed: %v, %v", name, view, got.IdentityChanged, got.TwinChanged, err)
		}
	}
}

func FuzzMirror(f *testing.F) {
	m := Mirror{Identity: &Identity{DeviceID: "d1", GenerationID: "g1"}, Twin: &TwinCopy{[]byte(`{"a":1}`), []byte(`{"b":{"c":1}}`), 2, 3}}
	seed, _ := m.AppendBinary(nil)
	f.Add(seed, []byte("\x01{\"b\":{\"d\":true}}"))
	f.Fuzz(func(t *testing.T, body, marks []byte) {
		var m Mirror
		if m.UnmarshalBinary(body) != nil {
			return
		}
		if again, err := m.AppendBinary(nil); err != nil || string(again) != string(body) {
			t.Fatalf("%x is encoded again as %x, %v", body, again, err)
		}
		current := Document{Entry: Entry{Identity: Identity{GenerationID: "g1"}}, Twin: NewTwin()}
		if r, err := m.Apply(&current, marks, Position{}); err == nil {
			stored, _ := r.Document.Twin.MarshalBinary()
			if err := new(Twin).UnmarshalBinary(stored); err != nil {
				t.Fatal(err)
			}
		}
	})
}
