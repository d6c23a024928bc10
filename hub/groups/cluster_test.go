package groups

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/share"
)

func TestAGroupSpansTheNodesOfACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	cluster := hubtest.NewCluster(t, "a", "b")
	a, b, ctx := cluster.Nodes["a"], cluster.Nodes["b"], t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ids := []string{"d0", "d1", "d2", "d3", "d4", "d5", "d6", "d7"}
	for _, id := range ids {
		cluster.Put(a, id)
		check(a.PutIdentity(ctx, device.Change{Wanted: device.Identity{DeviceID: id, ModuleID: "m", Auth: device.Auth{Type: device.AuthCA}}}))
	}
	g, err := group.Parse("tags.site = 'milan'")
	check(g, err)
	f := New(Options{Devices: b, Follow: func(ctx context.Context, q *query.Query, place, rows *share.Lease) (LiveQuery, error) {
		return b.FollowWithin(ctx, q, place, rows)
	}})
	defer f.Close()
	members, err := f.Watch(ctx, g)
	check(members, err)
	defer members.Close()
	modules, err := query.Parse("SELECT deviceId FROM devices.modules")
	check(modules, err)
	modules.Owner = g.Condition().Where

	for round, want := range [][]string{ids[:5], ids[3:], ids[1:7]} {
		if round == 2 {
			cluster.Stop("a")
			cluster.Settle()
			a = b
		}
		for _, id := range ids {
			site := map[bool]string{true: "milan", false: "rome"}[slices.Contains(want, id)]
			check(a.PatchTwin(ctx, device.TwinChange{DeviceID: id, Body: fmt.Appendf(nil, `{"tags":{"site":%q}}`, site)}))
		}
		hubtest.Eventually(t, fmt.Sprint("the members ", want), func() bool { return slices.Equal(slices.Collect(members.All()), want) })
		entries, err := b.IdentitiesWhere(ctx, g.Condition().Where, "", 100)
		check(entries, err)
		counts, err := b.StatisticsWhere(ctx, g.Condition().Where)
		check(counts, err)
		page, err := b.Query(ctx, modules, query.Cursor{}, 100)
		check(page, err)
		if len(entries) != len(want) || entries[0].Identity.DeviceID != want[0] || counts.Total != int64(len(want)) || len(page.Rows) != len(want) {
			t.Errorf("%v: %d entries, a count of %d, and %d modules", want, len(entries), counts.Total, len(page.Rows))
		}
	}
}
