package released_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

// The pipelines over the topic readings, in the data of releases since f558cfa9. Their windows
// last from 2019-03-07 to 2020-03-07, so the idle clock needs a year to close them.
var releasedQueries = map[string]string{
	"sites": `SELECT site AS k, COUNT(*) AS n, MIN(t) AS earliest, MAX(t) AS latest, TopOne(state) OVER (ORDER BY t DESC) AS newest
		INTO sites FROM readings TIMESTAMP BY t GROUP BY site, TumblingWindow(day, 366)`,
	"volts": `SELECT volts AS k, COUNT(*) AS n INTO volts FROM readings TIMESTAMP BY t GROUP BY volts, TumblingWindow(day, 366)`,
	"alarmed": `SELECT deviceId AS k, COUNT(*) AS n, SUM(CASE WHEN alarm = true THEN 1 ELSE 0 END) AS alarms
		INTO alarmed FROM readings TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(day, 366)`,
	"stepped": `WITH doubled AS (SELECT deviceId, volts + volts AS v FROM readings TIMESTAMP BY t),
		squared AS (SELECT deviceId, v * v AS v FROM doubled)
		SELECT deviceId AS k, COUNT(*) AS n, SUM(v) AS total INTO stepped FROM squared GROUP BY deviceId, TumblingWindow(day, 366)`,
}

// releasedReading is a record of the topic readings. Device d0 writes to partition 0, d1 to 1.
type releasedReading struct {
	partition       int32
	at, site, volts string
	state           string
}

// The release has saved the first readings in its stores, and has only committed the second
// ones. It has not read the third ones, which thus come after the upgrade.
var (
	savedReadings = []releasedReading{
		{0, "2019-03-08T08:00:01Z", "a", "8.0", "off"}, {1, "2019-03-08T08:00:02Z", "a", "8.5", "off"},
	}
	committedReadings = []releasedReading{
		{0, "2019-03-08T08:00:03Z", "b", "8", "idle"}, {1, "2019-03-08T08:00:04Z", "a", "8.0", "idle"},
	}
	unreadReadings = []releasedReading{
		{0, "2019-03-08T08:00:05Z", "a", "8.0", "on"},
	}
	closingReadings = []releasedReading{
		{0, "2020-03-08T00:00:00Z", "next", "1", "on"}, {1, "2020-03-08T00:00:00Z", "next", "1", "on"},
	}
)

// releasedResults are the rows of the windows, as printed maps.
var releasedResults = map[string][]string{
	"sites": {
		"map[earliest:2019-03-08T08:00:01Z k:a latest:2019-03-08T08:00:05Z n:4 newest:on]",
		"map[earliest:2019-03-08T08:00:03Z k:b latest:2019-03-08T08:00:03Z n:1 newest:idle]",
	},
	"volts":   {"map[k:8 n:4]", "map[k:8.5 n:1]"},
	"alarmed": {"map[alarms:2 k:d1 n:2]", "map[alarms:3 k:d0 n:3]"},
	"stepped": {"map[k:d0 n:3 total:768]", "map[k:d1 n:2 total:545]"},
}

func produceReadings(t *testing.T, seeds []string, readings []releasedReading) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	defer cancel()
	for _, r := range readings {
		at, err := time.Parse(time.RFC3339, r.at)
		if err != nil {
			t.Fatal(err)
		}
		id := fmt.Sprint("d", r.partition)
		value := fmt.Appendf(nil, `{"deviceId":%q,"t":%q,"site":%q,"volts":%s,"state":%q,"alarm":true}`, id, r.at, r.site, r.volts, r.state)
		record := &kgo.Record{Topic: "readings", Partition: r.partition, Key: []byte(id), Value: value, Timestamp: at}
		if err := cl.ProduceSync(ctx, record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitReadings waits until the cores of readings have committed a number of records, which the
// hub's consumer group shows.
func awaitReadings(t *testing.T, h *cmdtest.KilledHub, n int) {
	t.Helper()
	info, _ := h.At()
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	for deadline := time.Now().Add(cmdtest.Within); ; <-time.After(20 * time.Millisecond) {
		offsets, err := kadm.NewClient(cl).FetchOffsets(t.Context(), info.Hub)
		sum := int64(0)
		for _, o := range offsets["readings"] {
			sum += o.At
		}
		if sum == int64(n) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d readings are committed: %v", sum, n, err)
		}
	}
}

// writeReleasedReadings leaves open windows of releasedQueries in a hub.
func writeReleasedReadings(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	info, _ := h.At()
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if _, err := kadm.NewClient(cl).CreateTopic(t.Context(), 2, 1, nil, "readings"); err != nil {
		t.Fatal(err)
	}
	produceReadings(t, info.Kafka, savedReadings)
	// Only the first pipelines over a topic read it from its start, so all come at once.
	specs := releasedOperators(t)
	for name, query := range releasedQueries {
		specs = append(specs, map[string]any{"name": name, "query": query})
	}
	file, err := json.Marshal(map[string]any{"pipelines": specs})
	if err != nil {
		t.Fatal(err)
	}
	h.CLI("pipeline", "apply", "-f", configtest.File(t, "pipelines.yaml", string(file)))
	awaitReadings(t, h, len(savedReadings))
	// A change of the pipelines makes the cores save their state.
	h.CLI("pipeline", "apply", "copied", "--query", "SELECT 1 AS n INTO copied FROM readings")
	produceReadings(t, info.Kafka, committedReadings)
	awaitReadings(t, h, len(savedReadings)+len(committedReadings))
}

// withLogOf serves only the log of a node that does not run, so that records can be appended to it.
func withLogOf(t *testing.T, exe, data string, use func(seeds []string)) {
	t.Helper()
	cmd := exec.Command(exe, "log", "--data", filepath.Join(data, "log"), "--listen", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill() // it may have ended by itself
		_ = cmd.Wait()         // which says that it was killed
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	address, ok := strings.CutPrefix(strings.TrimSpace(line), "listening on ")
	if !ok {
		t.Fatalf("gemello log printed %q: %v", line, err)
	}
	use([]string{address})
}

// checkReleasedReadings closes the windows of releasedQueries and compares their rows. A
// pipeline whose id has changed would have lost the readings from before the upgrade.
func checkReleasedReadings(t *testing.T, h *cmdtest.KilledHub, release string) {
	t.Helper()
	info, _ := h.At()
	produceReadings(t, info.Kafka, closingReadings)
	for topic, want := range releasedResults {
		var got []string
		for _, row := range releasedRows(t, h, topic, float64(len(savedReadings)+len(committedReadings)+len(unreadReadings))) {
			for _, column := range []string{"earliest", "latest"} {
				if at, err := time.Parse(time.RFC3339, fmt.Sprint(row[column])); err == nil {
					row[column] = at.Format(time.RFC3339Nano) // the digits after the second may differ
				}
			}
			got = append(got, fmt.Sprint(row))
		}

		// 0.2 read true as a missing column, and the window keeps the readings that it has saved in that way.
		slices.Sort(got)
		if keptOldCounts := []string{"map[alarms:1 k:d1 n:2]", "map[alarms:2 k:d0 n:3]"}; !hasFeatures(release) && slices.Equal(got, keptOldCounts) {
			hubtest.Eventually(t, "the mark of "+topic, func() bool {
				return strings.Count(h.CLI("sql", "SELECT $state FROM "+topic, "--from", "start", "--format", "jsonl"), "outdated") == len(got)
			})
		} else if !slices.Equal(got, want) {
			t.Errorf("rows of %s:\n%s\nwant:\n%s", topic, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}
