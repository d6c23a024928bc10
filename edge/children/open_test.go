package children

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// watchedContext calls waits whenever someone begins to wait with it.
type watchedContext struct {
	context.Context
	waits func()
}

func (c watchedContext) Done() <-chan struct{} {
	c.waits()
	return c.Context.Done()
}

func TestOpenOutlastsASlowRecovery(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log, _ := logtest.Start(t, logtest.Options{})

	recovering, began := context.WithCancel(t.Context())
	defer began()
	recovered, finish := context.WithCancel(t.Context())
	var ahead atomic.Int64
	node, err := actors.Start(t.Context(), actors.Options{
		Log: log, Hub: "hub", Data: t.TempDir(), Partitions: 1,
		Cluster: func(n actors.ClusterNeeds) (actors.Cluster, error) {
			return cluster.Start(cluster.Options{Partitions: n.Partitions, DeviceProps: deviceactor.Props(n.Devices)})
		},
		Clock: func() (at, stamp time.Time) {
			at, stamp = log.Now()
			return at.Add(time.Duration(ahead.Load())), stamp
		},
		NewTerm: func(ctx context.Context, log *eventlog.Log, core string, o eventlog.TermOptions) (host.Producer, error) {
			if strings.HasPrefix(core, "hub.d.") {
				began()
				<-recovered.Done()
			}
			return log.NewTerm(ctx, core, o)
		},
	}, false)
	defer finish()
	check(err)
	defer func() {
		finish()
		check(node.Stop(context.Background()))
	}()

	// After such a long recovery, the core refuses requests at once. It recovers only if Open waits.
	<-recovering.Done()
	ahead.Store(int64(time.Minute))
	h, err := Open(watchedContext{t.Context(), finish}, Options{Node: node})
	check(err)
	h.stop()
}
