package demo

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestDemoIsLoopbackOnlyAndBringsAPipeline(t *testing.T) {
	c := config.Default()
	if err := Configure(c, Window); err != nil {
		t.Fatal(err)
	}
	if len(c.Pipelines) != 3 || c.Pipelines[0].Name != demoPipeline || c.Pipelines[1].Name != demoSitePipeline {
		t.Errorf("pipelines %+v", c.Pipelines)
	}
	if len(c.Alarms) != 1 || c.Alarms[0].Description == "" {
		t.Errorf("alarm rules %+v", c.Alarms)
	}
	if err := c.Validate(); err != nil {
		t.Errorf("the sample pipeline: %v", err)
	}
	if c.Limits.Connections != demoConnections {
		t.Errorf("a demo for %d connections", c.Limits.Connections)
	}
	if c.Logging.Level != "warn" {
		t.Errorf("log lines of level %s among the results", c.Logging.Level)
	}
	if !c.Routing.PrivateWebhooks {
		t.Error("the demo cannot post to a local webhook")
	}
	mine := config.Default()
	p := pipeline.Default()
	p.Name, p.Query = "mine", "SELECT deviceId INTO x FROM devices"
	mine.Pipelines = []pipeline.Definition{p}
	if err := Configure(mine, Window); err != nil || len(mine.Pipelines) != 1 || mine.Pipelines[0].Name != "mine" {
		t.Errorf("pipelines %+v, %v", mine.Pipelines, err)
	}
}

func TestDemoSaysWhatToTypeWithRealPortsAndPaths(t *testing.T) {
	var out bytes.Buffer
	printDemo(&out, &datadir.RunInfo{
		Admin: "http://127.0.0.1:17080", TokenFile: "/tmp/my demo/admin.token",
		Kafka: []string{"127.0.0.1:19092"}, Ports: map[string]int{"mqtts": 18883, "https": 1443},
		Listen: map[string][]string{"postgres": {"127.0.0.1:15432"}},
	}, "gemello")
	for _, part := range []string{
		"gemello tail temperature --values --data '/tmp/my demo'\n", "gemello pipeline explain temperature --data '/tmp/my demo'\n",
		"gemello device create mine", "gemello connection-string --device mine", "gemello trust", "gemello alarm list --all",
		"http://127.0.0.1:17080/metrics", "127.0.0.1:19092", "18883", "1443",
		"gemello user create analyst --role viewer", "psql -h 127.0.0.1 -p 15432 -U analyst",
	} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("no %q in\n%s", part, out.String())
		}
	}
}

func TestDemoShowsTheFirstRowsOfEachWindow(t *testing.T) {
	var out bytes.Buffer
	table := &demoTable{out: &out}
	for _, end := range []string{"10", "15"} {
		for d := range demoRows + 3 {
			line := fmt.Sprintf(`{"topic":"temperature","offset":1,"value":{"deviceId":"d%d","windowEnd":"%s"}}`, d, end)
			if err := table.add([]byte(line)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := table.add([]byte(`{"value":"not of the demo"}`)); err != nil {
		t.Error(err)
	}
	var want strings.Builder
	for _, end := range []string{"10", "15"} {
		for d := range demoRows {
			fmt.Fprintf(&want, "{\"deviceId\":\"d%d\",\"windowEnd\":\"%s\"}\n", d, end)
		}
		want.WriteString("… and the other devices of this window\n")
	}
	if out.String() != want.String() {
		t.Errorf("printed\n%s\nwant\n%s", out.String(), want.String())
	}
}

func TestTheReadmePrintsTheQueryOfTheDemo(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	if query, _ := os.ReadFile("../../../examples/demo/pipelines/temperature-by-site.sql"); !bytes.Contains(query, []byte(Window)) || !bytes.Contains(readme, query) {
		t.Errorf("README.md does not contain the demo's query:\n%s", query)
	}
}
