package admission

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
)

// The tokens are as Azure's page on them once made them: encodeURIComponent of the audience
// in lower case, itself in lower case.
func TestAnAudienceInLowerCaseIsThatOfTheDevice(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.MakeDevice(t, "Pump:A")
	own := hubtest.Keys(t)
	policy, _ := r.policies.Policy("device")
	admit := func(id, audience string, key credential.Key, skn string) error {
		token := credential.Sign(audience, time.Now().Add(time.Hour), key, skn)
		l, err := r.hub.Connect(t.Context(), ingest.Credentials{Protocol: "mqtt", DeviceID: id, Remote: netip.MustParseAddrPort("192.0.2.7:4000"), Token: token},
			&fakeSession{closed: make(chan ingest.Reason, 1)})
		if err == nil {
			l.Close(ingest.ReasonClient, nil)
		}
		return err
	}
	const lower = "hub.example.org/devices/pump:a"
	for _, audience := range []string{lower, "hub.example.org/devices/Pump:A"} {
		if err := admit("Pump:A", audience, own.Primary, ""); err != nil {
			t.Errorf("%s with the device's key: %v", audience, err)
		}
		if err := admit("Pump:A", audience, policy.Keys.Primary, "device"); err != nil {
			t.Errorf("%s with a policy's key: %v", audience, err)
		}
	}
	if err := admit("Pump:A", strings.ToUpper(lower), own.Primary, ""); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("in capitals: %v", err)
	}

	r.MakeDevice(t, "pump:a")
	if err := admit("Pump:A", lower, policy.Keys.Primary, "device"); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("with the token of another device: %v", err)
	}
	if err := admit("Pump:A", lower, own.Primary, ""); err != nil {
		t.Errorf("with its own key beside another device: %v", err)
	}
	if err := admit("pump:a", lower, policy.Keys.Primary, "device"); err != nil {
		t.Errorf("the other device: %v", err)
	}
}
