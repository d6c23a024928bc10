package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

// importOf returns a request with the readings {"old":from} to {"old":to-1} of the device d, one on each day.
func importOf(from, to int) string {
	var readings []string
	for i := from; i < to; i++ {
		readings = append(readings, fmt.Sprintf(`{"deviceId":"d","time":%q,"body":{"old":%d}}`, time.Date(2020, 1, 1+i, 0, 0, 0, 0, time.UTC).Format(time.RFC3339), i))
	}
	return `{"name":"old.csv","readings":[` + strings.Join(readings, ",") + "]}"
}

func (n historyNode) wantImport(from, to int, added int64) {
	n.T.Helper()
	if got := wiretest.AnswerOf[editapi.Imported](n.Node, "POST", "/history/import", importOf(from, to)); got.Added != added || got.Skipped != int64(to-from)-added || got.Warnings != nil {
		n.T.Fatalf("the import gives %+v, want %d added", got, added)
	}
}

// wantCounts checks how many messages and imported readings a query finds.
func (n historyNode) wantCounts(messages, imported int) {
	n.T.Helper()
	answer := wiretest.AnswerOf[struct{ Rows []struct{ N, Old int } }](n.Node, "POST", "/sql", `{"query":"SELECT COUNT(n) AS n, COUNT(old) AS old FROM devices","from":"start"}`)
	if got := append(answer.Rows, struct{ N, Old int }{})[0]; got.N != messages || got.Old != imported {
		n.T.Fatalf("a query finds %+v, want %d messages and %d imported readings", got, messages, imported)
	}
}

func (n historyNode) awaitEdits() {
	hubtest.Eventually(n.T, "the gate of imports", func() bool {
		status, _ := n.Admin("DELETE", "/devices/nobody/history", "")
		return status == http.StatusOK
	})
}

func TestImportsAndDeletionsWorkThroughEveryNodeOfACluster(t *testing.T) {
	t.Parallel()
	address, shared := logtest.Serve(t, logtest.Options{}).Addr(), t.TempDir()
	start := func(name string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.History.Location = name, "127.0.0.1:0", shared
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a"), start("b")
	a.awaitEdits()
	b.awaitEdits()
	a.Device("d")
	a.send(0, 3)
	a.wantImport(0, 2, 2)
	b.wantImport(0, 4, 2)
	a.wantImport(0, 4, 0)
	for _, n := range []historyNode{a, b} {
		var added editapi.Imported
		hubtest.Eventually(t, "the gate of raw imports", func() bool {
			status, answer := n.Admin("POST", "/history/import", `{"raw":true,`+importOf(4, 6)[1:])
			return status == http.StatusOK && json.Unmarshal([]byte(answer), &added) == nil
		})
		if got := wiretest.AnswerOf[editapi.Undone](n.Node, "DELETE", "/history/imports/"+added.Import.ID, ""); got.Removed != 2 {
			t.Errorf("undoing the import gives %+v", got)
		}
	}
	b.wantCounts(3, 4)
	if _, latest := b.Admin("GET", "/devices/d/latest", ""); strings.Contains(latest, "old") {
		t.Errorf("the import has reached the latest values: %s", latest)
	}

	// The range is settled, so the result would stay in the cache for minutes.
	const panel = `{"name":"p","panels":[{"title":"t","kind":"table","sql":"SELECT old AS found FROM devices"}]}`
	if status, answer := b.Admin("PUT", "/dashboards/p", panel); status >= 300 {
		t.Fatal(status, answer)
	}
	shown := func() (rows int) {
		hubtest.Eventually(t, "the panel's result", func() bool {
			status, answer := b.Admin("POST", "/dashboards/p/data", `{"from":"2020-01-01","to":"2021-01-01"}`)
			if status != http.StatusOK {
				t.Fatal(status, answer)
			}
			rows = strings.Count(answer, "[1]") + strings.Count(answer, `"found":1`)
			return strings.Contains(answer, `"columns"`)
		})
		return rows
	}
	if shown() != 1 {
		t.Fatal("the panel lacks the imported reading")
	}

	a.flush()
	a.send(3, 5)
	if got := wiretest.AnswerOf[editapi.Deleted](a.Node, "DELETE", "/devices/d/history", ""); !got.Registered {
		t.Errorf("the deletion gives %+v", got)
	}
	if shown() != 0 {
		t.Error("the panel still shows the deleted reading")
	}
	b.wantCounts(0, 0)
	if _, latest := b.Admin("GET", "/devices/d/latest", ""); strings.Contains(latest, `"n"`) {
		t.Errorf("the latest values are still there: %s", latest)
	}
	b.send(5, 6)
	b.wantImport(1, 2, 1)
	a.wantCounts(1, 1)
	if shown() != 1 {
		t.Error("the panel lacks the reading that was imported again")
	}

	a.Admin("DELETE", "/devices/d", "")
	if got := wiretest.AnswerOf[editapi.Deleted](b.Node, "DELETE", "/devices/d/history", ""); got.Registered {
		t.Errorf("the deletion of a deleted device gives %+v", got)
	}
	a.wantCounts(0, 0)
	if s := wiretest.AnswerOf[struct{ Bytes int }](a.Node, "POST", "/history/flush?merge=true", ""); s.Bytes != 0 {
		t.Errorf("the history still has %d bytes", s.Bytes)
	}
	_, trail := a.Admin("GET", "/audit", "")
	for _, want := range []string{`"action":"import"`, `readings of d, 2020-01-01 to 2020-01-04 (4 from \"old.csv\")`, `"object":"devices/d/history"`} {
		if !strings.Contains(trail, want) {
			t.Errorf("the audit trail lacks %s: %s", want, trail)
		}
	}
}

func TestWithoutAHistoryADeletionHidesTheLogAndAnImportIsRefused(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	c.History.Location = config.HistoryOff
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.send(0, 3)
	wiretest.AnswerOf[editapi.Deleted](n.Node, "DELETE", "/devices/d/history", "")
	n.send(3, 4)
	n.wantCounts(1, 0)
	for request, want := range map[string]string{
		importOf(0, 1):                       "history.location is off",
		importOf(0, editapi.MaxImportDays+1): "send several requests",
		importOf(50_000, 50_001):             "reading 1: the time 2156-11-23T00:00:00Z is in the future",
		`{"readings":[{"deviceId":"d"}]}`:    "the time is missing",
		`{"readings":[{"deviceId":"a/b"}]}`:  "reading 1",
		`{"id":"a/b","readings":[{}]}`:       "lowercase letters",
		`{"readings":[]}`:                    "no readings",
		strings.Replace(importOf(0, 1), `"body"`, `"encoding":"base64","body"`, 1): "not a string",
	} {
		n.wantRefusal(n.Secret, "POST", "/history/import", request, http.StatusBadRequest, want)
	}
	n.Stop()

	c.History.Location = t.TempDir() // the deleted messages are still in the log, but reach no file
	if s := startHistoryNode(t, c, hub.Options{}).flush(); s.Sources[0].Rows != 1 {
		t.Errorf("the status is %+v", s)
	}
}

func TestALimitedUserSeesOnlyTheImportsOfThePresentDevice(t *testing.T) {
	t.Parallel()
	r := newPastRig(t, "null")
	const kept = `{"deviceId":"a","time":"2020-01-01T00:00:01Z","body":{"n":30}}`
	r.Must("POST", "/history/import", `{"readings":[{"deviceId":"a","time":"2020-01-01T00:00:00Z","body":{"n":500,"secret":1}},`+kept+`]}`)
	r.Admin("DELETE", "/devices/a", "")
	r.Device("a")
	r.Must("PATCH", "/twins/a", `{"tags":{"site":"milan"}}`)
	r.Message("a", `{"n":1}`)
	r.Must("POST", "/history/import", `{"id":"i","readings":[`+kept+`,{"deviceId":"secret-1","time":"2020-01-01T00:00:02Z","body":{"n":2}},`+
		`{"deviceId":"a","time":"2020-01-01T00:00:02Z","body":{"n":3}}]}`)
	r.want("GET", "/devices/a/history?from=start", "", `{"n":1}`, `{"n":3}`, `{"n":30}`)
	r.want("POST", "/sql", `{"query":"SELECT *, PartitionId AS p FROM devices","from":"start"}`, `"n":1`, `"n":30`, `"p":-1`)
	r.want("POST", "/sql", `{"query":"SELECT SUM(n) AS n FROM devices","from":"start"}`, `{"n":34}`)
	r.wantRefusal(r.secret, "GET", "/history/imports", "", http.StatusForbidden, "")
	r.wantRefusal(r.secret, "DELETE", "/history/imports/i", "", http.StatusForbidden, "")
	r.wantRefusal(r.secret, "DELETE", "/devices/a/history", "", http.StatusForbidden, "")
}
