package devices

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest"
)

// testRegistrar assigns devices at once: those whose IDs end in 2 to another hub. The keys of the
// owner policy also serve as the keys of the group.
type testRegistrar struct {
	ingest.Registrar
	hub *testHub
}

func (testRegistrar) Authenticate(context.Context, *ingest.Applicant) error { return nil }

func (r testRegistrar) Register(_ context.Context, a *ingest.Applicant, _ []byte) ingest.RegistrationResponse {
	assigned := hubName
	if strings.HasSuffix(a.ID, "2") || a.Scope == "elsewhere" {
		assigned = "other.invalid"
	}
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	r.hub.keys["as-"+a.ID] = r.hub.owner.Keys.Derive(a.ID)
	return ingest.RegistrationResponse{Status: 200, Body: fmt.Appendf(nil, `{"status":"assigned","registrationState":{"assignedHub":%q,"deviceId":"as-%s"}}`, assigned, a.ID)}
}

func (h *testHub) enrolled(t *testing.T, scope string) Options {
	o := h.options(t, 3, 300)
	o.Enrollment = &Enrollment{Scope: scope, Group: "g", Attestation: fmt.Appendf(nil, `{"symmetricKey":{"primaryKey":%q}}`, h.owner.Keys.Primary.Reveal())}
	return o
}

func TestDevicesRegisterAndSendOnlyToTheirOwnHub(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := h.enrolled(t, "0ne1")
	o.ReportEvery = time.Millisecond
	o.Report = func(s Stats) {
		if s.Acked >= 2 {
			cancel()
		}
	}
	s, err := Run(ctx, o)
	if err != nil || s.Registered != 3 || s.Elsewhere != 1 || s.Connected != 2 {
		t.Fatalf("%+v, %v", s, err)
	}
	for _, m := range h.received() {
		if m.device != "as-sim-0001" && m.device != "as-sim-0003" {
			t.Errorf("a message from %s", m.device)
		}
	}
}

func TestEnrollmentsThatCannotBeSimulated(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	if _, err := Run(t.Context(), h.enrolled(t, "elsewhere")); err == nil || !strings.Contains(err.Error(), "other.invalid") {
		t.Errorf("all devices on another hub: %v", err)
	}
	for want, change := range map[string]func(*Options){
		"no symmetric key": func(o *Options) { o.Enrollment.Attestation = []byte(`{"type":"x509"}`) },
		"prefix":           func(o *Options) { o.Prefix = "a(b" },
		"single device":    func(o *Options) { o.Devices, o.Connection.DeviceID = 1, "d" },
	} {
		o := h.enrolled(t, "0ne1")
		change(&o)
		if _, err := Run(t.Context(), o); !errors.Is(err, ErrOptions) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
