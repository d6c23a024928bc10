package actors_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/cluster"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// A credential is verified by the process that has the connection, and the identity may be
// changed before the device's actor takes the session.
func TestACredentialIsVerifiedAgainWhenTheIdentityHasChanged(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	ref := device.Ref{Device: "d"}
	put := func(status device.Status, ifMatch string) {
		t.Helper()
		wanted := device.Identity{DeviceID: ref.Device, Status: status, Auth: device.Auth{Type: device.AuthNone}}
		if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted, IfMatch: ifMatch}); err != nil {
			t.Fatal(err)
		}
	}
	put(device.Enabled, "")
	refused := errors.New("it is disabled")
	var seen []device.Status
	err := h.node.Attach(t.Context(), ref, deviceactor.Attachment{ID: "s", Client: checked{newPhone(), func(id *device.Identity) error {
		seen = append(seen, id.Status)
		if id.Status != device.Enabled {
			return refused
		}
		put(device.Disabled, "*") // after this look at it
		return nil
	}}})
	if !errors.Is(err, refused) || len(seen) != 2 {
		t.Errorf("%v after looks at %v, want the second to refuse it", err, seen)
	}
}

func TestAConnectionIsVerifiedAgainUntilItsIdentityCanBeRead(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	ref := device.Ref{Device: "d"}
	wanted := device.Identity{DeviceID: ref.Device, Status: device.Enabled, Auth: device.Auth{Type: device.AuthNone}}
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted}); err != nil {
		t.Fatal(err)
	}
	var refusals atomic.Int32
	p := newPhone()
	if err := h.node.Attach(t.Context(), ref, deviceactor.Attachment{ID: "s", Client: checked{p, func(id *device.Identity) error {
		switch {
		case id.Status == device.Enabled:
			return nil
		case refusals.Add(1) == 1:
			return device.ErrUnavailable // as if another identity that the check needs could not be read
		}
		return errors.New("the device is disabled")
	}}}); err != nil {
		t.Fatal(err)
	}
	wanted.Status = device.Disabled
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted, IfMatch: "*"}); err != nil {
		t.Fatal(err)
	}
	if reason := await(t, p.closed, "the end of the connection"); reason != deviceactor.ClosedDisabled || refusals.Load() < 2 {
		t.Errorf("closed as %q after %d checks, want %q after the second", reason, refusals.Load(), deviceactor.ClosedDisabled)
	}
}

func TestAConnectThatTheLogRefusesIsRecordedLater(t *testing.T) {
	t.Parallel()
	m := newMailman(t, device.CommandRules{})
	var failed atomic.Bool
	if err := m.node.Attach(t.Context(), calledDevice, deviceactor.Attachment{
		ID: "s1", Client: recorded{checked{newPhone(), anyCredential}, func(done func(int64, error)) {
			if !failed.Swap(true) {
				done(0, device.ErrUnavailable)
				return
			}
			m.node.NotePresence(t.Context(), registry.Connection{Ref: calledDevice, Session: "s1", Connected: true}, done)
		}},
	}); err != nil {
		t.Fatal(err)
	}
	m.eventually("the record of the connect", func() bool {
		doc, err := m.node.Twin(t.Context(), calledDevice)
		return err == nil && doc.Presence.Connected
	})
}

// lossyCluster loses the answers to requests that an actor has handled.
type lossyCluster struct{ actors.Cluster }

func (c lossyCluster) Request(ctx context.Context, id string, m any) (any, error) {
	if _, err := c.Cluster.Request(ctx, id, m); err != nil {
		return nil, err
	}
	return nil, context.DeadlineExceeded
}

// A gateway that hears nothing gives the client up; the actor must not hold on to it.
func TestAnActorLetsGoOfASessionWhoseGatewayHeardNothing(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	r := prometheus.NewRegistry()
	h.startWith(func(o *actors.Options) {
		o.Registerer = r
		o.Cluster = func(n actors.ClusterNeeds) (actors.Cluster, error) {
			c, err := cluster.Start(cluster.Options{
				Partitions: n.Partitions, DeviceProps: deviceactor.Props(n.Devices),
				Now: n.Now, Logger: n.Logger, Registerer: n.Registerer, IdleTimeout: 20 * time.Millisecond,
			})
			return lossyCluster{c}, err
		}
	})
	defer h.stop()
	ref := device.Ref{Device: "d"}
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: device.Identity{DeviceID: "d", Auth: device.Auth{Type: device.AuthNone}}}); err != nil {
		t.Fatal(err)
	}
	err := h.node.Attach(t.Context(), ref, deviceactor.Attachment{ID: "s", Client: checked{newPhone(), anyCredential}})
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	h.eventually("the end of the idle actor", func() bool {
		families, err := r.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			if f.GetName() == "gemello_cluster_device_actors" {
				return f.GetMetric()[0].GetGauge().GetValue() == 0
			}
		}
		return false
	})
}

// checked is a client whose credential a function verifies.
type checked struct {
	deviceactor.Session
	check func(*device.Identity) error
}

func (c checked) Check(id *device.Identity) error { return c.check(id) }

func (c checked) Request(r ingest.TopicRequest) bool {
	session, ok := c.Session.(ingest.TopicSession)
	return ok && session.Request(r)
}

type recorded struct {
	checked
	record func(done func(int64, error))
}

func (r recorded) Record(done func(int64, error)) { r.record(done) }
