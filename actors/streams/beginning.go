package streams

import (
	"context"
	"slices"
	"sync"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// beginnings caches when pipelines began that read topics from an offset.
type beginnings struct {
	mu     sync.Mutex // guards byName; nothing blocks while it is held
	byName map[string]beginning
}

// maxBeginnings bounds the pipelines in the cache.
const maxBeginnings = 256

type beginning struct {
	written uint64 // version of the settings that has the definition
	at      windows.Tick
}

// FindBeginning returns the time from which a pipeline has had all of its input, or MinTick if it has missed
// none. A window that starts earlier is partial.
func (rn *Runner) FindBeginning(ctx context.Context, d *pipelines.Definition, course *settings.Course) (windows.Tick, error) {
	if course.Began != nil {
		return *course.Began, nil
	}

	b, written := &rn.beginnings, rn.Settings.Written(settings.Pipeline+d.Name)
	b.mu.Lock()
	known, ok := b.byName[d.Name]
	b.mu.Unlock()
	if ok && known.written == written {
		return known.at, nil
	}

	cores, err := rn.CommittedCores(ctx, func(o *pipelines.Definition) bool { return o.Name == d.Name })
	if err != nil {
		return 0, err
	}

	began, complete := windows.MinTick, rn.CoversInputs(cores, d)
	applied := rn.Settings.ChangedAt(settings.PipelineStart + d.Name)
	for _, core := range cores {
		switch entries := core.Entries(d.Name); {
		case rn.catalog.IsShuffle(core.Topic):
			// It has only what the sources have sent.
		case core.Topic == rn.Topics.DeviceLog && !applied.IsZero():
			// Over the devices, a pipeline starts when it is applied.
			began = max(began, windows.TickOf(applied))
		case len(entries) == 0:
			// The core has not committed the pipeline yet, so the answer may still change.
			complete = false
		default:
			missed, err := rn.lastMissed(ctx, &core, slices.MinFunc(entries, func(a, b *recovery.PipelineClock) int { return int(a.From - b.From) }).From)
			if err != nil {
				return 0, err
			}
			began = max(began, missed)
		}
	}

	if complete {
		b.mu.Lock()
		defer b.mu.Unlock()
		if b.byName == nil || len(b.byName) >= maxBeginnings {
			b.byName = map[string]beginning{}
		}
		b.byName[d.Name] = beginning{written, began}
	}
	return began, nil
}

// lastMissed returns the timestamp of the record before an offset, or MinTick if the log has none.
func (rn *Runner) lastMissed(ctx context.Context, core *CommittedCore, offset int64) (windows.Tick, error) {
	const span = 64 // offsets, of which some hold the ends of transactions
	from := max(0, rn.Log.Gaps(core.Topic, core.Partition).Back(offset, span))
	r, err := rn.Log.LastMatch(ctx, core.Topic, core.Partition, from, offset, func(*eventlog.Record) bool { return true })
	if err != nil || r == nil {
		return windows.MinTick, err
	}
	return windows.TickOf(r.Timestamp), nil
}

// Began returns the time from which a pipeline has had all of its input, or Unset if it has missed
// none or the log does not tell.
func (rn *Runner) Began(ctx context.Context, d *pipelines.Definition) windows.Tick {
	course := rn.Settings.Course(d.Name)
	if began, err := rn.FindBeginning(ctx, d, &course); err == nil && began > windows.MinTick {
		return began
	}
	return windows.Unset
}
