package counter

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/eventlog"
)

// probedKeys is how many keys a probe asks for their counts. They are enough to reach every partition.
const probedKeys = 1000

// report is a row that an actor emits.
type report struct {
	DeviceID string
	Count    int
	Probe    int // the number of the probe that the row answers; 0 for the row of a timer
}

// pending has the counts that have not been reported yet, by key.
type pending map[string]int

// take checks a report, and removes its key.
func (p pending) take(row report) error {
	want, ok := p[row.DeviceID]
	switch {
	case !ok:
		return fmt.Errorf("the key %q was reported twice, or is not in the input", row.DeviceID)
	case row.Count != want:
		return fmt.Errorf("the actor of the key %q counted %d records; expected %d", row.DeviceID, row.Count, want)
	}
	delete(p, row.DeviceID)
	return nil
}

// expect reads a topic until all counts have been reported in answer to a probe, or by timers.
func (r *run) expect(ctx context.Context, topic string, probe int, counts pending) error {
	counts = maps.Clone(counts)
	err := bench.ReadRows(ctx, r.hub.Nodes[0], topic, func(row report, _ time.Time) (done bool, err error) {
		if row.Probe == probe && !strings.HasPrefix(row.DeviceID, closingPrefix) {
			err = counts.take(row)
		}
		return len(counts) == 0, err
	})
	if err != nil {
		return fmt.Errorf("the counts of %d keys are missing: %w", len(counts), err)
	}
	return nil
}

// probe asks the actors of some random keys for their counts, and checks the answers.
func (r *run) probe(ctx context.Context, number int) error {
	asked, now := pending{}, time.Now()
	var records []*eventlog.Record
	for key, count := range r.counts {
		records = append(records, r.record(key, now, fmt.Sprintf(`"probe":%d`, number)))
		if asked[key] = count; len(asked) == probedKeys {
			break
		}
	}
	if err := r.send(ctx, slices.Values(records)); err != nil {
		return err
	}
	return r.expect(ctx, r.output, number, asked)
}
