package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// fleetCount is what is known of one device's messages.
type fleetCount struct {
	stored int64 // records in the log: a message whose acknowledgement was lost is there twice
	last   int64 // messages 1 to last are there
}

// verdict compares what devices know with the log, and that with each pipeline.
func (r *fleetRun) verdict(ctx context.Context) error {
	node := r.node.Load()
	// A core that still recovers tells no lag.
	if err := r.running(ctx); err != nil {
		return err
	}
	if err := node.Rest(ctx); err != nil {
		return r.explain(err)
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: node.Info.Kafka, ClientID: "gemello-bench"})
	if err != nil {
		return err
	}
	defer log.Close()
	r.patience = 2*r.Window + time.Minute
	return r.compare(ctx, log)
}

func (r *fleetRun) compare(ctx context.Context, log *eventlog.Log) error {
	numbers := make(map[string]int, r.Devices)
	for _, d := range r.devices {
		numbers[d.client.id] = d.number
	}
	counts, err := r.stored(ctx, log, numbers)
	if err != nil {
		return err
	}
	var acked, lost, stored int64
	for _, d := range r.devices {
		acked += d.acked.Load()
		stored += counts[d.number].stored
		lost += max(0, d.acked.Load()-counts[d.number].last)
	}
	wrong := 0
	for p := range r.Pipelines {
		ok, err := r.counted(ctx, log, fleetTopic(p), numbers, counts, stored)
		if err != nil {
			return err
		}
		if !ok {
			wrong++
		}
	}
	metrics := []any{float64(r.resident.Load()) / (1 << 20), "rss-peak-MB", r.slowest.Seconds(), "slowest-start-s",
		stored, "stored", lost, "lost", wrong, "wrong-pipelines"}
	if r.group != nil {
		metrics = append(metrics, float64(r.group.peak())/(1<<20), "group-peak-MB", r.group.kills(), "ended-by-system")
	}
	report(r.out, fmt.Sprintf("Fleet/devices=%d/rate=%g/pipelines=%d/kills=%d", r.Devices, r.Rate, r.Pipelines, r.Kills), acked, metrics...)
	if lost > 0 || wrong > 0 {
		return fmt.Errorf("%d acknowledged messages were lost, and %d of %d pipelines have wrong counts", lost, wrong, r.Pipelines)
	}
	return nil
}

// stored reads all telemetry back from the topic of events.
func (r *fleetRun) stored(ctx context.Context, log *eventlog.Log, numbers map[string]int) ([]fleetCount, error) {
	counts := make([]fleetCount, r.Devices)
	return counts, readAll(ctx, log, "gemello.events", nil, func(rec *eventlog.Record) error {
		i, ok := numbers[string(rec.Key)]
		var body struct{ Seq int64 }
		if !ok || json.Unmarshal(rec.Value, &body) != nil || body.Seq == 0 {
			return nil // an event of the hub's own
		}
		c := &counts[i]
		c.stored++
		if body.Seq == c.last+1 {
			c.last++
		}
		return nil
	})
}

// counted reads the rows of a pipeline until they count as many messages as the
// log has or no more come, and compares device by device.
func (r *fleetRun) counted(ctx context.Context, log *eventlog.Log, topic string, numbers map[string]int, want []fleetCount, all int64) (bool, error) {
	got, sum, from := make([]int64, r.Devices), int64(0), map[int32]int64{}
	// The last window closes when it is over and late messages can't come.
	for deadline := time.Now().Add(r.patience); ; {
		err := readAll(ctx, log, topic, from, func(rec *eventlog.Record) error {
			var row struct {
				DeviceID string `json:"deviceId"`
				N        int64  `json:"n"`
			}
			if err := json.Unmarshal(rec.Value, &row); err != nil {
				return fmt.Errorf("cannot read a result row of %s: %w", topic, err)
			}
			got[numbers[row.DeviceID]] += row.N
			sum += row.N
			return nil
		})
		if err != nil {
			return false, err
		}
		if sum >= all || time.Now().After(deadline) {
			break
		}
		if err := sleep(ctx, time.Second); err != nil {
			return false, err
		}
	}
	wrong := 0
	for i := range got {
		if got[i] != want[i].stored {
			wrong++
		}
	}
	if wrong > 0 {
		fmt.Fprintf(r.out, "# %s counts %d messages of %d, wrong for %d devices\n", topic, sum, all, wrong)
	}
	return wrong == 0, nil
}

// readAll visits what a topic holds beyond from, which it moves on; nil is the
// start.
func readAll(ctx context.Context, log *eventlog.Log, topic string, from map[int32]int64, visit func(*eventlog.Record) error) error {
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return err
	}
	for p, r := range ranges {
		if err := log.ReadRange(ctx, topic, p, max(r.Start, from[p]), r.Stable, visit); err != nil {
			return err
		}
		if from != nil {
			from[p] = r.Stable
		}
	}
	return nil
}
