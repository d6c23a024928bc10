package everyday

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench"
)

const (
	// alarmAbove is the temperature above which a message is an alarm.
	alarmAbove = 90
	// The gaps between alarms are longer than the default commit interval. They are random, so that
	// alarms fall on all parts of that interval.
	minAlarmGap = 750 * time.Millisecond
	maxAlarmGap = 1250 * time.Millisecond
)

// scheduleAlarms returns the positions of count alarms among the messages of a load, and the
// duration of that load. The first message is an alarm.
func scheduleAlarms(count, rate int) (positions map[int]bool, duration time.Duration) {
	random := rand.New(rand.NewPCG(2, 2))
	positions = map[int]bool{}
	next := 0
	for range count {
		positions[next] = true
		next += max(1, messagesIn(minAlarmGap+time.Duration(random.Int64N(int64(maxAlarmGap-minAlarmGap))), rate))
	}
	return positions, time.Duration(next+1) * time.Second / time.Duration(rate)
}

// timeAlarms continues the fleet's load with rare alarms. It returns the delays from their PUBACKs
// to a reader of the alarm topic, and fails unless each alarm arrives.
func timeAlarms(ctx context.Context, node *bench.Node, f *fleet, count int) (*bench.Latencies, *phase, error) {
	if err := node.StartPipeline(ctx, "alarms", fmt.Sprintf("SELECT deviceId, seq INTO alarms FROM devices WHERE temperature > %d", alarmAbove)); err != nil {
		return nil, nil, err
	}
	// One more alarm comes first and is not timed, because the reader is still connecting then.
	untimed := firstSeq + f.sent
	positions, duration := scheduleAlarms(count+1, f.rate)
	ctx, cancel := context.WithTimeout(ctx, duration+patience)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	arrived := map[int]time.Time{}
	g.Go(func() error {
		err := bench.ReadRows(ctx, node, "alarms", func(row struct{ Seq int }, received time.Time) (bool, error) {
			if _, twice := arrived[row.Seq]; twice || !positions[row.Seq-untimed] {
				return false, fmt.Errorf("the row for message %d is a duplicate, or that message is not an alarm", row.Seq)
			}
			arrived[row.Seq] = received
			return len(arrived) == len(positions), nil
		})
		if err != nil {
			return fmt.Errorf("only %d of %d alarms arrived: %w", len(arrived), len(positions), err)
		}
		return nil
	})
	var p *phase
	g.Go(func() (err error) {
		p, err = f.send(ctx, duration, positions)
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, nil, err
	}
	delays := &bench.Latencies{}
	for seq, acked := range p.alarms {
		if seq != untimed {
			delays.Add(arrived[seq].Sub(acked))
		}
	}
	return delays, p, nil
}
