package actors_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Any node tells of a pipeline what its cores in all processes say.
func TestAnyNodeTellsOfPipelinesInAllProcesses(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a := harnessAt(s.T, s.Nodes["a"])
	var err error
	if a.log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Addr}}); err != nil {
		t.Fatal(err)
	}
	defer a.log.Close()
	topics := []eventlog.TopicSpec{{Name: "tele", Partitions: 6}, {Name: "narrow", Partitions: 6, MaxMessageBytes: 10}}
	if err := a.log.EnsureTopics(t.Context(), topics...); err != nil {
		t.Fatal(err)
	}
	const query = "SELECT deviceId, System.Timestamp() AS until, COUNT(*) AS n INTO %s FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)"
	for _, name := range []string{"sums", "narrow"} {
		d := pipelines.Definition{Name: name, Query: fmt.Sprintf(query, name), Late: 3600 * windows.Second, Early: pipelines.DefaultEarly}
		if err := a.node.ApplyPipelines(t.Context(), device.Audit{}, d); err != nil {
			t.Fatal(err)
		}
	}
	is := func(name, state string, records int64) {
		t.Helper()
		for node, n := range s.Nodes {
			var last streams.Status
			harnessAt(s.T, n).eventually(name+" "+state+" at "+node, func() bool {
				st, _, err := n.Pipeline(t.Context(), name)
				last = st
				in := int64(0)
				for i := range st.Partitions {
					in += st.Partitions[i].Figures.In
				}
				return err == nil && st.State == state && (in == records || records < 0) && len(st.Partitions) == 6
			})
			if state == "suspended" && !strings.Contains(last.Cause, "narrow") {
				t.Errorf("%s at %s: cause %q", name, node, last.Cause)
			}
		}
	}
	is("sums", "running", 0)
	is("narrow", "running", 0)
	start := recentPast()
	send := func(second int) {
		rows := make([]map[string]any, 30)
		for i := range rows {
			rows[i] = map[string]any{"deviceId": fmt.Sprintf("d%d", i), "t": start.Add(time.Duration(second) * time.Second).Format(time.RFC3339)}
		}
		a.produce("tele", rows...)
	}
	send(1)
	is("sums", "running", 30)
	why := func(n *actors.Node, end int, what ...string) {
		t.Helper()
		for i := range 30 {
			w, err := n.Why(t.Context(), "sums", fmt.Sprintf("d%d", i), start.Add(time.Duration(end)*time.Second))
			for _, part := range what {
				if err != nil || !strings.Contains(w.Text, part) {
					t.Fatalf("d%d: %s, %v; want %s", i, w.Text, err, part)
				}
			}
		}
	}
	for _, n := range s.Nodes {
		why(n, 10, "The window is open")
	}
	send(40)
	is("sums", "running", 60)
	is("narrow", "suspended", 30)
	a.rows("sums", 30)
	for _, n := range s.Nodes {
		why(n, 10, "The window produced a row from 1 record: topic sums,", "The window has closed")
	}
	s.Stop("b")
	is("sums", "running", -1) // its new cores count from zero
	send(80)
	a.rows("sums", 60)
}
