package past

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

const yearsMemory = "512MiB"

// monthPairs read all rows.
func monthPairs() []pair {
	const (
		byHour       = "SELECT date_trunc('month', hour) AS t, SUM(used) AS v FROM hourly GROUP BY 1"
		byDevice     = "SELECT deviceId AS k, date_trunc('month', $start) AS t, SUM(used) AS v FROM hourly GROUP BY 1, 2"
		peerByDevice = "SELECT deviceId AS k, date_trunc('month', hour) AS t, SUM(used) AS v FROM hourly GROUP BY 1, 2"
	)
	return []pair{
		{"by-start", "SELECT date_trunc('month', $start) AS t, SUM(used) AS v FROM hourly GROUP BY 1", byHour},
		{"by-hour", byHour, byHour},
		{"by-device", byDevice, peerByDevice},
	}
}

// weekPairs read the last 7 days. Only their conditions say so, because the range of the request has all rows.
func weekPairs(f *fleet) []pair {
	since := func(column string) string {
		return fmt.Sprintf("SELECT deviceId AS k, SUM(used) AS v FROM hourly WHERE %s >= %s GROUP BY 1", column, f.daysBeforeEnd(7))
	}
	return []pair{{"by-start", since("$start"), since("hour")}, {"by-hour", since("hour"), since("hour")}}
}

// RunYears measures queries over a result topic with a row for each device and hour, on a node with little memory. It
// prints like [Run]. The options must be valid, and have a reading for each row.
func RunYears(ctx context.Context, o Options, out io.Writer) error {
	o.ServeArgs = slices.Concat([]string{"--limits.total_memory", yearsMemory}, o.ServeArgs)
	r, err := newRun(ctx, o, out)
	if err != nil {
		return err
	}
	defer r.close()

	name := fmt.Sprintf("Years/rows=%d", r.fleet.readings())
	if err := r.findOrWriteYears(ctx, name); err != nil {
		return err
	}

	var duck *duckDB
	if o.Peer {
		if duck, err = startDuckDB(ctx, o.Python); err != nil {
			return err
		}
		defer duck.stop()

		if err := r.givePeerYears(duck); err != nil {
			return err
		}
	}

	n, err := r.startNode(ctx)
	if err != nil {
		return err
	}
	defer n.Close()

	if err := n.Rest(ctx); err != nil {
		return err
	}
	idle := float64(n.PeakMemory()) / (1 << 20)

	request := map[string]string{"from": r.fleet.start.Format(time.RFC3339)}
	months := &suite{name: name + "/months", request: request, pairs: monthPairs(), runs: 1}
	week := &suite{name: name + "/week", request: request, pairs: weekPairs(r.fleet), runs: panelRuns}
	for _, s := range slices.Repeat([]*suite{months, week}, o.Rounds) {
		if err := s.round(ctx, node{Node: n}, duck, out); err != nil {
			return errors.Join(n.Failure(), err)
		}
	}

	peak := float64(n.PeakMemory()) / (1 << 20)
	bench.Report(out, name+"/memory", 1, idle, "idle-MiB", peak, "peak-MiB")
	fmt.Fprintf(out, "REPORT\trows=%d\trounds=%d\tpeak_mib=%.0f", r.fleet.readings(), o.Rounds, peak)
	if o.Peer {
		fmt.Fprintf(out, "\tmonths_worst_vs_duckdb=%.2f\tweek_worst_vs_duckdb=%.2f", bench.Median(months.worst), bench.Median(week.worst))
	}
	fmt.Fprintln(out)
	return nil
}

// keptRows describes the rows in a run's directory. It is stored last, so it also says that they are complete.
type keptRows struct {
	Devices, Days int
	Start         time.Time
}

// findOrWriteYears makes sure that the run's directory has a hub with the topic hourly.
func (r *run) findOrWriteYears(ctx context.Context, name string) error {
	file := filepath.Join(r.dir, "rows.json")
	if text, err := os.ReadFile(file); err == nil {
		var kept keptRows
		if err := json.Unmarshal(text, &kept); err != nil {
			return fmt.Errorf("cannot read %s: %w", file, err)
		}
		if kept.Devices != r.Devices || kept.Days != r.Days {
			return fmt.Errorf("%s has the rows of --devices %d --days %d; use those flags, or another --data", r.dir, kept.Devices, kept.Days)
		}

		r.fleet.start = kept.Start
		return nil
	}

	// The directory might belong to a real hub, whose history the benchmark must not touch.
	if entries, _ := os.ReadDir(r.dir); len(entries) > 0 {
		return fmt.Errorf("%s is not empty, and lacks the rows of an earlier run; choose another --data", r.dir)
	}

	cpu, rows := bench.OwnCPU(), float64(r.fleet.readings())
	size, err := r.createHub(ctx, "hourly", r.fleet.hourRows(ctx))
	if err != nil {
		return fmt.Errorf("cannot write the history files: %w", err)
	}
	bench.Report(r.out, name+"/files", r.fleet.readings(), float64(size)/rows, "file-B/row", (bench.OwnCPU()-cpu).Seconds()*1e6/rows, "write-cpu-µs/row")

	if err := r.createTopic(ctx); err != nil {
		return fmt.Errorf("cannot create the topic: %w", err)
	}

	text, _ := json.Marshal(keptRows{r.Devices, r.Days, r.fleet.start}) // numbers and a recent time cannot fail
	return os.WriteFile(file, text, 0o600)
}

// createTopic creates the topic that continues the written history.
func (r *run) createTopic(ctx context.Context) error {
	n, err := r.startNode(ctx)
	if err != nil {
		return err
	}
	defer n.Close()

	// The further year lets later runs find all rows.
	settings := fmt.Appendf(nil, `{"partitions":%d,"history":"%dd"}`, partitions, r.Days+366)
	if err := n.Call(ctx, http.MethodPut, "/topics/hourly", settings, nil); err != nil {
		return err
	}
	return n.MergeHistory(ctx)
}

// givePeerYears gives DuckDB the table hourly, sorted like the node's files by day, device and hour.
func (r *run) givePeerYears(duck *duckDB) error {
	f, file := r.fleet, filepath.Join(r.dir, "hourly.parquet")

	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		query := fmt.Sprintf(`SELECT %s AS deviceId, epoch_ms(%d + turn * 3600000) AS hour, %s %% 5000 / 1000 AS used
			FROM (SELECT place // 24 %% %d AS device, place // 24 // %[4]d * 24 + place %% 24 AS turn, turn * %[4]d + device AS i FROM range(%d) t(place))`,
			peerDeviceID, f.start.UnixMilli(), peerNoise, f.devices, f.readings())
		if _, err := duck.store(query, file); err != nil {
			return errors.Join(err, os.RemoveAll(file))
		}
	}

	return duck.view("hourly", "FROM "+quote(file))
}

// hourRows yields the rows that a pipeline would have written at the end of each hour, like [fleet.rows].
func (f *fleet) hourRows(ctx context.Context) iter.Seq[*history.Row] {
	keys, places := f.keys()

	return func(yield func(*history.Row) bool) {
		var offsets [partitions]int64
		var row history.Row
		label := rowid.Label{
			Writer: rowid.Hash("hourly"), Shape: rowid.Hash("hours"), Version: uint64(f.start.UnixMicro()),
			Plain: rowid.Members("").With(0).With(1), End: windows.TickOf(f.start),
		}

		for turn := 0; turn < f.each && ctx.Err() == nil; turn++ {
			label.Start, label.End = label.End, label.End+windows.Hour
			hour := label.Start.String()

			// The header lacks the group, because the group is the record's key.
			headers := map[string]string{rowid.Header: string(label.AppendWindow(nil))}
			row.Time, row.Properties = label.End.Millis(), history.AppendProperties(nil, maps.All(headers))

			for device := range f.devices {
				row.Key, row.Partition, row.Offset = keys[device], places[device], offsets[places[device]]
				offsets[row.Partition]++

				b := append(append(row.Body[:0], `{"deviceId":"`...), row.Key...)
				b = append(append(b, `","hour":"`...), hour...)
				b = appendFixed(append(b, `","used":`...), noise(int64(turn)*int64(f.devices)+int64(device))%5000, 1000)
				row.Body = append(b, '}')
				if !yield(&row) {
					return
				}
			}
		}
	}
}
