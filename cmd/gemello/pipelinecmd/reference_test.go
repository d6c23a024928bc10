package pipelinecmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestReferenceDataIsUploadedReplacedAndShown(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	// More than a request without rows may have.
	write("sites.csv", "id;site\r\nd1;north\r\n"+strings.Repeat("other;"+strings.Repeat("south", 100)+"\r\n", 520))
	n.Must(t, "pipeline", "apply", "-f", write("p.yaml", "name: p\nreferences: {sites: sites.csv}\nquery: SELECT site INTO o FROM devices d JOIN sites s ON d.deviceId = s.id\n"))
	send := func(want string) {
		t.Helper()
		n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", "{}")
		hubtest.Eventually(t, "the rows "+want, func() bool {
			return strings.Join(strings.Fields(n.Must(t, "tail", "o", "--from", "start", "--follow=false", "--values")), "") == want
		})
	}
	send(`{"site":"north"}`)

	if code, _, stderr := n.Run(t, "", "pipeline", "reference", "set", "p", "sites", write("bad.csv", "id,site\nd1,east\nd2\n")); code == cli.ExitDone || !strings.Contains(stderr, "bad.csv: line 3") {
		t.Errorf("a broken file: code %d, %s", code, stderr)
	}
	if _, _, stderr := n.Run(t, "id,site\n1,east\n", "pipeline", "reference", "set", "p", "sites", "-"); !strings.Contains(stderr, "join keys are not cast") {
		t.Errorf("numbers as keys: %s", stderr)
	}
	hubtest.Eventually(t, "all partitions have switched", func() bool {
		code, _, stderr := n.Run(t, "", "pipeline", "reference", "set", "p", "SITES", write("new.json", `[{"id": "d1", "site": "west"}]`))
		return code == cli.ExitDone && stderr == ""
	})
	send(`{"site":"north"}{"site":"west"}`)
	if got := strings.Fields(n.Must(t, "pipeline", "reference", "list", "p")); !strings.Contains(strings.Join(got, " "), "sites new.json 3 1 ") {
		t.Errorf("list: %s", got)
	}
	if got := n.Must(t, "pipeline", "reference", "show", "p", "sites"); !strings.Contains(got, "id nvarchar(max)") || !strings.Contains(got, `{"id":"d1","site":"west"}`) {
		t.Errorf("show: %s", got)
	}

	// A declared type also holds for later uploads.
	n.Must(t, "pipeline", "apply", "-f", write("p.yaml", "name: p\nreferences: {sites: {file: new.json, types: {id: text}}}\nquery: SELECT site INTO o FROM devices d JOIN sites s ON d.deviceId = s.id\n"))
	n.Must(t, "pipeline", "reference", "set", "p", "sites", write("digits.csv", "id,site\n1,east\n"))
	if got := n.Must(t, "pipeline", "reference", "show", "p", "sites"); !strings.Contains(got, `{"id":"1","site":"east"}`) {
		t.Errorf("show: %s", got)
	}
}
