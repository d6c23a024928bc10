package past

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// sites is the number of values of the meters' tag.
	sites = 5

	hourlyQuery = "SELECT deviceId, System.WindowStart() AS hour, System.Timestamp() AS windowEnd, AVG(power) AS power, INCREASE(kwh) AS used " +
		"INTO hourly FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(hour, 1) HOLD Duration(hour, 1) HAVING COUNT(*) > 0"

	// peerSteps are the readings in DuckDB, each with the counter's increase since the meter's previous reading.
	peerSteps = "(SELECT *, kwh - lag(kwh) OVER (PARTITION BY deviceId ORDER BY time) AS step FROM devices)"

	peerHourlyQuery = "SELECT deviceId, date_trunc('hour', time) AS hour, hour + INTERVAL 1 HOUR AS windowEnd, avg(power) AS power, " +
		"coalesce(sum(step), 0) AS used FROM " + peerSteps + " GROUP BY 1, 2 ORDER BY hour::DATE, deviceId, hour"
)

// meterPairs returns four queries over the readings, and four over the hourly rows.
func meterPairs(f *fleet) []pair {
	const daily = " GROUP BY deviceId, TumblingWindow(day, 1)"
	const peerDaily = " GROUP BY deviceId, time::DATE"
	same := func(name, text string) pair { return pair{name, text, text} }

	return []pair{
		{
			"by-site", "SELECT $twin.tags.site AS k, AVG(power) AS v FROM devices GROUP BY $twin.tags.site",
			"SELECT site AS k, avg(power) AS v FROM devices JOIN twins USING (deviceId) GROUP BY site",
		},
		{
			"daily-mean", "SELECT deviceId AS k, AVG(power) AS v FROM devices TIMESTAMP BY $time" + daily,
			"SELECT deviceId AS k, avg(power) AS v FROM devices" + peerDaily,
		},
		{
			"increase", "SELECT deviceId AS k, INCREASE(kwh) AS v FROM devices" + daily + " HOLD Duration(hour, 2) HAVING COUNT(*) > 0",
			"SELECT deviceId AS k, coalesce(sum(step), 0) AS v FROM " + peerSteps + peerDaily,
		},
		{
			"deduplicate", "SELECT deviceId AS k, SUM(power) AS v FROM devices DEDUPLICATE BY deviceId, $time WITHIN Duration(day, 1)" + daily,
			"SELECT deviceId AS k, sum(power) AS v FROM (SELECT deviceId, time, any_value(power) AS power FROM devices GROUP BY 1, 2)" + peerDaily,
		},
		same("rows-by-meter", "SELECT deviceId AS k, SUM(used) AS v FROM hourly GROUP BY deviceId"),
		same("rows-by-day", "SELECT SUM(used) AS v FROM hourly GROUP BY date_trunc('day', hour)"),
		same("recent-rows", "SELECT AVG(power) AS v FROM hourly WHERE windowEnd > "+f.daysBeforeEnd(3)+" GROUP BY windowEnd"),
		same("one-meter", "SELECT used AS v FROM hourly WHERE deviceId = "+quote(DeviceID(17%f.devices))),
	}
}

// RunMeters fills an hourly result topic with a repair, and then measures queries over the readings of meters and
// over that topic. It prints like [Run]. The options must be valid.
func RunMeters(ctx context.Context, o Options, out io.Writer) error {
	r, err := newRun(ctx, o, out)
	if err != nil {
		return err
	}
	defer r.close()

	if r.fleet.meterStep() == 0 {
		return errors.New("the meters must send at most 500 readings per second together; lower --readings, or raise --days")
	}
	if _, err := r.createHub(ctx, history.Devices, r.fleet.meterRows(ctx)); err != nil {
		return fmt.Errorf("cannot write the history files: %w", err)
	}
	n, err := r.startNode(ctx)
	if err != nil {
		return err
	}
	defer n.Close()

	name := fmt.Sprintf("Meters/readings=%d", r.fleet.readings())
	repair, err := r.fillHourly(ctx, n, name)
	if err != nil {
		return errors.Join(n.Failure(), err)
	}

	var duck *duckDB
	var peerRepair cost
	if o.Peer {
		if duck, err = startDuckDB(ctx, o.Python); err != nil {
			return err
		}
		defer duck.stop()

		if peerRepair, err = r.fillPeer(duck); err != nil {
			return err
		}
		bench.Report(out, name+"/repair/duckdb", 1, peerRepair.cpu.Seconds(), "cpu-s")
	}

	request := map[string]string{"by": "measured", "from": r.fleet.start.Format(time.RFC3339)}
	s := suite{name: name + "/queries", request: request, pairs: meterPairs(r.fleet), runs: 3}
	for range o.Rounds {
		if err := s.round(ctx, node{Node: n}, duck, out); err != nil {
			return errors.Join(n.Failure(), err)
		}
	}

	fmt.Fprintf(out, "REPORT\treadings=%d\trounds=%d", r.fleet.readings(), o.Rounds)
	if o.Peer {
		fmt.Fprintf(out, "\tcpu_vs_duckdb=%.2f\tworst_vs_duckdb=%.2f\trepair_vs_duckdb=%.2f",
			bench.Median(s.means), bench.Median(s.worst), repair/peerRepair.cpu.Seconds())
	}
	fmt.Fprintln(out)
	return nil
}

// fillHourly creates the meters and the topic hourly, and returns the CPU seconds of the repair that fills the topic.
func (r *run) fillHourly(ctx context.Context, n *bench.Node, name string) (float64, error) {
	var meters []byte
	for i := range r.Devices {
		meters = fmt.Appendf(meters, `{"id":%q,"authentication":{"type":"sas","symmetricKey":{}},"tags":{"site":"site-%d"}}`+"\n", DeviceID(i), i%sites)
	}
	if err := n.Call(ctx, http.MethodPost, "/import", meters, nil); err != nil {
		return 0, fmt.Errorf("cannot create the meters: %w", err)
	}

	definition := fmt.Appendf(nil, `{"query":%q,"delay":"1s","repair":"2d"}`, hourlyQuery)
	if err := n.Call(ctx, http.MethodPut, "/pipelines/hourly", definition, nil); err != nil {
		return 0, fmt.Errorf("cannot apply the pipeline: %w", err)
	}
	if err := n.Rest(ctx); err != nil {
		return 0, err
	}

	filled, cpu, err := r.repairAll(ctx, n, "/pipelines/hourly/repairs")
	if err != nil {
		return 0, err
	}

	before := n.CPU()
	if err := n.MergeHistory(ctx); err != nil {
		return 0, err
	}
	bench.Report(r.out, name+"/repair/gemello", 1, cpu, "cpu-s", (n.CPU() - before).Seconds(), "files-cpu-s", filled.Added, "rows")

	return cpu, n.Rest(ctx)
}

// fillPeer gives DuckDB the tables devices, twins and hourly. It returns the cost of computing and writing the last.
func (r *run) fillPeer(duck *duckDB) (cost, error) {
	f := r.fleet
	readings, hourly := filepath.Join(r.dir, "typed.parquet"), filepath.Join(r.dir, "hourly.parquet")

	query := fmt.Sprintf(`SELECT %s AS deviceId, epoch_ms(%d + i * %d) AS time, noise %% 900 / 100 AS power, (turn * 200 + noise // 900 %% 100) / 1000 AS kwh
		FROM (SELECT i, i // %d AS turn, i %% %[4]d AS device, %s AS noise FROM range(%d) t(i)) ORDER BY time::DATE, deviceId, time`,
		peerDeviceID, f.start.UnixMilli()+1, f.meterStep(), f.devices, peerNoise, f.readings())
	if _, err := duck.store(query, readings); err != nil {
		return cost{}, err
	}
	if err := duck.view("devices", "FROM "+quote(readings)); err != nil {
		return cost{}, err
	}

	twins := fmt.Sprintf("CREATE TABLE twins AS SELECT %s AS deviceId, 'site-' || device %% %d AS site FROM range(%d) t(device)", peerDeviceID, sites, f.devices)
	if _, _, err := duck.query(nil, twins); err != nil {
		return cost{}, err
	}

	c, err := duck.store(peerHourlyQuery, hourly)
	if err != nil {
		return c, err
	}
	return c, duck.view("hourly", "FROM "+quote(hourly))
}

// meterStep returns the milliseconds between two readings of the fleet. The number is even and the first reading
// comes 1 ms after midnight, so no reading is on the edge of a window, where the programs choose different sides.
func (f *fleet) meterStep() int64 { return f.span.Milliseconds() / f.readings() &^ 1 }

// meterRows yields readings with a power and a rising counter, like [fleet.rows].
func (f *fleet) meterRows(ctx context.Context) iter.Seq[*history.Row] {
	keys, places := f.keys()
	first, step := f.start.UnixMilli()+1, f.meterStep()

	return func(yield func(*history.Row) bool) {
		var offsets [partitions]int64
		var row history.Row
		for turn := 0; turn < f.each && ctx.Err() == nil; turn++ {
			for device := range f.devices {
				i := int64(turn)*int64(f.devices) + int64(device)
				row.Key, row.Partition, row.Offset, row.Time = keys[device], places[device], offsets[places[device]], first+i*step
				offsets[row.Partition]++

				b := appendFixed(append(row.Body[:0], `{"power":`...), noise(i)%900, 100)
				b = appendFixed(append(b, `,"kwh":`...), turn*200+noise(i)/900%100, 1000)
				row.Body = append(b, '}')
				if !yield(&row) {
					return
				}
			}
		}
	}
}

// These are [DeviceID] of the column device and [noise] of the column i, in DuckDB's SQL.
const (
	peerDeviceID = "printf('sensor-%07d', device)"
	peerNoise    = "(i * 48271 % 2147483647) * (i * 48271 % 2147483647) % 2147483647"
)

// noise returns a number that looks random, by a formula that DuckDB can repeat.
func noise(i int64) int {
	const prime = 1<<31 - 1
	spread := i * 48271 % prime
	return int(spread * spread % prime)
}
