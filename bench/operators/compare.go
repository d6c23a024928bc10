package operators

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
)

// CompareOptions describe a comparison of the operators.
type CompareOptions struct {
	NodeOptions
	Devices int
	Records int // rounded up to whole minutes of all devices
	Rounds  int
}

const (
	minDevices = 100 // so that every partition has some
	maxMinutes = 10_000
	// rest lets the node finish what came before a measurement.
	rest = 500 * time.Millisecond
)

// Compare prints a Go benchmark line for each query in each round, and then the median of each
// query's ratios. It fails unless every query writes the expected rows.
func Compare(ctx context.Context, o CompareOptions, out io.Writer) error {
	if o.Devices < minDevices || o.Records < 1 || o.Rounds < 1 || o.Records/o.Devices > maxMinutes*readings {
		return fmt.Errorf("the benchmark needs at least %d devices, one record and one round, and at most %d records for each device", minDevices, maxMinutes*readings)
	}
	node, err := bench.StartNode(ctx, o.Binary, o.Dir, o.Host, o.args()...)
	if err != nil {
		return err
	}
	defer node.Close()
	r, err := connect(ctx, node)
	if err != nil {
		return err
	}
	defer r.log.Close()
	c := &comparison{run: r, minutes: (o.Records-1)/readings/o.Devices + 1}
	if err := c.prepare(ctx, o.Devices); err != nil {
		return err
	}
	records, ratios := o.Devices*c.minutes*readings, make([][]float64, len(queries))
	for round := 1; round <= o.Rounds; round++ {
		var tumbling time.Duration
		for i, q := range queries {
			cpu, err := c.measure(ctx, q, fmt.Sprintf("%s-%d", q.name, round))
			if err != nil {
				return fmt.Errorf("cannot measure the query %q: %w", q.name, err)
			}
			if i == 0 {
				tumbling = cpu
			}
			if tumbling == 0 {
				return errors.New("the node reports no CPU time; run the benchmark on Linux, and with more records")
			}
			ratio := cpu.Seconds() / tumbling.Seconds()
			ratios[i] = append(ratios[i], ratio)
			fmt.Fprintf(out, "BenchmarkOperators/%s/round=%d\t%d\t%d rows\t%.0f cpu-ns/record\t%.2f of-tumbling\n",
				q.name, round, records, o.Devices*c.minutes, float64(cpu.Nanoseconds())/float64(records), ratio)
		}
	}
	line := fmt.Sprintf("REPORT\trounds=%d", o.Rounds)
	for i := 1; i < len(queries); i++ {
		slices.Sort(ratios[i])
		line += fmt.Sprintf("\t%s_median=%.2f", queries[i].name, (ratios[i][(o.Rounds-1)/2]+ratios[i][o.Rounds/2])/2)
	}
	_, err = fmt.Fprintln(out, line)
	return err
}

type comparison struct {
	*run
	minutes int
	// from is where the event times and the replays start. All event times are in the past, because a
	// time that is ahead of the clock closes no window.
	from  time.Time
	sites []map[string]string // the reference data, with a row for each device
}

// prepare creates the devices with their twins, and writes the input.
func (c *comparison) prepare(ctx context.Context, devices int) error {
	if err := c.put(ctx, "/pipelines/history", map[string]string{"query": historyQuery}); err != nil {
		return err
	}
	logins, err := c.node.CreateDevices(ctx, "sensor", devices)
	if err != nil {
		return err
	}
	g, patching := errgroup.WithContext(ctx)
	g.SetLimit(64)
	for i, login := range logins {
		c.sites = append(c.sites, map[string]string{"id": login.DeviceID, "site": siteOf(i)})
		g.Go(func() error {
			patch := fmt.Appendf(nil, `{"tags":{"site":%q},"properties":{"desired":{"limit":%d}}}`, siteOf(i), i%10)
			return c.node.Call(patching, http.MethodPatch, "/twins/"+login.DeviceID, patch, nil)
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	c.from = time.Now().UTC().Truncate(time.Minute).Add(-2*time.Hour - time.Duration(c.minutes)*time.Minute)
	if err := sendTelemetry(ctx, c.node.Address("mqtt"), logins, c.from, c.minutes); err != nil {
		return err
	}
	return c.node.Rest(ctx)
}

// measure returns the CPU time of the node from the moment a query is applied until its last row is
// committed. name is that of both the pipeline and its result topic.
func (c *comparison) measure(ctx context.Context, q query, name string) (time.Duration, error) {
	spec := map[string]any{"query": fmt.Sprintf(q.text, name), "late": tolerance.String(), "outOfOrder": (burst * time.Second).String()}
	if q.sites {
		spec["references"] = map[string]any{"sites": map[string]any{"rows": c.sites}}
	}
	if err := c.createTopic(ctx, name); err != nil {
		return 0, err
	}
	pause.For(ctx, rest)
	before := c.node.CPU()
	if err := c.put(ctx, "/pipelines/"+name+"?from="+c.from.Format(time.RFC3339Nano), spec); err != nil {
		return 0, err
	}
	rows := map[string]int{}
	err := c.awaitRows(ctx, name, len(c.sites)*c.minutes, func() error { return nil }, func(text []byte) error {
		var row result
		err := json.Unmarshal(text, &row)
		if rows[row.DeviceID]++; err != nil || row.N != q.n || rows[row.DeviceID] > c.minutes || q.valid != nil && !q.valid(row, rows[row.DeviceID] == 1) {
			return fmt.Errorf("the query wrote the unexpected row %.200s", text)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	cpu := c.node.CPU() - before
	return cpu, c.node.Call(ctx, http.MethodDelete, "/pipelines/"+name, nil, nil)
}
