package pipelinecmd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// pipelineFolder starts a node, and returns a folder with a function that writes the files of its pipelines.
func pipelineFolder(t *testing.T) (n *cmdtest.Node, dir string, write func(name, text string)) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	dir = t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "pipelines"), 0o700); err != nil {
		t.Fatal(err)
	}
	write = func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, "pipelines", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("../hub.yaml", "name: test")
	return cmdtest.StartNode(t, t.TempDir()), dir, write
}

func TestAFolderRestartsAnActorOnlyWithConsent(t *testing.T) {
	t.Parallel()
	n, dir, write := pipelineFolder(t)
	write("p.yaml", "query_file: p.sql\nfunctions: {f: f.js}")
	write("p.sql", "SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId)")
	write("f.js", "function onMessage(self, row) {}")
	n.Expect(t, 3, "", "diff "+dir, "would be created")
	n.Expect(t, 0, "", "topic list", "!\no ", "!actor")
	n.Expect(t, 0, "", "apply "+dir, "1 created")

	write("f.js", "function onMessage(self, row) { self.emit(row) }")
	n.Expect(t, 3, "", "diff "+dir, "the actors keep their state", "!loss")
	write("p.sql", "SELECT * INTO o FROM actor.f(devices PARTITION BY site)")
	n.Expect(t, 1, "", "apply "+dir, "must restart", "its key changes", "actor.f are deleted")
	n.Expect(t, 0, "", "apply --allow-loss pipeline/p "+dir, "1 updated")
	n.Expect(t, 0, "", "pipeline delete p --dry-run", "loss: the state and timers")
	n.Expect(t, 0, "", "diff "+dir)
}

func TestAFolderHasTheCurrentDataOfAPipeline(t *testing.T) {
	t.Parallel()
	n, dir, write := pipelineFolder(t)
	const settings = "query_file: p.sql\nreferences: {r: r.csv}"
	write("p.yaml", settings+"\nshuffle_partitions: 2")
	write("p.sql", "SELECT COUNT(r.site) AS n INTO o FROM devices d JOIN r ON d.deviceId = r.id GROUP BY TumblingWindow(hour, 1)")
	write("r.csv", "id,site\n007,R&D\n")
	n.Expect(t, 0, "", "apply "+dir, "1 created")
	n.Expect(t, 0, "", "pipeline show p", "folder test")
	n.Expect(t, 0, "", "diff "+dir)

	n.Expect(t, 0, `{"id":"007","site":"<A&B>"}`, "pipeline reference set p r -", "belongs to the folder test")
	n.Expect(t, 3, "", "diff "+dir, "references.r.file", "!recomputed")
	exported := t.TempDir()
	n.Must(t, "export", exported)
	n.Expect(t, 0, "", "diff "+exported)

	write("p.yaml", settings)
	n.Expect(t, 0, "", "apply "+dir, "shuffle_partitions: 2 -> (default)", "recomputed")
	n.Expect(t, 0, "", "pipeline reference show p r", "!A&B", "!u0026B")
	write("p.sql", "SELECT COUNT(*) AS n INTO p FROM o GROUP BY TumblingWindow(hour, 1)\nSELECT n INTO o FROM p")
	n.Expect(t, 3, "", "diff "+dir, "loss: the open windows", "!must restart")
}
