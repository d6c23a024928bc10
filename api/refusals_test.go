package api

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
)

type fakeRefusals struct {
	device string
	limit  int
}

func (f *fakeRefusals) Refusals(device string, limit int) []RefusedSignIn {
	f.device, f.limit = device, limit
	return []RefusedSignIn{{Time: apitest.Time, Device: "d", Listener: "mqtts", Address: "192.0.2.1:5000", Reason: "device d is disabled; enable it", Count: 3}}
}

func TestRefusalsAreListed(t *testing.T) {
	f := &fakeRefusals{}
	b := newAdminBench(t, func(o *AdminOptions) { o.Refusals = f })
	w := b.Call("GET", "/api/v1/refusals?device=d&limit=5", "")
	if w.Code != 200 || !strings.Contains(w.Body.String(), `"reason":"device d is disabled; enable it"`) || f.device != "d" || f.limit != 5 {
		t.Errorf("%d %s, asked for %+v", w.Code, w.Body, f)
	}
	for _, q := range []string{"", "?limit=100000"} {
		if b.Call("GET", "/api/v1/refusals"+q, ""); f.device != "" || f.limit != maxRefusals {
			t.Errorf("%q: asked for %+v", q, f)
		}
	}
	for _, limit := range []string{"0", "-1", "many"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/refusals?limit="+limit, ""), 400, "ArgumentInvalid")
	}
	apitest.WantAdminError(t, newAdminBench(t).Call("GET", "/api/v1/refusals", ""), 501, "NotImplemented")
}

func TestARefusalSaysWhetherItsDeviceExists(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) { o.Refusals = &fakeRefusals{} })
	isRegistered := func() bool {
		return strings.Contains(b.Call("GET", "/api/v1/refusals", "").Body.String(), `"registered":true`)
	}
	if isRegistered() {
		t.Error("a name that no device has counts as registered")
	}

	b.Call("PUT", "/api/v1/devices/d", "{}")
	if !isRegistered() {
		t.Error("a device does not count as registered")
	}
}

func TestARefusalIsResolvedByALaterAdmission(t *testing.T) {
	before, soon, later := apitest.Time.Add(-time.Second), apitest.Time.Add(time.Second), apitest.Time.Add(time.Minute)
	for name, tt := range map[string]struct {
		disconnected bool
		presence     device.Presence
		want         bool
	}{
		"never connected":         {false, device.Presence{}, false},
		"an older connection":     {false, device.Presence{Connected: true, Updated: before, LastActivity: before}, false},
		"came and went":           {false, device.Presence{Updated: soon, LastActivity: soon}, true},
		"the forced disconnect":   {true, device.Presence{Updated: soon, LastActivity: soon}, false},
		"back after a disconnect": {true, device.Presence{Connected: true, Updated: soon, LastActivity: soon}, true},
		"active much later":       {true, device.Presence{Updated: later, LastActivity: later}, true},
	} {
		if r := (RefusedSignIn{Time: apitest.Time, Disconnected: tt.disconnected}); r.isResolvedBy(tt.presence) != tt.want {
			t.Errorf("%s: want resolved = %v", name, tt.want)
		}
	}
}

func TestARefusedRenewalIsResolvedOnlyByALaterCertificate(t *testing.T) {
	at := func(d time.Duration) device.Certificate {
		return device.Certificate{NotAfter: apitest.Time.Add(d + time.Hour)}
	}
	for s, want := range map[*device.Issued]bool{
		nil:                                   false,
		{Validity: time.Hour}:                 false,
		{Validity: time.Hour, Current: at(0)}: false,
		{Validity: time.Hour, Current: at(time.Second)}:                 true,
		{Validity: time.Hour, Current: at(0), Pending: at(time.Second)}: true,
	} {
		if issuedAfter(s, apitest.Time) != want {
			t.Errorf("%+v: want resolved = %v", s, want)
		}
	}
}
