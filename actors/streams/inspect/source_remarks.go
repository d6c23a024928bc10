package inspect

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Bounds of the sample that [Inspector.Remarks] reads of a source: the newest sampleRecords
// records of each of samplePartitions partitions, for no longer than sampleTimeout.
const (
	sampleRecords    = 100
	samplePartitions = 8
	sampleTimeout    = 500 * time.Millisecond
)

// Remarks returns warnings about a pipeline that can run but is probably wrong, judged by
// the newest records of its source. There are none when the source can't be read in time.
func (ins *Inspector) Remarks(ctx context.Context, d pipelines.Definition) []string {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	if ctx.Err() != nil {
		return nil
	}

	d = d.EnsureDefaults()
	if missing := ins.missingSource(ctx, &d); missing != "" {
		return []string{missing}
	}
	return ins.strayWarnings(ctx, &d)
}

// strayWarnings returns a warning if the keys of the newest records suggest that a group is split
// over several partitions.
func (ins *Inspector) strayWarnings(ctx context.Context, d *pipelines.Definition) []string {
	check, err := pipelines.NewStrayCheck(d, ins.Schemas.Schemas(ctx, d.Registry))
	if err != nil || check == nil {
		return nil
	}

	// One partition cannot split a group.
	topic := check.Source()
	offsets, err := ins.Log.Offsets(ctx, topic)
	if err != nil || len(offsets) < 2 {
		return nil
	}

	seen := 0
	for p := range int32(min(len(offsets), samplePartitions)) {
		r := offsets[p]
		from := max(r.Start, ins.Log.Gaps(topic, p).Back(r.Stable, sampleRecords))
		err := ins.Log.ScanRange(ctx, topic, p, from, r.Stable, func(rec *eventlog.Record) error {
			seen++
			check.Look(&partition.Record{Offset: rec.Offset, Arrival: windows.TickOf(rec.Timestamp), Key: rec.Key, Value: rec.Value})
			return nil
		})
		if err != nil {
			break // judge by the records that were read
		}
	}

	if check.Strays() == 0 {
		return nil
	}
	return []string{streams.StrayText(fmt.Sprintf("%d of the newest %d records", check.Strays(), seen), topic, d.Key, check.Dedups())}
}

// missingSource returns a warning when the source topic does not exist, with the name that
// was probably meant, else "".
func (ins *Inspector) missingSource(ctx context.Context, d *pipelines.Definition) string {
	for _, q := range sql.Leaves(ins.catalog.Plan(d)) {
		if q.FromDevices {
			continue
		}
		if _, err := ins.Log.Topic(ctx, q.Source); !errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}

		text := fmt.Sprintf("the topic %s does not exist, so the pipeline waits until the topic is created", q.Source)
		names, err := ins.Log.TopicNames(ctx)
		if err != nil {
			return text
		}
		if near := spelling.Nearest(q.Source, append(names, "devices")); near != "" {
			text += spelling.Suggest(near)
		}
		return text
	}
	return ""
}
