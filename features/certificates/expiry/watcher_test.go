package expiry_test

import (
	"log/slog"
	"maps"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/features/certificates/expiry"
)

const day = 24 * time.Hour

// newWatcher returns a hub, and a function that runs one look and returns the gauges by their label.
func newWatcher(t *testing.T) (*catest.Hub, func() map[string]float64) {
	h, registry := catest.NewHub(), prometheus.NewRegistry()
	w := expiry.New(expiry.Options{CAs: h.CAs, Registry: h, Logger: slog.New(slog.DiscardHandler), Registerer: registry, Now: h.Now})
	return h, func() map[string]float64 {
		if err := w.Look(t.Context()); (err == nil) != (h.Err == nil) {
			t.Fatalf("the look returned %v", err)
		}
		values := map[string]float64{}
		for _, family := range catest.Must(registry.Gather()) {
			for _, m := range family.GetMetric() {
				label := ""
				for _, l := range m.GetLabel() {
					label += l.GetValue()
				}
				values[label] = m.GetGauge().GetValue()
			}
		}
		return values
	}
}

func TestMetricsCountDevicesByState(t *testing.T) {
	h, look := newWatcher(t)
	if got := look(); len(got) > 0 || h.Scans > 0 {
		t.Errorf("a hub without a CA exports %v after %d scans", got, h.Scans)
	}
	ca := h.StartCA(t)
	for id, days := range map[string]time.Duration{"expired": 1, "overdue": 12, "due": 15, "fresh": 90, "revoked": 90, "disabled": 12} {
		h.Enroll(t, id, days*day)
	}
	h.Revoke("revoked")
	h.Devices["disabled"].Status = device.Disabled
	h.Pass(10 * day)
	want := map[string]float64{"": float64(ca.NotAfter().Unix()), "valid": 3, "overdue": 1, "expired": 1, "revoked": 1, "1d": 0, "7d": 2, "30d": 2}
	if got := look(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestARetiredCAStaysUntilItsLastCertificateHasExpired(t *testing.T) {
	h, look := newWatcher(t)
	after := func(d time.Duration, want int) {
		t.Helper()
		h.Pass(d)
		if look(); len(catest.Must(h.CAs.Known())) != want {
			t.Fatalf("after %v, the hub does not have %d CAs", h.Elapsed(), want)
		}
	}
	h.StartCA(t)
	h.Enroll(t, "used", 2*day)
	h.Enroll(t, "revoked", 4*day)
	h.Revoke("revoked")
	h.StartCA(t) // issues nothing
	h.StartCA(t)
	after(0, 3)
	delete(h.Devices, "used")
	after(day, 2)
	after(2*day, 2) // for the CRL
	h.Err = device.ErrUnavailable
	after(2*day, 2)
	h.Err = nil
	after(0, 1)
}
