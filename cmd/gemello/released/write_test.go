package released_test

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/datadir"
)

// releaseEnv names the binary of a release, and releaseCommit its commit, for
// TestWriteReleasedData.
const (
	releaseEnv       = "GEMELLO_RELEASE_BINARY"
	releaseCommitEnv = "GEMELLO_RELEASE_COMMIT"
)

// What the released data directories hold, see ../testdata/released/README.md.
const (
	releasedMessages = 7
	releasedMeters   = 5
	releasedExpiry   = "87600h"
)

// TestWriteReleasedData makes the data directory and the backup that later
// versions must open: those of a hub which a release ran and which was killed. It is
// run by hand when there is a new release.
func TestWriteReleasedData(t *testing.T) {
	t.Parallel()
	exe, commit := os.Getenv(releaseEnv), os.Getenv(releaseCommitEnv)
	if exe == "" || commit == "" {
		t.Skip(releaseEnv + " and " + releaseCommitEnv + " name no release to write with")
	}
	t.Run("meters", func(t *testing.T) { writeReleasedMeters(t, exe, commit) })
	t.Run("repairs", func(t *testing.T) { writeReleasedRepairs(t, exe, commit) })
	t.Run("hole", func(t *testing.T) { writeReleasedHole(t, exe, commit) })
	t.Run("meanings", func(t *testing.T) { writeReleasedMeanings(t, exe, commit) })
	t.Run("hub", func(t *testing.T) { writeReleasedHub(t, exe, commit) })
}

func writeReleasedHub(t *testing.T, exe, commit string) {
	h := cmdtest.StartKilledHubOf(t, exe, filepath.Join(t.TempDir(), "data"), append(releasedFlags(commit), "--routing.private_webhooks")...)
	key, err := credential.ParseKey(cmdtest.MovedKey)
	if err != nil {
		t.Fatal(err)
	}
	cli := h.CLI
	// All cores answer once a device of each partition was made.
	for _, id := range []string{"own", "waits", "fleet-1", "fleet-2", "fleet-3", "fleet-4"} {
		h.Must("PUT", "/devices/"+id, map[string]any{"deviceId": id, "authentication": map[string]any{
			"type": "sas", "symmetricKey": map[string]string{"primaryKey": cmdtest.MovedKey, "secondaryKey": cmdtest.MovedKey}}}, nil)
	}
	cli("device", "create", "print", "--thumbprint", cmdtest.MovedPrint)
	cli("device", "create", "off", "--disabled", "--status-reason", "stolen")
	cli("device", "create", "own", "--module", "m1", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	cli("policy", "create", "tool", "--permissions", "RegistryRead", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	cli("index", "create", "tags.site", "--wait")
	cli("pipeline", "apply", "counted", "--query", "SELECT deviceId, COUNT(*) AS n, SUM(v) AS s, MIN(v) AS low, MAX(text) AS last INTO counted FROM devices WHERE deviceId = 'own' GROUP BY deviceId, TumblingWindow(minute, 5)")
	routes := filepath.Join(t.TempDir(), "routes.yaml")
	if err := os.WriteFile(routes, []byte(`routes:
  - {name: alarms, endpoints: ["topic:alarms"], condition: "alarm = 'yes'"}
  - {name: page, endpoints: ["webhook:pager"], condition: "nobody = 'has this'"}
webhooks:
  - {name: pager, url: "https://pager.invalid/hook?code=canary"}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	cli("route", "apply", "-f", routes)

	c := h.Connect(device.Ref{Device: "own"}, key)
	c.Report(`{"fw":{"version":3}}`)
	for i := range releasedMessages {
		c.Send(fmt.Sprintf(`{"v":%d,"text":"t%d"}`, i+1, i+1))
	}
	c.Close()
	cli("twin", "patch", "own", `{"tags":{"site":"a"},"properties":{"desired":{"rate":5}}}`)
	cli("twin", "patch", "fleet-1", `{"tags":{"site":"a"}}`)
	cli("configuration", "create", "net", "--target", "tags.site = 'a'", "--priority", "10", "--desired", `{"net":{"on":true}}`)
	for i := range 3 {
		cli("command", "send", "waits", "--body", fmt.Sprintf("c%d", i+1), "--property", "n="+fmt.Sprint(i+1), "--message-id", fmt.Sprintf("id%d", i+1), "--expiry", releasedExpiry)
	}
	cli("job", "create-twin", "painted", `{"tags":{"colour":"red"}}`, "--where", "deviceId IN ['fleet-1', 'fleet-2']")
	cli("job", "create-method", "later", "reboot", "--where", "deviceId = 'fleet-3'", "--start", "2099-01-01T00:00:00Z")
	for deadline := time.Now().Add(cmdtest.Within); ; <-time.After(20 * time.Millisecond) {
		var job struct{ Status string }
		h.Must("GET", "/jobs/painted", nil, &job)
		if job.Status == "completed" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the job is %s", job.Status)
		}
	}
	writeReleasedFiles(t, h, key)
	writeReleasedSession(t, h, key)
	writeReleasedFeatures(t, h, commit)
	gateway := writeReleasedGateway(t, h, key)
	writeReleasedReadings(t, h)
	plant := writeReleasedPlant(t, h, commit)
	writeReleasedTopics(t, h)
	cli("pipeline", "apply", "metered", "--key", "meter", "--query", "SELECT meter, COUNT(*) AS n INTO metered FROM meters GROUP BY meter, TumblingWindow(minute, 5)")
	for deadline := time.Now().Add(cmdtest.Within); ; <-time.After(20 * time.Millisecond) {
		var list struct {
			Pipelines []struct {
				Name, State string
				Partitions  []struct{ OpenWindows int }
			}
		}
		h.Must("GET", "/pipelines", nil, &list)
		ready := true
		for _, p := range list.Pipelines {
			open := 0
			for _, part := range p.Partitions {
				open += part.OpenWindows
			}
			ready = ready && p.State == "running" && (open > 0 || p.Name == "copied" || p.Name == "paired" || p.Name == "visits")
		}
		if ready {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("pipelines: %+v", list)
		}
	}
	cli("backup", filepath.Join("..", "testdata", "released", commit+".backup"), "--with-key")
	plant.writeAfterBackup()
	h.Kill()
	writeReleasedBacklog(t, gateway, key, commit)
	withLogOf(t, exe, h.Data, func(seeds []string) { produceReadings(t, seeds, unreadReadings) })
	if err := os.Remove(filepath.Join(h.Data, datadir.RunFile)); err != nil {
		t.Fatal(err)
	}
	if err := packDir(h.Data, filepath.Join("..", "testdata", "released", commit+".tar.gz")); err != nil {
		t.Fatal(err)
	}
}

// writeReleasedTopics fills topics of a user's: one with a transaction that was
// committed, one that was aborted and one that is open, and one for a pipeline.
func writeReleasedTopics(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	info, _ := h.At()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	defer cancel()
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...), kgo.TransactionalID("shop"), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	adm := kadm.NewClient(cl)
	for _, topic := range []string{"orders", "meters"} {
		if _, err := adm.CreateTopic(ctx, 1, 1, nil, topic); err != nil {
			t.Fatal(err)
		}
	}
	for _, round := range []struct {
		name string
		end  func() error
	}{
		{"committed", func() error { return cl.EndTransaction(ctx, kgo.TryCommit) }},
		{"aborted", func() error { return cl.EndTransaction(ctx, kgo.TryAbort) }},
		{"open", func() error { return nil }},
	} {
		if err := cl.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			if err := cl.ProduceSync(ctx, &kgo.Record{Key: []byte("k"), Value: fmt.Appendf(nil, "%s %d", round.name, i+1)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		if err := round.end(); err != nil {
			t.Fatal(err)
		}
	}
	plain, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	for i := range releasedMeters {
		meter := fmt.Sprintf("m%d", i%2+1)
		if err := plain.ProduceSync(ctx, &kgo.Record{Topic: "meters", Key: []byte(meter), Value: fmt.Appendf(nil, `{"meter":%q}`, meter)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	var at kadm.Offsets
	at.AddOffset("orders", 0, 2, -1)
	if err := adm.CommitAllOffsets(ctx, "accounting", at); err != nil {
		t.Fatal(err)
	}
}

// packDir writes a directory as a compressed archive.
func packDir(dir, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewWriterLevel(f, gzip.BestCompression)
	if err != nil {
		return err
	}
	w := tar.NewWriter(z)
	err = filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		if d.Name() == ".reserve" { // random bytes that only hold disk space for the history
			return nil
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, name)
		if err != nil {
			return err
		}
		// The properties of a blob count only while its file has the same modification time,
		// and only the format PAX keeps nanoseconds.
		header := &tar.Header{Name: filepath.ToSlash(rel), Mode: int64(info.Mode().Perm()), Size: info.Size(), ModTime: info.ModTime(), Format: tar.FormatPAX}
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		r, err := os.Open(name)
		if err != nil {
			return err
		}
		defer r.Close()
		_, err = io.Copy(w, r)
		return err
	})
	if err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return f.Close()
}
