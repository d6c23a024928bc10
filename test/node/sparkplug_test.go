package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
)

func TestSparkplugNamesSurviveALostStoreAndAnEdit(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	c.MQTT.Generic = true
	n := startHistoryNode(t, c, hub.Options{})
	publish := func(messageType string, payload []byte) {
		edge := n.Connect(wiretest.Hello{ID: "edge"})
		edge.Publish("spBv1.0/plant/"+messageType+"/line1", string(payload))
		edge.Leave()
	}
	apply := func(columns string) {
		n.Must("PUT", "/pipelines/p", `{"format":"sparkplug","query":"SELECT `+columns+` INTO metrics FROM devices WHERE messageType = 'NDATA'"}`)
	}
	var rows []string
	expect := func(row string) {
		t.Helper()
		var got []string
		rows = append(rows, row)
		hubtest.Eventually(t, "the row "+row, func() bool {
			got = nil
			for _, r := range n.Records("metrics") {
				got = append(got, string(r.Value))
			}
			return len(got) >= len(rows)
		})
		if !slices.Equal(got, rows) {
			t.Fatalf("the rows are %s, want %s", got, rows)
		}
	}
	n.Device("edge")
	apply("name, value")
	publish("NBIRTH", sp.Birth("temp", "rpm"))
	publish("NDATA", sp.Data(1, -1))
	expect(`{"name":"temp","value":-1}`)

	n.Stop()
	if err := os.Rename(filepath.Join(c.Data, "cores"), filepath.Join(t.TempDir(), "lost")); err != nil {
		t.Fatal(err)
	}
	keys := n.Keys
	n = startHistoryNode(t, c, hub.Options{})
	n.Keys = keys
	publish("NDATA", sp.Data(2, -2))
	expect(`{"name":"rpm","value":-2}`)

	apply("edgeNodeId, name")
	publish("NDATA", sp.Data(1, -3))
	expect(`{"edgeNodeId":"line1","name":"temp"}`)

	answer := n.Must("POST", "/sql", `{"query":"SELECT SUM(value) AS total FROM devices WHERE name = 'temp'","from":"1h","payload":{"format":"sparkplug"}}`)
	if !strings.Contains(answer, `{"total":-4}`) {
		t.Errorf("a query of the past gave %s", answer)
	}
}
