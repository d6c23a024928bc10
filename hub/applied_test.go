package hub

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// shownBy returns the pipelines and routes of a node in short.
func shownBy(n *wiretest.Node) string {
	n.T.Helper()
	var p struct{ Pipelines []pipelineapi.Pipeline }
	var r api.RoutingStatus
	for path, v := range map[string]any{"/pipelines": &p, "/routing": &r} {
		if err := json.Unmarshal([]byte(n.Must("GET", path, "")), v); err != nil {
			n.T.Fatal(err)
		}
	}
	var b strings.Builder
	for _, x := range p.Pipelines {
		fmt.Fprintf(&b, "%s late %s ", x.Name, x.Late)
	}
	for _, x := range r.Routes {
		fmt.Fprintf(&b, "%s if %s ", x.Name, x.Condition)
	}
	return strings.TrimSpace(b.String())
}

func TestANodeOfSeveralAppliesItsConfigurationWhenItHasChanged(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, alone := range []bool{false, true} {
		cfg := wiretest.Config(t.TempDir())
		if !alone {
			cfg.Log.Kafka, cfg.Cluster.Listen = []string{sharedLog(t)}, "127.0.0.1:0"
		}
		late := func(seconds int) {
			d := pipeline.Default()
			d.Name, d.Late = "p", windows.Tick(seconds)*windows.Second
			d.Query = "SELECT deviceId, COUNT(*) AS n INTO p FROM devices GROUP BY deviceId, TumblingWindow(second, 1)"
			cfg.Pipelines = []pipeline.Definition{d}
		}
		late(1)
		cfg.Routes = []config.RouteConfig{{Name: "r", Condition: "a = '1'", Endpoints: []string{"events"}, Enabled: true}}
		start := func(what, want string) *wiretest.Node {
			t.Helper()
			n := startTestNode(t, Options{Config: cfg})
			if got := shownBy(n); got != want {
				t.Errorf("alone %v, %s: %s, want %s", alone, what, got, want)
			}
			return n
		}
		n := start("first start", "p late 1s r if a = '1'")
		n.Must("PUT", "/pipelines/p", `{"query":"SELECT deviceId, COUNT(*) AS n INTO p FROM devices GROUP BY deviceId, TumblingWindow(second, 1)","late":"2s"}`)
		n.Must("PATCH", "/routing", `{"routes":[{"name":"R","condition":"a = '2'","endpoints":["events"]}]}`)
		n.Stop()
		if alone {
			start("the old configuration", "p late 1s r if a = '1'").Stop()
			continue
		}
		n = start("the old configuration", "p late 2s R if a = '2'")
		n.Must("DELETE", "/pipelines/p", "")
		n.Stop()
		start("a pipeline that the hub lacks", "p late 1s R if a = '2'").Stop()
		late(3)
		start("a new pipeline", "p late 3s R if a = '2'").Stop()
		cfg.Routes[0].Condition = "a = '3'"
		start("a new route", "p late 3s r if a = '3'").Stop()
	}
}

func TestDamageToWhatWasAppliedIsNamed(t *testing.T) {
	t.Parallel()
	cfg := wiretest.Config(t.TempDir())
	startTestNode(t, Options{Config: cfg}).Stop()
	for _, text := range []string{"{", "null"} {
		if err := os.WriteFile(filepath.Join(cfg.Data, appliedFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		configtest.WantUsage(t, Serve(t.Context(), Options{Config: cfg}), appliedFile, "remove the file")
	}
}
