package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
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

func sendMeterReading(h *cmdtest.KilledHub, at time.Time, wh int) {
	c := h.Connect(device.Ref{Device: "cellar"}, catest.Must(credential.ParseKey(cmdtest.MovedKey)))
	defer c.Close()
	c.Send(fmt.Sprintf(`{"measured":%q,"wh":%d}`, at.UTC().Format(time.RFC3339), wh))
}

// writeReleasedMeters writes a second hub of a release, which has a device type, an actor, an import and
// two open monthly windows.
func writeReleasedMeters(t *testing.T, exe, release string) {
	t.Helper()
	h := cmdtest.StartKilledHubOf(t, exe, filepath.Join(t.TempDir(), "data"), releasedFlags(release)...)
	h.CLI("type", "apply", "-f", configtest.File(t, "meter.yaml", releasedMeterType))
	h.CLI("device", "create", "cellar", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	h.CLI("history", "import", configtest.File(t, "old.csv", "time,kWh\n2020-01-01T00:00:00Z,100\n2020-01-02T00:00:00Z,200\n"), "--device", "cellar")
	h.CLI("pipeline", "apply", "totals", "--functions", "add="+configtest.File(t, "add.js", releasedMeterActor),
		"--query", "SELECT n, total INTO totals FROM actor.add(devices PARTITION BY deviceId)")
	// Until the clock closes this window, a reading from 19 days ahead must do so, which needs OVER.
	h.CLI("pipeline", "apply", "monthly", "--early", "20d", "--query",
		"SELECT COUNT(*) AS n, SUM(kWh) AS kWh INTO monthly FROM devices TIMESTAMP BY measured OVER deviceId GROUP BY deviceId, TumblingWindow(month, 1)")
	for _, wh := range []int{1500, 2250, 4000} {
		sendMeterReading(h, time.Now(), wh)
	}
	releasedRows(t, h, "totals", 3)

	h.CLI("topic", "create", "readings", "--partitions", "2")
	h.CLI("pipeline", "apply", "march", "--query",
		"SELECT COUNT(*) AS n, SUM(volts) AS volts INTO march FROM readings TIMESTAMP BY t GROUP BY TumblingWindow(month, 1)")
	info, _ := h.At()
	produceReadings(t, info.Kafka, savedReadings)
	awaitReadings(t, h, len(savedReadings))
	h.Must("POST", "/history/flush", nil, nil)
	if rows := h.CLI("tail", "monthly", "--from", "start", "--follow=false"); rows != "" {
		t.Fatalf("the monthly window has closed: %s", rows)
	}
	name := filepath.Join("..", "testdata", "released", "meters", release)
	h.CLI("backup", name+".backup", "--with-key")
	h.Kill()
	if err := os.Remove(filepath.Join(h.Data, datadir.RunFile)); err != nil {
		t.Fatal(err)
	}
	if err := packDir(h.Data, name+".tar.gz"); err != nil {
		t.Fatal(err)
	}
}

func TestMetersOfAReleaseOpenWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const release = "2f48efd7"
	name := filepath.Join("..", "testdata", "released", "meters", release)
	wantRows := func(h *cmdtest.KilledHub, topic string, n float64, want string) {
		h.T.Helper()
		if got := fmt.Sprint(releasedRows(h.T, h, topic, n)); got != want {
			h.T.Errorf("the rows of %s are %s, want %s", topic, got, want)
		}
	}
	// The sum has the imported readings, those of the release, and a new one that the stored type converts.
	start := func(t *testing.T, data string) *cmdtest.KilledHub {
		h := cmdtest.StartKilledHubOf(t, testbuild.Program(t), data, releasedFlags(release)...)
		sendMeterReading(h, time.Now().AddDate(0, 0, 19), 8000)
		hubtest.Eventually(t, "all readings in the history", func() bool {
			return h.CLI("sql", "SELECT COUNT(*) AS n, SUM(kWh) AS kWh FROM devices", "--from", "start", "--format", "jsonl") == `{"n":6,"kWh":315.75}`+"\n"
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
		info, _ := h.At()
		produceReadings(t, info.Kafka, closingReadings)
		wantRows(h, "march", 2, "[map[n:2 volts:16.5]]")
	})
	t.Run("backup", func(t *testing.T) {
		t.Parallel()
		data := filepath.Join(t.TempDir(), "data")
		said := cmdtest.MustRestore(t, name+".backup", "--data", data)
		for _, want := range []string{"no topic settings", "no position of pipeline march", "monthly loses any open windows", "totals loses any rows that were waiting"} {
			if !strings.Contains(said, want) {
				t.Errorf("the restore does not say %q:\n%s", want, said)
			}
		}
		copyReleasedHistory(t, filepath.Join("meters", release), data)
		wantRows(start(t, data), "totals", 1, "[map[n:1 total:15.75]]")
	})
}
