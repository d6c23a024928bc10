package released_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/datadir"
)

// These releases, 0.6 and 0.7, have a hub "meanings". Only the later one has exact backups.
const (
	sixthRelease   = "23b5785d"
	seventhRelease = "756e4242"
)

func meaningsFile(release, ending string) string {
	return filepath.Join("..", "testdata", "released", "meanings", release+ending)
}

// meaningsWriter runs the release's own commands, because only those know the key sql_rules.
type meaningsWriter struct {
	*cmdtest.KilledHub
	dir string // has the files that the commands read
}

// writeReleasedMeanings writes a hub whose pipelines have earlier rules of SQL and of time zones.
func writeReleasedMeanings(t *testing.T, exe, release string) {
	if release != sixthRelease && release != seventhRelease {
		t.Skip("only the releases 0.6 and 0.7 can be told to follow earlier rules")
	}

	w := meaningsWriter{cmdtest.StartKilledHubOf(t, exe, filepath.Join(t.TempDir(), "data"), releasedFlags(release)...), t.TempDir()}
	w.file("pass.js", passingActor)
	w.file("tenants.csv", tenantsFile)
	info, _ := w.At()

	// Only the first pipelines over a topic read it from its start, so all come at once.
	w.createTopics()
	produceSamples(t, info.Kafka, saved)
	w.apply(meanings...)
	awaitSamples(w.KilledHub)

	w.saveStores()
	w.expireInput()
	w.beginEdits()

	info, _ = w.At()
	produceSamples(t, info.Kafka, committed)
	awaitSamples(w.KilledHub)

	w.Must("POST", "/history/flush", nil, nil)
	w.backUp(release)
	w.Kill()
	withLogOf(t, exe, w.Data, func(seeds []string) { produceSamples(t, seeds, unread) })
	repairedHub{w.KilledHub}.killAndPack(meaningsFile(release, ".tar.gz"))
}

func (w meaningsWriter) file(name, text string) {
	w.T.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600); err != nil {
		w.T.Fatal(err)
	}
}

func (w meaningsWriter) run(args ...string) {
	w.T.Helper()
	cmd := cmdtest.Shell{}.Command(w.Exe, append(args, "--data", w.Data)...)
	cmd.Dir = w.dir

	said, err := cmd.CombinedOutput()
	if err != nil {
		w.T.Fatalf("%v: %v\n%s", args, err, said)
	}
}

func (w meaningsWriter) createTopics() {
	for _, topic := range sampleTopics {
		args := []string{"topic", "create", topic.name, "--partitions", strconv.Itoa(topic.partitions)}
		if topic.history {
			args = append(args, "--history", "36500d")
		}
		w.run(args...)
	}

	// With the setting repair, a pipeline would create a topic whose rows expire.
	for _, m := range meanings {
		if m.settings["repair"] != nil {
			w.run("topic", "create", m.name, "--partitions", strconv.Itoa(m.topic.partitions), "--retention", "36500d")
		}
	}
}

func (w meaningsWriter) apply(list ...meaning) {
	var specs []map[string]any
	for _, m := range list {
		spec := map[string]any{"name": m.name, "query": m.sql(m.query), "shuffle_partitions": 2}
		if m.rules != 0 {
			spec["sql_rules"] = m.rules
		}
		maps.Copy(spec, m.settings)
		specs = append(specs, spec)
	}

	w.file("pipelines.yaml", string(catest.Must(json.Marshal(map[string]any{"pipelines": specs}))))
	w.run("pipeline", "apply", "-f", "pipelines.yaml")
}

// saveStores stops the node cleanly and starts it again, which saves the state of all cores.
func (w meaningsWriter) saveStores() {
	info, _ := w.At()
	if err := catest.Must(os.FindProcess(info.PID)).Signal(os.Interrupt); err != nil {
		w.T.Fatal(err)
	}
	cmdtest.Poll(w.T, "the end of the node", func() bool {
		_, err := os.Stat(filepath.Join(w.Data, datadir.RunFile))
		return err != nil
	})

	w.Kill()
	w.Start()
}

// expireInput deletes records from the log, as retention does.
func (w meaningsWriter) expireInput() {
	info, _ := w.At()
	cl := connectToLog(info.Kafka)
	defer cl.Close()

	for _, topic := range sampleTopics {
		if !topic.expires {
			continue
		}

		var before kadm.Offsets
		before.AddOffset(topic.name, 0, int64(len(topic.during(saved, saved))), -1)

		// The log refuses until all pipelines have snapshots in place of the records.
		cmdtest.Poll(w.T, "the deletion of records of "+topic.name, func() bool {
			deleted, err := kadm.NewClient(cl).DeleteRecords(w.T.Context(), before)
			return err == nil && deleted.Error() == nil
		})
	}
}

// beginEdits applies the edits, which get the release's newest rules.
func (w meaningsWriter) beginEdits() {
	edits := slices.DeleteFunc(slices.Clone(meanings), func(m meaning) bool { return m.edit == "" })
	for i := range edits {
		edits[i].query, edits[i].rules = edits[i].edit, 0
	}
	w.apply(edits...)

	for _, m := range edits {
		cmdtest.Poll(w.T, "the switch time of "+m.name, func() bool {
			s := pipelineOf(w.KilledHub, m.name).Switch
			return s != nil && s.Pending
		})
	}
}

func (w meaningsWriter) backUp(release string) {
	file := catest.Must(filepath.Abs(meaningsFile(release, ".backup")))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		w.T.Fatal(err)
	}
	w.run("backup", file, "--with-key")

	if release == seventhRelease {
		location := w.T.TempDir()
		w.run("backup", "--to", location, "--with-key")
		if err := packDir(location, meaningsFile(release, "-exact.tar.gz")); err != nil {
			w.T.Fatal(err)
		}
	}
}
