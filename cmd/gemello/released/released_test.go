package released_test

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// TestDataOfReleasesOpensWhole starts a node on what each release left behind
// when it was killed, and looks for all that was in it.
func TestDataOfReleasesOpensWhole(t *testing.T) {
	t.Parallel()
	openEachRelease(t, func(*testing.T, string, string) {})
}

func TestDataOfReleasesOpensWholeAfterAKillAtEachStepOfTheMigration(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	openEachRelease(t, killAtEachStep)
}

// openEachRelease unpacks the directory of each release, prepares it, and checks it.
func openEachRelease(t *testing.T, prepare func(t *testing.T, data, release string)) {
	t.Helper()
	archives, err := filepath.Glob(filepath.Join("..", "testdata", "released", "*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("no data of a release: %v", err)
	}
	for _, archive := range archives {
		release := strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			data := filepath.Join(t.TempDir(), "data")
			if err := unpackDir(archive, data); err != nil {
				t.Fatal(err)
			}
			prepare(t, data, release)

			// Twice: what the first start has migrated is read by the second.
			for _, first := range []bool{true, false} {
				h := cmdtest.StartKilledHubOf(t, testbuild.Program(t), data, releasedFlags(release)...)
				checkReleased(t, h, release)
				checkReleasedWindows(t, h)
				checkReleasedLog(t, h, first)
				if release != firstRelease {
					checkReleasedFiles(t, h)
					if !first {
						checkReleasedReadings(t, h, release)
					}
				}
				if hasPlant(release) {
					plant := openReleasedPlant(t, h, release)
					plant.checkStored()
					if !first {
						plant.checkContinues()
					}
				}
				if hasFeatures(release) && !first {
					checkReleasedOperators(t, h)
					checkReleasedSinkPosition(t, h)
					checkReleasedGateway(t, h, release)
				}
				h.Kill()
			}
		})
	}
}

// firstRelease had no files, no MQTT sessions and no queries of two stages.
const firstRelease = "a1f756f3"

// TestWindowsOfAReleaseAreRebuiltFromItsLog loses the stores of the pipelines twice: before the
// upgrade, and when the open windows hold records from both sides of the upgrade.
func TestWindowsOfAReleaseAreRebuiltFromItsLog(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	if err := unpackDir(filepath.Join("..", "testdata", "released", "f558cfa9.tar.gz"), data); err != nil {
		t.Fatal(err)
	}
	startWithoutStores := func() *cmdtest.KilledHub {
		stores, err := filepath.Glob(filepath.Join(data, "cores", "gemello.p.*"))
		if err != nil || len(stores) == 0 {
			t.Fatalf("no stores of pipelines: %v", err)
		}
		for _, dir := range stores {
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		}
		return cmdtest.StartKilledHubOf(t, testbuild.Program(t), data)
	}
	h := startWithoutStores()
	releasedRows(t, h, "copied", float64(len(committedReadings)+len(unreadReadings)))
	h.Kill()
	checkReleasedReadings(t, startWithoutStores(), "f558cfa9")
}

// TestBackupsOfReleasesRestoreWhole restores the backup that each release made of its hub, and
// looks for all that a backup holds.
func TestBackupsOfReleasesRestoreWhole(t *testing.T) {
	t.Parallel()
	backups, err := filepath.Glob(filepath.Join("..", "testdata", "released", "*.backup"))
	if err != nil || len(backups) == 0 {
		t.Fatalf("no backup of a release: %v", err)
	}
	for _, file := range backups {
		release := strings.TrimSuffix(filepath.Base(file), ".backup")
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			data := filepath.Join(t.TempDir(), "data")
			if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", file, "--data", data); code != cli.ExitDone {
				t.Fatal(stderr)
			}
			if hasPlant(release) {
				copyReleasedHistory(t, release, data)
			}
			h := cmdtest.StartKilledHubOf(t, testbuild.Program(t), data, releasedFlags(release)...)
			checkReleased(t, h, release)
			if hasPlant(release) {
				plant := openReleasedPlant(t, h, release)
				plant.restored = true
				plant.checkStored()
				plant.checkContinues()
			}
		})
	}
}

// checkReleased looks for what both a data directory and a backup hold.
func checkReleased(t *testing.T, h *cmdtest.KilledHub, release string) {
	t.Helper()
	must := h.CLI
	// Devices with what lets them in.
	ids := map[string]string{}
	for _, row := range h.Rows("SELECT deviceId, status FROM devices") {
		ids[fmt.Sprint(row["deviceId"])] = fmt.Sprint(row["status"])
	}
	if hasFeatures(release) {
		checkReleasedFeatures(t, h, release)
		delete(ids, releasedGateway)
		delete(ids, releasedChild)
	}
	if hasPlant(release) {
		delete(ids, releasedCertified)
		delete(ids, releasedRevoked)
	}
	if want := "map[fleet-1:enabled fleet-2:enabled fleet-3:enabled fleet-4:enabled off:disabled own:enabled print:enabled waits:enabled]"; fmt.Sprint(ids) != want {
		t.Errorf("devices %v, want %s", ids, want)
	}
	for _, args := range [][]string{{"--device", "own"}, {"--device", "own", "--module", "m1"}, {"--policy", "tool"}} {
		if cs := must(append([]string{"connection-string"}, args...)...); !strings.Contains(cs, cmdtest.MovedKey) {
			t.Errorf("%v has another key: %s", args, cs)
		}
	}
	if print := must("device", "show", "print", "--json"); !strings.Contains(print, cmdtest.MovedPrint) {
		t.Errorf("another thumbprint: %s", print)
	}
	// The twin, also to its device.
	var twin struct {
		Tags       struct{ Site string }
		Properties struct {
			Desired struct {
				Rate int
				Net  struct{ On bool }
			}
			Reported struct{ Fw struct{ Version int } }
		}
	}
	if err := json.Unmarshal([]byte(must("twin", "get", "own")), &twin); err != nil {
		t.Fatal(err)
	}
	if d, r := twin.Properties.Desired, twin.Properties.Reported; twin.Tags.Site != "a" || d.Rate != 5 || !d.Net.On || r.Fw.Version != 3 {
		t.Errorf("twin %+v", twin)
	}
	key, err := credential.ParseKey(cmdtest.MovedKey)
	if err != nil {
		t.Fatal(err)
	}
	c := h.Connect(device.Ref{Device: "own"}, key)
	if desired, reported := c.Twin(); desired["rate"] != 5.0 || reported["fw"] == nil {
		t.Errorf("the device reads %v and %v", desired, reported)
	}
	c.Close()
	if rows := h.Rows("SELECT deviceId FROM devices WHERE tags.site = 'a'"); len(rows) != 2 {
		t.Errorf("by the indexed tag: %v", rows)
	}
	// Commands, jobs, configurations, routes.
	var queue struct{ Commands []struct{ MessageID string } }
	if err := json.Unmarshal([]byte(must("command", "list", "waits")), &queue); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(queue); got != "{[{id1} {id2} {id3}]}" && got != "{[]}" { // none once they have expired
		t.Errorf("commands %v", queue)
	}
	jobs := map[string]string{"later": "scheduled"}
	if cmdtest.KeepsReleasedJob(h) {
		jobs["painted"] = "completed"
	}
	for id, want := range jobs {
		var job struct{ Status string }
		if h.Must("GET", "/jobs/"+id, nil, &job); job.Status != want {
			t.Errorf("job %s is %s, want %s", id, job.Status, want)
		}
	}
	if rows := h.Rows("SELECT deviceId FROM devices WHERE tags.colour = 'red'"); len(rows) != 2 {
		t.Errorf("devices that the job has changed: %v", rows)
	}
	if list := must("configuration", "list"); !strings.Contains(list, "net") {
		t.Errorf("configurations: %s", list)
	}
	if list := must("route", "list"); !strings.Contains(list, "alarms") || !strings.Contains(list, "pager") {
		t.Errorf("routes: %s", list)
	}
	// The key in the webhook's URL stood in the settings.
	kept := filepath.Join(t.TempDir(), "hub.backup")
	must("backup", kept)
	if b, err := os.ReadFile(kept); err != nil || strings.Contains(string(b), "canary") {
		t.Errorf("the backup holds a key of a webhook's URL (%v)", err)
	}
	if list := must("route", "list", "--json"); !strings.Contains(list, `"https://pager.invalid/…"`) || strings.Contains(list, "canary") {
		t.Errorf("routes: %s", list)
	}
	pipelines := []string{"counted", "metered"}
	if release != firstRelease {
		checkReleasedSession(t, h, key)
		pipelines = slices.AppendSeq(pipelines, maps.Keys(releasedQueries))
	}
	list := must("pipeline", "list")
	for _, name := range pipelines {
		if !strings.Contains(list, name) {
			t.Errorf("pipeline %s is missing: %s", name, list)
		}
	}
}

// checkReleasedWindows waits for the rows of the windows that were open.
func checkReleasedWindows(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	counted := releasedRows(t, h, "counted", releasedMessages)
	var sum, low, last float64
	for _, row := range counted {
		sum += row["s"].(float64)
		if low == 0 || row["low"].(float64) < low {
			low = row["low"].(float64)
		}
		if row["last"] == fmt.Sprintf("t%d", releasedMessages) {
			last++
		}
	}
	if sum != releasedMessages*(releasedMessages+1)/2 || low != 1 || last != 1 {
		t.Errorf("rows of devices: %v", counted)
	}
	releasedRows(t, h, "metered", releasedMeters)
}

// releasedRows reads the rows of a pipeline until their counts add up to n, which
// they never exceed.
func releasedRows(t *testing.T, h *cmdtest.KilledHub, topic string, n float64) (rows []map[string]any) {
	t.Helper()
	info, _ := h.At()
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	defer cancel()
	for sum := 0.0; sum < n; {
		fetches := cl.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("%s: %v of %v counted: %v", topic, sum, n, rows)
		}
		for _, r := range fetches.Records() {
			var row map[string]any
			if err := json.Unmarshal(r.Value, &row); err != nil {
				t.Fatalf("%s: %v", topic, err)
			}
			rows = append(rows, row)
			sum += row["n"].(float64)
		}
		if sum > n {
			t.Errorf("%s: %v counted, want %v", topic, sum, n)
		}
	}
	return rows
}

// checkReleasedLog reads the topic whose transactions were committed, aborted and
// left open, and the position of a group.
func checkReleasedLog(t *testing.T, h *cmdtest.KilledHub, first bool) {
	t.Helper()
	info, _ := h.At()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	defer cancel()
	read := func(level kgo.IsolationLevel) (values []string) {
		t.Helper()
		cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(level),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		if err != nil {
			t.Fatal(err)
		}
		defer cl.Close()
		want := 3
		if level == kgo.ReadUncommitted() {
			want = 9
		}
		for len(values) < want {
			for _, r := range cl.PollFetches(ctx).Records() {
				values = append(values, string(r.Value))
			}
			if ctx.Err() != nil {
				t.Fatalf("orders: %v", values)
			}
		}
		return values
	}
	if got := read(kgo.ReadCommitted()); !slices.Equal(got, []string{"committed 1", "committed 2", "committed 3"}) {
		t.Errorf("committed orders: %v", got)
	}
	if first {
		if got := read(kgo.ReadUncommitted()); len(got) != 9 {
			t.Errorf("orders: %v", got)
		}
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	at, err := kadm.NewClient(cl).FetchOffsets(ctx, "accounting")
	if err != nil {
		t.Fatal(err)
	}
	if o, ok := at.Lookup("orders", 0); !ok || o.At != 2 {
		t.Errorf("the group is at %v", at)
	}
}

// unpackDir writes the files of a compressed archive into a new directory.
func unpackDir(archive, dir string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if !filepath.IsLocal(h.Name) {
			return fmt.Errorf("%s: %q leads out of the directory", archive, h.Name)
		}
		name := filepath.Join(dir, filepath.FromSlash(h.Name))
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		b, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		if err := os.WriteFile(name, b, os.FileMode(h.Mode)); err != nil {
			return err
		}
		if err := os.Chtimes(name, h.ModTime, h.ModTime); err != nil {
			return err
		}
	}
}
