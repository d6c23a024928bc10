package node

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/logtest"
)

// followPresent starts a live query, and returns a function that waits for an event with some texts.
func (n historyNode) followPresent(query string) func(texts ...string) {
	ctx, cancel := context.WithTimeout(n.T.Context(), 2*time.Minute)
	n.T.Cleanup(cancel)
	request, _ := http.NewRequestWithContext(ctx, "POST", n.Info.Admin+"/api/v1/query", strings.NewReader(fmt.Sprintf(`{"query":%q,"present":true}`, query)))
	request.Header = http.Header{"Authorization": {"Bearer " + n.Secret}, "Accept": {"text/event-stream"}, "Content-Type": {"application/json"}}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		n.T.Fatal(err)
	}
	n.T.Cleanup(func() { _ = response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return func(texts ...string) {
		n.T.Helper()
		for len(texts) > 0 {
			if !lines.Scan() {
				n.T.Fatalf("no event has %s", texts)
			}
			texts = slices.DeleteFunc(texts, func(text string) bool { return strings.Contains(lines.Text(), text) })
		}
	}
}

func TestEveryNodeShowsThePresentStateOfAField(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen = name, "127.0.0.1:0"
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a"), start("b")
	const freezer = "devices: STARTSWITH(deviceId, 'f')\ndrivers: [{time: at}]\nfields: {power: boolean, t: {type: number, min: -50, stale_after: %s}}"
	ids := []string{"f1", "f2", "f3"}
	for _, id := range ids {
		a.Device(id)
	}
	hubtest.Eventually(t, "the first value", func() bool {
		a.Message("f1", `{"POWER":"ON"}`)
		return strings.Contains(a.Must("GET", "/devices/f1/latest", ""), "POWER")
	})
	a.applyType("freezer", fmt.Sprintf(freezer, "1d"))
	b.await("GET", "/types", "", "freezer")
	hubtest.Eventually(t, "one name", func() bool {
		a.Message("f1", `{"POWER":"OFF"}`)
		return !strings.Contains(a.Must("GET", "/devices/f1/latest", ""), "POWER")
	})
	b.await("POST", "/query", `{"query":"SELECT deviceId FROM devices WHERE latest.POWER = false"}`, `[{"deviceId":"f1"}]`)

	at := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	measured := `"time":"` + at.Format("2006-01-02T15:04:05") + `Z"`
	a.Message("f1", fmt.Sprintf(`{"at":%d,"t":-20}`, at.Unix()))
	a.Message("f2", fmt.Sprintf(`{"at":%d,"t":-10}`, at.Unix()))
	a.Message("f3", `{"t":null}`)
	var feeds []func(...string)
	for _, n := range []historyNode{a, b} { // each device's partition is on another node for one of them
		n.await("GET", "/devices/f3/latest", "", `"value":null,"time":null,"state":"unfit"`)
		n.await("POST", "/query", `{"query":"SELECT COUNT() AS n FROM devices WHERE latest.t < 0"}`, `"n":2`)
		feeds = append(feeds, n.followPresent("SELECT deviceId, latest.t FROM devices"))
		feeds[len(feeds)-1](`"t":-20.0,"$present":{"t":{` + measured + `,"staleAfter":86400}}`)
	}
	a.Message("f1", `{"t":-127}`)
	for _, await := range feeds {
		await(`"t":-20.0,"$present":{"t":{` + measured + `,"state":"unfit"`)
	}
	a.applyType("freezer", fmt.Sprintf(freezer, "15m"))
	for _, await := range feeds {
		await(`"t":-10.0,"$present":{"t":{` + measured + `,"state":"stale","staleAfter":900}}`)
	}
	b.await("GET", "/devices/f2/latest", "", measured+`,"state":"stale","staleAfter":900`)
	b.await("POST", "/query", `{"query":"SELECT COUNT() AS n FROM devices WHERE IS_DEFINED(latest.$unfit)"}`, `[{"n":2}]`)
	if rows := b.Must("POST", "/query", `{"query":"SELECT latest.t FROM devices"}`); strings.Contains(rows, "$present") {
		t.Errorf("a query that did not ask has %s", rows)
	}

	b.Must("PUT", "/dashboards/plant", `{"panels":[{"kind":"number","devices":"SELECT AVG(latest.t) AS t FROM devices"}]}`)
	b.await("POST", "/dashboards/plant/data", "{}", `"columns":["t"],"rows":[{"t":-15,"$present"`, "t is unfit for 2 of", "t is stale for 1 of", `"received":"`+at.Format(time.RFC3339))

	a.Message("f1", `{"t":-19}`)
	b.await("POST", "/query", `{"query":"SELECT deviceId FROM devices WHERE IS_DEFINED(latest.$unfit)"}`, `[{"deviceId":"f3"}]`)
}

func TestAnUnfitMarkEndsWithItsField(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := startHistoryNode(t, historyConfig(t, logtest.Serve(t, logtest.Options{}).Addr()), hub.Options{})
	n.Device("f1")
	sendUntil := func(body, unfit string) {
		hubtest.Eventually(t, "the unfit fields "+unfit, func() bool {
			n.Message("f1", body)
			var rows []struct{ Unfit map[string]string }
			_ = json.Unmarshal([]byte(n.Must("POST", "/query", `{"query":"SELECT deviceId, latest.$unfit AS unfit FROM devices"}`)), &rows)
			return len(rows) == 1 && fmt.Sprint(slices.Sorted(maps.Keys(rows[0].Unfit))) == unfit
		})
	}
	n.applyType("freezer", "devices: '*'\nfields: {a: number, b: number}")
	sendUntil(`{"a":null,"b":null}`, "[a b]")
	n.applyType("freezer", "devices: '*'\nfields: {b: number, c: number}")
	sendUntil(`{"c":1}`, "[b]")
	n.Must("DELETE", "/types/freezer", "")
	sendUntil("no JSON", "[]")
}
