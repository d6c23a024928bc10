package catest

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"maps"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/issuer"
	"github.com/gemello/gemello/ingest"
)

// Hub is one node of a hub whose settings and devices are in memory. It is not safe for concurrent use.
type Hub struct {
	*Registry
	Settings *Settings
	CAs      *castore.Store
	Issuer   *issuer.Issuer

	Time      time.Time
	ServerCAs []*x509.Certificate
	Refusals  []ingest.Refusal
}

// NewHub returns a hub without a CA. A factory certificate is revoked if its thumbprint is "revoked".
func NewHub() *Hub {
	h := &Hub{Settings: &Settings{Log: map[string][]byte{}}, Time: Start()}
	h.Registry = &Registry{Devices: map[string]*device.Identity{}, now: h.Now}
	h.CAs = h.OpenStore(h.Settings)
	h.Issuer = issuer.New(issuer.Options{
		CAs: h.CAs, Registry: h.Registry, CRL: func(id string) string { return "https://hub.test/crl/" + id + ".crl" },
		FactoryRevoked: func(o *device.Origin) bool { return o.Thumbprint == "revoked" },
		Refused:        func(r ingest.Refusal) { h.Refusals = append(h.Refusals, r) }, Now: h.Now, Elapsed: h.Elapsed,
	})
	return h
}

// OpenStore returns the CAs of a node with the given settings.
func (h *Hub) OpenStore(s *Settings) *castore.Store {
	return castore.New(castore.Options{
		Settings: s, Sealer: Must(credential.NewSealer(make([]byte, credential.HubKeyBytes), rand.Reader)), HubName: "test",
		ServerCAs: func() ([]*x509.Certificate, error) { return h.ServerCAs, nil }, Now: h.Now,
	})
}

// Now returns h.Time.
func (h *Hub) Now() time.Time { return h.Time }

// Elapsed returns the time since Start.
func (h *Hub) Elapsed() time.Duration { return h.Time.Sub(Start()) }

// Pass moves the clock.
func (h *Hub) Pass(d time.Duration) { h.Time = h.Time.Add(d) }

// StartCA creates a CA, or rotates the one that the hub has, and returns the new CA.
func (h *Hub) StartCA(t *testing.T) castore.CA {
	t.Helper()
	start := h.CAs.Rotate
	if len(h.Settings.Log) == 0 {
		start = h.CAs.Create
	}
	if err := start(t.Context(), castore.Source{}, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	return Must(h.CAs.Known())[0]
}

// Enroll creates a device, and returns its first certificate.
func (h *Hub) Enroll(t *testing.T, id string, validity time.Duration) *x509.Certificate {
	t.Helper()
	h.Create(id)
	c, err := h.Issuer.Issue(t.Context(), issuance.Request{DeviceID: id, CSR: CSR(Key(), id), Validity: validity, Way: issuance.EST})
	if err != nil {
		t.Fatal(err)
	}
	return c.Leaf()
}

// Settings are one node's copy of the settings, which follows Log only when it is told to catch up.
type Settings struct {
	Log     map[string][]byte // shared by all nodes
	Audited []device.SettingChange

	values  map[string][]byte
	version uint64
}

// Version implements castore.Settings.
func (s *Settings) Version() uint64 { return s.version }

// WithPrefix implements castore.Settings.
func (s *Settings) WithPrefix(string) (map[string][]byte, uint64) { return s.values, s.version }

// CatchUpShared implements castore.Settings.
func (s *Settings) CatchUpShared(context.Context) error {
	s.values = maps.Clone(s.Log)
	s.version++
	return nil
}

// Transact implements castore.Settings.
func (s *Settings) Transact(ctx context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(s.Log)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if s.Log[e.Key] = e.Value; e.Audit != nil {
			s.Audited = append(s.Audited, *e.Audit)
		}
	}
	return s.CatchUpShared(ctx)
}
