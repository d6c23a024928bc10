package foldercmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestTheExampleDeploymentsPassTheirCases(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"utility", "cold-stores", "factory"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "check", "../../../examples/"+name)
		if code != 0 || strings.Contains(stdout+stderr, "warning") {
			t.Errorf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
		wantParts(t, stdout, "test case", "passed")
	}
}

func TestEveryExampleFolderAppliesQuietly(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()

	manifests, err := filepath.Glob("../../../examples/*/hub.yaml")
	if err != nil || len(manifests) == 0 {
		t.Fatalf("found the folders %v: %v", manifests, err)
	}

	flags := map[string][]string{ // as in the folder's README
		"utility":     {"--log.retention", "24d", "--history.keep", "38d"},
		"cold-stores": {"--mqtt.broker"},
	}

	for _, manifest := range manifests {
		name := filepath.Base(filepath.Dir(manifest))
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(filepath.Dir(manifest))); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(filepath.Join(dir, "sinks")); err != nil { // they need other servers
				t.Fatal(err)
			}

			n := cmdtest.StartNode(t, t.TempDir(), flags[name]...)
			n.Expect(t, cli.ExitDone, "", "apply "+dir, "created", "!warning")
			n.Expect(t, cli.ExitDone, "", "problems --json", `"problems": []`)
		})
	}
}
