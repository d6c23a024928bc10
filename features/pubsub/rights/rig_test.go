package rights

import (
	"context"
	"crypto/rand"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

// Rig is a Keeper with settings, users and devices in memory. The test calls the steps of Run itself.
type Rig struct {
	*Keeper
	*apitest.MemoryHub
	t        *testing.T
	values   map[string][]byte
	changes  uint64
	audited  []string
	accounts map[string]users.Account
	now      time.Time
	refused  []ingest.Refusal
	twins    int   // reads
	down     error // of all twins
}

func NewRig(t *testing.T) *Rig {
	r := &Rig{MemoryHub: apitest.NewMemoryHub(), t: t, values: map[string][]byte{}, accounts: map[string]users.Account{}, now: time.Unix(1e9, 0)}
	r.Keeper = New(Options{
		Settings: r, Devices: r, Now: func() time.Time { return r.now }, Logger: slog.New(slog.DiscardHandler),
		Refused: func(refusal ingest.Refusal) { r.refused = append(r.refused, refusal) },
		Users: func() *users.Directory {
			var all []users.Account
			for _, a := range r.accounts {
				all = append(all, a)
			}
			return users.NewDirectory(all)
		},
	})
	return r
}

func (r *Rig) Version() uint64                     { return r.changes }
func (r *Rig) NextChange() <-chan struct{}         { return nil }
func (r *Rig) CatchUpShared(context.Context) error { return nil }

func (r *Rig) WithPrefix(prefix string) (map[string][]byte, uint64) {
	values := maps.Clone(r.values)
	maps.DeleteFunc(values, func(key string, _ []byte) bool { return !strings.HasPrefix(key, prefix) })
	return values, r.changes
}

func (r *Rig) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(r.values)
	for _, e := range entries {
		r.changes++
		r.audited = append(r.audited, e.Audit.Action+" "+e.Audit.Object)
		if r.values[e.Key] = e.Value; e.Value == nil {
			delete(r.values, e.Key)
		}
	}
	return err
}

func (r *Rig) SealedIdentity(ctx context.Context, ref device.Ref) (*device.Identity, error) {
	entry, err := r.Identity(ctx, ref)
	return &entry.Identity, err
}

func (r *Rig) Twin(ctx context.Context, ref device.Ref) (device.Document, error) {
	if r.twins++; r.down != nil {
		return device.Document{}, r.down
	}
	return r.MemoryHub.Twin(ctx, ref)
}

func (r *Rig) Follow(context.Context, *query.Query, []device.LogPosition) (*queries.LiveQuery, error) {
	return nil, device.ErrBusy
}

func (r *Rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// CreateDevice replaces a device of that ID.
func (r *Rig) CreateDevice(id string) {
	_ = r.DeleteIdentity(r.t.Context(), device.Ref{Device: id}, "", device.Audit{}) // there may be none
	_, err := r.PutIdentity(r.t.Context(), device.Change{Wanted: device.Identity{DeviceID: id, Auth: device.Auth{Type: device.AuthCA}}})
	r.check(err)
}

func (r *Rig) setKind(id, kind string) {
	_, err := r.PatchTwin(r.t.Context(), device.TwinChange{DeviceID: id, Body: []byte(`{"tags":{"kind":"` + kind + `"}}`)})
	r.check(err)
}

// CreateUser replaces a user of that name, and returns the secret.
func (r *Rig) CreateUser(name string, role users.Role) string {
	r.now = r.now.Add(time.Microsecond)
	r.accounts[name] = users.Account{User: users.User{Name: name, Role: role}, Created: r.now}
	return r.rotate(name)
}

func (r *Rig) rotate(name string) string {
	secret, credentials, err := users.NewSecret(rand.Reader)
	r.check(err)
	a := r.accounts[name]
	a.Credentials = credentials
	r.accounts[name] = a
	r.changes++
	return secret
}

func (r *Rig) allow(s rules.Subject, filter string) *rules.Stored {
	r.t.Helper()
	stored, _, err := r.Allow(r.t.Context(), rules.Rule{Subject: s, Publish: []string{filter}, Subscribe: []string{filter}}, device.Audit{})
	r.check(err)
	return stored
}

func (r *Rig) connect(kind bus.Kind, name, secret string, revoked func()) *grant {
	r.t.Helper()
	g, err := r.Admit(r.t.Context(), &bus.Hello{Who: bus.Principal{Kind: kind, Name: name}, Secret: secret, Listener: "mqtts"}, revoked)
	r.check(err)
	return g.(*grant)
}
