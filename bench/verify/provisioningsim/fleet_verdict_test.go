package provisioningsim

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/device/credential"
)

func TestFleetVerdictFindsEachFault(t *testing.T) {
	key, err := credential.NewKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	id := fleetDeviceID(0)
	for finding, plant := range map[string]func(*outcome, *storedFleet){
		"":                      func(*outcome, *storedFleet) {},
		"could not register":    func(o *outcome, _ *storedFleet) { o.err = errors.New("refused") },
		"to the hub \"other\"":  func(o *outcome, _ *storedFleet) { o.Hub = "other" },
		"0 registrations and 1": func(_ *outcome, s *storedFleet) { s.registrations = nil },
		"and 0 devices":         func(_ *outcome, s *storedFleet) { s.devices = nil },
		"and 2 devices":         func(_ *outcome, s *storedFleet) { s.devices = append(s.devices, s.devices[0]) },
		"did not register":      func(_ *outcome, s *storedFleet) { s.devices = append(s.devices, storedDevice{DeviceID: "other"}) },
		"assigning":             func(_ *outcome, s *storedFleet) { s.registrations[0].Status = "assigning" },
		"derived key":           func(_ *outcome, s *storedFleet) { s.devices[0].Authentication.SymmetricKey.PrimaryKey = key.Reveal() },
		"instead of its":        func(_ *outcome, s *storedFleet) { s.devices[0].twin.Tags = nil },
		"written again":         func(_ *outcome, s *storedFleet) { s.devices[0].twin.Properties.Desired["$version"] = 3.0 },
	} {
		d := storedDevice{DeviceID: id}
		d.Authentication.SymmetricKey.PrimaryKey = key.Derive(id).Reveal()
		if err := json.Unmarshal([]byte(`{"tags":`+initialTags+`,"properties":{"desired":`+initialDesired+`}}`), &d.twin); err != nil {
			t.Fatal(err)
		}
		d.twin.Properties.Desired["$version"] = 2.0
		o := outcome{Result: register.Result{Hub: "hub", DeviceID: id}}
		s := storedFleet{[]storedRegistration{{id, "assigned", "hub", id}}, []storedDevice{d}}
		plant(&o, &s)
		var v FleetVerdict
		v.judge("hub", key, []outcome{o}, s)
		if v.Passed() != (finding == "") || !strings.Contains(strings.Join(v.Findings, "\n"), finding) {
			t.Errorf("want the finding %q, got %q", finding, v.Findings)
		}
	}
}
