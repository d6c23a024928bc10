package tryout

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// maxLookBack limits how much of the history before the range is read for a rule's last values.
const maxLookBack = 7 * 24 * time.Hour

// Latest returns the next devices and modules of a partition with their latest values, or none at the end.
type Latest func(ctx context.Context, partition int32, after device.Ref) ([]latest.Row, error)

// Pages yields the pages of all partitions. An error ends them.
func (list Latest) Pages(ctx context.Context, partitions int32) iter.Seq2[[]latest.Row, error] {
	return func(yield func([]latest.Row, error) bool) {
		var after device.Ref
		for p := int32(0); p < partitions; {
			within, cancel := context.WithTimeout(ctx, deviceTimeout)
			rows, err := list(within, p, after)
			cancel()
			if err == nil && len(rows) == 0 {
				p, after = p+1, device.Ref{}
				continue
			}
			if !yield(rows, err) || err != nil {
				return
			}
			after = rows[len(rows)-1].Ref
		}
	}
}

// startWithValues starts the rule before the range is read, because two readings of the history cannot be nested.
func (t *dryRun) startWithValues(ctx context.Context) error {
	first := windows.TickOf(t.response.To)
	if t.rule.WatchesSilence() { // the start depends on the first record
		probe := t.reading
		probe.Warn = func(w warning.Coded) { t.beginsLater = t.beginsLater || w.Code == history.BeginsLater }
		err := past.Records(ctx, conditions.Source(t.rule), 0, probe, func(_ int32, r *partition.Record) error {
			first = r.Arrival
			return errFound
		})
		if err != nil && !errors.Is(err, errFound) {
			return err
		}
	}
	if err := t.start(ctx, first); err != nil {
		return err
	}
	return t.recall(ctx)
}

var errFound = errors.New("the first record was found")

// recall gives a rule that has just started the last values that a live rule would have taken from the latest
// values of that time. The history has the values that have changed since, and the latest values have the others.
func (t *dryRun) recall(ctx context.Context) error {
	before := t.reading
	before.From, before.To = before.From-min(t.rule.Spans().Remember, maxLookBack).Milliseconds(), before.From
	before.Warn = func(warning.Coded) {} // a history that begins later only means that less is known
	err := past.Records(ctx, conditions.Source(t.rule), history.Module|history.Properties|history.Body, before, func(number int32, r *partition.Record) error {
		return t.replay.Prime(number, r)
	})
	if err != nil || t.latest == nil {
		return err
	}
	for rows, err := range t.latest.Pages(ctx, t.devices.Partitions()) {
		if err != nil {
			t.warn("the rule was tried without the values from more than 7 days before the range, because the latest values cannot be read: %v", err)
			break
		}
		for i := range rows {
			if err := t.replay.AddLatest(&rows[i]); err != nil {
				return fmt.Errorf("cannot read the twin of %s: %w", rows[i].Ref, err)
			}
		}
	}
	return nil
}

// recalls reports whether the rule starts with last values.
func (t *dryRun) recalls() bool {
	return t.rule.Remember != "" && conditions.CannotStartFromLatest(&t.rule) == ""
}
