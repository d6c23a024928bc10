package actors_test

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

// Configurations and indexes that are made at one node reach the devices of all.
func TestConfigurationsAndIndexesReachDevicesOfAllNodes(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a, b := harnessAt(s.T, s.Nodes["a"]), harnessAt(s.T, s.Nodes["b"])
	for n := range 20 {
		a.put(n)
	}
	a.createIndex("tags.site")
	c, err := device.ParseConfiguration("c1", []byte(`{"targetCondition":"tags.site = 'a'","content":{"deviceContent":{"properties.desired.x":1}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := a.node.PutConfiguration(t.Context(), c, "", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	for _, h := range []*harness{a, b} {
		h.eventually("the configuration's use", func() bool {
			v, err := h.node.Configuration(t.Context(), "c1")
			return err == nil && v.Targeted == 10 && v.Applied == 10
		})
		h.eventually("the index", func() bool {
			list, err := h.node.Indexes(t.Context())
			return err == nil && len(list) == 1 && list[0].Ready
		})
		rows, ways, read := h.plan("SELECT deviceId FROM devices WHERE tags.site = 'b'")
		if rows != 10 || ways != "index[tags.site]" || read != 10 {
			t.Errorf("%d rows by %s, %d read", rows, ways, read)
		}
		if rows := h.ask("SELECT tags.site, COUNT() AS n, MAX(tags.n) AS m FROM devices GROUP BY tags.site", 9, nil); fmt.Sprint(rows) != `[{"site":"a","n":10,"m":18} {"site":"b","n":10,"m":19}]` {
			t.Errorf("groups: %s", rows)
		}
	}
}
