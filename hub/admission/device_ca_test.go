package admission

import (
	"crypto/sha1" //nolint:gosec // a thumbprint
	"crypto/sha256"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pki/pkitest"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

func TestDevicesShowCertificatesOfTheHubsCAs(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var self *pkitest.Signer
	one, two := self.Sign(t, "one", true), self.Sign(t, "two", true)
	middle := one.Sign(t, "middle", true)
	file := filepath.Join(t.TempDir(), "cas.pem")
	pkitest.WriteFile(t, file, one.PEM())
	cas, err := OpenDeviceCAs(file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	r.hub.TrustDeviceCAs(cas)
	m := r.serveMQTT()
	for _, ref := range []device.Ref{{Device: "d1"}, {Device: "d2"}, {Device: "d1", Module: "m1"}} {
		r.make(device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, Auth: device.Auth{Type: device.AuthCA}})
	}
	r.make(device.Identity{DeviceID: "none", Auth: device.Auth{Type: device.AuthNone}})
	r.MakeDevice(t, "sas")
	m.refused("d2", "", two.Sign(t, "d2", false).Shown())
	m.refused("d2", "", one.Sign(t, "d1", false).Shown())
	m.refused("d2", "", self.Sign(t, "d2", false).Shown())
	m.refused("none", "", one.Sign(t, "none", false).Shown())
	m.refused("sas", "", one.Sign(t, "sas", false).Shown())
	m.refused("unknown", "", one.Sign(t, "unknown", false).Shown())
	m.refused("d1/m1", "", one.Sign(t, "d1", false).Shown())
	m.refused("d2", "", nil)
	direct := m.admitted("d1", "", one.Sign(t, "d1", false).Shown())
	module := m.admitted("d1/m1", "", middle.Sign(t, "d1/m1", false).Shown())
	// A file that is broken changes nothing; one without the CA cuts its sessions.
	pkitest.WriteFile(t, file, one.PEM()+"-----BEGIN CERTIFICATE-----\nAAAA")
	if _, err := cas.Refresh(); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("a broken file: %v", err)
	}
	deep := m.admitted("d2", "", middle.Sign(t, "d2", false).Shown())
	pkitest.WriteFile(t, file, two.PEM()+one.PEM())
	if changed, err := cas.Refresh(); !changed || err != nil {
		t.Errorf("refresh: %v, %v", changed, err)
	}
	direct.Ping()
	pkitest.WriteFile(t, file, two.PEM())
	if _, err := cas.Refresh(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*mqtttest.Client{direct, module, deep} {
		c.ExpectEnd()
	}
	m.refused("d1", "", one.Sign(t, "d1", false).Shown())
	m.admitted("d1", "", two.Sign(t, "d1", false).Shown())
}

func TestARevokedCertificateIsRefusedAndItsSessionEnds(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var self *pkitest.Signer
	ca := self.Sign(t, "ca", true)
	dir := t.TempDir()
	file, list := filepath.Join(dir, "cas.pem"), filepath.Join(dir, "revoked")
	pkitest.WriteFile(t, file, ca.PEM())
	pkitest.WriteFile(t, list, "# none yet")
	cas, err := OpenDeviceCAs(file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := cas.Revoke(list); err != nil {
		t.Fatal(err)
	}
	r.hub.TrustDeviceCAs(cas)
	m := r.serveMQTT()
	for _, id := range []string{"d1", "d2"} {
		r.make(device.Identity{DeviceID: id, Auth: device.Auth{Type: device.AuthCA}})
	}
	stolen, other := ca.Sign(t, "d1", false), ca.Sign(t, "d2", false)
	had, goes := m.admitted("d1", "", stolen.Shown()), m.admitted("d2", "", other.Shown())
	pkitest.WriteFile(t, list, fmt.Sprintf("%x # stolen", sha256.Sum256(stolen.Cert.Raw)))
	if changed, err := cas.Refresh(); !changed || err != nil {
		t.Fatalf("refresh: %v, %v", changed, err)
	}
	had.ExpectEnd()
	goes.Ping()
	m.refused("d1", "", stolen.Shown())
	m.admitted("d1", "", ca.Sign(t, "d1", false).Shown())
	pkitest.WriteFile(t, list, "no fingerprint")
	if _, err := cas.Refresh(); err == nil || !strings.Contains(err.Error(), list) {
		t.Errorf("a broken list: %v", err)
	}
	m.refused("d1", "", stolen.Shown())
}

func TestDevicesShowCertificatesOfTheirOwn(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	m := r.serveMQTT()
	var self *pkitest.Signer
	first, second, third := self.Sign(t, "any", false), self.Sign(t, "name", false), self.Sign(t, "any", false)
	r.make(device.Identity{DeviceID: "d1", Auth: device.Auth{
		Type:              device.AuthSelfSigned,
		PrimaryThumbprint: fmt.Sprintf("%x", sha1.Sum(first.Cert.Raw)), SecondaryThumbprint: fmt.Sprintf("%X", sha256.Sum256(second.Cert.Raw)), //nolint:gosec // a thumbprint
	}})
	m.refused("d1", "", third.Shown())
	m.refused("d1", "", nil)
	m.admitted("d1", "", first.Shown())
	c := m.admitted("d1", "", second.Shown())
	// Another thumbprint in place of the second cuts the session that showed it.
	r.put(device.Change{IfMatch: "*", Wanted: device.Identity{DeviceID: "d1", Auth: device.Auth{
		Type: device.AuthSelfSigned, PrimaryThumbprint: fmt.Sprintf("%x", sha256.Sum256(first.Cert.Raw)),
	}}})
	c.ExpectEnd()
	m.refused("d1", "", second.Shown())
	m.admitted("d1", "", first.Shown())
}
