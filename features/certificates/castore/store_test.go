package castore_test

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/catest"
)

func TestAnotherNodeSeesACAAtOnce(t *testing.T) {
	h := catest.NewHub()
	other := h.OpenStore(&catest.Settings{Log: h.Settings.Log})
	if _, err := other.List(t.Context()); !errors.Is(err, issuance.ErrNoCA) {
		t.Fatalf("a new hub gives %v", err)
	}
	for n := 1; n <= 2; n++ {
		ca := h.StartCA(t)
		if list := catest.Must(other.List(t.Context())); len(list) != n || list[0].ID() != ca.ID() || list[n-1].Retired.IsZero() != (n == 1) {
			t.Fatalf("the other node has %v", list)
		}
	}
	if a := h.Settings.Audited; len(a) != 2 || a[0].Action != "create" || a[1].Action != "rotate" {
		t.Errorf("the audit trail has %v", a)
	}
}

func TestTheKeyIsSealedAndSurvivesARestore(t *testing.T) {
	h := catest.NewHub()
	key := catest.Must(x509.MarshalPKCS8PrivateKey(h.StartCA(t).Key))
	var stored struct{ CAs []struct{ Key []byte } }
	if err := json.Unmarshal(h.Settings.Log[castore.Setting], &stored); err != nil || bytes.Contains(stored.CAs[0].Key, key) {
		t.Errorf("the key is stored in clear, or %v", err)
	}
	if err := settings.CheckRepartition(castore.Setting); err != nil || settings.OfTheLog(castore.Setting) {
		t.Errorf("a restore does not keep the setting: %v", err)
	}
}

func TestChangesThatDoNotFitAreRefused(t *testing.T) {
	h, ctx := catest.NewHub(), t.Context()
	company := catest.NewCompanyCA(t, "devices", nil, nil)
	source := castore.Source{Certificate: company.PEM(), Key: company.KeyPEM()}
	want := func(err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	want(h.CAs.Rotate(ctx, source, device.Audit{}), issuance.ErrNoCA)
	h.ServerCAs = []*x509.Certificate{company.Certificate}
	want(h.CAs.Create(ctx, source, device.Audit{}), device.ErrArgument)
	h.ServerCAs = nil
	want(h.CAs.Create(ctx, source, device.Audit{}), nil)
	want(h.CAs.Create(ctx, castore.Source{}, device.Audit{}), castore.ErrConflict)
	want(h.CAs.Rotate(ctx, source, device.Audit{}), castore.ErrConflict)

	extended := catest.NewCompanyCA(t, "devices", nil, company.Key, func(c *x509.Certificate) { c.NotAfter = c.NotAfter.Add(time.Hour) })
	want(h.CAs.Rotate(ctx, castore.Source{Certificate: extended.PEM(), Key: source.Key}, device.Audit{}), nil)
	if list := catest.Must(h.CAs.Known()); len(list) != 1 || !list[0].NotAfter().Equal(extended.NotAfter) {
		t.Fatalf("an extended certificate led to %d CAs", len(list))
	}
	for range castore.MaxCAs - 1 {
		h.StartCA(t)
	}
	want(h.CAs.Rotate(ctx, castore.Source{}, device.Audit{}), castore.ErrConflict)
}
