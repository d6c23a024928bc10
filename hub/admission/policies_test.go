package admission

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
)

func TestPolicyChangesCutTheSessionsOfItsKeys(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for _, id := range []string{"d1", "d2", "d3"} {
		r.MakeDevice(t, id)
	}
	byPrimary, _, err := r.connect("d1", "device", credential.Primary)
	if err != nil {
		t.Fatal(err)
	}
	bySecondary, _, err := r.connect("d2", "device", credential.Secondary)
	if err != nil {
		t.Fatal(err)
	}
	byOwner, _, err := r.connect("d3", "iothubowner", credential.Primary)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.connect("d3", "service", credential.Primary); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("a policy without DeviceConnect connected: %v", err)
	}
	if _, err := r.policies.Rotate(t.Context(), "device", credential.Primary, hubtest.Audit); err != nil {
		t.Fatal(err)
	}
	byPrimary.wantClosed(t, ingest.ReasonDisabled)
	bySecondary.wantOpen(t)
	if _, _, err := r.policies.Put(t.Context(), api.PolicyChange{Name: "device", Permissions: credential.RegistryRead}, hubtest.Audit); err != nil {
		t.Fatal(err)
	}
	bySecondary.wantClosed(t, ingest.ReasonDisabled)
	byOwner.wantOpen(t)
	if _, _, err := r.policies.Put(t.Context(), api.PolicyChange{Name: "second", Permissions: credential.AllPermissions, Create: true}, hubtest.Audit); err != nil {
		t.Fatal(err)
	}
	if err := r.policies.Delete(t.Context(), "iothubowner", hubtest.Audit); err != nil {
		t.Fatal(err)
	}
	byOwner.wantClosed(t, ingest.ReasonDisabled)
}

func TestPoliciesAreThoseOfTheSettings(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	ctx := t.Context()
	p, created, err := r.policies.Put(ctx, api.PolicyChange{Name: "backend", Permissions: credential.ServiceConnect}, hubtest.Audit)
	if err != nil || !created || p.Keys.Primary.IsZero() || p.Keys.Secondary.IsZero() {
		t.Fatalf("%v, %v, %v", p, created, err)
	}
	if _, _, err := r.policies.Put(ctx, api.PolicyChange{Name: "backend", Permissions: credential.ServiceConnect, Create: true}, hubtest.Audit); !errors.Is(err, api.ErrConflict) {
		t.Errorf("created twice: %v", err)
	}
	q, created, err := r.policies.Put(ctx, api.PolicyChange{Name: "backend", Permissions: credential.RegistryRead}, hubtest.Audit)
	if err != nil || created || q.Keys.Primary.Reveal() != p.Keys.Primary.Reveal() {
		t.Errorf("a change of permissions changed keys: %v, %v", created, err)
	}
	if q, err = r.policies.Rotate(ctx, "backend", credential.Secondary, hubtest.Audit); err != nil ||
		q.Keys.Primary.Reveal() != p.Keys.Primary.Reveal() || q.Keys.Secondary.Reveal() == p.Keys.Secondary.Reveal() {
		t.Errorf("rotate secondary: %v", err)
	}
	again, err := OpenPolicies(ctx, r.Node.Node, r.Sealer, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if got, ok := again.Policy("backend"); !ok || got.Keys.Secondary.Reveal() != q.Keys.Secondary.Reveal() || len(again.List()) != 6 {
		t.Errorf("another reader sees %v", again.List())
	}
	for what, err := range map[string]error{
		"last owner":    r.policies.Delete(ctx, "iothubowner", hubtest.Audit),
		"less of owner": errOf(r.policies.Put(ctx, api.PolicyChange{Name: "iothubowner", Permissions: credential.RegistryRead}, hubtest.Audit)),
	} {
		if !errors.Is(err, api.ErrConflict) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := r.policies.Delete(ctx, "nobody", hubtest.Audit); !errors.Is(err, device.ErrNoObject) {
		t.Errorf("unknown: %v", err)
	}
	for i := len(r.policies.List()); i < credential.MaxPolicies; i++ {
		if _, _, err := r.policies.Put(ctx, api.PolicyChange{Name: string(rune('a' + i)), Permissions: credential.RegistryRead}, hubtest.Audit); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := r.policies.Put(ctx, api.PolicyChange{Name: "seventeenth", Permissions: credential.RegistryRead}, hubtest.Audit); !errors.Is(err, device.ErrArgument) {
		t.Errorf("17 policies: %v", err)
	}
}

func errOf(_ credential.Policy, _ bool, err error) error { return err }
