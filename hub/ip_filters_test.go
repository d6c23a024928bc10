package hub

import (
	"errors"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
)

func TestFilterOfTheSettingsRejectsDevices(t *testing.T) {
	t.Parallel()
	n := hubtest.StartNode(t)
	n.MakeDevice(t, "d1")
	logger := slog.New(slog.DiscardHandler)
	filters, err := openIPFilters(n.Node, nil, logger)
	if err != nil {
		t.Fatal(err)
	}
	policies, err := admission.OpenPolicies(t.Context(), n.Node, n.Sealer, logger)
	if err != nil {
		t.Fatal(err)
	}
	throttle := config.DefaultThrottle()
	limiter, err := admission.NewLimiter(&throttle, nil)
	if err != nil {
		t.Fatal(err)
	}
	devices := admission.New(n.Node, []string{"hub.example.org"}, policies, n.Sealer, limiter, filters.Accepts(ipfilter.Devices), logger)
	c := ingest.Credentials{
		Protocol: "mqtt", DeviceID: "d1", Host: "hub.example.org", Remote: netip.MustParseAddrPort("192.0.2.7:4000"),
		Token: credential.Sign("hub.example.org/devices/d1", time.Now().Add(time.Hour), hubtest.Keys(t).Primary, ""),
	}
	for _, tt := range []struct {
		rules string
		want  error
	}{
		{"reject 192.0.2.7/32 devices", ingest.ErrUnauthorized},
		{"reject 192.0.2.0/24 service", nil},
		{"reject 192.0.2.0/24", ingest.ErrUnauthorized},
	} {
		f, err := ipfilter.Parse([]string{tt.rules})
		if err != nil {
			t.Fatal(err)
		}
		if err := filters.Replace(t.Context(), f, hubtest.Audit); err != nil {
			t.Fatal(err)
		}
		l, err := devices.Connect(t.Context(), c, struct{ ingest.Session }{})
		if !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.rules, err, tt.want)
		}
		if err == nil {
			l.Close(ingest.ReasonClient, nil)
		}
	}
	again, err := openIPFilters(n.Node, ipfilter.Filter{{Accept: true, Net: netip.MustParsePrefix("192.0.2.7/32")}}, logger)
	if err != nil {
		t.Fatal(err)
	}
	if !again.Accepts(ipfilter.Devices)(netip.MustParseAddr("192.0.2.7")) || again.Accepts(ipfilter.Devices)(netip.MustParseAddr("192.0.2.8")) {
		t.Error("the rules of the configuration don't come before those of the settings")
	}
}
