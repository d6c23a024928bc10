package devicecmd_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// explain returns how a query was answered.
func explain(t *testing.T, n *cmdtest.Node, text string) (way string, read, returned int) {
	t.Helper()
	var plan struct {
		Plan []struct {
			Access   string
			Indexes  []string
			RowsRead int
		}
		RowsReturned, Pages int
	}
	if err := json.Unmarshal([]byte(n.Must(t, "query", "--explain", "--json", "--page-size", "2", text)), &plan); err != nil {
		t.Fatal(err)
	}
	for _, a := range plan.Plan {
		way += a.Access + strings.Join(a.Indexes, "+")
		read += a.RowsRead
	}
	return way, read, plan.RowsReturned
}

func TestQueryAndIndexCommands(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	for id, site := range map[string]string{"d1": "a", "d2": "b", "d3": "a", "d4": "a"} {
		n.Must(t, "device", "create", id)
		n.Must(t, "twin", "patch", id, `{"tags":{"site":"`+site+`"}}`)
	}
	const text = "SELECT deviceId FROM devices WHERE tags.site = 'a' AND tags.none != 1"
	rows := func() string {
		return n.Must(t, "query", "--page-size", "2", "SELECT deviceId FROM devices WHERE tags.site = 'a'")
	}
	before := rows()
	if strings.Count(before, "\n") != 3 || !strings.Contains(before, `{"deviceId":"d4"}`) {
		t.Errorf("rows %q", before)
	}
	if way, read, returned := explain(t, n, text); way != "scan" || read < 4 || returned != 0 {
		t.Errorf("without an index: %s, %d read, %d returned", way, read, returned)
	}
	if got := n.Must(t, "index", "create", "tags.site", "--wait"); got != "created an index on tags.site; the index is ready\n" {
		t.Errorf("created: %q", got)
	}
	if got := n.Must(t, "index", "list"); got != "PATH       REQUIRED BY  STATE\ntags.site  operator     ready\n" {
		t.Errorf("listed: %q", got)
	}
	if way, read, _ := explain(t, n, text); way != "indextags.site" || read != 3 {
		t.Errorf("with an index: %s, %d read", way, read)
	}
	if way, read, returned := explain(t, n, "SELECT * FROM devices WHERE deviceId = 'd2'"); way != "id" || read != 1 || returned != 1 {
		t.Errorf("by id: %s, %d read, %d returned", way, read, returned)
	}
	if got := n.Must(t, "query", "--explain", "SELECT * FROM devices WHERE deviceId = 'd2'"); !strings.Contains(got, "ACCESS") || !strings.Contains(got, "1 rows in 1 pages") {
		t.Errorf("explained: %q", got)
	}
	if after := rows(); after != before {
		t.Errorf("rows %q, before the index %q", after, before)
	}
	var one []json.RawMessage
	if err := json.Unmarshal([]byte(n.Must(t, "query", "--json", "SELECT COUNT() AS n FROM devices")), &one); err != nil || len(one) != 1 {
		t.Errorf("as JSON: %v, %v", one, err)
	}
	if got := n.Must(t, "index", "drop", "tags.site"); got != "deleted tags.site\n" {
		t.Errorf("dropped: %q", got)
	}
	for _, c := range []struct{ args, want string }{
		{"index drop tags.site", "no such index"}, {"index create tags", "cannot index"}, {"query SELECT", "line 1, column 7"},
	} {
		code, _, stderr := n.Run(t, "", strings.Fields(c.args)...)
		if code != cli.ExitFailed || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: %d %s", c.args, code, stderr)
		}
	}
	audit := n.Must(t, "audit", "--since", "1h")
	if strings.Count(audit, "indexes  by admin") != 2 {
		t.Errorf("the audit trail of the index: %s", audit)
	}
}
