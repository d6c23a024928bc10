package backup

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

const positionVersion = 1

// undoneTwins is only a warning, because nothing in a restored hub tells which twins have changed after the backup.
const undoneTwins = "the restore has undone any changes of twins since the backup, so repairs count a device that has moved since then in its old group, " +
	"and a sink's table can have the device in both groups; repeat those changes, and correct the rows of those devices in your database"

// position is what a backup has of a pipeline's progress. The restored pipeline takes over from the
// earlier hub much as an edited query takes over from the old one (see package handover).
//
// # Steps
//
//  1. The backup reads from the checkpoints how far each query has read and written on each partition.
//  2. A restore may move keys to other shuffle partitions, so a query that shuffles needs one time for all
//     of them. The backup takes the newest time, and waits until the other partitions have reached it.
//  3. The backup finds the offsets from which the later rows can be computed.
//  4. The restore keeps the offsets in the topics that still have the same ID, and stores the course.
//  5. The restored run reads its open windows again, and writes only new rows: see [pipelines.Restored].
//
// # Invariants
//
//   - A row that was committed before step 1 is not written again.
//   - A row that the restored run leaves out was committed before the backup ended, or a warning names it.
//
// Why not copy the checkpoints: they refer to the journal and to shuffle topics, which no restore keeps.
type position struct {
	Version  int               `json:"version"`
	Course   settings.Course   `json:"course"`
	TopicIDs map[string]string `json:"topicIds,omitempty"` // of the topics in which the course has starts
	Queries  []queryState      `json:"queries,omitempty"`
	Lookback windows.Tick      `json:"lookback,omitempty"` // for how long a loss can affect rows
	Lost     []string          `json:"lost,omitempty"`     // in every restore
	Inexact  bool              `json:"inexact,omitempty"`  // a partition had no complete checkpoint of the run
	Twins    bool              `json:"twins,omitempty"`    // the rows of windows depend on twins

	holes []settings.Hole // that markReaders has found
}

// queryState describes one query of a pipeline in a backup.
type queryState struct {
	Sources []string `json:"sources"`
	State   []string `json:"state,omitempty"` // what a restore loses if one of the sources is gone
	// Open is the rows that depend on that state.
	Open *windows.Span `json:"open,omitempty"`
}

// parsePosition parses the JSON of a position.
func parsePosition(value []byte) (*position, error) {
	at := &position{}
	switch err := json.Unmarshal(value, at); {
	case err != nil:
		return nil, err
	case at.Version != positionVersion:
		return nil, fmt.Errorf("the version %d is unknown; use the version of gemello that created the backup", at.Version)
	case len(at.Course.Current.Written) != len(at.Queries):
		return nil, errors.New("the position does not have a time for each query")
	}
	return at, nil
}

// Restore makes step 4. It returns the settings of the restored pipeline, and warnings about what the
// backup could not foresee.
func (at *position) Restore(ctx context.Context, log *eventlog.Log, name string, now time.Time) (entries []settings.Entry, warnings []string, err error) {
	course, run, foreseen := &at.Course, &at.Course.Current, len(at.Lost)
	for _, topic := range slices.Sorted(maps.Keys(run.Starts)) {
		same, filled, err := at.findTopic(ctx, log, topic)
		if err != nil {
			return nil, nil, fmt.Errorf("cannot restore the position of pipeline %s: %w", name, err)
		}
		if same {
			continue
		}
		delete(run.Starts, topic)
		delete(course.Origin, topic)
		if filled {
			warnings = append(warnings, fmt.Sprintf("topic %s has been replaced since the backup, so pipeline %s starts at its oldest record, and repeats the rows of any copied records", topic, name))
		}
	}
	for _, text := range at.Lost[foreseen:] {
		warnings = append(warnings, fmt.Sprintf("pipeline %s loses %s", name, text))
	}
	remains := func(topic string) bool { return run.Starts[topic] != nil }
	lacksInput := func(topic string) bool {
		return !remains(topic) || slices.Contains(at.Lost, fmt.Sprintf(deletedInput, topic))
	}
	for i, q := range at.Queries {
		if slices.ContainsFunc(q.Sources, lacksInput) {
			at.markPartial(i)
		}
		if !slices.ContainsFunc(q.Sources, remains) {
			run.Written[i] = windows.Unset
		}
		if slices.ContainsFunc(q.Sources, func(topic string) bool { return !remains(topic) }) {
			at.loseState(&q)
		}
	}
	if len(run.Starts) == 0 {
		course = &settings.Course{Current: settings.Run{Partial: run.Partial}}
	}
	for _, text := range at.Lost {
		course.Gaps = append(course.Gaps, settings.Gap{
			Text:  fmt.Sprintf("the pipeline was restored from a backup at %s without %s, so its first rows may be missing or partial", now.UTC().Format(time.RFC3339), text),
			Until: now.UTC().Add(at.Lookback.Duration() + reach.GapShownFor),
		})
	}
	if at.Twins {
		warnings = append(warnings, fmt.Sprintf("pipeline %s: %s", name, undoneTwins))
		reach.AddGap(course, settings.Gap{Text: undoneTwins, Until: now.UTC().Add(at.Lookback.Duration() + reach.GapShownFor)})
	}
	if len(run.Starts) == 0 && len(course.Gaps) == 0 && len(run.Partial) == 0 {
		return nil, warnings, nil
	}
	e, err := course.Entry(name)
	return []settings.Entry{e}, warnings, err
}

// findTopic reports whether a source is still the same topic, and whether it has records. It moves the
// starts past the records that retention has deleted.
func (at *position) findTopic(ctx context.Context, log *eventlog.Log, topic string) (same, filled bool, err error) {
	info, err := log.Topic(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return false, false, nil
	}
	if err != nil {
		return false, false, err
	}
	there, err := log.Offsets(ctx, topic)
	if err != nil {
		return false, false, err
	}
	for _, r := range there {
		filled = filled || r.High > r.Start
	}
	starts := at.Course.Current.Starts[topic]
	same = hex.EncodeToString(info.ID[:]) == at.TopicIDs[topic]
	for p := range starts {
		same = same && starts[p].End <= there[int32(p)].High // some logs give their topics no IDs
	}
	for p := range starts {
		start, oldest := &starts[p], there[int32(p)].Start
		if !same || start.Offset >= oldest {
			continue
		}
		if start.End < oldest || at.keepsState(topic) {
			at.lose(deletedInput, topic)
		}
		start.Offset = oldest
	}
	return same, filled, nil
}

// warningsWithoutPosition returns what a restore loses or repeats of a pipeline in the backup of a
// release that stored no positions.
func warningsWithoutPosition(hub string, d *pipelines.Definition) (warnings []string) {
	add := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(warnings, text) {
			warnings = append(warnings, text)
		}
	}
	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	for _, q := range queries {
		for _, leaf := range q.Leaves() {
			if !leaf.FromDevices && !eventlog.OwnTopic(hub, leaf.Source) {
				add("the backup has no position of pipeline %s, so if topic %s remains, the pipeline reads it from the oldest record and repeats its rows, "+
					"which sinks deliver again; to avoid that, upgrade the hub and create a new backup", d.Name, leaf.Source)
			}
		}
		if q.HasActor() {
			add("in a restore, pipeline %s loses any rows that were waiting for its actors, unless their source topic remains", d.Name)
		}
		if slices.ContainsFunc(q.Nodes(), func(n *sql.Query) bool { return n.Reach() > 0 || n.Dedup != nil }) {
			add("in a restore, pipeline %s loses any open windows, unless their source topic remains", d.Name)
		}
	}
	return warnings
}

// restoredStamps returns the stamps of a restored pipeline, given their value in the backup. That value and
// the pipeline's restored position may be nil.
func restoredStamps(d *pipelines.Definition, value []byte, at *position, now time.Time) ([]settings.Entry, error) {
	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	if !reach.HasLabels(queries) {
		return nil, nil
	}
	stamps := settings.ParseStamps(value)
	stamps.Advance(now)
	run := settings.StampedRun{Queries: make([]rowid.Stamp, len(queries))}
	if n := len(stamps.Runs); n > 0 {
		copy(run.Queries, stamps.Runs[n-1].Queries)
	}
	for i, q := range queries {
		// No restore keeps the device log, and the earlier hub may have gone on writing until now.
		lost := slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.FromDevices })
		if lost || (at != nil && at.Course.Current.Partial[i] != windows.Span{}) {
			run.Queries[i] = rowid.Stamp{Missed: new(windows.TickOf(now))}
		}
		run.Queries[i].Version = stamps.Newest
	}
	if at != nil {
		stamps.Holes = append(stamps.Holes, at.holes...)
	}
	stamps.Add(run, 0)
	e, err := stamps.Entry(d.Name)
	return []settings.Entry{e}, err
}
