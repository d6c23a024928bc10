package admission

import (
	"crypto/x509"
	"errors"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestRevokingAnIssuerEndsTheSessionsOfProvisionedDevices(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	hubtest.Eventually(t, "the ID scope", func() bool { return r.SharedSettings().IDScope() != "" })
	var self *pkitest.Signer
	ca, list := self.Sign(t, "ca", true), filepath.Join(t.TempDir(), "revoked")
	pkitest.WriteFile(t, list, "# none yet")
	cas, err := OpenDeviceCAs("", slog.New(slog.DiscardHandler))
	if err = errors.Join(err, cas.Revoke(list)); err != nil {
		t.Fatal(err)
	}
	r.hub.TrustDeviceCAs(cas)
	m := r.serveMQTT()

	leaf, replacement := ca.Sign(t, "d", false), self.Sign(t, "d", false)
	origin := &device.Origin{RegistrationID: "d", Attestation: "x509", Thumbprint: credential.Describe(leaf.Cert).SHA256, Issuers: []string{credential.Issuer(ca.Cert)}}
	for id, origin := range map[string]*device.Origin{"provisioned": origin, "replaced": origin, "plain": nil} {
		r.make(device.Identity{DeviceID: id, Origin: origin, Auth: device.Auth{
			Type: device.AuthSelfSigned, PrimaryThumbprint: credential.Describe(leaf.Cert).SHA256, SecondaryThumbprint: credential.Describe(replacement.Cert).SHA256,
		}})
	}
	alone := leaf.Shown()
	alone.Certificate = alone.Certificate[:1]
	provisioned, replaced, plain := m.admitted("provisioned", "", alone), m.admitted("replaced", "", replacement.Shown()), m.admitted("plain", "", alone)

	pkitest.WriteFile(t, list, credential.Describe(ca.Cert).SHA1)
	if changed, err := cas.Refresh(); !changed || err != nil {
		t.Fatalf("refresh: %v, %v", changed, err)
	}
	provisioned.ExpectEnd()
	replaced.Ping()
	plain.Ping()
	m.refused("provisioned", "", alone)

	if err := cas.checkProvisioned([]*x509.Certificate{replacement.Cert}, origin, replacement.Cert.NotAfter); !errors.Is(err, errProvisionedExpired) {
		t.Errorf("an expired certificate: %v", err)
	}
}
