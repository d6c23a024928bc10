package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

// engineNode is a node with all features, for tests of the alarm engine.
type engineNode struct{ *wiretest.Client }

func startEngineNode(t *testing.T, c *config.Config) engineNode {
	t.Helper()
	return engineNode{startHistoryNode(t, c, hub.Options{}).Client}
}

// wantEvents waits until a rule has as many events as wanted, and compares them.
func (n engineNode) wantEvents(rule string, want ...string) {
	n.T.Helper()
	var got []string
	hubtest.Eventually(n.T, fmt.Sprint(rule, want), func() bool {
		got = nil
		for _, r := range n.Records(alarm.DefaultEventsTopic) {
			var e alarm.Event
			if err := json.Unmarshal(r.Value, &e); err != nil {
				n.T.Fatal(err)
			}
			if e.Rule == rule {
				got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", e.Key, e.State, e.Reason)))
			}
		}
		return len(got) >= len(want)
	})
	if !slices.Equal(got, want) {
		n.T.Fatalf("the events of %s are %q, want %q", rule, got, want)
	}
}

func (n engineNode) patchTwin(id, patch string) {
	n.T.Helper()
	n.Want(http.StatusOK, "PATCH", "/twins/"+id+wiretest.ServiceVersion, patch)
}

func TestAlarmsFollowTheRegistryAndTheTwinsAcrossARestart(t *testing.T) {
	c := historyConfig(t)
	n := startEngineNode(t, c)
	n.Device("a")
	n.Device("b")
	n.patchTwin("a", `{"tags":{"site":"milan"},"properties":{"desired":{"limit":30}}}`)
	n.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30"}`)
	n.Must("PUT", "/alarm-rules/over", `{"when":"t > $twin.properties.desired.limit","devices":"tags.site = 'milan'"}`)
	n.Message("a", `{"t":25}`)
	n.patchTwin("a", `{"properties":{"desired":{"limit":20}}}`)
	n.Message("b", `{"t":31}`)
	n.Message("a", `{"t":21}`)
	n.wantEvents("hot", "b raised")
	n.wantEvents("over", "a raised")
	n.Want(http.StatusPreconditionFailed, "DELETE", "/devices/b"+wiretest.ServiceVersion, "", "If-Match", `"c3RhbGU="`)
	n.Stop()

	n = startEngineNode(t, c)
	n.Must("POST", "/alarms/acknowledge", `{"rule":"hot","key":"b"}`)
	n.patchTwin("a", `{"tags":{"site":"rome"}}`)
	n.wantEvents("over", "a raised", "a cleared device-not-selected")
	etag := n.Want(http.StatusOK, "GET", "/devices/b"+wiretest.ServiceVersion, "").Member(t, "etag")
	n.Want(http.StatusNoContent, "DELETE", "/devices/b"+wiretest.ServiceVersion, "", "If-Match", fmt.Sprintf("%q", etag))
	n.wantEvents("hot", "b raised", "b acknowledged", "b cleared device-deleted")
}

func TestADeviceThatNeverSentIsSilent(t *testing.T) {
	n := startEngineNode(t, historyConfig(t))
	n.Device("old")
	n.Must("PUT", "/alarm-rules/silent", `{"silent":"1s"}`)
	n.wantEvents("silent", "old raised")
	n.Device("new")
	n.wantEvents("silent", "old raised", "new raised")
	if got := n.Metric("gemello_alarms_active", `rule="silent"`, `severity="warning"`); got < 1 {
		t.Errorf("the metric counts %v active alarms", got)
	}
	n.Must("DELETE", "/alarm-rules/silent", "")
	n.wantEvents("silent", "old raised", "new raised", "new cleared rule-deleted", "old cleared rule-deleted")
}

func TestAClusterRunsAlarmsOnOneNodeAndAnswersOnAll(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	var nodes []engineNode
	for _, name := range []string{"a", "b"} {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen = name, "127.0.0.1:0"
		nodes = append(nodes, startEngineNode(t, c))
	}
	want := []string{}
	nodes[0].Must("PUT", "/alarm-rules/hot", `{"when":"t > 30"}`)
	for i, n := range nodes { // one of them has to ask the other
		id := fmt.Sprint("d", i)
		n.Device(id)
		n.Message(id, `{"t":31}`)
		want = append(want, id+" raised")
		n.wantEvents("hot", want...)
		n.Must("POST", "/alarms/acknowledge", fmt.Sprintf(`{"rule":"hot","key":%q}`, id))
		want = append(want, id+" acknowledged")
		if page := wiretest.AnswerOf[struct{ Total int }](n.Node, "GET", "/alarms?acknowledged=true", ""); page.Total != i+1 {
			t.Errorf("node %d lists %d acknowledged alarms, want %d", i, page.Total, i+1)
		}
	}
	owner := -1
	hubtest.Eventually(t, "one node that counts the alarms", func() bool {
		a, b := nodes[0].Metric("gemello_alarms_active"), nodes[1].Metric("gemello_alarms_active")
		owner = slices.Index([]float64{a, b}, 2)
		return owner >= 0 && a+b == 2
	})

	nodes[owner].Stop()
	left := nodes[1-owner]
	left.Message("d0", `{"t":32}`)
	left.Message("d1", `{"t":20}`)
	left.wantEvents("hot", append(want, "d1 cleared")...)
	if page := wiretest.AnswerOf[struct{ Alarms []alarm.Alarm }](left.Node, "GET", "/alarms", ""); len(page.Alarms) != 1 || !page.Alarms[0].Acknowledged {
		t.Errorf("after the failover, the alarms are %+v", page.Alarms)
	}
}

func TestAnAlarmEndsWhenTheLastDeviceLeavesItsKey(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	c := historyConfig(t)
	n := startEngineNode(t, c)
	for id, site := range map[string]string{"a": "milan", "b": "Milan", "c": "turin", "gateway": "turin"} {
		n.Device(id)
		n.patchTwin(id, fmt.Sprintf(`{"tags":{"site":%q}}`, site))
	}
	n.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30","key":"LOWER($twin.tags.site)","devices":"deviceId != 'gateway'"}`)
	n.Must("PUT", "/alarm-rules/silent", `{"silent":"1s","key":"NULLIF(LOWER($twin.tags.site), 'turin')"}`)
	for _, other := range []string{"deviceId", "t"} {
		got := n.Must("PUT", "/alarm-rules/"+strings.ToLower(other), `{"when":"t > 40","key":"CONCAT($twin.tags.site, `+other+`)"}`)
		if !strings.Contains(got, "stays active under its old key") {
			t.Errorf("a key with %s gives %s", other, got)
		}
	}
	n.Message("a", `{"t":31}`)
	n.Message("b", `{"t":41}`)
	n.Message("c", `{"t":31}`)
	n.wantEvents("silent", "milan raised")
	n.Stop()

	n = startEngineNode(t, c)
	n.patchTwin("a", `{"tags":{"site":"rome"}}`)
	n.patchTwin("c", `{"tags":{"site":"rome"}}`)
	events := []string{"milan raised", "turin raised", "turin cleared device-not-selected"}
	n.wantEvents("hot", events...)
	n.wantEvents("deviceid", "Milanb raised")
	n.wantEvents("t", "Milan41 raised")
	n.Want(http.StatusNoContent, "DELETE", "/devices/b"+wiretest.ServiceVersion, "", "If-Match", "*")
	n.wantEvents("hot", append(events, "milan cleared device-not-selected")...)
	n.wantEvents("silent", "milan raised", "milan cleared device-not-selected")
}
