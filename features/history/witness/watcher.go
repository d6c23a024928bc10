package witness

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// restsPerRetention divides a topic's retention. A shorter pause is not stored, so a busy topic causes no
	// writes, and a loss is overstated by at most that part of the retention.
	restsPerRetention = 16
	maxRests          = 4096
)

// Watcher looks at the topics of sources, and stores what it finds. Only one goroutine may use it.
type Watcher struct {
	Store Store
	Log   *eventlog.Log
	Hub   string

	seen map[string]sighting // by source

	tables     []string // see LookAtTables
	tablesSeen time.Time
}

// sighting has the end of each partition of a topic, and when this process first saw that end.
type sighting struct {
	topicID string
	ends    []Rest
}

// Look looks at some sources once, and forgets all other topics.
func (w *Watcher) Look(ctx context.Context, sources []string) error {
	if w.seen == nil {
		w.seen = map[string]sighting{}
	}
	maps.DeleteFunc(w.seen, func(source string, _ sighting) bool { return !slices.Contains(sources, source) })
	failed := w.Store.keepOnly(ctx, slices.Concat(sources, w.tables))
	for _, source := range sources {
		if err := w.lookAt(ctx, source); !errors.Is(err, eventlog.ErrNoTopic) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

func (w *Watcher) lookAt(ctx context.Context, source string) error {
	view, err := logsource.Look(ctx, w.Log, w.Hub, source, 0)
	if err != nil {
		return err
	}
	_, stamp := w.Log.Now() // after the view, so that no record of the view is newer
	now := stamp.UnixMilli()
	configs, _ := w.Log.DescribeConfigs(ctx, view.Topic.Name) // if the log does not tell, only empty partitions count
	retention, _ := configs[view.Topic.Name].Number(eventlog.ConfigRetention)
	before, current := w.seen[source], sighting{topicID: view.TopicID()}
	var quiet []Rest
	for p, r := range view.Ranges {
		end := Rest{Partition: int32(p), End: r.High, Since: now}
		if before.topicID == current.topicID && p < len(before.ends) && before.ends[p].End == r.High {
			end = before.ends[p]
		}
		current.ends = append(current.ends, end)
		paused := retention > 0 && now-end.Since > retention/restsPerRetention
		if r.High > 0 && (paused || r.Start == r.High) {
			quiet = append(quiet, end)
		}
	}
	w.seen[source] = current
	if view.Devices && quiet == nil { // the offsets of the device log show a restore, so its ID need not be stored
		return nil
	}
	return w.Store.Change(ctx, source, func(f *Facts) { f.update(view, quiet, now) })
}

// update adds new rests, and drops the rests that the log has passed.
func (f *Facts) update(view *logsource.View, quiet []Rest, now int64) {
	if id := view.TopicID(); id != f.TopicID {
		f.Replaced = f.ReplacedBy(id, now)
		f.TopicID, f.Rests = id, nil
	}
	f.Rests = slices.DeleteFunc(f.Rests, func(r Rest) bool {
		return int(r.Partition) < len(view.Ranges) && r.End < view.Ranges[r.Partition].Start
	})
	for _, r := range quiet {
		if _, known := f.ArrivedBy(f.TopicID, r.Partition, r.End); !known && len(f.Rests) < maxRests {
			f.Rests = append(f.Rests, r)
		}
	}
}
