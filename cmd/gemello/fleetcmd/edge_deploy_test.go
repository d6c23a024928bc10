package fleetcmd_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestEdgeDeployTakesAManifestAsAnEditorSavedIt(t *testing.T) {
	t.Parallel()
	n, dir := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data")), t.TempDir()
	save := func(name string, content []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	const manifest = `{"modulesContent":{"$edgeAgent":{"properties.desired":{"schemaVersion":"1.1",
		"modules":{"sql":{"type":"pipeline","settings":{"query":{"file":"q.sql"}}}}}}}}`
	var saved []byte // as Windows PowerShell writes a file
	for _, unit := range utf16.Encode([]rune("\ufeff// Turin\r\n" + strings.ReplaceAll(manifest, "\n", "\r\n"))) {
		saved = append(saved, byte(unit), byte(unit>>8))
	}
	file := save("deployment.json", saved)
	n.Must(t, "device", "create", "gw1", "--edge")
	n.Must(t, "device", "create", "d1")
	fails := func(code int, text string, args ...string) {
		t.Helper()
		if got, _, stderr := n.Run(t, "", args...); got != code || !strings.Contains(stderr, text) {
			t.Errorf("%q: exit code %d, %s", args, got, stderr)
		}
	}
	fails(cli.ExitUsage, "q.sql", "edge", "deploy", "gw1", "-f", file)

	save("q.sql", []byte("SELECT 1"))
	if got := n.Must(t, "edge", "deploy", "gw1", "-f", file, "--dry-run"); got != "would deploy 1 module and 0 routes, with 1 file, to gw1\n" {
		t.Errorf("the dry run printed %q", got)
	}
	fails(cli.ExitFailed, "edge:\n  allow:\n    - \"binds:/srv\"\n    - \"privileged\"\n", "edge", "deploy", "gw1", "--dry-run", "-f", save("root.json", []byte(
		`{"modulesContent":{"$edgeAgent":{"properties.desired":{"schemaVersion":"1.1","modules":{"m":{"type":"docker",
		"settings":{"image":"i","createOptions":"{hostConfig:{privileged:'true',binds:['/srv:/srv:z']}}"}}}}}}}`)))
	if got := n.Must(t, "twin", "get", "gw1", "--module", "$edgeAgent"); strings.Contains(got, "schemaVersion") {
		t.Errorf("a dry run changed the twin to %s", got)
	}
	if got := n.Must(t, "edge", "deploy", "gw1", "-f", file); got != "deployed 1 module and 0 routes, with 1 file, to gw1\n" {
		t.Errorf("deploy printed %q", got)
	}
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte("SELECT 1")))
	if got := n.Must(t, "twin", "get", "gw1", "--module", "$edgeAgent"); !strings.Contains(got, hash) {
		t.Errorf("the twin is %s", got)
	}
	if got := n.Must(t, "configuration", "create", "all", "--json", "--content", "@"+save("plain.json", []byte(manifest))); !strings.Contains(got, hash) {
		t.Errorf("the configuration is %s", got)
	}
	fails(cli.ExitFailed, "has not reported", "edge", "deploy", "gw1", "-f", file, "--wait", "1ms")
	fails(cli.ExitFailed, "not an edge device", "edge", "deploy", "d1", "-f", file)
	fails(cli.ExitUsage, "is not valid JSON: line 2", "edge", "deploy", "gw1", "-f", save("broken.json", []byte("{\n]")))
	fails(cli.ExitUsage, "-f FILE", "edge", "deploy", "gw1")
	fails(cli.ExitUsage, "this node is a hub", "edge", "status")
	fails(cli.ExitUsage, "this node is a hub", "edge", "check")
}
