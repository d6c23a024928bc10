package node

import (
	"crypto/rand"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/cutnet"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestRemediesWorkOnAFullDiskAndAreAudited(t *testing.T) {
	slowInParallel(t)
	free := filepath.Join(t.TempDir(), "free")
	c := historyConfig(t)
	c.Log.Partitions = 1 // so that the audit records share a partition with a refused record
	n := startHistoryNode(t, c, hub.Options{FreeFile: free})
	n.Device("d")
	n.Must("PUT", "/topics/orders", "{}")
	n.Must("PUT", "/pipelines/copy", `{"query":"SELECT * INTO copies FROM devices"}`)
	n.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30"}`)
	n.Message("d", `{"t":31}`)
	hasAlarm := func() bool { return strings.Contains(n.Must("GET", "/alarms", ""), `"rule":"hot"`) }
	hubtest.Eventually(t, "the alarm", hasAlarm)
	n.Message("d", `{"t":32}`)
	if err := wholefile.Write(free, []byte("50000000"), 0o600); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "a refused record", func() bool {
		status, _ := n.Admin("PUT", "/devices/"+rand.Text(), "{}")
		return status == http.StatusServiceUnavailable
	})
	if !hasAlarm() {
		t.Error("the alarm is not listed")
	}
	n.Must("PATCH", "/topics/orders", `{"retention":"1h"}`)
	n.Must("DELETE", "/pipelines/copy", "")
	n.Must("DELETE", "/topics/orders", "")
	audit := n.Must("GET", "/audit", "")
	if strings.Count(audit, `"topics/orders"`) != 3 || strings.Count(audit, `"pipelines/copy"`) != 2 {
		t.Errorf("the audit trail is %s", audit)
	}
	if err := os.Remove(free); err != nil {
		t.Fatal(err)
	}
}

func TestANodeReportsWhatTheSizeLimitOfASeparateLogDeletes(t *testing.T) {
	slowInParallel(t)
	log, err := logserver.Start(t.Context(), logserver.Options{Dir: t.TempDir(), TrustUnknownOwners: true, RetentionBytes: 4 << 20, Housekeeping: 100 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	n := startHistoryNode(t, historyConfig(t, log.Addr()), hub.Options{})
	n.Device("d")
	var noise strings.Builder
	for range 8000 {
		noise.WriteString(rand.Text())
	}
	for range 24 { // the device log and the events each exceed the limit
		n.Message("d", `{"noise":"`+noise.String()+`"}`)
		// A separate log deletes unread records too. This answer shows that the node has read the message.
		n.Must("PATCH", "/twins/d", `{"tags":{"read":true}}`)
	}
	hubtest.Eventually(t, "the report", func() bool {
		return strings.Contains(n.Must("GET", "/health", ""), "cut short: gemello.device-log, gemello.events")
	})
	if c := n.Component("retention"); c.State != api.Degraded {
		t.Errorf("the component is %+v", c)
	}
	for topic, want := range map[string]bool{"gemello.events": true, "gemello.late": false} {
		if shown := n.Must("GET", "/topics/"+topic, ""); strings.Contains(shown, "cut short") != want {
			t.Errorf("%s is shown as %s", topic, shown)
		}
	}
}

func TestRequestsNameAFrozenLog(t *testing.T) {
	slowInParallel(t)
	const cause = "the log is not responding"
	cuts := filepath.Join(t.TempDir(), "cuts")
	network, err := cutnet.New(t.Context(), cuts)
	if err != nil {
		t.Fatal(err)
	}
	c := historyConfig(t, logtest.Serve(t, logtest.Options{}).Addr())
	c.Listeners.Postgres = "127.0.0.1:0"
	n := startHistoryNode(t, c, hub.Options{Cuts: network})
	n.Device("d")
	tool := mustConnectTool(n.Node, "a-viewer", n.createUser("viewer"))
	if err := wholefile.Write(cuts, []byte("to log\nfrom log\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the outage", func() bool { return n.Component("log").State == api.Unavailable })
	var requests sync.WaitGroup
	for _, r := range [][3]string{
		{"GET", "/types"}, {"GET", "/topics"}, {"GET", "/devices/d/history"}, {"PUT", "/devices/e", "{}"},
		{"POST", "/sql", `{"query":"SELECT COUNT(*) AS n FROM devices"}`}, {"POST", "/sql", `{"query":"SELECT * FROM twins"}`},
	} {
		requests.Go(func() {
			if status, answer := n.Admin(r[0], r[1], r[2]); status != http.StatusServiceUnavailable || !strings.Contains(answer, cause) {
				t.Errorf("%v: %d %s", r, status, answer)
			}
		})
	}
	for query, want := range map[string]string{"SELECT * FROM devices": cause, "SELECT 1": "[[1]]"} {
		if got := tool.ask(query); !strings.Contains(got, want) {
			t.Errorf("%s gives %s, want %s", query, got, want)
		}
	}
	requests.Wait()
	n.Must("GET", "/status", "")
	if err := os.Remove(cuts); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the end of the outage", func() bool { return strings.Contains(tool.ask("SELECT count(*) FROM devices"), "[[0]]") })
}
