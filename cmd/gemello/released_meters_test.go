package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/testbuild"
)

const releasedMeterType = `name: meter
devices: deviceId = 'cellar'
fields:
  kWh: {type: number, unit: kWh}
drivers:
  - select: {kWh: wh / 1000}
    time: measured
`

const releasedMeterActor = `function onMessage(self, row) {
	self.state.total = (self.state.total ?? 0) + row.kWh;
	self.emit({n: 1, total: self.state.total});
}`

func sendMeterReading(h *killedHub, at time.Time, wh int) {
	c := h.connect(device.Ref{Device: "cellar"}, catest.Must(credential.ParseKey(movedKey)))
	defer c.close()
	c.send(fmt.Sprintf(`{"measured":%q,"wh":%d}`, at.UTC().Format(time.RFC3339), wh))
}

// writeReleasedMeters writes a second hub of a release, which has a device type, an actor, an import and
// two open monthly windows.
func writeReleasedMeters(t *testing.T, exe, release string) {
	t.Helper()
	h := startKilledHubOf(t, exe, filepath.Join(t.TempDir(), "data"), releasedFlags(release)...)
	h.cli("type", "apply", "-f", configtest.File(t, "meter.yaml", releasedMeterType))
	h.cli("device", "create", "cellar", "--primary-key", movedKey, "--secondary-key", movedKey)
	h.cli("history", "import", configtest.File(t, "old.csv", "time,kWh\n2020-01-01T00:00:00Z,100\n2020-01-02T00:00:00Z,200\n"), "--device", "cellar")
	h.cli("pipeline", "apply", "totals", "--functions", "add="+configtest.File(t, "add.js", releasedMeterActor),
		"--query", "SELECT n, total INTO totals FROM actor.add(devices PARTITION BY deviceId)")
	// Until the clock closes this window, a reading from 19 days ahead must do so, which needs OVER.
	h.cli("pipeline", "apply", "monthly", "--early", "20d", "--query",
		"SELECT COUNT(*) AS n, SUM(kWh) AS kWh INTO monthly FROM devices TIMESTAMP BY measured OVER deviceId GROUP BY deviceId, TumblingWindow(month, 1)")
	for _, wh := range []int{1500, 2250, 4000} {
		sendMeterReading(h, time.Now(), wh)
	}
	releasedRows(t, h, "totals", 3)

	h.cli("topic", "create", "readings", "--partitions", "2")
	h.cli("pipeline", "apply", "march", "--query",
		"SELECT COUNT(*) AS n, SUM(volts) AS volts INTO march FROM readings TIMESTAMP BY t GROUP BY TumblingWindow(month, 1)")
	info, _ := h.at()
	produceReadings(t, info.Kafka, savedReadings)
	awaitReadings(t, h, len(savedReadings))
	h.must("POST", "/history/flush", nil, nil)
	if rows := h.cli("tail", "monthly", "--from", "start", "--follow=false"); rows != "" {
		t.Fatalf("the monthly window has closed: %s", rows)
	}
	name := filepath.Join("testdata", "released", "meters", release)
	h.cli("backup", name+".backup", "--with-key")
	h.kill()
	if err := os.Remove(filepath.Join(h.data, datadir.RunFile)); err != nil {
		t.Fatal(err)
	}
	if err := packDir(h.data, name+".tar.gz"); err != nil {
		t.Fatal(err)
	}
}

func TestMetersOfAReleaseOpenWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const release = "2f48efd7"
	name := filepath.Join("testdata", "released", "meters", release)
	wantRows := func(h *killedHub, topic string, n float64, want string) {
		h.t.Helper()
		if got := fmt.Sprint(releasedRows(h.t, h, topic, n)); got != want {
			h.t.Errorf("the rows of %s are %s, want %s", topic, got, want)
		}
	}
	// The sum has the imported readings, those of the release, and a new one that the stored type converts.
	start := func(t *testing.T, data string) *killedHub {
		h := startKilledHubOf(t, testbuild.Program(t), data, releasedFlags(release)...)
		sendMeterReading(h, time.Now().AddDate(0, 0, 19), 8000)
		hubtest.Eventually(t, "all readings in the history", func() bool {
			return h.cli("sql", "SELECT COUNT(*) AS n, SUM(kWh) AS kWh FROM devices", "--from", "start", "--format", "jsonl") == `{"n":6,"kWh":315.75}`+"\n"
		})
		return h
	}
	t.Run("data directory", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		if err := unpackDir(name+".tar.gz", data); err != nil {
			t.Fatal(err)
		}
		h := start(t, data)
		wantRows(h, "totals", 4, "[map[n:1 total:1.5] map[n:1 total:3.75] map[n:1 total:7.75] map[n:1 total:15.75]]")
		wantRows(h, "monthly", 3, "[map[kWh:7.75 n:3]]")
		info, _ := h.at()
		produceReadings(t, info.Kafka, closingReadings)
		wantRows(h, "march", 2, "[map[n:2 volts:16.5]]")
	})
	t.Run("backup", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		said := mustRestore(t, name+".backup", "--data", data)
		for _, want := range []string{"no topic settings", "no position of pipeline march", "monthly loses any open windows", "totals loses any rows that were waiting"} {
			if !strings.Contains(said, want) {
				t.Errorf("the restore does not say %q:\n%s", want, said)
			}
		}
		copyReleasedHistory(t, filepath.Join("meters", release), data)
		wantRows(start(t, data), "totals", 1, "[map[n:1 total:15.75]]")
	})
}
