package released_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

const releasedSensorType = `name: meter
devices: tags.kind = 'meter'
fields: {kWh: number}
drivers: [{time: at, select: {kWh: wh / %d}}]
`

// repairedHub has the sensors m1 and m2 behind the gateway gw. Their readings are from one day, and nothing
// expires, so no check depends on the present date.
type repairedHub struct{ *cmdtest.KilledHub }

func (h repairedHub) send(sensor string, at time.Time, wh int) {
	c := h.Connect(device.Ref{Device: "gw"}, catest.Must(credential.ParseKey(cmdtest.MovedKey)))
	defer c.Close()
	c.Send(fmt.Sprintf(`{"id":%q,"at":%q,"wh":%d}`, sensor, at.Format(time.RFC3339), wh))
}

// await waits until a description has the wanted value.
func (h repairedHub) await(what string, describe func() string, want string) {
	h.T.Helper()
	var got string
	defer func() {
		if got != want {
			h.T.Logf("%s:\n got %s\nwant %s", what, got, want)
		}
	}()
	cmdtest.Poll(h.T, what, func() bool {
		got = describe()
		return got == want
	})
}

// awaitRows waits for the values of a query's rows, and for the codes of its warnings about doubtful rows.
// The query reads the past up to a time, or all of it for "".
func (h repairedHub) awaitRows(query, to, want string) {
	h.T.Helper()
	h.await(query, func() string {
		_, answer, _, _ := h.Ask("POST", "/sql", map[string]string{"query": query, "from": "2020-01-01T00:00:00Z", "to": to})
		var result struct{ Rows []map[string]any }
		if json.Unmarshal(answer, &result) != nil || result.Rows == nil {
			return string(answer)
		}

		texts := sortedTexts(result.Rows)
		for _, code := range []string{"pendingRows", "outdatedRows", "incompleteRows"} {
			if strings.Contains(string(answer), code) {
				texts = append(texts, code)
			}
		}
		return strings.NewReplacer("map[", "", "]", "").Replace(strings.Join(texts, ", "))
	}, want)
}

// awaitDoubts waits for the doubtful windows of a pipeline. Only those of a single sensor have a known time.
func (h repairedHub) awaitDoubts(name string, want ...string) {
	h.T.Helper()
	h.await("the doubts of "+name, func() string {
		var p pipelineapi.Pipeline
		h.Must("GET", "/pipelines/"+name, nil, &p)

		var lines []string
		for _, d := range p.Doubts {
			// The reread has marked the window that was open then, whose repair may or may not have run by now.
			// After a restore, that repair adds its obstacle to the sensors' part of the lost windows.
			if isTried := d.Cause == "restored" && d.Device != ""; isTried || d.Cause == "input-changed" {
				continue
			}

			end := ""
			if d.Device != "" {
				end = d.To.Format("15:04")
			}
			lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(d.Pipeline, d.Device, end, d.State, d.Cause, d.Obstacle)), " "))
		}
		slices.Sort(lines)
		return strings.Join(slices.Compact(lines), ", ")
	}, strings.Join(want, ", "))
}

func releasedRepairsFile(release, extension string) string {
	return filepath.Join("..", "testdata", "released", "repairs", release+extension)
}

func startWithGateway(t *testing.T, exe, release string) repairedHub {
	t.Helper()
	h := repairedHub{cmdtest.StartKilledHubOf(t, exe, filepath.Join(t.TempDir(), "data"), releasedFlags(release)...)}
	h.CLI("device", "create", "gw", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	return h
}

// killAndPack ends the hub, and writes its data directory to an archive.
func (h repairedHub) killAndPack(archive string) {
	h.T.Helper()
	h.Kill()
	if err := errors.Join(os.Remove(filepath.Join(h.Data, datadir.RunFile)), packDir(h.Data, archive)); err != nil {
		h.T.Fatal(err)
	}
}

// writeReleasedHole writes a hub that a release has restored, and whose pipeline "counts" has lost its open windows.
func writeReleasedHole(t *testing.T, exe, release string) {
	t.Helper()
	h, dir := startWithGateway(t, exe, release), t.TempDir()
	h.CLI("pipeline", "apply", "counts", "--query",
		"SELECT System.Timestamp() AS t, COUNT(*) AS n INTO counts FROM devices WHERE id = 'lost' GROUP BY HoppingWindow(second, 300, 1)")
	h.CLI("pipeline", "apply", "traffic", "--query", "SELECT SUM(n) AS n INTO traffic FROM counts TIMESTAMP BY t GROUP BY TumblingWindow(day, 1)")
	h.send("lost", time.Now(), 0)
	cmdtest.Poll(t, "the first row in the chain", func() bool {
		return strings.Contains(h.CLI("pipeline", "show", "traffic", "--json"), `"openWindows": 1`)
	})

	file, data := filepath.Join(dir, "hub.backup"), filepath.Join(dir, "data")
	h.CLI("backup", file, "--with-key")
	h.Kill()
	if said, err := (cmdtest.Shell{}).Command(exe, "restore", file, "--data", data).CombinedOutput(); err != nil {
		t.Fatalf("the restore has failed: %s %v", said, err)
	}

	h = repairedHub{cmdtest.StartKilledHubOf(t, exe, data, releasedFlags(release)...)}
	cmdtest.Poll(t, "the restored pipelines", func() bool { return strings.Count(h.CLI("pipeline", "list"), "running") == 2 })
	h.killAndPack(releasedRepairsFile(release, "-restored.tar.gz"))
}

// writeReleasedRepairs writes a hub of a release that has sensors, a reread, repairs and kept rows.
func writeReleasedRepairs(t *testing.T, exe, release string) {
	t.Helper()
	h := startWithGateway(t, exe, release)
	applyType := func(divisor int) {
		h.CLI("type", "apply", "-f", configtest.File(t, "meter.yaml", fmt.Sprintf(releasedSensorType, divisor)))
	}
	applyType(100)
	h.Must("PUT", "/mqtt/sensors/meters", map[string]any{
		"via": "gw", "template": "devices/gw/messages/events/#", "nameFrom": "id", "create": 5, "tags": map[string]string{"kind": "meter"},
	}, nil)
	for _, p := range [][3]string{{"hourly", "devices TIMESTAMP BY $time", "hour"}, {"daily", "hourly TIMESTAMP BY t", "day"}} {
		h.CLI("topic", "create", p[0], "--retention", "36500d")
		h.CLI("pipeline", "apply", p[0], "--repair", "14d", "--query",
			fmt.Sprintf("SELECT deviceId, System.Timestamp() AS t, SUM(kWh) AS kWh INTO %s FROM %s GROUP BY deviceId, TumblingWindow(%s, 1)", p[0], p[1], p[2]))
	}

	midnight := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	at := func(hour int) time.Time { return midnight.Add(time.Duration(hour) * time.Hour) }
	for hour := 1; hour <= 3; hour++ {
		h.send("m1", at(hour), 1000*hour)
		h.send("m2", at(hour), 10_000*hour)
	}
	h.awaitRows("SELECT kWh FROM daily", "", "kWh:600, kWh:60")
	applyType(1000)
	h.CLI("type", "reread", "meter")
	h.awaitRows("SELECT kWh FROM daily", "", "kWh:60, kWh:6")

	// An automatic repair keeps the first row of m2, and a request keeps the third row.
	h.CLI("history", "delete", "m2")
	h.send("m2", at(1), 40_000)
	cmdtest.Poll(t, "the kept row", func() bool { return strings.Contains(h.CLI("pipeline", "show", "hourly"), "could not repair") })
	if said := h.CLI("pipeline", "repair", "hourly", "--from", at(2).Format(time.RFC3339), "--to", at(3).Format(time.RFC3339)); !strings.Contains(said, "1 kept") {
		t.Fatalf("the request has kept no row: %s", said)
	}

	h.Must("POST", "/history/flush", nil, nil)
	if err := os.MkdirAll(filepath.Dir(releasedRepairsFile(release, "")), 0o755); err != nil {
		t.Fatal(err)
	}
	h.CLI("backup", releasedRepairsFile(release, ".backup"), "--with-key")
	h.killAndPack(releasedRepairsFile(release, ".tar.gz"))
}

// checkSensors looks for the readings as the reread has left them, and sends a reading through the stored rule and type.
func (h repairedHub) checkSensors() {
	h.T.Helper()
	const readings = "SELECT deviceId, SUM(kWh) AS kWh FROM devices GROUP BY deviceId"
	h.awaitRows(readings, "", "deviceId:m1 kWh:6, deviceId:m2 kWh:40")
	if rows := h.Rows("SELECT deviceId FROM devices WHERE tags.kind = 'meter'"); len(rows) != 2 {
		h.T.Errorf("the sensors are %v", rows)
	}

	h.send("m1", time.Now(), 500)
	h.awaitRows(readings, "", "deviceId:m1 kWh:6.5, deviceId:m2 kWh:40")
}

func TestRepairsOfAReleaseOpenWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const release, afterReadings = "23b5785d", "2027-01-03T12:00:00Z"
	const kept = "outdated kept-earlier lost-to-deletion"
	start := func(t *testing.T, data string) repairedHub {
		return repairedHub{cmdtest.StartKilledHubOf(t, testbuild.Program(t), data, releasedFlags(release)...)}
	}
	awaitTable := func(h repairedHub, topic, sensor, want string) {
		h.T.Helper()
		h.awaitRows(fmt.Sprintf("SELECT kWh, $state AS state FROM %s WHERE deviceId = '%s'", topic, sensor), afterReadings, want)
	}

	t.Run("data directory", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		if err := unpackDir(releasedRepairsFile(release, ".tar.gz"), data); err != nil {
			t.Fatal(err)
		}

		// Twice: what the first start has migrated is read by the second.
		for _, first := range []bool{true, false} {
			h := start(t, data)
			h.awaitDoubts("hourly", "hourly m2 01:00 "+kept, "hourly m2 03:00 "+kept)
			awaitTable(h, "hourly", "m1", "kWh:1 state:final, kWh:2 state:final, kWh:3 state:final")
			awaitTable(h, "hourly", "m2", "kWh:10 state:outdated, kWh:20 state:final, kWh:30 state:outdated, outdatedRows")
			awaitTable(h, "daily", "m1", "kWh:6 state:final")
			awaitTable(h, "daily", "m2", "kWh:60 state:outdated, outdatedRows")
			if !first {
				h.CLI("pipeline", "repair", "hourly", "--accept")
				awaitTable(h, "daily", "m2", "kWh:60 state:final")
				h.checkSensors()
			}
			h.Kill()
		}
	})

	t.Run("hole", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		if err := unpackDir(releasedRepairsFile(release, "-restored.tar.gz"), data); err != nil {
			t.Fatal(err)
		}

		h := start(t, data)
		h.awaitDoubts("counts", "counts incomplete restored")
		h.awaitDoubts("traffic", "counts incomplete restored")
	})

	t.Run("backup", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		cmdtest.MustRestore(t, releasedRepairsFile(release, ".backup"), "--data", data)
		copyReleasedHistory(t, filepath.Join("repairs", release), data)

		// A backup has no results, so all rows are missing until the remedy computes them.
		h := start(t, data)
		h.awaitDoubts("hourly", "hourly incomplete restored", "hourly m2 01:00 "+kept, "hourly m2 03:00 "+kept)
		awaitTable(h, "daily", "m1", "incompleteRows")

		// The release was killed, so the history has a gap, which may have had late readings.
		h.CLI("pipeline", "repair", "hourly")
		awaitTable(h, "hourly", "m1", "kWh:1 state:incomplete, kWh:2 state:incomplete, kWh:3 state:incomplete, incompleteRows")
		awaitTable(h, "daily", "m1", "kWh:6 state:incomplete, incompleteRows")
		h.checkSensors()
	})
}
