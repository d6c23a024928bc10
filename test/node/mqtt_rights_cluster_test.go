package node

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

func TestMQTTRulesAndTagsReachTheGrantsOfAnotherNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	cluster := hubtest.NewCluster(t, "a", "b")
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer func() { cancel(); wg.Wait() }()
	keepers := map[string]*rights.Keeper{}
	for name, n := range cluster.Nodes {
		k := rights.New(rights.Options{
			Settings: n.SharedSettings(), Devices: n, Users: func() *users.Directory { return nil },
			Refused: func(ingest.Refusal) {}, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
		keepers[name] = k
		wg.Go(func() { k.Run(ctx) })
	}
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	grants := map[string]router.Grant{} // on b, of devices in the partitions of both nodes
	for i := range 8 {
		id := fmt.Sprint("d", i)
		cluster.Put(cluster.Nodes["a"], id)
		g, err := keepers["b"].Admit(ctx, &bus.Hello{Who: bus.Principal{Kind: bus.Device, Name: id}}, nil)
		check(g, err)
		defer g.Release()
		grants[id] = g
	}
	setKind := func(kind string) {
		for id := range grants {
			check(cluster.Nodes["a"].PatchTwin(ctx, device.TwinChange{DeviceID: id, Body: fmt.Appendf(nil, `{"tags":{"kind":%q}}`, kind)}))
		}
	}
	allow := func(kind string) *rules.Stored {
		r, _, err := keepers["a"].Allow(ctx, rules.Rule{Subject: rules.Subject{Devices: "tags.kind = '" + kind + "'"}, Subscribe: []string{kind + "/{id}"}}, device.Audit{})
		check(r, err)
		return r
	}
	await := func(what string, lamp, plug bool) {
		t.Helper()
		for id, g := range grants {
			hubtest.Eventually(t, what, func() bool {
				return g.MayRead(&bus.Message{Topic: "lamp/" + id}) == lamp && g.MayRead(&bus.Message{Topic: "plug/" + id}) == plug
			})
		}
	}
	setKind("lamp")
	allow("lamp")
	await("the first rule", true, false)
	second := allow("plug")
	setKind("plug")
	await("a tag that changes while the query starts again", false, true)
	setKind("other")
	await("a tag that no rule selects", false, false)
	setKind("plug")
	await("the earlier tag", false, true)
	check(nil, keepers["a"].Revoke(ctx, second.ID, device.Audit{}))
	await("the end of the rule", false, false)
}
