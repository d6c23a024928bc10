package hubtest

import (
	"context"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/cluster"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// Audit says who makes a test's changes.
var Audit = device.Audit{Actor: "admin", Credential: "token", Address: "192.0.2.1:5", RequestID: "r1"}

// Node has two partitions, on a log in this process.
type Node struct {
	*actors.Node
	Sealer *credential.Sealer
}

// StartNode runs a node until the test ends.
func StartNode(t *testing.T) *Node {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	node := StartActors(t, log, t.TempDir(), func(o *actors.Options) { o.IdleTick, o.Registerer = 0, prometheus.NewRegistry() })
	t.Cleanup(func() { StopActors(t, node) })
	sealer, err := credential.NewSealer(make([]byte, credential.HubKeyBytes), Zeros{})
	if err != nil {
		t.Fatal(err)
	}
	return &Node{node, sealer}
}

// StartActors starts a single node with two partitions. The caller must call [StopActors].
func StartActors(t *testing.T, log *eventlog.Log, dir string, changes ...func(*actors.Options)) *actors.Node {
	t.Helper()
	o := actors.Options{
		Log: log, Cluster: alone, Hub: "hub", Data: dir, Partitions: 2,
		CommitEvery: 20 * time.Millisecond, IdleTick: 20 * time.Millisecond,
	}
	for _, change := range changes {
		change(&o)
	}
	n, err := actors.Start(t.Context(), o, false)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// StopActors stops a node in an orderly way.
func StopActors(t *testing.T, node *actors.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := node.Stop(ctx); err != nil {
		t.Error(err)
	}
}

func alone(n actors.ClusterNeeds) (actors.Cluster, error) {
	return cluster.Start(cluster.Options{
		Partitions: n.Partitions, DeviceProps: deviceactor.Props(n.Devices), MaxActivations: n.MaxActors,
		MaxRunning: 1, // so that small tests also park their actors
		Now:        n.Now, Logger: n.Logger, Registerer: n.Registerer,
	})
}

// MakeDevice makes a device with the keys of [Keys].
func (n *Node) MakeDevice(t *testing.T, id string) {
	t.Helper()
	c := device.Change{Wanted: device.Identity{DeviceID: id, Status: device.Enabled, Auth: device.Auth{Type: device.AuthSAS}}, Audit: Audit}
	if err := n.Sealer.SealDevice(&c.Wanted, Keys(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := n.PutIdentity(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

// Keys are the same for every device.
func Keys(t *testing.T) credential.Keys {
	t.Helper()
	keys, err := credential.NewKeys(Zeros{})
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// Zeros is no randomness at all, which a test of sealing can do with.
type Zeros struct{}

func (Zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }
