package everyday

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/gemello/gemello/bench"
)

const hopsPerWindow = 3

func startWindow(ctx context.Context, node *bench.Node, hop time.Duration) error {
	seconds := int(hop.Seconds())
	return node.StartPipeline(ctx, "mean", fmt.Sprintf(
		"SELECT deviceId, AVG(temperature) AS t, COUNT(*) AS n, System.Timestamp() AS windowEnd INTO mean FROM devices GROUP BY deviceId, HoppingWindow(second, %d, %d)",
		hopsPerWindow*seconds, seconds))
}

type windowRow struct {
	DeviceID  string
	T         float64
	N         int64
	WindowEnd time.Time
}

// tally is a number of messages and the sum of their temperatures.
type tally struct {
	count int64
	sum   float64
}

func (t *tally) add(count int64, mean float64) {
	t.count += count
	t.sum += float64(count) * mean
}

// audit compares the window's rows with the acknowledged messages.
//
// Windows overlap, so their counts cannot simply be added up. But a series of every third window
// covers each message exactly once. A device is confirmed as soon as one of its three series adds
// up, which takes at most one hop after its last message. No series may ever count too much.
type audit struct {
	hop       time.Duration
	acked     map[string]tally
	counted   map[series]tally
	confirmed map[string]bool
}

type series struct {
	device string
	offset int64 // in hops
}

func newAudit(hop time.Duration, acked map[string]tally) *audit {
	return &audit{hop, acked, map[series]tally{}, map[string]bool{}}
}

// add checks a row, and reports whether all devices are now confirmed.
func (a *audit) add(row windowRow, _ time.Time) (done bool, err error) {
	s := series{row.DeviceID, row.WindowEnd.UnixNano() / int64(a.hop) % hopsPerWindow}
	got, want := a.counted[s], a.acked[row.DeviceID]
	got.add(row.N, row.T)
	a.counted[s] = got
	switch {
	case row.N < 1 || got.count > want.count:
		return false, fmt.Errorf("the windows count %d messages of device %q, but %d were acknowledged", got.count, row.DeviceID, want.count)
	case got.count < want.count:
	case math.Abs(got.sum-want.sum) > 1e-9*want.sum:
		return false, fmt.Errorf("the windows give device %s a mean temperature of %g instead of %g", row.DeviceID, got.sum/float64(got.count), want.sum/float64(want.count))
	default:
		a.confirmed[row.DeviceID] = true
	}
	return len(a.confirmed) == len(a.acked), nil
}

// verifyWindow waits for the current hop to end, and returns an error unless the window has counted
// every acknowledged message exactly once.
func verifyWindow(ctx context.Context, node *bench.Node, hop time.Duration, acked map[string]tally) error {
	if len(acked) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, hop+patience)
	defer cancel()
	a := newAudit(hop, acked)
	if err := bench.ReadRows(ctx, node, "mean", a.add); err != nil {
		return fmt.Errorf("the windows match the acknowledged messages of only %d of %d devices: %w", len(a.confirmed), len(acked), err)
	}
	return nil
}
