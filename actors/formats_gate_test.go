package actors_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestNewPayloadFormatsWaitForTheUpgrade(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t)
	h := &harness{t: t, log: s.Log}
	h.putSetting(settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)}) // as a release names a hub
	dir := t.TempDir()
	s.Announce = func(m *peers.Member) { m.MQTT = false }
	node := s.Start("a", dir)
	d := pipeline.Default()
	d.Name, d.Query = "p", "SELECT * INTO o FROM devices"
	for _, d.Format = range []pipeline.Format{pipeline.Protobuf, pipeline.Sparkplug, pipeline.Bytes, pipeline.Influx} {
		err := node.ApplyPipelines(t.Context(), device.Audit{}, d)
		if !errors.Is(err, pipeline.ErrDefinition) || !strings.Contains(err.Error(), "until all nodes are upgraded") {
			t.Errorf("the format %s while a node runs an earlier build: %v", d.Format, err)
		}
	}
	s.Stop("a")
	s.Announce = nil
	node = s.Start("a", dir)
	h.waitFor("the end of the upgrade", func() bool { return node.ApplyPipelines(t.Context(), device.Audit{}, d) == nil })
}
